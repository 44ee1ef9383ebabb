import { clientBinding, clientRole } from '../../core/cluster/client-access.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { applying, write } from '../../core/installed-gate/writes.ts';
import type { KubectlOptions } from '../../core/output/options.ts';
import { homeFolder } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { foundedGate } from '../gate/founded-gate.ts';
import { restoreClientBinding } from '../node/client-binding.ts';
import type { Invitation } from './exchange.ts';
import { clusterName } from './layout.ts';

/** Lets the members' users reach the pods. Only the first `init` of a genesis takes the users from it, because people come and go. */
export async function admitMembers(
  terminal: Terminal,
  options: KubectlOptions,
  { genesis, hash, nodes }: Pick<Invitation, 'genesis' | 'hash' | 'nodes'>,
  namespace: string,
): Promise<void> {
  const kube = new KubeApi(terminal, options);
  if (foundedGate(homeFolder(terminal.env), hash) === undefined) {
    const users = genesis.bindings.map(({ user }) => user);
    await write(kube, applying(clientRole(namespace), clientBinding(namespace, users)));
    return;
  }
  await write(kube, applying(clientRole(namespace)));
  await restoreClientBinding(terminal, options, { genesisHash: hash, nodes, cluster: clusterName, namespace });
}
