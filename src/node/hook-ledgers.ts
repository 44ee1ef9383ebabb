import { createAdmissionLedger } from '../../webhook/ledger/admission.ts';
import { entitled, type ClusterKeys } from '../../webhook/ledger/cluster-keys.ts';
import type { CommandLines } from '../../webhook/ledger/command-lines.ts';
import { awaitingEarlierWrites } from '../../webhook/ledger/earlier-writes.ts';
import { KnownRefusals } from '../../webhook/ledger/known-refusals.ts';
import { LoadShedder } from '../../webhook/ledger/load-shedder.ts';
import { MutationSubmitter, type PutBody } from '../../webhook/ledger/mutation-submitter.ts';
import { OpenZone } from '../../webhook/ledger/open-zone.ts';
import { OutageDetector } from '../../webhook/ledger/outage-detector.ts';
import { QuorumCheck } from '../../webhook/ledger/quorum-check.ts';
import type { SpooledObjects } from '../../webhook/ledger/spooled-objects.ts';
import type { TicketService } from '../../webhook/ledger/tickets.ts';
import { isNodeConnection } from '../change/index.ts';
import type { ErrorCode } from '../errors/registry.ts';
import { retentionMs } from '../views/retention.ts';
import { ClusterScopes } from '../views/cluster-scopes.ts';
import type { AdmissionLedger, OpenZoneLedger, Outage } from '../ports/admission-ledger.ts';
import { nodesOfCluster, type Bodies } from '../replica/bodies.ts';
import { lacksWitness, witnessed } from '../replica/pool/witnesses.ts';
import type { UnapprovedBodies } from './unapproved/unapproved-bodies.ts';
import type { ClusterId, Hash } from '../types/brand.ts';
import { STORE_KEY } from '../modules/store/state-keys.ts';
import type { BodyReaders } from './readers/body-readers.ts';
import type { NodeCore } from './core.ts';
import type { DiskReserve } from './disk/reserve.ts';
import { NearApprovals } from './near-approvals.ts';
import { RefusedControllers } from '../../webhook/ledger/refused-controllers.ts';
import { operatorsOf } from '../views/voted-operators.ts';
import { userBindingKey } from '../execution/state-keys.ts';
import { nativeBackend } from '../crypto/index.ts';
import { utf8Decode } from '../codec/index.ts';
import type { UserBinding } from '../types/chain.ts';

/** The time that a member has for `propose again`, after a rejected request was repeated. */
const LENT_BODY_LIFE_MS = 600_000;

interface Deps extends Pick<NodeCore, 'self' | 'host' | 'own' | 'log'> {
  readonly chain: Hash;
  readonly cluster: ClusterId;
  readonly bodies: Bodies;
  readonly readers: BodyReaders;
  readonly unapproved: UnapprovedBodies;
  readonly commandLines: CommandLines;
  readonly clusterKeys: ClusterKeys;
  readonly tickets: TicketService;
  readonly spooled: SpooledObjects;
  readonly reserve: Pick<DiskReserve, 'reason'>;
  /** Counts another refusal for this open proposal. */
  readonly refusedAgain: (proposal: number) => void;
}

/** Connects the ledgers of the two routes of a webhook to the replica. They share their limits. */
export function hookLedgers(deps: Deps): {
  readonly ledger: AdmissionLedger;
  readonly openZone: OpenZoneLedger;
  readonly refusedControllers: RefusedControllers;
} {
  const { chain, cluster, self, host, own, bodies, clusterKeys, tickets, refusedAgain, log } = deps;
  const { app, mempool, submitter } = host;
  const near = new NearApprovals({
    reader: app,
    details: (proposal) => bodies.localDetails(proposal),
    stored: (hash) => host.store.getBody(hash),
  });
  const now = (): number => Date.now();
  const warn = (message: string, details: object): void => log.warn(details, message);
  const readBarrier = (limitMs: number): Promise<boolean> => host.readBarrier(limitMs);
  const allowedAreRecorded = (limitMs: number): Promise<boolean> => host.allowedAreRecorded(limitMs);
  const awaitEarlierWrites = awaitingEarlierWrites({
    allowedAreRecorded,
    spooled: deps.spooled,
    replicas: () =>
      app.validators().flatMap(({ id, org }) => (org === self.org && host.mesh.connected().includes(id) ? [id] : [])),
    network: host.mesh,
    readBarrier,
  });
  const putBody = bodyKeeper(deps);
  const putLentBody = bodyKeeper(deps, LENT_BODY_LIFE_MS);
  const stages: Omit<Parameters<typeof createAdmissionLedger>[0], 'quorum'> = {
    reader: app,
    clusterKey: () => clusterKeys.get(cluster),
    readBarrier,
    awaitEarlierWrites,
    knownRefusals: new KnownRefusals({
      reader: app,
      readBarrier: (limitMs) => host.writeBarrier(limitMs),
      awaitEarlierWrites,
      now,
      putBody,
      hasCommand: (hash) => bodies.sealed(hash) !== undefined,
      refusedAgain,
      lendBody: (change) => {
        deps.unapproved.lend(change.attestation.bodyHash, LENT_BODY_LIFE_MS);
        return putLentBody(change);
      },
    }),
    shedder: new LoadShedder({
      witnessed: (attestation, limitMs) => witnessed({ org: self.org, app, mempool }, cluster, attestation, limitMs),
      queuedMs: (user) => host.queuedMs(user),
      now,
    }),
    mutations: new MutationSubmitter({
      chain,
      node: self.id,
      reader: app,
      signed: (payload, submit) => own.signed(payload, submit),
      submitter,
      allowedAreRecorded: (limitMs) => host.receiptedAreRecorded(limitMs),
      putBody,
      now,
      warn,
    }),
    nearApproval: (attestation, body) => near.of(attestation, body),
    now,
    warn,
  };
  const quorum = {
    notReadyReason: () => host.notReadyReason(),
    waitUntilReady: (limitMs: number) => host.waitUntilReady(limitMs),
    putBody,
    now,
  };
  const outage = (user: string): Outage => ({ ...missingNodes(deps), hasTicket: tickets.unused(user).length > 0 });
  const refusedControllers = refusedControllersOf(deps);
  const watched = (ledger: AdmissionLedger): AdmissionLedger => ({
    ...ledger,
    async decide(attestation, ...rest) {
      const outcome = await deps.unapproved.whileDeciding(attestation.bodyHash, () =>
        ledger.decide(attestation, ...rest),
      );
      refusedControllers.decided(attestation.attributes, outcome);
      return outcome;
    },
  });
  return {
    refusedControllers,
    ledger: {
      ...watched(
        createAdmissionLedger({ ...stages, tickets, quorum: new QuorumCheck({ ...quorum, tickets, outage }) }),
      ),
      isNodeConnection: (request) =>
        request.operation === 'CONNECT' && isNodeConnection(request, app.cluster(cluster), app.validators()),
    },
    openZone: openZoneOf(deps, watched(createAdmissionLedger({ ...stages, quorum: new QuorumCheck(quorum) }))),
  };
}

