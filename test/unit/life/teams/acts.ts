/** What people try in a company with teams. Anybody tries anything, anywhere. */
import * as fc from 'fast-check';
import { FOUNDERS, PAY, SHOP } from '../../modules/committee/two-teams.ts';

export const PEOPLE = [...FOUNDERS, ...PAY, ...SHOP];
export const PIPELINE = 'ci';
const TEAMS = ['pay', 'shop'];
/** No team owns `tools` at first. */
const NAMESPACES = [...TEAMS, 'tools'];

const KINDS = [
  'change',
  'access',
  'exemption',
  'planned brake',
  'brake',
  'night',
  'team',
  'seat',
  'handover',
  'step-in',
  'leaver',
  'thaw',
  'removal',
  'wait',
] as const;

/** Each kind reads the fields that it needs. */
export interface Act {
  readonly kind: (typeof KINDS)[number];
  readonly by: string;
  /** They all try to approve. */
  readonly voters: readonly string[];
  readonly namespace: string;
  /** The team that it is about, or in whose name it is done. */
  readonly team: string;
  readonly isForTeam: boolean;
  readonly person: string;
}

const someOf = (people: readonly string[]) => fc.shuffledSubarray([...people], { minLength: 1 });

const act: fc.Arbitrary<Act> = fc.record({
  kind: fc.constantFrom(...KINDS, 'change', 'change', 'night', 'night'),
  by: fc.constantFrom(...PEOPLE, PIPELINE),
  voters: fc.oneof(...[FOUNDERS, FOUNDERS, PAY, SHOP, PEOPLE].map(someOf)),
  namespace: fc.constantFrom(...NAMESPACES),
  team: fc.constantFrom(...TEAMS),
  isForTeam: fc.boolean(),
  person: fc.constantFrom(...PEOPLE),
});

export const lives = fc.array(act, { maxLength: 50, size: 'max' });
