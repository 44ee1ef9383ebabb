import { mutatorsOf, requestedLabels, selectsCreation, type MutatorObject } from '../../../../src/change/index.ts';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { listMutatorObjects } from '../../core/cluster/mutators.ts';
import { openFindings } from '../../../../src/review/ratification/findings.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { MutatorReports } from '../../installation/gate/mutator-reports.ts';
import { clusterReports } from '../../installation/gate/observer-reports.ts';
import type { ObjectName } from '../../../../src/review/records/latest-change.ts';
import { failedWith, ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { differingPods, type Deviation, type DifferingPod } from './differing-pods.ts';
import type { Verification } from './verification.ts';

type PodVerdict = NonNullable<Verification['pods']>[number];
type Verdict = Pick<PodVerdict, 'outcome' | 'reason'>;

interface Facts {
  /** Ids of confirmed findings, by the uids of their objects. */
  readonly found: ReadonlyMap<string, number>;
  readonly reports: MutatorReports;
  /** Both are undefined without the permission to read them. */
  readonly mutators: readonly MutatorObject[] | undefined;
  readonly namespaceLabels: Json | undefined;
}

/** A workload matches only if its Pods run its template, or if the difference has an excuse. */
export async function withPods(session: Session, object: ObjectName, verified: Verification): Promise<Verification> {
  const kube = new KubeApi(session.terminal, session.options);
  let differing: readonly DifferingPod[];
  try {
    differing = await differingPods(kube, object);
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    // An auditor may be allowed to read nothing but the workload.
    const outcome = failedWith(error, 'Forbidden') ? 'MATCH' : 'UNPROVEN';
    return { ...verified, outcome, reason: `${verified.reason}; its Pods were not compared: ${error.message}` };
  }
  if (differing.length === 0) return verified;
  const facts = await factsOf(session, kube, object.namespace);
  const pods = differing.map(({ name, differences, deviations }): PodVerdict => {
    const verdicts = deviations.map((deviation) => verdictOn(deviation, facts));
    return {
      name,
      outcome: worstOf(verdicts),
      differences,
      reason: verdicts.map(({ reason }) => reason).join(', and '),
    };
  });
  const alike = Map.groupBy(pods, ({ differences, reason }) => `${differences.join(', ')} (${reason})`);
  const clauses = [...alike].map(
    ([text, [first, ...more]]) =>
      `pod/${first?.name} ${more.length === 0 ? 'differs' : `and ${more.length} more differ`} from the template: ${text}`,
  );
  return { ...verified, outcome: worstOf(pods), pods, reason: [verified.reason, ...clauses].join('; ') };
}

function worstOf(verdicts: readonly Verdict[]): Verdict['outcome'] {
  return (['DRIFT', 'UNPROVEN'] as const).find((bad) => verdicts.some(({ outcome }) => outcome === bad)) ?? 'MATCH';
}

async function factsOf(session: Session, kube: KubeApi, namespace: string): Promise<Facts> {
  const { reader } = session;
  const record = await clusterOf(session);
  const needed = observersNeeded((await session.validators()).length, record);
  const mutators = await listMutatorObjects((path) => listOf(kube, path));
  const live = await ifReadable(kube.get(`/api/v1/namespaces/${encodeURIComponent(namespace)}`));
  const reports = (await reader.statuses())
    .flatMap(({ status }) => clusterReports(status))
    .filter(({ cluster, org }) => cluster === record.name && (record.observers as readonly string[]).includes(org));
  const found = (await openFindings(reader, [record.name])).flatMap(({ id, objects }) =>
    objects.filter(({ by }) => by.length >= needed).map(({ uid }) => [uid, id] as const),
  );
  return {
    found: new Map(found),
    reports: new MutatorReports(reports, needed),
    mutators,
    namespaceLabels: at(live, 'metadata', 'labels'),
  };
}

/** Observers saw the mutators of the object's creation, so their verdict counts more than the present ones. */
function verdictOn(deviation: Deviation, facts: Facts): Verdict {
  const uid = textAt(deviation.object, 'metadata', 'uid');
  const [finding, isExcused] = [facts.found.get(uid), facts.reports.isExcused(uid)];
  if (finding !== undefined) return { outcome: 'DRIFT', reason: `see finding/${finding}` };
  const present = byPresentMutators(deviation, facts);
  if (isExcused === undefined || present.outcome === (isExcused ? 'MATCH' : 'DRIFT')) return present;
  return isExcused
    ? { outcome: 'MATCH', reason: 'explained by a mutator that existed when the Pod was created, or ratified' }
    : { outcome: 'DRIFT', reason: 'observers found nothing that explained this when the Pod was created' };
}

function byPresentMutators(
  { resource, object, owner, mayBeEarlier }: Deviation,
  { reports, mutators, namespaceLabels }: Facts,
): Verdict {
  const [namespace, name] = [textAt(object, 'metadata', 'namespace'), textAt(object, 'metadata', 'name')];
  const creation = { ...resource, namespace, name, labels: [requestedLabels(object, owner)], namespaceLabels };
  const selecting = mutatorsOf(mutators ?? []).filter((mutator) => selectsCreation(mutator, creation));
  const names = (some: typeof selecting): string => [...new Set(some.map((mutator) => mutator.name))].join(', ');
  const unapproved = selecting.filter((mutator) => !reports.isAccepted(mutator, namespace));
  // A Pod was compared with the earlier templates. A ReplicaSet or Job is their only copy, and a mutator may have made it.
  if (mayBeEarlier && (resource.kind === 'Pod' || unapproved.length === 0))
    return { outcome: 'MATCH', reason: 'from a different revision' };
  if (unapproved.length > 0)
    return reports.areKnown
      ? { outcome: 'DRIFT', reason: `nobody approved the mutator ${names(unapproved)}` }
      : {
          outcome: 'UNPROVEN',
          reason: `too few observers report whether the mutator ${names(unapproved)} is approved`,
        };
  if (selecting.length > 0) return { outcome: 'MATCH', reason: `explained by the mutator ${names(selecting)}` };
  if (reports.arePodsRewritten) return { outcome: 'MATCH', reason: 'the API server rewrites Pods' };
  if (mutators === undefined) return { outcome: 'UNPROVEN', reason: 'you are not allowed to list mutators' };
  return mayPredateTemplate(object, owner)
    ? { outcome: 'UNPROVEN', reason: 'the Pod may come from an earlier template or owner; delete it to get a new Pod' }
    : { outcome: 'DRIFT', reason: 'no approved or adopted mutator selects it' };
}

/** These controllers keep no revisions, and replace a Pod neither when their template changes nor when they adopt it. */
function mayPredateTemplate(pod: JsonObject, owner: JsonObject): boolean {
  if (!['ReplicaSet', 'ReplicationController'].includes(textAt(owner, 'kind'))) return false;
  // A Deployment makes a new ReplicaSet for each template.
  if (listAt(owner, 'metadata', 'ownerReferences').some((one) => at(one, 'kind') === 'Deployment')) return false;
  const isAdopted = textAt(pod, 'metadata', 'generateName') !== `${textAt(owner, 'metadata', 'name')}-`;
  return isAdopted || at(owner, 'metadata', 'generation') !== 1;
}
