import { ChainError } from '../../../../src/errors/chain-error.ts';
import { periodName } from '../../../../src/modules/metering/calendar.ts';
import { NO_REMARKS } from '../../../../src/modules/metering/remarks.ts';
import { isSettledRight, settlementOf } from '../../../../src/modules/metering/settlement.ts';
import { meterKey, remarksKey, statementKey, tariffsKey } from '../../../../src/modules/metering/state-keys.ts';
import { tariffAt } from '../../../../src/modules/metering/tariff.ts';
import type { Remarks, Statement } from '../../../../src/modules/metering/types.ts';
import { clusterNameOf, withReadSession, type Session } from '../../core/chain/session.ts';
import { documentOf, evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printOne, withoutKind } from '../../core/output/print.ts';
import { checkEmptyFolder, writeFolder } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { focusCsv } from './focus.ts';
import { settlementText, timeText } from './statement-text.ts';

export async function statement(
  terminal: Terminal,
  word: string | undefined,
  options: ListOptions & { readonly out?: string },
): Promise<void> {
  const { out } = options;
  if (out !== undefined) checkEmptyFolder(out);
  await withReadSession(terminal, options, async (session) => {
    const { found, remarks } = await provenStatement(session, word);
    const { cluster, period, fromMs, untilMs, proposal } = found;
    if (out !== undefined) {
      writeFolder(out, await session.reader.bundle([statementKey(cluster, period), remarksKey(cluster, period)]));
      const command = `kubectl chain verify --bundle ${out} --offline --genesis ${session.chain.genesisHash}`;
      terminal.stderr(`verify it anywhere: ${command}\n`);
    }
    if (options.output === 'focus') return terminal.stdout(focusCsv(found, remarks));
    const view = { kind: 'Statement', name: () => `statement/${period}`, columns: [] };
    if (!isTable(options)) return printOne(terminal, options, view, { ...found, remarks });
    const heading = `Statement ${period} of cluster ${cluster}\n${timeText(fromMs)} to ${timeText(untilMs)}, priced with the tariff of proposal/${proposal}`;
    terminal.stdout(settlementText(heading, found, remarks));
  });
}

/** By default the newest. Its arithmetic is repeated here. Throws CLI_NOT_FOUND, CLI_USAGE, METERING_STATEMENT. */
export async function provenStatement(
  session: Session,
  word: string | undefined,
): Promise<{ readonly found: Statement; readonly remarks: Remarks }> {
  const cluster = await clusterNameOf(session);
  const latest = await evaluateOnState(session.reader, (docs) => docs.get(meterKey(cluster))?.latest ?? null);
  if (latest === null) throw new ChainError('CLI_NOT_FOUND', { what: `a statement of cluster ${cluster}` });
  const period = withoutKind(word ?? latest, 'statement');
  if (!/^\d{4}-[\dTZ:-]{2,15}$/.test(period))
    throw usageError(`${period} is not a billing period: write it like ${latest}`);
  const { values } = await session.reader.state([statementKey(cluster, period), remarksKey(cluster, period)]);
  const found = documentOf(values, statementKey(cluster, period));
  if (found === undefined)
    throw new ChainError('CLI_NOT_FOUND', {
      what: `statement ${period} of cluster ${cluster} (the newest is ${latest})`,
    });
  if (!isSettledRight(found)) throw new ChainError('METERING_STATEMENT', { cluster, period });
  return { found, remarks: documentOf(values, remarksKey(cluster, period)) ?? NO_REMARKS };
}

/** The statement that the open period would have if it ended now. */
export async function usage(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async (session) => {
    const cluster = await clusterNameOf(session);
    const { values } = await session.reader.state([meterKey(cluster), tariffsKey(cluster)]);
    const open = documentOf(values, meterKey(cluster))?.open ?? undefined;
    const schedule = documentOf(values, tariffsKey(cluster)) ?? [];
    const tariff = open && tariffAt(schedule, open.fromMs)?.tariff;
    if (open === undefined || tariff === undefined)
      throw new ChainError('CLI_NOT_FOUND', { what: `a tariff of cluster ${cluster}` });
    const period = periodName(tariff, open.fromMs);
    const soFar = { cluster, period, ...open, tariff, ...settlementOf({ ...open, tariff }) };
    const view = { kind: 'Usage', name: () => `usage/${period}`, columns: [] };
    if (!isTable(options)) return printOne(terminal, options, view, soFar);
    const measured =
      open.closedUntilMs === open.fromMs
        ? `No metering window has closed yet; the first ends on ${timeText(open.fromMs + tariff.windowMs)}`
        : `${timeText(open.fromMs)} to ${timeText(open.closedUntilMs)}`;
    const heading = `Usage of cluster ${cluster} in ${period} so far; this is not a final statement\n${measured}`;
    terminal.stdout(settlementText(heading, soFar, NO_REMARKS));
  });
}
