import { toHex } from '../codec/index.ts';
import type { ApplicationInfo } from '../ports/application.ts';
import type { Hash, Height } from '../types/brand.ts';
import type { AppState, BlockHeader, ChainParams, Genesis } from '../types/chain.ts';
import { nextAppVersion } from '../execution/active-config.ts';
import type { DocumentReader } from '../execution/documents.ts';
import type { Chain } from '../execution/execution.ts';
import { KEY } from '../execution/state-keys.ts';
import { validatorsAt } from '../modules/committee/validators/validator-sets.ts';
import { cometAt } from '../modules/engine/heights.ts';
import { blockIdOf } from '../ledger/header.ts';
import { rootOf } from '../ledger/log/merkle.ts';

/** The last committed block, from the database. */
export interface LastBlock {
  readonly header: BlockHeader;
  readonly state: AppState;
}

/** Where a state machine without a block starts. */
export function infoAtGenesis({ hash, sha256 }: Chain, genesis: Genesis, stateRoot: Hash): ApplicationInfo {
  const { createdMs, appVersion, validators, params } = genesis;
  const logRoot = toHex(rootOf(sha256, 0, () => undefined)) as Hash;
  return {
    height: 0 as Height,
    appVersion,
    blockId: hash,
    timeMs: createdMs,
    state: { logSize: 0, logRoot, stateRoot },
    validators,
    lastValidators: validators,
    params,
  };
}

/** Where a state machine starts whose state `docs` is that after this block. */
export function infoAfter({ sha256 }: Chain, { header, state }: LastBlock, docs: DocumentReader): ApplicationInfo {
  return {
    height: header.height,
    appVersion: nextAppVersion(docs, sha256),
    blockId: blockIdOf(header, sha256),
    timeMs: header.timeMs,
    state,
    validators: docs.get(KEY.validators) ?? [],
    lastValidators: validatorsAt(docs, header.height),
    comet: cometAt(docs, header.height + 1),
    lastComet: cometAt(docs, header.height),
    params: docs.get(KEY.params) as ChainParams,
  };
}
