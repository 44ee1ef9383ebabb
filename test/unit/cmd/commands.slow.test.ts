import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { openMemberDescriptor } from '../../../src/client/descriptor.ts';
import { signBytes } from '../../../src/consensus/index.ts';
import { genesisBytes } from '../../../src/ledger/index.ts';
import type { Height, Round } from '../../../src/types/brand.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { FakeNode, FakeTransport, tampering } from '../client/fake-node.ts';
import { hashOf, signerOf } from '../ledger/fixtures.ts';
import { notPersisted, persisted, TestChain } from '../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from './fake-terminal.ts';
import { attested, deployment, newChain, refused, updateRequest } from './chain-fixtures.ts';

const endpoint = 'https://a.example';
const other = 'https://b.example';
cleanUp();

let world: World;
beforeEach(() => {
  world = newWorld();
});

/** The plugin's environment with a chain and one node. */
function beside(chain: TestChain, node: FakeNode): FakeTransport {
  const transport = new FakeTransport().add(endpoint, node);
  world.transport = transport;
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [endpoint, other]);
  return transport;
}

interface Item {
  readonly [field: string]: unknown;
}
const itemsOf = (text: string): readonly Item[] => (JSON.parse(text) as { items: Item[] }).items;

describe('audit', () => {
  const made = newChain({ hooks: 2 });
  const dev = attested(updateRequest('v1', 'v2', 'ann@alpha', 'dev'));
  const decision = made.chain.review(dev.change, ['alpha', 'beta']).leaf;
  made.chain.observe('gamma', [persisted(decision)]);
  made.chain.review(attested(updateRequest('v1', 'v3', 'ci')).change, ['alpha', 'beta']);

  test('prints one line per decided change, with its witnesses and whether it was stored', async () => {
    beside(made.chain, made.node);
    const { code, out, err } = await world.run('audit');
    expect(err).toBe(
      'note: a node could omit records from this list; only the history of one object or namespace is proven complete\n',
    );
    expect(code).toBe(0);
    const lines = out
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ {3,}/));
    expect(lines[0]).toEqual([
      'INDEX',
      'AGE',
      'ACTOR',
      'ORG',
      'OPERATION',
      'RESOURCE',
      'NAMESPACE',
      'NAME',
      'DECISION',
      'PROPOSAL',
      'WITNESSES',
      'PERSISTED',
      'SIGNED-WITH',
      'AUTHOR',
      'APPROVERS',
      'RATIFIERS',
      'APPROVAL',
      'CHANGE',
      'REASON',
    ]);
    expect(lines.slice(1).map((line) => line.slice(2, 12))).toEqual([
      ['ci', '<none>', 'UPDATE', 'deployments.apps', 'prod-web', 'web', 'REFUSED', '1', 'alpha,beta', '<none>'],
      ['ann@alpha', 'alpha', 'UPDATE', 'deployments.apps', 'dev', 'web', 'ADMITTED', '<none>', 'alpha,beta', 'yes (1)'],
    ]);
  });

  test('for one object is proven complete', async () => {
    beside(made.chain, made.node);
    const { out, err } = await world.run('audit', 'deploy/web', '-n=dev', '-o=json');
    expect(err).toBe('');
    expect(JSON.parse(out)).toMatchObject({
      apiVersion: 'kubectl-chain.dev/v1alpha1',
      kind: 'RecordList',
      provenComplete: true,
    });
    expect(itemsOf(out)).toHaveLength(1);
    expect(itemsOf(out)[0]).toMatchObject({
      kind: 'Record', index: decision, actor: 'ann@alpha', org: 'alpha', operation: 'UPDATE', group: 'apps', version: 'v1', resource: 'deployments', subresource: '',
      namespace: 'dev', name: 'web', uid: 'uid-1', decision: 'ADMITTED', code: 'OK', proposal: null, digest: dev.change.digest.diff, persisted: true, persistedBy: ['gamma'],
      witnesses: [{ org: 'alpha' }, { org: 'beta' }],
    }); // prettier-ignore
  });

  test.each([
    [['--actor', 'ci'], ['ci']],
    [['--actor=ci', '--decision=admitted'], []],
    [['--decision', 'REFUSED'], ['ci']],
    [['--operation=delete'], []],
    [['--proposal=proposal/1'], ['ci']],
    [['--since=2026-01-01'], []],
    [['--limit=1'], ['ci']],
    [['-n', 'dev'], ['ann@alpha']],
    [
      ['deployments.apps', '-A'],
      ['ci', 'ann@alpha'],
    ],
    [['cm', '-A'], []],
    [['deploy', '-n', 'prod-web'], ['ci']],
  ])('with %j shows what %j did', async (flags, actors) => {
    beside(made.chain, made.node);
    const { out } = await world.run('audit', ...flags, '-o', 'json');
    expect(itemsOf(out).map(({ actor }) => actor)).toEqual(actors);
  });

  test('with --raw shows every record as it is in the log', async () => {
    beside(made.chain, made.node);
    const { out } = await world.run('audit', '--raw', '-o', 'json');
    expect(itemsOf(out).map(({ type, decision: result }) => `${String(type)} ${String(result)}`)).toEqual([
      'mutation REFUSED', 'mutation WAITING', 'observation DONE', 'mutation ADMITTED', 'mutation WAITING', 'cluster-key DONE',
    ]); // prettier-ignore
  });

  test('shows no first witness as a line of its own, although its decision was on the page before', async () => {
    const { chain, node } = newChain({ hooks: 2 });
    const [first, second] = ['alpha', 'beta'].map((org) => chain.attest(dev.change, org)) as [Uint8Array, Uint8Array];
    chain.block(first);
    const { leaf } = chain.review(attested(updateRequest('v1', 'v3', 'ci', 'dev')).change, ['alpha', 'beta']);
    for (let i = 0; i < 30; i += 1) chain.observe('gamma', [persisted(leaf)]);
    chain.block(second);
    const transport = beside(chain, node);
    const { out } = await world.run('audit', '--limit=3', '-o=json');
    expect(transport.asked.filter((path) => path.includes('/v1/records'))).toHaveLength(2);
    expect(itemsOf(out).map(({ decision: result }) => result)).toEqual(['ADMITTED', 'ADMITTED']);
  });

  test('for a cluster-scoped custom resource finds it without an option', async () => {
    const { chain, node } = newChain({ hooks: 2 });
    const group = 'certs.example.com';
    for (const [kind, resource, namespace] of [
      ['ClusterIssuer', 'clusterissuers', ''],
      ['Issuer', 'issuers', 'default'],
    ] as const) {
      const object = { apiVersion: `${group}/v1`, kind, metadata: { name: 'ca', namespace, uid: kind } };
      const request = { ...(updateRequest('v1', 'v2') as JsonObject), name: 'ca', namespace, operation: 'CREATE' };
      const type = { kind: { group, version: 'v1', kind }, resource: { group, version: 'v1', resource } };
      chain.review(attested({ ...request, ...type, object, oldObject: null }).change, ['alpha', 'beta']);
    }
    beside(chain, node);
    const found = async (...words: string[]) => itemsOf((await world.run('audit', ...words, '-o=json')).out).length;
    expect(await found('clusterissuers.certs.example.com/ca')).toBe(1);
    expect(await found('issuers.certs.example.com/ca')).toBe(1);
    expect(await found('clusterissuers.certs.example.com/ca', '-n', 'default')).toBe(0);
  });

  test('for a missing object finds nothing, without an error', async () => {
    beside(made.chain, made.node);
    expect(await world.run('audit', 'deploy/none', '-n', 'dev')).toEqual({
      code: 0,
      out: '',
      err: expect.stringMatching(
        /^No resources found\n.*searched.*\n.*no record at all of deployments.apps\/none/,
      ) as string,
    });
    expect((await world.run('audit', '99')).code).toBe(1);
  });

  test('names a dishonest node, and uses the answer of another one', async () => {
    const transport = beside(made.chain, made.node);
    transport.add(other, made.node).add(
      endpoint,
      made.node,
      tampering('/v1/records', ({ items }: { items: unknown[] }) => void items.pop()),
    );
    const { code, out, err } = await world.run('audit', 'deploy/web', '-n=dev', '-o=name');
    expect({ code, out }).toEqual({ code: 0, out: `record/${decision}\n` });
    expect(err).toContain(`warning: ${endpoint} returned an invalid answer`);
  });

  test('exits with 4 if all nodes are dishonest, with 3 if none answers', async () => {
    beside(made.chain, made.node).add(
      endpoint,
      made.node,
      tampering('/v1/records', ({ items }: { items: unknown[] }) => void items.pop()),
    );
    expect((await world.run('audit', 'deploy/web', '-n=dev')).code).toBe(4);
    world = newWorld();
    beside(made.chain, made.node);
    world.transport = new FakeTransport();
    expect((await world.run('audit')).code).toBe(3);
  });

  test('for a chain without a block finds nothing', async () => {
    const empty = new TestChain();
    beside(empty, new FakeNode(empty));
    expect(await world.run('audit')).toMatchObject({
      code: 0,
      out: '',
      err: expect.stringContaining('No resources found') as string,
    });
  });
});

