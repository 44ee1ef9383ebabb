import type { TimedSet } from '../../../../src/client/approvals/period.ts';
import { descriptorIn } from '../../../../src/client/config-title.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { versionActivatedBy } from '../../../../src/client/upgrade-marks.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { parseExemptions } from '../../../../src/governance/policy-parse.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { policyDigest } from '../../../../src/ledger/version-hash.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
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
import { FINDING_OBJECTS_MAX } from '../../../../src/schema/limits.ts';
import { objectKeyOf } from '../history/approvals/bypasses.ts';
import { ERASURE_WEAKENINGS } from '../../../../src/review/configuration/others/review-erasure.ts';
import { thawEffect } from '../../../../src/review/configuration/committee/review-thaw.ts';
import { staffAfter } from '../../../../src/review/configuration/committee/staff.ts';
import { netEffects } from '../../../../src/review/configuration/net-effect/net-effect.ts';
import { memberIdOf, type Setting, type Step } from '../../../../src/review/configuration/net-effect/vote.ts';
import { replicaNotes } from '../../../../src/review/configuration/committee/review-replicas.ts';
import {
  joinWeakenings,
  removalWeakenings,
  replacementWeakenings,
} from '../../../../src/review/configuration/committee/review-validator.ts';
import { when, withRemarks, yamlDiff, type ChangeOf } from '../../../../src/review/configuration/change-review.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { reviewTickets } from '../../../../src/review/configuration/emergencies/review-emergency.ts';
import { EFFECTS_OF_MOVE } from '../../../../src/review/configuration/others/review-engine.ts';
import { acceptedFacts, findingWeakenings } from '../../../../src/review/ratification/review-finding.ts';
import { hookWeakenings } from '../../../../src/review/configuration/clusters/review-hook.ts';
import { tariffWeakenings } from '../../../../src/review/configuration/others/review-tariff.ts';
import { canonical } from '../../../../src/review/configuration/policies/review-policy.ts';
import { reviewStore } from '../../../../src/review/configuration/others/review-store.ts';
import { inForceMs, type Voters } from '../history/approvals/approvers.ts';
import { Committees } from './committees.ts';
import { rowOf, type Effect } from './configuration-row.ts';
import { timeText, type Row } from './row.ts';
import { Versions } from './versions.ts';
import { grantText } from '../../../../src/review/configuration/emergencies/review-access.ts';
import { teamAfter } from '../../../../src/review/configuration/committee/review-team.ts';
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

/** What the genesis or a vote has put into force. It shares all that stays the same with the one before it. */
export interface Era extends Setting {
  readonly fromMs: number;
  /** Undefined for the genesis. */
  readonly vote?: Row;
  readonly changes: readonly ConfigChange[];
  /** The members, as ORG/MEMBER, to whom the vote gave another key. */
  readonly withNewKey: readonly string[];
}

/** `before` and `after` are those of a change that replaces a document. `netEffects` judges them. */
type Applied = Effect & Omit<Step, 'change'>;

const replaced = (before: unknown, after: unknown): Applied => ({ before, after, diff: yamlDiff(before, after) });

type MemberChange = ChangeOf<'member-put' | 'member-delete'>;

const memberIn = ({ orgs }: Setting, org: string, name: string): Member | undefined =>
  orgs.find((one) => one.name === org)?.members.find((one) => one.name === name);

