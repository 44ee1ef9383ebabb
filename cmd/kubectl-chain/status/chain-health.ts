import type { Meta } from '../../../src/machine/active-config.ts';
import { clusterKey, KEY } from '../../../src/machine/state-keys.ts';
import { faultyMax, quorumOf } from '../../../src/math/quorum.ts';
import { HOOKS_MAX } from '../../../src/schema/limits.ts';
import { spoolsKey } from '../../../src/modules/admission/state-keys.ts';
import type { SpoolTotals } from '../../../src/modules/admission/types.ts';
import type { EquivocationSummary } from '../../../src/modules/committee/equivocation.ts';
import { EQUIVOCATIONS_KEY, JOINERS_KEY } from '../../../src/modules/committee/state-keys.ts';
import { BRAKES_KEY } from '../../../src/modules/emergency/state-keys.ts';
import { expectedHooksKey } from '../../../src/modules/findings/state-keys.ts';
import type { ExpectedHooks } from '../../../src/modules/findings/types.ts';
import { LIVE_PROPOSALS_KEY, proposalKey, RELEASES_KEY } from '../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import { TASKS_KEY } from '../../../src/modules/tasks/state-keys.ts';
import type { ClusterRecord, Validator } from '../../../src/types/chain.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { appVersionInForce } from '../chain/app-version.ts';
import { nodeStatuses, validatorsNow } from '../chain/committee-nodes.ts';
import { conditionWarnings } from '../chain/condition-warnings.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import type { Session } from '../chain/session.ts';
import { documentOf } from '../chain/state-documents.ts';
import { brokenTicketLines, emergencies, ratificationLine, type EmergenciesJson } from '../emergency/emergencies.ts';
import { engineJson, engineWarnings, readEngine, type EngineJson } from '../engine/engine-state.ts';
import { describeFinding, findingLine, openFindings, type FindingJson } from '../findings/findings.ts';
import {
  assessObservers,
  clusterReports,
  notAppliedLines,
  type ClusterReport,
  type ObserverAssessment,
} from '../gate/observer-reports.ts';
import { loadProposals } from '../proposals/proposal.ts';
import { releasesNow, type ReleaseJson } from '../releases/releases.ts';
import { committeeHealth, type UnaskedJson } from './committee-health.ts';
import { nodeWarnings, upgradeWarnings, type NodeJson } from './node-json.ts';
import { RECENT_PROPOSALS, votingTimes, votingWarnings, type VotingJson } from './voting-times.ts';
import { tasksIn, taskWarnings, type TaskJson } from '../tasks/tasks.ts';

export interface StatusJson extends EmergenciesJson {
  readonly chain: string;
  readonly genesisHash: string;
  /** Verified by the client. What `nodes` holds is reported by the nodes, without proof. */
  readonly height: number | null;
  readonly time: string | null;
  readonly logSize: number;
  readonly logRoot: string;
  readonly fresh: boolean;
  readonly freshTime: string | null;
  readonly freshReason: string;
  /** Version of the chain rules for the next block. */
  readonly appVersion: number;
  /** Before version 7 of the rules, and before the first block, it lists no validators. */
  readonly engine: EngineJson;
  readonly validators: number;
  readonly quorum: number;
  /** Organisations whose node neither answers nor is connected to one that does. */
  readonly missing: readonly string[];
  /** Those that wait for votes. */
  readonly openProposals: number;
  /** Changes around the log that are neither repaired nor ratified. */
  readonly findings: readonly FindingJson[];
  /** Tasks of the last week, newest first. */
  readonly tasks: readonly TaskJson[];
  /** How fast each organisation votes, by the newest proposals. */
  readonly voting: readonly VotingJson[];
  /** Releases for several clusters that are voted on or in place. */
  readonly releases: readonly ReleaseJson[];
  /** Writes of the control plane that each node recorded in the log, and how many it reports as lost. */
  readonly records: readonly ({ readonly node: string } & SpoolTotals)[];
  /** Validators for which the log has two conflicting signatures for one step; never removed. */
  readonly doubleSigners: readonly {
    readonly validator: string;
    readonly count: number;
    readonly signedHeight: number;
    readonly recordedHeight: number;
    readonly inStore?: true;
  }[];
  readonly clusters: readonly {
    readonly name: string;
    readonly hooks: number;
    readonly observers: number;
    /** Number of its operators, whose writes do not wait for the chain. */
    readonly operators: number;
    /** Namespaces that its gate covers; null: the whole cluster. */
    readonly namespaces: readonly string[] | null;
    /** False while a finding about its hooks or their guard is open: see `alarms`. */
    readonly protected: boolean;
    /** Hooks that the chain expects in the cluster; none before `kubectl chain install`. */
    readonly expectedHooks: readonly string[];
    /** Organisations whose observers report that they see everything that they must see. */
    readonly looking: readonly string[];
  }[];
  /**
   * `healthy`: all nodes are ready, and the hooks of each cluster work; `degraded`: a quorum still decides; `unprotected`: a quorum decides, but
   * changes of a cluster may bypass it; `unavailable`: no quorum decides.
   */
  readonly health: 'healthy' | 'degraded' | 'unprotected' | 'unavailable';
  readonly healthy: boolean;
  /** Clusters that are not protected now, and what to do. People see these lines first. */
  readonly alarms: readonly string[];
  /** Why it is not healthy, besides the alarms. */
  readonly reasons: readonly string[];
  /** The reasons, and other things that an operator should know. */
  readonly warnings: readonly string[];
  readonly liars: readonly { readonly endpoint: string; readonly code: string }[];
  readonly nodes: readonly NodeJson[];
  /** The validators that `nodes` does not have. */
  readonly unasked: readonly UnaskedJson[];
}

