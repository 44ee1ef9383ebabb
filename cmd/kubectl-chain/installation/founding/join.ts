import { join as joinPath } from 'node:path';
import { tell, warn } from '../../core/terminal/tell.ts';
import { acceptedFile } from '../../core/chain/node-descriptors.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { addTrust } from '../../keys/trust.ts';
import { ROLLBACK_NOTE } from '../node/gate-bypass.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { homeFolder, readHomeConfig, writePrivately } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { SHARED_KEYS_UNSEEN, sharedVoterWarnings } from '../../../../src/review/who-can/shared-voters.ts';
import {
  invitationText,
  isInsideCluster,
  readInvitation,
  refuse,
  type Invitation,
  type NodeSecrets,
} from './exchange.ts';
import { configureHost, hostSecrets } from './host-node.ts';
import { laterMember, prepareKey } from './later-member.ts';
import { foundingFolder, preparedNodes, rememberNode, type Duties, type PreparedNode } from './layout.ts';
import { checkOwnMembership } from './own-membership.ts';
import { kubelet, updateOnlyPod } from './pod-node.ts';
import { withoutOutput } from './prepare.ts';
import { presentTerms } from './present-terms.ts';
import { describeBriefly, describeInvitation } from './terms.ts';
import { descriptorIn } from '../../../../src/client/config-title.ts';
import { ownKeyIds } from '../../core/chain/own-keys.ts';

export interface JoinOptions extends GlobalOptions {
  readonly image?: string;
  readonly cometbft?: boolean;
  /** Only from `init`. */
  readonly heartbeatUrl?: string;
  readonly full?: boolean;
  readonly yes?: boolean;
  readonly me?: string;
  readonly passphraseFile?: string;
}

export async function join(terminal: Terminal, file: string, options: JoinOptions): Promise<void> {
  const invitation = readInvitation(file);
  const name = options.chain ?? invitation.genesis.chainName;
  const me = options.me === undefined ? undefined : laterMember(terminal, invitation, options.me);
  const isBrief = invitation.nodes.length === 1 && options.full !== true;
  const present = isBrief ? await presentTerms(terminal, invitation, options) : undefined;
  terminal.stderr(isBrief ? describeBriefly(invitation, present) : describeInvitation(invitation));
  if (me === undefined) await checkOwnMembership(terminal, invitation, present, options);
  await warnOfSharedVoters(terminal, invitation);
  for (const { secrets } of nodesToConfigure(homeFolder(terminal.env), invitation))
    if (secrets !== undefined)
      tell(
        terminal,
        `note: your node will observe the API server at ${secrets.server}: check that it is the right one`,
      );
  if (options.yes !== true && (options.image ?? options.cometbft) !== undefined) terminal.stderr(ROLLBACK_NOTE);
  await confirm(terminal, options, `join ${name}: have you compared the fingerprint with the others, by telephone`);
  const ofKey = me === undefined ? [] : [await prepareKey(terminal, me, options)];
  const steps = [...(await accept(terminal, invitation, options)), ...ofKey];
  terminal.stdout(`chain/${name} joined\n`);
  terminal.stderr(`\n${steps.length > 0 ? steps.join('') : 'Next: kubectl chain status\n'}`);
}

/** An invitation need not name those who were invited separately, but this machine remembers the nodes with which it has joined. */
async function warnOfSharedVoters(terminal: Terminal, { nodes, hash, genesis }: Invitation): Promise<void> {
  const earlier = preparedNodes(homeFolder(terminal.env)).filter(({ joined }) => joined === hash);
  const all = [...earlier.flatMap(({ descriptor }) => descriptorIn(descriptor) ?? []), ...nodes];
  const orgs = new Map(all.map((node) => [node.org, { ...node, name: node.org }]));
  const warnings = await sharedVoterWarnings(() => ownKeyIds(terminal), [...orgs.values()], genesis.bindings);
  for (const warning of warnings) warn(terminal, `${warning}`);
  if (warnings.length > 0) terminal.stderr(`note: this check cannot tell ${SHARED_KEYS_UNSEEN}\n`);
}