describe('audit of one object', () => {
  const made = newChain();
  const write = (user: string, request: object = {}): void => {
    const built = { ...(updateRequest('v1', 'v2', user, 'dev') as JsonObject), ...request };
    made.chain.review(attested(built).change);
  };
  const ready = { ...deployment('v1', '1', 'dev'), status: { readyReplicas: 2 } };
  const status = { subResource: 'status', object: ready, oldObject: deployment('v1', '1', 'dev') };
  write('ann@alpha');
  for (let i = 0; i < 3; i += 1) write('system:serviceaccount:ops:operator', status);
  write('ann@alpha', status);
  const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'web', namespace: 'dev' } };
  write('ann@alpha', {
    subResource: 'scale',
    object: { ...scale, spec: { replicas: 3 } },
    oldObject: { ...scale, spec: { replicas: 2 } },
  });
  const lines = async (...words: string[]): Promise<{ rows: number; err: string }> => {
    const { out, err } = await world.run('audit', ...words, '-n=dev', '--no-headers');
    return { rows: out.split('\n').length - 1, err };
  };

  test('hides repeated updates by controllers, with their number, and shows them with --all and to scripts', async () => {
    beside(made.chain, made.node);
    const short = await lines('deploy/web');
    expect(short.rows).toBe(3);
    expect(short.err).toContain('3 updates of status and metadata by controllers are hidden; use --all to show them');
    expect(await lines('deploy/web', '--all')).toEqual({ rows: 6, err: '' });
    expect((await lines('deploy/web', '--actor=system:serviceaccount:ops:operator')).rows).toBe(3);
    expect((await lines('deploy')).rows).toBe(6);
    expect(itemsOf((await world.run('audit', 'deploy/web', '-n=dev', '-o=json')).out)).toHaveLength(6);
    // Hidden lines do not count for the limit.
    expect((await lines('deploy/web', '--limit=3')).rows).toBe(3);
  });

  test('accepts the names in its table', async () => {
    beside(made.chain, made.node);
    for (const words of [['deployments.apps/scale'], ['deployments.apps/scale', 'web'], ['deployments.apps/scale/web']])
      expect((await lines(...words)).rows, words.join(' ')).toBe(1);
    expect((await lines('deployments.apps/scale', 'api')).err).toContain('No resources found');
    expect((await lines('deployments.apps/status')).rows).toBe(4);
  });
});

