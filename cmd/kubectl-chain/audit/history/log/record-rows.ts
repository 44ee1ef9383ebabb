import type { VerifiedBody } from '../../../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../../../src/client/answer.ts';
import { configNaming, configTitle } from '../../../../../src/client/config-title.ts';
import { someOf } from '../../../../../src/codec/english.ts';
import { mapConcurrently } from '../../../../../src/review/chain/concurrency.ts';
import { diffOrReason, fetchBody } from '../../../../../src/review/records/bodies.ts';
import { referenceText, type RecordJson } from '../../../../../src/review/records/record.ts';
import { orUndefined } from '../../../../../src/errors/or-undefined.ts';
import type { Sources } from '../audit-search.ts';
import { changeWords, hasValues, objectWords } from './change-words.ts';
import type { LogRow, RowContext } from './row.ts';
import { shortUser } from '../../../../../src/governance/accounts.ts';

/** Requests that start together share the question for the node's certificate. */
const BODIES_AT_ONCE = 50;

const isChange = ({ digests }: RecordJson): boolean => digests !== null;

/** One row for each line. */
export async function recordRows(
  context: RowContext,
  lines: readonly RecordJson[],
  sources: Sources,
): Promise<readonly LogRow[]> {
  const recordAt = ({ index }: RecordJson) => sources.records.get(index) as VerifiedRecord;
  await sources.proposals.load(
    lines.flatMap(({ decision, type, proposal, grant }) =>
      decision === 'ADMITTED' || type === 'proposal' ? [proposal ?? [], grant?.proposal ?? []].flat() : [],
    ),
  );
  const contents = await mapConcurrently(lines, BODIES_AT_ONCE, async (line) => {
    const { body, diff } = await contentOf(context, line, recordAt(line));
    const lost = line.persisted === false ? ['(never stored)'] : [];
    return { line, diff, change: isChange(line) ? [...changeWords(line, body), ...lost] : [eventWords(line, sources)] };
  });
  const rows: LogRow[] = [];
  for (const { line, diff, change } of contents) {
    const { time, cluster, actor, reason, decision } = line;
    const { payload } = recordAt(line).transaction;
    const approval = isChange(line)
      ? await context.approvals.ofChange(recordAt(line), line)
      : { approvedBy: ['DONE', 'RECORDED'].includes(decision) ? '' : decision.toLowerCase(), reason };
    rows.push({
      index: referenceText(line),
      time,
      by: 'node' in payload ? shortUser(actor) : context.approvals.person(`${payload.org}/${payload.member}`),
      cluster,
      object:
        !isChange(line) && line.proposal !== null ? `proposal/${line.proposal}` : objectWords(line, context.namespace),
      change,
      diff,
      ...approval,
    });
  }
  return rows;
}

async function contentOf(
  context: RowContext,
  line: RecordJson,
  { leaf, transaction: { payload } }: VerifiedRecord,
): Promise<{ readonly body?: VerifiedBody | undefined; readonly diff: readonly string[] }> {
  const { session, withDiffs } = context;
  if (payload.kind !== 'mutation' || !(withDiffs || hasValues(line))) return { diff: [] };
  const identity = await context.identity();
  if (identity === undefined) return { diff: [] };
  if (!withDiffs) return { body: await fetchBody(session, identity, payload.attestation).catch(orUndefined), diff: [] };
  const { body, diff, missing } = await diffOrReason(
    session,
    identity,
    payload.attestation,
    line.proposal,
    leaf.height,
  );
  if (diff !== null) return { body, diff };
  const fields = line.operation === 'UPDATE' ? line.paths.map((path) => `~ ${path}`) : [];
  return { diff: [...fields, `(no diff: ${missing?.text})`] };
}

/** A record that changes no object of a cluster, such as a ballot. */
function eventWords({ type, operation, proposal: id, passkey }: RecordJson, { proposals }: Sources): string {
  const proposal = type === 'proposal' && id !== null ? proposals.get(id) : undefined;
  if (proposal === undefined) return `${operation.toLowerCase()}${passkey ? ' [passkey]' : ''}`;
  const { title, config, changeCount, electors } = proposal;
  const first = config[0] === undefined ? title : configTitle(config[0], configNaming(electors, config));
  return `propose ${someOf([first], 1, changeCount + config.length)}`;
}
