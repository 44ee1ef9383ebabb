/**
 * A tool may report success although the gate refused one of its requests, and each refusal opens a proposal in the
 * author's name. So `--apply` asks the chain what was refused, and does not rely on the tool.
 */
import { changeTitle } from '../../../../../src/codec/change-title.ts';
import { someOf } from '../../../../../src/codec/english.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../../../../../src/types/change.ts';
import { signAndSubmit, type Identity } from '../../../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../../../core/chain/session.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { isWithdrawableRefusal } from '../../../core/proposals/of-source.ts';
import { loadProposals } from '../../../../../src/review/proposal/proposal.ts';
import { failedWith } from '../../../../../src/review/cluster/api-status.ts';
import { lostRaceError, whoCameFirst } from '../../../../../src/review/context/race.ts';
import { recordPages } from '../../../../../src/review/records/history.ts';
import { tell, warn } from '../../../core/terminal/tell.ts';
import { say } from '../../../../../src/text/sentence.ts';

/** The node of a webhook may be a block behind, or somebody else applies the same change. These open no proposal. */
export const PASSING_REFUSALS = [
  'GOVERNANCE_APPROVAL_IN_USE',
  'GOVERNANCE_AUTHOR_UNKNOWN',
  'GOVERNANCE_REASON_MISSING',
  'GOVERNANCE_VOTES_MISSING',
  'GOVERNANCE_BODIES_MISSING',
] as const;
const RECORDS_PER_PAGE = 100;

interface Refusal {
  readonly attributes: ChangeAttributes;
  readonly code: string;
  readonly proposal: number | null;
}

/** Throws CLI_APPLY_REFUSED if the gate refused a request of `run`, unless `run` fails by itself. */
export async function reportingRefusals<T>(
  target: ClusterRequests,
  identity: Identity,
  approved: readonly Proposal[],
  run: () => Promise<T>,
): Promise<T> {
  const { session } = target;
  const since = (await session.reader.head())?.state.logSize ?? 0;
  let hasWithdrawn = false;
  const settle = async (): Promise<readonly Refusal[]> => {
    try {
      const found = await refusalsSince(target, approved, since);
      hasWithdrawn = await withdrawOpened(session, identity, found, since);
      return found;
    } catch (error) {
      if (!isChainError(error)) throw error;
      warn(
        session.terminal,
        `cannot check whether the gate refused a request (${error.message}); to check later: kubectl chain audit --decision REFUSED --since 1h`,
      );
      return [];
    }
  };
  let result: T;
  try {
    result = await run();
  } catch (error) {
    const refused = await settle();
    // The tool's own error may be about something else, such as the timeout that began a rollback.
    if (refused.length > 0) tell(session.terminal, `note: the gate refused ${titlesOf(refused)}`);
    const unapproved = refused.flatMap(({ code, attributes }) =>
      code === 'GOVERNANCE_VOTES_REQUIRED' ? attributes : [],
    );
    const winner = unapproved.length === 0 ? undefined : await whoCameFirst(session.reader, approved, unapproved);
    const what = 'the gate refused a request that the approval does not cover';
    if (winner !== undefined) {
      // Our own error has the better remedy, such as the command that deletes what Helm has left behind.
      if (!isChainError(error, 'CLI_NOT_APPLIED')) throw lostRaceError(what, winner);
      tell(session.terminal, say`note: ${winner.text}`);
    }
    // The gate's own message asks for votes on the proposal that has just been withdrawn.
    if (hasWithdrawn && failedWith(error, 'GOVERNANCE_VOTES_REQUIRED'))
      throw new ChainError('CLI_NOT_APPLIED', { reason: what }, { cause: error });
    throw error;
  }
  const lasting = (await settle()).filter(({ code }) => !PASSING_REFUSALS.some((one) => one === code));
  if (lasting.length > 0) throw new ChainError('CLI_APPLY_REFUSED', { what: titlesOf(lasting) });
  return result;
}

const titlesOf = (refusals: readonly Refusal[]): string =>
  someOf([...new Set(refusals.map(({ attributes, code }) => `${changeTitle(attributes)} (${code})`))]);

const objectOf = (one: Pick<ChangeAttributes, 'group' | 'resource' | 'namespace' | 'name'>): string =>
  // The gate reports a Namespace as being in itself.
  [one.group, one.resource, one.resource === 'namespaces' ? '' : one.namespace, one.name].join('/');

/** Oldest first. The same user may run other commands meanwhile, as helmfile does, so only this one's objects count. */
async function refusalsSince(
  { session, requests, helm }: ClusterRequests,
  approved: readonly Proposal[],
  since: number,
): Promise<readonly Refusal[]> {
  const { reader } = session;
  const user = helm?.user ?? requests[0]?.user;
  if (user === undefined) return [];
  const cluster = await clusterNameOf(session);
  await reader.freshness();
  const found: Refusal[] = [];
  for await (const { records } of recordPages(reader, { decision: 'REFUSED', limit: String(RECORDS_PER_PAGE) })) {
    const recent = records.filter(({ index }) => index >= since);
    for (const { transaction, leaf } of recent) {
      if (transaction.payload.kind !== 'mutation') continue;
      const { attributes } = transaction.payload.attestation;
      if (attributes.user === user.username && attributes.cluster === cluster)
        found.unshift({ attributes, code: leaf.result.code, proposal: leaf.result.proposal });
    }
    if (recent.length < records.length) break;
  }
  if (found.length === 0) return [];
  const ids = approved.map(({ id }) => id);
  const followUps = (await loadProposals(reader, ids, true)).flatMap(({ details }) => details?.followUps ?? []);
  const own = new Set([...requests.map((one) => ({ ...one, ...one.resource })), ...followUps].map(objectOf));
  const isStorage = ({ resource, namespace, name }: ChangeAttributes): boolean =>
    resource === 'secrets' &&
    namespace === helm?.terms.namespace &&
    name.replace(/\.v\d+$/, '') === `sh.helm.release.v1.${helm.terms.name}`;
  return found.filter(({ attributes }) => own.has(objectOf(attributes)) || isStorage(attributes));
}

/** Only the proposals that these refusals opened, and that contain nothing else. Returns whether it has withdrawn any. */
async function withdrawOpened(
  session: Session,
  identity: Identity,
  refusals: readonly Refusal[],
  since: number,
): Promise<boolean> {
  let hasWithdrawn = false;
  const { reader, terminal } = session;
  const added = refusals.flatMap(({ code, proposal }) =>
    code === 'GOVERNANCE_VOTES_REQUIRED' && proposal !== null ? [proposal] : [],
  );
  for (const { proposal } of await loadProposals(reader, [...new Set(added)], false)) {
    const { id, state, openedLeaf, changeCount } = proposal;
    if (state !== 'OPEN') continue;
    const isOwn = openedLeaf >= since && changeCount === added.filter((one) => one === id).length;
    const isWithdrawn =
      isOwn &&
      isWithdrawableRefusal(proposal, identity) &&
      (await signAndSubmit(session, identity, { kind: 'withdrawal', proposal: id }).then(
        () => true,
        (error: unknown) => (isChainError(error) ? false : Promise.reject(error as Error)),
      ));
    terminal.stderr(
      isWithdrawn
        ? `note: the refused request opened proposal/${id}, which has now been withdrawn, so nobody needs to approve it\n`
        : `warning: the refused request opened proposal/${id}, which is waiting for votes; to close it, ask its voters to run: kubectl chain reject ${id}\n`,
    );
    hasWithdrawn ||= isWithdrawn;
  }
  return hasWithdrawn;
}
