import { MUTATOR_GROUP, referencesOf, type VerifiedBody } from '../../change/index.ts';
import { at, jsonEqual, listAt, textAt } from '../../change/json.ts';
import { isBuiltIn } from '../../client/sentences/objects.ts';
import { allOf } from '../../codec/english.ts';
import type { JsonObject } from '../../types/json.ts';
import { isRbac } from '../accounts/role-states.ts';
import { isDefinition } from '../cluster/objects.ts';
import { BUILT_IN_WORKLOADS } from '../cluster/workloads.ts';
import type { Place } from '../diff/defaults.ts';
import { factChanges } from './summary.ts';
import { contentRisks } from './content-risks.ts';
import { actionOf, type ObjectChange, type Precedent } from '../objects/object-change.ts';
import type { Instances } from './instances.ts';
import { declaredClaims, operandRisks } from './operand-risks.ts';
import { programRisks } from './program-risks.ts';
import { labelOf, risk, type Risk, type RiskKind } from './risk.ts';
import { wiringRisks } from './wiring-risks.ts';

const RETENTION = ['spec', 'persistentVolumeClaimRetentionPolicy'];
const KEPT = ['metadata', 'annotations', 'helm.sh/resource-policy'];
const AUTOMOUNT = 'automountServiceAccountToken';
const ENDPOINT_FIELDS = ['subsets', 'endpoints'];
/** With these annotations, a cloud gives its own rights to the Pods of a ServiceAccount. */
const CLOUD_IDENTITIES = [
  'eks.amazonaws.com/role-arn',
  'iam.gke.io/gcp-service-account',
  'azure.workload.identity/client-id',
];
const WHEN = { hook: '', test: 'as a test', 'rollback-hook': 'in a rollback', revert: 'in a rollback' };

/** The risks of one change. `isRecreated`: the same proposal deletes the object and creates it again. */
export function objectRisks(change: ObjectChange, isRecreated: boolean, instances?: Instances): readonly Risk[] {
  const { place, role = 'hook', statedBy } = change;
  const isDeletion = actionOf(change) === 'delete';
  const remarks = [
    WHEN[role],
    statedBy === undefined ? '' : 'ungoverned',
    isDeletion && isRecreated ? 'it is missing until it is created again' : '',
    // A deletion has no other line.
    isDeletion ? (change.remark ?? '') : '',
  ].filter((text) => text !== '');
  const suffix = remarks.join('; ');
  return (isDeletion ? [deletionRisk(change, role === 'hook' ? instances : undefined)] : writeRisks(change)).map(
    ({ kind, text }) => risk(kind, text === '' || suffix === '' ? text + suffix : `${text} (${suffix})`, place),
  );
}

function deletionRisk({ place, body }: ObjectChange, instances?: Instances): Risk {
  const { old = null, new: eviction, options = '' } = body?.whole ?? {};
  const evictedIn = at(eviction, 'deleteOptions', 'gracePeriodSeconds');
  const loss = lossOf(place, old, instances);
  const owners = referencesOf(old).map(({ kind }) => `a ${kind}`);
  const texts = [
    loss.text,
    owners.length === 0 ? '' : `owned by ${allOf(owners)}`,
    place.gracePeriod ? gracePeriodText(place.gracePeriod.asked, place.gracePeriod.usual) : '',
    typeof evictedIn === 'number' ? gracePeriodText(evictedIn) : '',
    isUsual(options, old, place.gracePeriod?.asked) ? '' : `options ${options}`,
  ];
  return { ...loss, text: texts.filter(Boolean).join('; ') };
}

/** `usual`: the Pod's own period, which an eviction does not show. */
function gracePeriodText(asked: number, usual?: number): string {
  const own = usual === undefined ? 'its own' : `${usual} s`;
  if (asked === 0) return `forced, with no grace period instead of ${own}; its containers may still run afterwards`;
  const kind = usual === undefined ? '' : asked < usual ? 'shorter ' : 'longer ';
  return `with a ${kind}grace period of ${asked} s instead of ${own}`;
}

