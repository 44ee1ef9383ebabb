/** Every command, typed on a pseudo-terminal by the people of the README's company. Each step builds on those before it. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { mergePatch } from '../../cmd/kubectl-chain/installation/node/merge.ts';
import { below, EtcdClient } from '../../src/etcd/transfer/etcd-client.ts';
import { JSON_STORAGE } from '../../src/etcd/transfer/setup.ts';
import { freePortPair, freePorts } from '../../tools/control-plane/ports.ts';
import { leafCommands } from '../../tools/docs/commands.ts';
import { hookUrl } from '../../tools/playground/hooks.ts';
import { withCompany } from '../cluster/harness/with-playground.ts';
import { Shells, type Person, type Typing } from './shells.ts';

/** test/install types these. */
const NEED_A_KUBELET = [
  'init',
  'trial',
  'node list',
  'node settings',
  'node set',
  'node try',
  'node upgrade',
  'node move',
  'node backup',
  'node restore',
  'node scale',
  'node rebuild',
];

const COMMAND_TIMEOUT_MS = 90_000;
const PASSPHRASE = 'correct horse battery';
const CONFIRMS = { replies: { '[y/N] ': 'y' } };
const NEW_PASSPHRASE = { 'Passphrase for the new key: ': PASSPHRASE, 'Again: ': PASSPHRASE };
const REFUSED = { code: 1 };
const CTRL_C = '\u0003';
const PROPOSED = /proposal\/(?<P>\d+) proposed/;
const NODE = '--config orgs/acme/node.yaml';

let shells: Shells;
const world = withCompany(
  {
    // For `store import`.
    cluster: { extraApiServerArgs: [JSON_STORAGE] },
    company: { onCall: ['bob'], mayFreeze: ['alice', 'carol'] },
  },
  async ({ playground }) => {
    shells = new Shells(playground);
    cpSync(join(import.meta.dirname, 'files'), playground.dir, { recursive: true });
  },
);
const pathOf = (file: string): string => join(world.playground.dir, file);
const typedLines: string[] = [];

/** One test: the command asks each question of `replies`, shows `output`, and exits with `code`. Named groups of `output` become shell variables. */
function step(
  person: Person,
  line: string,
  output: RegExp,
  { code = 0, ...typing }: Typing & { code?: number } = {},
): void {
  typedLines.push(line);
  test(`${person}$ ${line}`, async () => {
    const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
    const ran = await shells.type(person, line, { ...typing, signal });
    expect(signal.aborted ? 'timed out' : ran.code, ran.text).toBe(code);
    expect(ran.text).toMatch(output);
    Object.assign(shells.variables, output.exec(ran.text)?.groups);
    for (const question of Object.keys(typing.replies ?? {})) expect(ran.text).toContain(question);
    expect(ran.text).not.toContain(PASSPHRASE);
  });
}

/** Starts a server, which runs until the end of the enclosing `describe`. */
function server(person: Person, line: string, ready: RegExp): void {
  typedLines.push(line);
  const closing = new AbortController();
  let ended: Promise<unknown> | undefined;
  test(`${person}$ ${line} &`, async () => {
    let shown = '';
    ended = shells.type(person, line, { signal: closing.signal, onShown: (text) => (shown = text) });
    await expect.poll(() => shown).toMatch(ready);
  });
  afterAll(async () => {
    closing.abort();
    await ended;
  });
}

/** Without a process for each vote. */
function votesPass(): void {
  test('alice and bob approve, unless they have as the author', async () => {
    const id = Number(shells.variables['P']);
    const { votes } = await world.committee.proposal(id);
    const awaited = ['alice', 'bob'].filter((person) => !votes.some(({ member }) => member === person));
    const approving = world.committee.approve(id, awaited, 'EXECUTED');
    await expect(approving).resolves.toMatchObject({ state: 'EXECUTED' });
  });
}

