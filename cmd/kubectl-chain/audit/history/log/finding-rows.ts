import { isOpenFinding } from '../../../../../src/change/index.ts';
import { timeOf } from '../../../../../src/client/time-text.ts';
import type { Finding, FoundReason } from '../../../../../src/modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../../../../src/schema/limits.ts';
import { clusterNameOf, type Session } from '../../../core/chain/session.ts';
import { registeredClusters } from '../../../../../src/review/chain/state-documents.ts';
import { ageOf } from '../../../../../src/text/durations.ts';
import { withAllWrites } from '../../../../../src/review/ratification/all-writes.ts';
import { describeFinding, openFindings } from '../../../../../src/review/ratification/findings.ts';
import { bypassesIn, listedWrites, type Bypass, type FoundWrite } from '../approvals/bypasses.ts';
import type { Query } from '../audit-query.ts';
import { atMost, objectWords } from './change-words.ts';
import type { Layout } from './columns.ts';
import type { AuditRow, RowContext, VoteFacts } from './row.ts';
import type { Cells } from './wrapped-table.ts';
import { say, type Text } from '../../../../../src/text/sentence.ts';
import { findingCommand, isRatifiable } from '../../../../../src/client/sentences/findings.ts';

const OBJECTS_MAX = 5;

const WHAT_HAPPENED: Readonly<Record<FoundReason, string>> = {
  'no-record': 'written without a record',
  'other-content': 'changed without a record',
  'content-withheld': 'no node provides its content',
  unjustified: 'differs from its owner',
  deleted: 'deleted without a record',
  'failed-open': 'written while the webhook was down',
  unasked: 'written without the webhook',
  impersonated: 'written under a false name',
};

/** The open findings and the `newest` ones of the clusters in question, from the proven state; newest first. */
export async function findingsFor(session: Session, { chain }: Query, newest = Infinity): Promise<readonly Finding[]> {
  const only = chain?.cluster ?? (session.options.clusterName && (await clusterNameOf(session)));
  const findings = await openFindings(session.reader, only ? [only] : await registeredClusters(session.reader), newest);
  return findings.toSorted((a, b) => b.openedLeaf - a.openedLeaf);
}

const isAskedFor = (write: FoundWrite, query: Query): boolean =>
  query.coversTime(write.reportedMs) && query.coversObject({ ...write, subresource: '', digest: '' });

/** Each object of the query once for each finding. `cut`: the findings whose later writes could not be read. */
export async function bypassesFor(
  session: Session,
  findings: readonly Finding[],
  query: Query,
): Promise<{ readonly bypasses: readonly Bypass[]; readonly cut: readonly Finding[] }> {
  const [read, cut]: [Finding[], Finding[]] = [[], []];
  for (const finding of findings) {
    const whole = await withAllWrites(session, finding);
    read.push(whole ?? finding);
    if (whole === undefined) cut.push(finding);
  }
  return { bypasses: bypassesIn(read.map(listedWrites), (write) => isAskedFor(write, query)), cut };
}

/** A missing webhook names no object, and a long list is cut. Both may concern any object. */
export function isRelevant(finding: Finding, query: Query): boolean {
  const { objects, objectCount } = describeFinding(finding);
  const mayConcernAny = objects.length === 0 || objects.length >= FINDING_OBJECTS_MAX || objectCount > objects.length;
  return (
    (mayConcernAny && query.coversTime(finding.openedMs)) ||
    listedWrites(finding).writes.some((write) => isAskedFor(write, query))
  );
}

export async function bypassRow(context: RowContext, bypass: Bypass, facts: VoteFacts): Promise<AuditRow> {
  const { finding, last, sameAs } = bypass;
  const { group, resource, namespace, name, reason: found } = last;
  // Most histories have no such row, and need not load the code of reviews.
  const { change, ...diff } = await (await import('./bypass-content.ts')).bypassContent(context, bypass);
  return {
    finding: finding.id,
    found,
    time: timeOf(last.reportedMs),
    cluster: finding.cluster,
    group,
    resource,
    namespace,
    name,
    ...facts,
    change: [...change, WHAT_HAPPENED[found], ...(sameAs === undefined ? [] : [`(same as finding/${sameAs})`])],
    ...diff,
  };
}

export const FINDING_HEADERS = ['FINDING', 'AGE', 'OBJECTS', 'STATE', 'WHAT HAPPENED'];

/** `ratified` says in words who has accepted the finding. */
export function findingCells(finding: Finding, ratified: string, { nowMs, namesCluster }: Layout): Cells {
  const { id, cluster, state, openedMs, objects, detail } = finding;
  const states = { SEEN: 'open, not confirmed', CONFIRMED: 'open', REPAIRED: 'resolved' };
  return [
    [namesCluster ? `${id} in ${cluster}` : String(id)],
    [ageOf(timeOf(openedMs), nowMs)],
    objectsOf(finding),
    [state === 'RATIFIED' ? ratified : states[state]],
    finding.kind === 'unattributed' && objects.length > 0
      ? [...new Set(objects.map(({ reason }) => WHAT_HAPPENED[reason]))]
      : [detail],
  ];
}

function objectsOf(finding: Finding): readonly string[] {
  const { type, subject, objects, objectCount } = describeFinding(finding);
  const names = [...new Set(objects.map((object) => objectWords(object, null)))];
  const unlisted = Math.max(0, objectCount - objects.length);
  return names.length === 0 ? [`${type} ${subject}`] : atMost(OBJECTS_MAX, names, names.length + unlisted);
}

/** The table for programs lists the observers' reports, which have neither the number of a finding nor its objects. */
export const openFindingNotes = (findings: readonly Finding[]): readonly string[] =>
  findings
    .filter(isOpenFinding)
    .map((one) => `note: finding/${one.id} of cluster ${one.cluster} is open: ${objectsOf(one).join(', ')}`);

/** For the oldest open finding, because a later one may depend on it; empty if none is open. */
export function nextStep(findings: readonly Finding[], namesClusters: boolean): readonly Text[] {
  const open = findings.findLast(isOpenFinding);
  if (open === undefined) return [];
  const step = findingCommand(open, { namesOrgs: true, namesClusters });
  return [
    isRatifiable(open) ? say`To review finding/${open.id} and vote to keep it: ${step}` : say`For details: ${step}`,
  ];
}
