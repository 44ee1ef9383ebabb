/** What each account can do after a proposal and could not before: worst first, and once. */
import { quotedIfAmbiguous } from '../../client/sentences/objects.ts';
import { allOf } from '../../codec/english.ts';
import { RBAC_GROUP } from '../../governance/rights.ts';
import { DEFAULT_GATE_NAME } from '../cluster/objects.ts';
import type { RbacLists } from '../cluster/rbac.ts';
import type { ObjectChange } from '../objects/object-change.ts';
import type { Remark } from '../remark.ts';
import type { Instances } from '../risks/instances.ts';
import { risk, type Risk, type RiskKind } from '../risks/risk.ts';
import { gainsOf, includes, type Doubt, type Gain, type Holder } from './gains.ts';
import { holderNames, idOf, rankOf, roleNames } from './holder-names.ts';
import { writesText } from './other-writes.ts';
import { ANYTHING, powersFor, type Power, type Reach } from './powers.ts';
import { isRbac } from './role-states.ts';
import { usedAccounts } from './used-accounts.ts';

/** What the reader's own cluster and the chain say about the accounts and CRDs of a proposal. The proposer states none of it. */
export interface LiveFacts {
  readonly rbac: RbacLists;
  /** The names of the gate's webhook configurations. Absent if they cannot be listed. */
  readonly gates?: readonly string[];
  readonly exemptions: readonly Risk[];
  readonly instances?: Instances;
  /** What the reader could not see. */
  readonly remarks?: readonly Remark[];
}

const NO_FACTS: LiveFacts = { rbac: {}, exemptions: [] };
/** Whoever runs a Pod or reads a Secret there can act as the control plane. */
const SYSTEM_NAMESPACE = 'kube-system';

type Held = Reach & Pick<Gain, 'holder' | 'namespace' | 'role'>;

export function accountRisks(changes: readonly ObjectChange[], facts: LiveFacts = NO_FACTS): readonly Risk[] {
  const { rbac: live, gates = [], exemptions } = facts;
  const { newly } = usedAccounts(changes);
  if (newly.length === 0 && !changes.some(({ place }) => isRbac(place))) return exemptions;
  const powers = powersFor([DEFAULT_GATE_NAME, ...gates]);
  const gains = gainsOf({ changes, live, powers, newlyUsed: newly });
  const byHolder = [
    ...Map.groupBy([...gains, ...repeatedGains(changes, live, powers)], ({ holder }) => idOf(holder)).values(),
  ];
  const held = byHolder.map(strongest);
  return [
    ...clusterWideRisks(powers, held),
    ...namespaceRisks(powers, held),
    ...exemptions,
    ...doubtRisks(byHolder),
    ...byText('can-write', byHolder.flatMap(writesOf)),
    ...byHolder.flatMap(newPeople),
  ];
}

/** A hook gets its rights anew at each release, so those with which it can take over are named each time. */
function repeatedGains(changes: readonly ObjectChange[], live: RbacLists, powers: readonly Power[]): readonly Gain[] {
  if (!changes.some(({ place, precedent }) => isRbac(place) && precedent?.isAccepted)) return [];
  const severe: readonly RiskKind[] = ['can-do-anything', 'can-remove-gate', 'can-gain-any-right'];
  const anew = changes.map((change) => (change.precedent?.isAccepted ? { ...change, precedent: undefined } : change));
  return gainsOf({ changes: anew, live, powers, newlyUsed: [] }).map(({ holder, namespace, role, reach }) => ({
    holder,
    namespace,
    role,
    reach: reach.filter(({ power }) => severe.includes(power.kind)),
    writes: [],
  }));
}

/** The powers of one holder, without those that another of them includes. */
function strongest(gains: readonly Gain[]): readonly Held[] {
  const all = gains.flatMap(({ holder, namespace, role, reach }) =>
    reach
      // An account gains nothing from its own token.
      .filter(
        ({ power, name }) =>
          !(power.kind === 'can-gain-any-right' && idOf(holder) === `ServiceAccount ${namespace}:${name}`),
      )
      .map((one) => ({ ...one, holder, namespace, role })),
  );
  const distinct = [
    ...new Map(
      all.map((one) => [JSON.stringify([one.power.kind, one.power.how, one.namespace, one.name]), one]),
    ).values(),
  ];
  const broad = distinct.filter(({ name }) => name === undefined);
  return distinct.filter(
    (one) =>
      !broad.some((other) => other !== one && ['', one.namespace].includes(other.namespace) && includes(other, one)),
  );
}

function namedText(some: readonly Held[]): string {
  const names = some.flatMap(({ name }) => (name === undefined ? [] : quotedIfAmbiguous(name)));
  return names.length === 0 ? '' : ` named ${names.join(', ')}`;
}

/** A Secret or Pod of one name is no power over all of them, so it is listed with the powers in single namespaces. */
const isEverywhere = ({ power, namespace, name }: Held): boolean =>
  namespace === '' && (name === undefined || power.local === undefined || power.kind === 'can-gain-any-right');

function clusterWideRisks(powers: readonly Power[], held: readonly (readonly Held[])[]): readonly Risk[] {
  return [...Map.groupBy(powers, ({ kind }) => kind).keys()].flatMap((kind) => {
    const remarks = held.flatMap((all) => {
      const own = all.filter((one) => one.power.kind === kind && isEverywhere(one));
      const hows = [...Map.groupBy(own, ({ power }) => power)].flatMap(([power, some]) =>
        power === ANYTHING
          ? some.flatMap(({ holder, role }) => ('subject' in holder ? roleNames([role]) : []))
          : power.how === undefined
            ? []
            : power.how + namedText(some),
      );
      const rank = own.some(({ name }) => name === undefined) ? 0 : 1;
      return own
        .slice(0, 1)
        .map(({ holder }) => ({ holder, rank, text: hows.length === 0 ? '' : ` (${hows.join('; ')})` }));
    });
    return byText(kind, remarks);
  });
}

