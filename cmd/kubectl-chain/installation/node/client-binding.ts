/** Who may reach the pods of a chain that has run. Its genesis cannot say: it still names leavers, and no newcomer. */
import { tell, warn } from '../../core/terminal/tell.ts';
import { memoryLastSeen } from '../../../../src/client/last-seen.ts';
import { ChainReader } from '../../../../src/client/reader.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { NodeDescriptor } from '../../../../src/ledger/descriptor.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { userMappings } from '../../configuration/committee/user-mappings.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { CLIENT_ROLE, clientBinding } from '../../core/cluster/client-access.ts';
import { flagsOf, KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { applying, write } from '../../core/installed-gate/writes.ts';
import type { KubectlOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

const REQUEST_TIMEOUT_MS = 15_000;
const STATE_AGE_MAX_MS = 60_000;

/** Enough to read a chain on a machine that has not joined it, such as that of an administrator who restores it. */
interface Installation {
  readonly genesisHash: Hash;
  readonly nodes: readonly NodeDescriptor[];
  readonly cluster: string;
  readonly namespace: string;
}

/** Leaves an existing binding alone, and gives a missing one the users of today's members. A failure is only a warning, because the node runs without it. */
export async function restoreClientBinding(
  terminal: Terminal,
  options: KubectlOptions,
  installation: Installation,
): Promise<void> {
  const { namespace } = installation;
  const kube = new KubeApi(terminal, options);
  const path = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings/${CLIENT_ROLE}`;
  const title = `rolebinding/${CLIENT_ROLE} in ${namespace}`;
  try {
    if ((await kube.get(path)) !== undefined) return;
    const users = await usersOfMembers(terminal, options, installation);
    await write(kube, applying(clientBinding(namespace, users)));
    tell(terminal, `${title} created: ${users.join(', ') || 'nobody'}`);
  } catch (error) {
    if (!isChainError(error)) throw error;
    warn(
      terminal,
      `cannot restore ${title}: ${error.message}`,
      `Members cannot reach the node without it. Ask an administrator to run this for the users that \`kubectl chain bindings\` lists:`,
      `  kubectl create rolebinding ${CLIENT_ROLE} -n ${namespace} --role ${CLIENT_ROLE} --user USER --user USER`,
    );
  }
}

async function usersOfMembers(
  terminal: Terminal,
  options: KubectlOptions,
  { genesisHash, nodes, cluster }: Installation,
): Promise<readonly string[]> {
  if (nodes.length === 0) throw new ChainError('CLI_NOT_FOUND', { what: "the node's descriptor" });
  const caBundle = nodes.map(({ apiCa }) => apiCa).join('\n');
  const reader = new ChainReader({
    genesisHash,
    endpoints: nodes.map(({ validator }) => validator.apiUrl),
    transport: await terminal.transport(
      { caBundle, timeoutMs: REQUEST_TIMEOUT_MS },
      flagsOf(options),
      kubeContext(terminal.env, options).hasCredentialPlugin,
    ),
    lastSeen: memoryLastSeen(),
    nowMs: terminal.nowMs,
    maxAgeMs: STATE_AGE_MAX_MS,
  });
  try {
    if (!(await reader.freshness()).isFresh)
      throw new ChainError('CLI_NOT_FOUND', { what: 'the current list of members', isUnconfirmed: true });
    const [orgs, mappings] = [await organisations({ reader }), await userMappings({ reader })];
    // The chain may still have the mapping of a member who has left.
    const members = orgs.flatMap(({ name: org, members: all }) => all.map(({ name }) => `${org}/${name}`));
    return mappings
      .filter((one) => one.cluster === cluster && members.includes(`${one.org}/${one.member ?? ''}`))
      .map(({ user }) => user)
      .toSorted();
  } finally {
    reader.close();
  }
}
