import { createReadStream, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Policy } from '../../../src/governance/policy.ts';
import { policyKey } from '../../../src/execution/state-keys.ts';
import { layoutOf } from '../../../tools/control-plane/layout.ts';
import type { Prng } from '../../sim/world/prng.ts';
import { stateOf } from '../harness/findings.ts';
import { createConfigMap } from '../harness/objects.ts';
import { IP_PREFIX, type Round } from './plan.ts';
import { AUTHOR, EXEMPT_USER, WAIT_MS, type Run } from './run.ts';

export async function beginPolicy(run: Run, { namespace, subjects }: Round, random: Prng): Promise<void> {
  const clusterScoped = new Set(subjects.map(({ kind }) => kind).filter(({ namespaced }) => !namespaced));
  const resources = [...clusterScoped].map(({ group, resource }) => ({ group, resource: `${resource}/*` }));
  const names = [`${namespace}-*`, `*.${namespace}-*`, `${IP_PREFIX}*`];
  const binding = random.pick([{ binding: 'result', baseline: 'adopt' }, { binding: 'result' }, { binding: 'diff' }]);
  // On the store, three policies of four, beginning with the first.
  run.enforcesTemplates = run.store === 'chain' && (run.journal.counts['policies'] ?? 0) % 4 < 3;
  const terms = { ...binding, ...(run.enforcesTemplates && { templates: 'enforce' }) };
  run.journal.announce(`the policy begins: ${JSON.stringify(terms)}`);
  await run.committee.enforce(namespace, {
    clusters: ['*'],
    match: [{ namespaces: [namespace] }, ...(resources.length > 0 ? [{ resources, scopes: ['Cluster'], names }] : [])],
    exclude: [{ users: [EXEMPT_USER] }],
    // Some acts write only kubectl's last-applied-configuration.
    deployers: [AUTHOR],
    require: { approvals: run.voters.length },
    ...terms,
  });
  run.isGoverned = true;
  run.journal.count('policies');
}

export async function endPolicy(run: Run, { namespace: name }: Round): Promise<void> {
  run.journal.announce('the policy ends');
  const { digest } = (await stateOf<Policy>(run.committee.reader, policyKey(name))) as Policy;
  await run.committee.decide([{ type: 'policy-delete', name, replaces: digest }]);
  run.isGoverned = false;
}

/** The node is down while `meanwhile` runs. */
export async function restartObserver(run: Run, random: Prng, meanwhile: () => Promise<void>): Promise<void> {
  const { playground, journal, store } = run;
  const { length } = playground.state.nodes;
  // The only node is also the gate, so that would be an outage.
  if (length === 1) return;
  // On the store, the API server uses the first node, and bypasses use the last.
  const node = store === 'chain' ? random.between(1, length - 2) : random.below(length);
  journal.announce(`node ${node} stops`);
  // As a kubelet does after the grace period.
  await playground.stopNode(node).catch(() => {
    journal.count('kills');
    return playground.kill(node);
  });
  await meanwhile();
  journal.announce(`node ${node} starts`);
  await playground.startNode(node);
  journal.count('restarts');
}

/** An object as the audit log names it: without a name if that was generated. */
export interface Touched {
  readonly resource: string;
  readonly subresource?: string;
  readonly name?: string;
}

/** Returns the objects that were written while the gate was away; undefined if it stayed, as it must on the store. */
export async function reinstall(run: Run, { namespace }: Round): Promise<readonly Touched[] | undefined> {
  const { playground, journal, store } = run;
  const { auditLog } = layoutOf(playground.cluster.dir);
  const start = statSync(auditLog).size;
  journal.announce('uninstall');
  const args = ['uninstall', '--yes', `--context=${EXEMPT_USER}`];
  const { code, shown } = await playground.chain(null, args, { timeoutMs: WAIT_MS });
  if (code !== (store === 'chain' ? 1 : 0)) journal.fail('uninstall', `exit code ${code}`, shown);
  if (code === 0) {
    const name = `${namespace}-without-gate`;
    const { status, message, object } = await createConfigMap(playground, AUTHOR, namespace, name);
    if (status !== 201) throw new Error(`a write fails after uninstall: ${message}`);
    const revision = Number(object.metadata?.resourceVersion);
    run.bypasses.push({ how: 'bypass: no gate', resource: 'configmaps', name, revision });
  }
  journal.announce('install');
  await playground.installHooks();
  journal.count('installs');
  if (code !== 0) return undefined;

  const touched: Touched[] = [];
  for await (const line of createInterface(createReadStream(auditLog, { start }))) {
    const [, object] = /"verb":"(?:create|update|patch|delete\w*)".*?"objectRef":(\{.*?\})/.exec(line) ?? [];
    if (object !== undefined) touched.push(JSON.parse(object) as Touched);
  }
  return touched.filter(({ subresource }) => subresource !== 'status');
}
