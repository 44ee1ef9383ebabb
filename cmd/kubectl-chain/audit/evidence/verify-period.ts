import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Subject } from '../../../../src/client/approvals/approval-file.ts';
import { checkLeaves, PERIOD, type Period } from '../../../../src/client/approvals/period.ts';
import { configTitle } from '../../../../src/client/config-title.ts';
import { blocksIn, type LoggedRecord, type RawLeaf } from '../../../../src/client/log-range.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { counted, someOf } from '../../../../src/codec/english.ts';
import { isWarned } from '../../../../src/governance/basis.ts';
import { actorOf } from '../../../../src/ledger/audit-index.ts';
import { subjectNameOf } from '../../../../src/ledger/index.ts';
import { notePeriod, periodOf } from '../history/period.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { jsonText } from '../../core/output/json.ts';
import { isTable, type OutputOptions } from '../../core/output/print.ts';
import { Report, type Summary } from '../report/collect.ts';
import { eventsIn, opposedBy, oppositionOf } from '../report/events.ts';
import { foundText } from '../report/observed/findings.ts';
import { headline, lineText } from '../report/headline.ts';
import { openZoneLimit } from '../report/gate/open-zones.ts';
import { Progress } from '../report/progress.ts';
import { ratificationText } from '../report/row.ts';
import { ALL_CHANGES, scopeUpTo } from '../report/scope.ts';
import { accountPath, ExportSource } from '../report/source/export-source.ts';
import { linesIn } from '../report/source/log-file.ts';
import { jsonLines, tableLines } from '../report/text-formats.ts';
import { verdictText } from '../report/verdict.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { approvalText } from './approval-text.ts';
import type { PeriodOptions } from './export-period.ts';
import { RecordCounts } from './record-counts.ts';
import type { Verification } from './verification.ts';
import { PeriodApprovals } from './verify-approvals.ts';
import { screen } from '../../../../src/text/terminal.ts';

type Options = PeriodOptions & OutputOptions & { readonly lines?: boolean; readonly rows?: boolean };

/** No release that knew these rules exported a period without its account. */
const ACCOUNT_SINCE_VERSION = 8;
const UNRESOLVED_NAMED_MAX = 3;
const NO_ACCOUNT = `without ${PERIOD.account}, the export does not show what is unresolved, exempt, retracted or weakened: ask for a new export`;

/** Prints the votes on each record, then the account of the period. */
export async function verifyPeriod(
  terminal: Terminal,
  folder: string,
  period: Period,
  options: Options,
): Promise<Verification> {
  const asked = periodOf(options, terminal.nowMs());
  notePeriod(terminal, asked);
  const sinceMs = Math.max(asked.sinceMs ?? 0, period.sinceMs);
  const untilMs = Math.min(asked.untilMs ?? Infinity, period.untilMs);
  const leaves = (): AsyncGenerator<readonly RawLeaf[]> => linesIn(join(folder, PERIOD.log), period.first.index);
  // Before anything is printed.
  await checkLeaves(period, leaves());
  const hasAccount = existsSync(accountPath(folder));
  const isText = isTable(options) && options.lines !== true && options.rows !== true;
  if (!hasAccount) return verifyWith(undefined);
  return ExportSource.with(folder, period, async (source) => {
    // As of the end of the period, because the sender has chosen how far the export reaches beyond it. But an outage is reported only afterwards.
    const last = sinceMs > untilMs ? undefined : await source.blockAt(untilMs);
    if (last === undefined) return verifyWith(undefined);
    const scope = { ...scopeUpTo(last), sinceMs, untilMs, asOfMs: untilMs, usesLaterReports: true };
    return Report.with(source, scope, new Progress(terminal), verifyWith);
  });

  async function verifyWith(report: Report | undefined): Promise<Verification> {
    const approvals = new PeriodApprovals(folder, period, hasAccount, report?.decisions);
    const { remarks, retries } = remarksOf(report);
    const counts = new RecordCounts(retries, report?.reads ?? new Set());
    for await (const { block, records } of blocksIn(leaves()))
      for (const record of records) {
        const approval = approvals.next(record, block);
        if (block.timeMs < sinceMs || block.timeMs > untilMs) continue;
        counts.add(record, approval);
        const texts = hasAccount ? [] : exceptionsIn(record, block.timeMs);
        if (approval === undefined && texts.length === 0) continue;
        const line = {
          record: record.index,
          time: timeOf(block.timeMs),
          what: titleOf(record),
          actor: actorOf(record.transaction.payload),
        };
        const notes = remarks.get(record.index) ?? [];
        const text = [...(approval === undefined ? [] : [approvalText(approval)]), ...texts, ...notes].join('; ');
        if (isText)
          await print([screen([`record/${line.record} ${line.time} ${line.what} by ${line.actor}: ${text}`])]);
        else if (options.lines === true && approval !== undefined)
          await print([`${jsonText({ ...line, approval, notes })}\n`]);
      }
    await approvals.checkAllUsed();
    if (report !== undefined)
      await print(options.rows === true ? jsonLines(report) : isText ? tableLines(report, true) : []);
    return verdict(counts, report);
  }

  async function print(lines: Iterable<string>): Promise<void> {
    for (const line of lines) {
      terminal.stdout(line);
      await terminal.drained?.();
    }
  }

  function verdict(counts: RecordCounts, report: Report | undefined): Verification {
    const account = report?.summary;
    const { from = 0, to = 0 } = account?.log ?? {};
    const retracted = report?.decisions.retractedAfter(untilMs).filter((index) => index >= from && index < to) ?? [];
    const [since, until, { numbers }, { leaf }] = [timeOf(sinceMs), timeOf(untilMs), counts, period.last];
    const isOutside = sinceMs > untilMs;
    const isCovered = !isOutside && (asked.sinceMs ?? sinceMs) === sinceMs && (asked.untilMs ?? untilMs) === untilMs;
    const mayBeOlder = leaf.kind === 'block' && leaf.leaf.block.appVersion < ACCOUNT_SINCE_VERSION;
    const isComplete = isCovered && (hasAccount ? account?.provenComplete !== false : mayBeOlder);
    const reason = [
      ...when(!hasAccount, NO_ACCOUNT),
      ...unresolvedText(account),
      `${isCovered ? '' : 'the export covers only a part of the period: '}all ${counted(numbers.records, 'record')} from ${since} to ${until}`,
      counts.text,
      ...(account === undefined ? [] : accountText(account)),
      ...when(!hasAccount && numbers.findingReports > 0, `${counted(numbers.findingReports, 'report')} of findings`),
      ...when(retracted.length > 0, `retracted after the period: record ${retracted.join(', ')}`),
    ];
    return {
      subject: folder,
      record: null,
      outcome: !isComplete ? 'INCOMPLETE' : numbers.unproven > 0 ? 'UNPROVEN' : 'MATCH',
      reason: isOutside
        ? `the export does not cover any of the period: it runs from ${timeOf(period.sinceMs)} to ${timeOf(period.untilMs)}`
        : reason.join('; '),
      period: { chain: period.genesis.hash, since, until, ...numbers },
      account: account ?? null,
    };
  }
}

