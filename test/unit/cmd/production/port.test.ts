import { expect, test } from 'vitest';
import { plainText } from '../../../../src/text/sentence.ts';
import { portRulesOf } from '../../../../src/review/who-can/webhook-port.ts';
import { PLATFORMS } from '../../../../cmd/kubectl-chain/configuration/cluster-records/platforms.ts';
import { patchOf } from '../../../../cmd/kubectl-chain/installation/node/set.ts';
import {
  callersOf,
  isStranger,
  leftOut,
  onPlatform,
  restrictSteps,
} from '../../../../cmd/kubectl-chain/installation/production/port-callers.ts';
import { portState } from '../../../../cmd/kubectl-chain/installation/production/port.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { nodePolicy, tried, TRIED_MS } from '../who-can/network-policies.ts';

const block = (cidr: string, ...except: string[]) => ({ ipBlock: { cidr, except } });
const status = (...callers: Json[]) => ({ cluster: { callers } });
const SERVERS = { endpoints: [{ addresses: ['192.0.2.1'] }, { addresses: ['192.0.2.17'] }] };
const agent = (ip: string, spec = {}): JsonObject => ({
  metadata: { labels: { 'k8s-app': 'konnectivity-agent' } },
  spec,
  status: { phase: 'Running', podIPs: [{ ip }] },
});
const AGENTS = {
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
  podSelector: { matchLabels: { 'k8s-app': 'konnectivity-agent' } },
};

/** The sources that `node set` reads from the suggested command. */
function suggested(statuses: readonly Json[], pods: readonly JsonObject[] = []): unknown {
  const [, word = ''] = plainText(restrictSteps(callersOf(statuses, SERVERS, pods))[0]!).split("'");
  return (patchOf(word) as { networkPolicy: { webhookFrom: unknown } }).networkPolicy.webhookFrom;
}
const exactly = (...cidrs: string[]) => cidrs.map((cidr) => ({ ipBlock: { cidr } }));

test('the suggestion has the callers of all replicas, and nothing that is not an address of a caller', () => {
  const statuses = [status('10.1.0.1', '127.0.0.6'), status('2001:db8::', '10.1.0.1', "fe80::1%'; id", 7), null, {}];
  expect(suggested(statuses)).toEqual(exactly('10.1.0.1/32', '2001:db8::/128'));
});

test('an API server that has not called yet is included if another one calls from its published address', () => {
  expect(suggested([status('192.0.2.1')])).toEqual(exactly('192.0.2.1/32', '192.0.2.17/32'));
});

test('agents are selected by their label, unless they use the network of their machine', () => {
  const statuses = [status('10.1.0.5', '10.1.1.5')];
  expect(suggested(statuses, [agent('10.1.0.5'), agent('10.1.1.5')])).toEqual([AGENTS]);
  expect(suggested([status('10.1.0.5')], [agent('10.1.0.5', { hostNetwork: true })])).toEqual(exactly('10.1.0.5/32'));
});

test.each<[string, readonly Json[], readonly string[]]>([
  ['a range with all callers', [block('10.0.0.0/8'), block('192.0.2.0/24')], []],
  ['a range with one of two API servers', [block('10.0.0.0/8'), block('192.0.2.0/28')], ['192.0.2.17']],
  ['an exception', [block('10.0.0.0/8'), block('192.0.2.0/24', '192.0.2.16/28')], ['192.0.2.17']],
  ['a range of the other family', [block('2001:db8::/32')], ['10.1.0.5', '192.0.2.1', '192.0.2.17']],
  ['a selector beside a range', [AGENTS, block('192.0.2.0/28')], ['192.0.2.17']],
  ['a selector alone, which only a trial can judge', [AGENTS], []],
])('%s', (_what, from, missed) => {
  expect(leftOut(from, callersOf([status('192.0.2.1', '10.1.0.5')], SERVERS, [agent('10.1.0.5')]))).toEqual(missed);
});

const POLICY = nodePolicy(exactly('192.0.2.0/28'));
const stateOf = (policies: readonly JsonObject[], address = '192.0.2.1', failure?: string) => {
  const found = portState(
    'chain',
    portRulesOf(policies, 'acme'),
    [{ address }],
    failure === undefined ? undefined : { atMs: 1, problem: 'It failed.', evidence: { failure } },
  );
  return { ...found, remedy: found.remedies.map(plainText).join() };
};

test('the item is done only after a trial, and only while it admits each caller', () => {
  expect(stateOf([POLICY])).toMatchObject({ state: 'untried', remedy: 'kubectl chain node try port' });
  expect(stateOf([tried(POLICY)])).toMatchObject({ state: 'done', lastWorkedMs: TRIED_MS });
  expect(stateOf([tried(POLICY)], '192.0.2.17')).toMatchObject({
    state: 'failing',
    remedy: expect.stringContaining('192.0.2.17/32'),
  });
});

const stateOn = (name: string, policies: readonly JsonObject[]) => {
  const callers = callersOf([status('192.0.2.1', '10.1.0.5')], undefined, [agent('10.1.0.5')]);
  const platform = PLATFORMS.find((one) => one.name === name);
  const found = portState('chain', portRulesOf(policies, 'acme'), onPlatform(callers, platform), undefined);
  return { state: found.state, remedy: found.remedies.map(plainText).join('\n') };
};
const admitting = (cidr: string) => [tried(nodePolicy([AGENTS, ...exactly(cidr)]))];

test.each(['eks', 'gke', 'aks', 'kops', 'openshift'])(
  'on %s, no single address is suggested, or counts as done',
  (name) => {
    const remedy = expect.stringMatching(
      /konnectivity-agent.*\{cidr: CIDR\}.*\nYour platform will replace 192.0.2.1, so CIDR must cover the /,
    );
    expect(stateOn(name, [])).toEqual({ state: 'missing', remedy });
    expect(stateOn(name, admitting('192.0.2.1/32'))).toEqual({ state: 'failing', remedy });
    expect(stateOn(name, admitting('192.0.2.16/28'))).toEqual({ state: 'failing', remedy });
    expect(stateOn(name, admitting('192.0.2.0/28')).state).toBe('done');
  },
);

test('whoever runs the API servers may name them by address', () => {
  expect(stateOn('kubeadm', []).remedy).toContain('192.0.2.1/32');
  expect(stateOn('kubeadm', admitting('192.0.2.1/32')).state).toBe('done');
});

test('a driver without policies needs no action, but a lock-out does', () => {
  expect(stateOf([POLICY], undefined, 'ignored').state).toBe('missing');
  const { state, remedy } = stateOf([POLICY], undefined, 'locked-out');
  expect([state, remedy]).toEqual(['failing', 'kubectl chain node set networkPolicy.webhookFrom=null --bypass-gate']);
});

test('the remedy for a node without a NetworkPolicy also creates one', () => {
  expect(stateOf([]).remedy).toMatch(/ networkPolicy.enabled=true$/);
  expect(stateOf([nodePolicy([])]).remedy).not.toContain('enabled');
});

test("a tenant's Pod that knows the secret path does not count as a caller", () => {
  const isIgnored = (namespace: string, hostNetwork = false) =>
    isStranger({ metadata: { namespace }, spec: { hostNetwork } }, 'chain');
  expect([isIgnored('shop'), isIgnored('shop', true), isIgnored('chain'), isIgnored('kube-system')]).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
