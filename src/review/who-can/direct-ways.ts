/** The ways to change a namespace under one's own name, except those of `forged-requests.ts`. */
import { MUTATOR_GROUP, MUTATOR_RESOURCES, reachesAny, matchOfWebhook } from '../../change/index.ts';
import { listAt, textAt } from '../../change/json.ts';
import { deployersOf, HELM_SECRET_NAMES } from '../../governance/deployers/entries.ts';
import { isEnforcedIn } from '../../governance/match.ts';
import type { Selector } from '../../governance/policy.ts';
import { HELM_RELEASE } from '../../governance/rights.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import type { Operation } from '../../types/change.ts';
import { nameOf } from '../cluster/objects.ts';
import { allows, KUBELET_API, MASTERS, subjectOf, VERBS, type Subject } from '../cluster/rbac.ts';
import { ALL_ACTS, EFFECTS } from '../coverage/acts.ts';
import { isForHelm } from '../coverage/deployers.ts';
import { freeInPart } from '../coverage/holes.ts';
import { knownPowers, powersText } from '../coverage/powers.ts';
import { ANY, enforcer, operatorEntries, requestOf, type Probe } from '../coverage/requests.ts';
import { inGroup, isOutsideNamespaces, overlaps, resourceText } from '../coverage/selectors.ts';
import { DEFAULT_GATE_NAME } from '../cluster/configurations.ts';
import { remembered } from '../remembered.ts';
import { abilitiesOf, permissionFor, POD_STARTS, SERVER_CONTROL, type Abilities } from './abilities.ts';
import type { Facts } from './facts.ts';
import { installedWays } from './installed-ways.ts';
import { pageWays } from './page-owners.ts';
import { escalators } from './stand-ins.ts';
import { open, type Way } from './ways.ts';

const requests = (operations: readonly Operation[], group: string, ...resources: readonly string[]): Probe[] =>
  resources.flatMap((resource) => operations.map((operation) => ({ operation, group, resource })));

/** A Namespace keeps the labels that come through its subresources. */
const RELABELLING = requests(['UPDATE'], '', 'namespaces', 'namespaces/status', 'namespaces/finalize').map((probe) => ({
  ...probe,
  paths: ['/metadata/labels/*'],
}));

const VOLUME_WRITES = requests(['UPDATE', 'DELETE'], '', 'persistentvolumes');
const NODE_WRITES = requests(['UPDATE', 'DELETE'], '', 'nodes', 'nodes/status');

/** A subject may have several of one kind, of which the first counts. */
export function directWays(facts: Facts, namespace: string): readonly Way[] {
  const abilities = abilitiesOf(facts);
  const { rbac, gate, chainNamespace } = facts;
  const name = gate === undefined ? DEFAULT_GATE_NAME : nameOf(gate);
  // The API server asks no webhook about these.
  const removal = requests(['UPDATE', 'DELETE'], MUTATOR_GROUP, 'validatingwebhookconfigurations');
  const mutation = requests(['CREATE', 'UPDATE'], MUTATOR_GROUP, ...MUTATOR_RESOURCES);
  return [
    ...open({ way: 'gate' }, [MASTERS, ...rbac.holders(removal.map((probe) => permissionFor({ ...probe, name })))]),
    ...open({ way: 'escalation' }, escalators(abilities, '')),
    ...open(
      { way: 'chain-node' },
      chainNamespace === undefined ? [] : controllersOf(abilities, SERVER_CONTROL, chainNamespace),
    ),
    ...policyHoles(facts, namespace),
    ...exemptions(facts, namespace),
    ...installedWays(facts, namespace),
    ...freeHelmSecrets(facts, namespace),
    ...open({ way: 'mutator' }, rbac.holders(mutation.map(permissionFor))),
    ...mutatorBackends(facts, abilities, namespace),
    ...privilegedPods(facts).flatMap(({ place, way }) => (place === namespace ? [] : way)),
    ...open({ way: 'kubelet', needs: 'credential' }, rbac.holders([KUBELET_API])),
    ...pageWays(facts, abilities, namespace),
    ...open({ way: 'break-glass', needs: null }, onCall(facts, namespace)),
    ...open({ way: 'volumes' }, abilities.who(VOLUME_WRITES)),
    ...open({ way: 'nodes' }, abilities.who(NODE_WRITES)),
    ...statusReports(facts, namespace),
  ];
}

