import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { Request } from 'cosmjs-types/tendermint/abci/types';
import { expect, onTestFinished } from 'vitest';
import { concatBytes, fromHex, toBase64, toHex, utf8Encode } from '../../../../src/codec/index.ts';
import { blockIdMessage, bytesField, varint, varintField } from '../../../../src/ledger/cometbft/protobuf.ts';
import { encodeCometTransactions } from '../../../../src/ledger/cometbft/transactions.ts';
import { cometAddressOf, cometChainId, cometVoteBytes, PRECOMMIT } from '../../../../src/ledger/cometbft/vote.ts';
import { leafHash, rootOfLeafHashes } from '../../../../src/ledger/log/merkle.ts';
import { Frames } from '../../../../src/replica/cometbft/abci-server.ts';
import type { Block } from '../../../../src/types/chain.ts';
import { hashOf, sha256, signerByKey, type TestChain } from '../../state-machine/test-chain.ts';

/** The test speaks for CometBFT on both of its sockets. The process that the node starts only waits to be killed. */

const script = `#!/bin/sh
echo $$ > "$0.pid"
exec sleep 600
mod\tgithub.com/cometbft/cometbft\tv0.38.27\th1:AA=
`;

export function writeProgram(dir: string): string {
  const program = join(dir, 'program');
  writeFileSync(program, script, { mode: 0o755 });
  return program;
}

const rootOf = (leaves: readonly Uint8Array[]): string =>
  toHex(
    rootOfLeafHashes(
      sha256,
      leaves.map((leaf) => leafHash(sha256, leaf)),
    ),
  );

/** CometBFT's block for the next height of this chain, with the precommits of its first `signers` validators. Other fields have their defaults. */
export function cometBlockOf({ app }: TestChain, block: Block, signers = 3) {
  const { validators, comet } = app.info();
  const { fromHeight, height } = comet!;
  const txs = encodeCometTransactions(block, validators, validators, sha256);
  const chainId = cometChainId(app.genesisHash, fromHeight);
  const hashes = {
    ...{ last_commit_hash: '', data_hash: rootOf(txs.map((tx) => sha256(tx))), validators_hash: '' },
    ...{ next_validators_hash: '', consensus_hash: '', app_hash: '', last_results_hash: '', evidence_hash: '' },
    proposer_address: '',
  };
  const hash = rootOf([
    varintField(1, 11),
    bytesField(1, utf8Encode(chainId)),
    varintField(1, height),
    new Uint8Array(),
    blockIdMessage({ hash: '', partsTotal: 0, partsHash: '' }),
    ...Object.values(hashes).map((each) => bytesField(1, fromHex(each))),
  ]);
  const id = { hash, partsTotal: 1, partsHash: hashOf('parts') };
  const vote = cometVoteBytes({
    type: PRECOMMIT,
    height,
    round: 0,
    block: id,
    time: { seconds: 0, nanos: 0 },
    chainId,
  });
  const time = '1970-01-01T00:00:00Z';
  const signatures = validators.slice(0, signers).map(({ voteKey }) => ({
    block_id_flag: 2,
    validator_address: cometAddressOf(voteKey, sha256),
    timestamp: time,
    signature: toBase64(signerByKey(voteKey).sign(vote)),
  }));
  const none = { hash: '', parts: { total: 0, hash: '' } };
  const signedHeader = {
    header: { version: { block: '11' }, chain_id: chainId, height: `${height}`, time, last_block_id: none, ...hashes },
    commit: { height: `${height}`, round: 0, block_id: { hash, parts: { total: 1, hash: id.partsHash } }, signatures },
  };
  return { height, txs, signedHeader };
}

export type CometBlock = ReturnType<typeof cometBlockOf>;

/** Resolves when the node has started the program in `home`, and takes it for a running CometBFT. */
export async function playCometBft(program: string, home: string) {
  const pidOf = (): number => (existsSync(`${program}.pid`) ? Number(readFileSync(`${program}.pid`, 'utf8')) : 0);
  await expect.poll(pidOf).toBeGreaterThan(0);
  const pid = pidOf();
  const config = readFileSync(join(home, 'config', 'config.toml'), 'utf8');
  const socketOf = (key: string): string => new RegExp(`^${key} = "unix://(.*)"`, 'm').exec(config)![1]!;

  const isUp = Promise.withResolvers<void>();
  let showCommit = async (): Promise<unknown> => undefined;
  const resultOf = async ({ method }: { readonly method?: string }): Promise<object> => {
    if (method === 'net_info') isUp.resolve();
    return method === 'commit' ? { signed_header: await showCommit() } : { sync_info: { catching_up: true } };
  };
  const rpc = createServer((request, response) => {
    void json(request)
      .then((call) => resultOf(call as object))
      .then((result) => response.end(JSON.stringify({ result })));
  }).listen(socketOf('laddr'));
  onTestFinished(() => void rpc.close());
  await isUp.promise;

  const abci = connect(socketOf('proxy_app')).on('error', () => undefined);
  const closed = once(abci, 'close').catch(() => undefined);
  const frames = new Frames();
  let onAnswer = (): void => undefined;
  abci.on('data', (chunk: Buffer) => frames.add(chunk).forEach(() => onAnswer()));
  const call = (request: Partial<Request>): Promise<unknown> => {
    const message = Request.encode(request as Request).finish();
    abci.write(concatBytes(varint(message.length), message));
    return Promise.race([new Promise<void>((resolve) => (onAnswer = resolve)), closed]);
  };

  return {
    /** Resolves when the node has answered Commit, or closed the socket. `meanwhile` runs while the node waits for the commit. */
    async decide({ height, txs, signedHeader }: CometBlock, meanwhile?: () => Promise<void>): Promise<void> {
      showCommit = async () => {
        await meanwhile?.();
        return signedHeader;
      };
      await call(Request.fromPartial({ finalizeBlock: { height: BigInt(height), txs: [...txs] } }));
      await call({ commit: {} });
    },
    isRunning(): boolean {
      try {
        return process.kill(pid, 0);
      } catch {
        return false;
      }
    },
  };
}
