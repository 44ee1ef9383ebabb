/** Plays the acts on the state machine, and asks the plugin for reports on that chain. */
import type { Verdict } from '../../../../cmd/kubectl-chain/audit/report/verdict.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { FoundObject } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { Audited } from '../../cmd/report/quarter.ts';
import { decideBy, newestProposal } from '../../modules/committee/company.ts';
import { ballots, FOUNDERS, twoTeams } from '../../modules/committee/two-teams.ts';
import { deploymentsIn, onCall, policyOn } from '../../modules/emergency/teams-on-call.ts';
import { found } from '../../modules/findings/findings.ts';
import { CLUSTER, persisted, sha256 } from '../../state-machine/test-chain.ts';
import { PEOPLE, type Act as TeamAct } from '../teams/acts.ts';
import { World as TeamWorld } from '../teams/world.ts';
import type { Act } from './acts.ts';
import { acceptanceOf, Observer } from './observer.ts';
import type { Scope } from './oracle.ts';

const DONE = 'DONE OK';
const MINUTE_MS = 60_000;
const VOLUMES = { group: '', resource: 'persistentvolumes' };
/** Without a team, ann is on call. */
const ON_CALL: Readonly<Record<string, string>> = { pay: 'ian', shop: 'sam' };
const onCallFor = (team: string | undefined): string => ON_CALL[team ?? ''] ?? 'ann';

export class World {
  readonly #chain = twoTeams();
  readonly #teams = new TeamWorld(this.#chain);
  readonly #night = onCall(this.#chain);
  readonly #audited = new Audited(this.#chain);
  readonly #observer: Observer;
  /** The team of each incident that is not ratified, oldest first. */
  readonly #incidents: (string | undefined)[] = [];
  readonly #plans: number[] = [];

  constructor() {
    const record = this.#chain.app.cluster(CLUSTER) as ClusterRecord;
    const spec = { clusters: ['*'], match: [{ resources: [VOLUMES] }], require: { approvals: 1 } };
    const state = decideBy(
      this.#chain,
      FOUNDERS,
      { type: 'cluster-put', cluster: { ...record, failClosed: 'governed' }, replaces: versionHash(sha256, record) },
      { type: 'policy-put', name: 'volumes', spec, replaces: null },
    );
    if (state !== 'EXECUTED') throw new Error(`the cluster was not set up: ${state}`);
    this.#observer = new Observer(this.#chain);
  }

