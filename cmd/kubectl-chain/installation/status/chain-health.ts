import { textAt } from '../../../../src/change/json.ts';
import { distinctProblems, plainLine, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { controllerProblems, memoryProblems, receiverProblems, secretProblems } from '../gate/reported-problems.ts';
import { organisationsOf, replicaNumber } from '../../../../src/governance/replicas.ts';
import { quorumOf } from '../../../../src/math/quorum.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';
import { nodeStatuses } from '../../core/chain/committee-nodes.ts';
import { conditionWarnings } from '../../../../src/review/chain/condition-warnings.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { everyStatus } from '../../core/chain/replica-statuses.ts';
import { readOnce, type Session } from '../../core/chain/session.ts';
import { engineJson, engineWarnings, readEngine } from '../../../../src/review/configuration/others/engine-state.ts';
import { clusterReports, notAppliedLines } from '../gate/observer-reports.ts';
import { committeeHealth } from './committee-health.ts';
import { reportedProblems, upgradeProblems } from './node-json.ts';
import { provenPart, statusKeys } from './proven-status.ts';
import { readReplicaFacts } from './replica-facts.ts';
import { replicaProblems, replicasJson } from './replica-health.ts';
import type { StatusJson } from './status-json.ts';
import { storeHealth } from './store-health.ts';

export interface Health {
  readonly found: StatusJson;
  /** The worst first. */
  readonly problems: readonly Problem[];
  /** The webhooks of a cluster are new, and not all observers have seen them refuse. */
  readonly isSettling: boolean;
}

const RANKS: Readonly<Record<Problem['severity'], number>> = { alarm: 0, fault: 1, warning: 2, note: 2 };

/** What the nodes prove, and what they say. */
export async function checkHealth(session: Session, nowMs: number): Promise<Health> {
  const { reader, chain } = session;
  await readOnce(session, statusKeys);
  const barrier = session.freshness();
  const [answers] = await Promise.all([nodeStatuses(session, barrier), barrier]);
  // If no node answers, this throws the reader's error, which has its own exit code.
  const validators = await session.validators();
  const { genesis } = await reader.genesis();
  const quorum = quorumOf(validators.length);
  const base = { chain: chain.name, genesisHash: chain.genesisHash, validators: validators.length, quorum };
  const facts = await readReplicaFacts(session, validators, answers);
  const replicas = facts && replicasJson(facts);
  const committee = committeeHealth(
    validators.filter((one) => replicaNumber(one) === 0),
    answers,
    session.options.endpoint ?? chain.endpoints,
  );
  const { nodes, unasked, missing, problems: ofCommittee } = committee;
  const statuses = everyStatus(answers);
  const reports = answers.flatMap(({ status: reported }) => clusterReports(reported));
  const [state, policies] = await Promise.all([
    provenPart(session, validators, { reports, missing }, nowMs),
    reader.verifiedHead === undefined ? [] : policiesInForce(session),
  ]);
  const { isSettling, provenStore, problems: ofState, ...proven } = state;
  const { store, ...ofStore } = storeHealth(provenStore, answers);
  const appVersion = proven.height === null ? genesis.appVersion : await appVersionInForce(reader);
  const engine = proven.height === null ? engineJson({ get: () => undefined }) : await readEngine(reader);
  // If replicas have answered, each one speaks for itself.
  const ofReplicas = facts && replicas && facts.statuses.size > 0 ? replicaProblems(replicas, facts) : undefined;
  const lacksQuorum = ofReplicas?.some(({ kind }) => kind === 'no-quorum') === true;
  const ofNodes = answers.flatMap(({ status }) => reportedProblems(status, textAt(status, 'org')));
  const problems = distinctProblems([
    ...(ofReplicas ?? ofCommittee).filter(({ severity }) => severity === 'fault'),
    ...controllerProblems(statuses, proven.clusters.length > 1),
    ...ofCommittee.filter(({ severity }) => severity !== 'fault'),
    ...memoryProblems(reports),
    ...ofStore.problems,
    ...ofState.filter(({ kind }) => !(lacksQuorum && kind === 'not-fresh')),
    ...engineWarnings(engine).map((line) => warning('engine', line)),
    ...upgradeProblems(appVersion, nodes),
    ...secretProblems(statuses),
    ...conditionWarnings(policies).map((line) => warning('policy-condition', line)),
    ...(ofReplicas ?? ofNodes),
    // As in `check`, because the receivers of another company are not the reader's business.
    ...receiverProblems(organisationsOf(validators).length === 1 ? statuses : []),
    ...notAppliedLines(statuses.flatMap(clusterReports)).map((line) => warning('not-applied', line)),
  ]).toSorted((a, b) => RANKS[a.severity] - RANKS[b.severity]);
  const listed = problems.map((one) => ({ kind: one.kind, severity: one.severity, text: plainLine(one) }));
  const lines = (...severities: readonly Problem['severity'][]): readonly string[] =>
    listed.filter(({ severity }) => severities.includes(severity)).map(({ text }) => text);
  const [alarms, reasons] = [lines('alarm'), lines('fault')];
  const isDeciding =
    !ofStore.isDown && nodes.some((node) => node.quorumReachable) && (proven.height === null || proven.fresh);
  const isSound = reasons.length === 0 && reader.liars.length === 0;
  const health = !isDeciding ? 'unavailable' : alarms.length > 0 ? 'unprotected' : isSound ? 'healthy' : 'degraded';
  const liars = reader.liars.map(({ endpoint, code }) => ({ endpoint, code }));
  const found: StatusJson = {
    ...base,
    ...proven,
    appVersion,
    engine,
    ...(store && { store }),
    ...(replicas && { replicas }),
    health,
    healthy: health === 'healthy',
    alarms,
    reasons,
    warnings: lines('fault', 'warning', 'note'),
    notes: lines('note'),
    problems: listed,
    liars,
    nodes,
    unasked,
    missing,
  };
  return { found, problems, isSettling };
}
