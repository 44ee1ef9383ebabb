/** The README's installation, typed into terminals: the packaged plugin and image, on a real kubelet. Each test continues where the one before ended. */
import { chmodSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { podWebhookPort } from '../../cmd/kubectl-chain/installation/node/objects/parts.ts';
import { version } from '../../src/version.ts';
import { checklist, readme } from './default/readme.ts';
import { etcdctlOf, prepareCompany, startMachine } from './default/site.ts';
import { expectStrangerLearnsNothing } from './default/stranger.ts';
import type { Machine } from './machine/machine.ts';
import { assertDown, assertRepaired, GOVERNED_CHANGE, type Site } from './outages.ts';
import type { Typing } from './people.ts';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-default-'));
let machine: Machine | undefined;
let site: Site;
let failedStep: string | undefined;

beforeAll(async () => {
  machine = await startMachine(dir);
  site = await prepareCompany(machine, dir);
});

beforeEach(({ task, onTestFailed }) => {
  // Otherwise each later step would wait for its own deadline.
  if (failedStep !== undefined) throw new Error(`an earlier step failed: ${failedStep}`);
  onTestFailed(() => void (failedStep = task.name));
});

afterAll(async () => {
  await machine?.kill();
  if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
});

const terminalOf = (who: string) => (command: string, typing?: Typing) => site.people.type(who, command, typing);
const [alice, bob, carol] = [terminalOf('alice'), terminalOf('bob'), terminalOf('carol')];

/** The README's vote, on the proposal that a screen names. */
const approve = (screen: string): string => readme.approve.replace(/\d+$/, /proposal\/(\d+)/.exec(screen)?.[1] ?? '');

test('three colleagues protect the cluster, and only Alice is cluster-admin', async () => {
  await bob(readme.generateKey);
  await carol(readme.generateKey.replace('bob', 'carol'));
  const replies = {
    'Kubernetes user of alice, as': '',
    'Kubernetes user of bob, as': 'bob@acme.example',
    'Kubernetes user of carol, as': 'carol@acme.example',
    'Who may freeze': 'alice carol',
    'Who is on call': 'bob',
    'Who may repair': '',
  };
  expect(await alice(readme.init, { replies })).toContain('The gate is installed, so governed changes now need votes.');
  expect(await bob(readme.join)).toContain('You are bob (member, emergency).');
  expect(await carol(readme.join)).toContain('The API server confirms your Kubernetes user carol@acme.example.');
  for (const colleague of [bob, carol])
    expect(await colleague('kubectl auth can-i --list -n chain')).not.toMatch(/secrets|exec|\*\.\*/);
});

test('P1: a change is refused, and runs once two people have signed it', async () => {
  await alice('kubectl create deployment web --image=localhost/pause:1 -n shop --dry-run=client -o yaml > web.yaml');
  expect(await alice('! kubectl apply -f web.yaml')).toContain('GOVERNANCE_VOTES_REQUIRED');

  const waiting = Promise.withResolvers<string>();
  const applying = alice(readme.proposeChange, {
    onShown: (shown) => shown.includes('1 of 2: alice; waiting for bob or carol') && waiting.resolve(shown),
  });
  const screen = await Promise.race([waiting.promise, applying]);
  expect(await carol('! kubectl get deployment/web -n shop')).toContain('NotFound');
  const review = await bob(approve(screen));
  expect(review).toMatch(/^\+ deployment shop\/web[^]*^Apply +anybody may apply it within 1h$/m);
  expect(review).toMatch(/^ .*image: "localhost\/pause:1"$/m);
  expect(await applying).toContain('deployments.apps shop/web applied');
  await carol('kubectl rollout status deployment/web -n shop --timeout=120s');
});

test('P1: another image needs another vote', async () => {
  expect(await bob(`! ${GOVERNED_CHANGE}`)).toContain('GOVERNANCE_VOTES_REQUIRED');
});

test("P1: only the deployer writes Helm's release Secrets", async () => {
  const write = 'kubectl create secret generic sh.helm.release.v1.web.v1 --type=helm.sh/release.v1 -n shop';
  expect(await carol(`! ${write}`)).toContain('--helm');
  expect(await alice(write)).toContain('created');
});

test('P1: who-can names Alice and the exempt controller, whose name gives an editor nothing', async () => {
  const table = await alice('kubectl chain who-can shop');
  expect(table).toMatch(/User alice@acme.example +remove the gate/);
  expect(table).toMatch(/ServiceAccount shop:syncer +use its exemption: change ConfigMaps/);
  expect(table).not.toContain('carol');
  const asController = 'kubectl create configmap mine -n shop --as=system:serviceaccount:shop:syncer';
  expect(await carol(`! ${asController}`)).toContain('GOVERNANCE_');
});

test("a member's port-forward does not reach the webhook, even with its secret path", async () => {
  const query = 'validatingwebhookconfiguration/kubectl-chain -o jsonpath={.webhooks[0].clientConfig.service.path}';
  const path = await site.people.must('alice', `kubectl get ${query}`);
  const forward = `kubectl port-forward pod/acme-0 -n chain 18443:${podWebhookPort}`;
  const post = `kubectl --kubeconfig=/dev/null -s https://127.0.0.1:18443 --token=none --insecure-skip-tls-verify create --raw ${path} -f /dev/null -v=8`;
  const { out } = await site.people.run('carol', `coproc { exec ${forward}; }; read -u $COPROC; ${post}; kill $!`);
  expect(out).toContain('not an authorised API server: loopback');
});

test('P2: the audit shows each attempt, and a change elsewhere', async () => {
  const audit = await carol('kubectl chain audit deployment/web -n shop');
  for (const row of [/alice.* refused/, /alice.* alice, bob/, /bob.* refused/]) expect(audit).toMatch(row);
  await alice('kubectl create configmap elsewhere');
  expect(await carol('kubectl chain audit configmap/elsewhere -n default')).toContain('no vote needed');
});

test('a Pod learns nothing of the log on any port or route, and a port-forward reads it without a key', async () => {
  await expectStrangerLearnsNothing(site, ['alice', 'bob', 'carol', 'shop', 'elsewhere']);
  const withoutKey = 'KUBECTL_CHAIN_KEY= kubectl chain audit configmap/elsewhere -n default';
  expect(await site.people.must('carol', withoutKey)).toContain('alice');
  await site.people.must('carol', 'test ! -e "$KUBECTL_CHAIN_HOME/read-passes"');
});

test('another namespace is governed by vote: first with warnings, then with refusals', async () => {
  const decide = async (command: string): Promise<string> => {
    const screen = await alice(command);
    expect(screen).toContain('1 of 2: alice; waiting for bob or carol');
    return bob(approve(screen));
  };
  expect(await decide(checklist.governWarning)).toContain('changes in bank need the approval of 2 members');
  expect(await alice('kubectl create configmap rates -n bank')).toContain('Warning:');
  await decide(checklist.governEnforcing);
  expect(await alice('! kubectl create configmap fees -n bank')).toContain('GOVERNANCE_VOTES_REQUIRED');
});

test('P6: a drain needs no vote; governed changes then fail, and other writes pass and leave a gap', async () => {
  await alice('kubectl drain node1 --delete-emptydir-data --timeout=240s');
  await assertDown(site);
  const writtenMs = Date.now();
  await alice('kubectl create configmap unrecorded && kubectl uncordon node1');
  await assertRepaired(site);
  await carol('kubectl rollout status deployment/web -n shop --timeout=120s');
  const gapsAtWrite = async () => {
    const status = await site.people.must('carol', 'kubectl chain status -o json');
    const { gaps } = JSON.parse(status) as { gaps: { since: string; until: string }[] };
    return gaps.filter(({ since, until }) => Date.parse(since) <= writtenMs && writtenMs <= Date.parse(until));
  };
  await expect.poll(gapsAtWrite).not.toEqual([]);
});

test('Alice lists the node and changes a setting', async () => {
  expect(await alice('kubectl chain node list')).toContain(`kubectl-chain:${version}`);
  expect(await alice('kubectl chain node upgrade')).toContain('unchanged');
  await alice('kubectl chain node set resources.limits.memory=2Gi');
  expect(await alice('kubectl chain node settings')).toContain('memory: 2Gi');
});

test("the node budgets governed objects by its pod's memory limit", async () => {
  const path = '{.nodes[0].observing.memory.limitBytes}';
  expect(Number(await site.people.must('carol', `kubectl chain status -o jsonpath=${path}`))).toBe(2 * 2 ** 30);
});

test('status shows the volume and that it has no backup, and one command grows it without a restart', async () => {
  const status = await carol('kubectl chain status -o wide');
  expect(status).toMatch(/FULL IN +LAST BACKUP +WRITES MOST +NEXT WRITERS\s+acme .*\/day .* never +\S+ \(\d+%\)/);
  expect(status).toContain('the node has no backup');
  const pod = () => site.people.must('alice', 'kubectl get pod/acme-0 -n chain -o jsonpath={.metadata.uid}');
  const before = await pod();
  expect(await alice('kubectl chain node set --volume-size 20Gi')).toContain('10Gi -> 20Gi');
  await alice('kubectl rollout status statefulset/acme -n chain --timeout=120s');
  expect(await pod()).toBe(before);
});

/** The lock that the node's pod leaves on its volume when its machine dies. */
function leaveLockOfDeadMachine(): void {
  const holder = { pid: 1, host: 'acme-0', started: 'other-boot/1', token: 'dead', kernelLock: 'other-boot/1' };
  for (const volume of globSync(join(dir, 'lib', 'volumes', '*'))) {
    mkdirSync(join(volume, 'store'), { recursive: true });
    chmodSync(join(volume, 'store'), 0o777);
    writeFileSync(join(volume, 'store', 'lock'), JSON.stringify(holder));
  }
}

test('P3: after the loss of the volume, a backup brings back the log, and members learn what is lost', async () => {
  expect(await alice('kubectl chain node backup acme.tar.gz')).toContain('private keys');
  expect(await bob('kubectl chain status')).not.toMatch(/no (recent )?backup/);
  await alice('kubectl create configmap forgotten');
  expect(await bob('kubectl chain audit configmap/forgotten -n default')).toContain('no vote needed');

  await alice('kubectl scale statefulset/acme -n chain --replicas=0 && kubectl delete pvc/data-acme-0 -n chain');
  // The pod returns on an empty volume.
  await alice('kubectl scale statefulset/acme -n chain --replicas=1');
  await alice('kubectl wait pvc/data-acme-0 -n chain --for=create --timeout=120s');
  await alice('kubectl wait pvc/data-acme-0 -n chain --for=jsonpath={.status.phase}=Bound --timeout=120s');
  expect(await bob(`! ${GOVERNED_CHANGE}`)).toContain('failed calling webhook');

  expect(await alice('kubectl get pvc/data-acme-0 -n chain -o jsonpath={.spec.resources}')).toContain('20Gi');

  leaveLockOfDeadMachine();
  const restore = 'kubectl chain node restore acme.tar.gz --accept-data-loss INC-42';
  expect(await alice(restore)).toMatch(/verifying signatures[^]*node chain\/acme restored/);
  expect(await bob('! kubectl chain proposals')).toMatch(/"INC-42"[^]*trust accept-loss/);
  await bob('kubectl chain trust accept-loss');
  expect(await bob('kubectl chain audit deployment/web -n shop')).toMatch(/alice.* alice, bob/);
  await assertRepaired(site);
});

test('P1: after the restore, Bob and Carol change something without Alice', async () => {
  const change = `kubectl patch configmap prices -n shop -p '{"data":{"tea":"4"}}'`;
  const vote = approve(await bob(`! ${change}`));
  await bob(vote);
  expect(await bob(`! ${change}`)).toContain('GOVERNANCE_VOTES_MISSING');
  await carol(vote);
  expect(await bob(change)).toContain('configmap/prices patched');
});

test('P1: Bob handles a night with one command, and colleagues accept it with one vote', async () => {
  const restart = 'kubectl rollout restart deployment/web -n shop';
  const [refused = ''] = /proposal\/\d+/.exec(await bob(`! ${restart}`)) ?? [];
  await bob('kubectl chain breakglass open -n shop --incident INC-7');
  for (const command of [
    'kubectl delete pod -l app=web -n shop --wait=false',
    restart,
    'kubectl set env deployment/web MODE=safe -n shop',
    'kubectl scale deployment/web --replicas=2 -n shop',
    'kubectl create secret generic db --from-literal=password=correct-horse -n shop',
  ])
    expect(await bob(command)).toMatch(/admitted by break-glass; \d+ changes and \d+ minutes left/);
  const [vote = ''] = /kubectl chain approve \d+/.exec(await bob('kubectl chain breakglass close')) ?? [];

  const review = await alice(vote);
  for (const part of ['INC-7', 'pod shop/web-', 'MODE', 'replicas: 1 -> 2', 'secret shop/db'])
    expect(review).toContain(part);
  expect(review.match(/^~ deployment shop\/web/gm)).toHaveLength(1);
  for (const secret of ['correct-horse', btoa('correct-horse')]) expect(review).not.toContain(secret);
  expect(await carol(vote)).toContain('in force now');
  await carol('kubectl rollout status deployment/web -n shop --timeout=120s');
  expect(await carol('kubectl chain verify deployment/web -n shop')).toMatch(/MATCH[^]*ratified/);
  expect(await site.people.must('carol', `kubectl chain proposals ${refused}`)).toContain('SUPERSEDED');
});

test('P4: an edit in etcd and the removal of the gate become findings', async () => {
  const findings = () => expect.poll(() => carol('kubectl chain audit --findings'), { timeout: 120_000 });
  // The API server can read objects that are stored as JSON.
  const put = `${await etcdctlOf(site)} put /registry/deployments/shop/web`;
  await alice(`${GOVERNED_CHANGE} --dry-run=client -o json | ${put}`);
  await findings().toMatch(/deployment shop\/web +open/);
  await alice('kubectl delete validatingwebhookconfiguration/kubectl-chain');
  await findings().toMatch(/ webhook \S+ +open/);
});
