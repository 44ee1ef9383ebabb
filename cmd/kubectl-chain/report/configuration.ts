import { configTitle } from '../../../src/client/config-title.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { parseExemptions } from '../../../src/governance/policy-parse.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { policyDigest } from '../../../src/ledger/version-hash.ts';
import type { Amendment } from '../../../src/modules/amendments/types.ts';
import { votedCluster } from '../../../src/modules/committee/clusters.ts';
import { withExemptions } from '../../../src/modules/committee/exemptions.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { ChainParams, ClusterRecord, ConfigPolicy, Genesis } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { clusterWeakenings } from '../cluster-records/review-cluster.ts';
import { when, yamlDiff } from '../config/change-review.ts';
import { reviewTickets } from '../emergency/review-emergency.ts';
import { EFFECTS_OF_MOVE } from '../engine/review-engine.ts';
import { configPolicyWeakenings, paramsWeakenings } from '../parameters/review-params.ts';
import { policyWeakenings } from '../policies/policy-weakenings.ts';
import { canonical } from '../policies/review-policy.ts';
import { reviewStore } from '../store/review-store.ts';
import { approversOf, authorOf } from './approvals.ts';
import { newRow, timeText, type Row } from './row.ts';
import { isInPeriod, overlapsPeriod, type Scope } from './scope.ts';

export interface Version<T> {
  readonly fromMs: number;
  readonly value: T | undefined;
}

/** The versions of named documents over time. */
class Versions<T> {
  readonly #byName = new Map<string, Version<T>[]>();

  /** Returns the version that it replaces. Calls must be in the order of time. */
  put(name: string, fromMs: number, value: T | undefined): T | undefined {
    const versions = this.#byName.get(name) ?? [];
    this.#byName.set(name, versions);
    versions.push({ fromMs, value });
    return versions.at(-2)?.value;
  }

  at(name: string, timeMs: number): T | undefined {
    return this.#byName.get(name)?.findLast(({ fromMs }) => fromMs <= timeMs)?.value;
  }

  /** Oldest first. */
  of(name: string): readonly Version<T>[] {
    return this.#byName.get(name) ?? [];
  }

  allAt(timeMs: number): readonly T[] {
    return [...this.#byName.keys()].flatMap((name) => this.at(name, timeMs) ?? []);
  }
}

/** When an executed proposal came into force: after its delay or, without one, with its last ballot. */
export function inForceMs({ deadlineExecutionMs, openedMs, votes }: Proposal): number {
  return deadlineExecutionMs ?? Math.max(openedMs, ...votes.map(({ atMs }) => atMs));
}

interface Effect {
  readonly title?: string;
  readonly weakenings?: readonly string[];
  readonly notes?: readonly string[];
  readonly diff?: readonly string[];
}

/** The configuration at any time, from the genesis and the executed proposals. */
export class Configuration {
  readonly policies = new Versions<Policy>();
  readonly clusters = new Versions<ClusterRecord>();
  /** Hashes of erased contents. */
  readonly erased = new Set<string>();
  readonly amendments = new Map<number, Amendment>();
  /** One for each change of the configuration in the period. */
  readonly rows: Row[] = [];
  readonly #members = new Versions<string>();
  #params: ChainParams;
  #configPolicy: ConfigPolicy;

  constructor(genesis: Genesis, proposals: readonly Proposal[], scope: Scope) {
    this.#params = genesis.params;
    this.#configPolicy = genesis.configPolicy;
    for (const { name, spec } of genesis.policies)
      this.#apply({ type: 'policy-put', name, spec, replaces: null }, 0, 0);
    for (const cluster of genesis.clusters) this.clusters.put(cluster.name, 0, cluster);
    for (const binding of genesis.bindings) this.#apply({ type: 'binding-put', binding, replaces: null }, 0, 0);
    const lastBallot = ({ votes }: Proposal): number => Math.max(0, ...votes.map(({ leaf }) => leaf));
    const executed = proposals
      .filter((proposal) => proposal.state === 'EXECUTED' && inForceMs(proposal) <= scope.head.header.timeMs)
      .toSorted((a, b) => inForceMs(a) - inForceMs(b) || lastBallot(a) - lastBallot(b));
    for (const proposal of executed)
      for (const change of proposal.config) {
        const timeMs = inForceMs(proposal);
        const effect = this.#apply(change, timeMs, proposal.id);
        // A brake that was extended before the period may still hold in it.
        const isBraking = change.type === 'brake-set' && overlapsPeriod(scope, timeMs, change.untilMs);
        if (isInPeriod(scope, timeMs) || isBraking) this.rows.push(rowOf(proposal, change, effect));
      }
  }

