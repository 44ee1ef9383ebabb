import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { namespaceOfPods } from '../../core/chain/committee-nodes.ts';
import { clusterOf, optionsForNodes, type Session } from '../../core/chain/session.ts';
import { CLIENT_ROLE, withUsers, type ClientBinding, type UserChange } from '../../core/cluster/client-access.ts';
import { KubeApi, objectsIn } from '../../core/cluster/kube-api.ts';
import { answer } from '../../core/terminal/tell.ts';

const NAMED_MAX = 10;

/** Changes who may reach the nodes' pods, with the caller's own rights. Without pods there is nothing to do. Throws CLI_NODE_ACCESS. */
export async function updateNodeAccess(session: Session, change: UserChange): Promise<void> {
  const { terminal, options } = session;
  if (change.granted.length + change.revoked.length === 0) return;
  const namespace = (await namespaceOfPods(session)) ?? (await clusterOf(session)).chainNamespace;
  if (namespace === undefined) return;
  // With --chain, the current context may be that of another chain, whose members must keep their access.
  const { chain, config, context } = session;
  const ofContext = config.chains.find(({ kubeContexts }) => kubeContexts.includes(context.name)) ?? chain;
  if (chain.kubeContexts.length === 0 && ofContext.genesisHash !== chain.genesisHash) return;
  const kube = new KubeApi(terminal, optionsForNodes(chain, context, options));
  try {
    const found = objectsIn(await kube.run(['get', 'rolebindings', `--namespace=${namespace}`, '--output=json']));
    for (const binding of found as readonly unknown[] as readonly ClientBinding[]) {
      const updated = withUsers(binding, change);
      if (updated === binding) continue;
      await kube.run(['replace', '--filename=-'], JSON.stringify(updated));
      const names = updated.subjects?.map(({ name }) => name) ?? [];
      const users = names.length > NAMED_MAX ? `${names.length} users and groups` : names.join(', ') || 'nobody';
      answer(terminal, `rolebinding/${binding.metadata.name} in ${namespace} updated: ${users}`);
    }
  } catch (cause) {
    if (!isChainError(cause, 'CLI_KUBECTL')) throw cause;
    const todo = [...change.granted.map((user) => `add ${user}`), ...change.revoked.map((user) => `remove ${user}`)];
    const { reason } = cause.payload;
    throw new ChainError(
      'CLI_NODE_ACCESS',
      { binding: CLIENT_ROLE, namespace, todo: todo.join(', '), reason },
      { cause },
    );
  }
}
