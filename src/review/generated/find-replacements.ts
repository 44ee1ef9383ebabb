/** Pairs ConfigMaps and Secrets by what the workloads of a proposal read before and after it. Their names and labels prove nothing. */
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { Content } from '../objects/content-review.ts';
import { isSamePlace, type Precedent } from '../objects/object-change.ts';
import type { KnownObjects, Stated } from './known-objects.ts';
import { isSameSwitch, switchesBetween, type Switch } from './references.ts';
import type { Replacement } from './replacement.ts';

type Listed = Content & { readonly isUngoverned?: boolean };

interface Use extends Switch {
  readonly workload: ChangeAttributes;
  /** Not only the proposer states that the workload read the old object there. */
  readonly isConfirmed: boolean;
}

/** `contents`: the changes, the follow-ups, and then the ungoverned objects. `precedents`: one for each of them, or none. */
export async function findReplacements(
  known: Pick<KnownObjects, 'workload' | 'content'>,
  contents: readonly Listed[],
  precedents: readonly (Precedent | undefined)[],
): Promise<readonly Replacement[]> {
  const steps = [...contents.entries()].filter(
    ([, { change, grant }]) => grant === undefined && change.attributes.subresource === '',
  );
  const stepsAt = (place: ChangeAttributes) => steps.filter(([, one]) => isSamePlace(one.change.attributes, place));
  const stated = (index: number, { change, body, isUngoverned = false }: Listed): Stated | undefined =>
    body?.whole.old ? { index, change, old: body.whole.old, isUngoverned } : undefined;
  const deletionOf = (place: ChangeAttributes): Stated | undefined =>
    stepsAt(place).flatMap(([i, one]) => (one.body?.whole.new === null && stated(i, one)) || [])[0];

  const usesOf = async ([i, content]: (typeof steps)[number]): Promise<readonly Use[]> => {
    const changed = content.body?.whole.new;
    if (!changed?.['spec']) return [];
    const from = (old: JsonObject | null | undefined): readonly Switch[] => (old ? switchesBetween(old, changed) : []);
    // The Pods of a Job cannot change, so it is deleted and created again, or it is a hook that voters know.
    const before = stated(i, content) ?? deletionOf(content.change.attributes);
    const workload = before?.change.attributes ?? content.change.attributes;
    if (before === undefined)
      return from(precedents[i]?.body.whole.old).map((one) => ({ ...one, workload, isConfirmed: true }));
    const shown = from(before.old);
    const real = shown.length === 0 ? [] : from(await known.workload(before).catch(orUndefined));
    return shown.map((one) => ({ ...one, workload, isConfirmed: real.some((other) => isSameSwitch(one, other)) }));
  };

  const replacementOf = async (uses: readonly Use[]): Promise<readonly Replacement[]> => {
    const { resource, from, to, workload } = uses.find(({ isConfirmed }) => isConfirmed) ?? (uses[0] as Use);
    const placeOf = (name: string): ChangeAttributes => ({ ...workload, group: '', version: 'v1', resource, name });
    const place = placeOf(to);
    const all = stepsAt(place).map(([, one]) => one);
    const [write, ...more] = all.filter(({ change }) => change.attributes.operation !== 'DELETE');
    // The approval scope `diff` binds only the changed fields of an update, so nobody checks the rest of its result.
    const isResultOpen = write?.change.binding === 'diff' && write.change.attributes.operation === 'UPDATE';
    if (more.length > 0 || isResultOpen || (all.length > 0 && !write?.body?.whole.new)) return [];
    const find = (name: string) =>
      known
        .content({
          place: placeOf(name),
          workload,
          deletion: deletionOf(placeOf(name)),
          isApproving: write?.isUngoverned !== true,
        })
        .catch(orUndefined);
    const next = write?.body?.whole.new ? { object: write.body.whole.new } : await find(to);
    if (next === undefined) return [];
    const workloads = uses.flatMap((one) => (one.isConfirmed ? [one.workload] : []));
    const old = workloads.length === 0 ? undefined : await find(from);
    return [{ place, next, oldName: from, old, workloads, exists: write?.body?.whole.old !== null }];
  };

  const uses = (await mapConcurrently(steps, READ_AT_ONCE_MAX, usesOf)).flat();
  const pairs = Map.groupBy(uses, (one) => JSON.stringify([one.workload.namespace, one.resource, one.from, one.to]));
  return (await mapConcurrently([...pairs.values()], READ_AT_ONCE_MAX, replacementOf)).flat();
}
