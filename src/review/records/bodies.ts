import { verifyBody, type Attested, type VerifiedBody } from '../../change/index.ts';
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
import { diffOf } from '../diff/body-diff.ts';
import { reasonRow, type Row } from '../diff/row.ts';
import { diffLines } from '../terminal/diff.ts';
import { hidesCommandLine, withCommandLine } from './exec-command.ts';
import type { ChainAccess, Requester } from '../sources.ts';
import { ownerOf } from '../../governance/teams/owners.ts';

/** Bodies that are requested at the same time. */
const FETCHED_AT_ONCE_MAX = 8;
const NOT_APPROVED = 'the nodes have deleted the content, because the change was not approved';
const NOT_KEPT = 'the log keeps no values of this write, because no policy was about it';
const FOR_AUDITORS = 'only auditors may read the values of this write, because no policy was about it';

/** Fetches a body with a member's signed request, and opens it only if it matches the record. */
export function fetchBody(chain: ChainAccess, requester: Requester, attested: Attested): Promise<VerifiedBody> {
  return requestBody(chain, requester, attested.bodyHash, (bytes) => verifyBody(bytes, attested, nativeBackend.sha256));
}

/** The same, as the bytes whose hash is in the record. */
export function fetchBodyBytes(chain: ChainAccess, requester: Requester, attested: Attested): Promise<Uint8Array> {
  return requestBody(chain, requester, attested.bodyHash, (bytes) => {
    verifyBody(bytes, attested, nativeBackend.sha256);
    return bytes;
  });
}

/** `open` must verify the bytes: if it throws, the next node is asked. */
export function requestBody<T>(
  chain: ChainAccess,
  requester: Requester,
  hash: Hash,
  open: (bytes: Uint8Array) => T,
): Promise<T> {
  const request = { kind: 'body-request', hash } as const;
  const sign = (audience: Hash): Promise<Uint8Array> => requester.signRequest(request, audience);
  return chain.reader.signed('/v1/bodies', sign, open);
}

/** Why the content of a change cannot be read. */
interface Missing {
  readonly code: 'BODY_ERASED' | 'BODY_UNAVAILABLE';
  readonly cause: 'erased' | 'ungoverned' | 'not-approved' | 'no-member' | 'other-team' | 'failed';
  readonly why: string;
}

interface RecordedBody {
  /** The diff, or one row with the reason. */
  readonly rows: readonly Row[];
  /** For JSON and for reports: why the body is missing, with its code. Empty if it is there. */
  readonly reason: string;
  /** With its command line, if `rows` show one. */
  readonly body?: VerifiedBody;
  /** Why `rows` lack the command line of a proposal. */
  readonly withoutCommand?: string;
  /** `text` is the reason for people. */
  readonly missing?: Missing & { readonly text: string };
}

/** The diff of a recorded change. Voters of the proposal also see the command line in it. `height`: that of its record, if it has one. */
export async function bodyOrReason(
  chain: ChainAccess,
  requester: Requester | undefined,
  attested: Attested,
  proposal: number | null,
  height?: number,
): Promise<RecordedBody> {
  if (requester === undefined) return withoutDiff(unavailable('no-member', 'only members may read it; use --key'));
  try {
    const body = await fetchBody(chain, requester, attested);
    return { reason: '', body, ...(await readableDiff(chain, requester, attested, proposal, body)) };
  } catch (error) {
    if (!isChainError(error)) throw error;
    const missing = await missingBody(chain, attested, error, height);
    const isDeleted = missing.cause !== 'erased' && (await wasNotApproved(chain, proposal));
    return withoutDiff(isDeleted ? unavailable('not-approved', NOT_APPROVED) : missing);
  }
}

/** With the lines of the diff, or null if the body is missing. */
export async function diffOrReason(
  ...request: Parameters<typeof bodyOrReason>
): Promise<RecordedBody & { readonly diff: readonly string[] | null }> {
  const found = await bodyOrReason(...request);
  return { ...found, diff: found.body ? diffLines(found.rows) : null };
}

