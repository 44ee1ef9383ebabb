import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { NearApprovals } from '../../../../src/node/near-approvals.ts';
import { encodeDetails, hashOfDetails } from '../../../../src/modules/proposals/details.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import { emergencyGenesis, openBreakGlass } from '../../modules/emergency/acts.ts';
import { findingBy, found } from '../../modules/findings/findings.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { persisted, sha256 } from '../../state-machine/test-chain.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';
import { attested, deployment, newChain, updateRequest, type Written } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
const PATH = '/apis/apps/v1/namespaces/prod-web/deployments';
cleanUp();

function web(image: string, labels: JsonObject = {}, version = 1, name = 'web'): JsonObject {
  const { metadata, ...object } = deployment(image, String(version));
  const labelled = Object.keys(labels).length === 0 ? {} : { labels };
  return { ...object, metadata: { ...(metadata as JsonObject), name, ...labelled } };
}

/** A chain whose policy approves results, the plugin, and the objects of its cluster. */
function shop(appVersion = APP_VERSION_NEWEST) {
  const made = newChain(emergencyGenesis({ appVersion, policies: [{ name: 'production', spec: SPEC }] }));
  const { chain, node } = made;
  const world = newWorld();
  const stored = new Map<string, JsonObject>();
  world.transport = new FakeTransport().add(endpoint, node);
  world.nowMs = () => chain.nowMs;
  world.kubectl = clusterOf(stored);
  pin(world, chain, [endpoint]);
  canonicalisesForMembers(made);

  /** Only in v1 is the status of a Deployment written through its subresource. */
  const kind = { group: 'apps', version: 'v1' };
  const written = (oldObject: JsonObject | null, object: JsonObject, user = 'ann@alpha'): Written => {
    const operation = oldObject === null ? 'CREATE' : 'UPDATE';
    const name = (object['metadata'] as JsonObject)['name'] as string;
    const one = attested(
      {
        ...(updateRequest('', '', user) as JsonObject),
        resource: { ...kind, resource: 'deployments' },
        kind: { ...kind, kind: 'Deployment' },
        name,
        operation,
        oldObject,
        object,
      },
      appVersion,
    );
    node.bodies.set(one.change.bodyHash, one.body);
    return one;
  };
  const propose = (old: JsonObject | null, object: JsonObject, terms?: Terms): number => {
    const { change } = written(old, object);
    const body = terms && { terms };
    const details = encodeDetails({ ...chain.details([change]), ...body });
    node.bodies.set(hashOfDetails(details, sha256), details);
    expect(chain.propose('alpha', [change], body && { body })).toBe('DONE OK');
    const id = chain.app.liveProposals().at(-1)?.id as number;
    chain.held(id);
    return id;
  };
  const approve = (id: number): void => ['beta', 'gamma'].forEach((org) => chain.vote(org, id));
  const store = (old: JsonObject | null, object: JsonObject, user?: string): void => {
    const { leaf, result } = chain.review(written(old, object, user).change);
    expect(result.decision).toBe('ADMITTED');
    for (const observer of ['beta', 'gamma']) chain.observe(observer, [persisted(leaf)]);
    stored.set(`${PATH}/web`, object);
  };
  const release = (old: JsonObject | null, object: JsonObject): void => {
    approve(propose(old, object));
    store(old, object);
  };
  const run = (...args: string[]) =>
    world.run(...args, '--key', keyFile(world, args[0] === 'propose' ? 'ann of alpha' : 'ann of beta'));
  const review = (id: number) => run('vote', String(id), '--approve', '--dry-run');
  return { kind, chain, node, world, stored, written, propose, approve, store, release, run, review };
}

