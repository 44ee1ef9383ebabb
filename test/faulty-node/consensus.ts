/** Faults of a validator: its votes, its clock, its state machine and its storage. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { createApplication } from '../../src/state-machine/application.ts';
import { decodeConsensusMessage, encodeConsensusMessage } from '../../src/codec/consensus-wire.ts';
import { bytesEqual, concatBytes } from '../../src/codec/index.ts';
import { signBytes } from '../../src/consensus/index.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { blockIdOf } from '../../src/ledger/index.ts';
import type { ExecutedBlock } from '../../src/ports/application.ts';
import { messageKind } from '../../src/replica/tendermint/inbox.ts';
import { databaseFolder } from '../../src/db/index.ts';
import type { Database } from '../../src/db/lmdb/database.ts';
import { DenseDatabase } from '../../src/db/lmdb/dense-database.ts';
import { RewritableLmdb } from '../../src/db/lmdb/rewrite.ts';
import { Table } from '../../src/db/lmdb/table.ts';
import { copyDatabase, openDatabaseOver } from '../../src/db/open-database.ts';
import type { Hash } from '../../src/types/brand.ts';
import type { Block } from '../../src/types/chain.ts';
import type { TxResult } from '../../src/types/transaction.ts';
import { forever, overriding, withMesh, withWorld, type Fault } from './wrap.ts';

const DOUBLE_VOTES_MAX = 20;
/** A transaction of the store with more writes than this holds a block. */
const SMALL_WRITES_MAX = 4;

export const clockOffBy =
  (offsetMs: number): Fault =>
  (ports) => {
    const now = Date.now.bind(Date);
    Date.now = () => now() + offsetMs;
    return ports;
  };

/** To such a node, requests come in quick succession even on a busy machine. */
export const clockRunsSlowly: Fault = (ports) => {
  const now = Date.now.bind(Date);
  const startMs = now();
  Date.now = () => startMs + Math.floor((now() - startMs) / 5);
  return ports;
};

/** After each of its first votes for a block, it also signs and sends one for nil. */
export const signsTwice: Fault = (ports, { acted }) => {
  let count = 0;
  return withMesh(ports, (mesh, { genesis, identity }) => ({
    broadcast: (channel, frame) => {
      mesh.broadcast(channel, frame);
      if (channel !== 'consensus' || frame[0] !== messageKind || count === DOUBLE_VOTES_MAX) return;
      const vote = decodeConsensusMessage(frame.subarray(1));
      if (vote.kind !== 'vote' || vote.blockId === null) return;
      const sign = (blockId: Hash | null): Uint8Array =>
        identity.vote.sign(signBytes(genesis.hash, { ...vote, blockId }));
      const isOwn = bytesEqual(sign(vote.blockId), vote.signature);
      if (!isOwn) return;
      count += 1;
      acted();
      const second = encodeConsensusMessage({ ...vote, blockId: null, signature: sign(null) });
      mesh.broadcast(channel, concatBytes(Uint8Array.of(messageKind), second));
    },
  }));
};

/** Its state machine computes another app hash for every block in which a transaction gets this decision. */
export const divergesOn =
  (decision: TxResult['decision']): Fault =>
  (ports, { acted }) => {
    const differs = ({ txs }: ExecutedBlock): boolean => txs.some(({ result }) => result.decision === decision);
    const withOtherHash = (block: Block): Block => {
      acted();
      return { ...block, header: { ...block.header, appHash: 'ff'.repeat(32) as Hash } };
    };
    return withWorld(ports, ({ createApp = createApplication }) => ({
      createApp: (options) => {
        const app = createApp(options);
        return overriding(app, {
          prepareInSteps: undefined,
          prepareProposal: (input) => {
            const executed = app.prepareProposal(input);
            if (!differs(executed)) return executed;
            const block = withOtherHash(executed.block);
            return { ...executed, block, blockId: blockIdOf(block.header, nativeBackend.sha256) };
          },
          processProposal: (block) => {
            const result = app.processProposal(block);
            return result.ok && differs(result.executed) ? app.processProposal(withOtherHash(block)) : result;
          },
        });
      },
    }));
  };

/** Its API accepts mutations, which a correct node takes only from its own webhook. */
export const acceptsMutations: Fault = (ports) =>
  withWorld(ports, ({ createApp = createApplication }) => ({
    createApp: (options) => {
      const app = createApp(options);
      // No proxy, because a benchmark measures this node.
      return { ...app, kindOf: (tx) => (app.kindOf(tx) === 'mutation' ? 'tick' : app.kindOf(tx)) };
    },
  }));

/** Writes nothing to its write-ahead log, and replays no record of it. */
export const skipsWal: Fault = (ports) =>
  withWorld(ports, (world) => ({
    openWal: async (...args) => {
      const { wal, replay } = await world.openWal(...args);
      const nothing = async (): Promise<void> => undefined;
      return { wal: overriding(wal, { append: nothing, truncateBefore: nothing }), replay: { ...replay, records: [] } };
    },
  }));

/** Starts without the position of its last signature, and goes on signing when a peer shows it one that it forgot. */
export const forgetsSignatures: Fault = (ports) =>
  withWorld(
    { ...ports, openHost: (options) => ports.openHost({ ...options, onDuplicateSigner: () => undefined }) },
    (world) => ({
      openWal: async (...args) => {
        const { wal, replay } = await world.openWal(...args);
        return { wal, replay: { ...replay, triple: null } };
      },
    }),
  );

/** Its store works on a copy, so the next start finds none of the writes that it acknowledged. */
export const storeLosesWrites: Fault = (ports) =>
  withWorld(ports, (world) => ({
    openDatabase: async (dir, options) => {
      const copy = `${dir}-${randomUUID()}`;
      await copyDatabase(dir, copy);
      return world.openDatabase(copy, options);
    },
  }));

/** Its store shows a block at once, like a correct one, but never writes it to disk. */
export const storeHangs: Fault = (ports) =>
  withWorld(ports, () => ({
    openDatabase: (dir, options) => {
      const path = join(dir, databaseFolder);
      const table = new Table(path, hangingOnBlocks(new DenseDatabase(new RewritableLmdb(path))));
      return openDatabaseOver(table, { dir, ...options, onClose: () => undefined });
    },
  }));

function hangingOnBlocks(database: Database): Database {
  const collected: (() => unknown)[] = [];
  return overriding(database, {
    put: (key, value) => collected.push(() => database.put(key, value)),
    remove: (key) => collected.push(() => database.remove(key)),
    batch: async (collect) => {
      collect();
      const writes = collected.splice(0);
      if (writes.length > SMALL_WRITES_MAX) await forever();
      return database.batch(() => writes.forEach((write) => write()));
    },
  });
}
