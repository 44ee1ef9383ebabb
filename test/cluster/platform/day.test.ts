/** The README's day with a real scheduler under another name, a second authorizer and a credential plugin. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { ReceiverServer } from '../../unit/notify/receiver.ts';
import { allFindings } from '../harness/findings.ts';
import { withCompany } from '../harness/with-playground.ts';
import { LOGIN_PROMPT, MANAGED_CLUSTER, sessionFile } from './managed-cluster.ts';

const WAIT = { timeout: 90_000, interval: 1_000 };
const LONG = { timeout: 300_000 };
const REFUSED = /GOVERNANCE_VOTES_(REQUIRED|MISSING)/;
const HOOK_DOWN = 'failed calling webhook';

const chat = new ReceiverServer();
const world = withCompany(MANAGED_CLUSTER, async () => {
  await chat.start();
});
afterAll(() => chat.close());

const kubectl = async (user: string, line: string): Promise<string> =>
  (await world.playground.kubectl(user, [...line.split(' '), '--namespace=shop'])).shown;
/** Only commands that sign take a key. */
const chain = async (member: string, line: string): Promise<string> =>
  (
    await world.playground.chain(/^(propose|approve)/.test(line) ? member : null, [
      ...line.split(' '),
      `--context=${member}`,
    ])
  ).shown;
const scale = (user: string, replicas: number): Promise<string> =>
  kubectl(user, `scale deployment/web --replicas=${replicas}`);

async function untilPods(...expected: string[]): Promise<void> {
  const pods = async () =>
    (await kubectl('admin', 'get pods --no-headers -o custom-columns=:.status.phase,:.spec.containers[0].image'))
      .match(/\w+ +nginx\S+/g)
      ?.map((line) => line.replace(/ +/, ' '))
      .sort();
  await expect.poll(pods, WAIT).toEqual(expected);
}
const running = (count: number, image = 'nginx:1.27'): string[] =>
  Array.from({ length: count }, () => `Running ${image}`);

/** Alice proposes, Bob approves, and her waiting command applies it. */
async function release(manifest: string): Promise<void> {
  const file = join(world.playground.dir, 'release.yaml');
  writeFileSync(file, manifest);
  const before = await world.committee.liveProposals();
  const applying = world.playground.chain(
    'alice',
    `propose change -n shop -f ${file} --reason SHOP-7 --apply --yes`.split(' '),
  );
  const opened = async () => (await world.committee.liveProposals()).find((id) => !before.includes(id));
  await expect.poll(opened, WAIT).toBeDefined();
  await chain('bob', `approve ${await opened()} --yes`);
  const { code, shown } = await applying;
  expect(code, shown).toBe(0);
}
const manifestOf = (command: string): Promise<string> => kubectl('admin', `${command} --dry-run=client -o yaml`);

/** No cluster administrator takes part, so the installed gate stays as it is. */
async function decide(command: string): Promise<void> {
  const review = await chain('bob', `${command} --yes`);
  const id = /proposal\/(\d+) proposed/.exec(review)?.[1];
  expect(id, review).toBeDefined();
  await world.committee.approve(Number(id), ['bob', 'carol'], 'EXECUTED');
}

async function remedyFor(user: string): Promise<string | undefined> {
  const status = await chain('bob', 'status -o json');
  return new RegExp(`"${user} was refused \\d+ times in shop.*: kubectl chain (.*)"`).exec(status)?.[1];
}

test('two people release, one alone is refused, and the author rolls back', LONG, async () => {
  await release(await manifestOf('create deployment web --image=nginx:1.27'));
  await untilPods(...running(1));
  await release(await manifestOf('create deployment web --image=nginx:1.28'));
  await untilPods(...running(1, 'nginx:1.28'));
  expect(await kubectl('alice', 'set image deployment/web nginx=nginx:1.29')).toMatch(REFUSED);
  expect(await kubectl('alice', 'rollout undo deployment/web')).toContain('rolled back');
  await untilPods(...running(1));
  expect(await chain('carol', 'audit deployment/web -n shop')).toContain('alice');
});