// prettier-ignore
describe('the installation', () => {
  step('bob', 'kubectl chain join production.invitation.json', /confirms your Kubernetes user bob.*chain\/production joined/s, CONFIRMS);
  step('carol', 'kubectl chain trust add production --genesis production.invitation.json', /chain\/production trusted/);
  step('carol', 'kubectl chain trust list', /production +[0-9a-f]{8}/);
  step('bob', 'kubectl auth can-i create configmaps -n default', /^no/, REFUSED);
  step('bob', 'kubectl chain whoami', /^bob +member/m);
  step('bob', 'kubectl chain keys token', /^[\w-]{400,}\nThis token can read the log/m);
  step('bob', 'kubectl chain status --wait-for healthy', /production governs shop/);
  step('alice', 'kubectl chain check', /things need action:\s+! replicas/);
  step('alice', 'kubectl chain check replicas', /State +missing.*node scale 4/s, REFUSED);
  step('alice', 'kubectl chain check -o table', /caller +ok +.*secret path/);
  step('bob', 'kubectl chain members', /alice.*bob.*emergency.*carol/s);
  step('bob', 'kubectl chain bindings', /carol .*acme/);
  step('bob', 'kubectl chain validators', /acme .*127\.0\.0\.1/);
  step('bob', 'kubectl chain clusters main -o yaml', /failClosed: governed/);
  step('bob', 'kubectl chain params -o yaml', /receipts: true/);
  step('bob', 'kubectl chain policies', /shop .*enforce/);
  step('alice', 'kubectl chain who-can shop', /User alice +remove the gate/);
  step('bob', 'kubectl chain engine', /embedded/);
  step('bob', 'kubectl chain version', /Node Version: \S+ \(acme\)/);
  step('bob', 'kubectl chain completion bash', /complete .*kubectl-chain/);
});

// prettier-ignore
describe('a change', () => {
  step('bob', 'kubectl chain propose change -f prices.yaml', PROPOSED, { replies: { '(p: only propose) [y/N] ': 'p' } });
  step('carol', 'kubectl chain proposals', /1 .*OPEN .* 0 of 2/);
  // The progress line appears after two seconds.
  step('bob', 'kubectl chain wait $P --for=approved', /\ds waiting/, { replies: { 's waiting': CTRL_C }, code: 130 });
  step('carol', 'kubectl chain comment $P -m "Why so cheap?"', /proposal\/1 commented/, CONFIRMS);
  step('bob', 'LESS=-XPpaging kubectl chain show proposal/$P', /proposal\/1/, { rows: 5, replies: { paging: 'q' } });
  step('carol', 'kubectl chain vote', /tea: cheap.*proposal\/1 voted/s, { replies: { '[q]uit? ': 'a' } });
  step('bob', 'kubectl chain approve $P', /tea: cheap.*proposal\/1 voted/s, CONFIRMS);
  step('bob', 'kubectl chain wait $P --for=approved', /condition met/);
  step('bob', 'kubectl chain apply $P', /apply 1 approved change of.*shop\/prices applied/s, CONFIRMS);
  step('bob', 'kubectl chain wait $P --for=executed', /condition met/);
  step('bob', 'kubectl chain propose delete configmap/prices -n shop', /proposal\/(?<P>\d+) proposed.*1 of 2: bob; waiting/s, CONFIRMS);
  step('bob', 'kubectl chain withdraw $P', /proposal\/2 withdrawn/, CONFIRMS);
  step('bob', 'kubectl chain propose again $P', PROPOSED, CONFIRMS);
  step('carol', 'kubectl chain reject $P -m "still in use"', /proposal\/3 voted/, CONFIRMS);
  step('dave', 'kubectl create configmap offers -n shop', /VOTES_REQUIRED.*proposal\/(?<P>\d+).*2 of alice, bob, carol/s, REFUSED);
  step('carol', 'kubectl chain claim $P', /proposal\/\d+ claimed/, CONFIRMS);
});

// prettier-ignore
describe('an audit', () => {
  step('carol', 'kubectl chain audit configmap/prices -n shop', /(?<RECORD>\d+) .* create +\w+, \w+.*proposal/);
  step('carol', 'kubectl chain blocks --limit 2', /HEIGHT.*\n\d+ /);
  step('carol', 'kubectl chain verify configmap/prices -n shop', /MATCH .*as approved by proposal\/1/);
  step('carol', 'kubectl chain export $RECORD --out evidence', /exported to evidence/);
  step('carol', 'kubectl chain report --since 1h -n shop', /prices/);
  step('carol', 'kubectl chain feed --since 1h', /"prices"/);
  step('carol', 'kubectl chain notarise prices.yaml', /notarised/, CONFIRMS);
  step('carol', 'kubectl chain propose amendment $RECORD --correct CHG-7', PROPOSED, CONFIRMS);
  step('carol', 'kubectl chain propose erasure $RECORD --reason "personal data"', PROPOSED, CONFIRMS);
});

