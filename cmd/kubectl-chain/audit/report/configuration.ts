import type { TimedSet } from '../../../../src/client/approvals/period.ts';
import { descriptorIn } from '../../../../src/client/config-title.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { versionActivatedBy } from '../../../../src/client/upgrade-marks.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { isPage } from '../../../../src/governance/members/passkeys.ts';
import { parseExemptions } from '../../../../src/governance/policy-parse.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { policyDigest } from '../../../../src/ledger/version-hash.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { organisationsOf } from '../../../../src/governance/replicas.ts';
import type { Amendment } from '../../../../src/modules/amendments/types.ts';
import { adopts } from '../../../../src/modules/baselines/adoption.ts';
import { votedCluster } from '../../../../src/modules/committee/clusters.ts';
import { withExemptions } from '../../../../src/modules/committee/exemptions.ts';
import { factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import type { Tariff } from '../../../../src/modules/metering/types.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type {
  ChainParams,
  ClusterRecord,
  ConfigPolicy,
  Genesis,
  Member,
  Team,
  UserBinding,
  Validator,
} from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { PasskeyLink } from '../../../../src/types/passkey.ts';
import { FINDING_OBJECTS_MAX } from '../../../../src/schema/limits.ts';
import { objectKeyOf } from '../history/approvals/bypasses.ts';
import { ERASURE_WEAKENINGS } from '../../../../src/review/configuration/others/review-erasure.ts';
import {
  userBindingWeakenings,
  clusterWeakenings,
} from '../../../../src/review/configuration/clusters/review-cluster.ts';
import { thawEffect } from '../../../../src/review/configuration/committee/review-thaw.ts';
import { memberEffects } from '../../../../src/review/configuration/committee/review-member.ts';
import { replicaNotes } from '../../../../src/review/configuration/committee/review-replicas.ts';
import {
  joinWeakenings,
  removalWeakenings,
  replacementWeakenings,
} from '../../../../src/review/configuration/committee/review-validator.ts';
import { when, yamlDiff, type ChangeOf } from '../../../../src/review/configuration/change-review.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { reviewTickets } from '../../../../src/review/configuration/emergencies/review-emergency.ts';
import { EFFECTS_OF_MOVE } from '../../../../src/review/configuration/others/review-engine.ts';
import { exemptionWeakenings } from '../../../../src/review/configuration/policies/review-exemption.ts';
import { acceptedFacts, findingWeakenings } from '../../../../src/review/ratification/review-finding.ts';
import { hookWeakenings } from '../../../../src/review/configuration/clusters/review-hook.ts';
import { tariffWeakenings } from '../../../../src/review/configuration/others/review-tariff.ts';
import { configPolicyWeakenings, paramsWeakenings } from '../../../../src/review/configuration/others/review-params.ts';
import { anyCompanyLines, placedDeployers } from '../../../../src/review/coverage/deployers.ts';
import { canonical, policyChangeWeakenings } from '../../../../src/review/configuration/policies/review-policy.ts';
import { reviewStore } from '../../../../src/review/configuration/others/review-store.ts';
import { inForceMs, type Voters } from '../history/approvals/approvers.ts';
import { Committees } from './committees.ts';
import { rowOf, type Effect } from './configuration-row.ts';
import { timeText, type Row } from './row.ts';
import { Versions } from './versions.ts';
import { grantText } from '../../../../src/review/configuration/emergencies/review-access.ts';
import { teamAfter, teamEffects } from '../../../../src/review/configuration/committee/review-team.ts';
import {
  brakeEndWeakening,
  stoppedText,
} from '../../../../src/review/configuration/emergencies/review-planned-brake.ts';

interface Voted {
  readonly since: string;
  /** Null for the genesis. */
  readonly proposal: number | null;
}

/** One version of a policy. */
export interface VotedPolicy extends Policy, Voted {
  /** When the policy was added, or last changed its mode. */
  readonly origin: Voted;
}

/** For what voters must weigh, but leaves the rules as strict as they were. */
const asNotes = ({ weakenings = [], notes = [], ...effect }: Effect): Effect => ({
  ...effect,
  notes: [...weakenings, ...notes],
});

