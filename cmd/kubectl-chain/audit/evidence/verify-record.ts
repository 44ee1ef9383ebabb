/** `verify --record`: whether a record is in the log, and signed by its author. */
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { pageIn, passkeyIn } from '../../../../src/client/approvals/passkey-ballot.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { verifyTransaction } from '../../../../src/ledger/index.ts';
import { KEY, orgKey } from '../../../../src/execution/state-keys.ts';
import type { PublicKeyHex } from '../../../../src/types/brand.ts';
import type { Session } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { recordByIndex } from '../../core/records/record-reference.ts';
import type { Verification } from './verification.ts';

export async function verifyRecord(session: Session, index: number, subject: string): Promise<Verification> {
  const { isFresh, reason } = await session.freshness();
  const record = await recordByIndex(session, index);
  await checkSignature(session, record);
  const { tree } = record;
  const origin = pageIn(record.transaction);
  const passkey = origin === undefined ? '' : `, and was signed with a passkey at ${origin}`;
  const proven = `is in the log of ${tree.size} entries that a quorum certified at height ${tree.height}${passkey}`;
  // The proof that a record exists never becomes outdated; the proof that the list is complete does.
  return {
    subject,
    outcome: 'VALID',
    record: index,
    ...(origin !== undefined && { passkey: true, origin }),
    reason: isFresh ? proven : `${proven}; cannot confirm that this is the newest state: ${reason}`,
  };
}

/** A quorum verified the signature when it was recorded; if the key is still registered, it is verified again. Throws CLIENT_SIGNATURE. */
async function checkSignature(session: Session, { index, transaction }: VerifiedRecord): Promise<void> {
  const { payload } = transaction;
  const [signer, key] =
    'node' in payload
      ? [payload.node as string, await nodeKey(session, payload.node)]
      : [
          `${payload.org}/${payload.member}`,
          passkeyIn(transaction) ?? (await memberKey(session, payload.org, payload.member)),
        ];
  if (key === undefined)
    return session.terminal.stderr(
      `note: ${signer} is no longer registered; its signature was checked when it was recorded\n`,
    );
  try {
    verifyTransaction(transaction, key, nativeBackend);
  } catch (cause) {
    if (isChainError(cause, 'LEDGER_TX_KEY'))
      return session.terminal.stderr(
        `note: ${signer} has a new key now; its signature was checked when it was recorded\n`,
      );
    throw new ChainError('CLIENT_SIGNATURE', { index, signer }, { cause });
  }
}

async function nodeKey({ reader }: Session, node: string): Promise<PublicKeyHex | undefined> {
  const validators = (await readDocument(reader, KEY.validators)) ?? [];
  return validators.find(({ id }) => (id as string) === node)?.txKey;
}

async function memberKey({ reader }: Session, org: string, member: string): Promise<PublicKeyHex | undefined> {
  return (await readDocument(reader, orgKey(org)))?.members.find(({ name }) => name === member)?.key;
}