// prettier-ignore
describe('the configuration', () => {
  beforeAll(() => {
    shells.variables['HOOK'] = hookUrl(world.playground.state.hooks[0]!);
  });
  step('alice', 'kubectl chain propose govern default', /proposed.*1 of 2: alice; waiting/s, CONFIRMS);
  step('alice', 'kubectl chain propose ungovern shop --dry-run', /would be created/);
  step('alice', 'kubectl chain propose policy --delete shop', PROPOSED, CONFIRMS);
  step('alice', 'kubectl chain propose exemption --serviceaccount ops:rotator -n shop --resource secrets --name db --operation UPDATE', PROPOSED, CONFIRMS);
  step('alice', 'kubectl chain propose cluster --platform eks', PROPOSED, CONFIRMS);
  step('bob', 'kubectl chain propose binding --kube-user ci --member acme', PROPOSED, CONFIRMS);
  step('bob', 'kubectl chain propose team database --add acme/bob,acme/carol', PROPOSED, CONFIRMS);
  step('bob', 'kubectl chain propose committee --remove carol --dry-run', /carol leaves the committee.*dry run/s);
  step('alice', 'kubectl chain keys generate page --org acme --role page --out page.pem --passphrase-file passphrase', /key\/page generated/);
  step('alice', 'kubectl chain propose page https://vote.acme.example -f page.descriptor.json --dry-run', /add the voting page.*dry run/s);
  server('alice', 'chain-node page --config page.yaml', /the page is listening/);
  step('alice', 'kubectl chain keys passkey', /no voting page is registered/, REFUSED);
  step('bob', 'kubectl chain members export | tee people.yaml', /committee: \[alice, bob, carol\]/);
  step('bob', "grep -o 'user: .*' people.yaml | cut -d' ' -f2 | kubectl chain members sync -f - --dry-run", /0 missing \(dry run\)/);
  step('bob', 'kubectl chain propose step-in nobody --for 4h --reason INC-7', /no team.* nobody|nobody.* not/, REFUSED);
  step('bob', 'kubectl chain propose people -f people.yaml --check', /the chain matches the file/);
  step('bob', 'kubectl chain propose params -f params.yaml', PROPOSED, CONFIRMS);
  step('carol', 'kubectl chain drill', PROPOSED, CONFIRMS);
  step('carol', 'kubectl chain propose receipts', /the chain already has receipts/, REFUSED);
  step('carol', 'kubectl chain propose upgrade', /the chain already uses version \d+/, REFUSED);
  step('alice', 'chain-node certificates prepare-authority --dir orgs/acme/node --purpose webhook', /BEGIN CERTIFICATE/);
  step('alice', 'kubectl chain propose authority --hook a=$HOOK --webhook-ca orgs/acme/node/tls/webhook-ca.crt', PROPOSED, CONFIRMS);
});

// prettier-ignore
describe('keys', () => {
  server('dave', 'ssh-agent -D -a agent', /SSH_AUTH_SOCK/);
  step('dave', 'ssh-keygen -t ed25519 -N "" -f id', /id\.pub/);
  step('dave', 'SSH_AUTH_SOCK=agent ssh-add id', /Identity added/);
  step('dave', 'SSH_AUTH_SOCK=agent kubectl chain keys import laptop --org acme --ssh id.pub', /key\/laptop imported/);
  step('dave', 'kubectl chain keys generate dave --org acme', /key\/dave generated/, { replies: NEW_PASSPHRASE });
  step('dave', 'kubectl chain keys list', /dave.*laptop/s);
  step('alice', 'kubectl chain propose member -f dave/.kube/chain/keys/dave.descriptor.json', PROPOSED, CONFIRMS);
  votesPass();
  step('dave', 'kubectl chain join production.invitation.json', /2 of alice, bob, carol, dave.*You are dave \(member\).*joined/s, CONFIRMS);
  step('dave', 'kubectl chain keys rotate', /key\/dave rotated/, { replies: { 'dave.pem: ': PASSPHRASE, ...CONFIRMS.replies, ...NEW_PASSPHRASE } });
  step('carol', 'kubectl chain keys freeze dave', /key\/dave frozen/, CONFIRMS);
  step('dave', 'kubectl chain trust remove production', /chain\/production removed/);
  step('alice', `chain-node rotate-key ${NODE} --purpose checkpoint`, /created .*checkpoint\.pem\.next/);
});

// prettier-ignore
describe('the broker', () => {
  const broker = '--broker $BROKER --broker-ca broker-ca.pem --broker-password-file passphrase';
  beforeAll(async () => {
    const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
    shells.variables['BROKER'] = `https://${listen}`;
    patchYaml('broker.yaml', { listen, url: `https://${listen}` });
  });
  step('dave', 'kubectl chain keys generate broker --org acme --role none --out broker.pem --passphrase-file passphrase', /key\/broker generated/);
  step('alice', 'kubectl chain propose member -f broker.descriptor.json', PROPOSED, CONFIRMS);
  votesPass();
  step('alice', 'chain-node broker --config broker.yaml --print-ca | tee broker-ca.pem', /BEGIN CERTIFICATE/);
  server('alice', 'chain-node broker --config broker.yaml', /the broker is listening/);
  step('alice', `kubectl chain bind evidence -n default ${broker}`, /secret\/evidence created/);
  step('alice', `kubectl chain unbind evidence -n default ${broker}`, /secret\/evidence unbound/);
});

