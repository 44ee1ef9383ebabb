import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { proveGrant } from '../../../../src/client/approvals/grant.ts';
import { encodeDetails } from '../../../../src/modules/proposals/details.ts';
import type { ProposalDetails, ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { recordedWrites } from '../../../../src/observer/persistence/recorded-writes.ts';
import type { GrantName } from '../../../../src/types/grant.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import type { Plain } from '../../change/reviews.ts';
import { objectOf } from '../../etcd/admission/signer.ts';
import { DecidedChain, Node } from '../../replica/snapshot/snapshot-fixture.ts';
import { CLUSTER, persisted } from '../../state-machine/test-chain.ts';
import { attested } from '../chain-fixtures.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

const policyOf = (name: string, binding: string) => ({
  name,
  spec: { clusters: ['*'], match: [{ namespaces: [name] }], require: { approvals: 2 }, binding },
});
const audited = Audited.found({ policies: [policyOf('shop', 'result'), policyOf('helm', 'diff')] });
const { chain, node, world } = audited;

const app = (name: string, value: string, metadata: Plain = {}): Plain =>
  objectOf('apps/v1', 'Deployment', `shop/${name}`, {
    spec: { minReadySeconds: Number(value) },
    metadata: { resourceVersion: value, ...metadata },
  });

function request(oldObject: Plain | null, object: Plain | null, username = 'ci'): ProposedChange {
  const { kind, metadata } = (object ?? oldObject)!;
  const group = kind === 'Secret' ? '' : 'apps';
  const review = {
    ...{ uid: 'review', name: metadata.name, namespace: metadata.namespace, object, oldObject, dryRun: false },
    kind: { group, version: 'v1', kind },
    resource: { group, version: 'v1', resource: `${kind.toLowerCase()}s` },
    operation: oldObject === null ? 'CREATE' : object === null ? 'DELETE' : 'UPDATE',
    userInfo: { username, groups: [] },
    options: null,
  };
  const { change, body } = attested(review);
  node.bodies.set(change.bodyHash, body);
  return change;
}

function approve(changes: readonly ProposedChange[], body: Pick<ProposalDetails, 'terms' | 'followUps'> = {}) {
  expect(chain.propose('alpha', changes, { body })).toBe('DONE OK');
  const proposal = chain.app.liveProposals().at(-1)!;
  const details = { ...chain.details(changes), ...body };
  node.bodies.set(proposal.details, encodeDetails(details));
  chain.held(proposal.id);
  for (const org of ['beta', 'gamma']) chain.vote(org, proposal.id);
  return { proposal, details, digests: chain.app.digestsOf(proposal.id) };
}

function admit(change: ProposedChange): number {
  const { leaf, result } = chain.review(change);
  expect(result.code).toBe('OK');
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf, change.attributes.uid)]);
  return leaf;
}

async function printed(...words: string[]): Promise<string> {
  const { code, out, err } = await world.run(...words);
  expect(code, err + out).toBe(0);
  return out;
}
const linesOf = (text: string): Plain[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Plain);

// Proposal 1 installs `web`. The Helm release in proposal 2 changes it and adds `extra`, is tested, and rolls back.
const [before, after, extra] = [app('web', '1'), app('web', '2'), app('extra', '1')];
const hook = app('probe', '1', { namespace: 'helm', annotations: { 'helm.sh/hook': 'test' } });
const secretOf = (name: string): Plain =>
  objectOf('v1', 'Secret', `helm/sh.helm.release.v1.${name}.v2`, { type: 'helm.sh/release.v1' });
