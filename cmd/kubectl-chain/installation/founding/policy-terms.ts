/** The policies of a genesis, measured against those that `init` writes. */
import { isDeepStrictEqual } from 'node:util';
import { plainText } from '../../../../src/text/sentence.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { holeLines } from '../../../../src/review/coverage/hole-lines.ts';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { votesText } from '../../../../src/review/configuration/policies/required-votes.ts';
import { freeWrites, governsAll } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { policyWeakenings, selectorText } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import { zoneNotes } from '../../../../src/review/configuration/policies/zone-notes.ts';
import type { Terms } from './exchange.ts';

type Named = Terms['policies'][number];

/** A policy that `init` cannot have written is shown as it is. */
export function policyText(terms: Terms, { name, spec }: Named): string {
  const parsed = parsePolicySpec(spec, terms.appVersion);
  const votes = votesText(parsed.require, terms.orgs);
  if (!governsAll(parsed, name)) return `differs from the policy that init writes: ${JSON.stringify(spec)}`;
  const { match } = standardSpec(name, terms.orgs);
  const added = parsed.match.filter((selector) => !match.some((one) => isDeepStrictEqual(one, selector)));
  return [`everything in ${name} requires ${votes}`, ...added.map(selectorText)].join('; so do ');
}

/** What passes without votes, or with fewer than `--govern` asks for. */
export function policyGaps(terms: Terms, { name, spec }: Named): readonly string[] {
  const parsed = parsePolicySpec(spec, terms.appVersion);
  const standard = standardSpec(name, terms.orgs);
  const isWhole = governsAll(parsed, name);
  const reference = isWhole ? standard : { ...standard, match: parsed.match, exclude: [] };
  return [
    ...(isWhole
      ? [
          `these writes need no votes: ${freeWrites(name)
            .map(({ title }) => title)
            .join('; ')}`,
        ]
      : [`nothing needs votes except: ${parsed.match.map(selectorText).join('; ')}`]),
    ...when(
      parsed.baseline !== undefined,
      'objects that exist when the policy is first enforced are adopted as the baseline without a review, and the first release may be rolled back to them',
    ),
    ...zoneNotes(terms.clusters, parsed).warnings,
    ...policyWeakenings(reference, parsed),
    ...when(
      !terms.clusters.some((one) => matchesAnyGlob(parsed.clusters, one.name)),
      'it applies to no cluster of this chain',
    ),
  ];
}

/** What one person can still do to the workloads that the policies cover together. */
export function holesOf({ clusters, policies: named, appVersion }: Terms): readonly string[] {
  const policies = named.map(({ name, spec }) => ({ name, spec: parsePolicySpec(spec, appVersion) }));
  return clusters.flatMap((cluster) => {
    const { warnings, notes } = holeLines({ cluster, policies });
    return [...warnings, ...notes].map((line) => `cluster ${cluster.name}: ${plainText(line)}`);
  });
}
