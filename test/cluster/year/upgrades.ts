import { readFileSync } from 'node:fs';
import type { Finding, FindingKind } from '../../../src/modules/findings/types.ts';
import { upgradeCluster, type Release } from '../../../tools/control-plane/releases.ts';
import { observerUser } from '../../../tools/playground/observers.ts';
import { proposalIn } from '../harness/committee.ts';
import { openFindings } from '../harness/findings.ts';
import { asAdmin, call } from '../harness/objects.ts';
import { spooledRecords, until } from '../harness/outage.ts';
import { withChainDown, withNewLeaders } from './outages.ts';
import type { Year, YearEvent } from './year.ts';

type Chain = 'up' | 'down';

const RBAC = 'rbac.authorization.k8s.io';
const API_SERVER = 'system:apiserver';

const withChain = (chain: Chain, year: Year, work: () => Promise<void>): Promise<void> =>
  chain === 'up' ? work() : withChainDown(year, work);

/** Each of these releases changes built-in roles. */
export function upgrade(release: Release, chain: Chain): YearEvent {
  return {
    name: `an upgrade to Kubernetes ${release} with the chain ${chain}`,
    async play(year) {
      const { playground } = year;
      const sinceMs = Date.now();
      await withChain(chain, year, () => withNewLeaders(year, () => upgradeCluster(playground.cluster, release)));
      const version = String((await asAdmin(playground, 'GET', '/version'))['gitVersion']);
      if (!version.startsWith(`v${release}`)) throw new Error(`the API server has version ${version}`);
      if (chain === 'up') await mustBeRecorded(year, sinceMs);
      await untilStartIsNoticed(year, sinceMs);
    },
  };
}

/**
 * An administrator imitates the reconciler of a future version: a further rule for a built-in role, and a new role with its binding. As the last
 * event, its finding also shows that observers have judged everything before it.
 */
export function imitation(builtIn: string, chain: Chain): YearEvent {
  const added = `${builtIn}-next`;
  return {
    name: `somebody writes as the API server with the chain ${chain}`,
    async play(year) {
      const { playground, committee, bypassed } = year;
      const sinceMs = Date.now();
      bypassed.add(builtIn).add(added);
      await withChain(chain, year, () => imitate(year, builtIn, added));
      if (chain === 'up') await mustBeRecorded(year, sinceMs);
      const written = [`clusterroles/${builtIn}`, `clusterroles/${added}`, `clusterrolebindings/${added}`];
      await mustBeFound(year, 'unattributed', written);
      if (year.hasAuditLog) await mustBeFound(year, 'impersonation', written);
      const found = (await openFindings(committee.reader)).map(({ id }) => `finding/${id}`);
      if (found.length === 0) return;
      const { stdout, stderr } = await playground.chain('alice', ['propose', 'ratify', ...found, '--yes']);
      await committee.approve(proposalIn(stdout + stderr), ['alice', 'bob', 'carol'], 'EXECUTED');
    },
  };
}

async function imitate({ playground }: Year, builtIn: string, name: string): Promise<void> {
  const headers = { 'impersonate-user': API_SERVER, 'impersonate-group': 'system:masters' };
  const write = async (method: string, path: string, body: object): Promise<void> => {
    const { message } = await call(playground, 'alice', `/apis/${RBAC}/v1/${path}`, { method, headers, body });
    if (message !== '') throw new Error(`a future API server would exit: ${message}`);
  };
  const rule = { apiGroups: [''], resources: ['secrets'], verbs: ['get'] };
  const role = await asAdmin(playground, 'GET', `/apis/${RBAC}/v1/clusterroles/${builtIn}`);
  const metadata = { name, labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } };
  const subjects = [{ kind: 'ServiceAccount', namespace: 'kube-system', name: 'next' }];
  await write('PUT', `clusterroles/${builtIn}`, { ...role, rules: [...(role['rules'] as object[]), rule] });
  await write('POST', 'clusterroles', { metadata, rules: [rule] });
  await write('POST', 'clusterrolebindings', { metadata, roleRef: { kind: 'ClusterRole', name }, subjects });
}

/** By every observer, so that no report arrives during the vote. */
function mustBeFound({ committee, fault }: Year, kind: FindingKind, written: readonly string[]): Promise<void> {
  const namesAll = ({ objects }: Finding): boolean =>
    written.every((one) => {
      const named = objects.filter(({ resource, name }) => `${resource}/${name}` === one);
      return new Set(named.flatMap(({ by }) => by)).size === committee.people.length;
    });
  return until(`a finding ${kind} names ${written.join(', ')}`, async () =>
    (await openFindings(committee.reader)).some((finding) => finding.kind === kind && namesAll(finding)),
  ).catch(({ message }: Error) => fault('missedBypasses', message));
}

function mustBeRecorded({ playground, fault }: Year, sinceMs: number): Promise<void> {
  return until('the log has a write to RBAC by the API server', async () =>
    (await spooledRecords(playground))
      .flatMap(({ entries }) => entries)
      .flatMap((entry) => ('attributes' in entry && entry.receivedMs >= sinceMs ? [entry.attributes] : []))
      .some(({ user, group }) => user === API_SERVER && group === RBAC),
  ).catch(({ message }: Error) => fault('missedBypasses', message));
}

/** Until an observer has read the revision of the start, that start explains imitations too. */
function untilStartIsNoticed({ playground: { cluster, state } }: Year, sinceMs: number): Promise<void> {
  return until('every observer has noticed the new API server', async () => {
    const readers = readFileSync(cluster.auditLog, 'utf8')
      .split('\n')
      .filter((line) => line.includes('"/api/v1/namespaces?limit=1"'))
      .map((line) => JSON.parse(line) as { user: { username: string }; stageTimestamp: string })
      .flatMap(({ user, stageTimestamp }) => (Date.parse(stageTimestamp) >= sinceMs ? [user.username] : []));
    return state.nodes.every(({ org }) => readers.includes(observerUser(org)));
  });
}
