import { replicaId } from '../../../src/governance/replicas.ts';
import { replicaBytes } from '../../../src/modules/committee/validators/replicas.ts';
import { ReplicaChanges } from '../../../src/replica/signing/replica-changes.ts';
import { toBase64, toHex } from '../../../src/codec/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { originOf, rootOf, type LoadedGenesis } from '../../../src/ledger/index.ts';
import { NodeApiBackend } from '../../../src/node/api-backend.ts';
import { Checkpoints } from '../../../src/replica/signing/checkpoints.ts';
import { Handovers } from '../../../src/replica/signing/handovers.ts';
import type { ConsensusHost } from '../../../src/replica/host.ts';
import { Joining } from '../../../src/replica/signing/joining.ts';
import { Poller } from '../../../src/replica/signing/poller.ts';
import { decodeSetsRequest, encodeSets } from '../../../src/replica/blocks/validator-sets.ts';
import type { Hash, ValidatorId } from '../../../src/types/brand.ts';
import { orgOf, validatorOf } from './genesis.ts';
import type { SimKeys } from './keys.ts';
import { quietLogger } from './quiet.ts';

/** As in src/node/peer-requests.ts. */
const setsMax = 100;

interface Deps {
  readonly id: ValidatorId;
  readonly replica: number;
  readonly keys: SimKeys;
  readonly genesis: LoadedGenesis;
  readonly host: ConsensusHost;
  readonly nowMs: () => number;
  /** True if clients request a checkpoint of every tree from this node. */
  readonly isRead: () => boolean;
  readonly holdsRecords: () => boolean;
  /** Signs a transaction of this node and submits it. */
  readonly publish: (content: object) => Promise<unknown>;
}

/** The tasks of a node for a change of the validator set, besides its host: it proves that it is in sync, and hands over. Built as in src/node/validator-duties.ts. */
export class SetDuties {
  readonly #checkpoints: Checkpoints;
  readonly #handovers: Handovers;
  readonly #joining: Poller;
  readonly #isRead: () => boolean;
  readonly #served: Pick<NodeApiBackend, 'handovers'>;

  constructor({ id, replica, keys, genesis, host, nowMs, isRead, holdsRecords, publish }: Deps) {
    this.#isRead = isRead;
    const { app, mesh, store } = host;
    const { backend } = keys;
    const warn = (message: string, details: object): void => quietLogger.warn(details, message);
    const served = { genesis, store, reader: app, lastCertificate: () => host.certificate };
    this.#served = new NodeApiBackend(served as ConstructorParameters<typeof NodeApiBackend>[0]);
    const origin = originOf(genesis.genesis.chainName, genesis.hash);
    const own = keys.signer(`${id} checkpoint`);
    this.#checkpoints = new Checkpoints({
      origin,
      self: id,
      signer: (publicKey) => (publicKey === own.publicKey ? own : undefined),
      backend,
      network: mesh,
      local: store.local,
      tree: () => ({ size: app.info().state.logSize, root: app.info().state.logRoot }),
      rootAt: (size) => toHex(rootOf(backend.sha256, size, (level, index) => store.readNode(level, index))) as Hash,
      validators: () => app.info().validators,
      fenceReason: () => host.halted ?? host.lostHistoryReason,
      unsignedHandover: () => this.#handovers.unsignedHandover,
      nowMs,
      warn,
    });
    this.#handovers = new Handovers({
      self: id,
      replica,
      origin,
      backend,
      network: mesh,
      reader: app,
      checkpoints: this.#checkpoints,
      holds: (publicKey) => publicKey === own.publicKey,
      local: store.local,
      stateAt: (height) => (height === app.info().height ? app.info().state : store.state(height)),
      publish: (handover) => publish({ kind: 'handover', ...handover }),
      warn,
    });
    const joining = new Joining({
      self: id,
      app,
      connected: () => mesh.connected(),
      catchingUpTo: () => host.catchingUpTo,
      publish: (join) => publish({ kind: 'validator-join', ...join }),
    });
    const replicas = new ReplicaChanges({
      self: id,
      vouchedKeys: (other) => {
        const { voteKey, txKey, tlsKey, checkpointKey } = validatorOf(keys, replicaId(orgOf(0), other));
        const vouched = { voteKey, txKey, tlsKey, checkpointKey };
        const proof = keys.signer(`${orgOf(0)} vote`).sign(replicaBytes(genesis.hash, other, vouched));
        return { keys: vouched, proof: toBase64(proof) };
      },
      app,
      connected: () => mesh.connected(),
      isCatchingUp: () => host.catchingUpTo !== null,
      holdsRecords,
      publish,
      now: nowMs,
    });
    this.#joining = new Poller([joining, replicas]);
  }

  start(): void {
    this.#handovers.start();
    this.#joining.start();
  }

  stop(): void {
    this.#handovers.stop();
    this.#joining.stop();
  }

  /** A block became the state that reads see. */
  onApplied(): void {
    this.#handovers.sign();
    // As GET /v1/checkpoint?fresh=1 does.
    if (this.#isRead()) void this.#checkpoints.note(true).catch(() => undefined);
  }

  async serve(method: string, request: Uint8Array): Promise<Uint8Array> {
    if (method === 'handover') return this.#handovers.serve(request);
    if (method === 'cosign') return this.#checkpoints.serve(request);
    if (method === 'validator-sets') return encodeSets(this.#served.handovers(decodeSetsRequest(request), setsMax));
    throw new ChainError('API_NOT_FOUND', { what: `method ${method}` });
  }
}