  /** ORG/MEMBER; undefined if the Kubernetes user was not bound to a person then. */
  memberAt(cluster: string, user: string, timeMs: number): string | undefined {
    return this.#members.at(`${cluster}/${user}`, timeMs);
  }

  #apply(change: ConfigChange, timeMs: number, proposal: number): Effect {
    switch (change.type) {
      case 'policy-put':
      case 'policy-delete': {
        const { name } = change;
        const [spec] = change.type === 'policy-put' ? canonical(change.spec) : [];
        const policy = spec && { name, spec, digest: policyDigest(nativeBackend.sha256, name, spec) };
        const before = this.policies.put(name, timeMs, policy)?.spec;
        return {
          title: `${spec === undefined ? 'remove' : before === undefined ? 'add' : 'change'} policy ${name}`,
          weakenings: before === undefined ? [] : policyWeakenings(before, spec),
          diff: yamlDiff(before, spec),
        };
      }
      case 'exemption-put': {
        const before = this.policies.at(change.policy, timeMs);
        if (before === undefined) return {};
        const spec = withExemptions(before.spec, parseExemptions(change));
        return this.#apply({ type: 'policy-put', name: before.name, spec, replaces: before.digest }, timeMs, proposal);
      }
      case 'cluster-put': {
        const after = votedCluster(this.clusters.at(change.cluster.name, timeMs), change.cluster);
        const before = this.clusters.put(after.name, timeMs, after);
        const title = `${before === undefined ? 'add' : 'change'} cluster ${after.name}`;
        return { title, weakenings: clusterWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'params-put': {
        const [before, after] = [this.#params, (this.#params = change.params)];
        const title = 'change the parameters of the chain';
        return { title, weakenings: paramsWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'config-policy-put': {
        const [before, after] = [this.#configPolicy, (this.#configPolicy = change.configPolicy)];
        const title = 'change the votes that configuration needs';
        return { title, weakenings: configPolicyWeakenings(before, after), diff: yamlDiff(before, after) };
      }
      case 'votes-required-put':
        return {
          weakenings: when(change.votesRequired < change.from, `${change.org} needs fewer members for its vote`),
        };
      case 'binding-put': {
        const { cluster, user, org, member } = change.binding;
        this.#members.put(`${cluster}/${user}`, timeMs, member === null ? undefined : `${org}/${member}`);
        return { diff: yamlDiff(undefined, change.binding) };
      }
      case 'binding-delete':
        this.#members.put(`${change.cluster}/${change.user}`, timeMs, undefined);
        return {};
      case 'member-put':
        return { diff: yamlDiff(undefined, change.member) };
      case 'tombstone':
        this.erased.add(change.body);
        return {};
      case 'amendment-put':
        this.amendments.set(change.record, { action: change.action, text: change.text, proposal });
        return { notes: [change.text] };
      case 'brake-set':
        return { notes: when(change.untilMs !== 0, `until ${timeText(change.untilMs)}`) };
      case 'engine-set':
        return { weakenings: EFFECTS_OF_MOVE[change.engine].weakenings };
      case 'store-put':
        return { weakenings: reviewStore(change).weakenings ?? [] };
      case 'tickets-put':
        return { notes: reviewTickets(change).weakenings ?? [] };
      default:
        return {};
    }
  }
}

function rowOf(proposal: Proposal, change: ConfigChange, effect: Effect): Row {
  const { title = configTitle(change), weakenings = [], notes = [], diff = [] } = effect;
  return newRow('configuration', inForceMs(proposal), {
    exception: change.type === 'brake-set' ? 'brake' : weakenings.length > 0 ? 'weakened' : null,
    operation: 'CONFIGURE',
    object: title,
    author: authorOf(proposal),
    approvers: approversOf(proposal),
    reason: proposal.reason,
    policies: proposal.requirements.map(({ policy }) => policy),
    proposal: proposal.id,
    notes: [...weakenings, ...notes],
    diff,
  });
}