/** Findings that show that changes can bypass the chain now, not only that some did. */
const UNPROTECTED: readonly FindingJson['type'][] = ['webhook', 'canary', 'guard'];

const weekMs = 7 * 86_400_000;

/** What the nodes prove, and what they say. `isSettling`: the hooks of a cluster are new, and not all observers have seen them refuse. */
export async function checkHealth(
  session: Session,
  nowMs: number,
): Promise<{ readonly found: StatusJson; readonly isSettling: boolean }> {
  const { reader, chain } = session;
  const answers = await nodeStatuses(session);
  // If no node answers, this throws the reader's error, which has its own exit code.
  const validators = await validatorsNow(session);
  const { genesis } = await reader.genesis();
  const quorum = quorumOf(validators.length);
  const base = { chain: chain.name, genesisHash: chain.genesisHash, validators: validators.length, quorum };
  const { nodes, unasked, missing, ...committee } = committeeHealth(
    validators,
    answers,
    session.options.endpoint ?? chain.endpoints,
  );
  const reports = answers.flatMap(({ status: reported }) => clusterReports(reported));
  const { isSettling, ...proven } = await provenPart(session, validators, reports, nowMs);
  const reasons = [...committee.reasons, ...proven.reasons];
  const appVersion = proven.height === null ? genesis.appVersion : await appVersionInForce(reader);
  const mayMove = proven.height !== null && appVersion >= SINCE_VERSION.engines;
  const engine = mayMove ? await readEngine(reader) : engineJson({ get: () => undefined });
  const warnings = [
    ...reasons,
    ...committee.warnings,
    ...proven.warnings,
    ...engineWarnings(engine),
    ...upgradeWarnings(appVersion, nodes),
    ...conditionWarnings(proven.height === null ? [] : await policiesInForce(session), appVersion),
    ...nodeWarnings(nodes),
    ...notAppliedLines(reports),
  ];
  const isDeciding = nodes.some((node) => node.quorumReachable) && (proven.height === null || proven.fresh);
  const isSound = reasons.length === 0 && reader.liars.length === 0;
  const { alarms } = proven;
  const health = !isDeciding ? 'unavailable' : alarms.length > 0 ? 'unprotected' : isSound ? 'healthy' : 'degraded';
  const liars = reader.liars.map(({ endpoint, code }) => ({ endpoint, code }));
  const found: StatusJson = {
    ...base,
    ...proven,
    appVersion,
    engine,
    health,
    healthy: health === 'healthy',
    reasons,
    warnings,
    liars,
    nodes,
    unasked,
    missing,
  };
  return { found, isSettling };
}

type Proven = { readonly isSettling: boolean } & Pick<
  StatusJson,
  | 'height'
  | 'time'
  | 'logSize'
  | 'logRoot'
  | 'fresh'
  | 'freshTime'
  | 'freshReason'
  | 'openProposals'
  | 'findings'
  | 'tasks'
  | 'voting'
  | 'releases'
  | 'records'
  | 'doubleSigners'
  | 'clusters'
  | keyof EmergenciesJson
  | 'alarms'
  | 'reasons'
  | 'warnings'
>;

