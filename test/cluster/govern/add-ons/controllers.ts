import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createHttpsClient, type HttpsClient } from '../../../../tools/control-plane/request.ts';
import { storedPolicy } from '../../../unit/governance/stored-policy.ts';
import {
  container,
  create,
  deployment,
  NAMESPACE,
  patch,
  POD,
  SERVICE,
  TOKEN_SECRET,
  type Write,
} from '../../fixtures/controller-writes.ts';
import { asAdmin, call } from '../../harness/objects.ts';
import { decide, eventually, ownedBy, plugin, world } from './shared-playground.ts';
import { ADD_ONS, address, EXEC, rule } from './ten-add-ons.ts';

type Name = keyof typeof ADD_ONS;
const NAMES = Object.keys(ADD_ONS) as readonly Name[];
const PLATFORM = 'system:l7-lb-controller';
const REPORTERS: readonly Name[] = ['calico', 'ingress-nginx'];
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const REFUSED = 'GOVERNANCE_';

/** The accounts are in the governed namespace, whose editors may impersonate them. */
const short = (name: Name): string => (name === PLATFORM ? name : `${NAMESPACE}:${name}`);
const userOf = (name: Name): string => (name === PLATFORM ? name : `system:serviceaccount:${short(name)}`);

const INTENT = [
  ["a Pod's label", patch('pods/web/status', { metadata: { labels: { role: 'primary' } } })],
  ["a Pod's phase", patch('pods/web/status', { status: { phase: 'Failed' } })],
  ["a Service's annotation", patch('services/web/status', { metadata: { annotations: { public: 'true' } } })],
] as const;