function namespaceRisks(powers: readonly Power[], held: readonly (readonly Held[])[]): readonly Risk[] {
  const actsOf = (own: readonly Held[]): string => {
    const ordered = powers.filter((power) => own.some((one) => one.power === power));
    return allOf(ordered.map((power) => `${power.local}${namedText(own.filter((one) => one.power === power))}`));
  };
  const rankOfHeld = ({ power, name, namespace }: Held): number =>
    powers.indexOf(power) + (Number(name !== undefined) - Number(namespace === SYSTEM_NAMESPACE)) * powers.length;
  const sentences = held.flatMap((all) =>
    byNamespaces(
      all.filter((one) => !isEverywhere(one)),
      actsOf,
      'every namespace',
    ).map(({ text, some }) => ({
      holder: (some[0] as Held).holder,
      text: ` can ${text}`,
      rank: Math.min(...some.map(rankOfHeld)),
    })),
  );
  return byText('namespace-rights', sentences);
}

/** Says what holds in several namespaces once, because a chart repeats its bindings for each one that it watches. The whole cluster comes first. */
function byNamespaces<T extends Pick<Gain, 'namespace'>>(
  all: readonly T[],
  describe: (own: readonly T[], namespace: string) => string,
  everywhere = 'the whole cluster',
): readonly { readonly text: string; readonly some: readonly T[] }[] {
  const weight = ({ namespace }: T): number => ['', SYSTEM_NAMESPACE, namespace].indexOf(namespace);
  const each = Map.groupBy(
    all.toSorted((a, b) => weight(a) - weight(b)),
    ({ namespace }) => namespace,
  );
  const alike = Map.groupBy(each, ([namespace, own]) => describe(own, namespace));
  alike.delete('');
  return [...alike].map(([text, parts]) => ({
    text: `${text} in ${allOf(parts.map(([namespace]) => namespace || everywhere))}`,
    some: parts.flatMap(([, own]) => own),
  }));
}

/** `text` follows the name of the holder. A lower `rank` comes first. */
interface Said {
  readonly holder: Holder;
  readonly text: string;
  readonly rank?: number;
}

/** One risk for all the holders of whom the same is said, beginning with their names. */
export function byText(kind: RiskKind, said: readonly Said[]): readonly Risk[] {
  const isEverybody = (holder: Holder): number => Number(rankOf(holder) === 0);
  const sorted = said.toSorted(
    (a, b) =>
      isEverybody(b.holder) - isEverybody(a.holder) ||
      (a.rank ?? 0) - (b.rank ?? 0) ||
      rankOf(a.holder) - rankOf(b.holder),
  );
  // A long list of accounts must not come between two groups.
  const alike = Map.groupBy(sorted, ({ holder, text }) => `${rankOf(holder)} ${text}`);
  return [...alike.values()].map((some) => {
    const holders = some.map(({ holder }) => holder);
    return { ...risk(kind, holderNames(holders) + some[0]?.text), holders: [...new Set(holders.map(idOf))] };
  });
}

const DOUBTS: readonly (readonly [Doubt, RiskKind, string])[] = [
  ['unseen', 'unknown-rights', 'whose rules are not in this proposal, and which you cannot see in the cluster'],
  ['stated', 'unchecked-roles', 'for whose rules only the proposer vouches'],
  ['aggregated', 'unchecked-roles', 'which may also aggregate roles that you cannot see in the cluster'],
];

function doubtRisks(byHolder: readonly (readonly Gain[])[]): readonly Risk[] {
  return DOUBTS.flatMap(([doubt, kind, why]) => {
    const said = byHolder.flatMap((gains) => {
      const doubted = gains.filter((one) => one.doubt === doubt);
      const holder = doubted[0]?.holder;
      if (holder === undefined) return [];
      const parts = byNamespaces(doubted, (own) => roleNames(own.map(({ role }) => role))).map(({ text }) => text);
      // Such a holder is already named after the role.
      return { holder, text: 'role' in holder ? `, ${why}` : `: ${parts.join('; ')}, ${why}` };
    });
    return byText(kind, said);
  });
}

function writesOf(gains: readonly Gain[]): readonly Said[] {
  const hasAll = (namespace: string): boolean =>
    gains.some((one) => ['', namespace].includes(one.namespace) && one.reach.some(({ power }) => power === ANYTHING));
  const everywhere = gains.flatMap(({ namespace, writes }) => (namespace === '' ? writes : []));
  const parts = byNamespaces(gains, (own, namespace) =>
    hasAll(namespace)
      ? ''
      : writesText(
          own.flatMap(({ writes }) => writes),
          namespace === '' ? [] : everywhere,
        ),
  );
  const text = `: ${parts.map((part) => part.text).join('; ')}`;
  return parts.length === 0 ? [] : [{ holder: (gains[0] as Gain).holder, text, rank: everywhere.length > 0 ? 0 : 1 }];
}

/** A role for a person or a group is worth a line even if it only reads. */
function newPeople(gains: readonly Gain[]): readonly Risk[] {
  return gains.flatMap(({ holder, role, addedTo, reach, writes, doubt }): readonly Risk[] => {
    const isSaid = reach.length + writes.length > 0 || doubt !== undefined;
    if (addedTo === undefined || isSaid || idOf(holder).startsWith('ServiceAccount ')) return [];
    const place = { ...addedTo, group: RBAC_GROUP, subresource: '' };
    return [risk('role', `gives ${roleNames([role])} to ${holderNames([holder])}`, place)];
  });
}
