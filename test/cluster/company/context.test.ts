/** What else is going on around a proposal, as its author, its voter and the loser of a race are told. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { reviewOf } from '../harness/review.ts';
import { withCompany } from '../harness/with-playground.ts';

const LONG = { timeout: 300_000 };

const objectOf = (apiVersion: string, kind: string, name: string, rest: object): object => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop' },
  ...rest,
});
const settings = (name: string, data: object): object => objectOf('v1', 'ConfigMap', name, { data });
const web = (image: string): object =>
  objectOf('apps/v1', 'Deployment', 'web', {
    spec: {
      replicas: 2,
      selector: { matchLabels: { app: 'web' } },
      template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image }] } },
    },
  });
const autoscaler = (minReplicas: number): object =>
  objectOf('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
    spec: { minReplicas, maxReplicas: 9, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' } },
  });

describe('one company', () => {
  const world = withCompany({ controlPlane: 'full' });
  let files = 0;

  function fileOf(object: object): string {
    const file = join(world.playground.layout.chainHome, `object-${++files}.json`);
    writeFileSync(file, JSON.stringify(object));
    return `--filename=${file}`;
  }
  const chain = (person: string, ...args: readonly string[]) =>
    world.playground.chain(person, [...args, `--context=${person}`, '--yes']);
  const kubectl = (person: string, ...args: readonly string[]) =>
    world.playground.kubectl(person, ['--namespace=shop', ...args]);

  async function propose(person: string, object: object): Promise<number> {
    const { stdout, shown, code } = await chain(person, 'propose', 'change', fileOf(object), '-o=json');
    expect(code, shown).toBe(0);
    return (JSON.parse(stdout) as { proposal: number }).proposal;
  }
  async function release(person: string, object: object): Promise<number> {
    const id = await propose(person, object);
    await world.committee.approve(id, ['alice', person]);
    expect(await kubectl(person, 'apply', fileOf(object))).toMatchObject({ code: 0 });
    return id;
  }
  /** Starts `--apply`, and returns when its proposal has the author's vote. */
  async function waiting(person: string, object: object, env: Record<string, string> = {}) {
    const known = await world.committee.liveProposals();
    const args = ['propose', 'change', fileOf(object), '--apply', `--context=${person}`, '--yes'];
    const ended = world.playground.chain(person, args, { env, timeoutMs: LONG.timeout });
    const opened = async () => (await world.committee.liveProposals()).find((id) => !known.includes(id));
    const id = await vi.waitUntil(opened, { timeout: 60_000, interval: 200 });
    await world.committee.until(id, ({ votes }) => votes.length === 1);
    return { id, ended };
  }
  const contextOf = async (id: number) => (await reviewOf(world.playground, 'alice', id, '--context=alice')).context;

  test('an objection outlasts the withdrawal, even if a refusal opens the next proposal', LONG, async () => {
    const login = settings('login', { mode: 'anonymous' });
    const first = await propose('bob', login);
    await world.committee.until(first, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
    expect(await chain('carol', 'reject', String(first), '-m', 'this lets everybody in')).toMatchObject({ code: 0 });
    expect(await chain('bob', 'withdraw', String(first))).toMatchObject({ code: 0 });
    const second = proposalIn((await kubectl('alice', 'apply', fileOf(login))).shown);
    const text = expect.stringMatching(/carol.*this lets everybody in/) as string;
    expect(await contextOf(second)).toMatchObject([{ kind: 'earlier-objection', proposal: first, text }]);
  });

  test('two proposals for one object name each other, and the losers learn which came first', LONG, async () => {
    await release('bob', settings('flags', { a: '1', b: '1' }));
    const stale = settings('flags', { a: '1', b: '2' });
    const approved = await propose('carol', stale);
    await world.committee.approve(approved, ['alice', 'carol']);
    const open = await waiting('carol', settings('flags', { a: '1', b: '3' }));
    expect(await contextOf(open.id)).toMatchObject([{ kind: 'rival-excludes', proposal: approved }]);

    const first = await release('bob', settings('flags', { a: '2', b: '1' }));
    const lost = { code: 1, stderr: expect.stringContaining(`proposal/${first} by bob`) as string };
    expect(await open.ended).toMatchObject(lost);
    await world.committee.until(approved, ({ endCode }) => endCode === 'GOVERNANCE_OBJECT_CHANGED');
    expect(await chain('alice', 'approve', String(open.id))).toMatchObject(lost);
    expect(await chain('carol', 'apply', String(approved))).toMatchObject(lost);
    const refusal = await kubectl('carol', 'apply', fileOf(stale));
    expect(refusal).toMatchObject(lost);
    expect(await contextOf(proposalIn(refusal.shown))).toMatchObject([{ kind: 'undoes-change', proposal: first }]);
  });

  test('--apply does not ask for votes on the proposal that it withdraws after losing at the gate', LONG, async () => {
    await release('bob', settings('late', { a: '1', b: '1' }));
    // This kubectl holds back the real write, so that the other change comes after the plugin's own check.
    const { layout, cluster } = world.playground;
    const [slow, held] = [join(layout.dir, 'slow-kubectl'), join(layout.dir, 'held')];
    const hold = `touch '${held}'; while [ -e '${held}' ]; do sleep 0.1; done`;
    const script = `case "$*" in *dry-run*) ;; *apply*--filename=-*) ${hold} ;; esac; exec '${cluster.kubectl}' "$@"`;
    writeFileSync(slow, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    // Bob is the only one without an open refusal, which the new one would join.
    const { id, ended } = await waiting('bob', settings('late', { a: '1', b: '2' }), { KUBECTL_CHAIN_KUBECTL: slow });
    await world.committee.approve(id, ['alice']);
    await vi.waitUntil(() => existsSync(held), { timeout: 60_000, interval: 100 });
    const first = await release('carol', settings('late', { a: '2', b: '1' })).finally(() => rmSync(held));

    const { code, stderr } = await ended;
    expect(await world.committee.proposal(first + 1)).toMatchObject({ origin: 'refusal', state: 'WITHDRAWN' });
    expect([code, stderr]).toEqual([1, expect.stringMatching(`proposal/${first} by carol.*CLI_NOT_APPLIED`)]);
    expect(stderr).not.toContain(`approve ${first + 1}`);
  });

  test('the voter and the author learn that a file takes back what the autoscaler did', LONG, async () => {
    await release('bob', web('web:1'));
    await release('bob', autoscaler(2));
    const { id, ended } = await waiting('bob', web('web:2'));
    expect(await contextOf(id)).toEqual([]);
    // The minimum stands for load, because this cluster has no metrics.
    await release('carol', autoscaler(6));
    const replicas = async () => (await kubectl('alice', 'get', 'deploy/web', '-o=jsonpath={.spec.replicas}')).stdout;
    await vi.waitUntil(async () => (await replicas()) === '6', { timeout: 90_000, interval: 1_000 });
    const sixToTwo = expect.stringContaining('from 6 to 2') as string;
    expect(await contextOf(id)).toMatchObject([{ kind: 'replicas-overridden', text: sixToTwo }]);
    await world.committee.approve(id, ['alice']);
    expect(await ended).toMatchObject({ code: 0, stderr: sixToTwo });
  });
});