approve([request(null, before)]);
const installed = admit(request(null, before));
const [notBeforeMs, notAfterMs] = [chain.nowMs, chain.nowMs + 600_000];
const helm = { namespace: 'helm', name: 'web', finishMs: 60_000 };
const release = approve([request(before, after), request(null, extra)], {
  terms: { release: true, applier: 'ci', notBeforeMs, notAfterMs, helm },
  followUps: chain.details([request(null, hook)]).changes.map((one) => ({ ...one, grant: 'test' })),
});
const STEPS = (
  [
    ['helm-storage', 'helm-storage', 'grant', request(null, secretOf('web'))],
    ['apply', 'approval', 'digest', request(before, after)],
    ['apply', 'approval', 'digest', request(null, extra)],
    ['repeat', 'repetition', 'digest', request(after, after)],
    ['test', 'hook', 'grant', request(null, hook)],
    ['restore', 'rollback', 'digest', request(after, before)],
    ['remove', 'rollback', 'grant', request(extra, null)],
  ] as const
).map(([name, basis, covers, change]) => ({ record: admit(change), grant: { proposal: 2, name }, basis, covers }));
const ALL = [
  { record: installed, grant: { proposal: 1, name: 'apply' }, basis: 'approval', covers: 'digest' },
  ...STEPS,
];
const recordOf = (name: GrantName): number => STEPS.find(({ grant }) => grant.name === name)!.record;
// Both proposals leave the state.
audited.later(120_000);
const key = `--key=${keyFile(world, 'ann of alpha')}`;

describe('readers name the grants of a release that was rolled back', { timeout: 120_000 }, () => {
  test('audit and show', async () => {
    const { items } = JSON.parse(await printed('audit', '-A', '--decision=ADMITTED', '-o=json')) as { items: Plain[] };
    expect(new Map(items.map(({ index, grant }) => [index, grant]))).toEqual(
      new Map(ALL.map(({ record, grant }) => [record, grant])),
    );
    expect(await printed('audit', '-A', '-o=wide')).toContain('2/remove');
    expect(await printed('show', String(recordOf('restore')))).toMatch(
      /Proposal: +proposal\/1\nGrant: +restore of proposal\/2\n/,
    );
  });

  test('the log of audit, where a rollback is not shown as a vote on its content', async () => {
    expect(await printed('audit', String(recordOf('restore')), '--diff')).toMatch(/rollback[^]*proposal\/2/);
  });

  test("report and feed, where Helm's Secret does not count as approved", async () => {
    const { rows, summary } = await audited.report('-A');
    const expected = ALL.map(({ grant, basis }) => ({ grant, basis }));
    expect(rows.filter(({ type }) => type === 'change')).toMatchObject(expected);
    expect(summary).toMatchObject({ changes: 8, approved: 7 });
    expect(await printed('report')).toMatch(/^7 changes: 7 by two people\.\n[^]*1 bookkeeping write/m);
    expect(linesOf(await printed('feed', '--since=1h')).filter(({ type }) => type === 'mutation')).toMatchObject(
      expected,
    );
  });

  test('offline evidence, which says what rests on the validators', async () => {
    const folder = join(world.home, 'period');
    await printed('export', '--since=1h', `--out=${folder}`);
    const lines = linesOf(await printed('verify', '--bundle', folder, '--offline', '--lines'));
    expect(lines.pop()).toMatchObject({ outcome: 'MATCH', period: { approved: 7, helmStorage: 1 } });
    expect(lines).toMatchObject(ALL.map(({ grant, covers }) => ({ approval: { status: 'APPROVED', grant, covers } })));
    const text = await printed('verify', '--bundle', folder, '--offline');
    for (const [name, stated] of [
      ['apply', ''],
      ['remove', 'the time and '],
      ['restore', 'the list of grants, the object, the user, the time and '],
    ])
      expect(text).toContain(`grant ${name} of proposal/2: only the validators vouch for ${stated}earlier uses`);
  });

  test('the bundle of one record', async () => {
    const folder = join(world.home, 'one');
    await printed('export', String(recordOf('helm-storage')), '--approvals', `--out=${folder}`, key);
    expect(await printed('verify', '--bundle', folder, '--offline')).toMatch(
      /ADMITTED by the grant helm-storage of proposal\/2.*no voter saw its content/,
    );
  });

  test.each([
    ['deployments', before, 'as approved by proposal/1, rolled back from proposal/2'],
    ['deployments', hook, 'as reviewed for the grant test of proposal/2'],
    ['secrets', secretOf('web'), 'no voter saw its content'],
  ])('verify of an object %#', async (resource, object, text) => {
    const { namespace, name } = object['metadata'];
    canonicalisesForMembers(audited);
    world.kubectl = clusterOf(
      new Map([
        [`/${resource === 'secrets' ? 'api' : 'apis/apps'}/v1/namespaces/${namespace}/${resource}/${name}`, object],
      ]),
    );
    expect(await printed('verify', `${resource}/${name}`, `-n=${namespace}`, key)).toContain(text);
  });

  test('observers look for a granted write that reserves no approval', async () => {
    const decided = new DecidedChain(chain);
    decided.note();
    const { store, app } = await Node.of(decided);
    const writes = await Array.fromAsync(recordedWrites(store, CLUSTER, 0, app.info().state.logSize, chain.nowMs));
    expect(writes.map(({ leaf }) => leaf)).toContain(recordOf('helm-storage'));
  });
});

