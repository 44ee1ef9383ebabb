import { join } from 'node:path';
import type { Logger } from 'pino';
import { cometIdOf, loadCometNodeKey } from '../../config/comet-identity.ts';
import type { EngineSettings } from '../../config/config.ts';
import type { NodeIdentity } from '../../config/identity.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { CreateExternalEngine } from '../ordering/engine-switch.ts';
import { CometEngine } from './engine.ts';
import { RunFolder } from './files.ts';
import { findProgram } from './program.ts';

interface Options {
  readonly settings: EngineSettings;
  readonly dataDir: string;
  readonly identity: Pick<NodeIdentity, 'vote' | 'voteSeed' | 'peer'>;
  readonly store: Pick<NodeDatabase, 'local'>;
  readonly log: Logger;
}

/**
 * Checks what CometBFT will need, also on a chain that does not use it yet: the node reports that it is ready. Throws NODE_COMETBFT_PROGRAM,
 * NODE_COMETBFT_RUN_DIR.
 */
export async function openCometBft({
  settings,
  dataDir,
  identity,
  store,
  log,
}: Options): Promise<CreateExternalEngine> {
  const { runDir, listen, sentries, signer } = settings;
  const dir = join(dataDir, 'cometbft');
  const program = await findProgram(settings.program);
  new RunFolder(runDir, dir, listen).remove();
  const nodeKey = loadCometNodeKey(dataDir, identity.peer);
  const nodeId = cometIdOf(nodeKey);
  const { voteSeed } = identity;
  const ownKey = voteSeed === null ? null : { seed: voteSeed };
  const validatorKey = signer === undefined ? ownKey : { signerListen: signer, voteKey: identity.vote.publicKey };
  log.info({ program, engineId: nodeId }, 'the node can run CometBFT');
  return (context, period) => {
    const firstHeight = Math.max(period.fromHeight, settings.restartHeight ?? 0);
    return new CometEngine(context, {
      ...{ program, runDir, listen, sentries, nodeKey, nodeId, validatorKey, period, firstHeight },
      home: join(dir, String(firstHeight)),
      local: store.local,
    });
  };
}
