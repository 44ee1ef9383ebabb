import { join } from 'node:path';
import { nativeBackend } from '../crypto/index.ts';
import { KEY } from '../execution/state-keys.ts';
import { attestationAt } from '../views/stored-leaf.ts';
import { Bodies } from '../replica/bodies.ts';
import { BodyRetention } from '../replica/body-retention.ts';
import { BodyCopies } from '../replica/copies/body-copies.ts';
import { stateDocument } from '../replica/state-document.ts';
import { UnapprovedBodies } from './unapproved/unapproved-bodies.ts';
import type { ClusterId, OrgId, ValidatorId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import { ClusterKeys, entitled } from '../../webhook/ledger/cluster-keys.ts';
import { CommandLines } from '../../webhook/ledger/command-lines.ts';
import { LastBackups } from './backup-job/last-backups.ts';
import { BodyReaders } from './readers/body-readers.ts';
import type { NodeCore } from './core.ts';
import { votersOnWrite } from '../governance/members/readers.ts';

const { sha256 } = nativeBackend;

/** What a node stores beside the chain. */
export interface OffChain {
  /** What a peer may read depends on its organisation. */
  readonly orgOf: (peer: ValidatorId) => OrgId;
  readonly clusterKeys: ClusterKeys;
  readonly bodies: Bodies;
  readonly readers: BodyReaders;
  readonly copies: BodyCopies;
  readonly commandLines: CommandLines;
  readonly lastBackups: LastBackups;
  readonly retention: BodyRetention;
  readonly unapproved: UnapprovedBodies;
}

export function offChainParts({ config, self, host, own, duty, log, info, warn, now }: NodeCore): OffChain {
  const { app, mesh, store } = host;
  const clusters = (): readonly ClusterId[] => stateDocument(app, KEY.clusters) ?? [];
  const nodes = (): readonly Validator[] => [...app.validators(), ...app.joiners().map(({ validator }) => validator)];
  const orgOf = (peer: ValidatorId): OrgId => nodes().find(({ id }) => id === peer)?.org ?? (peer as string as OrgId);
  const isOtherReplica = ({ id, org }: Validator): boolean => org === self.org && id !== self.id;
  const otherReplicas = (): readonly ValidatorId[] =>
    nodes().flatMap((node) => (isOtherReplica(node) ? [node.id] : []));
  const unapproved: UnapprovedBodies = new UnapprovedBodies({
    app,
    store,
    logSize: () => app.info().state.logSize,
    isCurrent: () => host.notReadyReason() === null && store.gap === null && !host.hasOpenBlock,
    details: (proposal) => bodies.localDetails(proposal),
    sha256,
    nowMs: now,
    log,
  });
  const copies = new BodyCopies({
    store,
    network: mesh,
    replicas: otherReplicas,
    isErased: (hash) => app.isErased(hash),
    onStored: (hash) => unapproved.stored(hash),
    nowMs: now,
    warn,
  });
  const clusterKeys = new ClusterKeys({
    dir: join(config.dataDir, 'cluster-keys'),
    self: self.id,
    org: self.org,
    sha256,
    network: mesh,
    orgOf,
    cluster: (name) => app.cluster(name),
    registered: (name) => app.clusterKeyId(name),
    clusters,
    makesKeys: () => duty.isMine,
    publish: async (cluster, keyId) => {
      await own.submit({ kind: 'cluster-key', cluster, keyId });
    },
    info,
    warn,
  });
  const readers = new BodyReaders({ org: self.org, reader: app, store, network: mesh, bodies: () => bodies });
  const bodies: Bodies = new Bodies({
    readers,
    store,
    network: mesh,
    sha256,
    org: self.org,
    proposal: (id) => app.proposal(id),
    live: () => app.liveProposals(),
    checkDetails: (proposal, details) => app.checkDetails(proposal, details),
    gathered: (id) => app.gatheredDetails(id),
    clusters: () => clusters().map((name) => ({ name, orgs: entitled(app.cluster(name)) })),
    refusedAt: (leaf) => attestationAt(store, leaf),
    isErased: (hash) => app.isErased(hash),
    retentionMs: () => app.params().bodyRetentionMs,
    nowMs: now,
    chainTimeMs: () => app.info().timeMs,
    publish: async (proposal, details) => {
      void commandLines.hold(details).catch((error: Error) => warn('no command line', { reason: error.message }));
      const gathered = app.gatheredDetails(proposal) === undefined ? {} : { gathered: true as const };
      await own.submit({ kind: 'body-held', proposal, details, ...gathered });
    },
    warn,
    onStored: (hash) => unapproved.stored(hash),
    onDraft: (hash, lifeMs) => unapproved.lend(hash, lifeMs),
    copies,
  });
  const commandLines = new CommandLines({
    bodies,
    clusterKeys,
    network: mesh,
    proposal: (id) => app.proposal(id),
    isGoverned: ({ attributes }) => votersOnWrite(app.policies(), attributes).length > 0,
  });
  return {
    orgOf,
    clusterKeys,
    bodies,
    readers,
    copies,
    commandLines,
    lastBackups: new LastBackups({ dataDir: config.dataDir, network: mesh, replicas: otherReplicas, now }),
    retention: new BodyRetention({ app, bodies, store, sha256, log }),
    unapproved,
  };
}
