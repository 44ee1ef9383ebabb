import { renderDiff, verifyBody, type Attested, type VerifiedBody } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { begunBefore, concernsObject } from '../../governance/governed-object.ts';
import { tombstoneKey } from '../../execution/state-keys.ts';
import { losesContents } from '../../governance/transitions.ts';
import { proposalKey } from '../../modules/proposals/state-keys.ts';
import type { Hash } from '../../types/brand.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { readDocument } from '../chain/state-documents.ts';
import { hidesCommandLine, withCommandLine } from './exec-command.ts';
import type { ChainAccess, Requester } from '../sources.ts';

/** Bodies that are requested at the same time. */
const FETCHED_AT_ONCE_MAX = 8;
const NOT_APPROVED = 'the nodes have deleted the content, because the change was not approved';
const NOT_KEPT = 'the log keeps no values of this write, because no policy was about it';
const FOR_AUDITORS = 'only auditors may read the values of this write, because no policy was about it';

/** Fetches a body with a member's signed request, and opens it only if it matches the record. */
export function fetchBody(session: ChainAccess, identity: Requester, attested: Attested): Promise<VerifiedBody> {
  return requestBody(session, identity, attested.bodyHash, (bytes) =>
    verifyBody(bytes, attested, nativeBackend.sha256),
  );
}

/** The same, as the bytes whose hash is in the record. */
export function fetchBodyBytes(session: ChainAccess, identity: Requester, attested: Attested): Promise<Uint8Array> {
  return requestBody(session, identity, attested.bodyHash, (bytes) => {
    verifyBody(bytes, attested, nativeBackend.sha256);
    return bytes;
  });
}

/** `open` must verify the bytes: if it throws, the next node is asked. */
export function requestBody<T>(
  session: ChainAccess,
  identity: Requester,
  hash: Hash,
  open: (bytes: Uint8Array) => T,
): Promise<T> {
  const request = { kind: 'body-request', hash } as const;
  const sign = (audience: Hash): Promise<Uint8Array> => identity.signRequest(request, audience);
  return session.reader.signed('/v1/bodies', sign, open);
}

/**
 * The diff of a recorded change, or why it cannot be shown: BODY_ERASED if a vote erased it, otherwise BODY_UNAVAILABLE. Voters of the proposal also
 * see the command line in it. `height`: that of its record, if it has one.
 */
export async function diffOrReason(
  session: ChainAccess,
  identity: Requester | undefined,
  attested: Attested,
  proposal: number | null,
  height?: number,
): Promise<{ readonly diff: readonly string[] | null; readonly reason: string; readonly body?: VerifiedBody }> {
  if (identity === undefined) return { diff: null, reason: 'BODY_UNAVAILABLE: only members may read it; use --key' };
  try {
    const body = await fetchBody(session, identity, attested);
    return { diff: await readableDiff(session, identity, attested, proposal, body), reason: '', body };
  } catch (error) {
    if (!isChainError(error)) throw error;
    const [code, why] = await whyMissing(session, attested, error, height);
    const isDeleted = code === 'BODY_UNAVAILABLE' && (await wasNotApproved(session, proposal));
    return { diff: null, reason: `${code}: ${isDeleted ? NOT_APPROVED : why}` };
  }
}

async function wasNotApproved({ reader }: ChainAccess, id: number | null): Promise<boolean> {
  const proposal = id === null ? undefined : await readDocument(reader, proposalKey(id));
  return proposal?.kind === 'change' && losesContents(proposal);
}

/** If the command line is unavailable, the rest is still shown. */
async function readableDiff(
  session: ChainAccess,
  identity: Requester,
  attested: Attested,
  proposal: number | null,
  body: VerifiedBody,
): Promise<readonly string[]> {
  if (proposal === null || !hidesCommandLine(attested, body)) return renderDiff(body);
  const key = proposalKey(proposal);
  const { kind } = (await readDocument(session.reader, key)) ?? {};
  if (kind !== 'change')
    return [
      ...renderDiff(body),
      '  (the command line is not stored: nodes keep it only when members vote on that exact command)',
    ];
  try {
    return renderDiff(await withCommandLine(session, identity, proposal, attested, body));
  } catch (error) {
    if (!isChainError(error, 'CLI_COMMAND_LINE')) throw error;
    return [...renderDiff(body), `  (${error.message})`];
  }
}

/** Checked in the state of the chain, because a node could lie about a body that it does not return. */
export async function whyMissing(
  session: ChainAccess,
  attested: Attested,
  error: ChainError,
  height = Infinity,
): Promise<readonly [code: 'BODY_ERASED' | 'BODY_UNAVAILABLE', reason: string]> {
  const key = tombstoneKey(attested.bodyHash);
  const erased = (await session.reader.state([key])).values.get(key) !== undefined;
  if (erased) return ['BODY_ERASED', 'the members voted to erase it'];
  const code = isChainError(error, 'CLIENT_REFUSED') ? error.payload.code : error.code;
  const isRefused = code === 'BODY_UNKNOWN' || code === 'BODY_FORBIDDEN';
  if (!isRefused || concernsObject(begunBefore(await policiesInForce(session), height), attested.attributes))
    return ['BODY_UNAVAILABLE', error.message];
  return ['BODY_UNAVAILABLE', code === 'BODY_UNKNOWN' ? NOT_KEPT : FOR_AUDITORS];
}

/** Whether the reason for a missing body is that no policy was about its write. */
export const isUngoverned = (reason: string): boolean => reason.endsWith(NOT_KEPT) || reason.endsWith(FOR_AUDITORS);

/** It is normal that an ungoverned write or an unapproved change has no values, so people need no error code for that. */
export const withoutCodeIfUngoverned = (reason: string): string =>
  isUngoverned(reason) || reason.endsWith(NOT_APPROVED) ? reason.replace('BODY_UNAVAILABLE: ', '') : reason;

/** The opened bodies of all changes of a proposal, in order. Throws CLI_BODY if one is unavailable: nobody should approve the proposal then. */
export async function allBodies(
  session: ChainAccess,
  identity: Requester,
  proposal: number,
  changes: readonly (Attested & { readonly title: string })[],
): Promise<readonly VerifiedBody[]> {
  return mapConcurrently(changes, FETCHED_AT_ONCE_MAX, async (change) => {
    try {
      return await withCommandLine(session, identity, proposal, change, await fetchBody(session, identity, change));
    } catch (error) {
      if (!isChainError(error)) throw error;
      throw new ChainError('CLI_BODY', { proposal, object: change.title, reason: error.message }, { cause: error });
    }
  });
}
