/** What `init --page` and `node set --page` do besides writing the page's objects. */
import { join } from 'node:path';
import { textAt } from '../../../../src/change/json.ts';
import { signMemberDescriptor } from '../../../../src/client/descriptor.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { isPageOrigin } from '../../../../src/codec/passkey.ts';
import { decodePrivateKeyPem } from '../../../../src/crypto/index.ts';
import { shellWord } from '../../../../src/errors/shell-word.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { Pod } from '../../../../src/kube/objects.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { caBundleOf } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { homeFolder, readHomeConfig, writePublicly } from '../../core/terminal/home.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import { warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { chainOf } from './backup/restore-checks.ts';
import { timeoutOf, type ChangeOptions } from './change.ts';
import { getObjects } from './installed.ts';
import { hasPage, PAGE_KEY_FILE, PAGE_SERVICE_PORT, pageName, pageSelector } from './objects/page.ts';
import type { KubeObject } from './objects/parts.ts';
import { refuse } from './refuse.ts';
import { failureOf, isPodReady, lastWarning } from './rollout.ts';
import { patched, valueAt, type NodeSpec, type NodeValues } from './values.ts';

/** The address without a slash at its end. Throws CLI_USAGE. */
export function checkedPageUrl(given: string): string {
  const url = given.replace(/\/$/, '');
  if (isPageOrigin(url)) return url;
  throw usageError(
    `the address of the page must look like https://vote.acme.example, with a host name in lower case and no path, but it is "${given}"`,
  );
}

/** Unless a setting says otherwise, the page trusts the same certificate authorities as this machine does. */
export function withNodesCa(terminal: Terminal, node: NodeSpec): NodeValues {
  const { values } = node;
  if (!hasPage(node) || values.page.nodesCa !== '') return values;
  const chain = readHomeConfig(homeFolder(terminal.env)).chains.find(
    ({ genesisHash }) => genesisHash === chainOf(node),
  );
  return patched(values, { page: { nodesCa: caBundleOf(chain?.caBundles?.[values.apiUrl] ?? chain?.caBundle ?? '') } });
}

/** Waits for the page's pod, writes its descriptor into `dir`, and prints the next steps. Throws CLI_NODE. */
export async function introducePage(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  { dir = '.', ...options }: ChangeOptions & { readonly dir?: string },
): Promise<void> {
  const { namespace, values } = node;
  const { url } = values.page;
  if (!hasPage(node)) return terminal.stderr('note: the page starts when the node has joined a chain\n');
  if (options.wait !== false) await untilPageReady(terminal, kube, node, timeoutOf(options));
  const descriptor = await descriptorOf(kube, node);
  if (descriptor === undefined)
    return warn(
      terminal,
      `you cannot read the page's key, ${PAGE_KEY_FILE} in the Secret ${namespace}/${pageName(node)}. To get the descriptor for the vote, ask a cluster administrator to run: kubectl chain node set --page ${url}`,
    );
  const file = join(dir, 'page.descriptor.json');
  writePublicly(file, descriptor);
  terminal.stderr(`
The voting page is installed. Three steps remain, unless you have taken them before:
1. Add an Ingress with a certificate that browsers trust, which sends ${url} to
   port ${PAGE_SERVICE_PORT} of the Service ${pageName(node)} in the namespace ${namespace}.
2. Ask the members to vote for the page:
     kubectl chain propose page ${url} -f ${shellWord(file)}
3. Allow one approval by passkey in a namespace, and add your own passkey:
     kubectl chain propose govern NAMESPACE --passkeys 1
     kubectl chain keys passkey
`);
}

export const PAGE_REMOVED_NOTE = `note: the page is gone, but its key and the members' passkeys are still valid. Unless it runs elsewhere, end them with:
  kubectl chain propose page --remove
`;

/** Undefined if the user may not read the key, or there is none. */
async function descriptorOf(kube: KubeApi, node: NodeSpec): Promise<string | undefined> {
  const secret = await ifPermitted(kube.get(`/api/v1/namespaces/${node.namespace}/secrets/${pageName(node)}`));
  const pem = Buffer.from(textAt(secret, 'data', PAGE_KEY_FILE), 'base64').toString();
  if (pem === '') return undefined;
  const signer = decodePrivateKeyPem(pem, null);
  const member = { name: 'page', key: signer.publicKey, roles: ['page' as const] };
  return `${utf8Decode(signMemberDescriptor({ org: node.values.org as OrgId, member }, signer))}\n`;
}

/** A failure is not rolled back: the node works without the page, and Kubernetes keeps an earlier pod until a new one is ready. */
export async function untilPageReady(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  timeoutMs: number,
): Promise<void> {
  const { namespace } = node;
  const labels = Object.entries(pageSelector(node)).map(([key, value]) => `${key}=${value}`);
  const scope = [`--namespace=${namespace}`, `--selector=${labels.join()}`];
  const remedy = `The node is not affected. For details, run: kubectl describe replicasets,pods ${scope.join(' ')}\nCorrect the problem and run this command again, or turn the page off: kubectl chain node set --no-page`;
  terminal.stderr(`waiting for deployment ${namespace}/${pageName(node)}\n`);
  let newest: readonly KubeObject[] = [];
  const isReady = await pollUntil(terminal, timeoutMs, async () => {
    newest = newestRollout(await getObjects(kube, ['deployments,replicasets,pods', ...scope]));
    const pods = newest.filter(({ kind }) => kind === 'Pod') as Pod[];
    if (pods.some(isPodReady)) return true;
    const failure = pods.map(failureOf).find(Boolean);
    return failure === undefined ? false : refuse(`the voting page cannot start: ${failure}`, remedy);
  });
  if (isReady) return;
  const reason = await lastWarning(kube, newest.at(-1)?.metadata ?? { name: pageName(node), namespace });
  refuse(`the voting page is not ready after ${timeoutMs / 1000} s${reason}`, remedy);
}

/** The ReplicaSet of the Deployment's present template, and then its pods. Empty until the controller has seen that template. */
function newestRollout(objects: readonly KubeObject[]): readonly KubeObject[] {
  const revisionOf = ({ metadata }: KubeObject) => metadata.annotations?.['deployment.kubernetes.io/revision'];
  const deployment = objects.find(({ kind }) => kind === 'Deployment');
  if (!deployment || valueAt(deployment, ['status', 'observedGeneration']) !== deployment.metadata.generation)
    return [];
  const set = objects.find((one) => one.kind === 'ReplicaSet' && revisionOf(one) === revisionOf(deployment));
  if (set === undefined) return [];
  const pods = objects.filter(
    ({ metadata }) =>
      metadata.deletionTimestamp === undefined && metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid),
  );
  return [set, ...pods];
}
