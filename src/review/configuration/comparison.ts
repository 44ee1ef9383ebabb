import { nativeBackend } from '../../crypto/index.ts';
import { versionHash } from '../../ledger/version-hash.ts';
import type { Hash } from '../../types/brand.ts';
import { when, yamlContext, yamlDiff, type PartialReview } from './change-review.ts';
import type { ReviewContext } from './review-context.ts';
import { configSubject } from '../../client/config-title.ts';
import type { ConfigChange } from '../../types/config-change.ts';

type Versioned = Parameters<typeof versionHash>[1];

/** A change that replaces one version of a document. */
type Replacing = Extract<ConfigChange, { readonly replaces: Hash | null }>;

/** Undefined stands for a document that does not exist. */
interface Comparison<T> {
  readonly inForce: T | undefined;
  readonly after: T | undefined;
  /** Only for a document whose version is not its usual hash. */
  readonly hash?: (document: T) => Hash;
  /** True if the chain accepts `replaces` although the document in force has another hash. */
  readonly isFollowed?: boolean;
  /** Versions that the document may have had. Only the one with the hash `replaces` is believed. */
  readonly candidates: () => AsyncIterable<T>;
  /** The document in the form for people. */
  readonly shown?: (document: T) => unknown;
  readonly effects?: (before: T | undefined) => Pick<PartialReview, 'weakenings' | 'warnings' | 'notes'>;
}

export const versionOf = (document: Versioned): Hash => versionHash(nativeBackend.sha256, document);

/** The difference to the version that a change replaces. That is the one in force, unless the review says otherwise. */
export async function compare<T>(
  context: ReviewContext,
  change: Replacing,
  comparison: Comparison<T>,
): Promise<PartialReview> {
  const [subject, { replaces }] = [configSubject(change), change];
  const { after, shown = (document) => document } = comparison;
  const { hash = (document) => versionOf(document as Versioned) } = comparison;
  const hashOf = (document: T | undefined): Hash | null => (document === undefined ? null : hash(document));
  const yaml = (document: T | undefined): unknown => (document === undefined ? undefined : shown(document));
  const against = (before: T | undefined, stale: readonly string[]): PartialReview => {
    context.steps.push({ change, before, after });
    const { weakenings = [], warnings = [], notes = [] } = comparison.effects?.(before) ?? {};
    const same = when(hashOf(before) === hashOf(after), 'this changes nothing');
    return {
      warnings: [...stale, ...warnings],
      weakenings,
      notes: [...same, ...notes],
      diff: yamlDiff(yaml(before), yaml(after)),
    };
  };
  const current = context.changed.has(subject) ? (context.changed.get(subject) as T | undefined) : comparison.inForce;
  context.changed.set(subject, after);
  if (hashOf(current) === replaces || comparison.isFollowed === true) return against(current, []);

  const replaced =
    replaces === null ? undefined : await findIn(comparison.candidates(), (one) => hash(one) === replaces);
  const isKnown = replaces === null || replaced !== undefined;
  if (context.isPending) {
    const base = isKnown ? 'the version that it was proposed for' : 'what is in force now';
    return against(isKnown ? replaced : current, [`${staleWarning(subject)}. The diff below compares it with ${base}`]);
  }
  if (isKnown) return against(replaced, []);
  const text = `the version of ${subject} that this was proposed for (${replaces}) was not found, so no difference can be shown`;
  return { unchecked: [{ kind: 'earlier-version', level: 'unchecked', text }], diff: yamlContext(yaml(after)) };
}

export const staleWarning = (subject: string): string =>
  `${subject} has changed since this was proposed, so the whole proposal will fail; propose it again`;

async function findIn<T>(all: AsyncIterable<T>, isMeant: (one: T) => boolean): Promise<T | undefined> {
  for await (const one of all) if (isMeant(one)) return one;
  return undefined;
}
