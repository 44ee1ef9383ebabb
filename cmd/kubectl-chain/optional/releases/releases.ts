import type { ChainReader } from '../../../../src/client/reader.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { clusterKey, KEY } from '../../../../src/execution/state-keys.ts';
import { organisationsOf } from '../../../../src/governance/replicas.ts';
import { OBSERVER_HEARTBEAT_MS } from '../../../../src/modules/admission/observation.ts';
import { acceptedState } from '../../../../src/modules/admission/results/accepted-state.ts';
import {
  objectStateOf,
  type ObjectState as StoredState,
} from '../../../../src/modules/admission/results/reviewed-base.ts';
import { objectOf } from '../../../../src/modules/admission/results/leads-to.ts';
import { newestRequest } from '../../../../src/modules/admission/results/witnessed.ts';
import { objectKey, observerKey } from '../../../../src/modules/admission/state-keys.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import { changesOf } from '../../../../src/modules/proposals/details.ts';
import { RELEASES_KEY } from '../../../../src/modules/proposals/state-keys.ts';
import type { DetailedChange, Proposal, ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import { withReadSession } from '../../core/chain/session.ts';
import { documentOf, evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { openFindings } from '../../../../src/review/ratification/findings.ts';
import { clusterReports, notAppliedLines } from '../../installation/gate/observer-reports.ts';
import { ageOf } from '../../../../src/text/durations.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printList, type View } from '../../core/output/print.ts';
import type { Use } from '../../../../src/review/proposal/archived-uses.ts';
import { authorOf } from '../../../../src/review/proposal/proposal-json.ts';
import { loadProposals, type LoadedProposal } from '../../../../src/review/proposal/proposal.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { warn } from '../../core/terminal/tell.ts';

/** An observer repeats its heartbeat; one may be late. */
const heartbeatValidMs = 2.5 * OBSERVER_HEARTBEAT_MS;
/** A false finding is closed as soon as enough others do not see it. */
const closedFindings = 50;

/**
 * `waiting`: approved and not applied; `unconfirmed`: applied, but too few observers saw in time whether it was stored; `different`: it was applied, and
 * somebody has changed it since; `expired`: not applied in time, so it needs other votes; `replaced`: not applied before a later release, which does not
 * contain it, ended its approval. The worst first: it is the state of the whole part.
 */
const objectStates = ['different', 'expired', 'replaced', 'unconfirmed', 'waiting', 'applied'] as const;
type ObjectState = (typeof objectStates)[number];

/** A release in one cluster, in JSON for scripts; fields may be added, never removed. */
export interface ReleaseJson {
  /** Number of its first proposal. */
  readonly release: number;
  readonly cluster: string;
  /** The proposal for this cluster. */
  readonly proposal: number;
  /** `unreachable`: too few observers see the cluster, so `objects` has the last known states. */
  readonly state: 'voting' | 'unreachable' | ObjectState;
  readonly proposed: string;
  readonly author: string;
  readonly reason: string;
  /** Objects that no later release has changed. */
  readonly objects: readonly { readonly title: string; readonly state: ObjectState }[];
  /** Organisations whose observers see the cluster now. */
  readonly seenBy: readonly string[];
  /** Organisations whose observers contradict what enough others report. */
  readonly contradictedBy: readonly string[];
}

/** What the observers of a cluster say. */
interface ClusterObservation {
  readonly seenBy: readonly string[];
  /** How many observers must agree. */
  readonly needed: number;
  readonly findings: readonly Finding[];
}

/** The releases that are voted on or in place, newest first, from verified state. */
export async function releasesNow(reader: ChainReader, nowMs: number): Promise<readonly ReleaseJson[]> {
  const { values } = await reader.state([RELEASES_KEY, KEY.validators]);
  const listed = documentOf(values, RELEASES_KEY) ?? [];
  if (listed.length === 0) return [];
  const clusters = [...new Set(listed.map(({ cluster }) => cluster))];
  const observations = await observationsOf(reader, clusters, documentOf(values, KEY.validators) ?? [], nowMs);
  const ids = listed.map(({ proposal }) => proposal);
  const found: ReleaseJson[] = [];
  /** By replaced proposal, the objects of the releases that replace it, without their cluster. */
  const replacing = new Map<number, Set<string>>();
  for (const loaded of await loadProposals(reader, ids.toReversed(), true)) {
    const { state, cluster } = loaded.proposal;
    const observation = observations.get(cluster);
    if (observation === undefined || (state !== 'OPEN' && state !== 'APPROVED')) continue;
    if (state === 'APPROVED')
      for (const id of loaded.proposal.release?.replaces ?? [])
        replacing.set(id, new Set([...(replacing.get(id) ?? []), ...(loaded.details?.changes.map(nameOf) ?? [])]));
    const part = await describe(reader, loaded, observation, {
      released: ids,
      repeated: replacing.get(loaded.proposal.id),
    });
    if (state === 'OPEN' || part.objects.length > 0) found.push(part);
  }
  return found;
}

async function observationsOf(
  reader: ChainReader,
  clusters: readonly string[],
  validators: readonly Validator[],
  nowMs: number,
): Promise<ReadonlyMap<string, ClusterObservation>> {
  const { values } = await reader.state(
    clusters.flatMap((name) => [clusterKey(name), ...validators.map(({ id }) => observerKey(name, id))]),
  );
  const findings = await openFindings(reader, clusters, closedFindings);
  return new Map(
    clusters.map((name) => {
      const observers = documentOf(values, clusterKey(name))?.observers ?? [];
      const seenBy = validators.filter(({ id, org }) => {
        const observation = documentOf(values, observerKey(name, id))?.sight;
        return observers.includes(org) && observation?.sees === true && nowMs - observation.atMs < heartbeatValidMs;
      });
      const observation = {
        seenBy: organisationsOf(seenBy),
        needed: observersNeeded(validators.length, { observers }),
        findings: findings.filter(({ cluster, kind }) => cluster === name && kind === 'unattributed'),
      };
      return [name, observation];
    }),
  );
}

async function describe(
  reader: ChainReader,
  { proposal, details, uses, lastInState }: LoadedProposal,
  { seenBy, needed, findings }: ClusterObservation,
  { released, repeated }: { readonly released: readonly number[]; readonly repeated: ReadonlySet<string> | undefined },
): Promise<ReleaseJson> {
  const changes = details === undefined ? [] : changesOf(details, nativeBackend.sha256);
  const places = changes.map(({ attributes }) => attributes);
  const states = await evaluateOnState(reader, (docs) =>
    places.map((place) => ({
      ...objectStateOf(docs, nativeBackend.sha256, place),
      last: docs.get(objectKey(nativeBackend.sha256, place))?.leaf ?? -1,
    })),
  );
  const contradicting = new Set<string>();
  const objects = changes.flatMap((change, i): ReleaseJson['objects'][number][] => {
    const { last, ...object } = states[i] as (typeof states)[number];
    const newest = acceptedState(object.results)?.proposal ?? 0;
    if (newest > proposal.id && released.includes(newest)) return [];
    const { attributes, binding, commitment } = change;
    const use = uses[i];
    // Helm and Argo CD delete their hooks themselves, and the chain remembers only the objects of policies that approve results.
    const isNow =
      binding === 'result' && commitment.passing !== true
        ? isAsReleased(object, proposal.id, change)
        : use !== undefined;
    const { granted } = object.results;
    const isRolledBack = granted?.proposal === proposal.id && granted.isRolledBack;
    const state = stateOf(proposal, use?.state, isNow && !isRolledBack);
    if (state === 'replaced' && repeated?.has(nameOf(attributes)) === true) return [];
    const key = auditKey.object(attributes);
    const found = findings.filter(({ closedMs }) => closedMs === null || closedMs >= proposal.openedMs);
    const reported = found.map(({ cluster, state: reached, openedLeaf, objects: those }) => {
      const by = those.flatMap((one) => (auditKey.object({ ...one, cluster }) === key ? one.by : []));
      // A vote may have accepted the difference, which is still there until somebody writes the object.
      const isThere = reached !== 'REPAIRED' && (reached !== 'RATIFIED' || openedLeaf > last);
      return { isThere, isClosed: reached === 'REPAIRED', by: new Set<string>(by) };
    });
    const alone = reported.flatMap(({ isClosed, by }) => (isClosed && by.size < needed ? [...by] : []));
    for (const org of [...minority(uses[i], needed), ...alone]) contradicting.add(org);
    const isFound = state === 'applied' && reported.some(({ isThere, by }) => isThere && by.size >= needed);
    return [{ title: changeTitle(attributes), state: isFound ? 'different' : state }];
  });
  // Later, when the proposal has left the state too, nothing is known about its objects.
  if (details === undefined && lastInState === null) objects.push({ title: proposal.title, state: 'unconfirmed' });
  const worst = objectStates.find((state) => objects.some((one) => one.state === state)) ?? 'waiting';
  const state = proposal.state === 'OPEN' ? 'voting' : seenBy.length < needed ? 'unreachable' : worst;
  return {
    release: proposal.release?.proposals[0] ?? proposal.id,
    cluster: proposal.cluster,
    proposal: proposal.id,
    state,
    proposed: timeOf(proposal.openedMs),
    author: authorOf(proposal),
    reason: proposal.reason,
    objects,
    seenBy,
    contradictedBy: [...contradicting].toSorted(),
  };
}

/** Whether the newest change of an object left it as the release wants it. */
function isAsReleased({ results, witnessed }: StoredState, proposal: number, change: ProposedChange): boolean {
  const newest = newestRequest(witnessed);
  if (newest === undefined) return results.now === objectOf(change);
  const { result, next = result } = change.commitment;
  // The deletion of its namespace ends the approval, without a request for the object.
  return results.approved.length > 0 && (newest.by === proposal || newest.result === next);
}

const nameOf = (object: Pick<DetailedChange, 'group' | 'resource' | 'namespace' | 'name'>): string =>
  auditKey.object({ ...object, cluster: '' as ClusterId });

function stateOf({ unused, endCode }: Proposal, use: Use['state'] | undefined, isNow: boolean): ObjectState {
  switch (use) {
    case 'RESERVED':
      return 'waiting';
    case 'UNCERTAIN':
    case 'UNKNOWN':
      return isNow ? 'unconfirmed' : 'expired';
    case 'EXECUTED':
      return isNow ? 'applied' : 'different';
    case undefined:
      if (isNow) return 'applied';
      if (unused === 'OPEN' || unused === 'READY') return 'waiting';
      return endCode === 'GOVERNANCE_RELEASE_REPLACED' ? 'replaced' : 'expired';
  }
}

/** Observers who report the contrary of what enough others do. */
function minority(use: Use | undefined, needed: number): readonly string[] {
  if (use === undefined) return [];
  const { persistedBy, notPersistedBy } = use;
  if (persistedBy.length >= needed) return notPersistedBy;
  return notPersistedBy.length >= needed ? persistedBy : [];
}

export const releaseView: View<ReleaseJson> = {
  kind: 'Release',
  name: ({ proposal }) => `proposal/${proposal}`,
  columns: [
    { header: 'RELEASE', cell: ({ release }) => String(release) },
    { header: 'CLUSTER', cell: ({ cluster }) => cluster },
    { header: 'STATE', cell: ({ state }) => state },
    {
      header: 'APPLIED',
      cell: ({ objects }) => `${objects.filter(({ state }) => state === 'applied').length}/${objects.length}`,
    },
    { header: 'AGE', cell: ({ proposed }, nowMs) => ageOf(proposed, nowMs) },
    { header: 'AUTHOR', cell: ({ author }) => author },
    { header: 'REMAINS', cell: remainsCell },
    { header: 'CONTRADICTED-BY', cell: ({ contradictedBy }) => contradictedBy.join(',') },
    { header: 'PROPOSAL', cell: ({ proposal }) => String(proposal), isWide: true },
    { header: 'SEEN-BY', cell: ({ seenBy }) => seenBy.join(','), isWide: true },
    { header: 'REASON', cell: ({ reason }) => reason, isWide: true },
  ],
};

/** The first object that is not applied. */
function remainsCell({ objects }: ReleaseJson): string {
  const left = objects.filter(({ state }) => state !== 'applied');
  const [first] = left;
  if (first === undefined) return '';
  return `${first.title}${left.length > 1 ? ` (+${left.length - 1})` : ''}`;
}

export async function releases(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async ({ reader }) => {
    const found = await releasesNow(reader, terminal.nowMs());
    await printList(terminal, options, releaseView, found);
    const isWaiting = found.some(({ objects }) => objects.some(({ state }) => state === 'waiting'));
    if (!isTable(options) || !isWaiting) return;
    // Only the node that applies a release knows why it waits.
    const reports = (await reader.statuses()).flatMap(({ status }) => clusterReports(status));
    for (const line of notAppliedLines(reports)) warn(terminal, `${line}`);
  });
}
