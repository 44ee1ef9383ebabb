import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { faultyNode } from '../faulty-node/program.ts';
import { hookUrl, installArguments } from '../../tools/playground/hooks.ts';
import { reviewsAnswered } from '../../tools/playground/node-process.ts';
import { openFindings } from './harness/findings.ts';
import { call, createConfigMap, createNamespace, getConfigMap, proposalOf, type ApiResult } from './harness/objects.ts';
import { twoApprovals } from './harness/policies.ts';
import { withPlayground } from './harness/with-playground.ts';

const NS = 'prod-shop';
const TIMEOUT_MS = 180_000;
/** An idle machine needs two or three seconds. */
const FOUND_WITHIN_MS = 10_000;
const LIAR = 0;
const ALL = [0, 1, 2, 3];
const HOOK = 0;

const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
const HOOKS = `${ADMISSION}/validatingwebhookconfigurations/kubectl-chain`;
const BINDING = `${ADMISSION}/validatingadmissionpolicybindings/kubectl-chain-guard`;

const guarded = {
  ...twoApprovals('*'),
  match: [{ resources: [{ group: 'admissionregistration.k8s.io', resource: '*' }] }],
  binding: 'strict',
};

/** One hook, which a node of any organisation can answer alone; the API server also reads static webhook configurations. */
const world = withPlayground({ profile: 'single', staticGuard: true }, async ({ playground, committee }) => {
  await createNamespace(playground, NS);
  await committee.enforce('production', twoApprovals('prod-*'));
});

const remove = (path: string): Promise<ApiResult> => call(world.playground, 'alice', path, { method: 'DELETE' });

describe('P4 no silent bypass if a single node answers', () => {
  test('the only called node attests the approved content and admits something else: observers of the others find it', { timeout: TIMEOUT_MS }, async () => {
    const { playground, committee } = world;
    await playground.stopNode(LIAR);
    await playground.startNode(LIAR, { program: await faultyNode('attests-approved-content') });
    await playground.onlyAsk(HOOK, [LIAR]);
    await playground.waitUntilHooked();
    const node = playground.state.nodes[LIAR];
    if (node === undefined) throw new Error('there is no such node');
    const asked = await reviewsAnswered(node);
    const id = proposalOf(await createConfigMap(playground, 'alice', NS, 'swapped', { data: { key: 'approved' } }));
    expect(await reviewsAnswered(node)).toBeGreaterThan(asked);
    await committee.approve(id, ['bob', 'carol'], 'APPROVED');
    expect((await createConfigMap(playground, 'alice', NS, 'swapped', { data: { key: 'something else' } })).status).toBe(201);
    expect((await getConfigMap(playground, NS, 'swapped')).object['data']).toEqual({ key: 'something else' });
    const liar = node.org;
    const found = async (): Promise<readonly string[]> =>
      (await openFindings(world.committee.reader))
        .filter(({ kind, state }) => kind === 'unattributed' && state === 'CONFIRMED')
        .flatMap(({ objects, reports }) => objects.map(({ name, reason, by }) => `${name} ${reason} ${by.filter((org) => org !== liar).length >= 2 && reports.length >= 2}`));
    await expect.poll(found, { timeout: FOUND_WITHIN_MS, interval: 200 }).toEqual(['swapped other-content true']);
    await playground.stopNode(LIAR);
    await playground.startNode(LIAR);
    await playground.onlyAsk(HOOK, ALL);
    await playground.waitUntilHooked();
  }); // prettier-ignore

  test('with a static guard, neither the gate nor its protection can be removed without votes', { timeout: TIMEOUT_MS }, async () => {
    const { playground, committee } = world;
    const file = join(playground.layout.staticDir, 'kubectl-chain.yaml');
    const install = [...installArguments(playground.layout, playground.state), '--guard', '--static-guard', file];
    const { code, stderr } = await playground.kubectl('admin', install);
    expect(code).toBe(0);
    expect(stderr).toContain(`staticManifestsDir: ${playground.layout.staticDir}`);
    expect(existsSync(file)).toBe(true);
    expect(readFileSync(file, 'utf8')).toContain('name: kubectl-chain.static.k8s.io');
    // Nobody can see or delete it.
    expect((await call(playground, 'admin', `${ADMISSION}/validatingwebhookconfigurations/kubectl-chain.static.k8s.io`)).status).toBe(404);
    // Each refusal comes through the static entry, because the API server shows these objects to no other webhook.
    await committee.enforce('guard', guarded);
    const refused = async (path: string): Promise<number> => {
      const answer = await remove(path);
      expect(answer).toMatchObject({ status: 403 });
      expect(answer.message).toContain('a.guard.kubectl-chain.dev');
      return proposalOf(answer);
    };
    // The API server needs a moment to load the file.
    const dryRun = ['delete', 'validatingadmissionpolicybinding/kubectl-chain-guard', '--dry-run=server'];
    await expect.poll(async () => (await playground.kubectl('alice', dryRun)).stderr, { timeout: 90_000, interval: 500 }).toContain('needs 2 approvals');
    // The probe of `install` needs no votes: it gets as far as the wrong path.
    const moved = await playground.kubectl('alice', ['chain', 'install', `--hook=a=${hookUrl(playground.state.hooks[HOOK]!)}/wrong`, '--probe-timeout=1s', '--yes']);
    expect(moved.stderr).toContain('[CLI_HOOK_UNREACHABLE]');
    expect((await playground.kubectl('alice', ['get', 'validatingwebhookconfigurations', '-o=name'])).stdout).not.toContain('probe');
    const ofBinding = await refused(BINDING);
    expect((await remove(HOOKS)).status).toBeGreaterThanOrEqual(400);
    expect((await call(playground, 'admin', BINDING)).status).toBe(200);
    await committee.approve(ofBinding, ['bob', 'carol'], 'APPROVED');
    expect((await remove(BINDING)).status).toBe(200);
    // The policy is enforced for a moment after its binding is deleted; then the gate itself waits for votes.
    await expect.poll(async () => (await remove(HOOKS)).message, { timeout: 20_000, interval: 500 }).toContain('a.guard.kubectl-chain.dev');
    expect((await call(playground, 'admin', HOOKS)).status).toBe(200);
    // The observers report the missing guard even after the vote for its deletion, until a vote accepts that it is missing.
    await expect.poll(async () => (await openFindings(committee.reader)).map(({ kind }) => kind), { timeout: FOUND_WITHIN_MS, interval: 200 }).toContain('guard');
  }); // prettier-ignore
});
