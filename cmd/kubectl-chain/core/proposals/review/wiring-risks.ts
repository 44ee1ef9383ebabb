import { at, isObject, jsonEqual, listAt, textAt } from '../../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../../src/types/json.ts';
import { leavesOf } from '../summary/fact.ts';
import type { Risk } from './risk.ts';

/** Ingress controllers take logins, allowed addresses and raw configuration from annotations. These only belong to deployment tools. */
const TOOL_ANNOTATION = /^(meta\.helm\.sh|helm\.sh|kubectl\.kubernetes\.io|argocd\.argoproj\.io|checksum)\//;
const POD_FIELDS = [
  ['exposure', 'hostAliases'],
  ['exposure', 'dnsConfig'],
  ['privilege', 'nodeName'],
  ['privilege', 'tolerations'],
] as const;

/** Updates that connect an object to other data, traffic or Nodes. */
export function wiringRisks(resource: string, old: JsonObject, changed: JsonObject): readonly Risk[] {
  const [was, is] = [podOf(old), podOf(changed)];
  const named = (label: Risk['label'], text: string, names: readonly string[]): Risk[] =>
    names.length === 0 ? [] : [{ label, text: `${text} ${names.join(', ')}` }];
  // The scheduler sets the Node of a Pod after its approval.
  const fields = POD_FIELDS.filter(([, field]) => resource !== 'pods' || field !== 'nodeName');
  return [
    ...named('privilege', 'uses the volume claim', onlyIn(claimsOf(is), claimsOf(was))),
    ...named('outage', 'no longer uses the volume claim', onlyIn(claimsOf(was), claimsOf(is))),
    ...fields.flatMap(([label, field]) =>
      jsonEqual(at(was, field), at(is, field)) ? [] : [{ label, text: `changes its ${field}` }],
    ),
    ...(resource === 'services' ? named('outage', 'closes port', onlyIn(portsOf(old), portsOf(changed))) : []),
    ...(resource === 'ingresses' ? named('exposure', 'changes the annotation', changedAnnotations(old, changed)) : []),
  ];
}

const onlyIn = (some: readonly string[], others: readonly string[]): readonly string[] =>
  some.filter((one) => !others.includes(one));

const podOf = ({ spec }: JsonObject): Json | undefined =>
  at(at(spec, 'jobTemplate', 'spec') ?? spec, 'template', 'spec') ?? spec;

const claimsOf = (pod: Json | undefined): readonly string[] =>
  listAt(pod, 'volumes').flatMap((volume) => textAt(volume, 'persistentVolumeClaim', 'claimName') || []);

const portsOf = ({ spec }: JsonObject): readonly string[] =>
  leavesOf(spec).flatMap(([path, port]) => (path === 'ports.port' ? port : []));

function changedAnnotations(old: JsonObject, changed: JsonObject): readonly string[] {
  const [was, is] = [old, changed].map((object) => at(object, 'metadata', 'annotations'));
  const keys = new Set([was, is].flatMap((map) => (isObject(map) ? Object.keys(map) : [])));
  return [...keys].filter((key) => key.includes('/') && !TOOL_ANNOTATION.test(key) && at(was, key) !== at(is, key));
}
