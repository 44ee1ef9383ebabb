import { appendFileSync, mkdirSync, opendirSync, readFileSync, rmSync, writeFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { APPROVALS_FOLDER, approvalFileOf, openApprovalFile } from '../../../src/client/approvals/approval-file.ts';
import type { Draft } from '../../../src/client/approvals/exporter.ts';
import { PERIOD, periodIn } from '../../../src/client/approvals/period.ts';
import { BUNDLE } from '../../../src/client/bundle.ts';
import { proofFile } from '../../../src/client/evidence.ts';
import { blocksIn } from '../../../src/client/log-range.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { periodOf } from '../audit/audit-filters.ts';
import type { Session } from '../chain/session.ts';
import { printOutcome } from '../output/outcome.ts';
import { writeFolder } from '../terminal/files.ts';

export interface PeriodOptions {
  readonly since?: string;
  readonly until?: string;
}

/** Exists until the export is complete. */
export const UNFINISHED_FOLDER = 'unfinished';
const NEWLINE = new Uint8Array([0x0a]);
const PRIVATE = { mode: 0o600 };
const progressEvery = 10_000;

/** Writes every leaf of a period, and the votes on its records. Drafts wait on the disk, so that memory does not grow with the period. Returns the flags with which to verify it. */
export async function exportPeriod(
  { terminal, reader, chain }: Session,
  options: PeriodOptions & { readonly out: string; readonly output?: string },
): Promise<string> {
  const { out } = options;
  const asked = periodOf(options, terminal.nowMs());
  const { timeMs: confirmedMs } = await reader.freshness();
  let head = await reader.head();
  if (head === undefined) throw new ChainError('CLI_USAGE', { problem: 'the chain has no block yet' });
  const untilMs = Math.min(asked.untilMs ?? Number.POSITIVE_INFINITY, Math.max(confirmedMs ?? 0, head.header.timeMs));
  // It begins with the end of the block before, which proves that nothing is missing at the start.
  const first = ((await reader.blockAt(head, (asked.sinceMs ?? 0) - 1))?.state.logSize ?? 1) - 1;
  const drafts = join(out, UNFINISHED_FOLDER);
  writeFolder(out, new Map([[PERIOD.log, new Uint8Array()]]));
  for (const folder of [out, drafts]) mkdirSync(join(folder, APPROVALS_FOLDER), { recursive: true });
  const exporter = reader.approvals();
  let [next, last, lastMs, records] = [first, first, -1, 0];
  let signed: Awaited<ReturnType<typeof reader.signedLog>>;
  for (;;) {
    for await (const block of blocksIn(reader.range(head, { from: next, to: head.state.logSize }))) {
      const lines = [...block.records, block].flatMap(({ bytes }) => [bytes, NEWLINE]);
      appendFileSync(join(out, PERIOD.log), Buffer.concat(lines));
      for (const record of block.records) {
        const name = approvalFileOf(record);
        // A state that is read now is later than every record below this head.
        if (name !== undefined && (next > first || !existsSync(join(drafts, name))))
          writeFileSync(join(drafts, name), JSON.stringify(await exporter.draft(record)), PRIVATE);
        records += 1;
        if (records % progressEvery === 0) terminal.stderr(`${records} records exported\n`);
      }
      [last, lastMs] = [block.index, block.block.timeMs];
      if (lastMs >= untilMs) break;
    }
    next = last + 1;
    signed = await reader.signedLog();
    // Only a later block, or signatures on exactly this log, prove that nothing is missing at the end.
    if (lastMs >= untilMs || signed.size === next) break;
    head = (await reader.head()) ?? head;
  }
  for await (const entry of opendirSync(join(drafts, APPROVALS_FOLDER))) {
    const name = `${APPROVALS_FOLDER}/${entry.name}`;
    const bytes = await exporter.file(JSON.parse(readFileSync(join(drafts, name), 'utf8')) as Draft, signed);
    openApprovalFile(name, bytes, signed);
    writeFileSync(join(out, name), bytes, PRIVATE);
  }
  const files = new Map<string, Uint8Array>([[BUNDLE.genesis, (await reader.genesis()).bytes], ...signed.handovers]);
  const ends = await exporter.leaves([first, last], signed);
  for (const [i, name] of [PERIOD.first, PERIOD.last].entries())
    files.set(name, proofFile({ ...ends[i] }, signed.checkpoint));
  const proven = periodIn(files, chain.genesisHash);
  writeFolder(out, files);
  rmSync(drafts, { recursive: true });
  const [since, until] = [proven.sinceMs, proven.untilMs].map((ms) => new Date(ms).toISOString());
  await printOutcome(terminal, options, `period/${since}/${until}`, `with ${records} records exported to ${out}`, {
    genesis: chain.genesisHash,
    since,
    until,
    records,
  });
  if ((asked.untilMs ?? 0) > proven.untilMs)
    terminal.stderr(`note: the period has not ended yet; the export reaches to ${until}\n`);
  const fromMs = Math.max(0, asked.sinceMs ?? 0);
  const toMs = Math.max(fromMs, Math.min(asked.untilMs ?? Infinity, proven.untilMs));
  return `--since ${new Date(fromMs).toISOString()} --until ${new Date(toMs).toISOString()}`;
}
