import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { writeMemberKey } from '../../cmd/kubectl-chain/keys/key-files.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { APP_VERSION_NEWEST, genesisBytes, loadGenesis } from '../../src/ledger/index.ts';
import { foundingCommittee, makeGenesis as genesisOf, writeGenesis } from '../../src/operate/genesis-command.ts';
import { keygen } from '../../src/operate/keygen.ts';
import type { FailClosed, Genesis } from '../../src/types/chain.ts';
import { SINCE_VERSION } from '../../src/types/rules.ts';
import type { OrgId } from '../../src/types/brand.ts';
import type { PlaygroundLayout } from './layout.ts';
import type { HookGroup, Organisation } from './organisations.ts';
import { CLUSTER_NAME, NODE } from './paths.ts';
import type { Runner } from './run-command.ts';

/** One person represents a whole organisation. */
const MEMBER_ROLES = ['member', 'operator', 'auditor'] as const;

/** The steps before there is a chain: each organisation makes its keys, all exchange descriptors, and each makes the genesis itself. */

/** The organisation, and the address of its node for the others. */
export interface Founder {
  readonly org: string;
  readonly person: string;
  readonly ports: { readonly peer: number; readonly api: number };
}

/** The keys of a member and of the node of an organisation, below its own directory, without a passphrase. */
export async function makeKeys(layout: PlaygroundLayout, { org, person, ports }: Founder): Promise<void> {
  const files = layout.org(org);
  writeMemberKey(files.memberKey(person), { name: person, org, roles: MEMBER_ROLES }, null);
  await keygen({
    org: org as OrgId,
    dir: files.nodeDir,
    peerAddress: `127.0.0.1:${ports.peer}`,
    apiUrl: `https://127.0.0.1:${ports.api}`,
    hosts: ['localhost', '127.0.0.1'],
    memberFiles: [files.memberDescriptor(person)],
    votesRequired: 1,
    passphrase: null,
  });
}

/** The same with the commands that an organisation runs. The key of the member has the passphrase of the playground. */
export async function runKeyCommands(
  layout: PlaygroundLayout,
  { org, person, ports }: Founder,
  run: Runner,
): Promise<void> {
  const files = layout.org(org);
  mkdirSync(files.membersDir, { recursive: true, mode: 0o700 });
  await run(NODE, [
    layout.kubectlChain,
    ...['keys', 'generate', person],
    ...['--org', org],
    ...['--out', files.memberKey(person)],
    ...['--passphrase-file', layout.passphraseFile],
    ...MEMBER_ROLES.flatMap((role) => ['--role', role]),
  ]);
  await run(NODE, [
    layout.chainNode,
    'keygen',
    ...['--org', org],
    ...['--dir', files.nodeDir],
    ...['--peer-address', `127.0.0.1:${ports.peer}`],
    ...['--api-url', `https://127.0.0.1:${ports.api}`],
    ...['--host', 'localhost'],
    ...['--member', files.memberDescriptor(person)],
  ]);
}

/** How a stored chain may differ from a new one. No plan can ask for this, so tests change the genesis itself. */
export interface StoredChain {
  /** The version of the rules. Default: the newest. */
  readonly appVersion?: number | undefined;
  /** Default: false, as on a chain that release 0.6 created from a plan. */
  readonly receipts?: boolean | undefined;
}

export interface Plan {
  readonly chainName: string;
  /** Parameters that differ from the defaults. */
  readonly params?: Readonly<Record<string, number>>;
  /** The chain takes the place of etcd, and may begin with an import. Default: it does not. */
  readonly store?: { readonly importSha256?: string } | undefined;
  readonly hooks: readonly HookGroup[];
  readonly orgs: readonly Organisation[];
  /** Default: now. */
  readonly created?: Date;
  /** The only namespaces that the gate covers. Default: the whole cluster. */
  readonly namespaces?: readonly string[] | undefined;
  readonly failClosed?: FailClosed | undefined;
  readonly policies?: readonly { readonly name: string; readonly spec: unknown }[];
}

export function writePassphrase(layout: PlaygroundLayout): void {
  writeFileSync(layout.passphraseFile, `${randomBytes(16).toString('hex')}\n`, { mode: 0o600 });
}

/** The agreement of the organisations. Changes of the configuration need a majority and have no delay, so that nobody waits. */
export function writePlan(
  layout: PlaygroundLayout,
  { chainName, hooks, orgs, created = new Date(), policies = [], namespaces, failClosed, params, store }: Plan,
): void {
  const plan = {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'GenesisPlan',
    chainName,
    created: created.toISOString(),
    clusters: [
      {
        name: CLUSTER_NAME,
        hooks: hooks.map(({ name, orgs: group }) => ({ name, orgs: group })),
        observers: orgs.map(({ name }) => name),
        ...(namespaces === undefined ? {} : { namespaces }),
        ...(failClosed === 'governed' && { failClosed }),
      },
    ],
    bindings: orgs.map(({ name, person }) => ({ cluster: CLUSTER_NAME, user: person, org: name, member: person })),
    policies,
    configPolicy: { rule: 'majority', delay: '0s', voting: '24h' },
    ...(params && { params }),
    ...(store && { store: { cluster: CLUSTER_NAME, ...store } }),
  };
  writeFileSync(layout.planFile, stringify(plan));
}

/** The genesis from the plan and the descriptors, written for each organisation. */
export async function makeGenesis(
  layout: PlaygroundLayout,
  orgs: readonly { readonly name: string }[],
  stored: StoredChain = {},
): Promise<string> {
  const descriptors = orgs.map(({ name }) => layout.org(name).descriptor);
  const planned = await genesisOf(layout.planFile, descriptors);
  const genesis = loadGenesis(genesisBytes(asStored(planned.genesis, stored)), nativeBackend);
  for (const { name } of orgs) await writeGenesis(layout.org(name).genesis, genesis);
  return genesis.hash;
}

function asStored(genesis: Genesis, { appVersion = APP_VERSION_NEWEST, receipts = false }: StoredChain): Genesis {
  const { receipts: _receipts, ungovernedBodyRetentionMs, ...params } = genesis.params;
  const retention = appVersion >= SINCE_VERSION.ungovernedRetention && ungovernedBodyRetentionMs !== undefined;
  return {
    ...genesis,
    appVersion,
    orgs: genesis.orgs.map(({ committee: _committee, ...org }) => ({
      ...org,
      ...foundingCommittee(org.members, appVersion),
    })),
    params: { ...params, ...(retention && { ungovernedBodyRetentionMs }), ...(receipts && { receipts }) },
  };
}

/** Each organisation makes it with the command. @throws Error unless all have the same hash. */
export async function runGenesisCommands(
  layout: PlaygroundLayout,
  orgs: readonly Organisation[],
  run: Runner,
): Promise<string> {
  const descriptors = orgs.map(({ name }) => layout.org(name).descriptor);
  const hashes = await Promise.all(
    orgs.map(async ({ name }) => {
      const out = layout.org(name).genesis;
      const args = ['genesis', '--plan', layout.planFile, '--descriptor', ...descriptors, '--out', out];
      const { stdout } = await run(NODE, [layout.chainNode, ...args]);
      return (JSON.parse(stdout) as { genesisHash: string }).genesisHash;
    }),
  );
  const [hash] = hashes;
  if (hash === undefined || hashes.some((other) => other !== hash)) {
    throw new Error(`the organisations do not agree on the genesis: ${hashes.join(', ')}`);
  }
  return hash;
}
