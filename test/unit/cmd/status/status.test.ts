import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { nodeJson } from '../../../../cmd/kubectl-chain/installation/status/node-json.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import type { NodeStatus } from '../../../../src/ports/api-backend.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { CheckStatus } from '../../../../src/types/observing.ts';
import type { SpoolEntry } from '../../../../src/modules/admission/types.ts';
import { FakeTransport, tampering } from '../../client/fake-node.ts';
import { findingBy } from '../../modules/findings/findings.ts';
import { pod, SPOOL, spooled } from '../../modules/admission/spools.ts';
import { CLUSTER, START_MS } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { keys, newChain } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
beforeEach(() => {
  world = newWorld();
  made = newChain();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
});

const json = async (): Promise<Record<string, unknown>> =>
  JSON.parse((await world.run('status', '-o=json')).out) as Record<string, unknown>;

test('a node that reports nonsense about itself is still listed', () => {
  const status = { org: 'beta', peers: [null], appVersion: { toString: 1 }, cluster: { spool: { oldestMs: 9e15 } } };
  expect(nodeJson({ endpoint, status, error: '' })).toMatchObject({
    org: 'beta',
    peers: '0/1',
    spool: { oldest: null },
  });
});

describe('P4 status of a cluster', () => {
  test('is healthy without findings, and with findings about past changes', async () => {
    made.chain.run(findingBy('beta', { finding: 'unattributed', subject: 'objects', detail: 'one object' }));
    expect(await json()).toMatchObject({
      health: 'healthy',
      healthy: true,
      alarms: [],
      clusters: [{ protected: true }],
    });
    const { err, out } = await world.run('status');
    expect(out).toContain('healthy');
    expect(err).toMatch(/^warning: finding\/1 /);
  });

  test('with a gate for chosen namespaces shows them, and its record can be proposed as printed', async () => {
    const scoped = newChain({ namespaces: ['trial', 'shop'] });
    world.transport = new FakeTransport().add(endpoint, scoped.node);
    pin(world, scoped.chain, [endpoint]);
    const warning = 'the gate of cluster prod covers only the namespaces trial, shop';
    expect((await world.run('status')).err).toContain(warning);
    expect(await json()).toMatchObject({ health: 'healthy', clusters: [{ namespaces: ['trial', 'shop'] }] });
    expect((await world.run('clusters')).out).toMatch(/NAMESPACES\n.*trial,shop\n/);
    const file = join(world.home, 'cluster.yaml');
    const { out } = await world.run('clusters', 'prod', '-o=yaml');
    const propose = (text: string) => {
      writeFileSync(file, text);
      return world.run('propose', 'cluster', '-f', file, '--yes', '--key', keyFile(world, 'ann of alpha'));
    };
    expect((await propose(out)).err).toContain('already has this configuration');
    expect((await propose(out.replace('- shop', '- other'))).err).toContain('cannot change the namespaces of the gate');
    expect((await propose(out.replace('uid: ""', 'uid: u'))).out).toContain('proposal/1 proposed');
  });

  test.each([
    ['webhook', 'hook-0'],
    ['canary', 'hook-0'],
    ['guard', 'policy'],
  ] as const)('begins with "not protected" and the next step while something is open: %s', async (finding, subject) => {
    const found = findingBy('beta', { finding, subject });
    made.chain.run(found);
    const alarm = `cluster prod is NOT GOVERNED now (finding/1 ${finding} ${subject}). Run kubectl chain install`;
    const { code, err, out } = await world.run('status');
    expect([code, err]).toEqual([0, expect.stringMatching(/^warning: cluster prod is NOT GOVERNED now/) as string]);
    expect(err.split('\n')[0]).toContain(alarm);
    expect(err).toContain('kubectl chain show finding/1');
    expect(err).not.toContain('ratify');
    expect(out).toMatch(/^CHAIN +HEALTH .*\n\S+ +unprotected /);
    expect(await json()).toMatchObject({
      health: 'unprotected',
      healthy: false,
      alarms: [expect.stringContaining(alarm)],
      clusters: [{ name: 'prod', protected: false }],
    });
    const waited = await world.run('status', '--wait-for=healthy', '--timeout=0s');
    expect([waited.code, waited.err]).toEqual([
      1,
      expect.stringMatching(/NOT GOVERNED.*\[CLI_WAIT_TIMEOUT\]/) as string,
    ]);

    for (const org of ['beta', 'gamma']) made.chain.run({ ...found, node: org as never, sequence: 2, holds: false });
    expect(await json()).toMatchObject({ health: 'healthy', alarms: [] });
  });
});