const emptyChain: Proven = {
  isSettling: false,
  height: null,
  time: null,
  logSize: 0,
  logRoot: '',
  fresh: false,
  freshTime: null,
  freshReason: 'the chain has no block yet',
  openProposals: 0,
  findings: [],
  tasks: [],
  voting: [],
  releases: [],
  records: [],
  doubleSigners: [],
  clusters: [],
  brakes: [],
  tickets: [],
  breakGlass: [],
  ratifications: [],
  alarms: [],
  reasons: [],
  warnings: [],
};

async function provenPart(
  { reader }: Session,
  validators: readonly Validator[],
  reports: readonly ClusterReport[],
  nowMs: number,
): Promise<Proven> {
  if ((await reader.head()) === undefined) return emptyChain;
  const freshness = await reader.freshness();
  const { head, values } = await reader.state([
    LIVE_PROPOSALS_KEY,
    KEY.clusters,
    EQUIVOCATIONS_KEY,
    BRAKES_KEY,
    KEY.meta,
    KEY.orgs,
    RELEASES_KEY,
    TASKS_KEY,
    JOINERS_KEY,
  ]);
  const names = documentOf<string[]>(values, KEY.clusters) ?? [];
  const guarded = await clustersWithHooks(reader, names);
  const findings = (await openFindings(reader, names)).map(describeFinding);
  const clusters = guarded.map(({ record, guard }): AssessedCluster => {
    const assessment = assessObservers(record, guard, reports, { validators: validators.length, nowMs });
    const open = alarmOf(record.name, findings);
    return { record, assessment, alarms: open.length > 0 ? open : assessment.alarms };
  });
  const records = await recordsIn(reader, validators);
  const tasks = (await tasksIn(reader, documentOf<number[]>(values, TASKS_KEY) ?? [])).filter(
    ({ proposed }) => nowMs - Date.parse(proposed) < weekMs,
  );
  const live = await loadProposals(reader, documentOf<number[]>(values, LIVE_PROPOSALS_KEY) ?? [], false);
  const voting = await votingIn(reader, values, nowMs);
  const doubleSigners = describeEquivocations(documentOf<EquivocationSummary>(values, EQUIVOCATIONS_KEY) ?? {});
  const exceptions = await emergencies(reader, values, nowMs);
  return {
    isSettling: clusters.some(({ assessment }) => assessment.isSettling),
    height: head.header.height,
    time: new Date(head.header.timeMs).toISOString(),
    logSize: head.state.logSize,
    logRoot: head.state.logRoot,
    fresh: freshness.isFresh,
    freshTime: freshness.timeMs === null ? null : new Date(freshness.timeMs).toISOString(),
    freshReason: freshness.reason,
    openProposals: live.filter(({ proposal }) => proposal.state === 'OPEN').length,
    findings,
    tasks,
    voting,
    releases: values.get(RELEASES_KEY) === undefined ? [] : await releasesNow(reader, nowMs),
    records,
    doubleSigners,
    clusters: clusters.map(clusterJson),
    ...exceptions,
    alarms: clusters.flatMap(({ alarms }) => alarms),
    reasons: clusters.flatMap(({ assessment }) => assessment.reasons),
    warnings: [
      ...(freshness.isFresh ? [] : [`not proven fresh: ${freshness.reason}`]),
      ...(documentOf<string[]>(values, JOINERS_KEY) ?? []).map(joinerLine),
      ...exceptions.ratifications.map(ratificationLine),
      ...brokenTicketLines(exceptions),
      ...findings.map(findingLine),
      ...records.flatMap(spoolWarning),
      ...doubleSigners.map(doubleSignerLine),
      ...clusters.flatMap(({ record }) => clusterWarnings(record, validators.length)),
      ...clusters.flatMap(({ assessment }) => assessment.notes),
      ...taskWarnings(tasks),
      ...votingWarnings(voting),
    ],
  };
}

const joinerLine = (org: string): string =>
  `${org} is joining: when its node has caught up, all open proposals end and must be proposed again`;

/** A cluster with what its observers say about it. */
interface AssessedCluster {
  readonly record: ClusterRecord;
  readonly assessment: ObserverAssessment;
  readonly alarms: readonly string[];
}

async function clustersWithHooks(
  reader: Session['reader'],
  names: readonly string[],
): Promise<readonly { readonly record: ClusterRecord; readonly guard: ExpectedHooks | undefined }[]> {
  if (names.length === 0) return [];
  const { values } = await reader.state(names.flatMap((name) => [clusterKey(name), expectedHooksKey(name)]));
  return names.flatMap((name) => {
    const record = documentOf<ClusterRecord>(values, clusterKey(name));
    return record === undefined ? [] : [{ record, guard: documentOf<ExpectedHooks>(values, expectedHooksKey(name)) }];
  });
}