// prettier-ignore
describe('other optional features', () => {
  // The first period has not ended.
  const noStatement = /a statement of cluster main was not found/;
  beforeAll(() => {
    patchYaml('sentry.yaml', { nodes: { endpoints: [`https://127.0.0.1:${world.playground.state.nodes[0]?.ports.api}`] } });
    const listen = '127.0.0.1:0';
    const api = { listen, key: 'etcd.key', certificate: 'etcd.crt', clientCa: 'etcd-ca.crt' };
    cpSync(pathOf('orgs/acme/node.yaml'), pathOf('store.yaml'));
    patchYaml('store.yaml', { store: { api, peer: { listen } } });
  });
  step('alice', 'kubectl chain propose tariff -f tariff.yaml --allow-empty-pools', PROPOSED, CONFIRMS);
  votesPass();
  step('bob', 'kubectl chain tariff', /cpu +0\.04 EUR/);
  step('bob', 'kubectl chain usage', /Usage of cluster main/);
  step('bob', 'kubectl chain statement', noStatement, REFUSED);
  step('bob', 'kubectl chain dispute 2020-01 --line 1 --reason outage', noStatement, REFUSED);
  step('bob', 'kubectl chain propose correction 2020-01 --payer beta --provider acme --credit 1 --reason outage', noStatement, REFUSED);
  step('bob', 'kubectl chain releases', /No resources found/);
  step('bob', 'kubectl chain tasks', /No resources found/);
  step('bob', 'kubectl chain propose task -f job.yaml --cluster-name main --cluster-name depot', /the kubeconfig has no context main/, REFUSED);
  step('alice', 'kubectl chain propose engine cometbft', /acme has not reported that it can run CometBFT/, REFUSED);
  step('alice', 'chain-node sentry --config sentry.yaml --print-id', /^[0-9a-f]{40}\n$/);
  step('alice', `chain-node export-vote-key ${NODE} --out signer`, /wrote signer\/priv_validator_key\.json/);
  step('alice', 'kubectl chain propose store', /cluster main needs failClosed: all/, { ...CONFIRMS, ...REFUSED });
  step('alice', 'chain-node store setup --config store.yaml', /--etcd-servers=/);
});

// prettier-ignore
describe('an emergency', () => {
  step('bob', 'kubectl chain propose access -n shop --for 1h --reason INC-7', PROPOSED, CONFIRMS);
  step('bob', 'kubectl chain breakglass open configmap -n shop --incident INC-7', /breakglass\/\d+ opened/, CONFIRMS);
  step('bob', 'kubectl create configmap maintenance -n shop', /maintenance created/);
  step('bob', 'kubectl chain breakglass close', /breakglass closed/, CONFIRMS);
  step('bob', 'kubectl chain breakglass tickets configmap -n shop --count 1 --for 1d', /--may-repair MEMBER/, REFUSED);
  step('carol', 'kubectl chain brake deployment -n shop --reason "odd images"', /brake engaged/, CONFIRMS);
  step('carol', 'kubectl chain propose brake --release acme', PROPOSED, CONFIRMS);
  step('alice', 'kubectl chain uninstall', /"kubectl-chain" deleted/, CONFIRMS);
  step('carol', 'kubectl chain audit --findings --follow', / webhook \S+ +open/, { replies: { 'For details': CTRL_C }, code: 130 });
  step('carol', 'kubectl chain propose ratify finding/1', PROPOSED, CONFIRMS);
  step('alice', 'kubectl chain install', /The gate is installed, so governed changes now need votes/, CONFIRMS);
});

// prettier-ignore
describe('a lost volume', () => {
  step('alice', `chain-node backup ${NODE} --archive acme.tar.gz`, /backed up node acme up to height \d+/);
  step('alice', `chain-node backup-job fetch ${NODE} --url https://localhost --token-file passphrase`, /has no backup\.job/, REFUSED);
  step('carol', 'kubectl chain notarise params.yaml', /notarised/, CONFIRMS);

  describe('while the node is stopped', () => {
    beforeAll(() => world.playground.stopNode(0));
    afterAll(() => world.playground.startNode(0));
    step('alice', `chain-node fsck ${NODE}`, /no problems: height \d+/);
    step('alice', `chain-node repair ${NODE}`, /nothing to repair/);
    step('alice', 'rm -r orgs/acme/data', /^$/);
    step('alice', `chain-node restore ${NODE} --from acme.tar.gz --accept-data-loss INC-42`, /restored at height \d+/);
  });

  step('alice', 'kubectl chain notarise tariff.yaml', /notarised/, CONFIRMS);
  step('carol', 'kubectl chain trust accept-loss', /"INC-42".*continues at height/s, CONFIRMS);
});

