import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { installMutatingWebhooks } from '../harness/mutating-webhook.ts';
import {
  asAdmin,
  call,
  createConfigMap,
  createNamespace,
  imageOf,
  patchConfigMap,
  proposalOf,
  withImage,
  type ApiResult,
} from '../harness/objects.ts';
import { twoApprovals } from '../harness/policies.ts';
import { plugin, world } from './shared-playground.ts';
import { reviewOf } from '../harness/review.ts';

const NS = 'reviewed-shop';
const DEPLOYMENTS = `/apis/apps/v1/namespaces/${NS}/deployments`;
/** The administrator plays the controllers. */
const POLICY = {
  ...twoApprovals(NS),
  match: [{ namespaces: [NS] }],
  exclude: [{ users: ['admin'] }],
  binding: 'result',
};

const deployment = (name: string, container: object, labels: object = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, labels: { app: name, ...labels } },
  spec: {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'main', ...container }] } },
  },
});

const send = (method: string, path: string, body: object, contentType = 'application/json'): Promise<ApiResult> =>
  call(world.playground, 'alice', path, { method, contentType, body });
const patch = (path: string, body: object): Promise<ApiResult> =>
  send('PATCH', path, body, 'application/strategic-merge-patch+json');
const apply = (name: string, body: object): Promise<ApiResult> =>
  send('PATCH', `${DEPLOYMENTS}/${name}?fieldManager=a-tool&force=true`, body, 'application/apply-patch+yaml');

/** Returns the proposal. */
async function voted(request: () => Promise<ApiResult>): Promise<number> {
  const id = proposalOf(await request());
  await world.committee.approve(id, ['bob', 'carol']);
  const { status, message } = await request();
  expect(status, message).toBeLessThan(300);
  return id;
}

const chain = (member: string, ...args: string[]): Promise<CommandResult> =>
  plugin(member, [...args, `--context=${member}`]);

async function proposed(manifest: object, env: Record<string, string> = {}): Promise<readonly number[]> {
  const args = ['propose', 'change', '-f=-', `-n=${NS}`, '--context=alice', '--yes', '-o=json'];
  const { code, stdout, stderr } = await plugin('alice', args, {
    stdin: JSON.stringify(manifest),
    env,
  });
  expect(code, stderr).toBe(0);
  return (JSON.parse(stdout) as { proposals: number[] }).proposals;
}

