import { at, isObject, jsonEqual, listAt, textAt } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { risk, type Risk, type RiskKind } from './risk.ts';

/** Ingress controllers take logins, allowed addresses and raw configuration from annotations. These only belong to deployment tools. */
const TOOL_ANNOTATION = /^(meta\.helm\.sh|helm\.sh|kubectl\.kubernetes\.io|argocd\.argoproj\.io|checksum)\//;
const POD_FIELDS = [
  ['name-resolution', 'hostAliases'],
  ['name-resolution', 'dnsConfig'],
  ['placement', 'nodeName'],
  ['placement', 'tolerations'],
] as const;
/** The API server adds tolerations for these to each new Pod. */
const USUAL_TAINT = /^node\.kubernetes\.io\/(not-ready|unreachable)$/;

/** What connects an object to other data, traffic or Nodes. `old` is null for a new object. */
export function wiringRisks(resource: string, old: JsonObject | null, changed: JsonObject): readonly Risk[] {
  const [was, is] = [podOf(old), podOf(changed)];
  // The scheduler sets the Node of a Pod after its approval.
  const fields = POD_FIELDS.filter(([, field]) => resource !== 'pods' || field !== 'nodeName');
  return [
    ...named('volume-access', 'uses the volume claim', onlyIn(claimsOf(is), claimsOf(was))),
    ...named('volume-access', 'uses the NFS share', onlyIn(sharesOf(is), sharesOf(was))),
    ...fields.flatMap(([kind, field]) =>
      jsonEqual(chosen(was, field), chosen(is, field))
        ? []
        : [risk(kind, `${old === null ? 'sets' : 'changes'} its ${field}`)],
    ),
    ...(old === null ? [] : rewiringRisks(resource, old, changed)),
  ];
}

function rewiringRisks(resource: string, old: JsonObject, changed: JsonObject): readonly Risk[] {
  const [was, is] = [podOf(old), podOf(changed)];
  const lost = [...onlyIn(claimsOf(was), claimsOf(is)), ...onlyIn(mountedClaims(old), mountedClaims(changed))];
  const isMoved = !jsonEqual(chosen(was, 'nodeSelector'), chosen(is, 'nodeSelector'));
  return [
    ...named('unmounted-claim', 'no longer uses the volume claim', [...new Set(lost)]),
    ...(isMoved ? [risk('placement', 'changes its nodeSelector')] : []),
    ...(resource === 'services' ? portRisks(old, changed) : []),
    ...(resource === 'ingresses' ? named('routes', 'changes the annotation', changedAnnotations(old, changed)) : []),
  ];
}

function portRisks(old: JsonObject, changed: JsonObject): readonly Risk[] {
  const [was, is] = [targetsOf(old), targetsOf(changed)];
  const redirected = [...was.keys()].filter((port) => is.has(port) && is.get(port) !== was.get(port));
  return [
    ...named('closed-port', 'closes port', onlyIn([...was.keys()], [...is.keys()])),
    ...named('redirected-traffic', 'changes the targetPort of port', redirected),
  ];
}

const named = (kind: RiskKind, text: string, names: readonly string[]): Risk[] =>
  names.length === 0 ? [] : [risk(kind, `${text} ${names.join(', ')}`)];

const onlyIn = (some: readonly string[], others: readonly string[]): readonly string[] =>
  some.filter((one) => !others.includes(one));

function podOf(object: JsonObject | null): Json | undefined {
  const spec = at(object, 'spec');
  return at(at(spec, 'jobTemplate', 'spec') ?? spec, 'template', 'spec') ?? spec;
}

/** The part of a field that has an effect. Charts often write an empty map or list, which means the same as none. */
function chosen(pod: Json | undefined, field: string): Json {
  const value = at(pod, field);
  // Options such as `ndots` cannot lead a name to another address.
  if (field === 'dnsConfig') return [listAt(value, 'nameservers'), listAt(value, 'searches')];
  if (field === 'tolerations') return listAt(value).filter((one) => !USUAL_TAINT.test(textAt(one, 'key')));
  return value && Object.keys(value).length > 0 ? value : null;
}

const claimsOf = (pod: Json | undefined): readonly string[] =>
  listAt(pod, 'volumes').flatMap((volume) => textAt(volume, 'persistentVolumeClaim', 'claimName') || []);

const sharesOf = (pod: Json | undefined): readonly string[] =>
  listAt(pod, 'volumes')
    .map((volume) => at(volume, 'nfs'))
    .flatMap((nfs) => (nfs === undefined ? [] : `${textAt(nfs, 'server')}:${textAt(nfs, 'path')}`));

/** Without its mount, a database writes to the container's disk. Includes the claim templates of a StatefulSet. */
function mountedClaims(object: JsonObject): readonly string[] {
  const pod = podOf(object);
  const claims = new Map([
    ...listAt(pod, 'volumes').map(
      (one) => [textAt(one, 'name'), textAt(one, 'persistentVolumeClaim', 'claimName')] as const,
    ),
    ...listAt(object, 'spec', 'volumeClaimTemplates')
      .map((one) => textAt(one, 'metadata', 'name'))
      .map((name) => [name, name] as const),
  ]);
  return listAt(pod, 'containers')
    .flatMap((container) => [...listAt(container, 'volumeMounts'), ...listAt(container, 'volumeDevices')])
    .flatMap((mount) => claims.get(textAt(mount, 'name')) || []);
}

/** The ports of a Service, each with the port of the Pods. */
const targetsOf = (service: JsonObject): ReadonlyMap<string, string> =>
  new Map(
    listAt(service, 'spec', 'ports').map((one) => [
      JSON.stringify(at(one, 'port')),
      JSON.stringify(at(one, 'targetPort') ?? at(one, 'port')),
    ]),
  );

function changedAnnotations(old: JsonObject, changed: JsonObject): readonly string[] {
  const [was, is] = [old, changed].map((object) => at(object, 'metadata', 'annotations'));
  const keys = new Set([was, is].flatMap((map) => (isObject(map) ? Object.keys(map) : [])));
  return [...keys].filter((key) => key.includes('/') && !TOOL_ANNOTATION.test(key) && at(was, key) !== at(is, key));
}
