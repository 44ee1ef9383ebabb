import { appendFileSync, mkdirSync, opendirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { APPROVALS_FOLDER, approvalFileOf, type SignedLog } from '../../../../src/client/approvals/approval-file.ts';
import type { ApprovalExporter, Draft } from '../../../../src/client/approvals/exporter.ts';
import { PERIOD, periodIn } from '../../../../src/client/approvals/period.ts';
import { BUNDLE } from '../../../../src/client/bundle.ts';
import { LAYOUT, statedRules } from '../../../../src/client/bundle-rules.ts';
import { proofFile, type Checkpointed } from '../../../../src/client/evidence.ts';
import { blocksIn, type LoggedBlock } from '../../../../src/client/log-range.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import type { CertifiedHead } from '../../../../src/ledger/index.ts';
import { notePeriod, periodOf } from '../history/period.ts';
import type { Session } from '../../core/chain/session.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { Report } from '../report/collect.ts';
import { Progress } from '../report/progress.ts';
import { ALL_CHANGES } from '../report/scope.ts';
import { RecordingSource } from '../report/source/recording-source.ts';
import { writeFolder } from '../../core/terminal/files.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface PeriodOptions {
  readonly since?: string;
  readonly until?: string;
}

/** Exists until the export is complete. */
export const UNFINISHED_FOLDER = 'unfinished';
const NEWLINE = new Uint8Array([0x0a]);
const PRIVATE = { mode: 0o600 };

/** Writes every leaf of a period, the votes on its records, and what its account needs beside them. Drafts wait on the disk, so that memory does not grow with the period. Returns the flags with which to verify it. */
export async function exportPeriod(
  { terminal, reader, chain, freshness }: Session,
  options: PeriodOptions & { readonly out: string; readonly output?: string },
): Promise<string> {
  const { out } = options;
  const progress = new Progress(terminal);
  const asked = periodOf(options, terminal.nowMs());
  notePeriod(terminal, asked);
  const { timeMs: confirmedMs } = await freshness();
  const head = await reader.head();
  if (head === undefined) throw usageError('the chain has no block yet');
  const untilMs = Math.min(asked.untilMs ?? Number.POSITIVE_INFINITY, Math.max(confirmedMs ?? 0, head.header.timeMs));
  // It begins with the end of the block before, which proves that nothing is missing at the start.
  const before = await reader.blockAt(head, (asked.sinceMs ?? 0) - 1);
  const first = (before?.state.logSize ?? 1) - 1;
  const sinceMs = before === undefined || first === 0 ? 0 : before.header.timeMs + 1;
  const drafts = join(out, UNFINISHED_FOLDER);
  writeFolder(out, new Map([PERIOD.log, PERIOD.account].map((name) => [name, new Uint8Array()])));
  for (const folder of [out, drafts]) mkdirSync(join(folder, APPROVALS_FOLDER), { recursive: true });
  const exporter = reader.approvals();
  let [last, lastMs, records] = [first - 1, -1, 0];
  // Only a later block, or signatures on exactly this log, prove that nothing is missing at the end.
  const hasEnded = ({ size }: SignedLog): boolean => lastMs >= untilMs || size === last + 1;
  let signed: Checkpointed;
  do {
    const newest = (await reader.head()) ?? head;
    for await (const block of blocksIn(reader.range(newest, { from: last + 1, to: newest.state.logSize }))) {
      const lines = [...block.records, block].flatMap(({ bytes }) => [bytes, NEWLINE]);
      appendFileSync(join(out, PERIOD.log), Buffer.concat(lines));
      [last, lastMs, records] = [block.index, block.block.timeMs, records + block.records.length];
      progress.show('the log', last + 1 - first, newest.state.logSize - first);
      if (lastMs >= untilMs) break;
    }
    // States are read after the log, so that none is older than its end, and before the checkpoint, which must contain them.
    const end = (await reader.blockAt(newest, lastMs)) as CertifiedHead;
    const source = new RecordingSource(reader, end, join(out, PERIOD.log), first);
    try {
      await writeDrafts(exporter, source.blocks({ from: first, to: last + 1 }), drafts);
      const scope = { ...ALL_CHANGES, sinceMs, untilMs: lastMs, asOfMs: lastMs, head: end, usesLaterReports: true };
      signed = await Report.with(source, scope, progress, () => reader.signedLog());
      if (hasEnded(signed)) await writeFile(join(out, PERIOD.account), source.lines(signed));
    } finally {
      source.close();
    }
  } while (!hasEnded(signed));
  await writeApprovals(exporter, signed, out);
  const files = new Map<string, Uint8Array>([[BUNDLE.genesis, (await reader.genesis()).bytes], ...signed.handovers]);
  const ends = await exporter.leaves([first, last], signed);
  for (const [i, name] of [PERIOD.first, PERIOD.last].entries())
    files.set(name, proofFile({ ...ends[i] }, signed.checkpoint));
  const proven = periodIn(files, chain.genesisHash);
  writeFolder(out, files);
  rmSync(drafts, { recursive: true });
  const [since, until] = [proven.sinceMs, proven.untilMs].map(timeOf);
  await printOutcome(terminal, options, `period/${since}/${until}`, `with ${records} records exported to ${out}`, {
    genesis: chain.genesisHash,
    since,
    until,
    records,
    layout: LAYOUT,
    rules: statedRules(files),
  });
  if ((asked.untilMs ?? 0) > proven.untilMs)
    terminal.stderr(`note: the period has not ended yet; the export ends at ${until}\n`);
  const fromMs = Math.max(0, asked.sinceMs ?? 0);
  const toMs = Math.max(fromMs, Math.min(asked.untilMs ?? Infinity, proven.untilMs));
  return `--since ${timeOf(fromMs)} --until ${timeOf(toMs)}`;
}

/** Completes the drafts. */
async function writeApprovals(exporter: ApprovalExporter, log: SignedLog, out: string): Promise<void> {
  const drafts = join(out, UNFINISHED_FOLDER);
  for await (const entry of opendirSync(join(drafts, APPROVALS_FOLDER))) {
    const name = `${APPROVALS_FOLDER}/${entry.name}`;
    const draft = JSON.parse(readFileSync(join(drafts, name), 'utf8')) as Draft;
    writeFileSync(join(out, name), await exporter.file(draft, log), PRIVATE);
  }
}

async function writeDrafts(
  exporter: ApprovalExporter,
  blocks: AsyncIterable<LoggedBlock>,
  folder: string,
): Promise<void> {
  const written = new Set<string>();
  for await (const { records } of blocks)
    for (const record of records) {
      const name = approvalFileOf(record);
      if (name === undefined || written.has(name)) continue;
      written.add(name);
      writeFileSync(join(folder, name), JSON.stringify(await exporter.draft(record)), PRIVATE);
    }
}
