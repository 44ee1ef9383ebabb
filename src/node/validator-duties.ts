import { toHex } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { hasReplicas } from '../governance/replicas.ts';
import { FENCE_TICK } from '../modules/clock/tick.ts';
import { originOf, rootOf } from '../ledger/index.ts';
import { Checkpoints } from '../replica/signing/checkpoints.ts';
import { EngineReport } from '../replica/signing/engine-report.ts';
import { Handovers } from '../replica/signing/handovers.ts';
import { Joining } from '../replica/signing/joining.ts';
import { KeyRotations } from '../replica/signing/key-rotation.ts';
import { LossReport } from '../replica/signing/loss-report.ts';
import { Poller } from '../replica/signing/poller.ts';
import { ReplicaChanges, vouchingWith } from '../replica/signing/replica-changes.ts';
import type { Hash } from '../types/brand.ts';
import type { BackgroundTask, NodeCore } from './core.ts';
import { Ticker } from './ticker.ts';

const { sha256 } = nativeBackend;

/** What a validator does besides its votes. */
export interface ValidatorDuties {
  readonly checkpoints: Checkpoints;
  readonly handovers: Handovers;
  readonly losses: LossReport;
  /** All duties that run in the background. */
  readonly all: readonly BackgroundTask[];
}

export function validatorDuties(core: NodeCore, holdsRecords: () => boolean): ValidatorDuties {
  const { config, genesis, self, identity, host, own, info, warn, now } = core;
  const { app, mesh, store } = host;
  const chain = genesis.hash;
  const origin = originOf(genesis.genesis.chainName, chain);
  const checkpoints = new Checkpoints({
    origin,
    self: self.id,
    signer: (publicKey) => identity.checkpoint.of(publicKey),
    backend: nativeBackend,
    network: mesh,
    local: store.local,
    tree: () => {
      const { logSize, logRoot } = app.info().state;
      return { size: logSize, root: logRoot };
    },
    rootAt: (size) => toHex(rootOf(sha256, size, (level, index) => store.readNode(level, index))) as Hash,
    validators: () => app.info().validators,
    fenceReason: () => host.halted ?? host.lostHistoryReason,
    unsignedHandover: () => handovers.unsignedHandover,
    nowMs: now,
    warn,
  });
  const handovers: Handovers = new Handovers({
    self: self.id,
    replica: config.replica,
    origin,
    backend: nativeBackend,
    network: mesh,
    reader: app,
    checkpoints,
    holds: (publicKey) => identity.checkpoint.of(publicKey) !== undefined,
    local: store.local,
    stateAt: (height) => (height === app.info().height ? app.info().state : store.state(height)),
    publish: (handover) => own.submit({ kind: 'handover', ...handover }),
    warn,
  });
  const rotations = new KeyRotations({
    chain,
    self: self.id,
    keys: { tx: identity.tx, checkpoint: identity.checkpoint },
    registered: () => own.registered(),
    gate: own.gate,
    publish: (rotation) => own.submit({ kind: 'key-rotation', ...rotation }),
    now,
    info,
    warn,
  });
  const joining = new Joining({
    self: self.id,
    app,
    connected: () => mesh.connected(),
    catchingUpTo: () => host.catchingUpTo,
    publish: (join) => own.submit({ kind: 'validator-join', ...join }),
  });
  const replicas = new ReplicaChanges({
    self: self.id,
    vouchedKeys: identity.firstVoteSeed === null ? undefined : vouchingWith(chain, identity.firstVoteSeed),
    app,
    connected: () => mesh.connected(),
    isCatchingUp: () => host.catchingUpTo !== null,
    holdsRecords,
    publish: (change) => own.submit(change),
    now,
  });
  const engineReport = new EngineReport({
    config,
    identity,
    app,
    registered: () => own.registered(),
    isCatchingUp: () => host.catchingUpTo !== null,
    publish: (report) => own.submit({ kind: 'engine-ready', ...report }),
    now,
    warn,
  });
  const losses = new LossReport({
    self: self.id,
    app,
    store,
    publish: (claim) => own.submit({ kind: 'data-loss', ...claim }),
  });
  const nextDue = (): ReturnType<typeof app.nextDue> =>
    host.isFencedForBlocks && hasReplicas(app.validators())
      ? { dueMs: app.info().timeMs, id: FENCE_TICK }
      : app.nextDue();
  const ticker = new Ticker(
    // An old state contains deadlines that the others applied long ago.
    { nextDue: () => (host.catchingUpTo === null ? nextDue() : null) },
    ({ dueMs, id }) => void own.submit({ kind: 'tick', dueMs, id, height: app.info().height }),
    now,
  );
  return {
    checkpoints,
    handovers,
    losses,
    all: [ticker, handovers, new Poller([rotations, joining, replicas, engineReport, losses])],
  };
}