describe('audit of changes that were recorded and never stored', () => {
  const made = newChain({ hooks: 2 });
  const leaves = ['v2', 'v3', 'v4'].map(
    (image) =>
      made.chain.review(attested(updateRequest('v1', image, 'ann@alpha', 'dev')).change, ['alpha', 'beta']).leaf,
  );
  const [once, twice, contested] = leaves as [number, number, number];
  // One transaction about several decisions.
  made.chain.observe('beta', leaves.map(notPersisted));
  made.chain.observe('gamma', [notPersisted(twice), notPersisted(contested)]);
  made.chain.observe('delta', [persisted(contested)]);
  const answers = async (...flags: string[]) => {
    beside(made.chain, made.node);
    return itemsOf((await world.run('audit', ...flags, '-o=json')).out);
  };

  test('it needs so many observers that one of them is honest, and one that saw the change stored does not outweigh them', async () => {
    expect((await answers()).map(({ index, persisted: word }) => [index, word])).toEqual([[contested, false], [twice, false], [once, null]]); // prettier-ignore
    beside(made.chain, made.node);
    const { out } = await world.run('audit', '-n=dev', '--no-headers');
    const cells = out.trimEnd().split('\n').map((line) => line.split(/ {3,}/)[11]); // prettier-ignore
    expect(cells).toEqual(['no (2)', 'no (2)', '<unknown>']);
  });

  test('it has a filter, and such changes are not findings', async () => {
    const indexes = async (...flags: string[]) => (await answers(...flags)).map(({ index }) => index);
    expect(await indexes('--persisted=no')).toEqual([contested, twice]);
    expect(await indexes('--persisted', 'unknown', '-n=dev')).toEqual([once]);
    expect(await indexes('--persisted=yes')).toEqual([]);
    expect(await indexes('--findings')).toEqual([]);
    beside(made.chain, made.node);
    expect(await world.run('audit', '--persisted=perhaps')).toMatchObject({ code: 1, err: expect.stringContaining('CLI_USAGE') as string }); // prettier-ignore
  });

  test('P4: an approved change that lost a conflict is not a finding if the request was stored later', async () => {
    const { chain, node } = newChain();
    refused({ chain, node }, 'v1', 'v2');
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    const { change } = attested(updateRequest('v1', 'v2'));
    const [lost, stored] = [chain.review(change).leaf, chain.review(change).leaf];
    for (const org of ['beta', 'gamma']) chain.observe(org, [notPersisted(lost)]);
    const findings = async () => {
      beside(chain, node);
      return itemsOf((await world.run('audit', '--findings', '-o=json')).out).map(({ index }) => index);
    };
    expect(await findings()).toEqual([lost]);
    chain.observe('beta', [persisted(stored)]);
    expect(await findings()).toEqual([]);
  });

  test('observations are sent once per page, and a node that omits one is named', async () => {
    const page = await made.node.records({ filter: { by: 'decision', key: 'ADMITTED' }, sinceMs: null, untilMs: null, before: null, limit: 10, withBlocks: false }); // prettier-ignore
    expect(page.items.map(({ observations }) => observations.length)).toEqual([3, 2, 1]);
    expect(page.observations).toHaveLength(3);
    beside(made.chain, made.node).add(
      endpoint,
      made.node,
      tampering('/v1/records', ({ observations }: { observations: unknown[] }) => void observations.pop()),
    );
    expect(await world.run('audit', '-n=dev')).toMatchObject({ code: 4 });
  });
});

