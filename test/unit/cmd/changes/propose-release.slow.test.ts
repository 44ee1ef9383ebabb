import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, test } from 'vitest';
import { definitionsIn } from '../../../../cmd/kubectl-chain/core/prediction/helm-release.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { decodeDetails } from '../../../../src/modules/proposals/details.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport, type FakeNode } from '../../client/fake-node.ts';
import type { ChainOptions, TestChain } from '../../state-machine/test-chain.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin, type Ran, type World } from '../fake-terminal.ts';
import { emergencyGenesis, openBreakGlass } from '../../modules/emergency/acts.ts';
import { attested, deployment, newChain, updateRequest } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: { chain: TestChain; node: FakeNode };
let stored: Map<string, JsonObject>;

const named = (name: string, image: string): JsonObject => ({
  ...deployment(image),
  metadata: { name, namespace: 'prod-web', uid: `uid-${name}`, resourceVersion: '1' },
});

beforeEach(() => begin());

function begin(options: Parameters<typeof newChain>[0] = {}): void {
  world = newWorld();
  made = newChain(options);
  stored = new Map(
    ['web', 'api', 'job'].map((name) => [`/apis/apps/v1/namespaces/prod-web/deployments/${name}`, named(name, 'v1')]),
  );
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  world.kubectl = clusterOf(stored);
  canonicalisesForMembers(made);
}

/** Like kubectl: indented, one after the other. */
const propose = (release: readonly JsonObject[], person = 'bob of alpha', ...flags: string[]): Promise<Ran> => {
  world.stdin = release.map((object) => `${JSON.stringify(object, null, 4)}\n`).join('');
  return world.run('propose', 'change', '-f=-', '--yes', '--key', keyFile(world, person), ...flags);
};
/** The changes in the first proposal. */
const proposed = async (): Promise<readonly string[]> => {
  const body = await made.node.details(made.chain.proposal(1).details as Hash);
  return decodeDetails(body as Uint8Array).changes.map(({ operation, name }) => `${operation} ${name}`);
};
const titles = (id: number): number => made.chain.proposal(id).changeCount;

