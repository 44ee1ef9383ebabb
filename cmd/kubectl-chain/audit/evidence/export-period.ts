import { appendFileSync, mkdirSync, opendirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  APPROVALS_FOLDER,
  approvalFileOf,
  openApprovalFile,
  type SignedLog,
} from '../../../../src/client/approvals/approval-file.ts';
import type { ApprovalExporter, Draft } from '../../../../src/client/approvals/exporter.ts';
import { OPTIONAL_ACCOUNT, PERIOD, periodIn } from '../../../../src/client/approvals/period.ts';
import { BUNDLE } from '../../../../src/client/bundle.ts';
import { statedRules } from '../../../../src/client/bundle-rules.ts';
import { proofFile, type Checkpointed } from '../../../../src/client/evidence.ts';
import { blocksIn, type LoggedBlock } from '../../../../src/client/log-range.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { CertifiedHead } from '../../../../src/ledger/index.ts';
import { notePeriod, periodOf } from '../history/period.ts';
import type { Session } from '../../core/chain/session.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { Report } from '../report/collect.ts';
import { Progress } from '../report/progress.ts';
import { ALL_CHANGES } from '../report/scope.ts';
import { RecordingSource } from '../report/source/recording-source.ts';
import { writeFolder } from '../../core/terminal/files.ts';
import { usageError } from '../../core/terminal/usage-error.ts';
import { ACCOUNT_SINCE_VERSION, SINCE_LAYOUT, type Layout } from './layout.ts';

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
  layout: Layout,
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
  await writeApprovals(exporter, signed, layout, out);
  const files = new Map<string, Uint8Array>([[BUNDLE.genesis, (await reader.genesis()).bytes], ...signed.handovers]);
  const ends = await exporter.leaves([first, last], signed);
  for (const [i, name] of [PERIOD.first, PERIOD.last].entries())
    files.set(name, proofFile({ ...ends[i] }, signed.checkpoint));
  const proven = periodIn(files, chain.genesisHash);
  const rules = statedRules(files);
  if (rules >= ACCOUNT_SINCE_VERSION) layout.prefer(SINCE_LAYOUT.account);
  if (layout.number < SINCE_LAYOUT.account) {
    renameSync(join(out, PERIOD.account), join(out, OPTIONAL_ACCOUNT));
    terminal.stderr(
      `note: send the hidden file ${OPTIONAL_ACCOUNT} too; release 0.3 ignores it, so use --layout 3 for that release\n`,
    );
  }
  writeFolder(out, files);
  rmSync(drafts, { recursive: true });
  const [since, until] = [proven.sinceMs, proven.untilMs].map(timeOf);
  await printOutcome(terminal, options, `period/${since}/${until}`, `with ${records} records exported to ${out}`, {
    genesis: chain.genesisHash,
    since,
    until,
    records,
    layout: layout.number,
    rules,
  });
  terminal.stderr(layout.note(rules));
  if ((asked.untilMs ?? 0) > proven.untilMs)
    terminal.stderr(`note: the period has not ended yet; the export ends at ${until}\n`);
  const fromMs = Math.max(0, asked.sinceMs ?? 0);
  const toMs = Math.max(fromMs, Math.min(asked.untilMs ?? Infinity, proven.untilMs));
  return `--since ${timeOf(fromMs)} --until ${timeOf(toMs)}`;
}

/** Completes the drafts. If one does not fit the layout, `out` is left empty for the next attempt. */
async function writeApprovals(exporter: ApprovalExporter, log: SignedLog, layout: Layout, out: string): Promise<void> {
  const drafts = join(out, UNFINISHED_FOLDER);
  try {
    for await (const entry of opendirSync(join(drafts, APPROVALS_FOLDER))) {
      const name = `${APPROVALS_FOLDER}/${entry.name}`;
      const draft = JSON.parse(readFileSync(join(drafts, name), 'utf8')) as Draft;
      const bytes = await exporter.file(draft, log);
      layout.addApproval(openApprovalFile(name, bytes, log), draft.proposal);
      writeFileSync(join(out, name), bytes, PRIVATE);
    }
  } catch (error) {
    if (isChainError(error, 'CLI_LAYOUT'))
      for (const name of [PERIOD.log, PERIOD.account, APPROVALS_FOLDER, UNFINISHED_FOLDER])
        rmSync(join(out, name), { recursive: true });
    throw error;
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
