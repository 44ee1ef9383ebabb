import { findingAdvice } from '../../../../src/client/sentences/findings.ts';
import { namingOf } from '../../../../src/client/sentences/naming.ts';
import { stepInJson, stepInSentence } from '../../../../src/client/sentences/step-in.ts';
import { note, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { command, moment, say } from '../../../../src/text/sentence.ts';
import { counted } from '../../../../src/codec/english.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { organisationsOf } from '../../../../src/governance/replicas.ts';
import { OTHER_ROLLBACKS_KEY } from '../../../../src/modules/admission/other-company.ts';
import { spoolsKey } from '../../../../src/modules/admission/state-keys.ts';
import {
  EQUIVOCATIONS_KEY,
  JOINERS_KEY,
  liveKey,
  REPLICAS_KEY,
  STEP_INS_KEY,
  TEAMS_KEY,
  type EquivocationSummary,
} from '../../../../src/modules/committee/state-keys.ts';
import { ACCESSES_KEY } from '../../../../src/modules/access/state-keys.ts';
import {
  BRAKES_KEY,
  breakGlassKey,
  PLANNED_BRAKES_KEY,
  TICKETS_KEY,
} from '../../../../src/modules/emergency/state-keys.ts';
import { engineReportKey, ENGINES_KEY } from '../../../../src/modules/engine/state-keys.ts';
import { expectedHooksKey, openFindingsKey } from '../../../../src/modules/findings/state-keys.ts';
import { timelineKey } from '../../../../src/modules/gaps/state-keys.ts';
import { LIVE_PROPOSALS_KEY, proposalKey, RELEASES_KEY } from '../../../../src/modules/proposals/state-keys.ts';
import { STORE_ANCHOR_KEY, STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import { TASKS_KEY } from '../../../../src/modules/tasks/state-keys.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import { RULES_KEYS } from '../../../../src/review/chain/app-version.ts';
import { basicKeys, type ReadPlan } from '../../core/chain/read-plan.ts';
import type { Session } from '../../core/chain/session.ts';
import { documentOf, evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { plannedBrakeProblems } from '../../emergency/brake-problems.ts';
import { brokenTicketLines, emergencies, ratificationLines } from '../../emergency/emergencies.ts';
import { describeFinding, openFindings } from '../../../../src/review/ratification/findings.ts';
import type { ClusterReport } from '../gate/observer-reports.ts';
import { loadProposals } from '../../../../src/review/proposal/proposal.ts';
import { releasesNow } from '../../optional/releases/releases.ts';
import { RECENT_PROPOSALS, votingProblems, votingTimes, type VotingJson } from './voting-times.ts';
import { tasksIn, taskWarnings } from '../../optional/tasks/tasks.ts';
import { assessClusters, clusterJson, clusterProblems } from './cluster-health.ts';
import { queueProblems } from './full-queues.ts';
import { clusterGaps, currentGaps, pastGaps } from './gaps.ts';
import { otherRollbacks, rollbackProblem } from './other-rollbacks.ts';
import type { StatusJson } from './status-json.ts';

const weekMs = 7 * 86_400_000;

const OVERVIEW_KEYS = [
  LIVE_PROPOSALS_KEY,
  KEY.clusters,
  EQUIVOCATIONS_KEY,
  BRAKES_KEY,
  KEY.meta,
  KEY.orgs,
  RELEASES_KEY,
  TASKS_KEY,
  JOINERS_KEY,
  REPLICAS_KEY,
  STORE_KEY,
  STORE_ANCHOR_KEY,
  OTHER_ROLLBACKS_KEY,
  STEP_INS_KEY,
];

export const statusKeys: ReadPlan = (genesis) => [
  ...basicKeys(genesis),
  ...OVERVIEW_KEYS,
  ...RULES_KEYS,
  ...[
    KEY.policies,
    KEY.validators,
    KEY.configPolicy,
    TEAMS_KEY,
    ENGINES_KEY,
    PLANNED_BRAKES_KEY,
    TICKETS_KEY,
    ACCESSES_KEY,
  ],
  ...genesis.orgs.flatMap(({ name }) => [breakGlassKey(name), engineReportKey(name)]),
  ...genesis.validators.flatMap(({ id }) => [spoolsKey(id), liveKey(id)]),
  ...genesis.clusters.flatMap(({ name, observers }) => [
    openFindingsKey(name),
    expectedHooksKey(name),
    ...observers.map((org) => timelineKey(name, org)),
  ]),
];

const emptyChain = {
  isSettling: false,
  provenStore: { record: undefined, anchor: undefined },
  height: null,
  time: null,
  logSize: 0,
  logRoot: '',
  fresh: false,
  freshTime: null,
  freshReason: 'the chain has no block yet',
  openProposals: 0,
  findings: [],
  gaps: [],
  tasks: [],
  voting: [],
  releases: [],
  records: [],
  doubleSigners: [],
  clusters: [],
  brakes: [],
  plannedBrakes: [],
  tickets: [],
  breakGlass: [],
  access: [],
  ratifications: [],
  problems: [],
};

/** What the state at a verified head shows. Only `reports` and `missing` are the word of the nodes. */
export async function provenPart(
  session: Session,
  validators: readonly Validator[],
  { reports, missing }: { readonly reports: readonly ClusterReport[]; readonly missing: readonly string[] },
  nowMs: number,
) {
  const { reader } = session;
  if ((await reader.head()) === undefined) return emptyChain;
  const freshness = await session.freshness();
  const { head, values } = await reader.state(OVERVIEW_KEYS);
  const names = documentOf(values, KEY.clusters) ?? [];
  const [open, live, voting] = await Promise.all([
    openFindings(reader, names),
    loadProposals(reader, documentOf(values, LIVE_PROPOSALS_KEY) ?? [], false),
    votingIn(reader, values, nowMs),
  ]);
  const findings = open.map(describeFinding);
  const provenMs = Math.max(head.header.timeMs, freshness.isFresh ? (freshness.timeMs ?? 0) : 0);
  const companies = organisationsOf(validators).length;
  // Replicas join too, but `replica-health.ts` speaks of them.
  const joiners = documentOf(values, REPLICAS_KEY)?.addresses.length ? [] : (documentOf(values, JOINERS_KEY) ?? []);
  const known = { validators: companies, nowMs, provenMs, reports, missing };
  const clusters = await assessClusters(reader, names, findings, known);
  const gaps = (await Promise.all(clusters.map(({ record }) => clusterGaps(reader, record, known)))).flat();
  const records = await recordsIn(reader, validators);
  const tasks = (await tasksIn(reader, documentOf(values, TASKS_KEY) ?? [])).filter(
    ({ proposed }) => nowMs - Date.parse(proposed) < weekMs,
  );
  const doubleSigners = describeEquivocations(documentOf(values, EQUIVOCATIONS_KEY) ?? {});
  const exceptions = await emergencies(reader, values, nowMs);
  const ofBrakes =
    exceptions.plannedBrakes.length === 0
      ? []
      : await evaluateOnState(reader, (docs) => plannedBrakeProblems(docs, nowMs));
  const rollbacks = await otherRollbacks(session, documentOf(values, OTHER_ROLLBACKS_KEY)?.listed ?? [], nowMs);
  const stepIns = (documentOf(values, STEP_INS_KEY) ?? []).map(stepInJson);
  const naming = namingOf(documentOf(values, KEY.orgs)?.length ?? 0, names.length);
  return {
    isSettling: clusters.some(({ isSettling }) => isSettling),
    provenStore: { record: documentOf(values, STORE_KEY), anchor: documentOf(values, STORE_ANCHOR_KEY) },
    height: head.header.height,
    time: timeOf(head.header.timeMs),
    logSize: head.state.logSize,
    logRoot: head.state.logRoot,
    fresh: freshness.isFresh,
    freshTime: freshness.timeMs === null ? null : timeOf(freshness.timeMs),
    freshReason: freshness.reason,
    openProposals: live.filter(({ proposal }) => proposal.state === 'OPEN').length,
    findings,
    gaps,
    tasks,
    voting,
    releases: values.get(RELEASES_KEY) === undefined ? [] : await releasesNow(reader, nowMs),
    ...(rollbacks.length > 0 && { rollbacks }),
    ...(stepIns.length > 0 && { stepIns }),
    records,
    doubleSigners,
    clusters: clusters.map(clusterJson),
    ...exceptions,
    problems: [
      ...when(!freshness.isFresh, warning('not-fresh', `this status may be out of date: ${freshness.reason}`)),
      ...joiners.map(joiningProblem),
      ...stepIns.map((one) => warning('step-in', stepInSentence(one))),
      ...rollbacks.map((one) => rollbackProblem(one, names.length > 1)),
      ...ratificationLines(exceptions, naming).map((line) => warning('ratification', line)),
      ...brokenTicketLines(exceptions).map((line) => warning('ticket-reused', line)),
      ...open.map((finding) => warning('finding', findingAdvice(finding, naming))),
      ...pastGaps(gaps, nowMs),
      ...records.flatMap(lostRecords),
      ...doubleSigners.map(doubleSigning),
      ...clusters.flatMap(({ record, problems }) => [...clusterProblems(record, companies), ...problems]),
      ...currentGaps(gaps),
      ...taskWarnings(tasks).map((line) => warning('task', line)),
      ...votingProblems(voting),
      ...queueProblems(live),
      ...ofBrakes,
    ],
  };
}

const joiningProblem = (org: string): Problem =>
  warning(
    'joining',
    `${org} is joining: when its node has caught up, all open proposals end and must be proposed again`,
  );

async function recordsIn(reader: Session['reader'], validators: readonly Validator[]): Promise<StatusJson['records']> {
  const { values } = await reader.state(validators.map(({ id }) => spoolsKey(id)));
  return validators.flatMap(({ id }) => {
    const found = documentOf(values, spoolsKey(id));
    return found === undefined ? [] : [{ node: id as string, ...found }];
  });
}

async function votingIn(
  reader: Session['reader'],
  values: ReadonlyMap<string, Uint8Array | undefined>,
  nowMs: number,
): Promise<readonly VotingJson[]> {
  const last = documentOf(values, KEY.meta)?.proposals ?? 0;
  const keys = Array.from({ length: Math.min(last, RECENT_PROPOSALS) }, (_, i) => proposalKey(last - i));
  const state = keys.length === 0 ? undefined : await reader.state(keys);
  const proposals = keys.flatMap((key) => (state && documentOf(state.values, key)) ?? []);
  return votingTimes(documentOf(values, KEY.orgs) ?? [], proposals, nowMs);
}

/** The log keeps gaps for ever. Only the API server's audit log shows what the control plane wrote during one. */
function lostRecords({ node, gaps, lost, openSinceMs }: StatusJson['records'][number]): readonly Problem[] {
  const open = openSinceMs === null ? '' : say`, and the last gap has been open since ${moment(timeOf(openSinceMs))}`;
  const text = say`the records of control plane writes have ${counted(gaps, 'gap')} at ${node}: ${lost} writes are not in the log${open}`;
  const details = say`For details: ${command(`kubectl chain audit --actor=${node}`)}`;
  return when(gaps > 0, (openSinceMs === null ? note : warning)('records-lost', text, details));
}

function doubleSigning(signer: StatusJson['doubleSigners'][number]): Problem {
  const { validator, count, signedHeight, recordedHeight, inStore } = signer;
  const text = `${validator} signed two conflicting consensus votes at height ${signedHeight}${inStore ? ' of the store' : ''} (${counted(count, 'proof')} in the log, the last in block ${recordedHeight})`;
  return warning('double-signing', text);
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
