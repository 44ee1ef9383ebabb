import { timeOf } from '../../../../src/client/time-text.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { blockIdOf } from '../../../../src/ledger/index.ts';
import { withReadSession } from '../../core/chain/session.ts';
import { ageOf } from '../../../../src/text/durations.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { printList, printOne, withoutKind, type View } from '../../core/output/print.ts';
import { countOption } from '../../core/terminal/count-option.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

interface BlockJson {
  readonly height: number;
  readonly time: string;
  readonly id: string;
  readonly proposer: string;
  readonly transactions: number;
  readonly logSize: number;
  readonly logRoot: string;
  readonly stateRoot: string;
  readonly round: number;
  readonly signatures: readonly string[];
}

const blockView: View<BlockJson> = {
  kind: 'Block',
  name: ({ height }) => `block/${height}`,
  columns: [
    { header: 'HEIGHT', cell: ({ height }) => String(height) },
    { header: 'AGE', cell: ({ time }, nowMs) => ageOf(time, nowMs) },
    { header: 'TRANSACTIONS', cell: ({ transactions }) => String(transactions) },
    { header: 'PROPOSER', cell: ({ proposer }) => proposer },
    { header: 'ROUND', cell: ({ round }) => String(round) },
    { header: 'SIGNED-BY', cell: ({ signatures }) => signatures.join(',') },
    { header: 'ID', cell: ({ id }) => id.slice(0, 16) },
    { header: 'LOG-SIZE', cell: ({ logSize }) => String(logSize), isWide: true },
  ],
};

export interface BlocksOptions extends ListOptions {
  readonly limit?: string;
}

const blocksDefault = 20;
const blocksMax = 500;

export async function blocks(terminal: Terminal, height: string | undefined, options: BlocksOptions): Promise<void> {
  const count = countOption('--limit', options.limit, blocksMax) ?? blocksDefault;
  if (height !== undefined && !/^(block\/)?[1-9]\d{0,14}$/.test(height))
    throw usageError(`"${height}" is not a block height`);
  await withReadSession(terminal, options, async ({ reader }) => {
    const last = (await reader.head())?.header.height ?? 0;
    const heights =
      height === undefined
        ? Array.from({ length: Math.min(count, last) }, (_, i) => last - i)
        : [Number(withoutKind(height, 'block'))];
    const [wanted = 0] = heights;
    if (wanted > last) throw new ChainError('CLI_NOT_FOUND', { what: `block/${wanted}` });
    const sets = await reader.validatorSets();
    const found = (await reader.blocks(heights)).map(({ header, certificate, state, txCount }) => ({
      height: header.height,
      time: timeOf(header.timeMs),
      id: blockIdOf(header, nativeBackend.sha256),
      proposer: header.proposer,
      transactions: txCount,
      logSize: state.logSize,
      logRoot: state.logRoot,
      stateRoot: state.stateRoot,
      round: certificate.round,
      signatures: certificate.signatures.map(({ validator }) => {
        const set = sets.findLast(({ fromHeight }) => fromHeight <= header.height);
        return set?.validators[validator]?.id ?? String(validator);
      }),
    }));
    const [only] = found;
    if (height !== undefined && only !== undefined) return printOne(terminal, options, blockView, only);
    await printList(terminal, options, blockView, found, { truncated: last > count });
    if (last > count) terminal.stderr(`note: only the newest ${count} of ${last} blocks are shown\n`);
  });
}