function clusterJson({ record, assessment, alarms }: AssessedCluster): StatusJson['clusters'][number] {
  const { name, hooks, observers, operators = [], namespaces = null } = record;
  return {
    name,
    hooks: hooks.length,
    observers: observers.length,
    operators: operators.length,
    namespaces,
    protected: alarms.length === 0,
    expectedHooks: assessment.hooks,
    looking: assessment.looking,
  };
}

async function recordsIn(reader: Session['reader'], validators: readonly Validator[]): Promise<StatusJson['records']> {
  const { values } = await reader.state(validators.map(({ id }) => spoolsKey(id)));
  return validators.flatMap(({ id }) => {
    const found = documentOf<SpoolTotals>(values, spoolsKey(id));
    return found === undefined ? [] : [{ node: id as string, ...found }];
  });
}

async function votingIn(
  reader: Session['reader'],
  values: ReadonlyMap<string, Uint8Array | undefined>,
  nowMs: number,
): Promise<readonly VotingJson[]> {
  const last = documentOf<Meta>(values, KEY.meta)?.proposals ?? 0;
  const keys = Array.from({ length: Math.min(last, RECENT_PROPOSALS) }, (_, i) => proposalKey(last - i));
  const state = keys.length === 0 ? undefined : await reader.state(keys);
  const proposals = keys.flatMap((key) => (state && documentOf<Proposal>(state.values, key)) ?? []);
  return votingTimes(documentOf<string[]>(values, KEY.orgs) ?? [], proposals, nowMs);
}

function alarmOf(cluster: string, findings: readonly FindingJson[]): readonly string[] {
  const open = findings.filter((finding) => finding.cluster === cluster && UNPROTECTED.includes(finding.type));
  if (open.length === 0) return [];
  const what = open.map(({ id, type, subject }) => `finding/${id} ${type} ${subject}`).join(', ');
  return [
    `cluster ${cluster} is NOT PROTECTED now (${what}): run kubectl chain install again, with the same flags, then kubectl chain check`,
  ];
}

/** The log keeps gaps for ever. Only the API server's audit log shows what the control plane wrote during one. */
function spoolWarning({ node, gaps, lost, openSinceMs }: SpoolTotals & { readonly node: string }): readonly string[] {
  if (gaps === 0) return [];
  const open = openSinceMs === null ? '' : `, the last one open since ${new Date(openSinceMs).toISOString()}`;
  return [
    `records of the control plane have ${gaps} ${gaps === 1 ? 'gap' : 'gaps'} at ${node}: ${lost} writes are not in the log${open}; kubectl chain audit --actor=${node}`,
  ];
}

function doubleSignerLine({
  validator,
  count,
  signedHeight,
  recordedHeight,
  inStore,
}: StatusJson['doubleSigners'][number]): string {
  return `${validator} signed two different votes at height ${signedHeight}${inStore ? ' of the store' : ''} (${count} ${count === 1 ? 'proof' : 'proofs'} on the log, the last in block ${recordedHeight})`;
}

function describeEquivocations(all: EquivocationSummary): StatusJson['doubleSigners'] {
  return Object.entries(all).map(([validator, { count, signedHeight, height, inStore }]) => ({
    validator,
    count,
    signedHeight,
    recordedHeight: height,
    ...(inStore && { inStore }),
  }));
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** With no more than f hooks or observers, f lying nodes can admit a change or hide a bypass. */
function clusterWarnings({ name, hooks, observers, namespaces }: ClusterRecord, validators: number): readonly string[] {
  const needed = faultyMax(validators) + 1;
  const hooksNeeded = Math.min(needed, HOOKS_MAX);
  return [
    ...(namespaces === undefined
      ? []
      : [
          `the gate of cluster ${name} covers only the namespaces ${namespaces.join(', ')}: nothing else there is guarded`,
        ]),
    ...(hooks.length < hooksNeeded
      ? [
          `cluster ${name} has only ${counted(hooks.length, 'hook')}: ${counted(hooks.length, 'dishonest node')} could admit a change without votes. This committee needs ${hooksNeeded} hooks to prevent that`,
        ]
      : []),
    ...(observers.length < needed
      ? [
          `cluster ${name} has ${counted(observers.length, 'observer')}: a change that bypasses the log could stay hidden. This committee needs ${counted(needed, 'observer')} to prevent that`,
        ]
      : []),
  ];
}
