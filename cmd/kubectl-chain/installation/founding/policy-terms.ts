/** The policies of a genesis, measured against those that `init` writes. */
import { isDeepStrictEqual } from 'node:util';
import { plainText } from '../../../../src/text/sentence.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { holeLines } from '../../../../src/review/coverage/hole-lines.ts';
import { CLUSTER_WIDE, MUTATORS_TEXT } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { handover } from '../../../../src/review/configuration/policies/handover.ts';
import {
  clusterWideSpec,
  nearestStandard,
  standardSpec,
} from '../../../../src/review/configuration/policies/standard-spec.ts';
import { votesText } from '../../../../src/review/configuration/policies/required-votes.ts';
import { freeWrites, governsAll } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import {
  policyWeakenings,
  selectorText,
  uncovered,
} from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import { zoneNotes } from '../../../../src/review/configuration/policies/zone-notes.ts';
import type { Terms } from './exchange.ts';

type Named = Terms['policies'][number];

/** A policy that `init` cannot have written is shown as it is. */
export function policyText(terms: Terms, { name, spec }: Named): string {
  const parsed = parsePolicySpec(spec, terms.appVersion);
  const votes = votesText(parsed.require, terms.orgs);
  const match = nearestStandard(name, parsed, terms.orgs)?.match;
  if (match === undefined || uncovered(match, parsed.match).length > 0)
    return `differs from the policy that init writes: ${JSON.stringify(spec)}`;
  const added = parsed.match.filter((selector) => !match.some((one) => isDeepStrictEqual(one, selector)));
  const subject = governsAll(parsed, name) ? `everything in ${name} requires` : `${MUTATORS_TEXT} require`;
  return [`${subject} ${votes}`, ...added.map(selectorText)].join('; so do ');
}

/** What passes without votes, or with fewer than `--govern` asks for. */
export function policyGaps(terms: Terms, { name, spec }: Named): readonly string[] {
  const parsed = parsePolicySpec(spec, terms.appVersion);
  const standard = standardSpec(name, terms.orgs);
  const isWhole = governsAll(parsed, name);
  if (name === CLUSTER_WIDE && !isWhole)
    return [...zoneNotes(terms.clusters, parsed).warnings, ...policyWeakenings(clusterWideSpec(terms.orgs), parsed)];
  const others = new Map(terms.policies.map((one) => [one.name, parsePolicySpec(one.spec, terms.appVersion)]));
  const handed = isWhole ? handover(standard, parsed, others, terms.orgs) : undefined;
  const reference = handed?.before ?? { ...standard, match: parsed.match, exclude: [] };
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
    ...(handed?.weakenings ?? []),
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
