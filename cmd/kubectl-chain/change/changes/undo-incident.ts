/** `propose change --undo breakglass/ID` and `--undo finding/ID`: the reverse of what their ratification shows. */
import {
  difference,
  hidesSomething,
  referencesOf,
  replayRequest,
  withChanges,
  withoutEmptyMetadata,
} from '../../../../src/change/index.ts';
import { at, isObject, jsonEqual, mapAt, textAt } from '../../../../src/change/json.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { breakGlassKey } from '../../../../src/modules/emergency/state-keys.ts';
import { FINDING_OBJECTS_MAX } from '../../../../src/schema/limits.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { readUses, storedWrites } from '../../audit/findings/break-glass-steps.ts';
import { findingById, findingNumber } from '../../audit/findings/findings.ts';
import { withAllWrites } from '../../audit/findings/all-writes.ts';
import { foundSteps } from '../../audit/findings/found-steps.ts';
import { netChanges, withoutAt, type NetChange, type Step } from '../../audit/findings/net-change.ts';
import { identityOf, type Identity } from '../../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../core/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { hanging } from '../../core/output/prose.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { deletionRequest } from '../../core/prediction/deletion.ts';
import { retryOnConflict } from '../../core/prediction/predict-request.ts';
import { objectName } from '../../core/proposals/review/names.ts';
import { bodyBetween } from '../../core/proposals/review/object-change.ts';
import { failedWith } from '../../core/terminal/api-status.ts';
import { usageError } from '../../core/terminal/usage-error.ts';
import type { ApplyOptions, Prediction } from './author-apply/propose-and-apply.ts';
import { proposerOf } from './change-counter.ts';
import { restoringRequest, type Undoer } from './undo.ts';

const HIDDEN = 'the log does not have its secret values; propose it from your files';

export const isIncident = (word: string): boolean => /^(breakglass|findings?)\//.test(word);

/** The writes of a break-glass or a finding, and where it began in the log. */
interface Incident {
  readonly leaf: number;
  readonly steps: readonly Step[];
}

/** Warns of each object that it cannot restore. Throws CLI_USAGE, CLI_NOT_FOUND, CLI_NOTHING. */
export async function incidentPrediction(
  session: Session,
  words: readonly string[],
  options: ApplyOptions,
): Promise<Prediction> {
  const { terminal } = session;
  const identity = (await proposerOf(session, options)) ?? (await identityOf(session, options));
  const changes = await incidentChanges(session, identity, words);
  const kube = new KubeApi(terminal, session.options);
  const by = { kube, user: await kube.whoAmI() };
  // --apply predicts again after the vote.
  const warned = new Set<NetChange>();
  let isFirst = true;
  const predict = async () => {
    // Each prediction reads the cluster again.
    kube.readOnce();
    const requests: PredictedRequest[] = [];
    for (const change of changes) {
      const { request, obstacle } = await retryOnConflict(kube, () => wayBack(by, change));
      if (request !== undefined) requests.push(request);
      if (obstacle === undefined || warned.has(change)) continue;
      warned.add(change);
      terminal.stderr(hanging('warning: ', `${objectName(change.place)} is not restored: ${obstacle}`));
    }
    if (requests.length === 0 && (options.apply !== true || (isFirst && warned.size > 0)))
      throw new ChainError('CLI_NOTHING', { what: `${words.join(', ')} has left nothing that can be undone` });
    isFirst = false;
    return requests;
  };
  return { predict };
}

async function incidentChanges(
  session: Session,
  identity: Identity,
  words: readonly string[],
): Promise<readonly NetChange[]> {
  const incidents: Incident[] = [];
  for (const word of new Set(words))
    incidents.push(await (word.startsWith('breakglass/') ? ofBreakGlass : ofFinding)(session, identity, word));
  const steps = incidents.toSorted((a, b) => a.leaf - b.leaf).flatMap((one) => one.steps);
  const here = await clusterNameOf(session);
  const other = steps.find(({ place }) => place.cluster !== here);
  if (other)
    throw usageError(`--undo: these changes were made in another cluster; use --cluster-name ${other.place.cluster}`);
  return netChanges(steps);
}

async function ofBreakGlass(session: Session, identity: Identity, word: string): Promise<Incident> {
  const glasses = await evaluateOnState(session.reader, (docs) =>
    (docs.get(KEY.orgs) ?? []).flatMap((org) => docs.get(breakGlassKey(org)) ?? []),
  );
  const found = glasses
    .flatMap(({ open, unratified }) => [...unratified, ...(open ? [open] : [])])
    .find(({ id }) => word === `breakglass/${id}`);
  if (found === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `${word} among those that are not ratified` });
  return { leaf: found.id, steps: await storedWrites(session, await readUses(session, identity, found.uses)) };
}

