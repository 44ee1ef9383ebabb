import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { buildProgram } from '../../../cmd/kubectl-chain/program.ts';
import type { Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { ticketReply } from '../../../src/codec/ticket-request.ts';
import type { ClusterId, Hash, OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { FakeNode, FakeTransport } from '../client/fake-node.ts';
import { findingBy } from '../modules/findings/findings.ts';
import { CLUSTER, genesisOf, hashOf, ORGS } from '../state-machine/test-chain.ts';
import { canonicalisesForMembers, clusterOf } from './fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin } from './fake-terminal.ts';
import { deployment, keys, newChain, refused } from './chain-fixtures.ts';

cleanUp();

/** Every command with --dry-run, as it would succeed. HOME is the folder of the user, RECORD a change. */
const commands = [
  'apply 2',
  'approve 1',
  'brake deploy --reason=odd',
  'breakglass close',
  'breakglass open deploy -n=prod-web --incident=INC-7',
  'breakglass tickets deploy -n=prod-web',
  'breakglass use',
  'claim 1',
  'drill',
  'install --hook=hook-0=https://192.0.2.1/admit --webhook-ca=HOME/ca.crt --guard --static-guard=HOME/guard.yaml',
  'keys freeze',
  'keys rotate --passphrase-file=HOME/passphrase',
  'members sync -f=HOME/logins.txt',
  'notarise HOME/ca.crt',
  'propose access -n=prod-web --reason=INC-7',
  'propose again 3',
  'propose amendment RECORD --annotate=odd',
  'propose authority --hook=hook-0=https://192.0.2.1/admit --webhook-ca=HOME/ca.crt',
  'propose binding --kube-user=zoe --member=beta',
  'propose brake --release=alpha',
  'propose change -f=-',
  'propose cluster --platform=kops',
  'propose delete deploy/web -n=prod-web',
  'propose erasure RECORD',
  'propose exemption --serviceaccount=tools:reloader -n=prod-web',
  'propose member --delete=beta/eve',
  'propose params -f=HOME/params.yaml',
  'propose policy --delete=production',
  'propose ratify 1',
  'propose task -f=- --cluster-name=depot',
  'propose validator --remove=delta',
  'reject 1',
  'trial --delete',
  'trial --namespace=other',
  'uninstall',
  'vote 1 --approve',
  'withdraw 1',
];

const job: JsonObject = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'report', namespace: 'prod-web' },
  spec: { template: { spec: { containers: [{ name: 'main', image: 'report:1' }], restartPolicy: 'Never' } } },
};
const resources = ['deployments.apps', 'jobs.batch'].map((name) => {
  const [resource, group] = name.split('.');
  return { resource, group };
});
const policy = { clusters: ['*'], match: [{ resources, namespaces: ['prod-*'] }], require: { approvals: 2 } };

const genesis = genesisOf({ policies: [{ name: 'production', spec: policy }] as never });
const [prod] = genesis.clusters;
const made = newChain({
  ...genesis,
  clusters: [prod!, { ...prod!, name: 'depot' as ClusterId }],
  orgs: genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => ({ ...one, roles: ['member', 'operator', 'emergency'] as const })),
  })),
});
const { chain } = made;
const alpha = 'alpha' as ValidatorId;
const world = newWorld();
const key = `--key=${keyFile(world, 'ann of alpha')}`;
const stored = new Map<string, JsonObject>([
  ['/apis/apps/v1/namespaces/prod-web/deployments/web', deployment('v1')],
  ['/apis/batch', { preferredVersion: { groupVersion: 'batch/v1' } }],
  ['/apis/batch/v1', { resources: [{ name: 'jobs', kind: 'Job', namespaced: true }] }],
  [
    '/apis/storage.k8s.io/v1/storageclasses',
    {
      items: [{ metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } } }],
    },
  ],
]);
/** Calls of kubectl that change the cluster. */
const writes: string[] = [];
const sent: string[] = [];

class Watched extends FakeTransport {
  override post(endpoint: string, path: string, body: Uint8Array) {
    sent.push(path);
    return super.post(endpoint, path, body);
  }
}

