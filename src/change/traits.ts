/** The attributes that come from the content of a change. Without them, every policy applies in its strictest meaning. */
import type { AttestedTrait, ChangeAttributes, Trait } from '../types/change.ts';
import type { Json, JsonObject } from '../types/json.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import { accountOf } from '../governance/accounts.ts';
import { HELM_RELEASE, helmReleaseIn } from '../governance/rights.ts';
import { isEviction } from '../governance/effects.ts';
import type { Policy } from '../governance/policy.ts';
import { at, isList, isObject, jsonEqual, listAt, textAt } from './json.ts';
import { NAME_CHARS_MAX } from './limits.ts';
import { customOwnerOf } from './owners.ts';
import type { Review } from './review.ts';
import { isStatusReport } from './status-report.ts';
import { isMutator, keepsBehaviour, mutableEntries, reachesAny } from './workloads/mutator-reach.ts';
import { onlyAddsMarks } from './canonical/result.ts';
import { isObservedOnly } from './reach.ts';

type Target = Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource' | 'name'>;

/** Their objects are computed when they are read. */
const METRICS_API = /^[^.]+\.(?:custom\.|external\.)?metrics\.k8s\.io$/;
/** The API server sets the first label to the name, and Helm the second. Any other may switch on an injector, or switch off Pod security. */
const NAME_LABELS = ['kubernetes.io/metadata.name', 'name'];

type Traits = Pick<ChangeAttributes, 'secretType' | 'trait' | 'owner' | 'scaleTo' | 'credential'>;

interface Rules {
  readonly cluster: string;
  readonly appVersion: number;
  readonly policies?: readonly Policy[];
}

/** `sides`: the object before and after the change, normalised. */
export function attestedTraits(
  review: Review,
  sides: readonly (JsonObject | null)[],
  { cluster, appVersion, policies = [] }: Rules,
): Traits {
  if (appVersion < SINCE_VERSION.governedNamespaces) return {};
  const traits = traitsOf(review, sides);
  if (appVersion < SINCE_VERSION.addOns) return traits;
  const isHarmless =
    isMutator(review) && keepsBehaviour(sides, (match) => reachesAny(mutableEntries(cluster, policies), [match]));
  const misleadsHelm =
    traits.secretType === HELM_RELEASE
      ? namesOtherHelmRelease(review, sides[1])
      : appVersion >= SINCE_VERSION.incidents && traits.secretType !== undefined && sides.some(isLabelledAsRevision);
  return {
    ...(appVersion >= SINCE_VERSION.rights && addsMarks(review, sides) && { trait: 'adds-marks' }),
    ...(appVersion >= SINCE_VERSION.rights && hasNewOwners(review, sides) && { trait: 'new-owners' }),
    ...(misleadsHelm ? {} : traits),
    ...(isStatusReport(review, sides) && { trait: 'status-report' }),
    ...(isHarmless && { trait: 'harmless-mutator' }),
    ...(review.hasUserUid && accountOf(review.user) && { credential: 'token' }),
  };
}

const addsMarks = (target: Target, sides: readonly (JsonObject | null)[]): boolean =>
  target.subresource === '' && !isObservedOnly(target.group) && onlyAddsMarks(target, sides);

/** Not for the kinds without a webhook: observers read any trait of these as harmless. */
function hasNewOwners({ operation, group }: Target, sides: readonly (JsonObject | null)[]): boolean {
  if (operation !== 'UPDATE' || isObservedOnly(group)) return false;
  const [before, after = []] = sides.map((side) => listAt(side, 'metadata', 'ownerReferences'));
  return after.length > 0 && !jsonEqual(before, after);
}

/** Helm finds revisions by this label, but policies and grants go by name. Without its type, such a Secret needs votes. */
function namesOtherHelmRelease({ name }: Target, secret: JsonObject | null | undefined): boolean {
  return !['', helmReleaseIn(name)].includes(textAt(secret ?? undefined, 'metadata', 'labels', 'name'));
}

/** Helm reads every Secret with these labels, whatever its type. */
function isLabelledAsRevision(secret: JsonObject | null): boolean {
  const label = (key: string): string => textAt(secret ?? undefined, 'metadata', 'labels', key);
  return label('owner') === 'helm' && label('name') !== '';
}