describe('P1 a review', () => {
  test('shows only the difference if the old object is the approved one', async () => {
    const { release, propose, review } = shop();
    release(null, web('v1'));
    const { code, err } = await review(propose(web('v1'), web('v1', { team: 'shop' })));
    expect([code, err]).toEqual([0, expect.stringContaining('label team: (none) -> shop')]);
    expect(err).not.toMatch(/also approved|warning|image/);
  });

  test('shows what a false old object hides, and so does show', async () => {
    const { release, propose, review, run } = shop();
    release(null, web('v1'));
    const id = propose(web('evil', {}, 9), web('evil', { team: 'shop' }, 9));
    const shown = await run('show', `proposal/${id}`);
    for (const text of [(await review(id)).err, shown.out + shown.err]) {
      expect(text).toMatch(/^! runs .* new image evil \(a tag can move\)\n[^]*^~/m);
      expect(text).toMatch(/ also approved[^]*image(: v1 -> |\n +- v1\n +\+ )evil/);
      expect(text).toMatch(
        /warning: UPDATE deployments.apps prod-web\/web assumes an old object that does not match the result of record \d+/,
      );
    }
  });

  test('shows the whole result for an object that is older than the log', async () => {
    const { propose, review } = shop();
    const { err } = await review(propose(web('evil'), web('evil', { team: 'shop' })));
    expect(err).toMatch(/ also approved: the (whole resulting object|rest of the object)[^]*image: evil/);
    expect(err).toMatch(/^! runs .* new image evil [^]*risks may be missing/m);
  });

  test('shows all of a status that the change writes, because nobody checks the old one', async () => {
    const { release, propose, review, kind } = shop();
    Object.assign(kind, { version: 'v2' });
    const reporting = (status: JsonObject): JsonObject => ({ ...web('v1'), apiVersion: 'apps/v2', status });
    release(null, reporting({ paid: 'no' }));
    const { err } = await review(propose(reporting({ paid: 'fully' }), reporting({ paid: 'fully', note: 'thanks' })));
    expect(err).toMatch(/ also approved: the whole resulting status[^]*paid: fully/);
  });

  test('refuses to approve a draft whose old object a vote has replaced', async () => {
    const { release, propose, review } = shop();
    release(null, web('v1'));
    release(web('v1'), web('v2', {}, 2));
    const { code, err } = await review(propose(web('v1'), web('v1', { team: 'shop' })));
    expect([code, err]).toEqual([1, expect.stringContaining('the object has changed since')]);
  });
});

test('P9 show has the whole result of a stored proposal that binds no old object', async () => {
  const { release, propose, run } = shop(5);
  release(null, web('v1'));
  const { out, err } = await run('show', `proposal/${propose(web('evil', {}, 9), web('evil', { team: 'shop' }, 9))}`);
  expect(out).toMatch(/ also approved: the whole resulting object[^]*image: evil/);
  expect(err).toContain('only the proposer vouches for an old object');
});

describe('P1 a rollback that may never be stored', () => {
  function proposedAfterRollback() {
    const made = shop();
    const { chain, written, release, propose } = made;
    release(null, web('evil'));
    release(web('evil'), web('v2', {}, 2));
    expect(chain.review(written(null, web('evil')).change).result.decision).toBe('ADMITTED');
    return { ...made, id: propose(web('evil', {}, 9), web('evil', { team: 'shop' }, 9)) };
  }

  test.each([
    ['v2', 'REFUSED'],
    ['evil', 'ADMITTED'],
  ])(
    'is the base of a review, whose approval counts only on that object: an update from %s is %s',
    async (image, decision) => {
      const { chain, written, approve, review, id } = proposedAfterRollback();
      expect((await review(id)).err).not.toContain('also approved');
      approve(id);
      const { change } = written(web(image, {}, 9), web('evil', { team: 'shop' }, 9));
      expect(chain.review(change).result.decision).toBe(decision);
    },
  );
});

test('a review shows what others wrote without votes, before and after the proposal', async () => {
  const { release, store, propose, review } = shop();
  release(null, web('v1'));
  const labelled = web('v1', { by: 'operator' }, 2);
  store(web('v1'), labelled, 'admin');
  const id = propose(labelled, web('v2', { by: 'operator' }, 2));
  store(labelled, web('v1', { by: 'operator', fix: 'yes' }, 3), 'admin');
  const { code, err } = await review(id);
  expect([code, err]).toEqual([0, expect.stringMatching(/ also approved[^]*label by: \(none\) -> operator/)]);
  expect(err).toContain('/metadata/labels/fix); approving also allows that change to be undone');
});

test('verify lists what was kept beside an approved difference', async () => {
  const { release, store, propose, approve, run } = shop();
  release(null, web('v1'));
  approve(propose(web('v1'), web('v2')));
  store(web('v1'), web('v1', { by: 'operator' }, 2), 'admin');
  store(web('v1', { by: 'operator' }, 2), web('v2', { by: 'operator' }, 3));
  const { out } = await run('verify', 'deploy/web', '-n=prod-web', '-o=json');
  expect(JSON.parse(out)).toMatchObject({ outcome: 'MATCH', proposal: 2, unapproved: ['/metadata/labels/by'] });
});

