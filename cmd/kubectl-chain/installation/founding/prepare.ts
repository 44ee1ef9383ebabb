import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { counted } from '../../../../src/codec/english.ts';
import { openMemberDescriptor, openNodeDescriptor, withGrantedRoles } from '../../../../src/client/descriptor.ts';
import { utf8Decode, utf8Encode } from '../../../../src/codec/index.ts';
import { descriptorLine } from '../../../../src/config/files.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Member } from '../../../../src/types/chain.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { POWERS } from '../../../../src/review/configuration/committee/review-member.ts';
import { checkedRoles, generateKey } from '../../keys/key-files.ts';
import { cometbftPortFrom, podWebhookPort } from '../node/objects/parts.ts';
import { isOpenShift } from '../node/plan.ts';
import type { GlobalOptions, KeyOptions } from '../../core/output/options.ts';
import { homeFolder, keysFolder, writePublicly } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { refuse, requestText, type Founder } from './exchange.ts';
import { hostRequest, prepareHost } from './host-node.ts';
import {
  checkedLabel,
  defaultImage,
  firstPort,
  namespaceOf,
  preparedNode,
  rememberNode,
  type PreparedNode,
} from './layout.ts';
import { grantedRoles, type RoleOptions } from './people.ts';
import { kubelet } from './pod-node.ts';
import { checkedPatches } from './pod-settings.ts';

export interface NodeOptions extends GlobalOptions, KeyOptions, RoleOptions {
  readonly me?: string;
  readonly member?: readonly string[];
  readonly role?: readonly string[];
  readonly address?: string;
  readonly image?: string;
  readonly storageClass?: string;
  readonly set?: readonly string[];
}

export interface PrepareOptions extends NodeOptions {
  readonly pod?: boolean;
  readonly dir?: string;
  readonly votesRequired: string;
}

export const withoutOutput = (terminal: Terminal): Terminal => ({
  ...terminal,
  stdout: () => undefined,
  stderr: () => undefined,
});

export async function prepare(terminal: Terminal, org: string, options: PrepareOptions): Promise<void> {
  // Somebody must be able to act while the others sleep, and only a vote can give this role later.
  const role = options.onCall === undefined ? ['member', 'emergency'] : ['member'];
  const node = await prepareNode(terminal, org, { role, ...options });
  for (const { name, roles } of openNodeDescriptor(org, utf8Encode(node.descriptor)).members)
    for (const asked of roles.filter((one) => one !== 'member'))
      terminal.stderr(`note: the request gives ${name} the role ${asked}: ${POWERS[asked]}\n`);
  const file = `${org}.request.json`;
  writePublicly(file, requestOf(node));
  terminal.stdout(`${file}\n`);
  terminal.stderr(`
Next, send ${file} to the organisation that administers the cluster. It contains no secret. They run:
  kubectl chain init --request *.request.json --govern NAMESPACE     # or, if the chain is already running: kubectl chain invite ${file}
When they send the invitation back, run:
  kubectl chain join NAME.invitation.json
`);
}

export const requestOf = ({ settings, descriptor }: PreparedNode): string =>
  'dir' in settings ? hostRequest(settings, descriptor) : requestText(descriptor);

/** A repetition keeps the keys. Until the node has joined, it corrects the address and the members. */
export async function prepareNode(
  terminal: Terminal,
  org: string,
  options: PrepareOptions,
  runtime = kubelet,
): Promise<PreparedNode> {
  checkedLabel('organisation', org);
  const home = homeFolder(terminal.env);
  const before = preparedNode(home, org);
  if (before?.joined !== undefined) {
    terminal.stderr(
      `note: the node of ${org} has already joined a chain, so it stays as it is; changing it now needs a vote\n`,
    );
    if (options.set !== undefined)
      terminal.stderr('note: --set has no effect now. Use: kubectl chain node set KEY=VALUE\n');
    return before;
  }
  const isPod = options.pod === true;
  if (isPod && !/^[a-z].{0,51}$/.test(org))
    throw usageError(`organisation ${org}: for a pod, it must begin with a letter, and have at most 52 characters`);
  if (!isPod && options.address === undefined)
    throw usageError('give --address HOST for a node on this host, or --pod for a node in the current cluster');
  if (!/^[1-9]\d{0,2}$/.test(options.votesRequired))
    throw usageError(`--votes-required ${options.votesRequired}: must be a whole number from 1 to 999`);
  if (!isPod && options.set !== undefined)
    throw usageError('--set needs --pod; for a node on a host, edit its node.yaml instead');
  const patches = await checkedPatches(terminal, org, options);
  const namespace = namespaceOf(options);
  const address = addressOf(options.address ?? `${org}.${namespace}.svc`);
  const votesRequired = Number(options.votesRequired);
  const common = { org, ...address, votesRequired, members: await membersOf(terminal, org, votesRequired, options) };
  let node: PreparedNode;
  if (isPod) {
    const kube = new KubeApi(terminal, options);
    const { image = defaultImage, storageClass } = options;
    const files = await kube.get(`/api/v1/namespaces/${namespace}/configmaps/${org}`);
    if (Object.hasOwn((files?.['data'] ?? {}) as object, 'genesis.json'))
      refuse(
        `a node of ${org} already runs in the namespace ${namespace}`,
        'To use its chain, run `kubectl chain join` with its invitation. For another chain, choose another --chain-namespace.',
      );
    const isPortFree = podWebhookPort < address.port || podWebhookPort > cometbftPortFrom(address.port);
    const settings = {
      ...common,
      ...(isPortFree && { webhookPort: podWebhookPort }),
      context: kubeContext(terminal.env, options).name,
      namespace,
      image,
      ...(storageClass !== undefined && { storageClass }),
      ...(patches.length > 0 && { patches }),
      isOpenShift: await isOpenShift(kube),
    };
    node = { settings, descriptor: await runtime.prepare(terminal, kube, settings) };
  } else {
    const earlier = before !== undefined && 'dir' in before.settings ? before.settings.dir : org;
    const settings = { ...common, dir: resolve(options.dir ?? earlier) };
    if (existsSync(join(settings.dir, 'genesis.json')))
      refuse(
        `${settings.dir} belongs to a node that has already joined a chain`,
        'Choose another directory with --dir.',
      );
    node = { settings, descriptor: await prepareHost(home, settings) };
  }
  rememberNode(home, node);
  return node;
}

