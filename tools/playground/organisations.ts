import { HOOKS_MAX, VALIDATORS_MAX } from '../../src/schema/limits.ts';

/** The first organisations; the others have numbers. Their names are short, and their alphabetical order is the order of the validators. */
const NAMES = [
  ['alpha', 'alice'],
  ['beta', 'bob'],
  ['gamma', 'carol'],
  ['delta', 'dave'],
  ['epsilon', 'erin'],
  ['zeta', 'frank'],
  ['eta', 'grace'],
  ['theta', 'heidi'],
] as const;

export const PROFILES = ['witnessed', 'single'] as const;
export type Profile = (typeof PROFILES)[number];

export interface Organisation {
  readonly name: string;
  /** One person: a member of the chain and, under the same name, a user of the cluster. */
  readonly person: string;
}

/** A webhook and the organisations whose nodes serve it. */
export interface HookGroup {
  readonly name: string;
  readonly orgs: readonly string[];
}

/** A user of the cluster who belongs to no organisation. */
export const UNBOUND_USER = 'mallory';

/** The company of the README. Its `person` runs `init`. */
export const COMPANY = { name: 'acme', person: 'alice', colleagues: ['bob', 'carol'], governed: 'shop' } as const;

export function organisations(count: number): readonly Organisation[] {
  if (!Number.isInteger(count) || count < 1 || count > VALIDATORS_MAX) {
    throw new Error(`--orgs must be a whole number from 1 to ${VALIDATORS_MAX}`);
  }
  return Array.from({ length: count }, (_, i) => {
    const [name, person] = NAMES[i] ?? [`org-${i + 1}`, `user-${i + 1}`];
    return { name, person };
  });
}

/** The maximum number of validators that may lie or be stopped: n is at least 3f + 1. */
export function faultsTolerated(count: number): number {
  return Math.floor((count - 1) / 3);
}

/** Witnessed from four organisations on, as in production. */
export function profileDefault(count: number): Profile {
  return faultsTolerated(count) > 0 ? 'witnessed' : 'single';
}

/**
 * The webhooks: one group of all for `single`; f + 1 disjoint groups of about the same size for `witnessed`, at least two and at most eight.
 * @throws Error if there are too few organisations.
 */
export function hookGroups(orgs: readonly Organisation[], profile: Profile): readonly HookGroup[] {
  const names = orgs.map(({ name }) => name);
  if (profile === 'single') return [{ name: 'a', orgs: names }];
  if (names.length < 2) throw new Error('the profile witnessed needs at least two organisations');
  const groups = Math.min(HOOKS_MAX, Math.max(2, faultsTolerated(names.length) + 1));
  return Array.from({ length: groups }, (_, i) => ({
    name: String.fromCharCode('a'.charCodeAt(0) + i),
    orgs: names.slice(Math.floor((i * names.length) / groups), Math.floor(((i + 1) * names.length) / groups)),
  }));
}
