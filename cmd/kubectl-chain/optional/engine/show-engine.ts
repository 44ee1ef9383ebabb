import type { EngineName } from '../../../../src/types/chain.ts';
import { withReadSession } from '../../core/chain/session.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printList, printOne, type Column, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import {
  readEngine,
  type EngineJson,
  type ValidatorReadiness,
} from '../../../../src/review/configuration/others/engine-state.ts';

const engineView: View<EngineJson> = {
  kind: 'Engine',
  name: ({ name }) => `engine/${name}`,
  columns: [
    { header: 'ENGINE', cell: ({ name }) => name },
    { header: 'FROM-HEIGHT', cell: ({ fromHeight }) => String(fromHeight) },
    { header: 'MOVES', cell: ({ periods }) => String(periods.length - 1) },
  ],
};

const readyFor = (engine: EngineName): Column<ValidatorReadiness> => ({
  header: engine.toUpperCase(),
  cell: ({ obstacles }) => (obstacles[engine] === null ? 'ready' : 'not ready'),
});

const validatorView: View<ValidatorReadiness> = {
  kind: 'Validator',
  name: ({ org }) => `validator/${org}`,
  columns: [
    { header: 'ORG', cell: ({ org }) => org },
    readyFor('embedded'),
    readyFor('cometbft'),
    { header: 'VOTE-KEY-IN', cell: ({ report }) => report?.voteKeyIn ?? 'node' },
    { header: 'NODE-ID', cell: ({ report }) => report?.nodeId ?? '', isWide: true },
    { header: 'ADDRESSES', cell: ({ report }) => report?.addresses.join(',') ?? '', isWide: true },
    { header: 'REASON', cell: ({ obstacles }) => obstacles.cometbft ?? obstacles.embedded ?? '' },
  ],
};

export async function showEngine(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async ({ reader }) => {
    const found = await readEngine(reader);
    await printOne(terminal, options, engineView, found);
    if (!isTable(options)) return;
    terminal.stdout('\n');
    await printList(terminal, options, validatorView, found.validators);
  });
}
