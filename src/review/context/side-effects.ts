/** What a write would change although its diff does not show it: replicas, and fields that need no votes. */
import { LAST_APPLIED } from '../../change/index.ts';
import { at, listAt, textAt } from '../../change/json.ts';
import { objectName } from '../../client/sentences/objects.ts';
import { someOf } from '../../codec/english.ts';
import { pathOf } from '../../codec/object-path.ts';
import { accountOf, shortUser } from '../../governance/accounts.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import { named, say, type Text } from '../../text/sentence.ts';
import type { ChangeAttributes, Commitments, Replicas } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import type { BoundChange } from '../bases/checked-base.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { ifReadable } from '../cluster/api-status.ts';
import { listOf } from '../cluster/list-of.ts';
import { livePath } from '../cluster/live-object.ts';
import { nameOf } from '../cluster/objects.ts';
import type { ClusterReader } from '../cluster/reader.ts';
import { isWriteTo } from '../records/latest-change.ts';
import type { Remark } from '../remark.ts';
import { reachableCluster, type Sources } from '../sources.ts';
import { writesAfter, type LaterWrite } from './later-writes.ts';
import { pathsOverlap } from './likeness.ts';
import type { Focus, ReadChange } from './subject.ts';

const READ_AT_ONCE = 4;
const AUTOSCALERS = { group: 'autoscaling', version: 'v2', resource: 'horizontalpodautoscalers' };

/** What the reader's cluster says about a workload that has an autoscaler. */
interface Autoscaled {
  readonly autoscaler: string;
  /** Undefined if the reader may not read the workload, as is the next. */
  readonly replicas: number | undefined;
  /** Whether the file that was last applied sets the replicas. Only a client-side apply records that. */
  readonly isInFile: boolean | undefined;
}

export async function sideEffects(sources: Sources, focus: Focus): Promise<Remark[]> {
  const updates = focus.changes.filter(({ change }) => change.attributes.operation === 'UPDATE');
  const workloads = updates.filter((one) => replicasOf(one) !== undefined);
  const watched = updates.filter((one) => workloads.includes(one) || one.change.commitment.ignored !== undefined);
  const places = watched.map(({ change }) => change.attributes);
  // A draft has just been computed from the live objects.
  const [{ writes, unsearched }, { autoscaled, unread }] = await Promise.all([
    writesAfter(sources.reader, focus.proposal ? places : [], focus.proposal?.openedLeaf ?? 0),
    readAutoscaled(sources, focus, workloads),
  ]);
  const writesTo = ({ change }: ReadChange) =>
    writes.filter(({ attributes }) => isWriteTo(change.attributes)(attributes));
  // The log shows what an autoscaler has done, so the cluster is missed only by a change that scales on purpose.
  const blind = unread.filter((one) => replicasOf(one)?.asked !== replicasOf(one)?.was);
  const namesOf = (changes: readonly ReadChange[]): Text =>
    named(someOf(changes.map(({ change }) => objectName(change.attributes))));
  const busy = watched.filter(({ change }) => unsearched.some((one) => isWriteTo(one)(change.attributes)));
  const unchecked = (kind: string, changes: readonly ReadChange[], text: Text): readonly Remark[] =>
    changes.length === 0 ? [] : [{ kind, level: 'unchecked', text }];
  return [
    ...workloads.flatMap((one) => replicasRemark(one, writesTo(one), autoscaled.get(one)) ?? []),
    ...watched.flatMap((one) => freeFieldsRemark(one.change, writesTo(one)) ?? []),
    ...unchecked('autoscalers-unchecked', blind, say`cannot see whether an autoscaler manages ${namesOf(blind)}`),
    ...unchecked('writes-unchecked', busy, say`not all writes to ${namesOf(busy)} since this proposal were searched`),
  ];
}

function replicasOf({ change: { attributes, commitment }, body }: ReadChange): Replicas | undefined {
  if (attributes.scaleTo === undefined) return commitment.replicas;
  const was = at(body?.whole.old, 'spec', 'replicas');
  return { asked: attributes.scaleTo, was: typeof was === 'number' ? was : null };
}

const scaledTo = ({ scaleTo }: ChangeAttributes, { replicas }: Partial<Commitments> = {}): number | undefined =>
  scaleTo ?? (replicas?.asked === replicas?.was ? undefined : replicas?.asked);

