/** Reads and rewrites the gate on behalf of a proposal or vote, with the caller's own permissions. */
import {
  confirmedEntries,
  GUARD_NAME,
  guardManifests,
  isDecidingEntry,
  singleEntries,
  textAt,
  withoutZone,
  zoneEntries,
} from '../../../../src/change/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ValidatingWebhook } from '../../../../src/types/kubernetes.ts';
import type { Zone } from '../../../../src/types/zone.ts';
import { clusterNameOf, withClusterContext, type Session } from '../chain/session.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import type { Terminal } from '../terminal/terminal.ts';
import {
  chooseGate,
  CONFIGURATION_TYPE,
  entriesOf,
  webhookConfigurations,
} from '../../../../src/review/cluster/configurations.ts';
import { gateWrite, installedGuard, isOwnEntry, metadataMap, retryOnConflict } from './gate-update.ts';
import { expectedHooks } from './planned-zone.ts';
import { confirmedSettings, type GateSettings } from './settings.ts';
import { applying, gateVerdict, writeOnceLifted } from './writes.ts';

/** A gate whose addresses and CA are those that the chain expects, so the kube context leads to the right cluster. */
export interface VerifiedGate {
  readonly kube: KubeApi;
  readonly installed: JsonObject;
  readonly settings: GateSettings;
}

/** Why the gate was left as it is. */
export interface Obstacle {
  readonly obstacle: string;
}

/** Runs `update`, again after each conflict. The caller's transaction is on the log already, so failures are obstacles. */
export function withVerifiedGate<T>(
  session: Session,
  record: ClusterRecord,
  update: (gate: VerifiedGate) => Promise<T>,
): Promise<T | Obstacle> {
  return retryOnConflict(async () => {
    const gate = await verifiedGate(session, record);
    return 'obstacle' in gate ? gate : update(gate);
  }).catch((error: unknown) => {
    if (!isChainError(error)) throw error;
    return {
      obstacle: failedWith(error, 'Forbidden') ? 'you may not edit webhook configurations' : error.message,
    };
  });
}

async function verifiedGate(session: Session, record: ClusterRecord): Promise<VerifiedGate | Obstacle> {
  if ((await clusterNameOf(session)) !== record.name)
    return { obstacle: 'your kube context points to another cluster' };
  const { terminal, options, context } = withClusterContext(session);
  if (context.server === '' && terminal.env['KUBERNETES_SERVICE_HOST'] === undefined)
    return { obstacle: 'no kube context points to an API server' };
  const kube = new KubeApi(terminal, { requestTimeout: '30s', ...options });
  const installed = chooseGate(await webhookConfigurations(kube));
  if (installed === undefined) return { obstacle: 'the cluster of the kube context has no gate' };
  const settings = confirmedSettings(installed, record, await expectedHooks(session, record));
  if (settings === undefined) return { obstacle: 'the installed gate is not the one that the chain expects' };
  return { kube, installed, settings };
}

export async function replaceEntries(
  terminal: Terminal,
  { kube, installed }: VerifiedGate,
  webhooks: readonly ValidatingWebhook[],
): Promise<Obstacle | undefined> {
  const metadata = {
    name: nameOf(installed),
    labels: metadataMap(installed, 'labels'),
    annotations: metadataMap(installed, 'annotations'),
  };
  const guard = (await installedGuard(kube)) === 'former' ? [applying(...guardManifests())] : [];
  for (const each of [...guard, gateWrite({ ...CONFIGURATION_TYPE, metadata, webhooks }, installed)]) {
    if ((await gateVerdict(kube, each)) === 'held') return { obstacle: 'a policy governs the gate itself' };
    await writeOnceLifted(terminal, kube, `'${GUARD_NAME}'`, each);
  }
  return undefined;
}

/** Changes nothing else: a newer edition of the conditions is the administrator's decision. */
export function entriesWithZone(installed: JsonObject, zone: Zone): readonly ValidatingWebhook[] {
  const own = entriesOf(installed).filter(isOwnEntry);
  const entries = singleEntries(own);
  const zoned = entries.map(withoutZone).flatMap((closed) => (closed.zone ? zoneEntries(closed.entry, zone) : []));
  const byName = new Map([...entries, ...zoned].map((entry) => [textAt(entry, 'name'), entry]));
  const widened = [...byName.values()] as ValidatingWebhook[];
  return own.some(isDecidingEntry) ? widened.flatMap(confirmedEntries) : widened;
}