/** The configuration at any time, from the genesis and the executed proposals. */
export class Configuration implements Voters {
  readonly policies = new Versions<VotedPolicy>();
  readonly clusters = new Versions<ClusterRecord>();
  /** By organisation: how many of its members make its vote. */
  readonly votesRequired = new Versions<number>();
  readonly teams = new Versions<Team>();
  readonly committees = new Committees(this.teams);
  /** Hashes of erased contents. */
  readonly erased = new Set<string>();
  readonly amendments = new Map<number, Amendment>();
  /** Oldest first. */
  readonly changes: { readonly change: ConfigChange; readonly row: Row }[] = [];
  readonly sets: readonly TimedSet[];
  readonly #createdMs: number;
  readonly #findings: readonly Finding[];
  readonly #bindings = new Versions<UserBinding>();
  readonly #members = new Versions<Member>();
  /** Whether each member has the role that votes. */
  readonly #voters = new Versions<boolean>();
  readonly #tariffs = new Versions<Tariff>();
  #params: ChainParams;
  #configPolicy: ConfigPolicy;

  constructor(
    genesis: Genesis,
    executed: readonly Proposal[],
    sets: readonly TimedSet[],
    findings: readonly Finding[],
  ) {
    this.sets = sets;
    this.#findings = findings;
    this.#createdMs = genesis.createdMs;
    for (const { name, members } of genesis.orgs) this.#addMembers(name, members, 0);
    for (const { name, votesRequired } of genesis.orgs) this.votesRequired.put(name, 0, votesRequired);
    for (const { name, committee } of genesis.orgs) if (committee) this.committees.seats.put(name, 0, committee);
    this.#params = genesis.params;
    this.#configPolicy = genesis.configPolicy;
    for (const { name, spec } of genesis.policies)
      this.#apply({ type: 'policy-put', name, spec, replaces: null }, 0, 0);
    for (const cluster of genesis.clusters) this.clusters.put(cluster.name, 0, cluster);
    for (const binding of genesis.bindings) this.#apply({ type: 'binding-put', binding, replaces: null }, 0, 0);
    const lastBallot = ({ votes }: Proposal): number => Math.max(0, ...votes.map(({ leaf }) => leaf));
    for (const proposal of executed.toSorted((a, b) => inForceMs(a) - inForceMs(b) || lastBallot(a) - lastBallot(b)))
      for (const change of proposal.config) {
        const row = rowOf(proposal, change, this.#apply(change, inForceMs(proposal), proposal.id), this);
        this.changes.push({ change, row: this.committees.marked(row, proposal, proposal.votes) });
      }
  }

  /** ORG/MEMBER if the Kubernetes user was bound to a person then, and otherwise the user. */
  personAt(cluster: string, user: string, timeMs: number): string {
    const { org, member = null } = this.#bindings.at(`${cluster}/${user}`, timeMs) ?? {};
    return member === null ? user : `${org}/${member}`;
  }

  wasVoter({ org, member }: Person, timeMs: number): boolean {
    return this.#voters.at(`${org}/${member}`, timeMs) === true;
  }

  /** Who observed the cluster then, and how many of them had to agree. */
  observersAt(cluster: string, timeMs: number): Pick<ClusterRecord, 'observers'> & { readonly needed: number } {
    const observers = this.clusters.at(cluster, timeMs)?.observers ?? [];
    return { observers, needed: observersNeeded(this.validatorsAt(timeMs).length, { observers }) };
  }

  validatorsAt(timeMs: number): readonly Validator[] {
    return this.sets.findLast(({ fromMs }) => fromMs <= timeMs)?.validators ?? [];
  }

  #addMembers(org: string, members: readonly Member[], timeMs: number): void {
    for (const member of members) {
      this.#members.put(`${org}/${member.name}`, timeMs, member);
      this.#voters.put(`${org}/${member.name}`, timeMs, member.roles.includes('member'));
    }
  }

