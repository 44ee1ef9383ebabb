import { listOf } from '../../execution/lists.ts';
import { KEY } from '../../execution/state-keys.ts';
import { settlementOf } from '../../modules/metering/settlement.ts';
import { meterKey } from '../../modules/metering/state-keys.ts';
import { scheduleOf, tariffAt } from '../../modules/metering/tariff.ts';
import type { OpenPeriod, Tariff } from '../../modules/metering/types.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { NodeMetrics } from '../../replica/metrics.ts';
import { committedDocuments } from '../../replica/state-document.ts';

interface Metered {
  readonly cluster: string;
  readonly open: OpenPeriod;
  readonly tariff: Tariff;
}

/** The open period of each metered cluster, from the committed state at each scrape. So every node shows the same. */
export function registerMetering(metrics: NodeMetrics, reader: Pick<LedgerReader, 'stateGet'>): void {
  const docs = committedDocuments(reader);
  const metered = (): readonly Metered[] =>
    listOf(docs, KEY.clusters).flatMap((cluster) => {
      const open = docs.get(meterKey(cluster))?.open;
      const tariff = open ? tariffAt(scheduleOf(docs, cluster), open.fromMs)?.tariff : undefined;
      return open && tariff ? { cluster, open, tariff } : [];
    });
  metrics.accountCost.onScrape((gauge) => {
    gauge.reset();
    for (const { cluster, open, tariff } of metered()) {
      const { accounts, currency } = tariff;
      for (const { name, payer } of accounts) gauge.set({ cluster, account: name, payer, currency }, 0);
      for (const line of settlementOf({ ...open, tariff }).lines)
        if (line.type === 'usage')
          gauge.inc({ cluster, account: line.account, payer: line.payer, currency }, Number(line.amount));
    }
  });
  metrics.meterGaps.onScrape((gauge) => {
    gauge.reset();
    for (const { cluster, open } of metered())
      gauge.set({ cluster }, open.measured.gaps.reduce((ms, gap) => ms + gap.untilMs - gap.fromMs, 0) / 1_000);
  });
  metrics.meterDeviations.onScrape((gauge) => {
    gauge.reset();
    for (const { cluster, open } of metered())
      for (const { org, deviated } of open.measured.observers) gauge.set({ cluster, org }, deviated);
  });
}
