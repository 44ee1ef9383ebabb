import { beforeEach, expect, test } from 'vitest';
import { reportTaskResults } from '../../../src/observer/task-results.ts';
import { resultCommitmentOf } from '../../../src/modules/tasks/task.ts';
import type { ClusterId, Hash, OrgId } from '../../../src/types/brand.ts';
import { hashOf, sha256 } from '../state-machine/test-chain.ts';
import type { Task } from '../../../src/modules/tasks/state-keys.ts';

const JOB = { namespace: 'prod-shop', name: 'report', uid: 'uid-1' };

let state: { tasks?: readonly number[]; 'task/7'?: Task };
let pods: object[];
let asked: string[];
let said: unknown[];
let kept: Record<string, unknown>;
let use: object | undefined;
let org: string;
let speaker: string;
let local: Map<string, Uint8Array>;

const pod = (message: string, { phase = 'Succeeded', uid = JOB.uid } = {}): object => ({
  metadata: { name: 'report-x', ownerReferences: [{ kind: 'Job', uid }] },
  spec: { containers: [{ name: 'main' }, { name: 'helper' }] },
  status: {
    phase,
    containerStatuses: [
      { name: 'helper', state: { terminated: { message: 'bye' } } },
      { name: 'main', state: { terminated: { message } } },
    ],
  },
});

beforeEach(() => {
  const parts = [{ cluster: 'shop', proposal: 7 }, { cluster: 'depot', proposal: 8 }]; // prettier-ignore
  state = { tasks: [7], 'task/7': { title: 'CREATE jobs.batch prod-shop/report', openedMs: 1, parts } };
  [pods, asked, said, kept, use, org, local] = [[], [], [], {}, { decision: 3 }, 'delta', new Map()];
  speaker = 'delta';
});

const check = (): Promise<void> =>
  reportTaskResults({
    http: { get: async (path: string) => (asked.push(path), { items: pods }) as never },
    cluster: 'shop' as ClusterId,
    org: org as OrgId,
    reader: {
      stateGet: (key: string) => {
        const found = { ...state, 'list/orgs': ['beta', 'delta'] }[key as 'tasks'];
        return found && Buffer.from(JSON.stringify(found));
      },
      cluster: () => ({ hooks: [{ name: 'a', orgs: [speaker, 'alpha'] }] }),
      use: () => use,
    } as never,
    local: {
      json: (name) => (local.has(name) ? JSON.parse(Buffer.from(local.get(name)!).toString()) : undefined),
      put: async (name, value) => void local.set(name, value),
      delete: async (name) => void local.delete(name),
    },
    now: () => 5,
    attestationAt: () => ({ attributes: JOB }) as never,
    keepBody: async (hash, bytes, orgs) => void (kept[hash] = [Buffer.from(bytes).toString(), orgs]),
    publishResult: async (proposal, result, secret) => void said.push([proposal, result, secret]),
  });

/** The state of the task after this cluster and then the other one have sealed a result. */
function seals(mine: string, other?: string): void {
  const sealed = { org: 'delta' as OrgId, seal: mine as Hash, atMs: 1 };
  const task = state['task/7'] as Task;
  const last = {
    cluster: 'depot',
    proposal: 8,
    ...(other !== undefined && { sealed: { ...sealed, seal: other as Hash } }),
  };
  state['task/7'] = { ...task, parts: [{ cluster: 'shop', proposal: 7, sealed }, last] };
}

test('a node seals what the Job of a task wrote, and shows it to all members when the others have a result too', async () => {
  pods = [pod('no', { phase: 'Failed' }), pod('an earlier Job', { uid: 'uid-0' }), pod('42')];
  await check();
  const [[proposal, seal, none]] = said as [[number, string, null]];
  expect([proposal, none, kept]).toEqual([7, null, {}]);
  expect(asked).toEqual(['/api/v1/namespaces/prod-shop/pods?labelSelector=job-name%3Dreport']);

  // Its pod is gone.
  pods = [];
  seals(seal);
  await check();
  expect([said.length, kept]).toEqual([1, {}]);
  seals(seal, hashOf('another'));
  // Nobody else could show it.
  speaker = 'gamma';
  await check();
  const [, [, result, secret]] = said as [unknown, [number, string, string]];
  expect(result).toBe(hashOf('42'));
  expect(resultCommitmentOf(sha256, { org: 'delta', proposal: 7, result, secret })).toBe(seal);
  expect(kept).toEqual({ [hashOf('42')]: ['42', ['beta', 'delta']] });
});

test.each<[string, () => unknown]>([
  ['the Job has not finished', () => (pods = [pod('', { phase: 'Running' })])],
  ['it wrote nothing', () => (pods = [pod('')])],
  ['nobody has created the Job', () => (use = undefined)],
  ['another organisation speaks for the cluster', () => (org = 'alpha')],
  ['there is no task', () => (state = {})],
  [
    'it has reported before',
    () => {
      const task = state['task/7'] as Task;
      const report = { org: 'delta' as OrgId, result: hashOf('42'), atMs: 1 };
      state['task/7'] = { ...task, parts: [{ cluster: 'shop', proposal: 7, report }] };
    },
  ],
])('it reports nothing while %s', async (_when, arrange) => {
  pods = [pod('42')];
  arrange();
  await check();
  expect([said, kept]).toEqual([[], {}]);
});
