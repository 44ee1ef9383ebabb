import { ChainError } from '../../errors/chain-error.ts';
import type { Exclusion } from '../exclusions/exclusion.ts';

/** The API server calls a webhook if all conditions of its entry are true. */
export interface MatchCondition {
  readonly name: string;
  readonly expression: string;
}

/** How an edition writes exclusions in CEL. */
export interface ConditionSyntax {
  /** True for exactly the writes of class `gate`. */
  readonly gate: (exclusions: readonly Exclusion[]) => readonly MatchCondition[];
  /** True for all writes of class `record`, and none of class `none`. The last condition can be extended with `||`. */
  readonly record: (exclusions: readonly Exclusion[], edition: number) => readonly MatchCondition[];
  /** One expression that is true if any of the exclusions covers the write. Their order does not change it. */
  readonly anyOf: (exclusions: readonly Exclusion[]) => string;
  /** Whether `anyOf` may have written this exclusion into the expression. */
  readonly mentions: (expression: string, exclusion: Exclusion) => boolean;
  /** The text of each write that `anyOf` has written into the expression for this user. */
  readonly writesOf: (expression: string, user: string) => readonly string[];
  /** Captures the names of users in an expression. */
  readonly userPattern: RegExp;
}

/** Such a name contains no quote, no wildcard and no separator of a table. */
export const isPlainName = (name: string): boolean => /^[A-Za-z0-9:._@/+-]*$/.test(name);

/** Names come from the list, from settings or from votes. A name that could change an expression is refused, not escaped. */
export function plainName(name: string): string {
  if (!isPlainName(name)) throw new ChainError('CHANGE_EXCLUSION_NAME', { name });
  return name;
}
