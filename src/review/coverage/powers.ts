/** What an exemption lets its user do, in a few words. */
import { someOf } from '../../codec/english.ts';
import { usersIn } from '../../governance/exemptions.ts';
import { partsOf } from '../../governance/match.ts';
import type { Selector } from '../../governance/policy.ts';
import { RBAC_GROUP, type Right } from '../../governance/rights.ts';
import { BUILT_IN_WORKLOADS, CUSTOM_WORKLOADS } from './acts.ts';
import { holderText } from './deployers.ts';
import { distinct, inGroup, isOutsideNamespaces, overlaps, resourceText, writesText } from './selectors.ts';

interface Power {
  readonly text: string;
  readonly right?: Right;
  readonly writes: Selector;
}

const core = (...resources: readonly string[]): Selector => ({ resources: inGroup('', ...resources) });
const WORKLOADS = [...BUILT_IN_WORKLOADS, ...CUSTOM_WORKLOADS, ...inGroup('apps', 'controllerrevisions')];

const RUN: Power = { text: 'run any image', writes: { operations: ['CREATE', 'UPDATE'], resources: WORKLOADS } };
const ENTER: Power = {
  text: 'enter Pods',
  right: 'connections',
  writes: core('pods/exec', 'pods/attach', 'pods/ephemeralcontainers', 'nodes/proxy'),
};

/** The most dangerous first. */
const POWERS: readonly Power[] = [
  RUN,
  ENTER,
  { text: 'reach any port', right: 'connections', writes: core('pods/portforward', 'pods/proxy', 'services/proxy') },
  { text: 'get tokens', right: 'tokens', writes: core('serviceaccounts/token', 'secrets') },
  { text: 'grant roles', right: 'roles', writes: { resources: inGroup(RBAC_GROUP, '*') } },
  { text: 'redefine kinds', right: 'definitions', writes: { resources: inGroup('api*.k8s.io', '*') } },
  { text: 'change or delete the namespace', writes: { operations: ['UPDATE', 'DELETE'], ...core('namespaces') } },
  { text: 'change Secrets', writes: core('secrets') },
  { text: 'change ConfigMaps', writes: core('configmaps') },
  // An update can name an owner that does not exist.
  {
    text: 'delete volumes',
    writes: { operations: ['UPDATE', 'DELETE'], ...core('persistentvolumeclaims', 'persistentvolumeclaims/status') },
  },
  {
    text: 'redirect traffic',
    writes: {
      resources: [
        ...inGroup('', 'services', 'services/status', 'endpoints'),
        ...['*networking.k8s.io', 'discovery.k8s.io'].flatMap((group) => inGroup(group, '*', '*/status')),
      ],
    },
  },
  {
    text: 'stop or scale workloads',
    writes: {
      resources: [
        ...WORKLOADS,
        ...inGroup('', 'pods/eviction', 'pods/status'),
        ...inGroup('apps', '*/scale'),
        ...inGroup('autoscaling', '*'),
      ],
    },
  },
];

const INERT_PATH =
  /^\/(metadata|status|spec\/(replicas|suspend|paused|template\/metadata))(\/|$)|\/env\/\[name=STAKATER_/;

function hasPower(entry: Selector, power: Power): boolean {
  const { right = 'objects', writes } = power;
  if (entry.rights?.includes(right) === false || !overlaps(writes, entry)) return false;
  if (right === 'tokens') return entry.rights !== undefined || overlaps(core('serviceaccounts/token'), entry);
  return power !== RUN || entry.paths?.every((path) => INERT_PATH.test(path)) !== true;
}

export const runsCode = (entry: Selector): boolean => hasPower(entry, RUN) || hasPower(entry, ENTER);

/** Empty if the entries reach no built-in kind that affects a workload. */
export const knownPowers = (entries: readonly Selector[]): readonly string[] =>
  POWERS.filter((power) => entries.some((entry) => hasPower(entry, power))).map(({ text }) => text);

/** `run any image, change Secrets`. */
export function powersText(entries: readonly Selector[]): string {
  const known = knownPowers(entries);
  const others = entries.flatMap((entry) =>
    (entry.resources ?? [])
      .filter((one) => knownPowers([{ ...entry, resources: [one] }]).length === 0)
      .map(({ group, resource }) => resourceText({ group, resource: partsOf(resource)[0] })),
  );
  return [...known, ...(others.length > 0 ? [`change ${someOf(distinct(others))}`] : [])].join(', ');
}

/** The entries that copy the RBAC of controllers. */
export const isCopied = ({ rights }: Selector): boolean => rights !== undefined;

/** One line for each user of the copied entries. */
export function controllerLines(entries: readonly Selector[]): readonly string[] {
  return usersIn(entries.filter(isCopied)).map((user) => {
    const own = entries.filter(({ users }) => users?.includes(user));
    const isAnywhere = own.some((entry) => entry.namespaces === undefined && !isOutsideNamespaces(entry));
    const namespaces = isAnywhere ? ['any namespace'] : distinct(own.flatMap((entry) => entry.namespaces ?? []));
    const isByName = own.some(({ credentials }) => credentials === undefined);
    const who = holderText(user, isByName);
    return `${who} can ${powersText(own)}${namespaces.length === 0 ? '' : ` in ${namespaces.join(', ')}`} without votes`;
  });
}

/** For a review: a copied entry in one line, with all its fields. Any other entry stays as it is. */
export function inOneLine(entry: Selector): object {
  const { users: [user, other] = [], rights, credentials, groups, traits } = entry;
  if (rights === undefined || user === undefined || (other ?? groups ?? traits) !== undefined) return entry;
  return { [user]: `${writesText(entry)} (${rights.join(', ')}${credentials ? '; with its token' : ''})` };
}
