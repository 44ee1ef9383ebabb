/** What a voter must not miss. The code that finds a risk in an object's fields gives it its kind, so no wording can make it weigh less. */
import type { Place } from '../diff/defaults.ts';

export const SEVERITIES = ['critical', 'high', 'medium', 'low'] as const;
type Severity = (typeof SEVERITIES)[number];

/** The labels in the order of the review, each with its kinds. Programs rely on kinds and severities, whereas a label may be reworded. */
const LABELS = {
  unknown: {
    'unreadable-content': 'high',
    'unknown-fields': 'high',
    'falsely-ungoverned': 'high',
    'omitted-objects': 'high',
  },
  'can do anything': { 'can-do-anything': 'critical' },
  'can remove the gate': { 'can-remove-gate': 'critical' },
  'can gain any right': { 'can-gain-any-right': 'critical' },
  'can change every request': { 'can-change-requests': 'critical' },
  'can run Pods anywhere': { 'can-run-pods': 'critical' },
  'can enter any Pod': { 'can-enter-pods': 'critical' },
  'reads all Secrets': { 'can-read-secrets': 'critical' },
  'can redefine kinds': { 'can-redefine-kinds': 'high' },
  'exempt from votes': { 'exempt-from-votes': 'high' },
  'unknown rights': { 'unknown-rights': 'high' },
  'deletes data': { 'deletes-data': 'critical', 'deletes-data-later': 'high', 'deletes-secret': 'high' },
  'deletes custom': { 'deletes-custom': 'high' },
  takeover: {
    'privileged-container': 'critical',
    'host-process': 'critical',
    'host-namespace': 'critical',
    'host-path': 'critical',
    'host-capability': 'critical',
    'added-capability': 'high',
    unconfined: 'high',
    'broad-role': 'high',
  },
  access: { connection: 'high', token: 'high' },
  'in a namespace': { 'namespace-rights': 'high' },
  unchecked: { 'unchecked-roles': 'high' },
  admission: { 'admission-rules': 'high', 'conversion-webhook': 'high' },
  runs: { 'new-image': 'high', 'changed-command': 'high', 'removed-container': 'high', 'changed-schedule': 'high' },
  storage: { 'claims-storage': 'medium' },
  privilege: {
    'pod-privilege': 'medium',
    'lost-safeguard': 'medium',
    'service-account': 'medium',
    'cloud-identity': 'medium',
    'volume-access': 'medium',
    placement: 'medium',
    role: 'medium',
  },
  exposure: {
    'exposed-port': 'medium',
    routes: 'medium',
    'network-policy': 'medium',
    'redirected-traffic': 'medium',
    'name-resolution': 'medium',
  },
  secret: {
    'uses-secret': 'medium',
    'uses-helm-secret': 'medium',
    'replaced-secret': 'medium',
    'login-secret': 'medium',
    'hidden-values': 'medium',
  },
  'can write': { 'can-write': 'medium' },
  outage: { stopped: 'medium', 'closed-port': 'medium', 'unmounted-claim': 'medium' },
  owner: { 'changed-owners': 'medium', 'lost-deletion-guard': 'medium' },
  ungoverned: { ungoverned: 'low' },
  deletes: { 'deletes-workload': 'medium', 'deletes-guard': 'medium', 'deletes-unused-kind': 'low', deletes: 'low' },
  'also deletes': { 'deletes-dependents': 'low' },
} as const satisfies Record<string, Record<string, Severity>>;

export type Label = keyof typeof LABELS;
export type RiskKind = { [L in Label]: keyof (typeof LABELS)[L] }[Label];

export interface Risk {
  readonly kind: RiskKind;
  readonly severity: Severity;
  readonly place?: Place;
  /** Not escaped. It follows the name of the object, if there is one. */
  readonly text: string;
  /** Who gains a right, such as `ServiceAccount shop:web`, or the role if nobody is known to have it. */
  readonly holders?: readonly string[];
}

const KINDS = Object.fromEntries(
  Object.entries(LABELS).flatMap(([label, kinds], position) =>
    Object.entries(kinds).map(([kind, severity]) => [kind, { label, position, severity }]),
  ),
) as Record<RiskKind, { readonly label: Label; readonly position: number; readonly severity: Severity }>;

export const labelOf = (kind: RiskKind): Label => KINDS[kind].label;

export function risk(kind: RiskKind, text: string, place?: Place): Risk {
  const found = { kind, severity: KINDS[kind].severity, text };
  if (place === undefined) return found;
  // Callers pass all the attributes of a change, which do not belong in the JSON of a risk.
  const { group, resource, subresource, namespace, name } = place;
  return { ...found, place: { group, resource, subresource, namespace, name } };
}

/** By label, and then by severity, so that many added capabilities cannot bury one privileged container. */
export const worstFirst = (risks: readonly Risk[]): readonly Risk[] =>
  risks.toSorted(
    (a, b) =>
      KINDS[a.kind].position - KINDS[b.kind].position ||
      SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity),
  );