const spec = {
  clusters: ['*'],
  match: [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-*'] }],
  exclude: [{ users: ['admin'] }],
  require: { approvals: 2 },
  binding: 'result',
};
const APPROVED_RESULTS: ChainOptions = { policies: [{ name: 'production', spec }] as never };

test('a colleague can propose what the only one of the named approvers was refused', async () => {
  const require = { approvers: [{ members: ['alpha/ann'] }] };
  begin({ policies: [{ name: 'production', spec: { ...spec, require } }] });
  made.chain.review(attested(updateRequest('v1', 'v2', 'ann@alpha')).change);
  expect((await propose([deployment('v2')], 'ann of alpha')).err).toContain('if alpha/ann is the author');
  expect((await propose([deployment('v2')])).out).toBe('proposal/2 proposed\n');
  expect(made.chain.proposal(1).state).toBe('SUPERSEDED');
});

describe('where results are approved', () => {
  /** Admits another change of the object, with votes. */
  const fix = (): string => {
    const { chain } = made;
    const { change } = attested(updateRequest('v1', 'fixed', 'ann@delta'));
    const { proposal } = chain.review(change).result;
    chain.held(proposal ?? 0);
    for (const org of ['beta', 'gamma']) chain.vote(org, proposal ?? 0);
    return chain.review(change).result.decision;
  };

  test.each([
    ['open', 'SUPERSEDED OPEN'],
    ['approved', 'APPROVED REVOKED'],
  ])('a change in an %s proposal can be proposed again once another vote has outdated it', async (state, after) => {
    begin(APPROVED_RESULTS);
    const release = [deployment('v2')];
    expect((await propose(release, 'ann of alpha')).out).toBe('proposal/1 proposed\n');
    expect((await propose(release)).out).toBe('proposal/1 unchanged\n');
    made.chain.held(1);
    if (state === 'approved') for (const org of ['beta', 'gamma']) made.chain.vote(org, 1);
    expect(fix()).toBe('ADMITTED');
    if (state === 'open') {
      const voted = await world.run('vote', '1', '--approve', '--yes', '--key', keyFile(world, 'ann of beta'));
      expect([voted.code === 0, voted.err]).toEqual([false, expect.stringContaining('has changed since') as string]);
    }
    expect((await propose(release)).out).toBe('proposal/3 proposed\n');
    expect(made.chain.state(1)).toBe(after);
  });

  test('each object is read once', async () => {
    begin(APPROVED_RESULTS);
    const cluster = world.kubectl;
    const read: string[] = [];
    world.kubectl = (args, stdin) => {
      read.push(...args.filter((arg) => arg.endsWith('/deployments/web')));
      return cluster(args, stdin);
    };
    await propose([named('web', 'v2')]);
    expect(read).toHaveLength(1);
  });
});

describe('for a release, propose change', () => {
  test('skips changes that wait in another proposal, names it, and proposes the rest', async () => {
    expect((await propose([named('web', 'v2')], 'ann of alpha')).out).toBe('proposal/1 proposed\n');
    const { code, out, err } = await propose(['web', 'api', 'job'].map((name) => named(name, 'v2')));
    expect({ code, out }).toEqual({ code: 0, out: 'proposal/2 proposed\n' });
    expect(err).toContain(
      'proposal/1 already contains deployments/web, and is waiting for votes: kubectl chain approve 1\n',
    );
    expect([titles(1), titles(2)]).toEqual([1, 2]);
    expect(err).not.toContain('belongs to');
    expect(made.chain.proposal(1).state).toBe('OPEN');
  });

  test('skips changes that are approved and not applied yet, and shows the remaining time', async () => {
    await propose([named('web', 'v2')]);
    made.chain.held(1);
    for (const org of ['beta', 'gamma']) made.chain.vote(org, 1);
    const { out, err } = await propose([named('web', 'v2'), named('api', 'v2')]);
    expect(out).toBe('proposal/2 proposed\n');
    expect(err).toMatch(/proposal\/1 already contains deployments\/web, and is approved, valid for another \d+/);
  });

  test('names all other proposals if nothing is left, for people and for pipelines', async () => {
    await propose([named('web', 'v2')], 'ann of alpha');
    await propose([named('api', 'v2')]);
    const release = [named('web', 'v2'), named('api', 'v2'), named('job', 'v1')];
    const again = await propose(release);
    expect(again).toMatchObject({ code: 0, out: 'proposal/1 unchanged\nproposal/2 unchanged\n' });
    expect(again.err).toContain('deployments/job unchanged\n');
    expect((await propose(release, 'bob of alpha', '-o=jsonpath={.proposals[*]}')).out).toBe('1 2');
    expect(made.chain.app.proposal(3)).toBeUndefined();
    made.chain.held(1);
    made.chain.held(2);
    for (const org of ['beta', 'gamma']) made.chain.vote(org, 1);
    expect((await world.run('wait', '1', '2', '--for=approved', '--timeout=0s')).err).toContain('proposal/2');
    for (const org of ['beta', 'gamma']) made.chain.vote(org, 2);
    expect((await world.run('wait', '1', '2', '--for=approved')).out).toBe(
      'proposal/1 condition met\nproposal/2 condition met\n',
    );
  });

  test('replaces the refused changes of a service account, but not those of another person', async () => {
    const refusal = (name: string, user: string): void => {
      const request = updateRequest('v1', 'v2', user) as JsonObject;
      const objects = { object: named(name, 'v2'), oldObject: named(name, 'v1') };
      made.chain.review(attested({ ...request, name, ...objects }).change);
    };
    refusal('web', 'ci');
    refusal('api', 'ann@alpha');
    const { out, err } = await propose([named('web', 'v2'), named('api', 'v2')]);
    expect(out).toBe('proposal/3 proposed\n');
    expect(err).toContain('proposal/2 already contains deployments/api');
    expect([1, 2, 3].map((id) => made.chain.proposal(id).state)).toEqual(['SUPERSEDED', 'OPEN', 'OPEN']);
    expect(titles(3)).toBe(1);
  });

  test('warns that a change which waits in the proposal of another company is theirs to roll back', async () => {
    const objects = { object: named('web', 'v2'), oldObject: named('web', 'v1') };
    made.chain.review(attested({ ...(updateRequest('v1', 'v2', 'ann@beta') as JsonObject), ...objects }).change);
    expect((await propose([named('web', 'v2')])).err).toContain(
      'proposal/1 belongs to beta, so that company can roll it back without a vote, but alpha cannot',
    );
  });

  test('with -l contains only objects with these labels, and the deletions of `kubectl apply --prune`', async () => {
    const cluster = world.kubectl;
    const labelled = (name: string, app: string): JsonObject => {
      const object = named(name, 'v2');
      return { ...object, metadata: { ...(object['metadata'] as JsonObject), labels: { app } } };
    };
    world.kubectl = (args, stdin = '') => {
      const ran = cluster(args, stdin);
      if (!args.includes('--selector=app=shop')) return ran;
      const list = JSON.parse(stdin) as { items: { metadata: { name: string; labels: { app: string } } }[] };
      const items = list.items.filter(({ metadata }) => metadata.labels.app === 'shop');
      // The output of kubectl: a list of the applied objects, then each pruned object.
      const shown = [{ ...list, items }, named('api', 'v1')].map((one) => `${JSON.stringify(one, null, 4)}\n`);
      const names = items.map(({ metadata }) => `configmap/${metadata.name}\n`);
      return { ...ran, stdout: Buffer.from((args.includes('--prune') ? shown : names).join('')) };
    };
    const release = [labelled('job', 'other'), labelled('web', 'shop')];
    await propose(release, 'bob of alpha', '--prune', '-l=app=shop');
    expect(await proposed()).toEqual(['UPDATE web', 'DELETE api']);
    expect((await propose(release, 'bob of alpha', '-l=app=shop')).err).not.toContain('job');
  });

  test('shows the image of each change, also if there are many', async () => {
    const many = Array.from({ length: 21 }, (_, i) => named(`part-${i}`, 'v1'));
    const { err } = await propose(many);
    expect(err).toContain('\n+ deployment prod-web/part-7\n');
    expect(err.split('\n').filter((line) => line.endsWith('image: v1'))).toHaveLength(21);
    expect((await propose(many, 'bob of alpha', '--full')).err).toContain('and 16 more, and');
  });

  test('contains an object once, even if it is in two files', async () => {
    expect((await propose([named('web', 'v2'), named('web', 'v2')])).out).toBe('proposal/1 proposed\n');
    expect(titles(1)).toBe(1);
  });
});

test('a release may contain its own namespace, and a kind together with its objects', async () => {
  const place = { name: 'web', namespace: 'shop' };
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
  const widget = { apiVersion: 'acme.example/v1', kind: 'Widget', metadata: place, spec: { size: 1 } };
  const properties = { size: { type: 'integer' }, colour: { type: 'string', default: 'red' } };
  const schema = { openAPIV3Schema: { properties: { spec: { properties } } } };
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.acme.example' },
    spec: {
      group: 'acme.example',
      names: { plural: 'widgets', kind: 'Widget' },
      scope: 'Namespaced',
      versions: [{ name: 'v1', schema }],
    },
  };
  begin({
    policies: [
      { name: 'everything', spec: { clusters: ['*'], match: [{ operations: ['CREATE'] }], require: { approvals: 2 } } },
    ],
  });
  const sent: JsonObject[] = [];
  const cluster = world.kubectl;
  world.kubectl = (args, stdin) => {
    if (args.includes('--dry-run=server'))
      sent.push(...(JSON.parse(stdin ?? '') as { items: readonly JsonObject[] }).items);
    return cluster(args, stdin);
  };
  const { metadata: _metadata, ...web } = deployment('v1');
  const { out, err } = await propose([widget, { ...web, metadata: place }, definition, namespace]);
  expect(out, err).toBe('proposal/1 proposed\n');
  expect(err).toContain('colour: red');
  // The API server accepts no dry run in a namespace that does not exist.
  const elsewhere = { name: expect.stringMatching(/^web-[0-9a-f]{12}$/) as string, namespace: 'default' };
  // The widget is validated as the default in another definition.
  const check = { name: expect.stringMatching(/^checks\./) as string };
  expect(sent.map(({ metadata }) => metadata)).toEqual([elsewhere, definition.metadata, namespace.metadata, check]);
  const created = { ...(updateRequest('v1', 'v1') as JsonObject), operation: 'CREATE', oldObject: null };
  const review = attested({ ...created, namespace: 'shop', object: { ...web, metadata: place } });
  expect(made.chain.proposal(1).changes.map(({ digest }) => digest)).toContain(review.change.digest.diff);
  expect(titles(1)).toBe(4);
});

