/** Connects the webhook, the observers and the query API to each other and to the replica. It starts none of them. */
import { organisationsOf } from '../governance/replicas.ts';
import type { StoreService } from '../etcd/service.ts';
import type { ReceiversStatus } from '../types/receiver-status.ts';
import { NodeApiBackend } from './api-backend.ts';
import { ApiService } from './api-service.ts';
import { BACKUP_JOB_ROUTES, BackupJobRoutes } from './backup-job/routes.ts';
import type { ClockGuard } from './clock-guard.ts';
import type { NodeCore } from './core.ts';
import { DiskReserve } from './disk/reserve.ts';
import { registerFreeSpace } from './disk/free-space.ts';
import { HookService } from './hook-service.ts';
import type { NodeMetrics } from '../replica/metrics.ts';
import { committedDocuments } from '../replica/state-document.ts';
import { registerMetering } from './metrics/metering.ts';
import { registerObserverGauges } from './metrics/observer-gauges.ts';
import { registerReplicaGauges } from './metrics/replica-gauges.ts';
import { ObserverService } from './observer-service.ts';
import type { OffChain } from './off-chain.ts';
import { trustsLoopback } from './readers/port-forward.ts';
import type { NodePorts } from './ports.ts';
import { Readers } from './readers/readers.ts';
import type { Readiness } from './readiness.ts';
import { ReplicaPeers } from './replicas/peers.ts';
import { nodeStatus } from './status.ts';
import { CertificateExpiry } from './tls/certificate-expiry.ts';
import { TlsReload } from './tls/reload.ts';
import type { ValidatorDuties } from './validator-duties.ts';
import { VolumeWatch } from './volume-watch.ts';

export interface Services {
  /** The first one observes the cluster of this node. */
  readonly observers: readonly [ObserverService, ...ObserverService[]];
  readonly hook: HookService;
  readonly backend: NodeApiBackend;
  readonly replicas: ReplicaPeers;
  readonly api: ApiService;
  readonly tls: TlsReload;
  readonly expiry: CertificateExpiry;
  readonly volume: VolumeWatch;
  readonly reserve: DiskReserve;
}

/** What the services are built on, besides the core. */
export interface NodeParts {
  readonly metrics: NodeMetrics;
  readonly ports: NodePorts;
  readonly readiness: Readiness;
  readonly clock: ClockGuard;
  readonly offChain: OffChain;
  readonly validator: ValidatorDuties;
  readonly storeStatus: () => ReturnType<StoreService['status']> | null;
  readonly receiversStatus: () => ReceiversStatus;
}

export function nodeServices(core: NodeCore, parts: NodeParts): Services {
  const { config, genesis, self, identity, host, own, log, info, warn, now } = core;
  const { metrics, ports, readiness, clock, offChain, validator, storeStatus } = parts;
  const { app, store, submitter } = host;
  const { bodies, readers, clusterKeys, commandLines } = offChain;
  const cluster = { config, self, host, own, duty: core.duty, bodies, clusterKeys, metrics, log, ports };
  const observers: Services['observers'] = [
    new ObserverService({ ...cluster, cluster: config.cluster, admission: () => hook.admission }),
    ...config.observe.map((also) => new ObserverService({ ...cluster, cluster: also, admission: () => undefined })),
  ];
  readiness.waitFor(() => observers[0].notReadyReason);
  registerObserverGauges(metrics, observers);
  registerReplicaGauges(metrics, core);
  registerMetering(metrics, app);
  registerFreeSpace(metrics, config.dataDir);
  const volume = new VolumeWatch({
    config,
    store,
    chain: () => ({ logSize: app.info().state.logSize, validators: organisationsOf(app.validators()).length }),
    now,
    warn,
  });
  const reserve = new DiskReserve({
    dataDir: config.dataDir,
    organisations: () => organisationsOf(app.validators()).length,
    info,
    warn,
  });
  const hook: HookService = new HookService({
    ...cluster,
    reserve,
    readers,
    commandLines,
    unapproved: offChain.unapproved,
    chain: genesis.hash,
    tls: identity.webhook,
    readiness,
    evictionObstacle: (eviction, facts) => observers[0].evictionObstacle(eviction, facts),
    isForged: (precondition, of) => observers[0].isForged(precondition, of),
  });
  const replicas = new ReplicaPeers({ self, app, network: host.mesh, status: () => backend.status() });
  const backend: NodeApiBackend = new NodeApiBackend({
    genesis,
    org: self.org,
    store,
    reader: app,
    lastCertificate: () => host.certificate,
    submitter,
    bodies,
    readers,
    commandLines,
    clusterKeys,
    checkpoints: validator.checkpoints,
    replicas,
    status: () =>
      nodeStatus({
        config,
        self,
        genesis,
        host,
        hook,
        observers,
        clusterKeys,
        clock,
        ends: expiry,
        reserve,
        store: storeStatus(),
        volume: volume.status(),
        receivers: parts.receiversStatus(),
      }),
    notReadyReason: () => host.notReadyReason(),
    readBarrier: (limitMs) => host.readBarrier(limitMs),
    allowedAreRecorded: (limitMs) => host.allowedAreRecorded(limitMs),
    apiCertificates: () => api.certificates,
    now,
  });
  const apiReaders = new Readers({
    chain: genesis.hash,
    docs: committedDocuments(app),
    leafAt: (index) => store.readLeaf(index),
    sentries: config.engine?.sentries ?? [],
    trustsLoopback: trustsLoopback(config.api.listen, process.env),
    openRoutes: config.backup?.job ? BACKUP_JOB_ROUTES : [],
    audiences: () => api.certificates,
    now,
  });
  const api: ApiService = new ApiService({
    checkCaller: (caller) => apiReaders.check(caller),
    config,
    tls: identity.api,
    backend,
    routes: config.backup?.job && new BackupJobRoutes(core, config.backup, offChain.lastBackups, metrics).register,
    readiness: () => readiness.of(),
    metrics,
    log,
  });
  const tls = new TlsReload({
    config,
    current: { api: identity.api, webhook: identity.webhook },
    apply: (files) => {
      api.setTls(files.api);
      if (files.webhook !== null) hook.setTls(files.webhook);
    },
    info,
    warn,
  });
  const expiry = new CertificateExpiry({
    served: () => tls.served,
    authoritiesEndMs: () => observers[0].status()?.authoritiesEndMs,
    metrics,
    now,
    warn,
  });
  return { observers, hook, backend, replicas, api, tls, expiry, volume, reserve };
}
