import {
  comparableSides,
  redactedPair,
  at,
  attest,
  hasStatedTraits,
  jsonEqual,
  textAt,
  type WholeChange,
  type AttestContext,
  type Review,
} from '../../change/index.ts';
import { matchedPolicies } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import {
  approvesCertificate,
  differOnlyIn,
  normalSides,
  replicasPathOf,
  reviewOf,
  type ObjectWrite,
} from './object-write.ts';
import type { RecentRecord } from './recent-records.ts';
import type { RecordBodies } from './record-bodies.ts';
import { inVersion, versionOf } from './stored-object.ts';

type Paths = readonly (readonly string[])[];

const resized = (list: string): Paths => ['resources', 'resizePolicy'].map((field) => ['spec', list, field]);

/** What a subresource can write. Its metadata counts as a change of the object itself for every policy. */
const WRITABLE: ReadonlyMap<string, Paths> = new Map<string, Paths>([
  ['status', []],
  ['approval', []],
  ['finalize', [['spec', 'finalizers']]],
  ['ephemeralcontainers', [['spec', 'ephemeralContainers']]],
  ['resize', [['spec', 'resources'], ...resized('containers'), ...resized('initContainers')]],
]);

/**
 * Whether the record admitted exactly this write: its uid, its revision and its result. Any organisation's API server may have made up the admission request, and
 * policies go by what an admission request says has changed. So its old object must be the stored one too, and a subresource counts only for its own fields.
 */
export function admits(
  record: RecentRecord,
  write: ObjectWrite,
  { context: keyed, bodies }: { readonly context: Omit<AttestContext, 'appVersion'>; readonly bodies: RecordBodies },
): boolean {
  // Not the rules in force: a record may be from before an upgrade, and the commitments compared here have not changed since version 1, except for Secrets and Pods.
  const context = { ...keyed, appVersion: 1 };
  const { attributes, commitment } = record.attestation;
  const { operation, subresource, version, options } = attributes;
  if (subresource === 'binding') return isPodBinding(attributes, write);
  if (operation !== write.operation || attributes.uid !== uidOf(write)) return false;
  if (operation === 'UPDATE' && attributes.resourceVersion !== String(write.revision)) return false;
  if (operation === 'UPDATE' && subresource === 'scale') return isScale(record.attestation, write, context);
  if (operation === 'UPDATE' ? !keepsToFields(subresource, write) : subresource !== '') return false;
  if (isConverted(version, write)) {
    const sides = subresource === 'status' ? normalSides(write).toReversed() : [write.before, write.after];
    return hasStatedTraits(attributes, sides) && fitsConverted(attributes, write);
  }
  const review = {
    ...reviewOf(write, version),
    subresource,
    options: options === '' ? null : (JSON.parse(options) as JsonObject),
  };
  // The redaction of a Secret or a Pod depends on the rules of its record.
  const rules = [
    context,
    ...(write.resource.kind === 'Secret' ? [{ ...context, appVersion: SINCE_VERSION.governedNamespaces }] : []),
    ...(write.resource.kind === 'Pod' ? [{ ...context, appVersion: SINCE_VERSION.hiddenPasswords }] : []),
  ];
  // An admission request without a default could make the condition of a policy false.
  const isComplete = (object: JsonObject | null): boolean =>
    attributes.unmet === undefined ||
    object === null ||
    jsonEqual(write.custom?.withDefaults(object) ?? object, object);
  const oldObject = (write.before && write.custom?.asRead(write.before, version)) ?? review.oldObject;
  // Nearly every admission request shows exactly these two values. Its commitment proves that without the body.
  if (rules.some((one) => attest({ ...review, oldObject }, one).attestation.commitment.strict === commitment.strict))
    return subresource !== '' || isComplete(review.object);
  const body = bodies.get(record);
  if (body === undefined || (subresource === '' && !isComplete(body.new))) return false;
  return rules.some((one) => showsSame(body, redactedPair(review, one), write));
}

/** The gate judges a generated Namespace by its prefix. But a sender can choose the "random" suffix, and so the name that a policy spells out. */
export function escapesByGeneratedName(attributes: ChangeAttributes, policies: readonly Policy[]): boolean {
  const { generatedName, group, resource, namespace, name } = attributes;
  if (!generatedName || group !== '' || resource !== 'namespaces' || namespace === '') return false;
  const judgedBy = matchedPolicies(policies, attributes);
  return matchedPolicies(policies, { ...attributes, namespace: name }).some((policy) => !judgedBy.includes(policy));
}

