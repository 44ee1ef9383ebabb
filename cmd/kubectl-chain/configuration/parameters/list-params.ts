import { singleUnitDuration } from '../../../../src/files/duration.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import type { ConfigPolicy } from '../../../../src/types/chain.ts';
import { rulesOf } from '../../../../src/review/chain/app-version.ts';
import { withReadSession } from '../../core/chain/session.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printList, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

interface SettingsJson {
  readonly kind: 'ChainParams' | 'ConfigPolicy';
  readonly spec: object;
}

const settingsView: View<SettingsJson> = {
  kind: 'Params',
  name: ({ kind }) => kind,
  columns: [],
};

const rowView: View<{ readonly name: string; readonly value: string }> = {
  kind: 'Param',
  name: ({ name }) => name,
  columns: [
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'VALUE', cell: ({ value }) => value },
  ],
};

export async function params(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async ({ reader }) => {
    const { values } = await reader.state([KEY.params, KEY.configPolicy]);
    const { rule, delayMs, votingMs } = documentOf(values, KEY.configPolicy) as ConfigPolicy;
    const { hasReceipts } = await rulesOf(reader);
    const found: readonly SettingsJson[] = [
      { kind: 'ChainParams', spec: { ...documentOf(values, KEY.params), receipts: hasReceipts } },
      {
        kind: 'ConfigPolicy',
        spec: { rule, delay: singleUnitDuration(delayMs), voting: singleUnitDuration(votingMs) },
      },
    ];
    if (!isTable(options)) return printList(terminal, options, settingsView, found);
    const rows = found
      .flatMap(({ spec }) => Object.entries(spec))
      .map(([name, value]) => ({ name, value: String(value) }));
    return printList(terminal, options, rowView, rows);
  });
}