describe('ten add-ons', () => {
  const tokens = new Map<Name, string>();
  let client: HttpsClient;

  const post = (path: string, body: unknown) => asAdmin(world.playground, 'POST', path, body as object);
  const as = async (user: string, write: Write) => (await call(world.playground, user, write.path, write)).message;
  const under = (name: Name, write: Write): Write => ({ ...write, headers: { 'impersonate-user': userOf(name) } });

  /** The message of the refusal; empty if the gate admits the write. */
  async function send(name: Name, write: Write): Promise<string> {
    if (name === PLATFORM) return as('admin', under(name, write));
    const answer = await client.request(write.path, {
      ...write,
      headers: { authorization: `Bearer ${tokens.get(name)}` },
    });
    const isAdmitted = answer.status < 300 || answer.text.includes('does not have a host assigned');
    return isAdmitted ? '' : answer.json<{ message: string }>().message;
  }

  async function grant(name: string, user: string, rules: readonly object[]): Promise<void> {
    const binding = { roleRef: { kind: 'ClusterRole', name }, subjects: [{ kind: 'User', name: user }] };
    await post(`${RBAC}/clusterroles`, { metadata: { name }, rules });
    await post(`${RBAC}/clusterrolebindings`, { metadata: { name }, ...binding });
  }

  beforeAll(async () => {
    const { playground } = world;
    client = createHttpsClient(playground.cluster.apiServerUrl, playground.cluster.caFile);
    const accounts = NAMES.filter((name) => name !== PLATFORM);
    for (const { path, body } of [
      ...['default', ...accounts].map((name) => create('serviceaccounts', { name })),
      create(
        'rolebindings',
        { name: 'bob' },
        {
          roleRef: { kind: 'ClusterRole', name: 'system:aggregate-to-edit' },
          subjects: [{ kind: 'User', name: 'bob' }],
        },
      ),
      deployment('web'),
      create('pods', { name: 'web' }, POD),
      create('services', { name: 'web' }, SERVICE),
      create(
        'ingresses',
        { name: 'web' },
        { spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } } },
      ),
    ])
      await post(path, body);
    await Promise.all(NAMES.map((name) => grant(name, userOf(name), ADD_ONS[name].rules)));
    for (const name of accounts) {
      const { status } = await post(`/api/v1/namespaces/${NAMESPACE}/serviceaccounts/${name}/token`, { spec: {} });
      tokens.set(name, (status as { token: string }).token);
    }
  });

  afterAll(() => client.close());

  test('P9: a policy of earlier rules grants nothing more, and check says what it refuses', async () => {
    await world.committee.enforce(NAMESPACE, storedPolicy(NAMESPACE, { approvals: 1 }, 8).spec);
    expect(await send('calico', address('192.0.2.9'))).toContain(REFUSED);
    expect(await plugin('check controllers')).toContain(`policy ${NAMESPACE} requires votes for status updates`);
  });

  test('propose govern --replace offers the standard policy and the controllers, but no person and no wildcard', async () => {
    const shown = await plugin(`propose govern ${NAMESPACE} --replace --key=alice --dry-run`);
    expect(shown).toContain('  - status reports');
    const offered = [...shown.matchAll(/^ +--exempt (\S+)/gm)].map(([, name]) => name);
    const expected = NAMES.filter((name) => name !== 'velero' && !REPORTERS.includes(name));
    expect(new Set(offered)).toEqual(new Set(expected.map(short)));
  });

  test('one vote exempts them all, and its review says what each could do alone', async () => {
    const exempt = NAMES.filter((name) => !REPORTERS.includes(name)).map(short);
    const allow = `--allow ${short('velero')}=connections --allow ${short('external-secrets')}=tokens`;
    const review = await decide(`govern ${NAMESPACE} --replace --exempt ${exempt.join()} ${allow}`);
    await plugin('install');
    expect(review).toContain(`${short('manager')} can run any image`);
    expect(review.replaceAll(/\n! {5}/g, ' ')).toContain(
      `${short('keda-operator')} can stop or scale workloads, change scaledobjects.keda.sh in ${NAMESPACE} without votes`,
    );
  });

  test.each(NAMES)('%s does all of its work', async (name) => {
    for (const write of ADD_ONS[name].writes(ownedBy)) expect(await send(name, write), write.path).toBe('');
  });

  test.each([
    ['manager', 'enter a Pod', EXEC],
    ['manager', 'create a Role for something else', create('roles', { name: 'other' })],
    ['cert-manager', 'get a token', TOKEN_SECRET],
    ['reloader', 'change an image', container({ image: 'other:1' })],
  ] as const)('P1: %s cannot %s, although its RBAC allows it', async (name, _what, write) => {
    expect(await send(name, write)).toContain(REFUSED);
  });

  test.each(INTENT)('P1: %s needs votes through status too', async (_what, write) => {
    expect(await as('alice', write)).toContain(REFUSED);
  });

  test('P1: an editor gets no exemption by impersonation', async () => {
    const pod = under('manager', create('pods', { name: 'mine' }, POD));
    expect(await as('bob', pod)).toContain(REFUSED);
    expect(await as('bob', { ...pod, headers: { ...pod.headers, 'impersonate-uid': '1' } })).toContain(
      'cannot impersonate',
    );
  });

  test('wider RBAC gains nothing, and check names the command that exempts it', async () => {
    expect(await plugin('check controllers')).toContain('their exemptions cover their RBAC');
    await grant('keda-upgrade', userOf('keda-operator'), [rule('', 'configmaps', 'create')]);
    const shown = await plugin('check controllers -o=jsonpath={.found}');
    expect(shown).toMatch(/keda-operator has gained RBAC permissions.*CREATE configmaps/);
    const write = create('configmaps', { name: 'scaler' });
    expect(await send('keda-operator', write)).toContain(REFUSED);
    await decide(/propose (exemption \S+ \S+ -n \w+)/.exec(shown)?.[1] ?? shown);
    expect(await send('keda-operator', write)).toBe('');
    expect(await plugin('check controllers')).toContain('their exemptions cover their RBAC');
  });

  test('P6: while the chain is down, status is reported, and intent is refused', async () => {
    const { playground } = world;
    await playground.stopNode(0);
    try {
      await expect.poll(() => send('calico', address('192.0.2.2')), eventually).toBe('');
      expect(await send('manager', patch('databases/main/status', { status: { primary: 'db-2' } }))).toBe('');
      expect(await send('cert-manager', patch('challenges/main/status', { status: { state: 'valid' } }))).toBe('');
      for (const [what, write] of INTENT) expect(await as('alice', write), what).toContain('failed calling webhook');
    } finally {
      await playground.startNode(0);
      await playground.waitUntilHooked();
    }
  });
});