// prettier-ignore
describe('a second organisation', () => {
  beforeAll(async () => {
    const [peer, api] = await freePortPair();
    const [failover] = await freePorts(1);
    const webhook = world.playground.state.nodes[0]?.ports.webhook;
    for (const [name, port] of Object.entries({ PEER: peer, API: api, FAILOVER: failover, WEBHOOK: webhook }))
      shells.variables[name] = `127.0.0.1:${port}`;
  });
  step('erin', 'kubectl chain prepare beta --me erin --address $PEER', /beta\.request\.json/, { replies: NEW_PASSPHRASE });
  step('erin', 'chain-node keygen --org beta --dir by-hand --peer-address $PEER --api-url https://$API --member erin/.kube/chain/keys/erin.descriptor.json', /generated the keys of beta/);
  step('erin', 'chain-node genesis --plan chain/founding/production/plan.yaml --descriptor orgs/acme/node/descriptor.json --out genesis.json', /genesisHash/);
  step('alice', 'kubectl chain propose validator -f by-hand/descriptor.json', PROPOSED, CONFIRMS);
  server('alice', 'chain-node failover --listen $FAILOVER --node $WEBHOOK --webhook-ca hooks/ca.pem', /listen/);
  step('alice', 'kubectl chain invite beta.request.json', PROPOSED, CONFIRMS);
  votesPass();
  step('erin', 'kubectl chain join beta.invitation.json', /chain-node start --config/, CONFIRMS);

  describe('while its node runs', () => {
    beforeAll(() => {
      const { PEER, API } = shells.variables;
      patchYaml('beta/node.yaml', { peer: { listen: PEER }, api: { listen: API }, metrics: null });
    });
    server('erin', 'chain-node start --config beta/node.yaml', /node started/);
    // It waits until beta is a validator. To go on, it needs webhooks in pods.
    step('alice', 'kubectl chain enlist beta --request beta.request.json', /webhook a does not point to a Service/, REFUSED);
    step('bob', 'kubectl chain breakglass tickets configmap -n shop --count 1 --for 1d', PROPOSED, CONFIRMS);
    step('erin', 'kubectl chain approve $P', /approve/, { replies: { '[y/N] ': 'y', 'Passphrase ': PASSPHRASE } });
    votesPass();
  });

  describe('without a quorum', () => {
    step('bob', 'kubectl create configmap fix -n shop', /NO_QUORUM/, REFUSED);
    step('bob', 'kubectl chain breakglass use -n shop', /ticket\/\S+ ready/, CONFIRMS);
    step('bob', 'kubectl create configmap fix -n shop', /fix created/);
  });
});

// prettier-ignore
describe('a stopped cluster', () => {
  beforeAll(async () => {
    const { etcd, kill } = world.playground.cluster;
    shells.variables['ETCD'] = `--etcd ${etcd.endpoint} --etcd-cafile ${etcd.caFile} --etcd-certfile ${etcd.certFile} --etcd-keyfile ${etcd.keyFile}`;
    await kill('kube-apiserver');
  });
  test('the lease of the API server expires', async ({ onTestFinished }) => {
    const etcd = new EtcdClient(world.playground.cluster.etcd);
    onTestFinished(() => etcd.close());
    await expect.poll(() => etcd.call('Range', below('/registry/peerserverleases/'))).toMatchObject({ count: 0 });
  });
  step('alice', 'chain-node store import --out cluster.dump $ETCD', /wrote cluster\.dump/);
  step('alice', 'chain-node store export --from cluster.dump $ETCD', /not empty/, REFUSED);
});

test('every command has a step, unless it needs a kubelet', () => {
  const untyped = leafCommands().filter((name) => !typedLines.some((line) => ` ${line} `.includes(` ${name} `)));
  expect(untyped.toSorted()).toEqual(NEED_A_KUBELET.map((name) => `kubectl chain ${name}`).toSorted());
});

function patchYaml(file: string, patch: object): void {
  writeFileSync(pathOf(file), stringify(mergePatch(parse(readFileSync(pathOf(file), 'utf8')), patch)));
}
