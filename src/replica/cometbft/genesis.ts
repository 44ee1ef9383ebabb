import { cometPublicKey } from '../../config/comet-identity.ts';
import { COMET_POWER } from '../../ledger/cometbft/transactions.ts';
import { cometChainId } from '../../ledger/cometbft/vote.ts';
import type { EnginePeriod } from '../../modules/engine/types.ts';
import type { Hash, PublicKeyHex } from '../../types/brand.ts';

/** What all nodes derive from the state, for one period on CometBFT. */
export interface CometGenesis {
  readonly chain: Hash;
  readonly period: Pick<EnginePeriod, 'fromHeight' | 'timeMs'>;
  /** The chain's height of CometBFT's first block, if that is not the first of the period. */
  readonly firstHeight?: number;
  /** CometBFT's height of its first block. */
  readonly initialHeight: number;
  /** Of the validators of that block. */
  readonly voteKeys: readonly PublicKeyHex[];
}

/** CometBFT hashes these into its headers, so they must never change. A block holds `BLOCK_BYTES_CAP`, evidence and a commit. */
const consensusParams = {
  block: { max_bytes: String(12 * 1024 * 1024), max_gas: '-1' },
  evidence: { max_age_num_blocks: '100000', max_age_duration: '172800000000000', max_bytes: String(1024 * 1024) },
  validator: { pub_key_types: ['ed25519'] },
  version: { app: '0' },
  abci: { vote_extensions_enable_height: '0' },
};

/** CometBFT's `genesis.json`. */
export function genesisJson({ chain, period, initialHeight, voteKeys }: CometGenesis): string {
  return JSON.stringify({
    genesis_time: new Date(period.timeMs).toISOString(),
    chain_id: cometChainId(chain, period.fromHeight),
    initial_height: String(initialHeight),
    consensus_params: consensusParams,
    validators: voteKeys.map((key) => ({ pub_key: cometPublicKey(key), power: String(COMET_POWER) })),
    app_hash: '',
  });
}