const controllersOf = (abilities: Abilities, probes: readonly Probe[], namespace: string): readonly Subject[] => [
  ...abilities.who(probes, namespace),
  ...escalators(abilities, namespace),
];

function policyHoles({ rules, rbac }: Facts, namespace: string): readonly Way[] {
  return ALL_ACTS.flatMap(({ effect, title, probes }) => {
    const free = freeInPart(
      rules,
      namespace,
      probes.filter(({ group }) => group !== MUTATOR_GROUP),
    );
    const how = `${EFFECTS[effect]}: no policy governs ${title}`;
    return open({ way: 'policy-hole', how }, rbac.holders(free.map(permissionFor), namespace));
  });
}

/** A policy can leave them to everybody with the permission. */
function freeHelmSecrets({ rules, rbac }: Facts, namespace: string): readonly Way[] {
  const secrets = requests(['CREATE', 'UPDATE'], '', 'secrets')
    .map((probe) => ({ ...probe, name: HELM_SECRET_NAMES, secretType: HELM_RELEASE }))
    .filter((probe) => enforcer(rules, requestOf(rules, namespace, probe)) === undefined);
  return open({ way: 'helm-release' }, rbac.holders(secrets.map(permissionFor), namespace));
}

/** Whatever RBAC says: a permission can come from a group. */
function exemptions({ rules }: Facts, namespace: string): readonly Way[] {
  const isHere = (entry: Selector): boolean => overlaps(entry, { namespaces: [namespace] });
  const entries = [
    ...rules.policies
      .filter(({ spec }) => isEnforcedIn(spec, rules.cluster.name) && spec.match.some(isHere))
      .flatMap(({ spec }) => [
        ...spec.exclude,
        ...deployersOf(spec).map((entry) => ({ ...entry, secretTypes: [HELM_RELEASE] })),
      ])
      .filter((entry) => isHere(entry) || (isOutsideNamespaces(entry) && knownPowers([entry]).length > 0)),
    // Most operators write only their own objects outside namespaces.
    ...operatorEntries(rules.cluster).filter(
      (entry) => isHere(entry) && (entry.namespaces ?? knownPowers([entry])).length > 0,
    ),
  ];
  const held = entries.flatMap((entry) =>
    (entry.users?.map(subjectOf) ?? entry.groups?.map((group) => `Group ${group}`) ?? []).map((subject) => ({
      subject,
      entry,
    })),
  );
  return [...Map.groupBy(held, ({ subject }) => subject)].flatMap(([subject, own]) =>
    [
      ...Map.groupBy(
        own.map(({ entry }) => entry),
        isForHelm,
      ),
    ].map(([isDeployer, exempt]): Way => {
      const needs = exempt.every(({ credentials }) => credentials) ? 'uid' : 'name';
      if (isDeployer) return { subject, way: 'helm-release', needs };
      return {
        subject,
        way: 'exemption',
        how: `use its exemption: ${knownPowers(exempt)[0] ?? powersText(exempt)}`,
        needs,
      };
    }),
  );
}