/** What kubectl and the API server send unless the user asks for something else. `shown`: a grace period that the review names. */
function isUsual(options: string, old: JsonObject | null, shown: number | undefined): boolean {
  const seconds = shown ?? at(old, 'spec', 'terminationGracePeriodSeconds');
  // A Pod that has no Node gets no time to end.
  const usual = {
    propagationPolicy: 'Background',
    gracePeriodSeconds: seconds && !at(old, 'spec', 'nodeName') ? 0 : seconds,
  };
  const fields = Object.entries(usual).map(([key, value]) => `"${key}":${JSON.stringify(value)}`);
  return options
    .slice(1, -1)
    .split(',')
    .every((field) => field === '' || fields.includes(field));
}

/** What is lost with an object. Unless that is data, its manifest brings everything back. */
function lossOf(place: Place, old: JsonObject | null, instances: Instances | undefined): Risk {
  const { group, resource, name } = place;
  const claims = declaredClaims(place, old);
  // Only its operator knows whether a custom resource holds data.
  if (!isBuiltIn(place)) return risk('deletes-custom', claims && `its operator may delete ${claims}`);
  if (isDefinition(place)) return definitionLoss(instances?.get(name));
  if (resource === 'namespaces') return risk('deletes-data', 'and everything in it');
  if (resource === 'persistentvolumeclaims')
    return risk('deletes-data', textAt(old, 'spec', 'resources', 'requests', 'storage'));
  if (resource === 'persistentvolumes') return risk('deletes-data', textAt(old, 'spec', 'capacity', 'storage'));
  if (resource === 'secrets') return risk('deletes-secret', '');
  if (resource === 'statefulsets' && at(old, ...RETENTION, 'whenDeleted') === 'Delete')
    return risk('deletes-data', `and its ${claims || 'volume claims'}`);
  if (group === MUTATOR_GROUP || resource === 'networkpolicies') return risk('deletes-guard', '');
  const isWorkload = BUILT_IN_WORKLOADS.some((one) => one.group === group && one.resource === resource);
  return risk(isWorkload ? 'deletes-workload' : 'deletes', '');
}

function definitionLoss(found: ReturnType<Instances['get']>): Risk {
  if (found === undefined) return risk('deletes-data', 'along with every object of that kind');
  const { names, more } = found;
  if (names.length === 0 && more === 0) return risk('deletes-unused-kind', 'the cluster has no such objects now');
  const rest = more === 0 ? [] : [more === 'unknown' ? 'more' : `${more} more`];
  return risk('deletes-data', `and all its objects: ${allOf([...names, ...rest])}`);
}

function writeRisks(change: ObjectChange): readonly Risk[] {
  const { place, precedent, checkedOld, replaces = [] } = change;
  if (place.subresource === 'token' && actionOf(change) === 'access')
    return [risk('token', 'a token that logs in with all its rights')];
  if (actionOf(change) === 'access') return [risk('connection', 'a connection; nothing done through it needs votes')];
  const isFinalized = place.group === '' && place.resource === 'namespaces' && place.subresource === 'finalize';
  if (isFinalized) return [deletionRisk(change)];
  if (change.body === undefined) return [];
  const { whole } = change.body;
  const others = [...(checkedOld === undefined || precedent !== undefined ? [] : [checkedOld]), ...replaces];
  const against = (body: VerifiedBody): readonly Risk[] => [...risksBetween(place, body.whole), ...contentRisks(body)];
  return [
    ...against(precedent?.body ?? change.body),
    ...others.flatMap((old) =>
      old === null ? risksBetween(place, { ...whole, old }) : against({ changes: [], whole: { ...whole, old } }),
    ),
    ...(precedent === undefined || precedent.isAlternative ? [] : knownRisks(place, whole, precedent)),
  ];
}

/** A precedent only excuses an image that voters know. What is accepted already is no risk of this vote, but a way to take over is named each time. */
function knownRisks(place: Place, whole: VerifiedBody['whole'], { isAccepted }: Precedent): readonly Risk[] {
  return risksBetween(place, whole).filter(({ kind }) =>
    isAccepted ? labelOf(kind) === 'takeover' : labelOf(kind) !== 'runs',
  );
}