describe('apply', () => {
  /** The API server accepts an object only if the objects that it needs exist. */
  const apply = async (
    needs: Readonly<Record<string, string>>,
    ...flags: readonly string[]
  ): Promise<Ran & { readonly asked: readonly string[] }> => {
    const asked: string[] = [];
    const cluster = world.kubectl;
    world.kubectl = (args, stdin) => {
      if (!args.includes('create')) return cluster(args, stdin);
      const object = JSON.parse(stdin ?? '') as JsonObject;
      const name = (object['metadata'] as { name: string }).name;
      asked.push(name);
      const isRefused = needs[name] !== undefined && !stored.has(needs[name]);
      if (!isRefused) stored.set(name, object);
      return { code: isRefused ? 1 : 0, stdout: Buffer.alloc(0), stderr: isRefused ? `no ${needs[name]}` : '' };
    };
    const ran = await world.run('apply', '1', '--yes', ...flags, '--key', keyFile(world, 'bob of alpha'));
    return { ...ran, asked };
  };
  beforeEach(async () => {
    stored.clear();
    await propose(['web', 'api', 'job'].map((name) => named(name, 'v1')));
    made.chain.held(1);
    for (const org of ['beta', 'gamma']) made.chain.vote(org, 1);
  });

  test('tries objects again that needed a later one', async () => {
    const { code, asked, err } = await apply({ web: 'job' });
    expect([code, err]).toEqual([0, '']);
    expect(asked).toEqual(['web', 'api', 'job', 'web']);
  });

  test('answers in the requested format', async () => {
    const { code, out, err } = await apply({}, '-o=json');
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ kind: 'Outcome', name: 'proposal/1', outcome: 'applied', changes: 3 });
    expect(err.trimEnd().split('\n')).toHaveLength(3);
  });

  test('deletes only the approved object, and nothing in a dry run', async () => {
    stored.set('/apis/apps/v1/namespaces/prod-web/deployments/web', named('web', 'v1'));
    const key = ['--key', keyFile(world, 'bob of alpha')];
    const { out } = await world.run('propose', 'delete', 'deploy/web', '--yes', '-n=prod-web', ...key);
    const id = Number(/\d+/.exec(out)?.[0]);
    made.chain.held(id);
    for (const org of ['beta', 'gamma']) made.chain.vote(org, id);
    let body: string | undefined;
    world.kubectl = (_args, stdin) => {
      body = stdin;
      return { code: 0, stdout: Buffer.alloc(0), stderr: '' };
    };
    expect(await world.run('apply', String(id), '--yes', '--dry-run', ...key)).toMatchObject({ code: 0 });
    expect(JSON.parse(body ?? '')).toMatchObject({
      kind: 'DeleteOptions',
      preconditions: { uid: 'uid-web' },
      dryRun: ['All'],
    });
  });

  test('ends when nothing succeeds any more, and lists the rest', async () => {
    const { code, asked, err } = await apply({ web: 'quota' });
    expect(code).toBe(1);
    expect(err).toMatch(/^CREATE deployments.apps prod-web\/web not applied\nerror: kubectl create: no quota /);
    expect(asked).toEqual(['web', 'api', 'job', 'web']);
  });

  test('repeats an admitted change if the object is missing, and not if it exists', async () => {
    const create = (name: string): void => {
      const request = { ...(updateRequest('v1', 'v1') as JsonObject), operation: 'CREATE', oldObject: null };
      made.chain.review(attested({ ...request, name, object: named(name, 'v1') }).change);
    };
    for (const name of ['web', 'api']) create(name);
    expect(made.chain.proposal(1).reserved).toEqual([0, 1]);
    stored.set('/apis/apps/v1/namespaces/prod-web/deployments/api', named('api', 'v1'));
    const { code, asked } = await apply({});
    expect({ code, asked }).toEqual({ code: 0, asked: ['web', 'job'] });
    // Two approvals were used, and the third one was not in time.
    made.chain.advance(24 * 3_600_000).block();
    expect(made.chain.proposal(1)).toMatchObject({ unused: 'LAPSED', reserved: [] });
    expect(await world.run('wait', '1', '--for=expired')).toMatchObject({ code: 0 });
    for (const state of ['approved', 'executed'])
      expect(await world.run('wait', '1', `--for=${state}`)).toMatchObject({ code: 1 });
  });
});