/** The gate sees what a mutator did to any request but those of the control plane. */
function mutatorBackends(
  { mutatingWebhooks, namespaces }: Facts,
  abilities: Abilities,
  namespace: string,
): readonly Way[] {
  const pods = [{ namespaces: [namespace], resources: inGroup('', 'pods') }];
  const homes = mutatingWebhooks
    .filter((webhook) => listAt(webhook, 'rules').length > 0)
    .filter((webhook) => reachesAny(pods, [matchOfWebhook(webhook)], (name) => namespaces.get(name)))
    .flatMap((webhook) => textAt(webhook, 'clientConfig', 'service', 'namespace') || []);
  return [...new Set(homes)].flatMap((home) =>
    open(
      { way: 'mutator-backend', how: `take over a mutator's server in ${home}` },
      controllersOf(abilities, SERVER_CONTROL, home),
    ),
  );
}

/** Such a Pod is root on its Node, and so in every Pod there. Each subject has its first two places, of which one may be the namespace in question. */
const privilegedPods = remembered((facts: Facts) => {
  const abilities = abilitiesOf(facts);
  const found: { place: string | undefined; way: Way }[] = [];
  const counts = new Map<Subject, number>();
  const add = (subjects: readonly Subject[], where: string, place?: string): void => {
    for (const subject of new Set(subjects)) {
      const count = counts.get(subject) ?? 0;
      if (count === 2) continue;
      counts.set(subject, count + 1);
      const way: Way = { subject, way: 'privileged-pod', how: `run a privileged Pod in ${where}` };
      found.push({ place, way });
    }
  };
  for (const [namespace, labels] of facts.namespaces) {
    const starters = controllersOf(abilities, POD_STARTS, namespace);
    if (['', 'privileged'].includes(textAt(labels, 'pod-security.kubernetes.io/enforce')))
      add(starters, namespace, namespace);
    else
      add(
        among(starters, controllersOf(abilities, RELABELLING, namespace)),
        `${namespace}, after lifting Pod Security`,
        namespace,
      );
  }
  add(among(abilities.who(POD_STARTS, ANY), abilities.who(requests(['CREATE'], '', 'namespaces'))), 'a new namespace');
  return found;
});

function among(subjects: readonly Subject[], others: readonly Subject[]): readonly Subject[] {
  const wanted = new Set(others);
  return subjects.filter((subject) => wanted.has(subject));
}

/** In a team's namespace, only that team can use break-glass and tickets. */
function onCall({ rules, people: { orgs, bindings, teams } }: Facts, namespace: string): readonly Subject[] {
  const owner = ownerOf(rules.policies, rules.cluster.name, namespace);
  const team = teams?.find(({ name }) => name === owner);
  return bindings.flatMap(({ user, org, member }) => {
    if (team?.members.includes(`${org}/${member}`) === false) return [];
    const person = orgs.find(({ name }) => name === org)?.members.find(({ name }) => name === member);
    return person?.roles.includes('emergency') === true && person.frozen !== true ? [subjectOf(user)] : [];
  });
}

/** A false address redirects a Service, and through `status` a Pod's annotations can change too. */
function statusReports({ rules, rbac, clusterScoped }: Facts, namespace: string): readonly Way[] {
  const isFree = (group: string, resource: string): boolean =>
    !isOutsideNamespaces({ resources: [{ group, resource }] }) &&
    !clusterScoped.has(resourceText({ group, resource: resource.replace('/status', '') })) &&
    enforcer(rules, requestOf(rules, namespace, { operation: 'UPDATE', group, resource, trait: 'status-report' })) ===
      undefined;
  return rbac.grantsIn(namespace).flatMap(({ subjects, rules: allowed }) => {
    const reported = allowed
      .flatMap(({ apiGroups = [], resources = [] }) =>
        apiGroups.flatMap((group) => inGroup(group, ...resources.map((one) => (one === ANY ? '*/status' : one)))),
      )
      .filter(({ resource }) => resource.endsWith('/status'))
      .find(
        ({ group, resource }) =>
          allows(allowed, { verbs: VERBS.UPDATE, group, resources: [resource] }) && isFree(group, resource),
      );
    return reported === undefined
      ? []
      : open({ way: 'status', how: `report a false ${resourceText(reported)}` }, subjects);
  });
}
