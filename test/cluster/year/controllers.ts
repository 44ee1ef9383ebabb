/** Other people's controllers in the governed namespace. They are a few lines each, with real ServiceAccounts. */
import { runCommand, succeeded } from '../../../tools/playground/run-command.ts';
import { createAccount, defineKind } from '../gitops/installation.ts';
import { proposalIn } from '../harness/committee.ts';
import { asAdmin } from '../harness/objects.ts';
import { manifest } from '../harness/pipeline.ts';
import { GOVERNED, isServing, podsOf } from './workloads.ts';
import type { Year } from './year.ts';

const API_VERSION = 'db.example/v1';
const MEMBERS = ['db-0', 'db-1'];

interface Database {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly spec: { readonly image: string };
  readonly status?: { readonly image: string };
}

export const database = (image: string): object =>
  manifest(API_VERSION, 'Database', { name: 'db' }, { spec: { image } });

/** One vote exempts a new account for these resources. Returns its kubectl, for which a refusal is a lock-out. */
async function exemptAccount(year: Year, name: string, resources: readonly string[]) {
  const { playground, committee, fault } = year;
  const { kubeconfig } = await createAccount(year, name, name);
  const scope = [
    `--serviceaccount=${name}:${name}`,
    `--namespace=${GOVERNED}`,
    ...resources.map((one) => `--resource=${one}`),
  ];
  const words = ['propose', 'exemption', ...scope, '--context=alice', '--yes'];
  const { stdout } = succeeded(words, await playground.chain('alice', words));
  await committee.approve(proposalIn(stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
  const { kubectl, kubectlCacheDir } = playground.cluster;
  const flags = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${kubectlCacheDir}`, `--namespace=${GOVERNED}`];
  return async (args: readonly string[], stdin = ''): Promise<void> => {
    const { code, stderr } = await runCommand(kubectl, [...flags, ...args], { stdin });
    if (code !== 0) fault('lockOuts', `${name}: ${stderr}`);
  };
}

/** Like KEDA, it writes `scale`. Each call changes the replicas of the Deployment `worker`. */
export async function installAutoscaler(year: Year): Promise<() => Promise<void>> {
  const kubectl = await exemptAccount(year, 'autoscaler', ['deployments.apps/scale']);
  let calls = 0;
  return () => kubectl(['scale', 'deployment/worker', `--replicas=${2 + (calls++ % 2)}`]);
}

/** Like CloudNativePG, it owns Pods, and replaces one at a time. Each call takes one step, and returns whether the Database is up to date. */
export async function installOperator(year: Year): Promise<() => Promise<boolean>> {
  const { playground } = year;
  await defineKind(year, API_VERSION, 'Database', { status: {} });
  const kubectl = await exemptAccount(year, 'operator', ['pods', 'databases.db.example/status']);
  return async () => {
    const found = await asAdmin(playground, 'GET', `/apis/${API_VERSION}/namespaces/${GOVERNED}/databases/db`);
    const { metadata, spec, status } = found as unknown as Database;
    const pods = (await podsOf(playground)).filter((pod) => MEMBERS.includes(pod.metadata.name));
    const name = MEMBERS.find((member) => pods.every((pod) => pod.metadata.name !== member));
    const outdated = pods.find((pod) => pod.spec.containers[0]?.image !== spec.image);
    if (name !== undefined) {
      const owner = {
        apiVersion: API_VERSION,
        kind: 'Database',
        name: metadata.name,
        uid: metadata.uid,
        controller: true,
      };
      const content = { spec: { containers: [{ name: 'db', image: spec.image }] } };
      const pod = manifest('v1', 'Pod', { name, labels: { app: 'db' }, ownerReferences: [owner] }, content);
      await kubectl(['create', '--validate=false', '--filename=-'], JSON.stringify(pod));
    } else if (!pods.every(isServing)) return false;
    else if (outdated !== undefined) await kubectl(['delete', 'pod', outdated.metadata.name, '--wait=false']);
    else if (status?.image === spec.image) return true;
    else
      await kubectl([
        'patch',
        'database/db',
        '--subresource=status',
        '--type=merge',
        `--patch=${JSON.stringify({ status: spec })}`,
      ]);
    return false;
  };
}
