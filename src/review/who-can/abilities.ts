import { userOf, VERBS, type Permission, type Rbac, type Subject } from '../cluster/rbac.ts';
import { BUILT_IN_WORKLOADS, startingOperations } from '../coverage/acts.ts';
import { ANY, enforcer, EVERYBODY, requestOf, type Probe } from '../coverage/requests.ts';
import type { Facts } from './facts.ts';

/** The requests that start a Pod with any spec. */
export const POD_STARTS: readonly Probe[] = BUILT_IN_WORKLOADS.flatMap((kind) =>
  startingOperations(kind).map((operation): Probe => ({ operation, group: kind.group, resource: kind.resource })),
).concat({ operation: 'UPDATE', group: '', resource: 'pods/ephemeralcontainers' });

/** Also those that run code in a Pod that exists. */
export const POD_CONTROL: readonly Probe[] = [
  ...POD_STARTS,
  { operation: 'UPDATE', group: '', resource: 'pods' },
  ...['pods/exec', 'pods/attach'].map((resource): Probe => ({ operation: 'CONNECT', group: '', resource })),
];

/** Whoever can make one of these decides what a server in that namespace runs, or reads when it starts. */
export const SERVER_CONTROL: readonly Probe[] = [
  ...POD_CONTROL,
  ...['configmaps', 'secrets'].map((resource): Probe => ({ operation: 'UPDATE', group: '', resource })),
];

/** `create` counts with `resourceNames` too: a server-side apply creates under a name. */
export function permissionFor({ operation, group, resource, name }: Probe): Permission {
  return { verbs: VERBS[operation], group, resources: [resource], name: name?.includes(ANY) ? undefined : name };
}

/** Who gets a request through both RBAC and the gate. */
export class Abilities {
  readonly rbac: Rbac;
  readonly tokenSecrets: Facts['tokenSecrets'];
  readonly #rules: Facts['rules'] | undefined;
  readonly #known = new WeakMap<readonly Probe[], Map<string, readonly Subject[]>>();

  /** Without `rules`, RBAC alone decides. */
  constructor({ rbac, rules, tokenSecrets }: Pick<Facts, 'rbac'> & Partial<Facts>) {
    this.rbac = rbac;
    this.tokenSecrets = tokenSecrets;
    this.#rules = rules;
  }

  /** Those who can make at least one of these requests without votes. */
  who(probes: readonly Probe[], namespace = ''): readonly Subject[] {
    const known = this.#known.get(probes) ?? new Map<string, readonly Subject[]>();
    const subjects = known.get(namespace) ?? [...new Set(probes.flatMap((probe) => this.#who(probe, namespace)))];
    this.#known.set(probes, known.set(namespace, subjects));
    return subjects;
  }

  #who(probe: Probe, namespace: string): readonly Subject[] {
    const rules = this.#rules;
    const holders = this.rbac.holders([permissionFor(probe)], namespace);
    if (rules === undefined || holders.length === 0) return holders;
    const request = requestOf(rules, namespace, probe);
    if (enforcer(rules, request) === undefined) return holders;
    return holders.filter((subject) => {
      const groups = [EVERYBODY, subject.replace(/^Group /, '')];
      return enforcer(rules, { ...request, user: userOf(subject) ?? ANY, groups, credential: 'token' }) === undefined;
    });
  }
}