test('in an outage, status names the missing organisations, and counts the nodes that are up', async () => {
  const status = made.node.status.bind(made.node);
  const peers = ['beta', 'gamma', 'delta'].map((id) => ({ id, address: '', connected: id === 'delta' }));
  made.node.status = () => ({ ...status(), peers, quorumReachable: false }) as NodeStatus;
  const { code, out, err } = await world.run('status');
  expect([code, out]).toEqual([3, expect.stringMatching(/ UP +QUORUM .*\n.* 2\/4 +3 /) as string]);
  expect(err).toContain('missing: beta, gamma (2 of 4 nodes are up; no quorum: start at least 1 of them)');
  expect(await json()).toMatchObject({ missing: ['beta', 'gamma'] });
});

test('P6: status names the way out if there is no quorum, and if it reaches no node', async () => {
  const wayOut = /chain-node start[^]*kubectl chain uninstall/;
  expect((await world.run('status')).err).not.toMatch(wayOut);
  const status = made.node.status.bind(made.node);
  made.node.status = () => ({ ...status(), quorumReachable: false });
  expect((await world.run('status')).err).toMatch(wayOut);
  world.transport = new FakeTransport();
  expect(await world.run('status')).toMatchObject({ code: 3, err: expect.stringMatching(wayOut) });
});

describe('status of the votes', () => {
  const HOUR_MS = 3_600_000;
  const day = { configPolicy: { votingMs: 100 * HOUR_MS } };
  const drill = (org: string) => world.run('drill', '--yes', '--key', keyFile(world, `ann of ${org}`));
  const begin = (options: Parameters<typeof newChain>[0]) => {
    made = newChain(options);
    world.transport = new FakeTransport().add(endpoint, made.node);
    pin(world, made.chain, [endpoint]);
  };

  test('shows how fast each organisation votes, and that nobody was asked', async () => {
    begin(day);
    const unasked = { medianMs: null, slow: false, asked: 0, unanswered: 0, silentMs: 0 };
    expect((await json())['voting']).toContainEqual({ org: 'beta', ...unasked });
    expect((await world.run('status')).out).not.toContain('VOTES-AFTER');
    for (const [i, hours] of [1, 3, 2].entries()) {
      const id = i + 1;
      expect(await drill('alpha')).toMatchObject({ code: 0 });
      made.chain.advance(hours * HOUR_MS).vote('alpha', id);
      made.chain.vote('beta', id);
      made.chain.advance(60 * HOUR_MS).vote('gamma', id);
      expect(made.chain.state(id)).toBe('EXECUTED');
    }
    const about = (await json())['voting'] as { readonly org: string; readonly medianMs: number | null }[];
    const hours = about.map(({ org, medianMs }) => [org, medianMs === null ? null : Math.round(medianMs / HOUR_MS)]);
    expect(hours).toEqual([['alpha', 2], ['beta', 2], ['delta', null], ['gamma', 62]]); // prettier-ignore
    const { out, err } = await world.run('status');
    expect(out).toMatch(/ORG +VOTES-AFTER +ASKED +UNANSWERED\nalpha +12\dm +3 +0\n/);
    expect(err).toContain('gamma is slow to vote: it typically takes 2d14h');
    expect(err).toContain('delta was asked to vote and has not answered for');
    expect(err).not.toContain('quorum could not be reached');
  });

  test('warns before a quorum is needed, as soon as too many do not answer for a day', async () => {
    begin(day);
    const before = made.chain.app.stateGet(KEY.params);
    expect(await drill('alpha')).toMatchObject({ code: 0 });
    for (const org of ['alpha', 'beta']) made.chain.vote(org, 1);
    made.chain.advance(23 * HOUR_MS).block();
    expect((await world.run('status')).err).not.toContain('answer');
    made.chain.advance(2 * HOUR_MS).block();
    const warning = 'a quorum could not be reached today: ';
    expect((await world.run('status')).err).toContain(warning);
    expect((await json())['health']).toBe('healthy');
    made.chain.vote('gamma', 1);
    expect((await world.run('status')).err).not.toContain(warning);
    expect(made.chain.state(1)).toBe('EXECUTED');
    expect(made.chain.app.stateGet(KEY.params)).toEqual(before);
  });
});