describe('show', () => {
  const made = newChain();
  refused(made, 'v1', 'v2');

  test('a proposal renders the diff from the verified body', async () => {
    beside(made.chain, made.node);
    const { code, out } = await world.run('show', 'proposal/1', '--key', keyFile(world, 'bob of beta'));
    expect(code).toBe(0);
    expect(out).toContain(' by ann@alpha (alpha) (according to the cluster; not signed)\n');
    expect(out).toContain('image: v1 -> v2');
  });

  test('a proposal to delete a namespace mentions that everything in it is deleted, which no diff shows', async () => {
    const { chain, node } = newChain();
    const kind = { group: '', version: 'v1', kind: 'Namespace' };
    const oldObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'prod-web', uid: 'u' } };
    const request = { kind, resource: { group: '', version: 'v1', resource: 'namespaces' }, name: 'prod-web' };
    const deletion = { ...request, operation: 'DELETE', object: null, oldObject, options: {} };
    const { change } = attested({ ...(updateRequest('v1', 'v2') as JsonObject), ...deletion });
    const { result } = chain.review(change);
    beside(chain, node);
    expect((await world.run('show', `proposal/${result.proposal}`)).out).toMatch(
      /! deletes data +namespace prod-web: and everything in it/,
    );
  });

  test("an operator's change leads back to its requester, past the operator's own metadata, if the user may read contents", async () => {
    const { chain, node } = newChain();
    const widget = {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { name: 'w', namespace: 'dev', uid: 'w-1' },
    };
    const noted = { ...widget, metadata: { ...widget.metadata, finalizers: ['example.com/w'] } };
    const owner = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'w', uid: 'w-1', controller: true };
    const web = { ...deployment('v1', '1', 'dev') };
    const owned = { ...web, metadata: { ...(web['metadata'] as JsonObject), ownerReferences: [owner] } };
    const ofWidget = {
      kind: { group: 'example.com', version: 'v1', kind: 'Widget' },
      resource: { group: 'example.com', version: 'v1', resource: 'widgets' },
      name: 'w',
    };
    const write = (user: string, request: object): number => {
      const written = attested({ ...(updateRequest('v1', 'v2', user, 'dev') as JsonObject), ...request });
      node.bodies.set(written.change.bodyHash, written.body);
      return chain.review(written.change).leaf;
    };
    const asked = write('ann@alpha', { ...ofWidget, operation: 'CREATE', object: widget, oldObject: null });
    write('operator', { ...ofWidget, object: noted, oldObject: widget });
    const made = write('operator', { operation: 'CREATE', object: owned, oldObject: null });
    beside(chain, node);
    const { out } = await world.run('show', String(made), '--key', keyFile(world, 'bob of beta'));
    expect(out).toContain(`Made for:\n  Widget dev/w: record ${asked}, CREATE by ann@alpha (alpha), ADMITTED\n`);
    expect((await world.run('show', String(made))).out).not.toContain('Made for');
  });

  test('without a key reports that the body is unavailable', async () => {
    beside(made.chain, made.node);
    expect((await world.run('show', 'proposal/1')).out).toContain('BODY_UNAVAILABLE: only members may read it');
    const record = await world.run('show', '2');
    expect(record.err).toContain('note: BODY_UNAVAILABLE');
    expect(record.out).toContain('Decision:         REFUSED GOVERNANCE_VOTES_REQUIRED\n');
  });

  test('never renders a body that does not match its record', async () => {
    beside(made.chain, made.node).add(
      endpoint,
      made.node,
      tampering('/v1/bodies', (json: object) => ({ ...json, v: 2 })),
    );
    const { out } = await world.run('show', 'proposal/1', '--key', keyFile(world, 'bob of beta'));
    expect(out).toContain('BODY_UNAVAILABLE');
    expect(out).not.toContain('-> v2');
  });

  test('a missing record is reported as not found', async () => {
    beside(made.chain, made.node);
    expect(await world.run('show', 'proposal/9')).toMatchObject({
      code: 1,
      err: expect.stringContaining('proposal/9 was not found [CLI_NOT_FOUND]') as string,
    });
  });
});

