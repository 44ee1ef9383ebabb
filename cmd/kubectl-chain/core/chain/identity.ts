import { randomUUID } from 'node:crypto';
import {
  signRequest,
  type BodyRequest,
  type CanonicalizeRequest,
  type CommandRequest,
  type DetailsRequest,
} from '../../../../src/client/signed-request.ts';
import { keyIdOf, nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { registry } from '../../../../src/errors/registry.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import { signTransaction } from '../../../../src/ledger/index.ts';
import { formerKeysKey } from '../../../../src/modules/committee/state-keys.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import type { Hash, OrgId } from '../../../../src/types/brand.ts';
import type { Member, Organisation } from '../../../../src/types/chain.ts';
import type { PayloadBase } from '../../../../src/types/payload-base.ts';
import type { Payload, TxResult } from '../../../../src/types/transaction.ts';
import { sessionKeyFor } from './session-keys.ts';
import type { Session } from './session.ts';
import { hasKey, signedWith, signingKey, type SigningKey } from './signing-key.ts';
import { documentsBy } from '../../../../src/review/chain/state-documents.ts';
import type { KeyOptions } from '../output/options.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import type { Requester } from '../../../../src/review/sources.ts';

/** A transaction of a person may reach a block for an hour; the chain allows a day. */
const transactionLifeMs = 3_600_000;

/** The signer: a member of an organisation, found on the chain by the key. */
export interface Identity extends Requester {
  readonly member: Member;
  readonly key: SigningKey;
}

/** The signer without the key. */
export type Signing = Pick<Identity, 'org' | 'member'>;

export const signerOf = ({ org, member }: Signing): Person => ({ org, member: member.name });

/** `ORG/MEMBER`. */
export const signerName = (identity: Signing): string => idOf(signerOf(identity));

const identityWith = (session: Session, org: OrgId, member: Member, key: SigningKey): Identity => ({
  org,
  member,
  key,
  signRequest: (content, audience) => signedRequest(session, { org, member, key }, content, audience),
});

/** Reads the organisations, and lets the terminal know them. */
export async function knownOrganisations(session: Session): Promise<readonly Organisation[]> {
  const orgs = await organisations(session);
  if (session.terminal.known !== undefined) session.terminal.known.orgs = orgs;
  return orgs;
}

/** Throws CLI_KEY_FOREIGN if no member has this key, and the errors of finding the key. */
export async function identityOf(session: Session, options: KeyOptions): Promise<Identity> {
  const key = await signingKey(session.terminal, session.home, session.config.defaultKey, options);
  // The question for a passphrase has emptied the reader's cache.
  await session.reader.readFirstKeys();
  return memberWithKey(session, key);
}

/** The member with this key, or with the other one. Throws CLI_KEY_FOREIGN. */
export async function memberWithKey(session: Session, key: SigningKey, other?: SigningKey): Promise<Identity> {
  const orgs = await knownOrganisations(session);
  for (const one of other === undefined ? [key] : [key, other])
    for (const { name: org, members } of orgs) {
      const member = members.find((candidate) => candidate.key === one.publicKey);
      if (member !== undefined) return identityWith(session, org, member, one);
    }
  throw new ChainError('CLI_KEY_FOREIGN', { keyId: keyIdOf(key.publicKey) });
}

/** As `identityOf`, but also by a key that the member has replaced since. */
export async function identityByAnyKey(session: Session, options: KeyOptions): Promise<Identity> {
  const key = await signingKey(session.terminal, session.home, session.config.defaultKey, options);
  return memberWithAnyKey(session, key);
}

/** The member who has or had this key. Throws CLI_KEY_FOREIGN. */
export async function memberWithAnyKey(session: Session, key: SigningKey): Promise<Identity> {
  const people = (await knownOrganisations(session)).flatMap(({ name, members }) =>
    members.map((member) => identityWith(session, name, member, key)),
  );
  const current = people.find(({ member }) => member.key === key.publicKey);
  if (current !== undefined) return current;
  const keyOf = ({ org, member }: Identity) => formerKeysKey(org, member.name);
  const replaced = await documentsBy(session.reader, people, keyOf);
  const former = people.find((one) => replaced.get(one)?.keys.some((known) => known.key === key.publicKey));
  if (former === undefined) throw new ChainError('CLI_KEY_FOREIGN', { keyId: keyIdOf(key.publicKey) });
  return former;
}

/** Undefined if no key was named. */
export async function identityIfAny(session: Session, options: KeyOptions): Promise<Identity | undefined> {
  return hasKey(session.terminal, session.config.defaultKey, options) ? identityOf(session, options) : undefined;
}

type MemberPayload = Extract<Payload, { readonly org: OrgId }>;
type Content<P> = P extends MemberPayload ? Omit<P, keyof PayloadBase | 'org' | 'member'> : never;

/** Signs and submits a transaction, and verifies its record. Throws CLI_RECORDED_REFUSAL if the chain recorded but refused it. `nextKeys` are those that the caller reads next. */
export async function signAndSubmit(
  session: Session,
  identity: Identity,
  content: Content<MemberPayload>,
  nextKeys: readonly string[] = [],
): Promise<{ readonly index: number; readonly result: TxResult }> {
  const { reader, chain } = session;
  const payload = {
    v: 1,
    chain: chain.genesisHash,
    notAfterMs: reader.requestTimeMs() + transactionLifeMs,
    org: identity.org,
    member: identity.member.name,
    ...content,
  };
  const envelope = await signedWith(identity.key, `sign the ${content.kind} transaction`, (signer) =>
    signTransaction({ ...payload, alg: signer.algorithm } as MemberPayload, signer, nativeBackend.sha256),
  );
  const { index, result } = await reader.submit(envelope, nextKeys);
  const { decision, code } = result;
  if (decision !== 'DONE') {
    const known = registry[code as keyof typeof registry] as { remedy: string } | undefined;
    throw new ChainError('CLI_RECORDED_REFUSAL', { code, index, meaning: known?.remedy ?? decision });
  }
  return { index, result };
}

/** A request that only a member may make, valid for a minute, for the node with this certificate. */
export async function signedRequest(
  session: Session,
  { org, member, key }: Omit<Identity, 'signRequest'>,
  content: BodyRequest | CommandRequest | CanonicalizeRequest | DetailsRequest,
  audience: Hash,
): Promise<Uint8Array> {
  const sessionKey = await sessionKeyFor(session, key);
  const now = session.terminal.nowMs();
  const build = (signer: Signer): Uint8Array =>
    signRequest(content, session.chain.genesisHash, { org, member: member.name, signer }, now, audience);
  return sessionKey === undefined ? signedWith(key, 'sign a request', build) : build(sessionKey);
}

export const freshNonce = (): string => randomUUID();