/** The admission request may have defaults that the stored value lacks, another version of a custom resource, or fields of a newer Kubernetes. */
function showsSame(body: WholeChange, [before, after]: ReturnType<typeof redactedPair>, write: ObjectWrite): boolean {
  const { resource, custom } = write;
  const asStored = (normal: JsonObject | null, stored: JsonObject | null): JsonObject =>
    normal && stored && custom ? inVersion(normal, resource.group, versionOf(stored)) : (normal ?? {});
  const isSame = (later: JsonObject, earlier: JsonObject, ...free: Paths): boolean =>
    differOnlyIn(...comparableSides(later, earlier, custom), ...free);
  const bases = [body.old ?? {}, asStored(before, write.before)] as const;
  // As in the commitment, a deletion is not bound to the status.
  if (after === null) return isSame(...bases, ['status']);
  return isSame(...bases) && isSame(asStored(after, write.after), body.new ?? {});
}

const uidOf = ({ before, after }: ObjectWrite): string => textAt(before ?? after ?? undefined, 'metadata', 'uid');

function keepsToFields(subresource: string, write: ObjectWrite): boolean {
  if (approvesCertificate(write) && subresource !== 'approval') return false;
  const [after, before] = normalSides(write);
  const keeps = (...path: readonly string[]): boolean => jsonEqual(at(after, ...path), at(before, ...path));
  if (subresource === '')
    return write.custom === undefined
      ? keeps('spec', 'ephemeralContainers')
      : !write.custom.hasStatus(write.resource.version) || keeps('status');
  const paths = WRITABLE.get(subresource);
  const isServed =
    write.custom === undefined || (subresource === 'status' && write.custom.hasStatus(write.resource.version));
  return isServed && paths !== undefined && differOnlyIn(after, before, ['metadata'], ['status'], ...paths);
}

/** Whether the admission request had the object in a form that only the API server can turn into the stored one. */
function isConverted(version: string, { resource, custom }: ObjectWrite): boolean {
  if (custom !== undefined) return custom.converts(version, resource.version);
  if (version === resource.version) return false;
  return resource.group === 'apiextensions.k8s.io' || (resource.group === 'autoscaling' && resource.version === 'v2');
}

/** Bound by key, base and count, and by the parts that the admission request says it changes: policies go by these. */
function fitsConverted({ operation, resourceVersion, paths }: ChangeAttributes, write: ObjectWrite): boolean {
  if (operation === 'DELETE') return resourceVersion === String(write.revision);
  if (operation === 'CREATE') return true;
  const [after, before] = normalSides(write);
  const isDeclared = (part: readonly string[]): boolean => {
    const pointer = `/${part.join('/')}/`;
    const isNamed = paths.some((path) => pointer.startsWith(`${path}/`) || path.startsWith(pointer));
    return isNamed || jsonEqual(at(after, ...part), at(before, ...part));
  };
  // Version 1 of an autoscaler keeps parts of its spec in annotations.
  const content = write.resource.group === 'autoscaling' ? [] : [['spec']];
  return [...content, ['metadata', 'ownerReferences'], ['metadata', 'finalizers']].every(isDeclared);
}

function isScale({ attributes, commitment }: ChangeAttestation, write: ObjectWrite, context: AttestContext): boolean {
  const path = replicasPathOf(write);
  const [after, before] = normalSides(write);
  if (path === undefined || !differOnlyIn(after, before, path)) return false;
  const scaleOf = (object: JsonObject): JsonObject => {
    const replicas = at(object, ...path) ?? 0;
    return { spec: replicas === 0 ? {} : { replicas } };
  };
  const scale = { subresource: 'scale', kind: 'Scale', object: scaleOf(after), oldObject: scaleOf(before) };
  const review: Review = { ...reviewOf(write, attributes.version), ...scale };
  return attest(review, context).attestation.commitment.diff === commitment.diff;
}

/** A Binding gives a Pod its node, and may copy labels and annotations to it. */
function isPodBinding({ uid }: ChangeAttributes, write: ObjectWrite): boolean {
  if (write.operation !== 'UPDATE' || write.custom !== undefined || write.resource.kind !== 'Pod') return false;
  const [after, before] = normalSides(write);
  const isPlaced = textAt(before, 'spec', 'nodeName') === '' && textAt(after, 'spec', 'nodeName') !== '';
  const written = [['spec', 'nodeName'], ['metadata', 'labels'], ['metadata', 'annotations'], ['status']];
  return isPlaced && ['', uidOf(write)].includes(uid) && differOnlyIn(after, before, ...written);
}
