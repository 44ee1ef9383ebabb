import type { Hash, OrgId } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { Finding, FindingFacts } from './types.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import { canonicalText } from '../../codec/index.ts';
import { domainHashHex } from '../../ledger/domain-hash.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';

/**
 * The part of a finding that a ratification accepts: the facts that at least `needed` organisations report. For a
 * number, it is the highest value that so many of them reach, so at least one honest observer counted as many.
 */
export function factsOf(finding: Finding, observers: ClusterRecord['observers'], needed: number): FindingFacts {
  const { id, cluster, kind, subject, episode } = finding;
  const reports = finding.reports.filter(({ org, holds }) => holds && observers.includes(org));
  const values = [...new Set(reports.map(({ value }) => value))].sort();
  const nth = <T>(sorted: readonly T[]): T | undefined => sorted[needed - 1];
  const isAgreed = (by: readonly OrgId[]): boolean => by.filter((org) => observers.includes(org)).length >= needed;
  return {
    id,
    cluster,
    kind,
    subject,
    episode,
    value: values.find((value) => reports.filter((report) => report.value === value).length >= needed) ?? '',
    objectCount: nth(reports.map(({ objectCount }) => objectCount).sort((a, b) => b - a)) ?? 0,
    throughVersion: nth(reports.map(({ throughVersion }) => throughVersion).sort(newestVersionFirst)) ?? '',
    objects: finding.objects.flatMap(({ by, ...object }, at) => {
      const content = finding.contents?.find((one) => one.object === at && isAgreed(one.by))?.content;
      return isAgreed(by) ? [{ ...object, ...(content && { content }) }] : [];
    }),
  };
}

/**
 * The value of `replaces` in a finding-ratify. An object's uid and version determine its content. With the content in
 * the hash, an observer could make a vote fail by attesting it late.
 */
export function factsHash(sha256: Sha256, facts: FindingFacts): Hash {
  const objects = facts.objects.map(({ content: _content, ...object }) => object);
  return domainHashHex(sha256, 'finding', canonicalText({ ...facts, objects }));
}
