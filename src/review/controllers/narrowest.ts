/** Entries from a profile or from refused writes, for a controller whose RBAC does not say what it needs. */
import { customOwnerOf, hasRandomSuffix } from '../../change/index.ts';
import { effectsOf } from '../../governance/effects.ts';
import { PATTERNS_MAX } from '../../governance/policy-parse.ts';
import type { ResourcePattern, Selector } from '../../governance/policy.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { allows, subjectOf, VERBS } from '../cluster/rbac.ts';
import { DEPENDENTS, OPERATOR, profileNamed, PROFILES, type Profile } from './profiles.ts';
import { distinct, excludes, inGroup, merged, WRITE } from '../coverage/selectors.ts';
import type { Site, Survey } from '../cluster/survey.ts';
import { isCopied } from '../coverage/powers.ts';

/** The changed paths of a write to `status` count for its metadata too. */
const BOOKKEEPING = ['/metadata/annotations/**', '/metadata/finalizers/**', '/metadata/labels/**', '/status/**'];

const isCustom = (group: string): boolean => /^[a-z0-9-]+\.[a-z0-9.-]+$/.test(group) && !group.endsWith('.k8s.io');
const groupOfOwner = (owner: string): string => owner.slice(owner.indexOf('.') + 1);

const resourceOf = ({ group, resource, subresource }: ResourcePattern & { subresource: string }): ResourcePattern => ({
  group,
  resource: subresource === '' ? resource : `${resource}/${subresource}`,
});

/** Whether its name and paths match only themselves as patterns. The writer chooses them. */
export const isLiteral = ({ name, paths, owner = '', secretType = '' }: ChangeAttributes): boolean =>
  !/[\s*?[\]{}\\]/.test(name + owner + secretType) && !paths.some((path) => path.includes('*'));

/** The API group of the custom resource whose controller makes such a write. */
function reconciledGroup({ operation, group, subresource, paths, owner }: ChangeAttributes): string | undefined {
  if (operation === 'CREATE' && owner !== undefined) return groupOfOwner(owner);
  const isReport = subresource === 'status' || paths.some((path) => path.startsWith('/metadata/finalizers'));
  return isCustom(group) && isReport ? group : undefined;
}

export function profileOf(site: Site, user: string, writes: readonly ChangeAttributes[]): Profile | undefined {
  const groups = groupsOf(site, user, writes);
  return (
    profileNamed(user) ??
    (groups.length > 0
      ? (PROFILES.find((one) => one.groups.some((group) => groups.includes(group))) ?? OPERATOR)
      : undefined)
  );
}

const groupsOf = (site: Site, user: string, writes: readonly ChangeAttributes[]): readonly string[] =>
  distinct([
    ...writes.flatMap((write) => reconciledGroup(write) ?? []),
    ...groupsByRole(site, user, site.inventory.namespace),
  ]);

/** The groups for which a role gives the user the status of custom resources, as the roles of operators do. */
export function groupsByRole({ rbac }: Survey, user: string, namespace: string): readonly string[] {
  const groups = rbac
    .grantsTo(subjectOf(user), namespace)
    // Charts aggregate such rules into the roles of people, too.
    .flatMap(({ role, rules }) => (role === 'edit' || role === 'admin' ? [] : rules))
    .filter(({ verbs = [] }) => verbs.some((verb) => ['*', ...VERBS.UPDATE].includes(verb)))
    .filter(({ resources = [] }) => resources.some((resource) => resource.endsWith('/status')))
    .flatMap(({ apiGroups = [] }) => apiGroups.filter(isCustom));
  return distinct(groups).toSorted();
}

/** All that a controller of this profile writes, without user and namespace. */
export function profileEntries(
  site: Site,
  user: string,
  profile: Profile,
  writes: readonly ChangeAttributes[],
): readonly Selector[] {
  if (profile === OPERATOR) return operatorEntries(site, user, writes);
  const used = [...site.inventory.objects.map(({ resource }) => resource), ...writes].map(({ resource }) => resource);
  const features = Object.entries(profile.features ?? {}).flatMap(([resource, entry]) =>
    used.includes(resource) ? [entry] : [],
  );
  return [...profile.writes, ...features, ...reportsOn(profile.groups)];
}

/** Never the spec of a custom resource: with that, people tell its controller what to do. */
const reportsOn = (groups: readonly string[]): readonly Selector[] =>
  groups.flatMap((group): readonly Selector[] => [
    { operations: ['UPDATE'], resources: inGroup(group, '*/status') },
    { operations: ['UPDATE'], resources: inGroup(group, '*'), paths: BOOKKEEPING },
  ]);

