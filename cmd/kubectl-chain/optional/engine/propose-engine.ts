import { ChainError } from '../../../../src/errors/chain-error.ts';
import { refuseWithReplicas } from '../../../../src/review/chain/replicas.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { readEngine } from '../../../../src/review/configuration/others/engine-state.ts';
import { refusalOfMove } from '../../../../src/review/configuration/others/review-engine.ts';

export function proposeEngine(terminal: Terminal, engine: string, options: SigningOptions): Promise<void> {
  if (engine !== 'cometbft' && engine !== 'embedded')
    throw usageError(`unknown engine "${engine}": use cometbft or embedded`);
  return proposeConfig(terminal, options, async ({ reader }) => {
    const { name, periods } = await readEngine(reader);
    if (name === engine) throw new ChainError('CLI_NOTHING', { what: `the engine is already ${engine}` });
    await refuseWithReplicas(reader, 'run on CometBFT');
    // The chain would refuse it too, but a dry run does not ask the chain.
    const refusal = await refusalOfMove(reader, engine);
    if (refusal !== undefined) throw refusal;
    return [{ type: 'engine-set', engine, period: periods.length }];
  });
}