describe('vote', () => {
  let made: ReturnType<typeof newChain>;
  beforeEach(() => {
    made = newChain();
    refused(made, 'v1', 'v2');
    beside(made.chain, made.node);
  });

  test('shows the diff and signs a ballot for exactly these terms', async () => {
    const { code, out, err } = await world.run(
      'vote',
      '1',
      '--approve',
      '--yes',
      '--reason=looks right',
      '--key',
      keyFile(world, 'bob of beta'),
    );
    expect(err).toContain('image: v1 -> v2');
    expect({ code, out }).toEqual({ code: 0, out: 'proposal/1 voted\n' });
    expect(made.chain.proposal(1).votes).toMatchObject([
      { org: 'beta', member: 'bob', choice: 'approve', sequence: 1, reason: 'looks right' },
    ]);
  });

  test('again replaces the earlier ballot, and a quorum of approvals ends the wait', async () => {
    const bob = keyFile(world, 'bob of beta');
    await world.run('vote', 'proposal/1', '--reject', '--yes', '--key', bob);
    await world.run('vote', 'proposal/1', '--approve', '--yes', '--key', bob);
    expect(made.chain.proposal(1).votes).toMatchObject([{ choice: 'approve', sequence: 2 }]);
    const listed = await world.run('proposals', '--awaiting-me', '-o', 'name', '--key', keyFile(world, 'ann of gamma'));
    expect(listed.out).toBe('proposal/1\n');
    await world.run('vote', '1', '--approve', '--yes', '--key', keyFile(world, 'ann of gamma'));
    expect(await world.run('wait', 'proposal/1', '--for=approved')).toEqual({
      code: 0,
      out: 'proposal/1 condition met\n',
      err: '',
    });
    expect((await world.run('wait', 'proposal/1', '--for=executed', '--timeout=0s')).code).toBe(1);
    const shown = await world.run('proposals', '1', '-o=jsonpath={.state} {.missing.approvals} {.votes[*].org}');
    expect(shown.out).toBe('APPROVED 0 beta gamma');
    made.chain.advance(3_600_001).block();
    expect(await world.run('wait', 'proposal/1', '--for=approved')).toMatchObject({
      code: 1,
      err: expect.stringContaining('proposal/1 is LAPSED and can no longer become APPROVED') as string,
    });
    expect(await world.run('wait', 'proposal/1', '--for=expired')).toMatchObject({ code: 0 });
  });

  test('is awaited although no node answers for a while, but not if none ever did', async () => {
    const transport = beside(made.chain, made.node);
    const get = transport.get.bind(transport);
    let asked = 0;
    transport.get = (url, path) => {
      asked += 1;
      if (asked === 40) for (const org of ['beta', 'gamma']) made.chain.vote(org, 1);
      return get(asked > 20 && asked < 40 ? 'https://away.example' : url, path);
    };
    const { code, out, err } = await world.run('wait', '1', '--for=approved');
    expect([code, out]).toEqual([0, 'proposal/1 condition met\n']);
    expect(err.match(/no node is answering, trying again/g)).toHaveLength(1);
    world.transport = new FakeTransport();
    expect(await world.run('wait', '1', '--for=executed')).toMatchObject({ code: 3 });
  });

  test('is looked for only among the proposals that can still change', async () => {
    const key = keyFile(world, 'ann of gamma');
    const asked = async (): Promise<number> => {
      const transport = beside(made.chain, made.node);
      const { out } = await world.run('proposals', '--awaiting-me', '-o', 'name', '--key', key);
      expect(out).toBe('proposal/1\n');
      return transport.asked.filter((path) => path.includes('/v1/state')).length;
    };
    const before = await asked();
    for (let id = 2; id <= 60; id += 1) {
      made.chain.propose('alpha', [attested(updateRequest('v1', `w${id}`)).change]);
      expect(made.chain.withdraw('alpha', id)).toBe('DONE OK');
    }
    expect(await asked()).toBe(before);
  });

  test('asks on a terminal, and signs nothing without the answer yes', async () => {
    world.replies = ['n'];
    const declined = await world.run('vote', '1', '--approve', '--key', keyFile(world, 'bob of beta'));
    expect(declined).toMatchObject({ code: 1, out: '' });
    expect(made.chain.proposal(1).votes).toEqual([]);
    world.replies = ['y'];
    expect((await world.run('vote', '1', '--approve', '--key', join(world.home, 'bob-of-beta.pem'))).out).toBe(
      'proposal/1 voted\n',
    );
  });

  test('on several proposals is one review with one question', async () => {
    refused(made, 'v1', 'v3');
    const bob = keyFile(world, 'bob of beta');
    world.replies = ['y'];
    const { out, err } = await world.run('vote', '1', 'proposal/2', '--approve', '--full', '--key', bob);
    expect(out).toBe('proposal/1 voted\nproposal/2 voted\n');
    expect(world.paged.join('')).toMatch(/\+ v2[^]*\+ v3/);
    const progress = '1 of 2: beta/bob; waiting for delta (ann or bob) or gamma (ann or bob)';
    // The notes of both reviews, such as the reminder that they are rivals, come before the question.
    expect(err.replace(/^(note: .*\n)+/, '')).toBe(
      `approve proposal/1, proposal/2 as beta/bob? [y/N] proposal/1: ${progress}\nproposal/2: ${progress}\n`,
    );
    for (const id of [1, 2]) expect(made.chain.proposal(id).votes).toMatchObject([{ org: 'beta', choice: 'approve' }]);
  });

  test('on several proposals stops at the first that cannot be reviewed', async () => {
    const bob = keyFile(world, 'bob of beta');
    const ran = await world.run('vote', '1', '7', '--approve', '--yes', '--key', bob);
    expect(ran).toMatchObject({ code: 1, out: 'proposal/1 voted\n' });
    expect(ran.err).toContain('[CLI_NOT_FOUND]');
    expect(made.chain.proposal(1).votes).toHaveLength(1);
    expect((await world.run('vote', '7', '1', '--reject', '--yes', '--key', bob)).out).toBe('');
  });

  test('folds a long proposal, shows with --full everything, and on a terminal in the pager', async () => {
    const bob = keyFile(world, 'bob of beta');
    const web = deployment('v1');
    const annotations = Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`E${100 + i}`, 'x']));
    const long = { ...web, metadata: { ...(web['metadata'] as JsonObject), annotations } };
    const { change, body } = attested({ ...(updateRequest('v1', 'v2') as JsonObject), object: long, oldObject: web });
    made.node.bodies.set(change.bodyHash, body);
    made.chain.held(made.chain.review(change).result.proposal ?? 0);
    const shown = async (...flags: string[]): Promise<string> =>
      (await world.run('vote', '2', '--approve', '--dry-run', '--key', bob, ...flags)).err;
    const short = await shown();
    expect(short).toMatch(/\+ +E109: x\n~ +290 lines folded: E110, E111, E112, E113, E114 and 285 more\n/);
    expect(short).toContain('note: parts are folded; --full shows everything');
    expect(short.split('\n').length).toBeLessThan(70);
    expect(await shown('--full')).toContain('E299');
    expect(world.paged).toEqual([]);
    world.replies = [];
    expect(await shown('--full')).not.toContain('E299');
    expect(world.paged.join('')).toContain('E299');
    expect(await shown('--full', '--no-pager')).toContain('E299');
    expect(world.paged).toHaveLength(1);
  });

  test('without a terminal mentions --yes', async () => {
    const { code, err } = await world.run('vote', '1', '--approve', '--key', keyFile(world, 'bob of beta'));
    expect(code).toBe(1);
    expect(err).toContain('--yes');
  });

  test('with --dry-run signs nothing', async () => {
    const { out } = await world.run('vote', '1', '--approve', '--dry-run', '--key', keyFile(world, 'bob of beta'));
    expect(out).toBe('proposal/1 would be voted approve as beta/bob (dry run)\n');
    expect(made.chain.proposal(1).votes).toEqual([]);
  });

  test('cannot approve content that cannot be shown, but can reject it', async () => {
    made.node.bodies.clear();
    const bob = keyFile(world, 'bob of beta');
    const refusedVote = await world.run('vote', '1', '--approve', '--yes', '--key', bob);
    expect(refusedVote.code).toBe(1);
    expect(refusedVote.err).toContain('[CLI_BODY]');
    expect((await world.run('vote', '1', '--reject', '--yes', '--key', bob)).code).toBe(0);
  });

  test('by the author is refused with the message of the chain', async () => {
    const { code, err } = await world.run('vote', '1', '--approve', '--yes', '--key', keyFile(world, 'bob of alpha'));
    expect(code).toBe(1);
    expect(err).toContain('GOVERNANCE_BALLOT_EXCLUDED');
  });

  test('with an unregistered key is refused before any question', async () => {
    const { code, err } = await world.run('vote', '1', '--approve', '--yes', '--key', keyFile(world, 'a stranger'));
    expect(code).toBe(1);
    expect(err).toContain('[CLI_KEY_FOREIGN]');
  });

  test('opens an encrypted key with a passphrase file, an environment variable or a prompt', async () => {
    const bob = keyFile(world, 'bob of beta', 'open sesame');
    const file = join(world.home, 'passphrase');
    writeFileSync(file, 'open sesame\n');
    const dryRun = (...flags: string[]) => world.run('vote', '1', '--approve', '--dry-run', '--key', bob, ...flags);
    expect((await dryRun()).err).toContain('[CLI_PASSPHRASE]');
    expect((await dryRun('--passphrase-file', file)).code).toBe(0);
    world.env['KUBECTL_CHAIN_PASSPHRASE_FILE'] = file;
    expect((await dryRun()).code).toBe(0);
    delete world.env['KUBECTL_CHAIN_PASSPHRASE_FILE'];
    world.replies = ['open sesame'];
    expect((await dryRun()).code).toBe(0);
    world.replies = ['wrong'];
    expect((await dryRun()).err).toContain('[CRYPTO_PASSPHRASE_WRONG]');
  });

  test.each([
    ['-o=xml', 'CLI_USAGE'],
    ['-o=jsonpath={.proposal', 'CLI_TEMPLATE'],
    ['-o=custom-columns=oops', 'CLI_TEMPLATE'],
  ])('whose answer could not be printed (%s) is not sent', async (output, code) => {
    const made = newChain();
    refused(made, 'v1', 'v2');
    beside(made.chain, made.node);
    const ran = await world.run('vote', '1', '--approve', '--yes', output, '--key', keyFile(world, 'bob of beta'));
    expect(ran).toMatchObject({ code: 1, out: '', err: expect.stringContaining(`[${code}]`) as string });
    expect(made.chain.proposal(1).votes).toEqual([]);
  });

  test('needs exactly one choice', async () => {
    expect((await world.run('vote', '1', '--approve', '--reject')).err).toContain('exactly one of');
  });
});