function risksBetween(place: Place, whole: VerifiedBody['whole']): readonly Risk[] {
  const { old, new: changed } = whole;
  if (changed === null) return [];
  return [
    // `accountRisks` says what roles and bindings amount to.
    ...(isRbac(place) ? [] : factChanges(place.resource, [old], changed)).flatMap(({ fact: { kind, value }, text }) =>
      // `programRisks` tells another program from another version.
      kind === 'new-image' || (old === null && kind === 'service-account' && value === 'default')
        ? []
        : risk(kind, text),
    ),
    ...conversionRisks(place, old, changed),
    ...programRisks(old, changed),
    ...operandRisks(place, old, changed),
    ...CLOUD_IDENTITIES.flatMap((key): Risk[] => {
      const [was, is] = [old, changed].map((object) => textAt(object, 'metadata', 'annotations', key));
      return is === '' || is === was ? [] : [risk('cloud-identity', `cloud identity: ${is}`)];
    }),
    ...(old === null ? [] : updateRisks(place, old, changed)),
    ...wiringRisks(place.resource, old, changed),
  ];
}

/** The default review does not show a new CRD that no vote governs. */
function conversionRisks({ group }: Place, old: JsonObject | null, changed: JsonObject): readonly Risk[] {
  const [was, is] = [old, changed].map((object) => {
    const server = at(object, 'spec', 'conversion', 'webhook', 'clientConfig');
    return (
      textAt(server, 'url') ||
      ['namespace', 'name']
        .map((key) => textAt(server, 'service', key))
        .filter(Boolean)
        .join('/')
    );
  });
  const isNew = group === 'apiextensions.k8s.io' && is !== '' && is !== was;
  return isNew ? [risk('conversion-webhook', `its objects are converted by the webhook ${is}`)] : [];
}

function updateRisks({ resource, subresource }: Place, old: JsonObject, changed: JsonObject): readonly Risk[] {
  const differs = (...path: string[]): boolean => !jsonEqual(at(old, ...path), at(changed, ...path));
  const becomes = (value: unknown, ...path: string[]): boolean => differs(...path) && at(changed, ...path) === value;
  const [was, is] = [old, changed].map((object) => at(object, 'spec', 'replicas'));
  const [before = [], after = []] = [old, changed].map((object) => listAt(object, 'metadata', 'finalizers'));
  const found: readonly (readonly [boolean, RiskKind, string])[] = [
    // A Scale omits the number 0.
    [
      becomes(subresource === 'scale' && is !== 0 ? undefined : 0, 'spec', 'replicas'),
      'stopped',
      'scales to 0 replicas',
    ],
    [becomes(true, 'spec', 'suspend'), 'stopped', 'is suspended'],
    [resource === 'cronjobs' && differs('spec', 'schedule'), 'changed-schedule', 'on a different schedule'],
    [
      resource === 'services' && differs('spec', 'selector'),
      'redirected-traffic',
      'its selector sends traffic to other Pods',
    ],
    [
      resource.startsWith('endpoint') && ENDPOINT_FIELDS.some((field) => differs(field)),
      'redirected-traffic',
      'sends traffic to other addresses',
    ],
    [
      resource === 'serviceaccounts' && at(old, AUTOMOUNT) === false && differs(AUTOMOUNT),
      'lost-safeguard',
      'its Pods get its token',
    ],
    [
      at(old, ...KEPT) === 'keep' && differs(...KEPT),
      'lost-deletion-guard',
      'Helm no longer keeps it after an uninstall',
    ],
    [becomes('Delete', 'spec', 'persistentVolumeReclaimPolicy'), 'deletes-data-later', 'when its claim is deleted'],
    [becomes('Delete', ...RETENTION, 'whenDeleted'), 'deletes-data-later', 'its volume claims, when it is deleted'],
    [
      at(changed, ...RETENTION, 'whenScaled') === 'Delete' &&
        (differs(...RETENTION, 'whenScaled') || (typeof is === 'number' && typeof was === 'number' && is < was)),
      'deletes-data-later',
      'its volume claims, when it scales down',
    ],
    [
      before.some((one) => !after.includes(one)),
      'lost-deletion-guard',
      'loses a finalizer that could have delayed its deletion',
    ],
  ];
  return found.flatMap(([isFound, kind, text]) => (isFound ? risk(kind, text) : []));
}
