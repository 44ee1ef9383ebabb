import { ChainError } from '../../../../src/errors/chain-error.ts';
import { hasTariff, scheduleOf, unitOf } from '../../../../src/modules/metering/tariff.ts';
import { clusterNameOf, withReadSession } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printOne } from '../../core/output/print.ts';
import { table } from '../../core/output/table.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { specOf } from '../../../../src/review/configuration/others/review-tariff.ts';
import { timeText } from './statement-text.ts';

/** The table has the prices of the open period and of later ones. Other formats have the tariff of the newest vote. */
export async function showTariff(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async (session) => {
    const cluster = await clusterNameOf(session);
    const schedule = await evaluateOnState(session.reader, (docs) => scheduleOf(docs, cluster));
    const newest = schedule.findLast(hasTariff);
    if (newest === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `a tariff of cluster ${cluster}` });
    const last = schedule.at(-1) ?? newest;
    if (last !== newest) terminal.stderr(`note: the metering ends on ${timeText(last.fromMs)}\n`);
    if (!isTable(options)) {
      const view = { kind: 'Tariff', name: () => `tariff/${cluster}`, columns: [] };
      return printOne(terminal, options, view, { metadata: { name: cluster }, spec: specOf(newest.tariff) });
    }
    const rows = schedule
      .filter(hasTariff)
      .flatMap(({ fromMs, tariff: { pools, currency } }) =>
        pools.flatMap(({ name, provider, prices }) =>
          prices.map(({ resource, price }) => [
            timeText(fromMs),
            name,
            provider,
            resource,
            `${price} ${currency} a ${unitOf(resource).name}-hour`,
          ]),
        ),
      );
    terminal.stdout(table(['FROM', 'POOL', 'PROVIDER', 'RESOURCE', 'PRICE'], rows, options.headers !== false));
  });
}
