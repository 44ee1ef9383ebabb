/** What happens in a company whose auditor asks for reports afterwards. */
import * as fc from 'fast-check';

/** No team owns `tools` at first. */
export const NAMESPACES = ['pay', 'shop', 'tools'];
export const TEAMS = ['pay', 'shop'];

/** These make the control stricter, or have their votes. The oracle ignores them, so no colour may depend on them. */
export const IGNORED = [
  'change',
  'brake',
  'planned brake',
  'end of a planned brake',
  'frozen key',
  'thaw',
  'stricter policy',
  'policy on trial',
  'access',
  'exemption',
  'step-in',
  'team',
  'restart',
] as const;

/** These let changes pass without their votes, or could. */
export const DOUBTFUL = [
  'night',
  'night outside of namespaces',
  'open break-glass',
  'open break-glass for everything',
  'bypass',
  'bypass outside of namespaces',
  'bypass of an unnamed object',
  'removed gate',
  'late gate for another namespace',
  'warn mode',
  'deleted policy',
] as const;

const OTHERS = [
  'ratification',
  'closed break-glass',
  'accepted findings',
  'restored gate',
  'handover',
  'wait',
] as const;

export interface Act {
  readonly kind: (typeof IGNORED | typeof DOUBTFUL | typeof OTHERS)[number];
  readonly namespace: string;
  /** Who gets `tools` in a handover. */
  readonly team: string;
}

export interface Life {
  readonly acts: readonly Act[];
  /** The first period ends after so many acts, modulo their number, and the second one begins. */
  readonly boundary: number;
}

const act: fc.Arbitrary<Act> = fc.record({
  kind: fc.oneof(...[IGNORED, DOUBTFUL, OTHERS].map((kinds) => fc.constantFrom<Act['kind']>(...kinds))),
  namespace: fc.constantFrom(...NAMESPACES),
  team: fc.constantFrom(...TEAMS),
});

export const lives: fc.Arbitrary<Life> = fc.record({
  acts: fc.array(act, { minLength: 2, maxLength: 10, size: 'max' }),
  boundary: fc.nat(9),
});
