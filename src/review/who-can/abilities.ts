import { deployersOf } from '../../governance/deployers/entries.ts';
import { actorFits } from '../../governance/match.ts';
import { candidatePolicies } from '../../governance/matching/policy-index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { userOf, VERBS, type Permission, type Rbac, type Subject } from '../cluster/rbac.ts';
import { BUILT_IN_WORKLOADS, startingOperations } from '../coverage/acts.ts';
import { ANY, enforcer, EVERYBODY, requestOf, type NamedSpec, type Probe } from '../coverage/requests.ts';
import { remembered } from '../remembered.ts';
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
    const policies = candidatePolicies(rules.policies, request);
    const sorts = sortsUnder(policies);
    const isFree = new Map<string, boolean>();
    return holders.filter((subject) =>
      isFree.getOrInsertComputed(
        sorts.getOrInsertComputed(subject, () => sortOf(policies, sentBy(subject, request))),
        () => enforcer(rules, sentBy(subject, request)) === undefined,
      ),
    );
  }
}

export const abilitiesOf = remembered((facts: Facts) => new Abilities(facts));

const sentBy = (subject: Subject, request: ChangeAttributes): ChangeAttributes => ({
  ...request,
  user: userOf(subject) ?? ANY,
  groups: [EVERYBODY, subject.replace(/^Group /, '')],
  credential: 'token',
});

/** The result of `sortOf` for each subject that was asked about. */
const sortsUnder = remembered((_policies: readonly NamedSpec[]) => new Map<Subject, string>());

const entriesAboutActors = remembered((policies: readonly NamedSpec[]) =>
  policies
    .flatMap(({ spec }) => [...spec.match, ...spec.exclude, ...deployersOf(spec)])
    .filter(({ users, groups }) => users !== undefined || groups !== undefined),
);

/** Policies treat senders alike if the same entries name them, so the matcher is asked about only one of each sort. */
const sortOf = (policies: readonly NamedSpec[], request: ChangeAttributes): string =>
  entriesAboutActors(policies)
    .map((entry) => Number(actorFits(entry, request)))
    .join('');
