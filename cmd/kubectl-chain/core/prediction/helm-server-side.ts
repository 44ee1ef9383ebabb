/** The server-side apply of Helm 4 (pkg/kube/client.go): its migration from client-side apply, and its conflicts. */
import { mapAt, textAt, withMember } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import type { PredictedRequest } from './canonical.ts';
import { conflictsOf } from './conflicts.ts';
import { isEntryOf, managedFieldsOf, withoutReleasedFields, withStringDataOf } from './field-ownership.ts';
import { mergeFor } from './helm-merge.ts';
import {
  dryRunAsNew,
  predictRequests,
  withoutManagedFields,
  writeRequest,
  type ApplyContext,
  type ObjectWithLive,
} from './predict-request.ts';

/** Helm 3 and 4 have the same field manager. The helm-controller of Flux has another one. */
const MANAGER = 'helm';
const FLAGS = ['--server-side', `--field-manager=${MANAGER}`];

export const isServerSideHelm = ({ flags }: Pick<ApplyContext, 'flags'>): boolean =>
  FLAGS.every((flag) => flags.includes(flag));

const isClientSideEntry = (entry: Json): boolean => isEntryOf(entry, MANAGER, 'Update');

/** Whether Helm has written it by a client-side patch, whose fields it has not taken over since. */
export const hasClientSideFields = ({ old }: ObjectWithLive): boolean => managedFieldsOf(old).some(isClientSideEntry);

export const wasAppliedByHelm = ({ old }: ObjectWithLive): boolean =>
  managedFieldsOf(old).some((entry) => isEntryOf(entry, MANAGER, 'Apply'));

/**
 * Helm first takes over the fields of its client-side patches, so that its apply removes those that the chart has lost.
 * A dry run cannot take that first step, and keeps them. So they are removed here, and the API server sets the defaults again.
 */
export async function predictMigrations(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
): Promise<readonly PredictedRequest[]> {
  const { kube, user, flags } = context;
  const between = await withoutMigration({ ...context, flags: [...flags, '--force-conflicts'] }, objects);
  const stripped = objects.map(({ object }, i) =>
    withStringDataOf(object, withoutClientSideFields(between[i] as JsonObject)),
  );
  const answers = await kube.dryRun('replace', stripped.map(withoutManagedFields));
  // The entries of the replacement would say that the author chose the ports that the API server has allocated.
  return objects.map((one, i) =>
    writeRequest(user, one, withEntries(answers[i] as JsonObject, managedFieldsOf(between[i] as JsonObject))),
  );
}

/** Each object after an apply that keeps the client-side fields. If the API server refuses that mixture, it is merged here. */
async function withoutMigration(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
): Promise<readonly JsonObject[]> {
  try {
    return (await predictRequests(context, objects)).map(({ object }) => object as JsonObject);
  } catch (error) {
    if (!failedWith(error, 'invalid')) throw error;
    if (objects.length > 1) {
      const middle = objects.length >> 1;
      const first = await withoutMigration(context, objects.slice(0, middle));
      return [...first, ...(await withoutMigration(context, objects.slice(middle)))];
    }
    // Only the API server knows which fields an apply owns. If it refuses a new object too, the first error is the better one.
    const [created] = await dryRunAsNew(context, objects).catch(() => Promise.reject(error as Error));
    const [one] = objects as readonly [ObjectWithLive];
    const merged = mergeFor(one)({}, one.object, one.old as JsonObject);
    return [withEntries(merged, [...managedFieldsOf(one.old), ...managedFieldsOf(created as JsonObject)])];
  }
}

const withEntries = (object: JsonObject, entries: readonly Json[]): JsonObject =>
  mapAt(object, ['metadata'], (metadata) => withMember(metadata as JsonObject, 'managedFields', entries));

function withoutClientSideFields(object: JsonObject): JsonObject {
  const { released = [], kept = [] } = Object.groupBy(managedFieldsOf(object), (entry) =>
    isClientSideEntry(entry) ? 'released' : 'kept',
  );
  const ofVersion = released.filter((entry) => textAt(entry, 'apiVersion') === textAt(object, 'apiVersion'));
  return withoutReleasedFields(object, ofVersion, kept);
}

/**
 * For each object that Helm cannot apply without --force-conflicts: who owns which fields. `migrates`: Helm first takes
 * over the fields of its own client-side patches.
 */
export async function helmConflicts(
  { kube }: Pick<ApplyContext, 'kube'>,
  objects: readonly ObjectWithLive[],
  migrates: boolean,
): Promise<ReadonlyMap<JsonObject, string>> {
  const isHarmless = (entry: Json): boolean =>
    isEntryOf(entry, MANAGER, 'Apply') ||
    textAt(entry, 'subresource') === 'status' ||
    (migrates && isClientSideEntry(entry));
  // Most objects have no other owner, and need no second dry run. Without any entry, the API server invents an owner.
  const shared = objects.filter(
    ({ old }) => old !== null && (managedFieldsOf(old).length === 0 || !managedFieldsOf(old).every(isHarmless)),
  );
  const applied = shared.map(({ object }) => object);
  return conflictsOf(kube, applied, FLAGS, migrates ? MANAGER : undefined);
}