function traitsOf(target: Target, sides: readonly (JsonObject | null)[]): Traits {
  if (target.subresource === 'scale') {
    // A Scale omits zero replicas.
    const scaleTo = at(sides[1] ?? undefined, 'spec', 'replicas') ?? 0;
    return typeof scaleTo === 'number' && Number.isSafeInteger(scaleTo) && scaleTo >= 0 ? { scaleTo } : {};
  }
  // The object of another subresource, such as an Eviction, has whatever metadata its sender likes.
  const owner =
    ['', 'status'].includes(target.subresource) && target.resource !== 'bindings' ? customOwnerOf(sides) : undefined;
  return { ...traitsOfKind(target, sides), ...(owner !== undefined && { owner }) };
}

function traitsOfKind(
  target: Target,
  sides: readonly (JsonObject | null)[],
): Pick<ChangeAttributes, 'secretType' | 'trait'> {
  const objects = sides.filter((side) => side !== null);
  const when = (holds: boolean, trait: Trait): { trait?: Trait } => (holds ? { trait } : {});
  switch (`${target.group}/${target.resource}/${target.subresource}`) {
    case '/secrets/': {
      const secretType = sharedText(objects, 'type');
      return secretType === '' || secretType.length > NAME_CHARS_MAX ? {} : { secretType };
    }
    case '/namespaces/':
      return when(target.operation === 'CREATE' && objects.every(isEmptyNamespace), 'empty-namespace');
    case 'apiextensions.k8s.io/customresourcedefinitions/':
      return when(sharedText(objects, 'spec', 'scope') === 'Cluster', 'no-namespaced-objects');
    case 'apiregistration.k8s.io/apiservices/':
      return when(METRICS_API.test(target.name), 'no-namespaced-objects');
    default:
      return {};
  }
}

/** Whether the objects show what the attributes state. */
export function hasStatedTraits(attributes: ChangeAttributes, sides: readonly (JsonObject | null)[]): boolean {
  const { secretType, trait, owner, scaleTo } = traitsOf(attributes, sides);
  return (
    [undefined, scaleTo].includes(attributes.scaleTo) &&
    [undefined, owner].includes(attributes.owner) &&
    [undefined, secretType].includes(attributes.secretType) &&
    [undefined, trait, ...possibleTraits(attributes, sides)].includes(attributes.trait)
  );
}

/** Only the cluster can show that an evicted Pod is replaced, and only the policies of its time that a mutator was harmless. */
function possibleTraits(attributes: ChangeAttributes, sides: readonly (JsonObject | null)[]): readonly AttestedTrait[] {
  if (isEviction(attributes)) return ['replaced-pod', 'drain'];
  if (attributes.trait === 'adds-marks') return addsMarks(attributes, sides) ? ['adds-marks'] : [];
  if (isMutator(attributes)) return ['harmless-mutator'];
  if (hasNewOwners(attributes, sides)) return ['new-owners'];
  return isStatusReport(attributes, sides) ? ['status-report'] : [];
}

function sharedText(objects: readonly JsonObject[], ...path: readonly string[]): string {
  const [first = '', ...others] = objects.map((object) => textAt(object, ...path));
  return others.every((other) => other === first) ? first : '';
}

function isEmptyNamespace(namespace: JsonObject): boolean {
  const metadata = at(namespace, 'metadata');
  const isName = ([key, value]: readonly [string, Json]): boolean =>
    NAME_LABELS.includes(key) && value === textAt(metadata, 'name');
  return (
    entriesOf(at(metadata, 'labels')).every(isName) &&
    ['annotations', 'finalizers', 'ownerReferences'].every((field) => entriesOf(at(metadata, field)).length === 0) &&
    entriesOf(at(namespace, 'spec', 'finalizers')).every(([, finalizer]) => finalizer === 'kubernetes')
  );
}

const entriesOf = (value: Json | undefined): readonly (readonly [string, Json])[] =>
  isObject(value) || isList(value) ? Object.entries(value) : [];