function bodyKeeper({ host: { app }, cluster, bodies, readers, commandLines }: Deps, lifeMaxMs = Infinity): PutBody {
  return async ({ attestation, body, command }, usesTicket) => {
    const { bodyHash, attributes } = attestation;
    const orgs = [...entitled(app.cluster(cluster))];
    const lifeMs = retentionMs(app.params(), app.policies(), attributes);
    if (lifeMs === undefined) {
      if (app.stateGet(STORE_KEY) !== undefined) bodies.keepInMemory(bodyHash, body, orgs);
      return 'not kept';
    }
    const sealed = command === undefined ? undefined : commandLines.sealed(cluster, bodyHash, command);
    const all = [...orgs, nodesOfCluster(cluster), ...readers.ofWrite(attestation, usesTicket)];
    await bodies.keep(bodyHash, body, all, Math.min(lifeMs, lifeMaxMs), sealed);
    return undefined;
  };
}

function refusedControllersOf({ host: { app }, cluster }: Deps): RefusedControllers {
  const operators = operatorsOf(app, cluster);
  return new RefusedControllers({
    isMember: (user) => {
      const stored = app.stateGet(userBindingKey(nativeBackend.sha256, cluster, user));
      return stored !== undefined && (JSON.parse(utf8Decode(stored)) as UserBinding).member !== null;
    },
    policies: () => app.policies(),
    operators: () => operators().voted,
    now: () => Date.now(),
  });
}

function openZoneOf(deps: Deps, ledger: AdmissionLedger): OpenZoneLedger {
  const { app, mempool } = deps.host;
  const now = (): number => Date.now();
  const outages = new OutageDetector({
    knownOutage: () => knownOutage(deps),
    lacksWitness: (attestation) => lacksWitness({ org: deps.self.org, app, mempool }, attestation),
    height: () => app.info().height,
    now,
  });
  const scopes = new ClusterScopes(app, deps.cluster);
  const isDiskLow = (): boolean => deps.reserve.reason() !== null;
  return new OpenZone({ ledger, reader: app, zone: () => scopes.current().required.zone, outages, isDiskLow, now });
}

/** A node that catches up is no outage: the chain works, and load can cause the lag. */
function knownOutage(deps: Deps): ErrorCode | undefined {
  const { host, cluster, self } = deps;
  if (host.app.cluster(cluster)?.hooks.some(({ orgs }) => orgs.includes(self.org)) !== true) return 'LEDGER_NOT_A_HOOK';
  if (host.halted !== null) return 'NODE_NOT_READY';
  if (host.notReadyReason()?.code === 'NO_QUORUM') return 'NO_QUORUM';
  return missingNodes(deps).missingHooks.length > 0 ? 'WEBHOOK_HOOK_DOWN' : undefined;
}

function missingNodes({ host, self, cluster }: Deps): Omit<Outage, 'hasTicket'> {
  const present = new Set([self.id, ...host.mesh.connected()]);
  const validators = host.app.validators();
  const missing = validators.flatMap(({ id }) => (present.has(id) ? [] : [id]));
  const isMissing = (org: string): boolean =>
    org !== self.org && !validators.some((one) => one.org === org && present.has(one.id));
  const hooks = host.app.cluster(cluster)?.hooks ?? [];
  return { missing, missingHooks: hooks.filter(({ orgs }) => orgs.every(isMissing)) };
}