describe('verify names the accepted state', () => {
  const verified = async ({ world }: ReturnType<typeof shop>): Promise<string> =>
    (await world.run('verify', 'deploy/web', '-n=prod-web', '--key', keyFile(world, 'ann of alpha'))).out;

  test('after a restart, whose review approves nothing else', async () => {
    const made = shop();
    made.release(null, web('v1'));
    const { template } = web('v1')['spec'] as { template: JsonObject };
    const labelled = (more: JsonObject): JsonObject => ({
      ...web('v1', {}, 2),
      spec: { replicas: 2, template: { ...template, metadata: { labels: { by: 'operator' }, ...more } } },
    });
    const old = labelled({});
    made.store(web('v1'), old, 'admin');
    const restarted = labelled({ annotations: { 'kubectl.kubernetes.io/restartedAt': '2025-10-09T10:00:00Z' } });
    const id = made.propose(old, restarted);
    expect((await made.review(id)).err).not.toContain('also approved');
    made.approve(id);
    made.store(old, restarted);
    expect(await verified(made)).toMatch(
      /restarted as approved by proposal\/2, otherwise not as approved by proposal\/1/,
    );
  });

  test('after a rollback to the reviewed old object', async () => {
    const made = shop();
    made.release(web('v1'), web('v2', {}, 2));
    made.store(web('v2', {}, 2), web('v1', {}, 3));
    expect(await verified(made)).toMatch(
      /MATCH.*as the review showed it before the change, rolled back from proposal\/1$/m,
    );
  });

  test('after kubectl rollout undo, which leaves the label of the release', async () => {
    const made = shop();
    const [old, released, undone] = [
      web('v1', { version: '1' }),
      web('v2', { version: '2' }, 2),
      web('v1', { version: '2' }, 3),
    ];
    made.release(null, old);
    made.release(old, released);
    made.store(released, undone);
    expect(await verified(made)).toMatch(
      /MATCH.*with its Pod template rolled back from proposal\/2; that proposal approved the rest \(\/metadata\/labels\/version\)$/m,
    );
    const { err } = await made.review(made.propose(undone, web('v3', { version: '3' }, 3)));
    expect(err).toContain('a rollback returns the object to its state after the rollback of proposal 2');
    expect(err).not.toContain('without votes');
    made.store(undone, web('v1', { version: '2', by: 'operator' }, 4), 'admin');
    expect(await verified(made)).toMatch(/others changed these fields without votes: \/metadata\/labels\/by$/m);
  });

  test('after a ratified bypass', async () => {
    const made = shop();
    const { chain, written } = made;
    made.release(null, web('v1'));
    const fixed = web('fix', {}, 7);
    made.stored.set(`${PATH}/web`, fixed);
    const content = { forms: [written(fixed, fixed).change.commitment.base as Hash], replicas: 2 };
    const objects = [found('web', { group: 'apps', resource: 'deployments', uid: 'uid-1', content })];
    const bypass = { finding: 'unattributed', subject: 'objects', objects, objectCount: 1 } as const;
    for (const org of ['beta', 'gamma']) expect(chain.verdict(findingBy(org, bypass))).toBe('DONE OK');
    expect(await verified(made)).toContain('DRIFT');
    expect((await made.run('propose', 'ratify', '1', '--yes')).out).toBe('proposal/2 proposed\n');
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, 2);
    expect(await verified(made)).toMatch(/MATCH.*as ratified by proposal\/2$/m);
  });

  test('after a ratified emergency write', async () => {
    const made = shop();
    made.release(null, web('v1'));
    openBreakGlass(made.chain);
    made.store(web('v1'), web('fix', {}, 2));
    expect(await verified(made)).toContain('without the votes');
    made.approve(2);
    expect(await verified(made)).toMatch(/MATCH.*as ratified by proposal\/2$/m);
  });
});