export function addressOf(text: string): { readonly host: string; readonly port: number } {
  const [, host, port = firstPort] =
    /^([a-z0-9](?:[a-z0-9.-]*[a-z0-9])?|\[[0-9a-f:.]+\])(?::([1-9]\d{0,4}))?$/.exec(text.toLowerCase()) ?? [];
  if (host === undefined || Number(port) > 65_532)
    throw usageError(`--address ${text}: must be HOST or HOST:PORT, such as chain.alpha.example or [2001:db8::1]:7000`);
  return { host, port: Number(port) };
}

/** The organisation as `prepareNode` will describe it. Creates nothing. */
export function plannedFounder(terminal: Terminal, org: string, votesRequired: number, options: NodeOptions): Founder {
  const name = checkedLabel('organisation', org) as OrgId;
  const before = preparedNode(homeFolder(terminal.env), org);
  const joined = before?.joined === undefined ? undefined : openNodeDescriptor(org, utf8Encode(before.descriptor));
  const described = joined?.members ?? plannedMembers(terminal, org, votesRequired, options);
  const granted = grantedRoles(described, options);
  if (joined !== undefined && granted.size > 0)
    refuse(
      `the chain was created without these roles for ${[...granted.keys()].join(', ')}`,
      'Adding them needs a vote: see docs/operate/emergencies.md#before-it-happens.',
    );
  const members = described.map((one) => ({ ...one, roles: [...one.roles, ...(granted.get(one.name) ?? [])] }));
  return { votesRequired, ...joined, name, members };
}

/** `line` is the signed descriptor. The user has none before the key is generated. */
type PlannedMember = Founder['members'][number] & { readonly line?: string };

const ownDescriptor = (terminal: Terminal, me: string): string =>
  join(keysFolder(homeFolder(terminal.env)), `${me}.descriptor.json`);

function memberIn(file: string, org: string): Member & { readonly line: string } {
  const line = descriptorLine('member descriptor', file);
  const opened = openMemberDescriptor(file, line);
  if (opened.org !== org)
    throw new ChainError('DESCRIPTOR_INVALID', { file, reason: `belongs to ${opened.org}, not to ${org}` });
  return { ...opened.member, line: utf8Decode(line) };
}

function plannedMembers(
  terminal: Terminal,
  org: string,
  votesRequired: number,
  { me, member = [], role = ['member'] }: NodeOptions,
): readonly PlannedMember[] {
  const own = me === undefined ? [] : [ownDescriptor(terminal, me)].filter(existsSync);
  const given = [...member, ...own].map((file) => memberIn(file, org));
  const all: PlannedMember[] = [...new Map(given.map((one) => [one.line, one])).values()];
  if (me !== undefined && own.length === 0) all.push({ name: me, roles: checkedRoles(me, { org, role }) });
  const twice = all.find(({ name }, i) => all.findIndex((other) => other.name === name) !== i);
  if (twice !== undefined) throw usageError(`two members have the name ${twice.name}`);
  const voters = all.filter(({ roles }) => roles.includes('member')).length;
  if (voters < votesRequired)
    refuse(
      `${org} needs ${counted(votesRequired, 'voting member')}, but has ${voters}`,
      `Give your name with --me. Each colleague runs \`kubectl chain keys generate NAME --org ${org}\` and sends you the descriptor; pass these files to --member.`,
    );
  return all.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The member files for `keygen`. The user's key is generated last, when nothing else is wrong. */
async function membersOf(
  terminal: Terminal,
  org: string,
  votesRequired: number,
  options: NodeOptions,
): Promise<readonly string[]> {
  const generate = async (me: string): Promise<string> => {
    const own = ownDescriptor(terminal, me);
    await generateKey(withoutOutput(terminal), me, { ...options, org });
    terminal.stderr(`generated your key ${own.replace(/descriptor\.json$/, 'pem')}; keep a copy on another machine\n`);
    return memberIn(own, org).line;
  };
  const members = plannedMembers(terminal, org, votesRequired, options);
  const granted = grantedRoles(members, options);
  return Promise.all(
    members.map(async ({ name, line }) => withGrantedRoles(line ?? (await generate(name)), granted.get(name) ?? [])),
  );
}