/** Trusts the chain, and configures the nodes that were prepared on this machine. Returns the next step for each. */
export async function accept(
  terminal: Terminal,
  invitation: Invitation,
  options: JoinOptions,
  runtime = kubelet,
): Promise<string[]> {
  const home = homeFolder(terminal.env);
  const { hash, content } = invitation;
  const nodes = nodesToConfigure(home, invitation);
  await trust(terminal, invitation, options);
  writePrivately(acceptedFile(home, hash), invitationText({ ...content, secrets: {} }));
  if (nodes.length === 0 && (options.image ?? options.cometbft) !== undefined)
    await updateOnlyPod(terminal, new KubeApi(terminal, options), content, options);
  const steps = [];
  for (const { node, duties, secrets } of nodes) {
    const settings: PreparedNode['settings'] = {
      ...node.settings,
      ...(options.cometbft === true && { hasCometbft: true }),
    };
    const then = duties.isJoining
      ? 'The node becomes a validator when the committee has voted for it.'
      : 'The nodes start signing only when all of them are running. Whoever ran `init` must then run `kubectl chain install`.';
    if ('dir' in settings) {
      const file = await configureHost(home, settings, duties, secrets);
      const start = `  chain-node start --config ${file}\n`;
      steps.push(
        secrets?.enlisted === undefined
          ? `Next, start the node, or let systemd do it:\n${start}${then}\n`
          : `Next, restart the node, so that it observes the cluster and serves webhook ${secrets.enlisted.hook}:\n${start}`,
      );
    } else {
      const context = options.context ?? settings.context;
      const kube = new KubeApi(terminal, context === '' ? options : { ...options, context });
      await runtime.configure(terminal, kube, settings, duties, options);
      steps.push(`The pod of ${settings.org} is starting. ${then} Next, watch it:\n  kubectl chain status\n`);
    }
    rememberNode(home, { ...node, settings, joined: hash });
  }
  return steps;
}

function nodesToConfigure(
  home: string,
  invitation: Invitation,
): readonly { readonly node: PreparedNode; readonly duties: Duties; readonly secrets: NodeSecrets | undefined }[] {
  return ownNodes(home, invitation).map((node) => {
    const duties = dutiesOf(invitation, node.settings.org);
    const secrets = 'dir' in node.settings ? hostSecrets(node.settings, invitation, duties) : undefined;
    const enlisted = secrets?.enlisted && { ...secrets.enlisted, podsRewritten: invitation.content.podsRewritten };
    return { node, duties: { ...duties, cluster: enlisted ?? duties.cluster }, secrets };
  });
}

function ownNodes(home: string, { nodes, content, hash }: Invitation): readonly PreparedNode[] {
  const prepared = preparedNodes(home).filter(({ joined = hash }) => joined === hash);
  const own = prepared.filter(({ descriptor }) => content.descriptors.includes(descriptor));
  const outdated = prepared.find((one) => !own.includes(one) && nodes.some(({ org }) => org === one.settings.org));
  const left = outdated ?? (own.length === 0 ? prepared.find(({ joined }) => joined === undefined) : undefined);
  if (left !== undefined)
    refuse(
      `the invitation does not include the node of ${left.settings.org} as you last prepared it`,
      `Send ${left.settings.org}.request.json again, and ask for a new invitation. If you no longer need this node, delete ${joinPath(foundingFolder(home), `${left.settings.org}.node.json`)}.`,
    );
  const taken = preparedNodes(home).find(
    (one) => content.descriptors.includes(one.descriptor) && (one.joined ?? hash) !== hash,
  );
  if (taken !== undefined)
    refuse(
      `the node of ${taken.settings.org} has already joined another chain, whose genesis hash is ${taken.joined}`,
      'A node can belong to only one chain. To start again, remove the node as described in docs/install/uninstall.md.',
    );
  return own;
}

function dutiesOf({ genesis, content }: Invitation, org: string): Duties {
  const [cluster] = genesis.clusters.flatMap(({ name, hooks }) =>
    hooks
      .filter(({ orgs }) => orgs.some((other) => other === org))
      .map((hook) => ({ name, hook: hook.name, podsRewritten: content.podsRewritten })),
  );
  const isJoining = !genesis.orgs.some(({ name }) => name === org);
  return { genesis: content.genesis, isJoining, namespace: content.namespace, cluster };
}

/** A chain that is trusted already keeps its authorities, which may have been replaced since the invitation; only --context corrects its context. */
async function trust(
  terminal: Terminal,
  { genesis, hash, content, nodes }: Invitation,
  options: JoinOptions,
): Promise<void> {
  const home = homeFolder(terminal.env);
  const name = options.chain ?? genesis.chainName;
  const { chains } = readHomeConfig(home);
  const isTrusted = chains.some((chain) => chain.name === name && chain.genesisHash === hash);
  if (isTrusted && options.context === undefined) return;
  const [genesisFile, caBundle] = [`${hash}.json`, `${hash}.ca.pem`].map((file) =>
    joinPath(foundingFolder(home), file),
  ) as [string, string];
  writePrivately(genesisFile, content.genesis);
  writePrivately(caBundle, nodes.map(({ apiCa }) => `${apiCa.trimEnd()}\n`).join(''));
  // Pods are reached through the API server of their cluster, whatever the current context is later.
  const { name: context } = kubeContext(terminal.env, options);
  // Beside another chain, the context also says which one a command means.
  const isSecond = options.context !== undefined && chains.some(({ genesisHash }) => genesisHash !== hash);
  const contexts = context !== '' && (isSecond || nodes.some(isInsideCluster)) ? { kubeContext: [context] } : {};
  await addTrust(withoutOutput(terminal), name, { genesis: genesisFile, ...(!isTrusted && { caBundle }), ...contexts });
  if ('kubeContext' in contexts) tell(terminal, `note: using kube context ${context}`);
}
