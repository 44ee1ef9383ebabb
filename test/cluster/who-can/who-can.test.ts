/** The answer of `who-can`, compared with what the API server lets each subject do. The last test removes the gate. */
import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { userOf, type Subject } from '../../../cmd/kubectl-chain/core/cluster/rbac.ts';
import type { Answer } from '../../../cmd/kubectl-chain/core/who-can/search.ts';
import { WAYS } from '../../../cmd/kubectl-chain/core/who-can/ways.ts';
import { createHttpsClient } from '../../../tools/control-plane/request.ts';
import { hookUrl } from '../../../tools/playground/hooks.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { configMapReview } from '../../fault/harness/review.ts';
import { withCompany } from '../harness/with-playground.ts';
import { Actor, Refusal } from './actor.ts';
import { CASES, NEAR_MISSES } from './cases.ts';
import { createObjects, enrol, loosenPolicy, requestToken } from './site.ts';

const HOLDERS = Object.entries(CASES).flatMap(([way, { holders, ...rest }]) =>
  Object.keys(holders).map((subject) => ({ way, subject, ...rest })),
);
const OBSERVER = 'ServiceAccount chain:acme';
const IN_EVERY_PLAYGROUND = ['Group system:masters', 'User alice', 'Network *'];

const actors = new Map<Subject, Actor>();
let answer: { readonly items: readonly Answer[]; readonly unread: readonly string[] };

async function beforeInstall(playground: Playground): Promise<void> {
  await createObjects(playground);
  for (const holders of [NEAR_MISSES, ...Object.values(CASES).map((one) => one.holders)])
    for (const [subject, rights] of Object.entries(holders))
      actors.set(subject, await enrol(playground, subject, rights));
}

const world = withCompany(
  { company: { onCall: ['bob'] }, cluster: { components: ['controller-manager'] }, steady: true, beforeInstall },
  async (started) => {
    const { playground } = started;
    actors.set(OBSERVER, await requestToken(playground, Actor.ofUser(playground, 'User admin'), userOf(OBSERVER)!));
    await loosenPolicy(started);
    // `check` fails while the observer is starting.
    const status = await plugin('alice', 'status', '--wait-for=healthy', '--timeout=90s');
    if (status.code !== 0) throw new Error(status.stdout + status.stderr);
    const { code, stdout, stderr } = await plugin('alice', 'who-can', 'shop', '--output=json');
    if (code !== 0) throw new Error(stderr);
    answer = JSON.parse(stdout) as typeof answer;
  },
);

const plugin = (user: string, ...args: readonly string[]) =>
  world.playground.chain(null, [...args, `--context=${user}`]);
const rowOf = (subject: Subject) => answer.items.find((row) => row.subject === subject);

test('who-can lists those who have a way, and nobody else', () => {
  const expected = [...IN_EVERY_PLAYGROUND, ...HOLDERS.map(({ subject }) => subject)];
  expect(answer.items.map(({ subject }) => subject).sort()).toEqual(expected.sort());
  expect(answer.unread).toEqual([]);
});

test('check names the same subjects, with the same ways', async () => {
  const { stderr } = await plugin('alice', 'check');
  const named = [...stderr.matchAll(/^note: who can: {3}(.+?): (.+)$/gm)].flatMap(([, title, subjects = '']) =>
    subjects.split(', ').map((subject) => [subject, title]),
  );
  expect(named, stderr).toEqual(answer.items.map(({ subject, way }) => [subject, WAYS[way].title]));
});

test.for(['who-can shop', 'check'])(
  '%s gives a member who cannot read RBAC a partial answer, and says so',
  async (command) => {
    const { code, stdout, stderr } = await plugin('carol', ...command.split(' '));
    expect(code, stderr).toBe(0);
    expect(stderr).toMatch(/the answer is partial, because you cannot list clusterroles, clusterrolebindings/);
    for (const known of ['Group system:masters', 'ServiceAccount ops:rotator', 'User bob'])
      expect(stdout + stderr).toContain(known);
    // She cannot read who reaches the webhook.
    expect(stdout + stderr).not.toContain('Network *');
  },
);

test.for([...Object.keys(NEAR_MISSES), OBSERVER])('%s is not listed, and is refused on every way', async (subject) => {
  expect(rowOf(subject)).toBeUndefined();
  for (const [way, { take }] of Object.entries(CASES))
    await expect(take(actors.get(subject)!, world), way).rejects.toThrow(Refusal);
});

test('whoever reaches the webhook port and knows its path forges a record, without a credential', async () => {
  const { playground, committee } = world;
  expect(rowOf('Network *')).toMatchObject({ way: 'forged-request' });
  const url = hookUrl(playground.state.hooks[0]!);
  const client = createHttpsClient(url, playground.layout.webhookCaFile);
  onTestFinished(() => client.close());
  const sent = await client.request(url, { method: 'POST', body: configMapReview('forged', randomUUID(), 'invented') });
  expect(sent.json()).toMatchObject({ response: { allowed: true } });
  await expect.poll(async () => (await committee.records({ actor: 'invented' })).records).toHaveLength(1);
});

for (const { subject, way, end, take } of HOLDERS)
  test(`${subject} is listed with the way ${way}, and takes it until ${end}`, async () => {
    expect(rowOf(subject)).toMatchObject({ way });
    await take(actors.get(subject)!, world);
  });
