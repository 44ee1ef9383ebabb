import { expect, test, vi } from 'vitest';
import { contextOf } from '../../../../src/review/context/context.ts';
import { OtherProposals } from '../../../../src/review/context/other-proposals.ts';
import { loadProposal } from '../../../../src/review/proposal/proposal.ts';
import { plainText } from '../../../../src/text/sentence.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { DAY_MS, draftOf, flags, policyOf, Scene } from './scene.ts';

const OLD = { mode: 'password', colour: 'red' };
const open = flags(OLD, { ...OLD, mode: 'anonymous' });

function withdrawn(scene = new Scene()): Scene {
  scene.chain.withdraw('alpha', scene.object(scene.propose([open])));
  return scene;
}

test.each<[string, (scene: Scene) => unknown]>([
  ['GOVERNANCE_WITHDRAWN', ({ chain }) => chain.withdraw('alpha', 1)],
  [
    'GOVERNANCE_APPROVAL_IMPOSSIBLE',
    (scene) => ['beta', 'gamma'].map((org) => scene.chain.vote(org, 1, { choice: 'abstain' })),
  ],
  ['GOVERNANCE_VOTING_OVER', ({ chain }) => chain.advance(10 * DAY_MS).block()],
  ['GOVERNANCE_OBJECT_CHANGED', (scene) => scene.apply(other(scene))],
])('another author and the voters see the objection to a proposal that ended with %s', async (code, end) => {
  const scene = new Scene();
  scene.object(scene.propose([open]));
  end(scene);
  expect(scene.chain.proposal(1).endCode).toBe(code);
  expect(await scene.kinds(draftOf(open))).toEqual(['earlier-objection 1']);
  const [remark] = await scene.context(scene.propose([open], 'beta'));
  expect(remark).toMatchObject({ kind: 'earlier-objection', level: 'warning', proposal: 1 });
  expect(plainText(remark?.text ?? '')).toMatch(/^delta\/ann .*"delta is against 1"$/);
});

/** An approved change of another field of the object. */
function other(scene: Scene): typeof open {
  const written = flags(OLD, { ...OLD, colour: 'blue' });
  scene.approve(scene.propose([written]));
  return written;
}

test.each([
  ['in a bundle', [flags(null, OLD, 'new'), open], ['earlier-objection 1']],
  ['on another old object', [flags({ mode: 'password' }, { mode: 'anonymous' })], ['earlier-objection 1']],
  ['with a trivial difference', [flags(OLD, { ...OLD, mode: 'anonymous ', x: '' })], ['similar-objection 1']],
  ['as a change of another field', [flags(OLD, { ...OLD, colour: 'blue' })], ['objection-to-object 1']],
  ['as a change of another object', [flags(OLD, { mode: 'anonymous' }, 'other')], []],
])('the review of a change that comes again %s', async (_how, written, kinds) => {
  const scene = withdrawn();
  expect(await scene.kinds(scene.propose(written))).toEqual(kinds);
});

test('the objection is shown if a refusal of the gate opens the second proposal', async () => {
  const scene = withdrawn();
  expect(await scene.kinds(scene.refuse(open))).toEqual(['earlier-objection 1']);
});

test('the objection to a proposal that is still open, or has left the state, is shown', async () => {
  const scene = new Scene('result', 60_000);
  scene.object(scene.propose([open]));
  const similar = draftOf(flags(OLD, { ...OLD, mode: 'none' }));
  expect(await scene.kinds(similar)).toEqual(['similar-objection 1', 'rival-excludes 1']);
  scene.chain.withdraw('alpha', 1);
  scene.chain.advance(DAY_MS).block();
  expect(scene.chain.app.proposal(1)).toBeUndefined();
  expect(await scene.kinds(similar)).toEqual(['similar-objection 1']);
  scene.chain.source.archive.clear();
  expect(await scene.kinds(similar)).toEqual(['objections-unchecked']);
});

test('a later approval settles an objection, but that of another field does not', async () => {
  const scene = withdrawn();
  scene.apply(other(scene));
  const blue = { ...OLD, colour: 'blue' };
  const [again, green] = [flags(blue, { ...blue, mode: 'anonymous' }), flags(blue, { ...OLD, colour: 'green' })];
  expect(await scene.kinds(draftOf(green))).toEqual([]);
  expect(await scene.kinds(draftOf(again))).toEqual(['earlier-objection 1']);
  scene.approve(scene.propose([again]));
  scene.apply(again);
  expect(await scene.kinds(draftOf(again))).toEqual([]);
});