/** What the account knows about a record beyond its votes, and the records that only repeat a request. */
function remarksOf(report: Report | undefined): {
  remarks: ReadonlyMap<number, readonly string[]>;
  retries: ReadonlySet<number>;
} {
  const [remarks, retries] = [new Map<number, readonly string[]>(), new Set<number>()];
  for (const row of report?.rows() ?? []) {
    for (const index of row.retries ?? []) retries.add(index);
    if (
      row.type !== 'change' ||
      row.bypass !== undefined ||
      (row.proposal ?? row.ratification ?? row.otherCompany ?? null) === null
    )
      continue;
    const notes = [...when(row.unresolved, `at the end of the period, ${ratificationText(row)}`), ...row.notes];
    if (notes.length > 0) for (const index of [row.record ?? 0, ...(row.retries ?? [])]) remarks.set(index, notes);
  }
  return { remarks, retries };
}

function unresolvedText(account: Summary | undefined): readonly string[] {
  const names = (account?.unresolved ?? []).map(({ exception, ratification, object, finding, bypass }) => {
    if (bypass !== undefined) return `${object} in finding/${finding}`;
    return ratification === null || finding !== undefined
      ? object
      : `${exception} change of ${object} (${ratification.state})`;
  });
  return when(names.length > 0, `${names.length} UNRESOLVED: ${someOf(names, UNRESOLVED_NAMED_MAX)}`);
}

function accountText(account: Summary): readonly string[] {
  const { bases, rejections, retractions, problems, openZones } = account;
  const others = { rollback: bases.rollback, 'rejecting ballot': rejections, retraction: retractions };
  return [
    ...Object.entries(others).flatMap(([noun, count]) => when(count > 0, counted(count, noun))),
    ...problems,
    ...openZones.map(openZoneLimit),
    [verdictText(account.verdict), ...headline(account).map(lineText)].join(' '),
  ];
}

/** What a record shows by itself, for an export without an account. */
function exceptionsIn(record: LoggedRecord, timeMs: number): readonly string[] {
  const [{ payload }, { decision }] = [record.transaction, record.leaf.result];
  if (isWarned(record.leaf.result)) return ['a policy that only warns would have refused it'];
  if (payload.kind === 'finding' && decision === 'DONE')
    return [
      `${payload.finding} ${payload.subject}`,
      payload.holds ? payload.detail : 'repaired',
      ...payload.objects.map((object) => foundText(object)),
    ];
  const rows =
    opposedBy(record) === undefined
      ? eventsIn(record, timeMs, { ...ALL_CHANGES, sinceMs: timeMs, untilMs: timeMs })
      : [oppositionOf(record, timeMs, undefined)];
  return rows.flatMap(({ object, notes }) => [object, ...notes]);
}

function titleOf({ transaction: { payload } }: Subject): string {
  if (payload.kind === 'proposal') return payload.config.map((one) => configTitle(one)).join(', ');
  const attributes = payload.kind === 'mutation' ? payload.attestation.attributes : undefined;
  return attributes === undefined ? payload.kind : `${attributes.operation} ${subjectNameOf(attributes)}`;
}