describe('propose delete', () => {
  const remove = (...words: readonly string[]): Promise<Ran> =>
    world.run('propose', 'delete', ...words, '--yes', '-n=prod-web', '--key', keyFile(world, 'bob of alpha'));

  test.each([[['deploy/web', 'deploy/api']], [['deploy', 'web', 'api']]])(
    'for %j makes one proposal',
    async (words: readonly string[]) => {
      expect((await remove(...words)).out).toBe('proposal/1 proposed\n');
      expect(titles(1)).toBe(2);
    },
  );

  test('for objects in files skips missing ones', async () => {
    world.stdin = ['web', 'gone'].map((name) => `${JSON.stringify(named(name, 'v1'), null, 4)}\n`).join('');
    expect((await remove('-f=-')).out).toBe('proposal/1 proposed\n');
    expect(titles(1)).toBe(1);
  });

  test.each([[[]], [['deploy']], [['deploy/web', '-f=-']], [['deploy/web', 'api']]])(
    'for %j is an error',
    async (words: readonly string[]) => {
      expect(await remove(...words)).toMatchObject({ code: 1, err: expect.stringContaining('CLI_USAGE') as string });
    },
  );
});

describe('for a release that Helm will upgrade, propose change', () => {
  const secrets = '/api/v1/namespaces/prod-web/secrets?labelSelector=';
  const hook = (event: string): JsonObject => ({
    ...named('migrate', 'v1'),
    metadata: { name: 'migrate', namespace: 'prod-web', annotations: { 'helm.sh/hook': event } },
  });
  const helm = (release: readonly JsonObject[], ...flags: string[]): Promise<Ran> =>
    propose(release, 'bob of alpha', '--applied-by=helm/shop', '-n=prod-web', ...flags);
  /** The record of Helm for the last deployed release. */
  const store = (former: readonly JsonObject[]): void => {
    const manifest = former.map((object) => `${JSON.stringify(object, null, 4)}\n`).join('');
    const packed = gzipSync(JSON.stringify({ manifest })).toString('base64');
    const release = Buffer.from(packed).toString('base64');
    const items = [{ metadata: { labels: { version: '1' } }, data: { release } }];
    stored.set(`${secrets}${encodeURIComponent('owner=helm,name=shop,status=deployed')}`, { items });
  };
  test('includes the deletion of objects that are no longer in the release, unless they must be kept', async () => {
    store([named('web', 'v1'), named('api', 'v1'), named('job', 'v1')]);
    const kept = { name: 'job', namespace: 'prod-web', annotations: { 'helm.sh/resource-policy': 'keep' } };
    stored.set('/apis/apps/v1/namespaces/prod-web/deployments/job', { ...named('job', 'v1'), metadata: kept });
    expect((await helm([named('web', 'v2')])).out).toBe('proposal/1 proposed\n');
    expect(await proposed()).toEqual(['UPDATE web', 'DELETE api']);
  });

  test('of one object of a release, nothing else is to be deleted', async () => {
    begin(APPROVED_RESULTS);
    const ofHelm = (name: string): JsonObject => ({
      ...named(name, 'v1'),
      metadata: {
        ...(named(name, 'v1')['metadata'] as JsonObject),
        annotations: { 'meta.helm.sh/release-name': 'shop', 'meta.helm.sh/release-namespace': 'prod-web' },
      },
    });
    for (const name of ['web', 'api', 'job'])
      stored.set(`/apis/apps/v1/namespaces/prod-web/deployments/${name}`, ofHelm(name));
    store(['web', 'api', 'job'].map((name) => named(name, 'v1')));
    expect((await propose([named('web', 'v2')], 'bob of alpha', '-n=prod-web')).out).toBe('proposal/1 proposed\n');
    expect(await proposed()).toEqual(['UPDATE web']);
  });

  test('includes the new creation of an existing hook, but no hooks that an upgrade does not run', async () => {
    store([]);
    stored.set('/apis/apps/v1/namespaces/prod-web/deployments/migrate', hook('pre-upgrade'));
    const test = { ...hook('test'), metadata: { ...(hook('test')['metadata'] as JsonObject), name: 'test' } };
    await helm([hook('pre-install,pre-upgrade'), test]);
    expect(await proposed()).toEqual(['DELETE migrate', 'CREATE migrate']);
  });

  test('explains what it cannot predict without the record of the release, and reads it from a file', async () => {
    const cluster = world.kubectl;
    world.kubectl = (args, stdin) => {
      if (args.some((arg) => arg.startsWith(secrets)))
        return { code: 1, stdout: Buffer.alloc(0), stderr: 'Error from server (Forbidden): secrets is forbidden' };
      return cluster(args, args.includes('--filename=former.yaml') ? JSON.stringify(named('api', 'v1')) : stdin);
    };
    const { out, err } = await helm([named('web', 'v2')], '--dry-run');
    expect(out).toContain('for 1 change of');
    expect(err).toContain('with --previous. The cause: Error from server (Forbidden)');
    await helm([named('web', 'v2')], '--previous=former.yaml');
    expect(await proposed()).toEqual(['UPDATE web', 'DELETE api']);
  });

  describe('lists a step back only where a rollback leads elsewhere than to the old object', () => {
    const WEB = '/apis/apps/v1/namespaces/prod-web/deployments/web';
    const released = named('web', 'v1');
    const fixed = named('web', 'fix');
    const labelled = { ...fixed, metadata: { ...(fixed['metadata'] as JsonObject), labels: { debug: 'on' } } };

    test.each<[string, JsonObject, user: string | undefined, steps: number, isWarned: boolean]>([
      ['not for the object as Helm left it', released, undefined, 0, false],
      ["after an exempt controller's write", fixed, 'admin', 1, false],
      ['after an emergency write that it undoes', fixed, 'ann@alpha', 1, false],
      ['never one that keeps an unratified emergency write', labelled, 'ann@alpha', 0, true],
    ])('%s', async (_, object, user, steps, isWarned) => {
      begin(emergencyGenesis({ policies: [{ name: 'production', spec }] }));
      store([released]);
      stored.set(WEB, object);
      if (user !== undefined) {
        openBreakGlass(made.chain);
        const request = { ...(updateRequest('', '', user) as JsonObject), oldObject: released, object };
        expect(made.chain.review(attested(request).change).result.decision).toBe('ADMITTED');
      }
      const { err } = await helm([named('web', 'v2')]);
      const { grants } = made.chain.app.liveProposals().at(-1)!;
      expect([grants?.followUps?.length ?? 0, err.includes('nobody has ratified')], err).toEqual([steps, isWarned]);
    });
  });

  describe('with grants', () => {
    const check = (name: string): JsonObject => ({
      ...hook('test'),
      metadata: { ...(hook('test')['metadata'] as JsonObject), name },
    });
    const as = (person: string, ...words: string[]): Promise<Ran> =>
      world.run(...words, '--yes', '--key', keyFile(world, person));
    beforeEach(() => {
      begin({ policies: [{ name: 'production', spec }] });
      // The object has drifted from it, so the way back is a step of its own.
      store([named('web', 'v0')]);
    });

    test('adds tests and the way back to a manifest, which nobody approves unseen', async () => {
      const { err } = await helm([named('web', 'v2'), check('check')]);
      expect(made.chain.proposal(1).grants, err).toMatchObject({
        release: true,
        helm: { namespace: 'prod-web', name: 'shop', finishMs: 900_000 },
        followUps: [{ name: 'revert' }, { name: 'test' }],
      });
      const review = await as('ann of beta', 'approve', '1', '--dry-run');
      expect(review.err).toMatch(
        /check \(test\).*web \(rollback step\)\n[^\n]*image: v2 -> v0.*replicas: \(none\) -> 2/s,
      );
      const { followUps } = decodeDetails(
        (await made.node.details(made.chain.proposal(1).details as Hash)) as Uint8Array,
      );
      made.node.bodies.delete(followUps?.[1]?.bodyHash as Hash);
      expect((await as('ann of beta', 'approve', '1')).err).toContain('[CLI_BODY]');
    });

    test('keeps them for another vote', async () => {
      await helm([named('web', 'v2'), check('check')]);
      await as('bob of alpha', 'withdraw', '1');
      const { out, err } = await as('bob of alpha', 'propose', 'again', '1');
      expect(out, err).toBe('proposal/2 proposed\n');
      expect(made.chain.proposal(2).grants).toEqual(made.chain.proposal(1).grants);
    });

    test('warns of what does not fit, and prefers the way back', async () => {
      const { err } = await helm([named('web', 'v2'), ...Array.from({ length: 48 }, (_, i) => check(`check-${i}`))]);
      expect(err).toContain('warning: helm test may need another vote: the proposal has room for 47 tests');
      expect(made.chain.proposal(1).grants?.followUps).toMatchObject([{ name: 'revert' }]);
    });

    test('gives an uninstallation the Secrets, and no way back', async () => {
      await as('bob of alpha', 'propose', 'delete', '--applied-by=helm/shop', '-n=prod-web');
      const { grants } = made.chain.proposal(1);
      expect([grants?.helm?.name, grants?.release]).toEqual(['shop', undefined]);
    });
  });

  test('includes the namespace that Helm creates for a first release', async () => {
    begin({ policies: [{ name: 'all', spec: { clusters: ['*'], match: [{}], require: { approvals: 2 } } }] });
    stored.clear();
    await helm([named('web', 'v1')]);
    expect(await proposed()).toEqual(['CREATE prod-web', 'CREATE web']);
  });

  test('recognises the definitions of a folder `crds` by the comments of `helm template`', () => {
    const definition = (name: string): string =>
      `apiVersion: v1\nkind: CustomResourceDefinition\nmetadata:\n  name: ${name}`;
    const rendered = [
      '',
      `# Source: shop/crds/all.yaml\n${definition('a')}`,
      definition('b'),
      `# Source: shop/templates/c.yaml\n${definition('c')}`,
      '# Source: shop/charts/sub/crds/none.yaml\n',
    ];
    expect([...definitionsIn(rendered.join('\n---\n'))]).toEqual(['a', 'b']);
  });

  test.each(['release.yaml', '.'])(
    'leaves them as they are, also if -f names the file or its folder: %s',
    async (name) => {
      begin({ policies: [{ name: 'all', spec: { clusters: ['*'], match: [{}], require: { approvals: 2 } } }] });
      const metadata = { name: 'widgets.acme.example' };
      const definition = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata };
      const folder = join(world.home, 'rendered');
      mkdirSync(folder);
      writeFileSync(join(folder, 'release.yaml'), `# Source: shop/crds/all.yaml\n${JSON.stringify(definition)}\n`);
      const sent: JsonObject[] = [];
      const cluster = world.kubectl;
      world.kubectl = (args, stdin) => {
        if (args.includes('--dry-run=server'))
          sent.push(...(JSON.parse(stdin ?? '') as { items: readonly JsonObject[] }).items);
        return cluster(args, args[0] === 'patch' ? `${JSON.stringify(definition, null, 4)}\n` : stdin);
      };
      const by = ['--applied-by=helm/shop', '-n=prod-web', '--yes', '--key', keyFile(world, 'bob of alpha')];
      const { code, err } = await world.run('propose', 'change', `-f=${join(folder, name)}`, ...by);
      expect(code, err).toBe(0);
      expect(sent.filter(({ kind }) => kind === definition.kind)).toEqual([definition]);
    },
  );
});

