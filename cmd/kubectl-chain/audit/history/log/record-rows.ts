import type { VerifiedBody } from '../../../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../../../src/client/answer.ts';
import { configNaming, configTitle } from '../../../../../src/client/config-title.ts';
import { someOf } from '../../../../../src/codec/english.ts';
import { mapConcurrently } from '../../../../../src/review/chain/concurrency.ts';
import { diffOrReason, fetchBody } from '../../../../../src/review/records/bodies.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import { orUndefined } from '../../../../../src/errors/or-undefined.ts';
import type { Sources } from '../audit-search.ts';
import { changeWords, hasValues, isChange } from './change-words.ts';
import type { AuditRow, RowContext } from './row.ts';

/** Requests that start together share the question for the node's certificate. */
const BODIES_AT_ONCE = 50;

interface Fetched {
  readonly body?: VerifiedBody | undefined;
  readonly diff?: readonly string[];
}

/** One row for each line. */
export async function recordRows(
  context: RowContext,
  lines: readonly RecordJson[],
  sources: Sources,
): Promise<readonly AuditRow[]> {
  const recordAt = ({ index }: RecordJson) => sources.records.get(index) as VerifiedRecord;
  await sources.votes.prepare(lines);
  const probes = new Map<string, Promise<Fetched>>();
  const fetched = await mapConcurrently(lines, BODIES_AT_ONCE, async (line): Promise<Fetched> => {
    const fetch = (): Promise<Fetched> => contentOf(context, line, recordAt(line));
    if (context.withDiffs) return fetch();
    if (line.type !== 'mutation' || !hasValues(line)) return {};
    if (line.proposal !== null || line.code !== 'OK') return fetch();
    // Nodes usually keep no values of ungoverned writes, so we ask for the rest only if the first of its kind has some.
    const kind = [line.cluster, line.namespace, line.resource, line.actor].join(' ');
    const probe = probes.get(kind);
    if (probe === undefined) return probes.getOrInsertComputed(kind, fetch);
    return (await probe).body === undefined ? {} : fetch();
  });
  const rows: AuditRow[] = [];
  for (const [i, line] of lines.entries()) {
    const { body, diff } = fetched[i] ?? {};
    const lost = line.persisted === false ? ['(never stored)'] : [];
    const change = isChange(line) ? [...changeWords(line, body), ...lost] : [eventWords(line, sources)];
    rows.push({ ...line, ...(await sources.votes.ofRecord(recordAt(line), line)), change, ...(diff && { diff }) });
  }
  return rows;
}

async function contentOf(
  { session, withDiffs, identity: openKey }: RowContext,
  line: RecordJson,
  { leaf, transaction: { payload } }: VerifiedRecord,
): Promise<Fetched> {
  if (payload.kind !== 'mutation') return {};
  const identity = await openKey();
  if (identity === undefined) return {};
  if (!withDiffs) return { body: await fetchBody(session, identity, payload.attestation).catch(orUndefined) };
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
