import type { LeafIndex, OrgId } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type {
  Finding,
  FindingReport,
  FoundObject,
  FindingPayload,
  ListedContent,
  ListedObject,
  ListedSnapshot,
} from './types.ts';
import { isOpenFinding, isRepairable } from '../../change/index.ts';
import { canonicalText } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import {
  FINDING_EPISODES_OPEN_MAX,
  FINDING_OBJECTS_MAX,
  FINDINGS_OPEN_MAX,
  FINDINGS_UNCONFIRMED_MAX,
} from '../../schema/limits.ts';
import { observerNode, observersNeeded } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { findingKey, findingOfKey, openFindingsKey, type OpenFindings } from './state-keys.ts';
import { noteFound } from '../admission/results/ratification.ts';

/**
 * The report of one observer: it sees a change that avoided the log, sees more of it, or does not see it any more.
 * Reports of min(f+1, observers) organisations make a finding CONFIRMED, or REPAIRED; otherwise only a ratification
 * closes it (finding-ratify). Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_AN_OBSERVER, LEDGER_SEQUENCE,
 * LEDGER_FINDING_EPISODE, _CLOSED, LEDGER_FINDINGS_CAP.
 */
export function executeFinding(x: Execution, payload: FindingPayload, leaf: LeafIndex): Outcome {
  const { cluster, org } = observerNode(x.docs, x.validators, payload.cluster, payload.node);
  const { finding: kind, subject, episode } = payload;
  const key = findingOfKey(x.chain.sha256, cluster.name, kind, subject);
  const latest = x.docs.get(key);
  const next = (latest?.episode ?? 0) + 1;
  const open = openEpisodes(x, cluster.name, payload);
  const expected = expectedEpisode(x, open, next, payload);
  const title = `${kind} ${subject}`;
  if (episode !== expected) throw new ChainError('LEDGER_FINDING_EPISODE', { finding: title, episode, expected });
  const known = open.find((finding) => finding.episode === episode);
  if (!payload.holds && (known === undefined || !isRepairable(kind)))
    throw new ChainError('LEDGER_FINDING_CLOSED', { finding: title });
  const before = known ?? opened(x, cluster, payload, org, leaf);
  if (known === undefined) x.docs.put(key, { id: before.id, episode });
  const after = withCountedState(x, cluster, reported(x, before, payload, org, leaf));
  saveFinding(x, after);
  const confirmed = confirmedObjects(x, cluster, before);
  for (const object of confirmedObjects(x, cluster, after))
    if (!confirmed.some((other) => isSame(other, object)))
      noteFound(x, { ...object, cluster: cluster.name }, object, leaf);
  return done();
}

/** The writes around the gate that at least one honest observer has reported. */
function confirmedObjects(x: Execution, cluster: ClusterRecord, { kind, objects }: Finding): readonly FoundObject[] {
  const needed = observersNeeded(x.validators.length, cluster);
  const isConfirmed = (by: readonly OrgId[]): boolean =>
    by.filter((org) => cluster.observers.includes(org)).length >= needed;
  return kind === 'unattributed' ? objects.filter(({ by }) => isConfirmed(by)) : [];
}

/** The open findings of one kind and subject, oldest first. */
export function openEpisodes(
  x: Execution,
  cluster: string,
  of: Pick<FindingPayload, 'finding' | 'subject'>,
): readonly Finding[] {
  return openFindings(x, cluster)
    .open.flatMap((id) => x.docs.get(findingKey(cluster, id)) ?? [])
    .filter(({ kind, subject }) => kind === of.finding && subject === of.subject);
}

/** An object belongs to one open episode, so that observers who disagree about the end of an incident still confirm the same finding. */
function expectedEpisode(
  x: Execution,
  open: readonly Finding[],
  next: number,
  { episode, objects }: FindingPayload,
): number {
  const current = open.at(-1)?.episode ?? next;
  if (x.appVersion < SINCE_VERSION.separateFindings) return current;
  const uids = new Set(objects.map(({ uid }) => uid));
  const other = open.find((finding) => finding.episode !== episode && finding.objects.some(({ uid }) => uids.has(uid)));
  if (other !== undefined) return other.episode;
  const opensAnother = episode === next && objects.length > 0 && open.length < FINDING_EPISODES_OPEN_MAX;
  return opensAnother || open.some((finding) => finding.episode === episode) ? episode : current;
}

/** Ids are never used again. Throws LEDGER_FINDINGS_CAP. */
function opened(
  x: Execution,
  cluster: ClusterRecord,
  { finding: kind, subject, episode, detail }: FindingPayload,
  org: OrgId,
  leaf: LeafIndex,
): Finding {
  const { last, open } = openFindings(x, cluster.name);
  // Each organisation has its own limit for findings that nobody else reports. So a dishonest one can neither fill the
  // state nor prevent the reports of an honest one.
  const alone = open.filter((id) => {
    const other = x.docs.get(findingKey(cluster.name, id));
    return other?.state === 'SEEN' && other.reports[0]?.org === org && other.reports.length === 1;
  });
  if (alone.length >= FINDINGS_UNCONFIRMED_MAX)
    throw new ChainError('LEDGER_FINDINGS_CAP', { cluster: cluster.name, max: FINDINGS_UNCONFIRMED_MAX });
  if (open.length >= FINDINGS_OPEN_MAX)
    throw new ChainError('LEDGER_FINDINGS_CAP', { cluster: cluster.name, max: FINDINGS_OPEN_MAX });
  const id = last + 1;
  x.docs.put(openFindingsKey(cluster.name), { last: id, open: [...open, id] });
  return {
    v: 1, id, cluster: cluster.name, kind, subject, episode, state: 'SEEN', openedMs: x.timeMs, openedLeaf: leaf, confirmedMs: null, closedMs: null,
    detail, reports: [], objects: [], proposal: null,
  }; // prettier-ignore
}