const unavailable = (cause: Missing['cause'], why: string): Missing => ({ code: 'BODY_UNAVAILABLE', cause, why });

function withoutDiff(missing: Missing): RecordedBody {
  const reason = `${missing.code}: ${missing.why}`;
  // It is normal that such contents are missing, so people need no error code for that.
  const text = ['ungoverned', 'not-approved', 'other-team'].includes(missing.cause) ? missing.why : reason;
  return { rows: [reasonRow(missing.cause === 'other-team' ? text : reason)], reason, missing: { ...missing, text } };
}

async function wasNotApproved({ reader }: ChainAccess, id: number | null): Promise<boolean> {
  const proposal = id === null ? undefined : await readDocument(reader, proposalKey(id));
  return proposal?.kind === 'change' && losesContents(proposal);
}

/** If the command line is unavailable, the rest is still shown. */
async function readableDiff(
  chain: ChainAccess,
  requester: Requester,
  attested: Attested,
  proposal: number | null,
  body: VerifiedBody,
): Promise<Pick<RecordedBody, 'rows' | 'body' | 'withoutCommand'>> {
  if (proposal === null || !hidesCommandLine(attested, body)) return { rows: diffOf(body) };
  const without = (why: string) => ({
    rows: [...diffOf(body), { kind: 'detail', text: `(${why})` } as const],
    withoutCommand: why,
  });
  const key = proposalKey(proposal);
  const { kind } = (await readDocument(chain.reader, key)) ?? {};
  if (kind !== 'change')
    return without('the command line is not stored: nodes keep it only when members vote on that exact command');
  try {
    const whole = await withCommandLine(chain, requester, proposal, attested, body);
    return { rows: diffOf(whole), body: whole };
  } catch (error) {
    if (!isChainError(error, 'CLI_COMMAND_LINE')) throw error;
    return without(error.message);
  }
}

/** Checked in the state of the chain, because a node could lie about a body that it does not return. */
export async function missingBody(
  chain: ChainAccess,
  attested: Attested,
  error: ChainError,
  height = Infinity,
): Promise<Missing> {
  const key = tombstoneKey(attested.bodyHash);
  const erased = (await chain.reader.state([key])).values.get(key) !== undefined;
  if (erased) return { code: 'BODY_ERASED', cause: 'erased', why: 'the members voted to erase it' };
  const code = isChainError(error, 'CLIENT_REFUSED') ? error.payload.code : error.code;
  const isRefused = code === 'BODY_UNKNOWN' || code === 'BODY_FORBIDDEN';
  if (!isRefused) return unavailable('failed', error.message);
  const policies = begunBefore(await policiesInForce(chain), height);
  const { cluster, namespace } = attested.attributes;
  const team = code === 'BODY_FORBIDDEN' ? ownerOf(policies, cluster, namespace) : undefined;
  if (concernsObject(policies, attested.attributes))
    return team === undefined
      ? unavailable('failed', error.message)
      : unavailable('other-team', `only team ${team}, the committee, auditors and the author may read the contents`);
  return unavailable('ungoverned', code === 'BODY_UNKNOWN' ? NOT_KEPT : FOR_AUDITORS);
}

/** The opened bodies of all changes of a proposal, in order. Throws CLI_BODY if one is unavailable: nobody should approve the proposal then. */
export async function allBodies(
  chain: ChainAccess,
  requester: Requester,
  proposal: number,
  changes: readonly (Attested & { readonly title: string })[],
): Promise<readonly VerifiedBody[]> {
  return mapConcurrently(changes, FETCHED_AT_ONCE_MAX, async (change) => {
    try {
      return await withCommandLine(chain, requester, proposal, change, await fetchBody(chain, requester, change));
    } catch (error) {
      if (!isChainError(error)) throw error;
      throw new ChainError('CLI_BODY', { proposal, object: change.title, reason: error.message }, { cause: error });
    }
  });
}