describe('the changes of a release that no policy governs', () => {
  const OF_HELM = ['--applied-by=helm/web', '-n=prod-web'];
  const release = (image: string): readonly JsonObject[] => [
    named('web', 'v2'),
    { ...deployment(image), metadata: { name: 'agent', namespace: 'elsewhere' } },
  ];
  const stated = async (id: number) => {
    const body = await made.node.details(made.chain.proposal(id).details as Hash);
    return decodeDetails(body as Uint8Array).ungoverned?.changes.map(({ name }) => name);
  };

  test('are in its proposal, also in a repeated one, and the author is told when they differ from it', async () => {
    begin(APPROVED_RESULTS);
    await propose(release('v1'), 'bob of alpha', ...OF_HELM);
    expect([await proposed(), await stated(1)]).toEqual([['UPDATE web'], ['prod-web', 'agent']]);
    expect((await propose(release('v1'), 'bob of alpha', ...OF_HELM)).err).not.toContain('does not show');
    expect((await propose(release('v9'), 'bob of alpha', ...OF_HELM)).err).toContain(
      'proposal/1 does not show these ungoverned changes: deployments/agent',
    );
    for (const command of [['withdraw'], ['propose', 'again']])
      await world.run(...command, '1', '--yes', '--key', keyFile(world, 'bob of alpha'));
    expect(await stated(2)).toEqual(['prod-web', 'agent']);
  });

  const reviewOf = async (id: number): Promise<string> =>
    (await world.run('approve', `${id}`, '--dry-run', '--key', keyFile(world, 'bob of gamma'))).err;

  test('P1 are not taken on trust if a policy governs them', async () => {
    begin(APPROVED_RESULTS);
    await propose(release('v1'), 'bob of alpha', ...OF_HELM);
    expect(await reviewOf(1)).toContain('+ deployment elsewhere/agent');
    const spec = { clusters: ['*'], match: [{ namespaces: ['elsewhere'] }], require: { approvals: 2 } };
    decide(made.chain, [{ type: 'policy-put', name: 'elsewhere', spec, replaces: null }]);
    const text = await reviewOf(1);
    expect(text).toMatch(/^! unknown +deployment elsewhere\/agent:[^]*but a policy governs it/m);
    expect(text).not.toContain('+ deployment elsewhere/agent');
  });

  test('have their risks above a long reason', async () => {
    begin(APPROVED_RESULTS);
    await propose(release('v1'), 'bob of alpha', ...OF_HELM, `--reason=${'routine '.repeat(200)}end`);
    const text = await reviewOf(1);
    expect(text.slice(0, text.indexOf('\n! '))).not.toContain('routine');
    expect(text).toMatch(/^Reason: routine .*\n( {2}\| .*\n)+(?<=end\n)/m);
  });

  test('have their risks above an exemption that is approved with them', async () => {
    begin(APPROVED_RESULTS);
    made.chain.configure('alpha', [
      { type: 'exemption-put', policy: 'production', added: [{ users: ['robot'] }], removed: [] },
    ]);
    await propose(release('v1'), 'bob of alpha', ...OF_HELM);
    const { err } = await world.run('approve', '1', '2', '--dry-run', '--key', keyFile(world, 'bob of gamma'));
    expect(err).toMatch(/^proposal\/2 by[^]*\nproposal\/1 by[^]*Weakenings:[^]*note: proposal\/1, at the end/);
  });

  test('are not shown to other companies if they are only in the same files', async () => {
    begin(APPROVED_RESULTS);
    await propose(release('v1'));
    expect(await stated(1)).toBeUndefined();
  });
});
