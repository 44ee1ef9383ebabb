/** The API server removes a Pod without a grace period in two steps, and asks the gate before each. Here the chain and its observers act in between. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { PendingDecision } from '../../../../src/observer/persistence/persistence-tracker.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { Pod } from '../../modules/admission/grants/pod.ts';
import { NEEDS_VOTES } from '../../modules/admission/grants/shop.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { alone } from '../../state-machine/test-chain.ts';
import { FakeApi, observe } from './tracker.ts';

const EDITOR = 'mallory';
const RUNNING = { containers: [{ name: 'db' }], nodeName: 'one' };
const SCOPES = ['result', 'diff', 'strict'];
const FORCED = { gracePeriodSeconds: 0 };

beforeEach(() => void vi.useFakeTimers({ now: 1_800_000_000_000 }));
afterEach(() => void vi.useRealTimers());

/** An editor sends a deletion that was approved for somebody else. This returns when observers have seen the first step, which marks the Pod. */
async function halfDeleted(
  spec: JsonObject,
  options: JsonObject,
  { metadata = {}, binding = 'result', deletionGracePeriodSeconds = 0 } = {},
) {
  const pod = new Pod(alone({ policies: [{ name: 'production', spec: { ...SPEC, binding } }] }).ready());
  pod.voted(pod.creation(spec, metadata));
  const id = pod.approve(pod.deletion(options));
  const api = new FakeApi('pods', 'Pod');
  api.items = [pod.live];
  api.revision = '90';
  const pending: PendingDecision[] = [];
  const { said, stop } = observe(api, () => pending);
  onTestFinished(stop);
  await vi.advanceTimersByTimeAsync(5_000);

  const use = () => pod.chain.app.use(id, 0)!;
  const stored = async (type: string, resourceVersion: string): Promise<void> => {
    const marks = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds };
    pod.live = { ...pod.live, metadata: { ...(pod.live['metadata'] as JsonObject), ...marks, resourceVersion } };
    api.announce({ type, object: pod.live });
    await vi.advanceTimersByTimeAsync(2_000);
    for (const result of said.splice(0)) for (const org of ['beta', 'gamma']) pod.chain.observe(org, [result]);
  };
  const ask = (): string => {
    const answer = pod.ask(pod.deletion(options), EDITOR);
    const { attestation, body } = pod.attested(pod.deletion(options), EDITOR);
    const { attributes } = attestation;
    pending[0] = { decision: use().decision, attributes, body, isSeen: false, decidedMs: Date.now() };
    return answer;
  };
  expect(ask()).toBe('apply');
  await stored('MODIFIED', '91');
  return { pod, ask, remove: () => stored('DELETED', '92'), state: () => use().state };
}

test.each([
  ['a forced deletion', RUNNING, FORCED],
  ['the deletion of a collection, if the Pod has no Node', { ...RUNNING, nodeName: '' }, {}],
  [
    'the deletion of a collection, if the Pod has no grace period',
    { ...RUNNING, terminationGracePeriodSeconds: 0 },
    {},
  ],
])('an approval admits both steps of %s, and is then spent', async (_what, spec, options) => {
  const { ask, remove, state } = await halfDeleted(spec, options);
  expect(ask()).toBe('apply');
  await remove();
  expect(state()).toBe('EXECUTED');
});

test.each(SCOPES)(
  'the second step is admitted although a status report came in between (scope %s)',
  async (binding) => {
    const { pod, ask } = await halfDeleted(RUNNING, FORCED, { binding });
    const object = { ...pod.live, status: { phase: 'Running' } };
    expect(pod.ask({ operation: 'UPDATE', subresource: 'status', oldObject: pod.live, object }, 'admin')).toBe('free');
    expect(ask()).toBe('apply');
  },
);

test.each(SCOPES)('P1 the approval cannot delete the next Pod of that name (scope %s)', async (binding) => {
  const { pod } = await halfDeleted(RUNNING, FORCED, { binding });
  const next = pod.creation(RUNNING);
  expect(pod.ask(next, 'admin')).toBe('free');
  const answer = pod.ask({ operation: 'DELETE', oldObject: next.object!, options: FORCED }, EDITOR);
  expect(answer).toBe(NEEDS_VOTES);
});

test.each(['result', 'strict'])(
  'P1 the approval cannot delete a Pod that another vote has changed (scope %s)',
  async (binding) => {
    const { pod, ask } = await halfDeleted(RUNNING, FORCED, { binding });
    pod.voted(pod.update({ containers: [{ name: 'db', image: 'fixed' }] }));
    expect(ask()).toBe(NEEDS_VOTES);
  },
);

test.each([
  ['a finalizer holds the Pod', FORCED, { metadata: { finalizers: ['example.org/hold'] } }],
  ['the Pod gets its grace period', {}, { deletionGracePeriodSeconds: 30 }],
])('P1 the approval is spent at the mark if %s, because no second step follows', async (_what, options, more) => {
  const { state } = await halfDeleted(RUNNING, options, more);
  expect(state()).toBe('EXECUTED');
});
