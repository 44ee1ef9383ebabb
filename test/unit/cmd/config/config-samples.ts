import { directoryKey, sync } from '../../modules/committee/directory.ts';
import { rootCertificates } from 'node:tls';
import { toBase64, utf8Decode } from '../../../../src/codec/index.ts';
import type { PolicySpec, Selector } from '../../../../src/governance/policy.ts';
import { signDescriptor, keysOf, type NodeDescriptor } from '../../../../src/ledger/descriptor.ts';
import { userBindingKey, clusterKey, KEY } from '../../../../src/execution/state-keys.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type {
  Genesis,
  UserBinding,
  ChainParams,
  ClusterRecord,
  ConfigPolicy,
  Validator,
} from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Brake } from '../../../../src/modules/emergency/types.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import { FakeTransport, type FakeNode } from '../../client/fake-node.ts';
import { findingBy, found, replacesOf } from '../../modules/findings/findings.ts';
import { firstStatement, tariffOf, voteOn } from '../../modules/metering/metered-chain.ts';
import { of } from '../../modules/committee/set-changes.ts';
import { team } from '../../modules/committee/teams.ts';
import { CLUSTER_WIDE, owned } from '../../modules/committee/two-teams.ts';
import {
  CLUSTER,
  genesisOf,
  hashOf,
  sha256,
  signerByKey,
  signerOf,
  START_MS,
  validatorOf,
  type TestChain,
} from '../../state-machine/test-chain.ts';
import { passkeySigner } from '../../crypto/passkey-signer.ts';
import { report } from '../../modules/engine/moves.ts';
import { pin, type World } from '../fake-terminal.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';
import { BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { GRANT } from '../../modules/access/grants.ts';
import { roleEntry } from '../../../../src/governance/controllers/roles.ts';
import { planBrake } from '../../modules/emergency/acts.ts';

export const [alpha, beta, gamma, delta] = ['alpha', 'beta', 'gamma', 'delta'] as [OrgId, OrgId, OrgId, OrgId];
export const AUTHORITY = rootCertificates[0] ?? '';
export const versionOf = (thing: Parameters<typeof versionHash>[1]): Hash => versionHash(sha256, thing);
export const stored = <T>(chain: TestChain, key: string): T =>
  JSON.parse(utf8Decode(chain.app.stateGet(key) as Uint8Array)) as T;

export interface Committee {
  readonly chain: TestChain;
  readonly node: FakeNode;
}

/** Four organisations, which the plugin of this world trusts. The cluster does not name delta, so that it can be removed. */
export function committee(world: World, appVersion = APP_VERSION_NEWEST): Committee {
  const genesis = genesisOf({ appVersion, hooks: 2 });
  const hooks = [alpha, beta].map((org, i) => ({ name: `hook-${i}`, orgs: [org] }));
  return trusted(world, {
    ...genesis,
    clusters: [{ name: CLUSTER, uid: 'uid-of-prod', hooks, observers: [alpha, beta, gamma] }],
    bindings: genesis.bindings.filter(({ org }) => org !== delta),
    orgs: genesis.orgs.map((org) => ({
      ...org,
      members: org.members.map((one) =>
        one.name === 'ann' ? { ...one, roles: ['member', 'emergency'] as const } : one,
      ),
    })),
  });
}

/** Gamma alone, because only a chain of one organisation can have replicas. */
export const company = (world: World): Committee => {
  const genesis = genesisOf({ orgs: ['gamma'], policies: [] });
  return trusted(world, {
    ...genesis,
    validators: genesis.validators.map((one) => ({ ...one, apiUrl: 'https://a.example' })),
  });
};

function trusted(world: World, genesis: Genesis): Committee {
  const made = newChain(genesis);
  world.transport = new FakeTransport().add('https://a.example', made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, ['https://a.example']);
  return made;
}

/** Records an update of a Deployment by alpha/ann, whose body the node has. */
export function updated(
  { chain, node }: Committee,
  to: string,
  namespace: string,
  from = 'v1',
): { leaf: number; body: Hash } {
  const { change, body } = attested(updateRequest(from, to, 'ann@alpha', namespace), chain.app.info().appVersion);
  node.bodies.set(change.bodyHash, body);
  return { leaf: chain.review(change, ['alpha', 'beta']).leaf, body: change.bodyHash };
}

export function descriptorContent(validator: Validator): NodeDescriptor {
  const members = [{ name: 'zoe', key: signerOf('zoe').publicKey, roles: ['member', 'emergency'] as const }];
  return { org: validator.org, validator, votesRequired: 1, members, apiCa: AUTHORITY, webhookCa: 'no certificate' };
}

export const signed = (content: NodeDescriptor): string =>
  utf8Decode(signDescriptor(content, keysOf(content.validator).map(signerByKey), sha256));

const selector: Required<Omit<Selector, 'scopes' | 'traits' | 'owners' | 'rights' | 'credentials'>> = {
  operations: ['UPDATE'],
  resources: [{ group: 'apps', resource: 'deployments' }],
  namespaces: ['prod-web'],
  names: ['web'],
  paths: ['/spec/replicas'],
  users: ['robot'],
  groups: ['robots'],
  secretTypes: ['Opaque'],
};

// An owner rules out most of these fields, so it has a test of its own.
const spec: Required<Omit<PolicySpec, 'owner'>> & {
  readonly require: Required<PolicySpec['require']>;
} = {
  clusters: ['prod'],
  match: [selector, { namespaces: ['prod-db'] }],
  exclude: [{ ...selector, names: ['cache'] }],
  deployers: [{ user: 'system:serviceaccount:ci:shipper', impersonation: true, anyCompany: true }],
  when: 'object.spec.replicas > 1',
  require: {
    approvals: 1,
    committee: true,
    approvers: [{ teams: [], members: ['alpha/bob', 'beta/bob', 'gamma/bob'], count: 2 }],
    requiredOrgs: [beta],
    veto: [gamma],
    excludeAuthor: 'none',
    signedAuthor: true,
    reason: 'SHOP-[0-9]+',
    passkeys: 1,
  },
  indirectChanges: true,
  binding: 'result',
  mode: 'warn',
  baseline: 'adopt',
  templates: 'enforce',
  mutations: { paths: ['/spec/schedulerName'], images: ['proxy:*'] },
  deadlines: { voting: '48h', execution: '1h' },
};

const scope = { resources: [{ group: 'apps', resource: 'deployments/*' }], namespaces: ['prod-web'], names: ['web'] };
const ann = { org: alpha, member: 'ann' };
const memberOf = (chain: TestChain, name: string) =>
  chain.app.organisation(beta)!.members.find((one) => one.name === name)!;
const bindingOf = (chain: TestChain): UserBinding => stored(chain, userBindingKey(sha256, CLUSTER, 'ann@beta'));

type Samples = {
  readonly [T in ConfigChange['type']]: (made: Committee) => Omit<Extract<ConfigChange, { type: T }>, 'type'>;
};

function votedTeam(chain: TestChain): ReturnType<typeof versionOf> {
  const voted = { name: 'database', members: ['beta/ann', 'beta/bob'] };
  voteOn(chain, [{ type: 'team-put', ...voted, replaces: null }]);
  return versionOf(voted);
}

const page = {
  type: 'member-put',
  org: beta,
  member: { name: 'page', key: signerOf('page of beta').publicKey, roles: ['page'], url: 'https://vote.example' },
  replaces: null,
} as const;

export const signatureOf = (name: string): string => toBase64(signerOf(name).sign(new Uint8Array()));

/** They have the optional fields that do not fit into the sample of their kind. Only their form is valid. */
export const FURTHER_SAMPLES: readonly ConfigChange[] = [
  {
    type: 'brake-plan',
    clusters: ['prod'],
    match: [{ namespaces: ['prod-web'] }],
    reason: 'Fridays',
    fromMs: Date.parse('2025-10-10T16:00Z'),
    untilMs: Date.parse('2025-10-10T20:00Z'),
    weekly: {
      periods: [[Date.parse('2025-10-10T16:00Z'), Date.parse('2025-10-10T20:00Z')]],
      rule: 'Fri 16:00 to 20:00',
      timeZone: 'UTC',
    },
  },
  { type: 'brake-end', brake: 99, untilMs: START_MS, resumesMs: START_MS + 3_600_000 },
  page,
  {
    ...page,
    member: { name: 'dave', key: passkeySigner('dave', page.member.url).publicKey, roles: ['member'] },
    invitation: {
      link: { by: 'ann', member: 'dave', teams: ['pay'], notAfterMs: START_MS, signature: signatureOf('ann') },
      proof: signatureOf('dave'),
    },
  },
];

/** A change of each kind with every optional field, after what must have happened before it. The chain accepts each. */
const SAMPLES: Samples = {
  'policy-put': ({ chain }) => {
    voteOn(chain, [page]);
    return { name: 'production', spec, replaces: chain.policies()[0]!.digest };
  },
  'policy-delete': ({ chain }) => ({ name: 'production', replaces: chain.policies()[0]!.digest }),
  'exemption-put': ({ chain }) => {
    const kept = { ...selector, owners: ['Pool.example.com'] };
    const removed = [{ ...kept, users: [...kept.users, 'retired'] }];
    voteOn(chain, [{ type: 'exemption-put', policy: 'production', added: removed, removed: [] }]);
    return { policy: 'production', added: [kept], removed, delayMs: 60_000 };
  },
  'cluster-put': ({ chain }) => {
    const before = stored<ClusterRecord>(chain, clusterKey(CLUSTER));
    const writes = { user: 'driver', operations: ['CREATE'] as const, group: 'example.com', resources: ['blocks'] };
    const operators = [
      {
        ...writes,
        names: ['one'],
        namespaces: ['net'],
        ownerKinds: ['Pool'],
        credential: 'token' as const,
        reason: 'addresses of pods',
      },
      roleEntry('scheduler', 'placer'),
    ];
    const zones = {
      failClosed: 'governed',
      chainNamespace: 'chain',
      driverNamespaces: ['csi'],
      recoveryUsers: ['ann@alpha'],
    } as const;
    const cluster = { ...before, hooks: before.hooks.slice(0, 1), observers: [alpha], operators, ...zones };
    return { cluster, replaces: versionOf(before) };
  },
  'binding-put': ({ chain }) => ({
    binding: { ...bindingOf(chain), org: gamma, member: 'bob' },
    replaces: versionOf(bindingOf(chain)),
  }),
  'binding-delete': ({ chain }) => ({ cluster: CLUSTER, user: 'ann@beta', replaces: versionOf(bindingOf(chain)) }),
  'member-put': ({ chain }) => ({
    org: beta,
    member: { ...memberOf(chain, 'eve'), roles: ['member'], chat: 'U024BE7LH' },
    replaces: versionOf(memberOf(chain, 'eve')),
  }),
  'member-delete': ({ chain }) => ({ org: beta, name: 'bob', replaces: versionOf(memberOf(chain, 'bob')) }),
  'member-thaw': ({ chain }) => {
    voteOn(chain, [directoryKey('beta')]);
    sync(chain, ['eve'], 'beta');
    return { org: beta, name: 'eve', replaces: versionOf(memberOf(chain, 'eve')) };
  },
  'votes-required-put': () => ({ org: beta, from: 1, votesRequired: 2 }),
  'team-put': ({ chain }) => ({ name: 'database', members: ['beta/ann', 'gamma/bob'], replaces: votedTeam(chain) }),
  'team-delete': ({ chain }) => ({ name: 'database', replaces: votedTeam(chain) }),
  'committee-put': () => ({ org: beta, members: ['ann'], replaces: null }),
  'step-in': ({ chain }) => {
    votedTeam(chain);
    const require = { approvers: [{ teams: ['database'] }] };
    const named = { clusters: ['*'], match: [{ namespaces: ['data'] }], require };
    voteOn(chain, [{ type: 'policy-put', name: 'data', spec: named, replaces: null }]);
    return { team: 'database', forMs: 3_600_000 };
  },
  'params-put': ({ chain }) => {
    const before = stored<ChainParams>(chain, KEY.params);
    return {
      params: {
        ...before,
        precisionMs: 60_000,
        receipts: true,
        ungovernedBodyRetentionMs: 864_000_000,
        valuesKeptIn: ['tools'],
      },
      replaces: versionOf(before),
    };
  },
  'config-policy-put': ({ chain }) => ({
    configPolicy: { rule: 'all', delayMs: 90_000, votingMs: 86_400_000 },
    replaces: versionOf(stored<ConfigPolicy>(chain, KEY.configPolicy)),
  }),
  'guard-put': ({ chain }) => {
    const hooks = [{ name: 'hook-0', hash: hashOf('entry'), client: hashOf('client') }];
    const seen = { kind: 'guard-seen', cluster: CLUSTER, sequence: 0, hooks, throughVersion: '9' } as const;
    for (const node of ['alpha', 'beta']) chain.run({ ...seen, node: node as ValidatorId });
    return {
      cluster: CLUSTER,
      hook: 'hook-0',
      announced: [{ url: 'https://west.example/admit', caBundle: Buffer.from(AUTHORITY).toString('base64') }],
      replaces: versionOf(stored<ExpectedHooks>(chain, expectedHooksKey(CLUSTER)).hooks[0]!),
    };
  },
  'validator-join': () => ({ descriptor: signed(descriptorContent(validatorOf('epsilon'))), replaces: null }),
  'validator-replace': ({ chain }) => ({
    descriptor: signed(descriptorContent({ ...of(chain, 'delta'), txKey: signerOf('next').publicKey })),
    replaces: versionOf(of(chain, 'delta')),
  }),
  'validator-remove': ({ chain }) => ({ org: delta, replaces: versionOf(of(chain, 'delta')) }),
  'replicas-put': () => ({ addresses: [0, 1, 2, 3].map((n) => `replica-${n}.example:7000`), replaces: null }),
  tombstone: (made) => ({ body: updated(made, 'personal', 'dev').body, replaces: null }),
  'finding-ratify': ({ chain }) => {
    const report = { finding: 'unattributed', subject: 'objects', objectCount: 1, throughVersion: '44' } as const;
    for (const node of ['alpha', 'beta']) chain.run(findingBy(node, { ...report, objects: [found('smuggled')] }));
    return { cluster: CLUSTER, finding: 1, replaces: replacesOf(chain, 1) };
  },
  'brake-set': ({ chain }) => {
    const brake = { clusters: ['prod'], match: [scope], reason: 'bad release', forMs: 3_600_000 };
    chain.run({ kind: 'brake', ...ann, nonce: 'brake', ...brake });
    const [before] = stored<readonly [Brake]>(chain, BRAKES_KEY);
    return { org: alpha, untilMs: before.untilMs - 600_000, replaces: versionOf(before) };
  },
  'brake-plan': ({ chain }) => {
    voteOn(chain, [
      team(chain, 'web', 'beta/ann', 'gamma/ann', 'gamma/bob'),
      owned(chain, 'prod-web', 'web'),
      CLUSTER_WIDE,
    ]);
    const times = { fromMs: chain.nowMs + 3_600_000, untilMs: chain.nowMs + 7_200_000 };
    return { clusters: ['prod'], match: [scope], team: 'web', reason: 'the sale', ...times };
  },
  'brake-end': ({ chain }) => ({ brake: planBrake(chain, 0, 7_200_000), untilMs: chain.nowMs + 3_600_000 }),
  'amendment-put': (made) => ({
    record: updated(made, 'mistaken', 'dev').leaf,
    action: 'retract',
    text: 'wrong cluster',
    replaces: null,
  }),
  'breakglass-ratify': (made) => {
    const open = { cluster: CLUSTER, match: [scope], incident: 'INC-7', forMs: 1_800_000, uses: 2 };
    const { leaf: id } = made.chain.run({ kind: 'breakglass', ...ann, nonce: 'open', open })!;
    const uses = [updated(made, 'hotfix-1', 'prod-web'), updated(made, 'hotfix-2', 'prod-web', 'hotfix-1')];
    return { org: alpha, id, uses: uses.map(({ leaf }) => leaf) };
  },
  'tariff-put': ({ chain }) => {
    const before = stored<ClusterRecord>(chain, clusterKey(CLUSTER));
    voteOn(chain, [
      {
        type: 'cluster-put',
        cluster: { ...before, observers: [alpha, beta, gamma, delta] },
        replaces: versionOf(before),
      },
    ]);
    const subsidies = [{ sponsor: alpha, account: 'shop', percent: '50', maximum: '100', lastPeriod: '2027-06' }];
    return {
      cluster: CLUSTER,
      tariff: tariffOf({ subsidies, operatorFee: '0.05', periodMs: 86_400_000 }),
      replaces: null,
    };
  },
  'correction-put': ({ chain }) => {
    const { period } = firstStatement(chain, ['alpha', 'beta', 'gamma']);
    const correction = { period, payer: beta, provider: alpha, amount: '-12.5', currency: 'EUR', reason: 'outage' };
    return { cluster: CLUSTER, correction };
  },
  'store-put': ({ chain }) => {
    const before = stored<ClusterRecord>(chain, clusterKey(CLUSTER));
    const cluster = { ...before, observers: [alpha, beta, gamma, delta] };
    voteOn(chain, [{ type: 'cluster-put', cluster, replaces: versionOf(before) }]);
    return { cluster: CLUSTER, importSha256: hashOf('import') };
  },
  'engine-set': ({ chain }) => {
    report(chain);
    return { engine: 'cometbft', period: 1 };
  },
  'access-grant': () => ({ ...GRANT, names: ['web*'], replicas: { min: 1, max: 10 } }),
  'tickets-put': () => ({ ...ann, cluster: CLUSTER, match: [scope], untilMs: Date.UTC(2026, 0, 1), count: 2 }),
};

export const KINDS = Object.keys(SAMPLES) as readonly ConfigChange['type'][];

export const sampleOf = (type: ConfigChange['type'], made: Committee): ConfigChange =>
  ({ type, ...SAMPLES[type](made) }) as ConfigChange;
