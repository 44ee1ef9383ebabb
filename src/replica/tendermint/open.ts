import { restore } from '../../consensus/index.ts';
import type { openWal, NodeDatabase } from '../../db/index.ts';
import type { CreateOrdering } from '../ordering/ordering.ts';
import { BlockExchange } from './block-exchange.ts';
import { openConsensusLog } from './consensus-log.ts';
import { Engine } from './engine.ts';

interface Options {
  readonly store: Pick<NodeDatabase, 'local' | 'block'>;
  /** Directory of the write-ahead log. */
  readonly dir: string;
  readonly openWal: typeof openWal;
  /** Called with the name of each rule of the consensus core that fires. */
  readonly trace: ((rule: string) => void) | undefined;
}

/** Opens the log of the embedded engine. The engine continues from the state that an earlier process left there. */
export async function openTendermint({ store, dir, openWal, trace }: Options): Promise<CreateOrdering> {
  const consensusLog = await openConsensusLog(store, dir, openWal);
  const { fenceReason, records, position } = consensusLog;
  const isLogLost = fenceReason !== '';
  return (context) => {
    const { chain, sign, app, network, mempool, sha256, log } = context;
    const state = restore(
      { chain, sign: isLogLost ? null : sign, ...(trace === undefined ? {} : { trace }) },
      records.map(({ record }) => record),
      position === null ? null : { ...position, step: position.step as 0 | 1 | 2 | 3 },
    );
    state.halted = context.storedFork;
    const exchange = new BlockExchange({
      network,
      mempool,
      sha256,
      txBytesMax: app.txBytesMax,
      height: () => app.info().height,
      lastBlock: (blockId) => (app.info().blockId === blockId ? store.block(app.info().height) : undefined),
      warn: (message, details) => log.warn(details, message),
    });
    return new Engine({
      ...context,
      isFencedAt: (height) => isLogLost || context.isFencedAt(height),
      consensusLog,
      state,
      exchange,
    });
  };
}