function replicasRemark(one: ReadChange, writes: readonly LaterWrite[], seen?: Autoscaled): Remark | undefined {
  const { attributes, commitment, binding } = one.change;
  const { asked, was } = replicasOf(one) as Replicas;
  const last = writes.find((write) => scaledTo(write.attributes, write.commitment) !== undefined);
  const now = seen?.replicas ?? (last && scaledTo(last.attributes, last.commitment)) ?? was;
  const object = named(objectName(attributes));
  const autoscaler = seen && say`its autoscaler ${named(seen.autoscaler)}`;
  const scaler = autoscaler ?? named(shortUser(last?.attributes.user ?? ''));
  const since = say`${scaler} has scaled ${object} to ${now ?? 0} replicas since this was proposed`;
  const warning = (kind: string, text: Text): Remark => ({ kind, level: 'warning', text });
  if (asked !== was) {
    if (now === asked) return undefined;
    const from = now === null ? '' : say` from ${now}`;
    if (autoscaler)
      return warning('autoscaled', say`scales ${object}${from} to ${asked} replicas, against ${autoscaler}`);
    return now === was
      ? undefined
      : warning('replicas-overridden', say`${since}, so this scales it${from} to ${asked}`);
  }
  // Only the approval of a result lets a request set the reviewed number again; see `setsUnreviewedReplicas`.
  if (binding !== 'result' || commitment.restart === true || seen?.isInFile === false) return undefined;
  if (now !== asked)
    return warning(
      'replicas-overridden',
      say`${since}; a file or chart that sets the replicas also scales it back from ${now ?? 0} to ${asked}`,
    );
  if (autoscaler === undefined || seen?.isInFile !== true) return undefined;
  const text = say`the file of ${object} sets its replicas, so each apply overrides ${autoscaler}`;
  return { kind: 'autoscaled', level: 'note', text };
}

/** The approval does not cover such fields, so a file can set them back. Controllers write their own all the time, and no file has those. */
function freeFieldsRemark({ attributes, commitment }: BoundChange, writes: readonly LaterWrite[]): Remark | undefined {
  const edits = writes
    .filter((write) => write.commitment !== undefined && accountOf(write.attributes.user) === undefined)
    .flatMap(({ attributes: { user, paths } }) => paths.map((path) => ({ user, path })))
    .filter(({ path }) => path !== '' && commitment.ignored?.some((free) => pathsOverlap(free, path)));
  if (edits.length === 0) return undefined;
  const all = (field: 'user' | 'path'): Text => named(someOf([...new Set(edits.map((edit) => edit[field]))]));
  return {
    kind: 'changed-since',
    level: 'warning',
    text: say`${all('user')} changed ${all('path')} of ${named(objectName(attributes))} since this was proposed; a file or chart with the old value undoes that`,
  };
}

async function readAutoscaled(sources: Sources, focus: Focus, workloads: readonly ReadChange[]) {
  const kube = workloads.length === 0 ? undefined : await reachableCluster(sources, focus.cluster);
  const autoscaled = new Map<ReadChange, Autoscaled>();
  if (kube === undefined) return { autoscaled, unread: workloads };
  const unread: ReadChange[] = [];
  const deleted = focus.changes.flatMap(({ change: { attributes } }) =>
    attributes.operation === 'DELETE' ? auditKey.object(attributes) : [],
  );
  const namespaces = [...Map.groupBy(workloads, ({ change }) => change.attributes.namespace)];
  await mapConcurrently(namespaces, READ_AT_ONCE, async ([namespace, inside]) => {
    const autoscalers = await listOf(kube, pathOf(AUTOSCALERS, namespace, ''));
    if (autoscalers === undefined) unread.push(...inside);
    for (const one of inside) {
      const { attributes } = one.change;
      const found = autoscalers?.find((autoscaler) => manages(autoscaler, attributes));
      if (found === undefined) continue;
      const place = { ...attributes, ...AUTOSCALERS, name: nameOf(found) };
      if (!deleted.includes(auditKey.object(place))) autoscaled.set(one, await readWorkload(kube, attributes, found));
    }
  });
  return { autoscaled, unread };
}

function manages(autoscaler: JsonObject, { group, resource, name }: ChangeAttributes): boolean {
  const target = (field: string): string => textAt(autoscaler, 'spec', 'scaleTargetRef', field);
  const targetGroup = target('apiVersion').split('/').at(-2) ?? '';
  // A request names the resource, and an autoscaler the kind. The plural may change the last letter.
  const stem = target('kind').toLowerCase().slice(0, -1);
  return target('name') === name && targetGroup === group && resource.startsWith(stem);
}

async function readWorkload(kube: ClusterReader, place: ChangeAttributes, autoscaler: JsonObject): Promise<Autoscaled> {
  const live = await ifReadable(kube.get(livePath(place)));
  const replicas = at(live, 'spec', 'replicas');
  // KEDA scales through a HorizontalPodAutoscaler that it makes, but people know only their ScaledObject.
  const owner = listAt(autoscaler, 'metadata', 'ownerReferences').find((one) => textAt(one, 'kind') === 'ScaledObject');
  return {
    autoscaler: owner === undefined ? nameOf(autoscaler) : `${textAt(owner, 'name')} (KEDA)`,
    replicas: typeof replicas === 'number' ? replicas : undefined,
    isInFile: setsReplicas(textAt(live, 'metadata', 'annotations', LAST_APPLIED)),
  };
}

function setsReplicas(lastApplied: string): boolean | undefined {
  try {
    return at(JSON.parse(lastApplied) as JsonObject, 'spec', 'replicas') !== undefined;
  } catch {
    return undefined;
  }
}
