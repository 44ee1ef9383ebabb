import { replicaNumber } from '../../../../src/governance/replicas.ts';
import { quorumOf } from '../../../../src/math/quorum.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';
import { nodeStatuses } from '../../core/chain/committee-nodes.ts';
import { conditionWarnings } from '../../../../src/review/chain/condition-warnings.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { everyStatus } from '../../core/chain/replica-statuses.ts';
import type { Session } from '../../core/chain/session.ts';
import { engineJson, engineWarnings, readEngine } from '../../../../src/review/configuration/others/engine-state.ts';
import { clusterReports, notAppliedLines } from '../gate/observer-reports.ts';
import { committeeHealth } from './committee-health.ts';
import { memoryHealth } from './memory-health.ts';
import { nodeWarnings, upgradeWarnings } from './node-json.ts';
import { NOT_FRESH, provenPart } from './proven-status.ts';
import { readReplicaFacts } from './replica-facts.ts';
import { replicaHealth, replicasJson } from './replica-health.ts';
import { secretWarnings } from './secret-warnings.ts';
import type { StatusJson } from './status-json.ts';
import { storeHealth } from './store-health.ts';
import { refusedControllerWarnings } from './refused-controllers.ts';

/** What the nodes prove, and what they say. `isSettling`: the webhooks of a cluster are new, and not all observers have seen them refuse. */
export async function checkHealth(
  session: Session,
  nowMs: number,
): Promise<{ readonly found: StatusJson; readonly isSettling: boolean }> {
  const { reader, chain } = session;
  const answers = await nodeStatuses(session, { passesBarrier: true });
  // If no node answers, this throws the reader's error, which has its own exit code.
  const validators = await session.validators();
  const { genesis } = await reader.genesis();
  const quorum = quorumOf(validators.length);
  const base = { chain: chain.name, genesisHash: chain.genesisHash, validators: validators.length, quorum };
  const facts = await readReplicaFacts(session, validators, answers);
  const replicas = facts && replicasJson(facts);
  const { nodes, unasked, missing, ...committee } = committeeHealth(
    validators.filter((one) => replicaNumber(one) === 0),
    answers,
    session.options.endpoint ?? chain.endpoints,
  );
  // If replicas have answered, each one speaks for itself.
  const own =
    facts && replicas && facts.statuses.size > 0
      ? replicaHealth(replicas, facts)
      : { reasons: committee.reasons, warnings: nodeWarnings(nodes) };
  const statuses = everyStatus(answers);
  const reports = answers.flatMap(({ status: reported }) => clusterReports(reported));
  const { isSettling, provenStore, ...proven } = await provenPart(session, validators, { reports, missing }, nowMs);
  const { store, ...ofStore } = storeHealth(provenStore, answers);
  const memory = memoryHealth(reports);
  const reasons = [...own.reasons, ...memory.reasons, ...ofStore.reasons, ...proven.reasons];
  const appVersion = proven.height === null ? genesis.appVersion : await appVersionInForce(reader);
  const engine = proven.height === null ? engineJson({ get: () => undefined }) : await readEngine(reader);
  const lacksQuorum = facts?.statuses.size && replicas && replicas.signing < replicas.needed;
  const warnings = [
    ...reasons,
    ...refusedControllerWarnings(statuses.map((status) => ({ status }))),
    ...committee.warnings,
    ...memory.warnings,
    // The line about the quorum of the replicas has said so.
    ...proven.warnings.filter((line) => !(lacksQuorum && line.startsWith(NOT_FRESH))),
    ...ofStore.warnings,
    ...engineWarnings(engine),
    ...upgradeWarnings(appVersion, nodes),
    ...secretWarnings(statuses),
    ...conditionWarnings(proven.height === null ? [] : await policiesInForce(session)),
    ...own.warnings,
    ...new Set(notAppliedLines(statuses.flatMap(clusterReports))),
  ];
  const isDeciding =
    !ofStore.isDown && nodes.some((node) => node.quorumReachable) && (proven.height === null || proven.fresh);
  const isSound = reasons.length === 0 && reader.liars.length === 0;
  const { alarms } = proven;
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
    reasons,
    warnings,
    liars,
    nodes,
    unasked,
    missing,
  };
  return { found, isSettling };
}
