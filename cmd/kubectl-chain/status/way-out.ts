/** What to do while the chain is down. The installed gate decides that, so it is read from the API server: no node may answer. */
import { hookEntryName, openEntryName } from '../../../src/change/index.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import type { FailClosed } from '../../../src/types/chain.ts';
import type { Session } from '../chain/session.ts';
import { KubeApi } from '../cluster/kube-api.ts';

export type InstalledGate = FailClosed | 'unknown';

const repair = `  find pods that do not run:  kubectl get pods -A -l 'app.kubernetes.io/name in (kubectl-chain,kubectl-chain-failover)'
  after a drain:              kubectl uncordon NODE
  after a wrong image:        kubectl chain join INVITATION --image IMAGE, or helm rollback`;

const removal = `a cluster-admin runs \`kubectl chain uninstall\`, repairs, and runs \`kubectl chain install\` as the first time; observers report this.
  For tickets, and for a cluster in the store, see docs/operate/emergencies.md.`;

const advice: Readonly<Record<InstalledGate, string>> = {
  governed: `note: the gate refuses only what a policy can reach (failClosed: governed). The way out is to start the missing nodes:
${repair}
`,
  all: `note: the gate refuses every change that it covers (failClosed: all). Start the missing nodes:
${repair}
  The way out if the gate refuses that: ${removal}
  To prevent it next time: kubectl chain propose cluster --fail-closed governed
`,
  unknown: `note: start the missing nodes. If they are pods:
${repair}
  The way out if the gate refuses that (failClosed: all): ${removal}
`,
};

export const STORE_WAY_OUT = `note: without a quorum, a cluster in the store can be neither read nor changed; its Pods keep running. Start the missing nodes.
  The way out if they do not come back: chain-node store export (docs/optional/store.md). For other clusters, see docs/operate/emergencies.md.
`;

export const wayOut = (gate: InstalledGate): string => advice[gate];

export async function installedGate(session: Session): Promise<InstalledGate> {
  const names = await webhookNames(session);
  const has = (suffix: string): boolean => names.some((name) => name.endsWith(suffix));
  if (!has(hookEntryName(''))) return 'unknown';
  return has(openEntryName(hookEntryName(''))) ? 'governed' : 'all';
}

/** Empty for a member without access to the cluster. */
async function webhookNames({ terminal, options, context }: Session): Promise<readonly string[]> {
  if (context.server === '') return [];
  const kube = new KubeApi(terminal, { requestTimeout: '5s', ...options });
  try {
    const list = await kube.get('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations');
    const items = (list?.['items'] ?? []) as readonly { readonly webhooks?: readonly { readonly name: string }[] }[];
    return items.flatMap(({ webhooks = [] }) => webhooks.map(({ name }) => name));
  } catch (error) {
    if (isChainError(error, 'CLI_KUBECTL')) return [];
    throw error;
  }
}