function operatorEntries(site: Site, user: string, writes: readonly ChangeAttributes[]): readonly Selector[] {
  const { rbac, inventory } = site;
  const rules = rbac.grantsTo(subjectOf(user), inventory.namespace).flatMap((grant) => grant.rules);
  const owned = inventory.objects.flatMap(({ resource, object }) => {
    const owner = customOwnerOf([object]);
    return owner === undefined ? [] : [{ ...resource, subresource: '', owner }];
  });
  const known = groupsOf(site, user, writes);
  const ofPods = owned.flatMap(({ resource, owner }) => (resource === 'pods' ? [groupOfOwner(owner)] : []));
  const groups =
    known.length > 0
      ? known
      : distinct(ofPods).filter((group) =>
          rules.some(({ apiGroups = [] }) => apiGroups.includes(group) || apiGroups.includes('*')),
        );
  const mayWrite = ({ group, resource }: ResourcePattern): boolean =>
    rules.length === 0 || allows(rules, { verbs: [...VERBS.CREATE, ...VERBS.UPDATE], group, resources: [resource] });
  const seen = [...owned, ...writes].filter(({ owner }) => owner !== undefined && groups.includes(groupOfOwner(owner)));
  const resources = distinct([
    ...DEPENDENTS.filter(mayWrite),
    ...seen.map(resourceOf),
    ...groups.flatMap((group) => inGroup(group, '*')),
  ]);
  const entries: readonly Selector[] = [
    { operations: WRITE, resources, owners: groups.length === 0 ? ['*'] : groups.map((group) => `*.${group}`) },
    // A claim that must outlive its database has no owner.
    { operations: ['CREATE', 'UPDATE'], resources: inGroup('', 'persistentvolumeclaims').filter(mayWrite) },
    ...reportsOn(groups),
  ];
  return entries.filter((entry) => entry.resources?.length !== 0);
}

/** Adds entries for these writes, for all that they amount to, and for their repetition with other values. */
export function covering(entries: readonly Selector[], writes: readonly ChangeAttributes[]): readonly Selector[] {
  const all = [...entries];
  for (const write of writes) {
    if (excludes(entries, write)) continue;
    for (const effect of [...effectsOf(write), ...sequelsOf(write)])
      if (!fitsAny(all, effect)) all.push(entryFor(effect));
  }
  // A copy is compact already, and keeps the resources outside namespaces apart.
  return [...all.filter(isCopied), ...merged(all.filter((entry) => !isCopied(entry)))];
}

/** Whether the entries exclude this one effect, whatever else it amounts to. */
const fitsAny = (entries: readonly Selector[], effect: ChangeAttributes): boolean =>
  excludes([...entries, ...effectsOf(effect).slice(1).map(entryFor)], effect);

/** Whoever creates an object keeps it up to date, and removes it if it is temporary. */
function sequelsOf(write: ChangeAttributes): readonly ChangeAttributes[] {
  if (write.operation !== 'CREATE' || write.subresource !== '') return [];
  const isTemporary = isGenerated(write) || write.resource === 'pods';
  return [{ ...write, operation: 'UPDATE' }, ...(isTemporary ? [{ ...write, operation: 'DELETE' as const }] : [])];
}

const isGenerated = ({ generatedName, name }: ChangeAttributes): boolean => generatedName || hasRandomSuffix(name);

function entryFor(write: ChangeAttributes): Selector {
  const { operation, secretType } = write;
  const [names, paths] = [namesFor(write), pathsFor(write)];
  return {
    operations: [operation],
    resources: [resourceOf(write)],
    ...(names && { names }),
    ...(paths && { paths }),
    ...(secretType !== undefined && secretType !== '' && { secretTypes: [secretType] }),
  };
}

/** Pods come and go, and whoever scales or reports on one object does so for the next one. */
function namesFor(write: ChangeAttributes): readonly string[] | undefined {
  const { operation, resource, subresource, name } = write;
  const isAnyPod = resource === 'pods' && operation !== 'CONNECT' && !write.generatedName;
  if (name === '' || ['scale', 'status'].includes(subresource) || isAnyPod) return undefined;
  // A random suffix, after the hash of a template; or a time.
  return [
    isGenerated(write)
      ? name.replace(/((?<=-)[b-df-hj-np-tv-xz2-9]{8,10}-)?.{5}$/, '*')
      : name.replace(/(?<=-)\d{8,}$/, '*'),
  ];
}

function pathsFor({ operation, subresource, paths, pathsTruncated }: ChangeAttributes): readonly string[] | undefined {
  if (operation !== 'UPDATE' || subresource !== '' || pathsTruncated) return undefined;
  const whole = /^\/(data|binaryData|status|metadata\/(finalizers|ownerReferences))(?=\/|$)/;
  const patterns = distinct(paths.map((path) => `${whole.exec(path)?.[0] ?? path}/**`));
  return patterns.length === 0 || patterns.length > PATTERNS_MAX ? undefined : patterns;
}