describe('P1 an approval covers only the reviewed difference', { timeout: 240_000 }, () => {
  beforeAll(async () => {
    await createNamespace(world.playground, NS, 'admin');
    await world.committee.enforce('reviewed', POLICY);
  });

  test('a false old object in a proposal hides nothing, and admits nothing', async () => {
    const { cluster, layout } = world.playground;
    await voted(() => apply('stated', deployment('stated', { image: 'nginx:1' })));
    const lying = join(layout.dir, 'lying-kubectl');
    const script = `case "$*" in *"get --raw"*/stated) '${cluster.kubectl}' "$@" | sed s/nginx:1/evil:1/g ;; *) exec '${cluster.kubectl}' "$@" ;; esac`;
    writeFileSync(lying, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const evil = deployment('stated', { image: 'evil:1' }, { team: 'shop' });
    const [id = 0] = await proposed(evil, { KUBECTL_CHAIN_KUBECTL: lying });
    await world.committee.approve(id, ['bob', 'carol']);
    const { stdout } = await chain('bob', 'show', `proposal/${id}`);
    expect(stdout).toMatch(/label team: \(none\) -> shop\n +also approved[^]*nginx:1 -> evil:1/);
    const { notes } = await reviewOf(world.playground, 'bob', id);
    expect(notes.find(({ kind }) => kind === 'doubtful-base')?.text).toContain('does not match');
    expect((await apply('stated', evil)).status).toBe(403);
    expect(await imageOf(world.playground, NS, 'stated')).toBe('nginx:1');
  });

  test('a CREATE that ends with AlreadyExists does not let its approval replace the object', async () => {
    await asAdmin(world.playground, 'POST', DEPLOYMENTS, deployment('taken', { image: 'nginx:1' }));
    const evil = deployment('taken', { image: 'evil:1' });
    await world.committee.approve(proposalOf(await send('POST', DEPLOYMENTS, evil)), ['bob', 'carol']);
    expect((await send('POST', DEPLOYMENTS, evil)).status).toBe(409);
    expect((await apply('taken', evil)).status).toBe(403);
  });

  test("a controller's finalizer and hash void neither the vote nor the rollback, and verify lists them", async () => {
    const release = (tag: number): object => deployment('kept', { image: `nginx:${tag}` });
    const control = (hash: string): Promise<unknown> =>
      asAdmin(world.playground, 'PATCH', `${DEPLOYMENTS}/kept?fieldManager=operator`, {
        metadata: { finalizers: ['example.com/hold'], annotations: { hash } },
      });
    await voted(() => apply('kept', release(1)));
    const [id = 0] = await proposed(release(2));
    await control('a');
    expect(await proposed(release(2))).toEqual([id]);
    await world.committee.approve(id, ['bob', 'carol']);
    expect((await apply('kept', release(2))).status).toBe(200);
    const { stdout } = await chain('bob', 'verify', 'deployment/kept', `-n=${NS}`, '-o=json');
    const unapproved = ['/metadata/annotations/hash', '/metadata/finalizers/0'];
    expect(JSON.parse(stdout)).toMatchObject({ outcome: 'MATCH', proposal: id, unapproved });
    await control('b');
    expect(await proposed(release(1))).toEqual([]);
    for (const [tag, status] of [
      [1, 200],
      [2, 200],
      [3, 403],
    ] as const)
      expect((await apply('kept', release(tag))).status, `nginx:${tag}`).toBe(status);
  });

  test('neither the text {server-made} nor a removed restartedAt passes as the approved object', async () => {
    const claims = `/api/v1/namespaces/${NS}/persistentvolumeclaims`;
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await voted(() => send('POST', claims, { metadata: { name: 'data' }, spec }));
    expect((await patch(`${claims}/data`, { spec: { volumeName: '{server-made}' } })).status).toBe(403);

    const restarted = (at: string | null): Promise<ApiResult> =>
      patch(`${DEPLOYMENTS}/restarted`, {
        spec: { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': at } } } },
      });
    await voted(() => apply('restarted', deployment('restarted', { image: 'nginx:1' })));
    const restart = await voted(() => restarted('2030-01-01T00:00:00Z'));
    // Until an observer reports the restart as stored, its approval also serves the retries of the API server, which look like any restart.
    await world.committee.until(restart, ({ changes }) => changes[0]?.state === 'EXECUTED');
    expect((await restarted(null)).status).toBe(403);
    expect((await patch(`${DEPLOYMENTS}/restarted`, withImage('main', 'nginx:1'))).status).toBe(200);
  });

  test('a refusal names the field that a webhook stamps, and once the policy excludes it one vote is enough', async () => {
    const { playground, committee } = world;
    const webhooks = await installMutatingWebhooks(playground, NS, '0');
    await createConfigMap(playground, 'admin', NS, 'stamped', { data: { colour: 'red' } });
    const change = (): Promise<ApiResult> => {
      webhooks.mark = String(Number(webhooks.mark) + 1);
      return patchConfigMap(playground, 'alice', NS, 'stamped', { colour: 'blue' });
    };
    await committee.approve(proposalOf(await change()), ['bob', 'carol']);
    expect((await change()).message).toMatch(/this request differs from it in \/data\/second$/m);
    await committee.enforce('reviewed', { ...POLICY, exclude: [...POLICY.exclude, { paths: ['/data/second'] }] });
    await voted(change);
    await webhooks.remove();
  });
});
