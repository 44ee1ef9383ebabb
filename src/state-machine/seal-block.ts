import type { AppState, BlockHeader } from '../types/chain.ts';
import type { Hash } from '../types/brand.ts';
import type { ApplicationInfo, ExecutedBlock, ProposeInput } from '../ports/application.ts';
import type { BlockWrites, TreeSource } from '../ports/state.ts';
import { toHex } from '../codec/index.ts';
import { encodeArchived } from '../ledger/archive.ts';
import { txRootOf } from '../ledger/block.ts';
import { nextAppVersion } from '../execution/active-config.ts';
import type { ExecutedTxs } from './execute-block.ts';
import type { Chain } from '../execution/execution.ts';
import { KEY } from '../execution/state-keys.ts';
import { proposalDigestsKey, proposalKey } from '../modules/proposals/state-keys.ts';
import { appHashOf, blockIdOf, paramsHashOf, validatorsHashOf } from '../ledger/header.ts';
import { blockLeafBytes, setChangeLeafBytes } from '../ledger/leaf.ts';
import { appendLeaves, leafHash } from '../ledger/log/merkle.ts';
import type { StateOverlay } from '../ledger/state/state-overlay.ts';
import { stateProofToJson } from '../ledger/state/state-proof.ts';
import type { StateTree } from '../ledger/state/state-tree.ts';

/** The fields of a block's header that do not depend on its transactions. */
export type BlockTerms = Omit<ProposeInput, 'txs'>;

/** The data on which a block is executed: everything up to the block before it. */
export interface BlockBase {
  readonly last: ApplicationInfo;
  readonly tree: StateTree;
  readonly source: Pick<TreeSource, 'readNode'>;
}

/**
 * Makes a block from executed transactions: its own leaf, the log with all its leaves, the app hash over log and state, and the header with these
 * hashes.
 */
export function sealBlock(
  { sha256, hash: chain }: Chain,
  { last, tree, source }: BlockBase,
  { height, timeMs, previous, proposer, lastCertificate, lastCertificateHash }: BlockTerms,
  { taken, hashes, leaves, txs, indexes, execution }: ExecutedTxs,
  overlay: StateOverlay,
): ExecutedBlock {
  const { validators, params, appVersion } = last;
  const nextValidators = execution.docs.get(KEY.validators) ?? validators;
  const nextParams = execution.docs.get(KEY.params) ?? params;
  const hashesOfConfig = {
    validatorsHash: validatorsHashOf(validators, sha256),
    nextValidatorsHash: validatorsHashOf(nextValidators, sha256),
    paramsHash: paramsHashOf(params, sha256),
  };
  const stateRoot = overlay.root();
  const changed = hashesOfConfig.validatorsHash !== hashesOfConfig.nextValidatorsHash;
  const fields = { height, timeMs, appVersion, stateRoot, ...hashesOfConfig, previous };
  const blockLeaf = changed ? setChangeLeafBytes(fields, validators, nextValidators) : blockLeafBytes(fields);
  const allLeaves = [...leaves, blockLeaf];
  const first = last.state.logSize;
  const log = appendLeaves(
    sha256,
    first,
    (level, index) => source.readNode(level, index),
    allLeaves.map((bytes) => leafHash(sha256, bytes)),
  );
  const state: AppState = { logSize: log.size, logRoot: toHex(log.root) as Hash, stateRoot };
  const header: BlockHeader = {
    v: 1,
    appVersion,
    chain,
    height,
    previous,
    txRoot: txRootOf(hashes, sha256),
    appHash: appHashOf(state, sha256),
    ...hashesOfConfig,
    proposer,
    timeMs,
    lastCertificateHash,
  };
  return {
    block: { header, lastCertificate, txs: taken },
    blockId: blockIdOf(header, sha256),
    state,
    writes: {
      buckets: overlay.bucketWrites(),
      nodes: log.nodes,
      leaves: allLeaves.map((bytes, i) => [first + i, bytes] as const),
      indexes,
      archive: archived(execution.retired, last, tree),
    },
    txs,
    decisions: execution.decisions,
    proposals: [...execution.changedProposals].sort((a, b) => a - b),
    nextValidators,
    nextAppVersion: nextAppVersion(execution.docs, sha256),
    params: nextParams,
  };
}

/** The last state of proposals that have left the state, proven against the root in the leaf of the previous block. */
function archived(ids: readonly number[], { height, state }: ApplicationInfo, tree: StateTree): BlockWrites['archive'] {
  return ids.map((id) => {
    const keys = [proposalKey(id), proposalDigestsKey(id)];
    const entries = keys.map((key) => ({ key, proof: stateProofToJson(tree.prove(key)) }));
    return [proposalKey(id), encodeArchived({ v: 1, height, leaf: state.logSize - 1, entries })] as const;
  });
}
