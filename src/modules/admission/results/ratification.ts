import { isEviction } from '../../../change/index.ts';
import { activePolicies } from '../../../execution/active-config.ts';
import type { Execution } from '../../../execution/execution.ts';
import { policiesOfObject } from '../../../governance/governed-object.ts';
import { requirementOfPolicy } from '../../../governance/requirement.ts';
import type { Hash, LeafIndex, StateKey } from '../../../types/brand.ts';
import type { AttestedChange, ObjectPlace } from '../../../types/change.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import type { Finding, FoundObject } from '../../findings/types.ts';
import { objectHash } from '../../proposals/review-hashes.ts';
import { closeBreakGlassRefusals } from '../incident-refusals.ts';
import type { AcceptedState } from './accepted-state.ts';
import { ENTRIES_MAX, withEntry, type At } from './entries.ts';
import { isExplained } from './explained.ts';
import { historyOf, resultKey } from './history.ts';
import type { ObjectState } from './reviewed-base.ts';
import type { HistoryEntry } from './transitions.ts';
import { ignoredMetadata, keepsContent, keepsReplicas } from './leads-to.ts';
import { witnessedAt, witnessedKey } from './witnessed.ts';

// What was written without votes becomes the accepted state by its ratification: an emergency write, or a bypass that observers found.

/** The object of an emergency write, until that is ratified. A ratification names only records. */
const emergencyKey = (leaf: number) => `emergency-write/${leaf}` as StateKey<ObjectPlace>;

/** What break-glass or a ticket did. Undefined if it changed neither content nor replicas. */
export function noteEmergency(
  x: Execution,
  state: ObjectState,
  change: AttestedChange,
  at: At,
): HistoryEntry | undefined {
  const { attributes, commitment } = change;
  const { cluster, group, resource, namespace, name, operation, subresource, scaleTo } = attributes;
  const onlyScales = subresource === 'scale' || (keepsContent(change) && !keepsReplicas(change));
  const isContent = operation !== 'CONNECT' && (subresource === '' || isEviction(attributes)) && !keepsContent(change);
  if (!onlyScales && !isContent) return undefined;
  const place = { cluster, group, resource, namespace, name };
  x.docs.put(emergencyKey(at.leaf), place);
  const replicas = scaleTo ?? commitment.replicas?.asked;
  if (onlyScales) return { ...at, did: 'emergency', replicas };
  const { base, result, next = result } = commitment;
  forgetControlPlane(x, place);
  // Its ratifiers read this write, and not what somebody else had put there around the gate.
  const isWhole = operation !== 'DELETE' && next !== undefined && (!base || isExplained(x, state, base));
  const content = isWhole
    ? ratifiedState(x, place, 0, { forms: [next], replicas: null, ...ignoredMetadata(change) })
    : null;
  return { ...at, did: 'emergency', content, replicas };
}

/** Call this when a vote ratifies these records. */
export function acceptEmergencies(x: Execution, records: readonly number[], by: number): void {
  closeBreakGlassRefusals(x, records, 'ratified');
  for (const record of records) {
    const place = x.docs.get(emergencyKey(record));
    if (place === undefined) continue;
    x.docs.delete(emergencyKey(record));
    append(x, place, (at) => ({ ...at, did: 'ratify-emergency', record, by }));
  }
}

/** Call this when enough observers have reported that an object was written around the gate. */
export function noteFound(x: Execution, place: ObjectPlace, { resourceVersion }: FoundObject, leaf: LeafIndex): void {
  if (x.appVersion < SINCE_VERSION.rights) return;
  const object = objectHash(x.chain.sha256, place);
  x.docs.put(witnessedKey(object), { ...witnessedAt(x.docs, object), found: { leaf, resourceVersion } });
  forgetControlPlane(x, place);
}

/** The content to be ratified has what the control plane wrote before, so that must not explain a later repair. */
function forgetControlPlane(x: Execution, place: ObjectPlace): void {
  const object = objectHash(x.chain.sha256, place);
  const { controlled, ...others } = witnessedAt(x.docs, object);
  if (x.appVersion >= SINCE_VERSION.fewerRights && controlled !== undefined) x.docs.put(witnessedKey(object), others);
}

/** Call this for each object of a finding that a vote ratifies. */
export function acceptFound(x: Execution, finding: Finding, object: FoundObject, by: number): void {
  if (x.appVersion < SINCE_VERSION.rights) return;
  const { resourceVersion } = object;
  const place = { ...object, cluster: finding.cluster };
  const hash = objectHash(x.chain.sha256, place);
  const witnessed = witnessedAt(x.docs, hash);
  const latest = witnessed.found?.resourceVersion === resourceVersion ? witnessed.found : undefined;
  if (latest !== undefined) x.docs.put(witnessedKey(hash), { ...witnessed, found: undefined });
  const content = object.content && ratifiedState(x, place, by, object.content);
  const found = latest?.leaf ?? finding.openedLeaf;
  const deletedBy = object.reason === 'deleted' ? by : undefined;
  append(x, place, (at) => ({ ...at, did: 'ratify-finding', found, resourceVersion, content, deletedBy }));
}

function ratifiedState(
  x: Execution,
  place: ObjectPlace,
  proposal: number,
  { forms, replicas, ignored }: NonNullable<FoundObject['content']>,
): AcceptedState {
  const policies = policiesOfObject(activePolicies(x), place);
  return {
    proposal,
    requirements: policies.map(requirementOfPolicy),
    object: forms[0] as Hash,
    replicas,
    ...(ignored && { ignored }),
    adopted: { policy: policies[0]?.name ?? '', forms, isRatified: true },
  };
}

/** A ratification may run at the start of a block, and so has no leaf of its own. It comes after every entry so far. */
function append(x: Execution, place: ObjectPlace, entry: (at: At) => HistoryEntry): void {
  const history = historyOf(x.docs, x.chain.sha256, place);
  const leaf = Math.max(history.recent.at(-1)?.leaf ?? -1, history.own.through) as LeafIndex;
  x.docs.put(resultKey(x.chain.sha256, place), withEntry(history, entry({ leaf, atMs: x.timeMs }), ENTRIES_MAX));
}
