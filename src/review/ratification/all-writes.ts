import { KEY } from '../../execution/state-keys.ts';
import { withObject } from '../../modules/findings/finding.ts';
import type { Finding, FindingPayload } from '../../modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import { orgOfNode } from '../chain/replicas.ts';
import { readDocument } from '../chain/state-documents.ts';
import { recordPages } from '../records/history.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { ChainAccess } from '../sources.ts';

/** Each write costs two requests for its contents. */
const WRITES_MAX = 1_000;

/**
 * The state lists a finding's first writes; the observers' reports on the log name all. Undefined if there are too
 * many, or if a report is missing: the state has each observer's last sequence number, so a node cannot hide one.
 */
export async function withAllWrites(sources: ChainAccess, finding: Finding): Promise<Finding | undefined> {
  if (finding.objects.length < FINDING_OBJECTS_MAX) return finding;
  const reports = (await reportsOn(sources, finding).catch(orUndefined)) ?? [];
  const validators = (await readDocument(sources.reader, KEY.validators)) ?? [];
  let whole = finding;
  for (const { org, sequence } of finding.reports) {
    const own = reports.filter(
      ({ node }) => validators.some((one) => one.org === org) && orgOfNode(validators, node) === org,
    );
    if (new Set(own.map((report) => report.sequence)).size !== sequence) return undefined;
    const named = own.toReversed().flatMap(({ objects, reportedMs }) => objects.map((one) => ({ ...one, reportedMs })));
    for (const object of named) whole = withObject(whole, object, org, WRITES_MAX + 1);
  }
  return whole.objects.length > WRITES_MAX ? undefined : whole;
}

type TimedReport = FindingPayload & { readonly reportedMs: number };

/** Newest first. */
async function reportsOn({ reader }: ChainAccess, finding: Finding): Promise<readonly TimedReport[]> {
  const { cluster, kind, subject, episode, openedLeaf } = finding;
  const before = Math.max(...finding.reports.map(({ leaf }) => leaf)) + 1;
  const reports: TimedReport[] = [];
  for await (const { records } of recordPages(reader, { kind: 'finding', before: String(before) })) {
    const times = await reader.times(records);
    for (const { index, leaf, transaction } of records) {
      const { payload } = transaction;
      if (index < openedLeaf) return reports;
      if (index >= before || payload.kind !== 'finding' || payload.cluster !== cluster) continue;
      if (payload.finding === kind && payload.subject === subject && payload.episode === episode)
        reports.push({ ...payload, reportedMs: times.get(leaf.height) as number });
    }
  }
  return reports;
}