/** Keys are rotated and frozen without a vote, so only `replaces` tells what the voters compared with. `all`: the changes of the same vote. */
function memberStep(setting: Setting, change: MemberChange, all: readonly ConfigChange[]): Applied {
  const after = change.type === 'member-put' ? change.member : undefined;
  const voted = memberIn(setting, change.org, change.type === 'member-put' ? change.member.name : change.name);
  const keys = all.flatMap((one) => (one.type === 'member-put' ? one.member.key : []));
  const before =
    voted &&
    Iterator.from([voted.key, ...keys])
      .flatMap((key): readonly Member[] => [
        { ...voted, key },
        { ...voted, key, frozen: true },
      ])
      .find((one) => versionOf(one) === change.replaces);
  const link = change.type === 'member-put' ? change.invitation?.link : undefined;
  return {
    before: before ?? voted,
    after,
    notes: link ? [`the page proposed this for an invitation that ${change.org}/${link.by} signed`] : [],
    diff: yamlDiff(undefined, after),
  };
}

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
  /** Oldest first. */
  readonly eras: Era[] = [];
  readonly sets: readonly TimedSet[];
  readonly #createdMs: number;
  readonly #findings: readonly Finding[];
  /** By CLUSTER/USER. */
  readonly bindings = new Versions<UserBinding>();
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
    this.#params = genesis.params;
    this.#configPolicy = genesis.configPolicy;
    for (const { name, spec } of genesis.policies)
      this.#apply({ type: 'policy-put', name, spec, replaces: null }, 0, 0);
    for (const cluster of genesis.clusters) this.clusters.put(cluster.name, 0, cluster);
    for (const binding of genesis.bindings) this.#apply({ type: 'binding-put', binding, replaces: null }, 0, 0);
    this.#begin({ orgs: genesis.orgs, teams: [], fromMs: 0, changes: [], withNewKey: [] });
    const lastBallot = ({ votes }: Proposal): number => Math.max(0, ...votes.map(({ leaf }) => leaf));
    for (const proposal of executed.toSorted((a, b) => inForceMs(a) - inForceMs(b) || lastBallot(a) - lastBallot(b)))
      this.#execute(proposal);
  }

  /** ORG/MEMBER if the Kubernetes user was bound to a person then, and otherwise the user. */
  personAt(cluster: string, user: string, timeMs: number): string {
    const { org, member = null } = this.bindings.at(`${cluster}/${user}`, timeMs) ?? {};
    return member === null ? user : `${org}/${member}`;
  }

  wasVoter({ org, member }: Person, timeMs: number): boolean {
    const era = this.eras.findLast(({ fromMs }) => fromMs <= timeMs);
    return era !== undefined && memberIn(era, org, member)?.roles.includes('member') === true;
  }

  /** Who observed the cluster then, and how many of them had to agree. */
  observersAt(cluster: string, timeMs: number): Pick<ClusterRecord, 'observers'> & { readonly needed: number } {
    const observers = this.clusters.at(cluster, timeMs)?.observers ?? [];
    return { observers, needed: observersNeeded(this.validatorsAt(timeMs).length, { observers }) };
  }

  validatorsAt(timeMs: number): readonly Validator[] {
    return this.sets.findLast(({ fromMs }) => fromMs <= timeMs)?.validators ?? [];
  }

  #execute(proposal: Proposal): void {
    const [{ config: changes }, fromMs, before] = [proposal, inForceMs(proposal), this.eras.at(-1) as Era];
    const steps = changes.map((change) => ({
      change,
      ...(change.type === 'member-put' || change.type === 'member-delete'
        ? memberStep(before, change, changes)
        : this.#apply(change, fromMs, proposal.id)),
    }));
    const effects = netEffects(before, steps);
    const rows = steps.map((step) => {
      const effect = withRemarks(step, effects.get(step.change) ?? {});
      return { change: step.change, row: rowOf(proposal, step.change, effect, this) };
    });
    const withNewKey = steps.flatMap(({ change, before: old }) =>
      change.type === 'member-put' && (old as Member | undefined)?.key !== change.member.key ? memberIdOf(change) : [],
    );
    const { orgs, teams } = staffAfter(before, changes);
    this.#begin({ orgs, teams, fromMs, ...(rows[0] && { vote: rows[0].row }), changes, withNewKey });
    for (const { change, row } of rows)
      this.changes.push({ change, row: this.committees.marked(row, proposal, proposal.votes) });
  }

  #begin(era: Omit<Era, 'policies' | 'clusters'>): void {
    const [{ fromMs, orgs, teams }, last] = [era, this.eras.at(-1)];
    this.eras.push({ ...era, policies: this.policies.allAt(fromMs), clusters: this.clusters.allAt(fromMs) });
    for (const team of teams) if (last?.teams.includes(team) !== true) this.teams.put(team.name, fromMs, team);
    for (const name of new Set([...(last?.orgs ?? []), ...orgs].map((org) => org.name))) {
      const org = orgs.find((one) => one.name === name);
      if (org !== undefined && last?.orgs.includes(org)) continue;
      this.votesRequired.put(name, fromMs, org?.votesRequired);
      this.committees.seats.put(name, fromMs, org?.committee);
    }
  }

  /** There is no default, so a new kind does not compile without its case. The weakenings come from the code of the voters' reviews. */
  #apply(change: Exclude<ConfigChange, MemberChange>, timeMs: number, proposal: number): Applied {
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
        const before = this.policies.put(name, timeMs, policy)?.spec;
        const notes = when(
          adopts(before, spec),
          'it adopts existing objects as baselines, without a vote on their content',
        );
        return { ...replaced(before, spec), notes };
      }
      case 'exemption-put': {
        const before = this.policies.at(change.policy, timeMs);
        if (before === undefined) return {};
        const exemptions = parseExemptions(change, APP_VERSION_NEWEST);
        const spec = withExemptions(before.spec, exemptions, change.delayMs);
        const put = { type: 'policy-put', name: before.name, spec, replaces: before.digest } as const;
        return this.#apply(put, timeMs, proposal);
      }
      case 'committee-put':
        return { before: this.committees.seats.put(change.org, timeMs, change.members), after: change.members };
      case 'step-in':
        return { notes: this.committees.stepIn(change, timeMs, proposal) };
      case 'cluster-put': {
        const after = votedCluster(this.clusters.at(change.cluster.name, timeMs), change.cluster);
        return replaced(this.clusters.put(after.name, timeMs, after), after);
      }
      case 'params-put':
        return replaced(this.#params, (this.#params = change.params));
      case 'config-policy-put':
        return replaced(this.#configPolicy, (this.#configPolicy = change.configPolicy));
      case 'votes-required-put':
        return { before: change.from, after: change.votesRequired };
      case 'binding-put':
      case 'binding-delete': {
        const after = change.type === 'binding-put' ? change.binding : undefined;
        const { cluster, user } = change.type === 'binding-put' ? change.binding : change;
        return replaced(this.bindings.put(`${cluster}/${user}`, timeMs, after), after);
      }
      case 'member-thaw':
        return { weakenings: [thawEffect(change)] };
      case 'team-put':
      case 'team-delete':
        return replaced(this.teams.put(change.name, timeMs, teamAfter(change)), teamAfter(change));
      case 'validator-join':
      case 'validator-replace': {
        const descriptor = descriptorIn(change.descriptor);
        if (descriptor === undefined) return {};
        if (change.type === 'validator-join') return { weakenings: joinWeakenings(descriptor) };
        const before = this.validatorsAt(timeMs - 1).find(({ org }) => org === descriptor.org);
        return { weakenings: replacementWeakenings(before, descriptor.validator) };
      }
      case 'validator-remove': {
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
        const weakenings = findingWeakenings(counted);
        // The finding is the exception. To accept a repair changes no rule, unlike accepting a changed webhook.
        return finding?.kind === 'unattributed' || finding?.kind === 'failed-open'
          ? { notes: weakenings }
          : { weakenings };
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