test('an objection that its voter has taken back is not shown', async () => {
  const scene = new Scene();
  scene.chain.vote('delta', scene.object(scene.propose([open])), { choice: 'abstain', sequence: 2 });
  scene.chain.withdraw('alpha', 1);
  expect(await scene.kinds(draftOf(open))).toEqual([]);
});

test('the review says so if no node has the changes of an opposed proposal', async () => {
  const scene = withdrawn();
  scene.node.bodies.clear();
  expect(await scene.context(draftOf(open))).toMatchObject([{ kind: 'objections-unchecked', level: 'unchecked' }]);
});

test('the objection to a change of the configuration is shown, until a vote approves that change', async () => {
  const scene = new Scene();
  const put = (binding: string): ConfigChange => {
    const replaces = scene.chain.policies()[0]?.digest ?? null;
    return { type: 'policy-put', name: 'production', spec: policyOf(binding), replaces };
  };
  scene.chain.withdraw('alpha', scene.object(scene.configure(put('diff'))));
  expect(await scene.kinds({ config: [put('strict')] })).toEqual(['similar-objection 1']);
  const again = scene.configure(put('diff'));
  expect(await scene.kinds(again)).toEqual(['earlier-objection 1']);
  expect(scene.chain.proposal(scene.approve(again)).state).toBe('EXECUTED');
  expect(await scene.kinds({ config: [put('diff')] })).toEqual([]);
});

test('the approval of another edit of a policy does not settle the objection to a weakening', async () => {
  const scene = new Scene();
  const put = (binding: string, approvals: number): ConfigChange => {
    const replaces = scene.chain.policies()[0]?.digest ?? null;
    return { type: 'policy-put', name: 'production', spec: policyOf(binding, approvals), replaces };
  };
  scene.chain.withdraw('alpha', scene.object(scene.configure(put('result', 1))));
  scene.approve(scene.configure(put('diff', 2)));
  expect(await scene.context({ config: [put('diff', 1)] })).toMatchObject([{ proposal: 1, level: 'warning' }]);
  expect(await scene.context({ config: [put('strict', 2)] })).toMatchObject([{ proposal: 1, level: 'note' }]);
});

test('the approval of a harmless part of an opposed change does not bury the objection', async () => {
  const scene = new Scene();
  scene.chain.withdraw('alpha', scene.object(scene.propose([flags(OLD, { mode: 'anonymous', colour: 'pink' })])));
  scene.apply(other(scene));
  const blue = { ...OLD, colour: 'blue' };
  const reviewOf = (edit: Record<string, string>) => scene.context(draftOf(flags(blue, { ...blue, ...edit })));
  expect(await reviewOf({ mode: 'anonymous' })).toMatchObject([{ kind: 'similar-objection', level: 'warning' }]);
  expect(await reviewOf({ colour: 'green' })).toMatchObject([{ kind: 'similar-objection', level: 'note' }]);
});

test('one proposal with a malformed list of changes does not hide the objections to others', async () => {
  const scene = withdrawn();
  const body = { unknown: true } as never;
  scene.object(scene.propose([flags(null, OLD, 'malformed')], 'beta', { body }));
  expect(await scene.kinds(draftOf(open))).toEqual(['earlier-objection 1', 'objections-unchecked']);
});

test('the search reads no ended proposal that was approved by all who voted', async () => {
  const scene = new Scene();
  scene.apply(other(scene));
  const others = new OtherProposals(scene.sources.reader);
  expect((await others.since(0)).found).toHaveLength(1);
  expect(await others.contestedSince(0)).toEqual({ found: [], isComplete: true });
});

test.each([
  [1_000, []],
  [5_000, ['objections-unchecked']],
])(
  'among %i recent proposals with objections, the search reads about 1,000 and says if that is not all',
  async (id, kinds) => {
    const scene = new Scene();
    scene.chain.withdraw('alpha', scene.propose([open]));
    const loaded = await loadProposal(scene.sources.reader, 1);
    // A chain with so many proposals would take minutes to build, so each is a copy of the first.
    const others = new OtherProposals(scene.sources.reader);
    vi.spyOn(others, 'contestedIds').mockResolvedValue(Array.from({ length: id }, (_, i) => i + 1));
    const load = vi
      .spyOn(others, 'load')
      .mockImplementation(async (ids) => ids.map((one) => ({ ...loaded.proposal, id: one })));
    const remarks = await contextOf(
      scene.sources,
      { loaded: { ...loaded, proposal: { ...loaded.proposal, id } } },
      others,
    );
    expect(remarks.map(({ kind }) => kind)).toEqual(kinds);
    const read = load.mock.calls.flatMap(([ids]) => ids);
    expect(read.length).toBeGreaterThanOrEqual(1_000);
    expect(read.length).toBeLessThan(1_100);
  },
);