describe('P4 an observer that sees nothing', () => {
  const looks: readonly CheckStatus[] = [{ name: 'api-server', secondsAgo: 70, late: true, reason: 'HTTP 403' }];
  const said: NodeStatus['cluster'] = { name: 'prod', hook: null, askedSinceMs: null, hasKey: true, observer: '', observing: { looks, coverage: null, hooks: [], operatorsInstalled: true, templatesCompared: true }, spool: null } as const; // prettier-ignore
  beforeEach(() => {
    const tell = (status: NodeStatus): object => ({ ...status, cluster: said });
    world.transport = new FakeTransport().add(endpoint, made.node, tampering('/v1/status', tell));
  });

  test('makes a cluster with hooks unhealthy, and waiting for health fails with the reason', async () => {
    const hash = 'ab'.repeat(32) as Hash;
    const seen = {
      cluster: CLUSTER,
      sequence: 0,
      hooks: [{ name: 'hook-0', hash, client: hash }],
      throughVersion: '9',
    };
    for (const node of ['alpha', 'beta']) made.chain.run({ kind: 'guard-seen', node: node as ValidatorId, ...seen });
    made.chain.nowMs += 60_000;
    made.chain.block();
    expect(await json()).toMatchObject({
      health: 'unprotected',
      clusters: [{ protected: false, expectedHooks: ['hook-0'], looking: [] }],
      reasons: expect.arrayContaining([
        'cluster prod is not fully observed by alpha: api-server: HTTP 403',
      ]) as string[],
      nodes: [{ observerState: 'late', observing: { looks } }],
    });
    const waited = await world.run('status', '--wait-for=healthy', '--timeout=0s');
    expect(waited).toMatchObject({ code: 1, out: expect.stringMatching(/unprotected(.*\n)*.* late /) as string });
    expect(waited.err).toMatch(/no node has seen webhook hook-0 refuse.*kubectl chain install.*\[CLI_WAIT_TIMEOUT\]/);
  });

  test('is no problem before there are hooks, and status shows what is missing', async () => {
    expect(await json()).toMatchObject({ health: 'healthy', clusters: [{ protected: true, expectedHooks: [] }] });
    expect((await world.run('status')).err).toContain('cluster prod has no webhooks, so ');
  });
});

describe('P6 status of writes that the record hook could not store', () => {
  const warnings = async (): Promise<unknown> => (await json())['warnings'];
  const gap = (state: 'open' | 'closed', count: number | null, atMs = START_MS) => ({ gap: state, atMs, count });

  test('names the node, the number of missing records, and since when a gap is open', async () => {
    const append = (...entries: readonly SpoolEntry[]): void => {
      const head = made.chain.app.spoolHead('alpha', SPOOL);
      made.chain.run(spooled(head?.next ?? 0, head?.hash ?? '', entries, { keyId: keys.keyId }));
    };
    append(pod());
    expect(await json()).toMatchObject({ records: [{ node: 'alpha', records: 1, gaps: 0 }] });
    expect(JSON.stringify(await warnings())).not.toContain('gap');
    append(gap('open', 0));
    const since = new Date(START_MS).toISOString();
    expect(await warnings()).toContain(
      `the records of control plane writes have 1 gap at alpha: 0 writes are not in the log, and the last gap has been open since ${since}. For details: kubectl chain audit --actor=alpha`,
    );
    append(gap('closed', 7), pod(), gap('open', 0), gap('closed', 5));
    expect(await warnings()).toContain(
      'the records of control plane writes have 2 gaps at alpha: 12 writes are not in the log. For details: kubectl chain audit --actor=alpha',
    );
    expect(await json()).toMatchObject({
      records: [{ node: 'alpha', records: 2, gaps: 2, lost: 12, openSinceMs: null }],
    });
  });

  test('names a spool that currently accepts nothing, as its node reports', async () => {
    const says = (gapSinceMs: number | null): void => {
      const status = (said: NodeStatus): object => ({
        ...said,
        cluster: {
          name: 'prod',
          hook: '',
          observer: '',
          spool: { pending: 3, oldestMs: START_MS, gapSinceMs, lost: 2 },
        },
      });
      world.transport = new FakeTransport().add(endpoint, made.node, tampering('/v1/status', status));
    };
    says(null);
    expect(JSON.stringify(await warnings())).not.toContain('spool');
    says(START_MS);
    expect(await warnings()).toContain(
      `the spool of alpha (its queue of control plane writes for the log) has accepted nothing since ${new Date(START_MS).toISOString()}, so 2 writes are not recorded`,
    );
    expect((await world.run('status')).out).toMatch(/SPOOL.*\n.* 3 /);
  });
});