test('an expired login prompts, and check does not take missing role bindings for safety', LONG, async () => {
  rmSync(sessionFile(world.playground, 'alice'));
  const { stdout, stderr } = await world.playground.kubectl('alice', ['chain', 'check', '-o', 'json']);
  expect(stdout).toMatch(/"webhook rights",\s+"state": "unknown"/);
  expect(stdout).toMatch(/"operators",\s+"state": "ok"/);
  expect(stdout).not.toMatch(/(only|nobody but) system:masters/);
  expect(stderr).toContain(LOGIN_PROMPT);
});

test('P6: while the node is down, scheduler and autoscaler do their work, and nothing else', LONG, async () => {
  await release(await manifestOf('autoscale deployment/web --min=1 --max=4'));
  await world.playground.stopNode(0);
  try {
    expect(await scale('sizer', 2)).toContain('scaled');
    await untilPods(...running(2));
    expect(await kubectl('aksService', 'delete pods -l app=web --dry-run=server')).toContain('deleted');
    expect(await scale('aksService', 3)).toContain(HOOK_DOWN);
    expect(await kubectl('aksService', 'label pods -l app=web a=b')).toContain(HOOK_DOWN);
    expect(await kubectl('sizer', 'set image deployment/web nginx=other')).toContain(HOOK_DOWN);
  } finally {
    const { config } = world.playground.layout.org('acme');
    writeFileSync(
      config,
      stringify({ ...(parse(readFileSync(config, 'utf8')) as object), notify: [{ url: chat.url() }] }),
    );
    await world.playground.startNode(0);
    await world.playground.waitUntilHooked();
  }
});

test('a scheduler that nobody has named is reported, and the remedy places its Pod', LONG, async () => {
  await decide('propose cluster --revoke-scheduler aksService');
  await chain('alice', 'install --yes');
  await expect
    .poll(() => kubectl('aksService', 'delete pods -l app=web --dry-run=server'), WAIT)
    .toMatch(/needs 2 approvals/);
  await scale('sizer', 3);
  const remedy = 'propose cluster --scheduler aksService';
  await expect.poll(() => remedyFor('aksService'), WAIT).toBe(remedy);
  await untilPods('Pending nginx:1.27', ...running(2));
  expect(await chain('bob', 'propose govern shop --dry-run')).toMatch(/--scheduler aksService +the log shows/);
  await expect.poll(() => JSON.stringify(chat.received), WAIT).toContain(remedy);
  await decide(remedy);
  await untilPods(...running(3));
  expect(await remedyFor('aksService')).toBeUndefined();
  await chain('alice', 'install --yes');
});

test('a controller without a role binding is reported, and the remedy admits only such writes', LONG, async () => {
  await release(await manifestOf('create service clusterip web --tcp=80'));
  const annotate = () =>
    kubectl('balancer', 'patch service web --subresource=status -p {"metadata":{"annotations":{"neg":"1"}}}');
  for (let i = 0; i < 3; i++) expect(await annotate()).toMatch(REFUSED);
  await decide((await remedyFor('balancer')) ?? 'no remedy');
  expect(await remedyFor('balancer')).toBeUndefined();
  expect(await annotate()).toContain('patched');
  expect(await kubectl('balancer', 'set selector service web app=other')).toMatch(REFUSED);
});

test(
  "P4: the platform's selector is no finding, and scaling beyond the bounds is the day's only one",
  LONG,
  async () => {
    const webhook = {
      name: 'inject.addon.example',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      failurePolicy: 'Ignore',
      clientConfig: { service: { namespace: 'addon', name: 'injector' } },
      rules: [{ apiGroups: ['batch'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['jobs'] }],
    };
    const kind = 'MutatingWebhookConfiguration';
    await release(
      stringify({
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind,
        metadata: { name: 'injector' },
        webhooks: [webhook],
      }),
    );
    const matchExpressions = [{ key: 'kubernetes.azure.com/managedby', operator: 'NotIn', values: ['aks'] }];
    const patch = JSON.stringify({ webhooks: [{ name: webhook.name, namespaceSelector: { matchExpressions } }] });
    expect(await kubectl('aksService', `patch ${kind} injector -p ${patch}`)).toContain('patched');
    expect(await allFindings(world.committee.reader)).toEqual([]);
    expect(await scale('sizer', 0)).toContain('scaled');
    const found = async () =>
      (await allFindings(world.committee.reader)).map(({ objects }) =>
        objects.map(({ resource, name }) => `${resource}/${name}`),
      );
    await expect.poll(found, WAIT).toEqual([['deployments/web']]);
  },
);
