/** Restricting the webhook's port on a real kubelet, with and without enforced NetworkPolicies. Each test continues where the one before ended. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { readme } from './default/readme.ts';
import { prepareCompany, startMachine } from './default/site.ts';
import type { Machine } from './machine/machine.ts';
import { enforceNetworkPolicies, type Quirks } from './machine/network-policies.ts';
import type { Site } from './outages.ts';

/** The machine's address in the network of its Pods, from which the API server calls. */
const API_SERVER = '10.244.0.1';
const TEST_PODS = 'pods,networkpolicies -n chain -l app.kubernetes.io/name=kubectl-chain-port-trial';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-port-'));
let machine: Machine | undefined;
let site: Site;

const alice = (command: string) => site.people.type('alice', command);
const restrict = (cidr: string) => `kubectl chain node set 'networkPolicy.webhookFrom=[{ipBlock: {cidr: ${cidr}}}]'`;
const enforce = (quirks?: Quirks) => onTestFinished(enforceNetworkPolicies(site.machine, quirks));
const range = () => site.machine.must('kubectl', 'get', 'netpol/acme', '-n=chain', '-o=jsonpath={..ipBlock.cidr}');
const untilCleanedUp = () => expect.poll(() => site.people.must('alice', `kubectl get ${TEST_PODS} -o name`)).toBe('');

async function item(): Promise<Record<string, string> | undefined> {
  const { out } = await site.people.run('alice', 'kubectl chain check -o json 2> /dev/null');
  const { production } = JSON.parse(out) as { production: Record<string, string>[] };
  return production.find((one) => one['item'] === 'port');
}

beforeAll(async () => {
  machine = await startMachine(dir);
  site = await prepareCompany(machine, dir);
  await site.people.type('bob', readme.generateKey);
  await site.people.type('carol', readme.generateKey.replace('bob', 'carol'));
  const replies = {
    'Kubernetes user of alice, as': '',
    'Kubernetes user of bob, as': 'bob@acme.example',
    'Kubernetes user of carol, as': 'carol@acme.example',
    'Who may freeze': '',
    'Who is on call': '',
    'Who may repair': '',
  };
  // With this mode, the gate also refuses the undo while the API server is locked out.
  await site.people.type('alice', `${readme.init} --fail-closed all`, { replies });
});

afterAll(async () => {
  await machine?.kill();
  if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
});

test('check suggests the address of the API server, and a range without it is refused', async () => {
  expect(await item()).toMatchObject({ state: 'missing', remedy: restrict(`${API_SERVER}/32`) });
  expect(await alice(`! ${restrict('172.16.0.0/28')} --no-wait`)).toContain(`do not include ${API_SERVER}`);
  expect(await alice(`! ${restrict('CIDR')}`)).toContain('is not an address range');
  expect(await range()).toBe('');
});

test('a driver that ignores NetworkPolicies is named, and the port does not count as restricted', async () => {
  const command = restrict(`${API_SERVER}/32`);
  expect(await alice(`! ${command}`)).toMatch(/driver\s+ignores\s+NetworkPolicies[^]*Nothing was changed/);
  expect(await range()).toBe('');
  await untilCleanedUp();

  await alice(`${command} --no-wait`);
  expect(await item()).toMatchObject({ state: 'untried', remedy: 'kubectl chain node try port' });
  expect(await alice('! kubectl chain node try port')).toContain('A Pod could connect to acme-0');
  expect(await item()).toMatchObject({ state: 'missing' });
});

test('a broken network between Pods is not taken for a restriction', async () => {
  await alice(`${restrict(`${API_SERVER}/32`)} --no-wait`);
  const nft = (rules: string) => site.machine.must('nft', rules);
  const drop = `ip saddr 10.244.0.0/24 ip saddr != ${API_SERVER} ip daddr 10.244.0.0/24 ip daddr != ${API_SERVER} drop`;
  await nft(`table ip broken { chain pods { type filter hook postrouting priority 200; ${drop}; }; }`);
  onTestFinished(async () => {
    await nft('delete table ip broken');
  });
  expect(await alice('! kubectl chain node try port')).toContain('could not reach even an open port of acme-0');
  expect(await item()).toMatchObject({ state: 'failing' });
});

test('with enforced policies the item is done, until another policy opens the port', async () => {
  enforce();
  expect(await alice(restrict('10.244.0.0/31'))).toContain('a Pod could not');
  expect(await item()).toMatchObject({ state: 'done' });
  await untilCleanedUp();

  const all = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'all' },
    spec: { podSelector: {}, ingress: [{}] },
  };
  await alice(`echo '${JSON.stringify(all)}' | kubectl create -n chain -f -`);
  expect(await item()).toMatchObject({ state: 'failing', remedy: 'kubectl edit networkpolicy all -n chain' });
  await alice('kubectl delete networkpolicy all -n chain');
});

test('sources that the driver does not match never reach the node, even if the command is killed', async () => {
  enforce({ ignoresBlocksOf: /^port-trial-/ });
  const command = `${restrict(`${API_SERVER}/32`)} --yes`;
  await site.people.must(
    'alice',
    `${command} & until kubectl get ${TEST_PODS} | grep -q Running; do sleep 1; done; kill -9 $!`,
  );
  expect(await range()).toBe('10.244.0.0/31');
  expect(await alice(`! ${command} --no-wait`)).toMatch(/API server could not connect[^]*Nothing was changed/);
  expect(await range()).toBe('10.244.0.0/31');
  await untilCleanedUp();
});

test.each([
  ['is undone, although open connections still work', false, /rolling back[^]*The change was rolled back/],
  ['that cuts open connections is undone past the gate', true, /rolling back[^]*bypasses it[^]*change was rolled back/],
])('a lock-out of the node alone %s', async (_what, cutsConnections, expected) => {
  await alice('kubectl chain node set networkPolicy.webhookFrom=null');
  enforce({ ignoresBlocksOf: /^acme-0$/, cutsConnections });
  expect(await alice(`! ${restrict(`${API_SERVER}/32`)} --timeout=60s`)).toMatch(expected);
  expect(await range()).toBe('');
  await alice(`kubectl create configmap afterwards-${cutsConnections}`);
  await untilCleanedUp();
});
