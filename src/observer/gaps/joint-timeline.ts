import type { CanaryState, CanaryTimeline, Transition } from '../../modules/gaps/types.ts';

/**
 * What the replicas of a company have proven together. They all send their canaries to one webhook, so the proof of any of them counts. A time is `unproven`
 * only once none of them can still prove it, so the result ends where that is open.
 */
export function jointTimeline(timelines: readonly CanaryTimeline[]): CanaryTimeline {
  const times = timelines.flatMap(({ transitions, throughMs }) => [...transitions.map(({ atMs }) => atMs), throughMs]);
  const transitions: Transition[] = [];
  for (const atMs of [...new Set([0, ...times])].sort((a, b) => a - b)) {
    const states = timelines.map((timeline) => stateAfter(timeline, atMs));
    const vouched = (['proven', 'closed'] as const).find((state) => states.includes(state));
    if (vouched === undefined && states.includes(undefined)) {
      // A proof that has just begun has no length yet, but it ends a gap.
      const isBeginning = timelines.some((one) => one.transitions.some((t) => t.atMs === atMs && t.state === 'proven'));
      if (isBeginning && transitions.at(-1)?.state !== 'proven') transitions.push({ atMs, state: 'proven' });
      return { transitions, throughMs: atMs };
    }
    const state = vouched ?? 'unproven';
    if (transitions.at(-1)?.state !== state) transitions.push({ atMs, state });
  }
  return { transitions, throughMs: 0 };
}

/** Undefined if the timeline does not reach beyond this time. */
function stateAfter({ transitions, throughMs }: CanaryTimeline, atMs: number): CanaryState | undefined {
  if (atMs >= throughMs) return undefined;
  return transitions.findLast((one) => one.atMs <= atMs)?.state ?? 'unproven';
}
