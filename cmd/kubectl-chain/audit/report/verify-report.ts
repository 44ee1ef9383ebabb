import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { counted } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { version } from '../../../../src/version.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import type { Report } from './collect.ts';
import { diffsOf, hasContent } from './diffs.ts';
import { NO_SEARCH_FOR_DELETIONS } from './gate/gap-effects.ts';
import { diffIn } from './page/markup.ts';
import type { Piece } from './page/page.ts';
import type { Row } from './row.ts';
import { answer } from '../../core/terminal/tell.ts';

const DIFFS_AT_ONCE = 50;
const EARLIER_HEADERS = [
  ['0.2.0', /,Record,Entry$| STORED +REASON$/],
  ['0.3.0', /,Basis,Unresolved$| BASIS +REASON$/],
] as const;
/** A table states no version, but until 0.6.0 it began with this count and not with the verdict. */
const EARLIER_HEADLINE = /^\d+ governed changes?\b/;
/** Until 0.5.0, what a finding reported had no row, and every ballot against a proposal was called its rejection. */
const UNTIL_0_5 = {
  release: '0.5.0 or earlier',
  csvHeader: /^[^\n]*,Commit \(stated by the proposer\)\r?\n/,
  csvColumns: 23,
  /** The lines of a CSV that are new or say more now: about findings, brakes, deployers, and reasons that approvers gave. */
  csvLine:
    /^finding,|finding is closed without a repair|got in during|can undo any company's release|the proposal has no reason/,
  /** The tenth cell, which was empty for a vote or an access whose reason only its approvers gave. */
  csvReason: /^((?:(?:"(?:[^"]|"")*"|[^",]*),){9})(?:"(?:[^"]|"")*"|[^",]*)/,
  objection: / rejected it|had been rejected in/,
};
/** Until 0.6.0, a pipeline's key counted as a person, and a gap could be harmless although nobody had looked for deleted objects. */
const UNTIL_0_6 = {
  release: '0.6.0',
  csvHeader: /^[^\n]*,Effect of an outage\r?\n/,
  csvColumns: 25,
  /** The 21st cell is "Second person". */
  csvSecondPerson: /^((?:(?:"(?:[^"]|"")*"|[^",]*),){20})no,/,
};
/** Until 0.6.0, `-n` kept such a row without a namespace if it was about another one, and hid it if it was a cluster-scoped change. */
const SCOPED_CSV_LINE = /^(?:break-glass|ticket|no-quorum|finding|warned|gate-open|gap|unobserved),(?:[^,]*,){3},/;
/** Until 0.6.0, a report had other words for a change of the configuration. These match a row up to the end of its object. */
const TITLED = {
  csv: /^((?:[^",]*,){3},,(?:CONFIGURE|REJECT|WITHDRAW|LAPSE),)(?:"(?:[^"]|"")*"|[^",]*)/,
  table: /^((?:[^\t]*\t){3}<none>\t<none>\t(?:CONFIGURE|REJECT|WITHDRAW|LAPSE)\t)[^\t]*/,
};
/** The header of a CSV fits into this. */
const BEGINNING_BYTES = 4_096;
const STATED_VERSION =
  /(?:^<meta name="generator" content="kubectl-chain |"kind":"ReportSummary".*"version":")(\d[\w.+-]{0,40})"/;

type Comparison =
  | { readonly differsAt: number; readonly expected: string; readonly found: string }
  | { readonly differsAt: null; readonly uncheckedDiffs: number };

interface EarlierFormat {
  readonly release: string;
  /** Columns are only added at the end, so a CSV with fewer of them can still match. */
  readonly csvColumns?: number;
  /** Whether that release may have written the line `found` for what is `expected` today. */
  readonly mayHaveWritten: (expected: string, found: string) => boolean;
}

/** For a table or a CSV, which state no version. `verifyReport` says why a file cannot be read. */
export async function earlierFormatOf(
  file: string,
  isBareTable: boolean,
  report: Report,
): Promise<EarlierFormat | undefined> {
  // A pipe can be read only once.
  if ((await stat(file).catch(() => undefined))?.isFile() !== true) return undefined;
  const chunks = await Array.fromAsync<string>(
    createReadStream(file, { encoding: 'utf8', end: BEGINNING_BYTES }),
  ).catch(() => []);
  const beginning = chunks.join('');
  const orInScope =
    (isExplained: EarlierFormat['mayHaveWritten']): EarlierFormat['mayHaveWritten'] =>
    (...lines) =>
      (report.scope.namespace !== null && lines.some((line) => SCOPED_CSV_LINE.test(line))) || isExplained(...lines);
  if (UNTIL_0_5.csvHeader.test(beginning))
    return { ...UNTIL_0_5, mayHaveWritten: orInScope(apartFromTitle(wasWrittenDifferently)) };
  const hasOlderGap = Iterator.from(report.rows()).some(({ effect }) => effect?.why === NO_SEARCH_FOR_DELETIONS);
  if (UNTIL_0_6.csvHeader.test(beginning))
    return { ...UNTIL_0_6, mayHaveWritten: hasOlderGap ? () => true : orInScope(apartFromTitle(countedPipeline)) };
  // A table without headers does not show which release wrote it.
  return isBareTable ? { release: UNTIL_0_6.release, mayHaveWritten: isEarlierTableRow } : undefined;
}

/** Until 0.6.0, a vote was judged change by change. So other rows were `weakened`, and a CSV had other notes in its 15th cell. */
function isJudgedAnew(expected: string, found: string): boolean {
  const [own = '', other = ''] = [expected, found].map((line) =>
    line.replace(/^((?:[^",]*,){5}CONFIGURE,(?:(?:"(?:[^"]|"")*"|[^",]*),){8})(?:"(?:[^"]|"")*"|[^",]*)/, '$1'),
  );
  const [ownStart, otherStart] = [own, other].map((line) => /^weakened[,\t][^,\t]*/.exec(line)?.[0]);
  return own === other || ownStart !== otherStart;
}

const apartFromTitle =
  (isExplained: EarlierFormat['mayHaveWritten']): EarlierFormat['mayHaveWritten'] =>
  (expected, found) => {
    const [own, other] = [expected.replace(TITLED.csv, '$1'), found.replace(TITLED.csv, '$1')];
    return isJudgedAnew(own, other) || isExplained(own, other);
  };

/** Until 0.6.0, a table listed ungoverned writes. These, and other titles, also give the columns other widths. */
function isEarlierTableRow(expected: string, found: string): boolean {
  const [own = '', other = ''] = [expected, found].map((line) =>
    line.replaceAll(/ {3,}/g, '\t').replace(TITLED.table, '$1'),
  );
  return isJudgedAnew(own, other) || /^(?:[^\t]*\t){12}no-(?:policy|quorum)\t/.test(other);
}

/** Prints the verdict on a file, and returns its exit code. Throws CLI_FILE. */
export async function verifyReport(
  session: Session,
  identity: Identity | undefined,
  pieces: Iterable<Piece>,
  file: string,
  earlier: EarlierFormat | undefined,
): Promise<number> {
  const { terminal, chain } = session;
  const say = (code: number, ...verdict: readonly string[]): number => {
    answer(terminal, ...verdict);
    return code;
  };
  const result = await compareReport(session, identity, pieces, file);
  if (result.differsAt === null) {
    const same = `matches the report made from the log of chain ${chain.genesisHash}`;
    if (result.uncheckedDiffs === 0) return say(exitCode.ok, `MATCH: ${file} ${same}`);
    const why =
      identity === undefined ? 'only members may read contents; use --key' : 'no node provided their contents';
    return say(
      exitCode.couldNot,
      `UNPROVEN: ${counted(result.uncheckedDiffs, 'diff')} in ${file} could not be checked: ${why}`,
      `  everything else ${same}`,
    );
  }
  const { differsAt, expected, found } = result;
  const isOutdated = earlier?.mayHaveWritten(expected, found) === true;
  const release = otherVersion(differsAt, expected, found) ?? (isOutdated ? earlier?.release : undefined);
  if (release !== undefined)
    return say(
      exitCode.couldNot,
      `UNPROVEN: nothing was checked: ${file} appears to come from kubectl chain ${release}, but you are running ${version}`,
      "  run the same command with that release, or without --verify for today's report of the period",
    );
  const from = Math.max(0, expected.split('').findIndex((unit, i) => unit !== found[i]) - 60);
  const excerpt = (text: string): string => text.slice(from, from + 200);
  terminal.stderr('note: use the same flags and the same version of kubectl-chain that made the report\n');
  return say(
    exitCode.refused,
    `DIFFERENT: line ${differsAt} of ${file}`,
    `  file: ${excerpt(found)}`,
    `  log:  ${excerpt(expected)}`,
  );
}

const countedPipeline = (expected: string, found: string): boolean =>
  expected.replace(UNTIL_0_6.csvSecondPerson, '$1yes,') === found;

function wasWrittenDifferently(expected: string, found: string): boolean {
  const { csvLine, csvReason } = UNTIL_0_5;
  const isOfVote = expected.includes(',CONFIGURE,') || expected.startsWith('access,');
  return (
    csvLine.test(expected) ||
    countedPipeline(expected, found) ||
    (isOfVote && expected.replace(csvReason, '$1') === found)
  );
}

/** An honest report of another release differs first in its version, or in a header without the later columns. */
function otherVersion(line: number, expected: string, found: string): string | undefined {
  const earlier = line === 1 ? EARLIER_HEADERS.find(([, header]) => header.test(found)) : undefined;
  if (earlier !== undefined) return earlier[0];
  if (line === 1 && EARLIER_HEADLINE.test(found)) return '0.6.0 or earlier';
  if (expected.includes(' voted against ') && UNTIL_0_5.objection.test(found)) return UNTIL_0_5.release;
  const [own, stated] = [expected, found].map((text) => STATED_VERSION.exec(text)?.[1]);
  return own === undefined || stated === undefined || own === stated ? undefined : stated;
}

/**
 * Compares a file, line by line, with the report as the log gives it. Only the diffs of a page depend on who made it and when: each is compared with
 * its content, if this member may still read that. Throws CLI_FILE.
 */
async function compareReport(
  session: Session,
  identity: Identity | undefined,
  pieces: Iterable<Piece>,
  file: string,
): Promise<Comparison> {
  const input = createReadStream(file, 'utf8');
  const lines = createInterface({ input, crlfDelay: Infinity })[Symbol.asyncIterator]();
  let number = 0;
  const next = async (): Promise<string | undefined> => {
    number += 1;
    const { value } = (await lines.next().catch((cause: NodeJS.ErrnoException) => {
      const reason = cause.code === 'ENOENT' ? 'it does not exist' : cause.message;
      throw new ChainError('CLI_FILE', { file, reason }, { cause });
    })) as { value: string | undefined };
    return value;
  };
  let uncheckedDiffs = 0;
  const stated: { readonly row: Row; readonly diff: readonly string[]; readonly number: number }[] = [];
  const checkDiffs = async (): Promise<Comparison | undefined> => {
    const batch = stated.splice(0);
    const rows = batch.map(({ row }) => row);
    const real = await diffsOf(session, identity, rows);
    uncheckedDiffs += real.filter((diff) => diff === null).length;
    const at = batch.findIndex(({ diff }, i) => real[i] !== null && !isDeepStrictEqual(diff, real[i]));
    const wrong = batch[at];
    return wrong && { differsAt: wrong.number, expected: real[at]?.join('\n') ?? '', found: wrong.diff.join('\n') };
  };
  try {
    let line = await next();
    for (const piece of pieces) {
      const { text, row } = typeof piece === 'string' ? { text: piece, row: undefined } : piece;
      for (const expected of text.split(/\r?\n/).slice(0, -1)) {
        if (line !== expected) return { differsAt: number, expected, found: line ?? '(the end of the file)' };
        line = await next();
      }
      const diff = row !== undefined && hasContent(row) ? diffIn(line ?? '') : undefined;
      if (row === undefined || diff === undefined) continue;
      stated.push({ row, diff, number });
      line = await next();
      const wrong = stated.length < DIFFS_AT_ONCE ? undefined : await checkDiffs();
      if (wrong !== undefined) return wrong;
    }
    if (line !== undefined) return { differsAt: number, expected: '(the end of the file)', found: line };
    return (await checkDiffs()) ?? { differsAt: null, uncheckedDiffs };
  } finally {
    input.destroy();
  }
}