async function ofFinding(session: Session, identity: Identity, word: string): Promise<Incident> {
  const finding = await findingById(session.reader, await clusterNameOf(session), findingNumber(word));
  if (finding.kind !== 'unattributed')
    throw usageError(
      `--undo ${word}: a finding of the kind ${finding.kind} has no contents to restore; for its repair, run: kubectl chain status`,
    );
  const whole = await withAllWrites(session, finding);
  if (whole === undefined)
    session.terminal.stderr(
      `warning: ${word} lists only its first ${FINDING_OBJECTS_MAX} writes; later ones are not undone\n`,
    );
  return { leaf: finding.openedLeaf, steps: await foundSteps(session, identity, whole ?? finding) };
}

/** The way back for one object. It has both fields if only a part can be restored, and neither if there is nothing to do. */
interface WayBack {
  readonly request?: PredictedRequest;
  readonly obstacle?: string;
}

async function wayBack(by: Undoer, change: NetChange): Promise<WayBack> {
  const { place, before, after, uid } = change;
  const { namespace, name, subresource } = place;
  if (subresource === 'eviction' || (before === null && after === null)) return {};
  if (subresource !== '' && subresource !== 'scale')
    return { obstacle: `a write of ${subresource} cannot be reversed` };
  if (before === undefined || (before !== null && after === undefined))
    return { obstacle: 'its content is unknown; propose it from your files' };
  const served = await by.kube.servedResource(place.group, place.resource);
  // Its fields are those of the version in which it was written.
  const version = before && subresource === '' ? textAt(before, 'apiVersion').replace(/^.*\//, '') : served.version;
  const resource = { ...served, version };
  const live = await by.kube.get(pathOf(resource, resource.isNamespaced ? namespace : '', name));
  if (before === null)
    return live && textAt(live, 'metadata', 'uid') === uid
      ? { request: deletionRequest(by.user, { resource, namespace }, live) }
      : {};
  const { wanted, ...rest } = after ? reversed(before, after, live) : recreated(before, live);
  if (wanted === undefined) return rest;
  try {
    return { ...rest, request: await restoringRequest(by, { resource, namespace }, live, wanted) };
  } catch (error) {
    if (!failedWith(error, 'invalid')) throw error;
    return { obstacle: 'the API server refuses its earlier content; propose it from your files' };
  }
}

type Restored = { readonly wanted?: JsonObject } & Pick<WayBack, 'obstacle'>;

function recreated(before: JsonObject, live: JsonObject | undefined): Restored {
  const kind = textAt(before, 'kind');
  // Its controller has replaced such a Pod.
  if (live !== undefined || (kind === 'Pod' && referencesOf(before).length > 0)) return {};
  if (kind === 'Pod' || kind === 'Job')
    return { obstacle: 'it would run again; if it should, propose it from your files' };
  if (kind === 'PersistentVolumeClaim') return { obstacle: 'a new claim would lack its data; restore its volume' };
  const wanted = replayRequest(
    bodyBetween(null, withoutAt(before, ['metadata'], ['deletionTimestamp', 'deletionGracePeriodSeconds'])),
    undefined,
  );
  return wanted ? { wanted } : { obstacle: HIDDEN };
}

/** Sets the changed fields of the live object back, and keeps all others. */
function reversed(before: JsonObject, after: JsonObject, live: JsonObject | undefined): Restored {
  if (live === undefined) return { obstacle: 'it has been deleted since' };
  if (before['kind'] === 'Scale' && at(live, 'spec', 'replicas') === undefined)
    return { obstacle: 'it keeps its replicas in a field of its own; scale it back' };
  // Removing the time of a restart would only restart the Pods again.
  const content = (object: JsonObject): JsonObject =>
    withoutAt(
      withMetadataMaps(object),
      ['spec', 'template', 'metadata', 'annotations'],
      ['kubectl.kubernetes.io/restartedAt'],
    );
  const all = difference(content(after), content(before));
  const known = all.filter((change) => !('new' in change && hidesSomething(change.new as Json)));
  const patched = withChanges(withMetadataMaps(live), known);
  if (patched === undefined) return { obstacle: 'it has changed too much since; propose it from your files' };
  return {
    ...(!jsonEqual(patched, withMetadataMaps(live)) && {
      wanted: withoutEmptyMetadata(withoutAt(patched, ['metadata'], ['managedFields'])),
    }),
    ...(known.length < all.length && { obstacle: HIDDEN }),
  };
}

/** So that removing the incident's only label or annotation does not remove those that others have added. */
function withMetadataMaps(object: JsonObject): JsonObject {
  const fill = (metadata: Json): Json => (isObject(metadata) ? { annotations: {}, labels: {}, ...metadata } : metadata);
  return mapAt(mapAt(object, ['metadata'], fill), ['spec', 'template', 'metadata'], fill);
}
