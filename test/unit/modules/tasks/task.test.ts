import { beforeEach, describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { taskKey, TASKS_KEY, type Task } from '../../../../src/modules/tasks/state-keys.ts';
import { countedResult, resultCommitmentOf } from '../../../../src/modules/tasks/task.ts';
import type { ClusterId, Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { proposeRelease } from '../proposals/releasing.ts';
import { codeOf, leading, SPEC } from '../admission/results/results.ts';
import { genesisOf, hashOf, ORGS, persisted, sha256, TestChain } from '../../state-machine/test-chain.ts';
import { RELEASES_KEY } from '../../../../src/modules/proposals/state-keys.ts';

/** Each belongs to an organisation, and alpha may prepare changes in all of them. */
const OWNERS = { depot: 'beta', factory: 'gamma', shop: 'delta' } as const;
type Place = keyof typeof OWNERS;
const INCLUSION_WINDOW_BLOCKS = Object.keys(OWNERS) as Place[];

let chain: TestChain;

function newChain(appVersion = APP_VERSION_NEWEST, owners: Record<string, string> = OWNERS): TestChain {
  const genesis = genesisOf({ appVersion, policies: [{ name: 'production', spec: SPEC }] as never });
  const clusters = Object.entries(owners).map(([name, owner]): ClusterRecord => {
    const orgs = [owner, 'alpha'] as OrgId[];
    return { name: name as ClusterId, uid: '', hooks: [{ name: 'hook', orgs }], observers: ORGS as never };
  });
  const made = new TestChain({ ...genesis, clusters, bindings: [] });
  for (const [name, owner] of Object.entries(owners))
    made.run({ kind: 'cluster-key', node: owner as ValidatorId, cluster: name as ClusterId, keyId: hashOf('cluster key') }); // prettier-ignore
  return made;
}

const job = (cluster: string): ProposedChange =>
  leading({ to: 'report' }, { cluster: cluster as ClusterId, operation: 'CREATE', group: 'batch', resource: 'jobs' });

/** The API server of this cluster has stored its Job. */
function create(place: Place): void {
  const { leaf, result } = chain.review(job(place), [OWNERS[place]]);
  expect(result.decision).toBe('ADMITTED');
  for (const org of ['beta', 'gamma'])
    chain.run({ kind: 'observation', node: org as ValidatorId, cluster: place as ClusterId, sequence: 1, results: [persisted(leaf)] }); // prettier-ignore
}

const idOf = (place: Place): number => INCLUSION_WINDOW_BLOCKS.indexOf(place) + 1;
const secret = hashOf('secret');
const sealFor = (place: Place, text: string, org: string = OWNERS[place]): Hash =>
  resultCommitmentOf(sha256, { org, proposal: idOf(place), result: hashOf(text), secret });
const submit = (place: Place, node: string, content: { readonly result: Hash; readonly secret: Hash | null }): string =>
  chain.verdict({ kind: 'task-result', node: node as ValidatorId, proposal: idOf(place), ...content });
const seal = (place: Place, text: string, org: string = OWNERS[place]): string =>
  submit(place, org, { result: sealFor(place, text, org), secret: null });
const show = (place: Place, text: string): string => submit(place, OWNERS[place], { result: hashOf(text), secret });
const read = <T>(key: string): T | undefined => {
  const bytes = chain.app.stateGet(key);
  return bytes === undefined ? undefined : (JSON.parse(Buffer.from(bytes).toString()) as T);
};
const task = (): Task => read<Task>(taskKey(1)) as Task;

beforeEach(() => {
  chain = newChain();
  expect(proposeRelease(chain, INCLUSION_WINDOW_BLOCKS.map(job), { task: true })).toBe('DONE OK');
  for (const place of INCLUSION_WINDOW_BLOCKS) {
    chain.held(idOf(place));
    for (const org of ['beta', 'gamma']) chain.vote(org, idOf(place));
  }
});

describe('a task', () => {
  test('is not listed as a release', () => {
    expect([read(TASKS_KEY), read(RELEASES_KEY)]).toEqual([[1], undefined]);
  });

  test('has the result that two of three clusters computed, and names the third', () => {
    for (const place of INCLUSION_WINDOW_BLOCKS) create(place);
    const results = { depot: '42', shop: '41', factory: '42' };
    for (const place of INCLUSION_WINDOW_BLOCKS) expect(seal(place, results[place])).toBe('DONE OK');
    for (const place of ['depot', 'shop'] as const) expect(show(place, results[place])).toBe('DONE OK');
    expect(countedResult(task())).toBeUndefined();
    expect(show('factory', '42')).toBe('DONE OK');
    expect(countedResult(task())).toBe(hashOf('42'));
    expect(task().parts.map(({ cluster, report: said }) => [cluster, said?.org, said?.result])).toEqual([
      ['depot', 'beta', hashOf('42')],
      ['factory', 'gamma', hashOf('42')],
      ['shop', 'delta', hashOf('41')],
    ]);
  });

  test('has no result while half of its clusters could still be enough for another one', () => {
    const part = { cluster: 'depot', proposal: 1, report: { org: 'beta' as OrgId, result: hashOf('42'), atMs: 1 } };
    const parts = [part, part, { cluster: 'a', proposal: 3 }, { cluster: 'b', proposal: 4 }];
    expect(countedResult({ title: '', openedMs: 1, parts })).toBeUndefined();
  });

  test('shows no result that another cluster could copy, and none can change or copy its seal', () => {
    for (const place of INCLUSION_WINDOW_BLOCKS) create(place);
    seal('depot', '42');
    seal('factory', '41');
    expect(show('depot', '42')).toBe('GOVERNANCE_TASK');
    expect(seal('factory', '42')).toBe('GOVERNANCE_TASK');
    expect(submit('shop', 'delta', { result: sealFor('depot', '42'), secret: null })).toBe('DONE OK');
    expect(show('depot', '42')).toBe('DONE OK');
    expect([show('factory', '42'), show('shop', '42')]).toEqual(['GOVERNANCE_TASK', 'GOVERNANCE_TASK']);
    expect([show('factory', '41'), countedResult(task())]).toEqual(['DONE OK', undefined]);
  });

  test('waits ten minutes for a late cluster, which then cannot report any more', () => {
    for (const place of INCLUSION_WINDOW_BLOCKS) create(place);
    for (const place of ['depot', 'factory'] as const) seal(place, '42');
    chain.advance(500_000).block();
    expect(show('depot', '42')).toBe('GOVERNANCE_TASK');
    chain.advance(100_000).block();
    expect(seal('shop', '42')).toBe('GOVERNANCE_TASK');
    for (const place of ['depot', 'factory'] as const) expect(show(place, '42')).toBe('DONE OK');
    expect(countedResult(task())).toBe(hashOf('42'));
  });

  test('counts nothing before the Job is in the cluster', () => {
    expect(seal('depot', '42')).toBe('GOVERNANCE_TASK');
    expect(codeOf(chain, job('depot'))).toBe('ADMITTED 1');
    expect(seal('depot', '42')).toBe('GOVERNANCE_TASK');
  });

  test('ignores results from an organisation that is not the reporter, even one that serves a hook there', () => {
    create('depot');
    for (const org of ['alpha', 'gamma', 'delta']) expect(seal('depot', '42', org)).toBe('GOVERNANCE_TASK');
    expect(task().parts[0]).toEqual({ cluster: 'depot', proposal: 1 });
  });

  test('needs clusters of different organisations, and one Job for each', () => {
    chain = newChain(APP_VERSION_NEWEST, { depot: 'beta', factory: 'beta', shop: 'delta' });
    expect(proposeRelease(chain, INCLUSION_WINDOW_BLOCKS.map(job), { task: true })).toBe('REFUSED GOVERNANCE_TASK');
    expect(proposeRelease(chain, [job('depot')], { task: true })).toBe('REFUSED GOVERNANCE_TASK');
    expect(proposeRelease(chain, ['depot', 'shop'].map(job), { task: true })).toBe('DONE OK');
  });

  test('is not known to earlier rules, and a release without one adds nothing to the state', () => {
    expect(seal('depot', '42')).toBe('GOVERNANCE_TASK');
    chain = newChain(4);
    expect(seal('depot', '42')).toBe('LEDGER_RULES');
    chain = newChain();
    proposeRelease(chain, INCLUSION_WINDOW_BLOCKS.map(job));
    expect([read(TASKS_KEY), read(taskKey(1))]).toEqual([undefined, undefined]);
  });
});
