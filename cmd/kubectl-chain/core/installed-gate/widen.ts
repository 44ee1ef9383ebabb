/** Widens the closed zone when a policy is proposed, so that the policy holds without the chain as soon as it is in force. */
import { GUARD_NAME, guardManifests, textAt, withoutZone, zoneEntries } from '../../../../src/change/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { coversScope } from '../../../../src/governance/scope-order.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ValidatingWebhook, ValidatingWebhookConfiguration } from '../../../../src/types/kubernetes.ts';
import type { GateScope, Zone } from '../../../../src/types/zone.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { clusterNameOf, withClusterContext, type Session } from '../chain/session.ts';
import { clusterRecords } from '../chain/state-documents.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { nameOf } from '../cluster/objects.ts';
import { printable } from '../terminal/printable.ts';
import { chooseGate, CONFIGURATION_TYPE, entriesOf, webhookConfigurations } from './configurations.ts';
import { gateWrite, installedGuard, isOwnEntry, metadataMap, retryOnConflict } from './gate-update.ts';
import { expectedHooks, installedZone, plannedZone, proposedPolicies, widened } from './planned-zone.ts';
import { confirmedSettings } from './settings.ts';
import { applying, gateVerdict, writeOnceLifted } from './writes.ts';

/** A cluster whose gate must cover more if a proposal is executed. */
export interface Widening {
  readonly record: ClusterRecord;
  readonly afterVote: GateScope;
}

/** The installed zone, or why it is not wider. */
type Outcome = { readonly zone: Zone | undefined } | { readonly obstacle: string };

export async function wideningsOf(session: Session, config: readonly ConfigChange[]): Promise<readonly Widening[]> {
  const proposed = proposedPolicies(config);
  const changed = config.flatMap((change) => (change.type === 'cluster-put' ? [change.cluster] : []));
  if (proposed.length === 0 && changed.length === 0) return [];
  const records = await clusterRecords(session.reader);
  const inForce = records.some(({ failClosed }) => failClosed === 'governed') ? await policiesInForce(session) : [];
  return records.flatMap((record) => {
    const next = changed.find(({ name }) => name === record.name) ?? record;
    const afterVote = requiredScope(next, [...inForce, ...proposed]);
    return coversScope(requiredScope(record, inForce), afterVote) ? [] : [{ record, afterVote }];
  });
}

/** The proposal is on the log already, so an obstacle is a note and not a failure. */
export async function widen(session: Session, widening: Widening, config: readonly ConfigChange[]): Promise<void> {
  const { record, afterVote } = widening;
  const note = (text: string): void => session.terminal.stderr(`note: ${text}\n`);
  const install = `somebody who may write its webhook configurations must run \`kubectl chain install\``;
  if (proposedPolicies(config).length > 0) {
    const outcome = await retryOnConflict(() => widenGate(session, record, config)).catch((error: unknown) => {
      if (!isChainError(error)) throw error;
      return { obstacle: printable(error.message) };
    });
    if ('obstacle' in outcome)
      return note(
        `the closed zone of cluster ${record.name} was not widened: ${outcome.obstacle}\n  The policy holds there only while the webhooks answer: after the vote, ${install}.`,
      );
    const { zone } = outcome;
    if (coversScope({ ...requiredScope({ ...record, failClosed: 'all' }, []), ...(zone && { zone }) }, afterVote))
      return note(`the gate of cluster ${record.name} now fails closed for what this proposal governs`);
  }
  note(`only the vote can close all that this proposal covers in cluster ${record.name}: after it, ${install}`);
}

async function widenGate(session: Session, record: ClusterRecord, config: readonly ConfigChange[]): Promise<Outcome> {
  if ((await clusterNameOf(session)) !== record.name)
    return { obstacle: 'the kube context is that of another cluster' };
  const { terminal, options } = withClusterContext(session);
  const kube = new KubeApi(terminal, { requestTimeout: '30s', ...options });
  const installed = chooseGate(await webhookConfigurations(kube));
  if (installed === undefined) return { obstacle: 'the cluster of the kube context has no gate' };
  if (confirmedSettings(installed, record, await expectedHooks(session, record)) === undefined)
    return { obstacle: 'the installed gate is not the one that the chain expects' };
  const before = installedZone(installed);
  const planned = await plannedZone(session, record, before, config);
  if (before === undefined || planned === undefined) return { zone: before };
  const zone = widened(before, planned);
  if (coversScope({ zone: before }, { zone })) return { zone: before };
  const guard = (await installedGuard(kube)) === 'former' ? [applying(...guardManifests())] : [];
  for (const each of [...guard, gateWrite(withZone(installed, zone), installed)]) {
    if ((await gateVerdict(kube, each)) === 'held') return { obstacle: 'a policy governs the gate itself' };
    await writeOnceLifted(terminal, kube, `'${GUARD_NAME}'`, each);
  }
  return { zone };
}

/** Changes nothing else: a newer edition of the conditions is the administrator's decision. */
function withZone(installed: JsonObject, zone: Zone): ValidatingWebhookConfiguration {
  const entries = entriesOf(installed).filter(isOwnEntry);
  const zoned = entries.map(withoutZone).flatMap((closed) => (closed.zone ? zoneEntries(closed.entry, zone) : []));
  const byName = new Map([...entries, ...zoned].map((entry) => [textAt(entry, 'name'), entry]));
  return {
    ...CONFIGURATION_TYPE,
    metadata: {
      name: nameOf(installed),
      labels: metadataMap(installed, 'labels'),
      annotations: metadataMap(installed, 'annotations'),
    },
    webhooks: [...byName.values()] as ValidatingWebhook[],
  };
}