describe('claim', () => {
  test('makes the claimant the author of an unclaimed proposal, and can be withdrawn', async () => {
    const made = newChain();
    refused(made, 'v1', 'v2', 'ci');
    beside(made.chain, made.node);
    const bob = keyFile(world, 'bob of beta');
    expect((await world.run('proposals', '-o=jsonpath={.items[0].missing.claim}')).out).toBe('true');
    expect((await world.run('claim', '1', '--yes', '--key', bob)).out).toBe('proposal/1 claimed\n');
    expect((await world.run('proposals', '--mine', '-o=jsonpath={.items[0].claimedBy[0]}', '--key', bob)).out).toBe(
      'beta/bob',
    );
    expect((await world.run('claim', '1', '--withdraw', '--yes', '--key', bob)).out).toBe('proposal/1 unclaimed\n');
    expect(made.chain.proposal(1).claims).toEqual([]);
  });
});

describe('the lists', () => {
  const made = newChain();
  test.each([
    [['policies', '-o', 'name'], 'policy/production\n'],
    [
      ['members', '--no-headers', '-o=custom-columns=ORG:.org,NAME:.name', '--sort-by=.org'],
      /^alpha {3}ann\nalpha {3}bob\n/,
    ],
    [['validators', '-o=jsonpath={.items[*].id}'], 'alpha beta gamma delta'],
    [['blocks', '-o=jsonpath={.items[*].height}'], '1'],
    [['status', '-o=jsonpath={.height} {.fresh}'], '1 true'],
  ])('%j', async (args, expected) => {
    beside(made.chain, made.node);
    const { code, out } = await world.run(...args);
    expect(code).toBe(0);
    if (typeof expected === 'string') expect(out).toBe(expected);
    else expect(out).toMatch(expected);
  });

  test('status reports that a node is unreachable, and waiting for health times out', async () => {
    beside(made.chain, made.node);
    const { code, out, err } = await world.run('status', '--wait-for=healthy', '--timeout=0s');
    expect(code).toBe(1);
    expect(out).toContain('degraded');
    expect(err).toContain(`${other} cannot be reached`);
  });
});