  /** Lets a few minutes pass, and returns the time in their middle. */
  pause(): string {
    const time = new Date(this.#chain.advance(MINUTE_MS).nowMs).toISOString();
    this.#chain.advance(MINUTE_MS);
    this.#observer.canaries([]);
    return time;
  }

  async verdict({ namespace, team }: Scope, since: string, until: string): Promise<Verdict> {
    const where = [namespace === undefined ? '-A' : `-n=${namespace}`, ...(team ? [`--team=${team}`] : [])];
    return (await this.#audited.report(...where, `--since=${since}`, `--until=${until}`)).summary.verdict;
  }

  /** Whether the act had its effect. `owner`: of its namespace. */
  play(act: Act, owner: string | undefined): boolean {
    const [{ kind, namespace }, chain, night] = [act, this.#chain, this.#night];
    const usual = { by: onCallFor(owner), voters: PEOPLE, namespace, team: owner ?? act.team, person: 'kim' };
    const inTeams = (what: TeamAct['kind'], more: Partial<TeamAct> = {}): boolean =>
      this.#teams.play({ ...usual, kind: what, isForTeam: owner !== undefined, ...more });
    switch (kind) {
      case 'change':
        return inTeams(kind) && this.#confirmLastChange();
      case 'brake':
      case 'thaw':
      case 'access':
      case 'step-in':
      case 'team':
        return inTeams(kind);
      case 'exemption':
        return inTeams(kind) && this.#seeGate();
      case 'frozen key':
        return inTeams('leaver');
      case 'planned brake':
        return inTeams(kind) && this.#plans.push(this.#lastProposal()) > 0;
      case 'end of a planned brake':
        return this.#plans.length > 0 && this.#vote({ type: 'brake-end', brake: this.#plans.pop() ?? 0, untilMs: 0 });
      case 'stricter policy':
        return this.#edit(namespace, ({ require }) => ({ require: { ...require, signedAuthor: true } }));
      case 'policy on trial': {
        const spec = { clusters: ['*'], match: [{ namespaces: [namespace] }], require: { approvals: 1 }, mode: 'warn' };
        return this.#vote({ type: 'policy-put', name: `trial-${namespace}`, spec, replaces: null });
      }
      case 'restart':
        this.#observer.restart();
        return true;
      case 'night':
        return inTeams(kind) && this.#incidents.push(owner) > 0;
      case 'night outside of namespaces':
        if (night.open('ann', undefined, { match: [{ resources: [VOLUMES] }] }) !== DONE) return false;
        if (!night.write('ann', '', VOLUMES)) throw new Error('the break-glass did not admit the change of a volume');
        return this.#incidents.push(undefined) > 0;
      case 'ratification':
        return this.#ratify();
      case 'open break-glass':
        return owner !== undefined && night.open(usual.by, owner, { match: deploymentsIn(namespace) }) === DONE;
      case 'open break-glass for everything':
        return night.open('ann', undefined, { match: [...deploymentsIn(), { resources: [VOLUMES] }] }) === DONE;
      case 'closed break-glass':
        return night.opened().every(({ member, team }) => night.close(member, team) === DONE);
      case 'bypass':
        return this.#find(found(`fix-${chain.blocks.length}`, { namespace }));
      case 'bypass outside of namespaces':
        return this.#find(found(`fix-${chain.blocks.length}`, { ...VOLUMES, namespace: '' }));
      case 'bypass of an unnamed object':
        this.#observer.report('failed-open', { objectCount: 1 });
        return true;
      case 'accepted findings': {
        const open = (['unattributed', 'failed-open'] as const).flatMap((one) => this.#observer.open(one) ?? []);
        if (open.every((finding) => this.#vote(acceptanceOf(finding)))) return true;
        throw new Error('a finding could not be ratified');
      }
      case 'removed gate':
      case 'restored gate':
        if ((this.#observer.open('webhook') === undefined) === (kind === 'restored gate')) return false;
        this.#observer.report('webhook', { holds: kind === 'removed gate' });
        return true;
      case 'late gate for another namespace':
        if (!this.#vote(policyOn(`new-${chain.blocks.length}`, `new-${chain.blocks.length}`))) return false;
        this.#observer.seeGate(false);
        chain.advance(MINUTE_MS);
        return this.#seeGate();
      case 'warn mode':
        return this.#edit(namespace, () => ({ mode: 'warn' }));
      case 'deleted policy': {
        const replaces = this.#policy('tools')?.digest;
        return replaces !== undefined && this.#vote({ type: 'policy-delete', name: 'tools', replaces });
      }
      case 'handover':
        return inTeams(kind, { namespace: 'tools', team: act.team, by: 'ann' }) && this.#seeGate();
      case 'wait':
        return inTeams(kind);
    }
  }

  #confirmLastChange(): boolean {
    const record = this.#chain.blocks.at(-1)?.txs.at(-1)?.leaf ?? 0;
    return this.#chain.observe('alpha', [persisted(record)]) === DONE;
  }

  #lastProposal(): number {
    let id = newestProposal(this.#chain) + 1;
    while (this.#chain.app.proposal(id) !== undefined) id += 1;
    return id - 1;
  }

  #policy(name: string): Policy | undefined {
    return this.#chain.policies().find((policy) => policy.name === name);
  }

  #edit(name: string, change: (spec: Policy['spec']) => object): boolean {
    const policy = this.#policy(name);
    if (policy === undefined) return false;
    const spec = { ...policy.spec, ...change(policy.spec) };
    return this.#vote({ type: 'policy-put', name, spec, replaces: policy.digest });
  }

  #seeGate(): boolean {
    this.#observer.seeGate();
    return true;
  }

  #vote(change: ConfigChange): boolean {
    return decideBy(this.#chain, PEOPLE, change) === 'EXECUTED';
  }

  #find(object: FoundObject): boolean {
    const objectCount = (this.#observer.open('unattributed')?.objects.length ?? 0) + 1;
    this.#observer.report('unattributed', { objects: [object], objectCount });
    return true;
  }

  /** The newest incident. If its vote has lapsed, somebody proposes it again. */
  #ratify(): boolean {
    if (this.#incidents.length === 0) return false;
    const team = this.#incidents.at(-1);
    const { id, proposal } = this.#night.waiting(team);
    const isWaiting = (): boolean => this.#night.all().unratified.some((one) => one.id === id);
    ballots(this.#chain, proposal, PEOPLE);
    if (isWaiting()) this.#vote(this.#night.ratification(team));
    if (isWaiting()) return false;
    this.#incidents.pop();
    return true;
  }
}