  #putMember({ org, member, replaces, invitation }: ChangeOf<'member-put'>, timeMs: number): Effect {
    const who = `${org}/${member.name}`;
    const voted = this.#members.put(who, timeMs, member);
    this.#voters.put(who, timeMs, member.roles.includes('member'));
    // Keys are rotated and frozen without a vote: only `replaces` tells what the voters compared with.
    const versions =
      voted === undefined || replaces === null
        ? []
        : [voted, { ...voted, key: member.key }].flatMap((one) => [one, { ...one, frozen: true as const }]);
    const before = versions.find((one) => versionOf(one) === replaces) ?? versions[0];
    const staff = { teams: this.teams.allAt(timeMs), policies: this.policies.allAt(timeMs) };
    const left = member.roles.includes('member') ? [] : this.#leave(org, member.name, timeMs);
    const { notes = [], ...effects } = memberEffects(who, before, member, staff);
    const invited = invitation === undefined ? [] : this.#invite(org, invitation.link, timeMs);
    const effect = { ...effects, notes: [...notes, ...left, ...invited], diff: yamlDiff(undefined, member) };
    // A new colleague weakens nothing, unless they may act alone. The page is no colleague.
    return replaces === null && !member.roles.includes('emergency') && !isPage(member) ? asNotes(effect) : effect;
  }

  /** The newcomer joins the teams that the link names, without a change of their own. */
  #invite(org: string, { by, member, teams }: PasskeyLink, timeMs: number): readonly string[] {
    const who = `${org}/${member}`;
    for (const team of this.teams.allAt(timeMs).filter(({ name }) => teams.includes(name)))
      this.teams.put(team.name, timeMs, { ...team, members: [...new Set([...team.members, who])].sort() });
    return [
      `the page proposed this for an invitation that ${org}/${by} signed`,
      ...teams.map((name) => `${who} joins team ${name}`),
    ];
  }

  #leave(org: string, name: string, timeMs: number): readonly string[] {
    this.#leaveTeams(timeMs, (id) => id === `${org}/${name}`);
    return this.committees.leave(org, name, timeMs);
  }

  #leaveTeams(timeMs: number, isGone: (id: string) => boolean): void {
    for (const { name, members } of this.teams.allAt(timeMs))
      this.teams.put(name, timeMs, { name, members: members.filter((id) => !isGone(id)) });
  }

  /** The weakenings come from the code of the voters' reviews. There is no default: a new kind does not compile without its case. */
  #apply(change: ConfigChange, timeMs: number, proposal: number): Effect {
    switch (change.type) {
      case 'policy-put':
      case 'policy-delete': {
        const { name } = change;
        const [spec] = change.type === 'policy-put' ? canonical(change.spec) : [];
        const vote = { since: timeOf(Math.max(timeMs, this.#createdMs)), proposal: proposal === 0 ? null : proposal };
        const last = this.policies.at(name, timeMs);
        const origin =
          last !== undefined && (last.spec.mode === 'warn') === (spec?.mode === 'warn') ? last.origin : vote;
        const policy = spec && { name, spec, digest: policyDigest(nativeBackend.sha256, name, spec), ...vote, origin };
        const isSole = organisationsOf(this.validatorsAt(timeMs)).length === 1;
        const before = this.policies.put(name, timeMs, policy)?.spec;
        const isFirst = before === undefined || before.mode === 'warn';
        return {
          weakenings: [
            ...(isFirst && spec ? anyCompanyLines(placedDeployers(spec)) : []),
            ...(before ? policyChangeWeakenings(before, spec, this.clusters.allAt(timeMs), isSole) : []),
          ],
          notes: when(adopts(before, spec), 'it adopts existing objects as baselines, without a vote on their content'),
          diff: yamlDiff(before, spec),
        };
      }
      case 'exemption-put': {
        const before = this.policies.at(change.policy, timeMs);
        if (before === undefined) return {};
        const exemptions = parseExemptions(change, APP_VERSION_NEWEST);
        const spec = withExemptions(before.spec, exemptions, change.delayMs);
        const put = { type: 'policy-put', name: before.name, spec, replaces: before.digest } as const;
        return { ...this.#apply(put, timeMs, proposal), weakenings: exemptionWeakenings(exemptions) };
      }
      case 'committee-put':
        return this.committees.put(change, timeMs);
      case 'step-in':
        return { notes: this.committees.stepIn(change, timeMs, proposal) };
      case 'cluster-put': {
        const after = votedCluster(this.clusters.at(change.cluster.name, timeMs), change.cluster);
        const before = this.clusters.put(after.name, timeMs, after);
        return { weakenings: clusterWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'params-put': {
        const [before, after] = [this.#params, (this.#params = change.params)];
        return { weakenings: paramsWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'config-policy-put': {
        const [before, after] = [this.#configPolicy, (this.#configPolicy = change.configPolicy)];
        return { weakenings: configPolicyWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'votes-required-put':
        this.votesRequired.put(change.org, timeMs, change.votesRequired);
        return {
          weakenings: when(change.votesRequired < change.from, `${change.org} needs fewer members for its vote`),
        };
      case 'binding-put':
      case 'binding-delete': {
        const after = change.type === 'binding-put' ? change.binding : undefined;
        const { cluster, user } = change.type === 'binding-put' ? change.binding : change;
        const before = this.#bindings.put(`${cluster}/${user}`, timeMs, after);
        return { weakenings: userBindingWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'member-put':
        return this.#putMember(change, timeMs);
      case 'member-thaw':
        return { weakenings: [thawEffect(change)] };
      case 'member-delete':
        this.#voters.put(`${change.org}/${change.name}`, timeMs, false);
        return { notes: this.#leave(change.org, change.name, timeMs) };
      case 'team-put':
      case 'team-delete': {
        const after = teamAfter(change);
        const before = this.teams.put(change.name, timeMs, after);
        const effect = {
          ...teamEffects(change, before, this.policies.allAt(timeMs)),
          diff: yamlDiff(before, after),
        };
        const joined = (after?.members ?? []).filter((id) => before?.members.includes(id) !== true);
        const areNewColleagues = joined.every((id) => this.#members.at(id, timeMs - 1) === undefined);
        return areNewColleagues ? asNotes(effect) : effect;
      }
      case 'validator-join':
      case 'validator-replace': {
        const descriptor = descriptorIn(change.descriptor);
        if (descriptor === undefined) return {};
        if (change.type === 'validator-join') {
          this.#addMembers(descriptor.org, descriptor.members, timeMs);
          this.committees.join(descriptor.org, descriptor.members, timeMs);
          this.votesRequired.put(descriptor.org, timeMs, descriptor.votesRequired);
          return { weakenings: joinWeakenings(descriptor) };
        }
        const before = this.validatorsAt(timeMs - 1).find(({ org }) => org === descriptor.org);
        return { weakenings: replacementWeakenings(before, descriptor.validator) };
      }
      case 'validator-remove': {
        this.#leaveTeams(timeMs, (id) => id.startsWith(`${change.org}/`));
        this.committees.seats.put(change.org, timeMs, undefined);
        const before = this.validatorsAt(timeMs - 1);
        const shrinks = before.some(({ org }) => org === change.org);
        return { weakenings: removalWeakenings(change.org, shrinks ? before.length : undefined) };
      }
      case 'replicas-put':
        return { notes: replicaNotes(change.addresses) };
      case 'guard-put':
        return { weakenings: hookWeakenings(change.announced), diff: yamlDiff(undefined, change.announced) };
      case 'finding-ratify': {
        const finding = this.#findings.find(({ cluster, id }) => cluster === change.cluster && id === change.finding);
        const { observers, needed } = this.observersAt(change.cluster, timeMs);
        const isConfirmed = finding !== undefined && finding.confirmedMs !== null;
        const facts = isConfirmed ? acceptedFacts(factsOf(finding, observers, needed), finding.onlyListed) : undefined;
        // Observers count what was wrong at one moment, or each write. The report lists each object once.
        const isWhole = facts !== undefined && facts.objects.length > 0 && facts.objects.length < FINDING_OBJECTS_MAX;
        const counted = isWhole ? { ...facts, objectCount: new Set(facts.objects.map(objectKeyOf)).size } : facts;
        const effect = { weakenings: findingWeakenings(counted) };
        // The finding is the exception. To accept a repair changes no rule, unlike accepting a changed webhook.
        return finding?.kind === 'unattributed' || finding?.kind === 'failed-open' ? asNotes(effect) : effect;
      }
      case 'tariff-put': {
        const before = this.#tariffs.put(change.cluster, timeMs, change.tariff ?? undefined);
        return { weakenings: tariffWeakenings(before, change.tariff) };
      }
      case 'tombstone':
        this.erased.add(change.body);
        return versionActivatedBy(change.body) === undefined ? { weakenings: ERASURE_WEAKENINGS } : {};
      case 'amendment-put':
        this.amendments.set(change.record, { action: change.action, text: change.text, proposal });
        return { notes: [change.text] };
      case 'brake-set':
        return { notes: when(change.untilMs !== 0, `until ${timeText(change.untilMs)}`) };
      case 'brake-plan':
        return { notes: [`brake/${proposal} stops new changes of ${stoppedText(change)}: ${change.reason}`] };
      case 'brake-end':
        return { weakenings: [brakeEndWeakening(change, undefined, timeText)] };
      case 'engine-set':
        return { weakenings: EFFECTS_OF_MOVE[change.engine].weakenings };
      case 'store-put':
        return { weakenings: reviewStore(change).weakenings ?? [] };
      case 'access-grant':
        return { notes: [grantText(change)] };
      case 'tickets-put':
        return { weakenings: reviewTickets(change).weakenings ?? [] };
      case 'breakglass-ratify':
      case 'correction-put':
        return {};
    }
  }
}
