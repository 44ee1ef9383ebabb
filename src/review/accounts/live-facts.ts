import { isEnforcedIn } from '../../governance/match.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import { parseExemptions } from '../../governance/policy-parse.ts';
import type { Selector } from '../../governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../ledger/index.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { listerOf } from '../cluster/list-of.ts';
import { RBAC_TYPES, readRbacLists, userOf } from '../cluster/rbac.ts';
import type { OtherProposals } from '../context/other-proposals.ts';
import { isForHelm } from '../coverage/deployers.ts';
import { knownPowers, powersText } from '../coverage/powers.ts';
import { distinct, isOutsideNamespaces } from '../coverage/selectors.ts';
import { installedGates } from '../cluster/configurations.ts';
import { byText, type LiveFacts } from './account-risks.ts';
import { isRbac } from './role-states.ts';
import { usedAccounts } from './used-accounts.ts';
import type { ObjectChange } from '../objects/object-change.ts';
import type { Remark } from '../remark.ts';
import { readInstances } from '../risks/instances.ts';
import type { Risk } from '../risks/risk.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { Sources } from '../sources.ts';

const UNSEEN_BINDINGS: Remark = {
  kind: 'existing-rights',
  level: 'unchecked',
  text: "you cannot see all roles in the cluster, so the new Pods' accounts may have more rights",
};

/** Asks the reader's cluster and the chain about the accounts and CRDs of a proposal. A voter needs no access to the cluster: the review then says what is unknown. */
export async function readLiveFacts(
  sources: Sources,
  others: OtherProposals,
  cluster: string,
  changes: readonly ObjectChange[],
): Promise<LiveFacts> {
  const accounts = usedAccounts(changes);
  const writesRoles = changes.some(({ place, body }) => isRbac(place) && body?.whole.new);
  const needsRoles = writesRoles || accounts.newly.length > 0;
  const [live, exemptions, { instances, remarks }] = await Promise.all([
    needsRoles ? readCluster(sources, cluster, changes).catch(orUndefined) : undefined,
    accounts.all.length > 0 ? exemptionRisks(sources, others, cluster, accounts) : [],
    readInstances(() => sources.clusters?.open(cluster), changes),
  ]);
  const isBlind = accounts.newly.length > 0 && RBAC_TYPES.some((type) => live?.rbac[type] === undefined);
  return { rbac: {}, ...live, exemptions, instances, remarks: isBlind ? [UNSEEN_BINDINGS, ...remarks] : remarks };
}

async function readCluster(
  sources: Sources,
  cluster: string,
  changes: readonly ObjectChange[],
): Promise<Omit<LiveFacts, 'exemptions'> | undefined> {
  const kube = sources.clusters?.open(cluster);
  if (kube === undefined) return undefined;
  // The proposer chooses these names, and they become part of a path.
  const namespaces = distinct(changes.map(({ place }) => place.namespace)).filter((name) => /^[-a-z0-9]+$/.test(name));
  const [{ lists, unread }, gates] = await Promise.all([
    readRbacLists(listerOf(kube), namespaces),
    installedGates(kube),
  ]);
  // Without the right to list them, a namespace seems to have no bindings.
  const isEmpty = unread.includes('rolebindings') && lists.rolebindings?.length === 0;
  return { rbac: { ...lists, ...(isEmpty && { rolebindings: undefined }) }, gates };
}

/** The exemptions that wait for votes, and those in force if the proposal starts Pods under their account. */
async function exemptionRisks(
  sources: Sources,
  others: OtherProposals,
  cluster: string,
  accounts: ReturnType<typeof usedAccounts>,
): Promise<readonly Risk[]> {
  const [policies, proposals] = await Promise.all([policiesInForce(sources), others.live()]);
  const enforced = policies.filter(({ spec }) => isEnforcedIn(spec, cluster));
  const proposed = proposals.map(({ id, config }) => ({
    source: `proposal/${id}`,
    subjects: accounts.all,
    entries: config.flatMap((change) =>
      change.type === 'exemption-put' && enforced.some(({ name }) => name === change.policy)
        ? parseExemptions(change, APP_VERSION_NEWEST).added
        : [],
    ),
  }));
  const inForce = {
    source: 'in force',
    subjects: accounts.newly,
    entries: enforced.flatMap(({ spec }) => spec.exclude),
  };
  const said = [...proposed, inForce].flatMap(({ source, subjects, entries }) =>
    subjects.flatMap((subject) => {
      const own = entries.filter(
        (entry) => !isForHelm(entry) && matchesAnyGlob(entry.users ?? [], userOf(subject) ?? ''),
      );
      return own.length === 0 ? [] : [{ holder: { subject }, text: ` can ${exemptText(own)} (${source})` }];
    }),
  );
  return byText('exempt-from-votes', said);
}

/** Only the worst power, as in `who-can`. The review of the exemption has all of them. */
function exemptText(entries: readonly Selector[]): string {
  const isAnywhere = entries.some((entry) => entry.namespaces === undefined && !isOutsideNamespaces(entry));
  const namespaces = isAnywhere ? ['any namespace'] : distinct(entries.flatMap((entry) => entry.namespaces ?? []));
  const power = knownPowers(entries)[0] ?? (powersText(entries) || 'write');
  return namespaces.length === 0 ? power : `${power} in ${namespaces.join(', ')}`;
}