function kubectl(given: readonly string[], stdin = ''): ReturnType<typeof world.kubectl> {
  const args = given.filter((arg) => !/^--(context|request-timeout)=/.test(arg));
  const answer = (text: string, stderr = '') => ({ code: 0, stdout: Buffer.from(text), stderr });
  // Nobody stores the review of a user's own rights.
  if (stdin.includes('SelfSubjectAccessReview'))
    return answer(stdin.match(/"resource":"\w+/g)!.map((one) => `${one.slice(12)}=true `).join('')); // prettier-ignore
  const isRead = ['get', 'auth', 'version', 'api-resources'].includes(args[0] ?? '') || args.includes('--local');
  if (!isRead && !/--dry-run=(server|client)|[?]dryRun=All/.test(args.join(' '))) writes.push(args.join(' '));
  if (args.includes('configmap')) {
    const reply = ticketReply({ org: 'alpha' as OrgId, timeMs: 5, word: 'has', text: '7.1' });
    return answer('', `Warning: ${reply}\n`);
  }
  const isAnswered = args.includes('--raw') || args.includes('--local') || args.includes('--output=json');
  return isAnswered ? clusterOf(stored)(args, stdin) : answer(`${args.at(-1)}\n`);
}

const files = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readdirSync(world.home, { recursive: true, encoding: 'utf8' })
      .map((name) => join(world.home, name))
      .filter((file) => statSync(file).isFile())
      .map((file) => [file, readFileSync(file, 'utf8')]),
  );

const transport = new Watched();
const endpoints = ORGS.map((org) => `https://${org.charAt(0)}.example`);
endpoints.forEach((endpoint, i) => transport.add(endpoint, i === 0 ? made.node : new FakeNode(chain, ORGS[i])));
world.transport = transport;
world.nowMs = () => chain.nowMs;
world.kubectl = kubectl;
pin(world, chain, endpoints);
canonicalisesForMembers(made);
mkdirSync(join(world.home, 'chain', 'trial', 'trial'), { recursive: true });
for (const [name, content] of Object.entries({
  'chain/trial/trial/context': '',
  'ca.crt': '-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n',
  'guard.yaml': 'in force\n',
  'logins.txt': 'ann@alpha\n',
  passphrase: 'secret\n',
  'params.yaml': 'apiVersion: kubectl-chain.dev/v1alpha1\nkind: ChainParams\nspec: {precisionMs: 700}\n',
}))
  writeFileSync(join(world.home, name), content);

chain.run({ kind: 'cluster-key', node: alpha, cluster: 'depot' as ClusterId, keyId: keys.keyId });
refused(made, 'v1', 'v2');
const record = chain.blocks.at(-2)!.txs[0]!.leaf;
refused(made, 'v1', 'v3');
for (const org of ['beta', 'gamma']) chain.vote(org, 2);
refused(made, 'v1', 'v4');
made.node.bodies.set(chain.proposal(3).details, (await made.node.details(chain.proposal(3).details as Hash))!);
for (const org of ['beta', 'gamma']) chain.vote(org, 3, { choice: 'reject' });
const hooks = ['hook-0'].map((name) => ({ name, hash: hashOf(name), client: hashOf(name) }));
for (const node of ['alpha', 'beta'] as ValidatorId[]) {
  chain.run({ kind: 'guard-seen', node, cluster: CLUSTER, sequence: 0, hooks, throughVersion: '9' });
  chain.run(findingBy(node));
}
await world.run('brake', '--reason=odd', '--yes', '--cluster-name=prod', key);

test.each(commands)('%s --dry-run changes nothing, and asks for no confirmation', async (line) => {
  const words = line.replaceAll('HOME', world.home).replace('RECORD', String(record)).split(' ');
  world.stdin = JSON.stringify(words.includes('task') ? job : deployment('v9'));
  const signs = /^(install|uninstall|trial)/.test(line) ? [] : [key];
  const before = { height: chain.blocks.length, files: files() };
  for (const calls of [sent, writes]) calls.length = 0;
  const { code, err } = await world.run(...words.slice(0, 1), '--cluster-name=prod', ...words.slice(1), '--dry-run', ...signs); // prettier-ignore
  expect({ code, err }).toEqual({ code: 0, err: expect.not.stringContaining('[y/N]') as string });
  expect({ height: chain.blocks.length, files: files() }).toEqual(before);
  // Requests for what the node computes or has.
  const isAnswer = (path: string): boolean => ['/v1/canonicalize', '/v1/bodies'].includes(path);
  expect([...sent.filter((path) => !isAnswer(path)), ...writes]).toEqual([]);
});

test('trial --delete --dry-run lists the objects and files of the trial', async () => {
  const namespace = 'kubectl-chain-trial';
  const gate = { name: 'a.gate.kubectl-chain.dev', clientConfig: { service: { namespace } } };
  const list = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  stored.set(list, { items: [{ metadata: { name: 'main-gate' }, webhooks: [gate] }] });
  const label = `kubectl-chain.dev/trial`;
  stored.set(`/api/v1/namespaces/${namespace}`, { metadata: { labels: { [label]: namespace } } });
  const before = files();
  writes.length = 0;
  const { out } = await world.run('trial', '--delete', '--dry-run');
  expect(out).toContain(`--selector=${label}=${namespace}\n${join(world.home, 'chain', 'trial', 'trial')}\n`);
  expect({ writes, files: files() }).toEqual({ writes: [], files: before });
});

test('no other command has --dry-run', () => {
  const found: string[] = [];
  const visit = (command: Command, path: string): void => {
    if (command.options.some(({ long }) => long === '--dry-run')) found.push(path);
    for (const child of command.commands) visit(child, `${path} ${child.name()}`.trim());
  };
  visit(
    buildProgram({} as Terminal, async () => undefined),
    '',
  );
  const tested = [
    ...commands,
    // The tests of their subjects have their dry runs.
    'propose upgrade',
    'propose receipts',
    'propose store',
    'propose engine',
    'propose govern',
    'propose ungovern',
    'propose step-in',
    'propose tariff',
    'propose team',
    'propose people',
    'propose committee',
    'propose page',
    'keys passkey',
    'propose correction',
    'dispute',
    'invite',
    'enlist',
    'comment',
    // These need a real API server: test/install/installer.test.ts.
    'node set',
    'node upgrade',
    // In test/install/backup.test.ts.
    'node move',
    // In test/install/replicas-scale.test.ts.
    'node scale',
    'node rebuild',
    // In the soak `backup`.
    'node restore',
  ];
  expect(found.filter((path) => !tested.some((line) => `${line} `.startsWith(`${path} `)))).toEqual([]);
});