describe('a validator that signed twice', () => {
  test('is named by status, proven by the state of the log', async () => {
    const { chain, node } = newChain();
    const twice = (round: number) =>
      ['a', 'b'].map((blockId) => {
        const bytes = signBytes(chain.app.genesisHash, {
          type: 'precommit',
          height: 5 as Height,
          round: round as Round,
          blockId: hashOf(blockId),
        });
        const signature = Buffer.from(signerOf('delta vote').sign(bytes)).toString('base64');
        return { bytes: Buffer.from(bytes).toString('base64'), signature };
      });
    for (const round of [0, 1]) {
      const [first, second] = twice(round);
      chain.run({ kind: 'evidence', node: 'beta', validator: 'delta', first, second } as never);
    }
    beside(chain, node);
    const { out, err } = await world.run('status', '-o=json');
    expect(JSON.parse(out)).toMatchObject({ doubleSigners: [{ validator: 'delta', count: 2, signedHeight: 5 }] });
    expect((await world.run('status')).err + err).toContain(
      'delta signed two conflicting consensus votes at height 5 (2 proofs in the log',
    );
  });
});

describe('trust and keys', () => {
  test('trusts a genesis only from a file, and never replaces it under the same name', async () => {
    const chain = new TestChain();
    const file = join(world.home, 'genesis.json');
    writeFileSync(file, genesisBytes(chain.genesis));
    expect((await world.run('audit')).err).toContain('[CLIENT_NO_TRUST]');
    expect((await world.run('trust', 'add', 'demo', '--genesis', file, '--endpoint', endpoint)).out).toBe(
      'chain/demo trusted\n',
    );
    expect((await world.run('trust', 'list', '-o=jsonpath={.items[0].genesisHash} {.items[0].endpoints[0]}')).out).toBe(
      `${chain.app.genesisHash} ${endpoint}`,
    );
    writeFileSync(file, genesisBytes({ ...chain.genesis, chainName: 'evil' }));
    expect((await world.run('trust', 'add', 'demo', '--genesis', file, '--endpoint', endpoint)).err).toContain(
      '[CLI_TRUST_EXISTS]',
    );
    expect((await world.run('trust', 'remove', 'demo')).code).toBe(0);
    expect((await world.run('trust', 'list')).err).toBe('No resources found\n');
  });

  test('an error in config.yaml is reported with line and column', async () => {
    const made = newChain();
    beside(made.chain, made.node);
    writeFileSync(join(world.home, 'chain', 'config.yaml'), 'chains: []\ndefaultkey: bob\n');
    const { code, err } = await world.run('audit');
    expect(code).toBe(1);
    expect(err).toContain('config.yaml:2:1: defaultkey: unknown field [CLI_CONFIG]');
  });

  test('generates an encrypted key that only its owner can read, and a descriptor signed by it', async () => {
    const passphrase = join(world.home, 'passphrase');
    writeFileSync(passphrase, 'open sesame\n');
    const made = await world.run(
      'keys',
      'generate',
      'carol',
      '--org',
      'beta',
      '--role=member',
      '--role=operator',
      '--passphrase-file',
      passphrase,
    );
    expect(made).toMatchObject({ code: 0, out: 'key/carol generated\n' });
    const file = join(world.home, 'chain', 'keys', 'carol.pem');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readFileSync(file, 'utf8')).toContain('BEGIN ENCRYPTED PRIVATE KEY');
    const descriptor = openMemberDescriptor(
      'd',
      Buffer.from(readFileSync(join(world.home, 'chain', 'keys', 'carol.descriptor.json'), 'utf8').trimEnd()),
    );
    expect(descriptor).toMatchObject({ org: 'beta', member: { name: 'carol', roles: ['member', 'operator'] } });
    expect(
      (await world.run('keys', 'generate', 'carol', '--org', 'beta', '--passphrase-file', passphrase)).err,
    ).toContain('nothing was overwritten');
    expect((await world.run('keys', 'list', '-o=jsonpath={.items[*].name} {.items[*].isDefault}')).out).toBe(
      'carol true',
    );
  });

  test('refuses a key file that others may read', async () => {
    const made = newChain();
    refused(made, 'v1', 'v2');
    beside(made.chain, made.node);
    const file = keyFile(world, 'bob of beta');
    const open = join(world.home, 'open.pem');
    writeFileSync(open, readFileSync(file), { mode: 0o644 });
    expect((await world.run('vote', '1', '--approve', '--yes', '--key', open)).err).toContain('[CLI_KEY_PERMISSION]');
  });
});

