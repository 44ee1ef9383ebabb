import { createReadStream, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Policy } from '../../../src/governance/policy.ts';
import { policyKey } from '../../../src/machine/state-keys.ts';
import { layoutOf } from '../../../tools/control-plane/layout.ts';
import type { Prng } from '../../sim/world/prng.ts';
import { stateOf } from '../harness/findings.ts';
import { createConfigMap } from '../harness/objects.ts';
import { BYPASSING_NODE } from './acts/bypasses.ts';
import { IP_PREFIX, type Round } from './plan.ts';
import { AUTHOR, EXEMPT_USER, WAIT_MS, type Run } from './run.ts';

export async function beginPolicy(run: Run, { namespace, subjects }: Round, random: Prng): Promise<void> {
  const clusterScoped = new Set(subjects.map(({ kind }) => kind).filter(({ namespaced }) => !namespaced));
  const resources = [...clusterScoped].map(({ group, resource }) => ({ group, resource: `${resource}/*` }));
  const terms = random.pick([{ binding: 'result', baseline: 'adopt' }, { binding: 'result' }, { binding: 'diff' }]);
  run.journal.announce(`the policy begins: ${JSON.stringify(terms)}`);
  await run.committee.enforce(namespace, {
    clusters: ['*'],
    match: [
      { namespaces: [namespace] },
      { resources, scopes: ['Cluster'], names: [`${namespace}-*`, `*.${namespace}-*`, `${IP_PREFIX}*`] },
    ],
    exclude: [{ users: [EXEMPT_USER] }],
    require: { approvals: 2 },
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
  // On the store, node 0 is the only storage of the API server.
  const node = store === 'chain' ? random.between(1, BYPASSING_NODE - 1) : random.below(playground.state.nodes.length);
  journal.announce(`node ${node} stops`);
  await playground.stopNode(node);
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
