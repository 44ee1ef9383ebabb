/** Reads the gate's URLs as an administrator, and calls the playground's nodes with them. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { expect } from 'vitest';
import type { StatusJson } from '../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { CONFIGURATIONS, entryOf } from '../../../src/review/cluster/configurations.ts';
import { pathOf } from '../../../src/change/index.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { asAdmin } from '../harness/objects.ts';

export const GATE = `${CONFIGURATIONS}/kubectl-chain`;
export const LONG = { timeout: 600_000 };
export const WAIT = { timeout: 90_000, interval: 500 };

export const installedGate = async (playground: Playground): Promise<JsonObject> =>
  (await asAdmin(playground, 'GET', GATE)) as JsonObject;

/** The last segment of a webhook's URL. */
export const installedSecret = async (playground: Playground, hook = 'a'): Promise<string> =>
  pathOf(entryOf(await installedGate(playground), hook) ?? {})
    .split('/')
    .at(-1) ?? '';

/** Runs the plugin as Alice, and expects it to succeed. Returns what it has shown. */
export async function asAlice({ chain }: Playground, ...args: string[]): Promise<string> {
  const { code, shown } = await chain(args[0] === 'propose' ? 'alice' : null, [...args, '--context=alice'], {
    timeoutMs: 180_000,
  });
  expect(code, shown).toBe(0);
  return shown;
}

/** The kinds of the problems that `status` finds now. */
export async function problemKinds({ chain }: Playground): Promise<readonly string[]> {
  const { stdout } = await chain(null, ['status', '--context=alice', '--output=json']);
  return (JSON.parse(stdout) as StatusJson).problems.map(({ kind }) => kind);
}

/** The warnings of `status` about the secret. The chain must be healthy, whatever they say. */
export async function secretWarnings({ chain }: Playground): Promise<readonly string[]> {
  const args = ['status', '--context=alice', '--output=json', '--wait-for=healthy', '--timeout=110s'];
  const { code, stdout, shown } = await chain(null, args, { timeoutMs: 120_000 });
  expect(code, shown).toBe(0);
  return (JSON.parse(stdout) as StatusJson).warnings.filter((line) => line.includes('secret'));
}

/** The HTTP status with which a node answers a request to create a ConfigMap in `default`. */
function statusAt({ layout, state }: Playground, node: number, path: string, dryRun: boolean): Promise<number> {
  const [name, namespace] = ['never-stored', 'default'];
  const kind = { group: '', version: 'v1', kind: 'ConfigMap' };
  const resource = { group: '', version: 'v1', resource: 'configmaps' };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace, uid: randomUUID() } };
  const userInfo = { username: 'bob', groups: [] };
  const asked = { uid: randomUUID(), kind, resource, name, namespace, operation: 'CREATE', userInfo, object, dryRun };
  const body = JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: asked });
  const server = { host: '127.0.0.1', port: state.nodes[node]?.ports.webhook, ca: readFileSync(layout.webhookCaFile) };
  return new Promise((resolve, reject) => {
    const options = { ...server, path, method: 'POST', agent: false, headers: { 'content-type': 'application/json' } };
    request(options, (answer) => resolve(answer.resume().statusCode ?? 0))
      .once('error', reject)
      .end(body);
  });
}

export async function expectAccepted(playground: Playground, node: number, secret: string): Promise<void> {
  expect(await statusAt(playground, node, `/admit/${secret}`, true)).toBe(200);
}

/** On every route. The request is not a dry run, so it would be recorded. */
export async function expectRefused(playground: Playground, node: number, secret: string): Promise<void> {
  const paths = [`/admit/${secret}`, `/admit/${secret}/decide`, `/admit/${secret}/open`, `/record/${secret}`];
  const statuses = await Promise.all(paths.map((path) => statusAt(playground, node, path, false)));
  expect(statuses).toEqual(paths.map(() => 403));
}