describe('usage', () => {
  const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')) as {
    version: string;
  };

  test.each([
    [['--help'], 0, /^Usage: kubectl chain COMMAND/],
    // Programs for earlier releases find the commands at this place.
    [['--help'], 0, /^Other Commands:\n(?: {2}.*\n)* {2}version /m],
    [[], 0, /^Usage: kubectl chain COMMAND/],
    [['vote', '--help'], 0, /^Usage: kubectl chain vote/],
    [['version', '--client'], 0, new RegExp(`^Client Version: ${RegExp.escape(version)}\n$`)],
    [['completion', 'bash'], 0, /complete -F _kubectl_chain/],
    [['__complete', 'pro'], 0, /^propose\nproposals\n:4\n$/],
    [['__complete', 'audit', '-o', 'j'], 0, /^json\njsonpath=\n:4\n$/],
    [['__complete', 'audit', '--decision', 'W'], 0, /^WARNED\nWAITING\n:4\n$/],
    [['__complete', 'propose', ''], 0, /^change\ndelete\n(?:.*\n)*policy\n/],
    [['__complete', 'wait', '--for', 'a'], 0, /^approved\n:4\n$/],
    [['__complete', 'brake', '--for', 'a'], 0, /^:4\n$/],
    [['__complete', 'propose', 'access', '--allow', 'e'], 0, /^exec\n:4\n$/],
    [['__complete', 'propose', 'govern', '--allow', 'e'], 0, /^:4\n$/],
    [['nonsense'], 1, /^$/],
    [['audit', '--nonsense'], 1, /^$/],
    [['completion', 'tcsh'], 1, /^$/],
    [['completion', 'constructor'], 1, /^$/],
  ])('%j ends with %d', async (args, code, expected) => {
    const ran = await world.run(...args);
    expect(ran.code).toBe(code);
    expect(ran.out).toMatch(expected);
  });

  test('the version is that of the package', async () => {
    expect(JSON.parse((await world.run('version', '--client', '-o=json')).out)).toMatchObject({
      clientVersion: { version },
    });
  });
});