test('a rollback to an old object without an approval is covered by its grant', { timeout: 120_000 }, async () => {
  const [old, next] = [app('unvoted', '1'), app('unvoted', '2')];
  const { id } = approve([request(old, next)]).proposal;
  admit(request(old, next));
  audited.later(120_000);
  const record = admit(request(next, old));
  const folder = join(world.home, 'back');
  await printed('export', '--since=1h', `--out=${folder}`);
  const lines = linesOf(await printed('verify', '--bundle', folder, '--offline', '--lines'));
  expect(lines.find((line) => line['record'] === record)).toMatchObject({
    approval: { status: 'APPROVED', proposal: id, covers: 'grant', grant: { name: 'restore', proposal: id } },
  });

  // Drift repair, once observers could have reported the rollback.
  audited.later(130_000);
  admit(request(old, old));
  canonicalisesForMembers(audited);
  world.kubectl = clusterOf(new Map([['/apis/apps/v1/namespaces/shop/deployments/unvoted', old]]));
  expect(await printed('verify', 'deployments/unvoted', '-n=shop', key)).toContain(
    `as the review showed it before the change, rolled back from proposal/${id}`,
  );
});

describe('P1 offline evidence contradicts validators who admit more than the list', () => {
  const update = request(before, after);
  const checksOf = (
    name: GrantName,
    change: ProposedChange,
    timeMs = notAfterMs,
    voted: object = {},
    appVersion: number = SINCE_VERSION.rights,
  ) =>
    proveGrant(
      { proposal: 2, name },
      { change, binding: name === 'test' ? 'diff' : 'result', timeMs, appVersion },
      { ...release, ...voted },
    ).checks;

  test.each<[string, GrantName, ProposedChange]>([
    ['an object that the release only changed', 'remove', request(after, null)],
    ['another operation', 'remove', request(extra, app('extra', '2'))],
    ['a test with other content', 'test', request(null, { ...hook, spec: {} })],
    ['another release', 'helm-storage', request(null, secretOf('other'))],
  ])('%s', (_what, name, change) => {
    expect(checksOf(name, change).object).toBe('failed');
  });

  test('another applier', () => {
    expect(checksOf('apply', request(before, after, 'eve')).user).toBe('failed');
    expect(checksOf('remove', request(extra, null, 'eve')).user).toBe('validators');
  });

  test('another time', () => {
    const times = [notBeforeMs - 1, notBeforeMs, notAfterMs, notAfterMs + 1, notAfterMs + helm.finishMs + 1];
    expect(times.map((ms) => checksOf('apply', update, ms).time).join()).toBe('failed,proven,proven,validators,failed');
  });

  test.each([
    [SINCE_VERSION.grants, 'proven', 'failed'],
    [SINCE_VERSION.rights, 'validators', 'validators'],
  ])("under rules %i, a stranger's `keep` is %s, and `reapply` after the window is %s", (rules, user, time) => {
    const lateMs = notAfterMs + helm.finishMs + 1;
    expect(checksOf('keep', request(before, after, 'eve'), lateMs, {}, rules).user).toBe(user);
    expect(checksOf('reapply', update, lateMs, {}, rules).time).toBe(time);
  });

  test('another list', () => {
    const proposal = { ...release.proposal, grants: { ...release.proposal.grants, deployer: 'eve' } };
    expect(checksOf('apply', update, notAfterMs, { proposal }).list).toBe('failed');
    expect(checksOf('apply', update, notAfterMs, { proposal, details: undefined }).list).toBe('validators');
  });
});
