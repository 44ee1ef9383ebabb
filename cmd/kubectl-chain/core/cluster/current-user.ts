import type { GlobalOptions } from '../output/options.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { KubeApi } from './kube-api.ts';
import { kubeContext } from './kubeconfig.ts';

/** Undefined without access to a cluster, which members need only if the nodes are pods. */
export async function currentUser(terminal: Terminal, options: GlobalOptions): Promise<string | undefined> {
  if (kubeContext(terminal.env, options).server === '') return undefined;
  return (await new KubeApi(terminal, { requestTimeout: '10s', ...options }).whoAmI().catch(orUndefined))?.username;
}
