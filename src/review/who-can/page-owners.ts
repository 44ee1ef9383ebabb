/** Who controls a voting page, as far as the cluster shows it, and what that lets them do in a namespace. */
import { capText } from '../../client/sentences/voting-page.ts';
import { counted, someOf } from '../../codec/english.ts';
import { capOf } from '../../governance/members/passkeys.ts';
import { MASTERS, SEE_SECRETS, subjectOf, type Subject } from '../cluster/rbac.ts';
import type { Probe } from '../coverage/requests.ts';
import { distinct } from '../coverage/selectors.ts';
import { SERVER_CONTROL, type Abilities } from './abilities.ts';
import type { Facts } from './facts.ts';
import type { PageFacts } from './page-places.ts';
import { requirementsWithPasskeys, terminalsNeeded, type Asker } from './page-power.ts';
import { escalators } from './stand-ins.ts';
import type { Way } from './ways.ts';

const OWNERS_MAX = 25;

/** Those who decide what answers at the page's address. */
function ownersOf({ services, routes }: PageFacts, abilities: Abilities): readonly Subject[] {
  const edit = (group: string, resource: string, name: string): Probe => ({
    operation: 'UPDATE',
    group,
    resource,
    name,
  });
  const endpoints: Probe = { operation: 'CREATE', group: 'discovery.k8s.io', resource: 'endpointslices' };
  return distinct([
    ...(services.length + routes.length > 0 ? [MASTERS] : []),
    ...services.flatMap(({ namespace, name }) =>
      abilities.who([...SERVER_CONTROL, edit('', 'services', name), endpoints], namespace),
    ),
    ...routes.flatMap(({ group, resource, namespace, name }) =>
      abilities.who([edit(group, resource, name)], namespace),
    ),
    ...[...services, ...routes].flatMap(({ namespace }) => escalators(abilities, namespace)),
  ]);
}

/** Fields may be added, never removed. */
export interface PageAnswer {
  readonly org: string;
  readonly url: string;
  readonly cap: number;
  /** The fewest people who must approve a change in a terminal, besides the page. */
  readonly terminals: number;
  /** Somebody must sign the change as its author, which a pipeline can do. */
  readonly needsAuthor: boolean;
  readonly owners: readonly Subject[];
  /** Others who can read the page's key. */
  readonly keyReaders: readonly Subject[];
  /** False if the page runs elsewhere, or if the user may not list Services and Ingresses. */
  readonly isInCluster: boolean;
}

/** For each page, the fewest terminals that somebody who asks in this way needs. Empty where passkeys are off. */
function powersIn({ pages = [], rules, people }: Facts, namespace: string) {
  const all = pages.length === 0 ? [] : requirementsWithPasskeys(rules, namespace);
  const electorate = { orgs: people.electorate ?? [], teams: people.teams ?? [] };
  return (all.length === 0 ? [] : pages).map((page) => ({
    page,
    cap: Math.max(...all.map(capOf)),
    needed: (...askers: readonly Asker[]): number =>
      Math.min(...askers.flatMap((asker) => all.map((one) => terminalsNeeded(electorate, page.org, one, asker)))),
  }));
}

export function pageAnswers(facts: Facts, abilities: Abilities, namespace: string): readonly PageAnswer[] {
  const orgs = (facts.people.electorate ?? []).map(({ name }) => name);
  return powersIn(facts, namespace).map(({ page, cap, needed }) => {
    const unsigned = needed(...[null, ...orgs].map((org): Asker => ({ org, member: null, as: 'user' })));
    const signed = needed(...orgs.map((org): Asker => ({ org, member: '', as: 'proposer' })));
    const owners = ownersOf(page, abilities);
    const readers = page.services.flatMap(({ namespace: home, name }) =>
      facts.rbac.holders([{ ...SEE_SECRETS, name }], home),
    );
    return {
      org: page.org.name,
      url: page.url,
      cap,
      terminals: Math.min(unsigned, signed),
      needsAuthor: signed < unsigned,
      owners,
      keyReaders: distinct(readers).filter((subject) => !owners.includes(subject)),
      isInCluster: page.services.length + page.routes.length > 0,
    };
  });
}

/** The owners who need nobody's help: because the cap is that high, or because they have a key of their own. */
export function pageWays(facts: Facts, abilities: Abilities, namespace: string): readonly Way[] {
  const { bindings, electorate = [] } = facts.people;
  return powersIn(facts, namespace).flatMap(({ page, needed }) => {
    const isOpenToAll = needed({ org: null, member: null, as: 'user' }) === 0;
    return ownersOf(page, abilities).flatMap((subject): readonly Way[] => {
      if (isOpenToAll) return [{ subject, way: 'page' }];
      const binding = bindings.find(({ user }) => subjectOf(user) === subject);
      if (binding === undefined) return [];
      const { org, member } = binding;
      if (needed({ org, member, as: 'user' }) === 0) return [{ subject, way: 'page' }];
      const own = electorate.find(({ name }) => name === org)?.members.find(({ name }) => name === member);
      const role = own?.roles.find((one) => one === 'member') ?? own?.roles.find((one) => one === 'proposer');
      if (role === undefined || own?.frozen === true) return [];
      const isEnough = needed({ org, member, as: role === 'member' ? 'voter' : 'proposer' }) === 0;
      // Whoever takes this user's place does not get the member's key.
      return isEnough
        ? [{ subject, way: 'page', how: "add a passkey's touch to their own signature", needs: null }]
        : [];
    });
  });
}

export function ownersText({ owners, isInCluster }: PageAnswer): string {
  if (!isInCluster) return 'whoever controls its host, its DNS or its certificate; this cluster shows you none of them';
  return `${someOf(owners, OWNERS_MAX)}; also whoever controls its DNS, its certificate or a proxy in front of it`;
}

export function powerText({ cap, terminals, needsAuthor }: PageAnswer): string {
  const withAuthor = needsAuthor ? 'that any member or pipeline has signed as its author' : 'without any terminal';
  const help =
    terminals === 0
      ? withAuthor
      : `together with ${counted(terminals, 'member')} who ${terminals === 1 ? 'signs' : 'sign'} in a terminal`;
  return `${capText(cap)}, so they can approve a change ${help}`;
}