/** Throws LEDGER_SEQUENCE. */
function reported(x: Execution, finding: Finding, payload: FindingPayload, org: OrgId, leaf: LeafIndex): Finding {
  const { sequence, holds, value, objectCount, throughVersion, coverage } = payload;
  const last = finding.reports.find((report) => report.org === org)?.sequence ?? 0;
  if (sequence <= last) throw new ChainError('LEDGER_SEQUENCE', { sequence, last });
  const report: FindingReport = { org, leaf, sequence, holds, value, objectCount, throughVersion, coverage };
  const reports = [...finding.reports.filter((other) => other.org !== org), report].sort((a, b) =>
    a.org < b.org ? -1 : 1,
  );
  const time = x.appVersion < SINCE_VERSION.separateFindings ? {} : { reportedMs: x.timeMs };
  return payload.objects.reduce<Finding>(
    (known, object) => withObject(known, { ...object, ...time }, org, FINDING_OBJECTS_MAX),
    { ...finding, reports },
  );
}

/** Notes that this organisation has named an object, unless `max` others are listed. */
export function withObject(finding: Finding, found: FoundObject, org: OrgId, max: number): Finding {
  const { content, snapshots: sides, ...object } = found;
  const known = finding.objects.findIndex((other) => isSame(other, object));
  const at = known < 0 ? finding.objects.length : known;
  const listed: ListedObject = finding.objects[at] ?? { ...object, by: [] };
  if (at >= max || listed.by.includes(org)) return finding;
  const objects = finding.objects.toSpliced(at, 1, namedBy(listed, org));
  let { contents, snapshots } = finding;
  if (content !== undefined) contents = attestedBy(contents, { object: at, content, by: [org] }, org);
  for (const side of ['before', 'after'] as const) {
    const body = sides?.[side];
    if (body !== undefined) snapshots = attestedBy(snapshots, { object: at, side, body, by: [org] }, org);
  }
  return { ...finding, objects, ...(contents && { contents }), ...(snapshots && { snapshots }) };
}

/** Adds the organisation to an equal statement, or else the statement to the list. */
function attestedBy<T extends ListedContent | ListedSnapshot>(
  list: readonly T[] | undefined,
  stated: T,
  org: OrgId,
): readonly T[] {
  const textOf = (one: ListedContent | ListedSnapshot): string => canonicalText({ ...one, by: [] });
  const known = list ?? [];
  const same = known.find((one) => one.object === stated.object && textOf(one) === textOf(stated));
  return same ? known.map((one) => (one === same ? namedBy(one, org) : one)) : [...known, stated];
}

function namedBy<T extends { readonly by: readonly OrgId[] }>(listed: T, org: OrgId): T {
  return { ...listed, by: [...listed.by, org].sort() };
}

function isSame(a: FoundObject, b: FoundObject): boolean {
  return (
    a.group === b.group &&
    a.resource === b.resource &&
    a.namespace === b.namespace &&
    a.name === b.name &&
    a.uid === b.uid &&
    a.resourceVersion === b.resourceVersion &&
    a.reason === b.reason
  );
}

/** Only organisations that are observers now count, whenever they signed. */
function withCountedState(x: Execution, cluster: ClusterRecord, finding: Finding): Finding {
  const needed = observersNeeded(x.validators.length, cluster);
  const reports = finding.reports.filter(({ org }) => cluster.observers.includes(org));
  const holding = reports.filter(({ holds }) => holds).length;
  if (holding >= needed && finding.state === 'SEEN') return { ...finding, state: 'CONFIRMED', confirmedMs: x.timeMs };
  // Fewer than `needed` organisations may all be dishonest: they can neither declare a repair nor prevent one.
  if (reports.length - holding >= needed && holding < needed)
    return { ...finding, state: 'REPAIRED', closedMs: x.timeMs };
  return finding;
}

export function openFindings(x: Pick<Execution, 'docs'>, cluster: string): OpenFindings {
  return x.docs.get(openFindingsKey(cluster)) ?? { last: 0, open: [] };
}

/** Stores the finding, and removes it from the list of open ones if it is closed. */
export function saveFinding(x: Execution, finding: Finding): void {
  x.docs.put(findingKey(finding.cluster, finding.id), finding);
  if (isOpenFinding(finding)) return;
  const { last, open } = openFindings(x, finding.cluster);
  x.docs.put(openFindingsKey(finding.cluster), { last, open: open.filter((id) => id !== finding.id) });
}
