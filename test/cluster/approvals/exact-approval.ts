import { beforeAll, describe, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import {
  createConfigMap,
  createNamespace,
  deleteConfigMap,
  getConfigMap,
  patchConfigMap,
  proposalOf,
  type ApiResult,
} from '../harness/objects.ts';
import { installMutatingWebhooks } from '../harness/mutating-webhook.ts';
import { twoApprovals } from '../harness/policies.ts';
import { ask, STRETCHES } from '../fixtures/stretches.ts';
import { world } from './shared-playground.ts';

const NS = 'prod-exact';
const STRICT_NS = 'vault-keys';
const OTHER_NS = 'prod-other';
/** All changes by alice need votes there; the preparations of the administrator do not. */
const exactNamespace = (id: string) => `exact-${id}`;

/** Sends the request, has two others approve the first refusal, and sends it again. Returns when the approval is spent: until then, a refusal of the same change names this proposal. */
async function withApproval(ask: () => Promise<ApiResult>): Promise<ApiResult> {
  const id = proposalOf(await ask());
  await world.committee.approve(id, ['bob', 'carol']);
  const answer = await ask();
  if (answer.status < 300) await world.committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');
  return answer;
}

function isRefused({ status, message }: ApiResult): boolean {
  return status === 403 && message.includes('denied the request');
}

describe('P1 exact approval', () => {
  beforeAll(async () => {
    const { playground, committee } = world;
    for (const name of [NS, STRICT_NS, OTHER_NS]) await createNamespace(playground, name);
    await committee.enforce('production', twoApprovals('prod-*'));
    await committee.enforce('vault', twoApprovals('vault-*', 'strict'));
    const { clusters, require, binding, deadlines } = twoApprovals('');
    const match = [{ namespaces: [exactNamespace('*')] }];
    await committee.enforce('exact', { clusters, match, exclude: [{ users: ['admin'] }], require, binding, deadlines });
  });

  describe('an approval cannot be extended', { timeout: 120_000 }, () => {
    // Each has its own namespace, and mostly waits for votes and observers.
    test.concurrent.for(STRETCHES)('by $what', async (stretch, { expect }) => {
      const { id: name, prepare = [], approved, stretched, same, unobserved } = stretch;
      const { playground, committee } = world;
      const ns = exactNamespace(name);
      await createNamespace(playground, ns, 'admin');
      for (const request of prepare) expect((await ask(playground, 'admin', ns, request)).status).toBeLessThan(300);

      const refused = await ask(playground, 'alice', ns, approved);
      expect(isRefused(refused)).toBe(true);
      const id = proposalOf(refused);
      await committee.approve(id, ['bob', 'carol']);
      for (const [how, request] of Object.entries(stretched)) {
        const answer = await ask(playground, 'alice', ns, request);
        expect([how, isRefused(answer), answer.message]).toEqual([
          how,
          true,
          expect.stringMatching(/needs 2 approvals/),
        ]);
        expect([how, proposalOf(answer)]).not.toEqual([how, id]);
      }

      const used = await ask(playground, 'alice', ns, same ?? approved);
      expect([used.status, used.message]).toEqual([expect.toSatisfy((status: number) => status < 300), '']);
      // Observers of two organisations report that exactly this was stored.
      const executed = await committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');
      if (unobserved !== true) expect(executed.changes[0]?.persistedBy?.length).toBeGreaterThanOrEqual(2);
    });

    test.concurrent('to a later object with the same name, by a DELETE', async ({ expect }) => {
      const { playground, committee } = world;
      const ns = exactNamespace('reborn');
      await createNamespace(playground, ns, 'admin');
      await createConfigMap(playground, 'admin', ns, 'x');
      const id = proposalOf(await deleteConfigMap(playground, 'alice', ns, 'x'));
      await committee.approve(id, ['bob', 'carol']);
      await deleteConfigMap(playground, 'admin', ns, 'x');
      await createConfigMap(playground, 'admin', ns, 'x');
      const refused = await deleteConfigMap(playground, 'alice', ns, 'x');
      expect(isRefused(refused)).toBe(true);
      expect(proposalOf(refused)).not.toBe(id);
      expect((await getConfigMap(playground, ns, 'x')).status).toBe(200);
    });

    test('by mutating webhooks: the vote covers the request after their changes', async ({ expect }) => {
      const { playground, committee } = world;
      const ns = exactNamespace('mutated');
      await createNamespace(playground, ns, 'admin');
      const webhooks = await installMutatingWebhooks(playground, ns, 'one');
      const create = () => createConfigMap(playground, 'alice', ns, 'x');
      const id = proposalOf(await create());
      await committee.approve(id, ['bob', 'carol']);

      webhooks.mark = 'two';
      const other = await create();
      expect(isRefused(other)).toBe(true);
      expect(proposalOf(other)).not.toBe(id);

      webhooks.mark = 'one';
      const created = await create();
      expect(created).toMatchObject({
        status: 201,
        object: { data: { key: 'value', first: 'seen', second: 'one' } },
      });
      await committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');

      // Without them the same request is a different change, too.
      await deleteConfigMap(playground, 'admin', ns, 'x');
      const again = proposalOf(await create());
      await committee.approve(again, ['bob', 'carol']);
      await webhooks.remove();
      const bare = await create();
      expect(isRefused(bare)).toBe(true);
      expect(proposalOf(bare)).not.toBe(again);
    });
  });

  // Each has its own objects.
  test.concurrent(
    'without a vote, a governed change is refused with the missing votes, and is not stored',
    async ({ expect }) => {
      const { playground } = world;
      const refused = await createConfigMap(playground, 'alice', NS, 'unvoted');
      expect(refused.status).toBe(403);
      expect(refused.message).toMatch(/needs 2 approvals/);
      expect(refused.message).toMatch(/kubectl chain approve \d+/);
      expect(refused.causes.map(({ reason }) => reason)).toEqual(
        expect.arrayContaining(['Proposal', 'Missing', 'Command']),
      );
      expect((await getConfigMap(playground, NS, 'unvoted')).status).toBe(404);
    },
  );

  test.concurrent('one approval of two is not enough', async ({ expect }) => {
    const { playground, committee } = world;
    const id = proposalOf(await createConfigMap(playground, 'alice', NS, 'half'));
    await committee.approve(id, ['bob'], 'OPEN');
    expect(isRefused(await createConfigMap(playground, 'alice', NS, 'half'))).toBe(true);
    expect((await getConfigMap(playground, NS, 'half')).status).toBe(404);
  });

  test.concurrent("the author's organisation does not count for its own change", async ({ expect }) => {
    const { playground, committee } = world;
    const id = proposalOf(await createConfigMap(playground, 'alice', NS, 'own'));
    const open = await committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
    await expect(committee.vote('alice', open)).rejects.toMatchObject({
      payload: { code: 'GOVERNANCE_BALLOT_EXCLUDED' },
    });
    await committee.approve(id, ['dave'], 'OPEN');
    expect(isRefused(await createConfigMap(playground, 'alice', NS, 'own'))).toBe(true);
  });

  test.concurrent('a change by a user without an organisation waits for an author', async ({ expect }) => {
    const { playground, committee } = world;
    const id = proposalOf(await createConfigMap(playground, 'mallory', NS, 'unclaimed'));
    const open = await committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
    for (const person of ['alice', 'bob', 'carol']) await committee.vote(person, open);
    expect((await committee.proposal(id)).state).toBe('OPEN');
    expect(isRefused(await createConfigMap(playground, 'mallory', NS, 'unclaimed'))).toBe(true);
    const claimed = await committee.submit<'claim'>('alice', { kind: 'claim', proposal: id, sequence: 1, claim: true });
    expect(claimed.decision).toBe('DONE');
    await committee.until(id, ({ state }) => state === 'APPROVED');
    expect((await createConfigMap(playground, 'mallory', NS, 'unclaimed')).status).toBe(201);
  });

  test.concurrent(
    'another value, label, annotation, key, name or namespace is a different change',
    async ({ expect }) => {
      const { playground, committee } = world;
      const approved = { data: { colour: 'blue' } };
      const id = proposalOf(await createConfigMap(playground, 'alice', NS, 'exact', approved));
      await committee.approve(id, ['bob', 'carol']);
      const others = [
        await createConfigMap(playground, 'alice', NS, 'exact', { data: { colour: 'red' } }),
        await createConfigMap(playground, 'alice', NS, 'exact', { data: { colour: 'blue', more: '' } }),
        await createConfigMap(playground, 'alice', NS, 'exact', { data: { Colour: 'blue' } }),
        await createConfigMap(playground, 'alice', NS, 'exact', { ...approved, labels: { team: 'shop' } }),
        await createConfigMap(playground, 'alice', NS, 'exact', { ...approved, annotations: { note: 'x' } }),
        await createConfigMap(playground, 'alice', NS, 'exact-2', approved),
        await createConfigMap(playground, 'alice', OTHER_NS, 'exact', approved),
      ];
      expect(others.map(({ status }) => status)).toEqual(others.map(() => 403));
      const ids = others.map(proposalOf);
      expect(ids).not.toContain(id);
      expect(new Set(ids).size).toBe(others.length);
      expect((await createConfigMap(playground, 'alice', NS, 'exact', approved)).status).toBe(201);
    },
  );

  test.concurrent('the same object from another tool or field manager is the same change', async ({ expect }) => {
    const { playground, committee } = world;
    const manifest = JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'tool', namespace: NS },
      data: { key: 'value' },
    });
    const id = proposalOf(await createConfigMap(playground, 'alice', NS, 'tool', { query: '?fieldManager=ci' }));
    const byKubectl = await playground.kubectl('alice', ['apply', '-f', '-'], { stdin: manifest });
    expect(byKubectl.code).toBe(1);
    expect(proposalIn(byKubectl.stderr)).toBe(id);
    await committee.approve(id, ['bob', 'carol']);
    const applied = await playground.kubectl('alice', ['apply', '-f', '-'], { stdin: manifest });
    expect(applied).toMatchObject({ code: 0, stdout: 'configmap/tool created\n' });
  });

  test.concurrent('a dry run is allowed with a warning, and uses nothing', async ({ expect }) => {
    const { playground, committee } = world;
    const dryRun = ['-n', NS, 'create', 'configmap', 'dry', '--from-literal=a=1', '--dry-run=server'];
    const shown = await playground.kubectl('alice', dryRun);
    expect(shown).toMatchObject({ code: 0 });
    expect(shown.stderr).toMatch(/Warning: .*needs 2 approvals/);
    const id = proposalOf(await createConfigMap(playground, 'alice', NS, 'dry', { data: { a: '1' } }));
    const { changes } = await committee.approve(id, ['bob', 'carol']);
    expect(changes.map(({ state }) => state)).toEqual(['READY']);
    expect(await playground.kubectl('alice', dryRun)).toMatchObject({ code: 0 });
    expect((await committee.proposal(id)).changes.map(({ state }) => state)).toEqual(['READY']);
    expect((await createConfigMap(playground, 'alice', NS, 'dry', { data: { a: '1' } })).status).toBe(201);
  });

  test.concurrent(
    'an approval is used once: after an approved delete, the same create needs a new vote',
    async ({ expect }) => {
      const { playground, committee } = world;
      const create = () => createConfigMap(playground, 'alice', NS, 'once');
      const first = proposalOf(await create());
      await committee.approve(first, ['bob', 'carol']);
      expect((await create()).status).toBe(201);
      await committee.until(first, ({ changes }) => changes[0]?.state === 'EXECUTED');

      const remove = () => deleteConfigMap(playground, 'alice', NS, 'once');
      expect(isRefused(await remove())).toBe(true);
      expect((await withApproval(remove)).status).toBe(200);

      const again = await create();
      expect(isRefused(again)).toBe(true);
      expect(proposalOf(again)).not.toBe(first);
      expect((await committee.proposal(proposalOf(again))).instance).toBe(2);
      expect((await getConfigMap(playground, NS, 'once')).status).toBe(404);
    },
  );

  test.concurrent(
    'the approval of an update is valid for the existing object, not for another with the same name',
    async ({ expect }) => {
      const { playground, committee } = world;
      const create = () => createConfigMap(playground, 'alice', NS, 'reborn');
      const update = () => patchConfigMap(playground, 'alice', NS, 'reborn', { key: 'changed' });
      expect((await withApproval(create)).status).toBe(201);
      const id = proposalOf(await update());
      await committee.approve(id, ['bob', 'carol']);

      expect((await withApproval(() => deleteConfigMap(playground, 'alice', NS, 'reborn'))).status).toBe(200);
      expect((await withApproval(create)).status).toBe(201);
      const refused = await update();
      expect(isRefused(refused)).toBe(true);
      expect(proposalOf(refused)).not.toBe(id);
    },
  );

  test.concurrent(
    'in diff binding, other fields may change; in strict binding, the base state is part of the approval',
    async ({ expect }) => {
      const { playground, committee } = world;
      for (const [namespace, expected] of [
        [NS, 200],
        [STRICT_NS, 403],
      ] as const) {
        const data = { one: '1', two: '2' };
        const created = await withApproval(() => createConfigMap(playground, 'alice', namespace, 'base', { data }));
        expect(created.status).toBe(201);
        const change = () => patchConfigMap(playground, 'alice', namespace, 'base', { one: 'changed' });
        const id = proposalOf(await change());
        await committee.approve(id, ['bob', 'carol']);
        const moved = await withApproval(() => patchConfigMap(playground, 'dave', namespace, 'base', { two: 'moved' }));
        expect(moved.status).toBe(200);
        expect((await change()).status).toBe(expected);
      }
    },
  );
});