describe('P1 the author reads what the voters will', () => {
  const diffsIn = (text: string): string | undefined =>
    /^~ [^]*?(?=\n*^(?:warning|note|Apply)|$(?![^]))/m.exec(text)?.[0].trimEnd();

  test.each(['is older than the log', 'has changed without votes'])('of an object that %s', async (past) => {
    const { release, store, stored, world, run, review } = shop();
    const drifted = web('evil', {}, 2);
    if (past === 'has changed without votes') {
      release(null, web('v1'));
      store(web('v1'), drifted, 'admin');
    }
    stored.set(`${PATH}/web`, drifted);
    world.stdin = JSON.stringify(web('evil', { team: 'shop' }, 2));
    const { out, err } = await run('propose', 'change', '-f=-', '--yes', '-o=jsonpath={.proposal}');
    expect(err).toMatch(/ also approved[^]*evil/);
    expect(diffsIn(err)).toBe(diffsIn((await review(Number(out))).err));
  });
});

describe('propose change', () => {
  const proposed = async ({ world, run }: ReturnType<typeof shop>, ...items: JsonObject[]): Promise<object> => {
    world.stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const { out, err } = await run('propose', 'change', '-f=-', '--yes', '-o=json');
    return out === '' ? { err } : (JSON.parse(out) as object);
  };

  test('leaves out a drift repair only if whoever applies the proposal may make it', async () => {
    const made = shop();
    made.approve(made.propose(null, web('v1'), { applier: 'ann@alpha' }));
    made.store(null, web('v1'));
    made.store(web('v1'), web('drift'), 'admin');
    made.world.stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [web('v1'), web('v1', {}, 1, 'api')] });
    const changesFor = async (...flags: string[]): Promise<string> =>
      (await made.run('propose', 'change', '-f=-', '--dry-run', '-o=jsonpath={.changes}', ...flags)).out.trim();
    const counts = [await changesFor('--applier=ann@alpha'), await changesFor('--applier=ci'), await changesFor()];
    expect(counts).toEqual(['1', '2', '2']);
    expect(await proposed(made, web('v1'))).toMatchObject({ outcome: 'unchanged', proposals: [] });
  });

  test('keeps a rollback beside changes that need votes, because its time may be over by then', async () => {
    const made = shop();
    made.release(null, web('v1'));
    made.release(web('v1'), web('v2'));
    expect(await proposed(made, web('v1'))).toMatchObject({ proposals: [] });
    expect(await proposed(made, web('v1'), web('v1', {}, 1, 'api'))).toMatchObject({ changes: 2 });
  });

  test('names the proposal with the same difference, after a controller has written', async () => {
    const made = shop();
    made.release(null, web('v1'));
    const id = made.propose(web('v1'), web('v2'));
    made.store(web('v1'), web('v1', { by: 'operator' }), 'admin');
    expect(await proposed(made, web('v2', { by: 'operator' }))).toMatchObject({
      outcome: 'unchanged',
      proposals: [id],
    });
  });

  test('puts 500 updates into one proposal, and each can be used', async () => {
    const made = shop();
    const names = Array.from({ length: 500 }, (_, i) => `web-${i}`);
    made.stored.set(`${PATH}?limit=100`, { items: names.map((name) => web('v1', {}, 1, name)) });
    for (const name of names) made.stored.set(`${PATH}/${name}`, web('v1', {}, 1, name));
    expect(await proposed(made, ...names.map((name) => web('v2', {}, 1, name)))).toMatchObject({
      proposals: [1],
      changes: 500,
    });
    made.chain.held(1);
    made.approve(1);
    for (const name of ['web-0', 'web-125', 'web-499']) made.store(web('v1', {}, 1, name), web('v2', {}, 1, name));
  });
});

test('a refusal near an approval knows the paths that differ, without those that neither change touches', () => {
  const { chain, node, release, propose, approve, written } = shop();
  release(null, web('v1'));
  const near = new NearApprovals({
    reader: chain.app,
    details: ({ details }) => node.bodies.get(details as Hash),
    stored: (hash) => node.bodies.get(hash),
  });
  const { change, body } = written(web('v1', { by: 'operator' }), web('v2', { by: 'operator', at: 'noon' }));
  const id = propose(web('v1'), web('v2'));
  expect(near.of({ ...change, admissionUid: 'review' }, body)).toBeUndefined();
  approve(id);
  expect(near.of({ ...change, admissionUid: 'review' }, body)).toEqual({
    proposal: id,
    paths: ['/metadata/labels/at'],
  });
});
