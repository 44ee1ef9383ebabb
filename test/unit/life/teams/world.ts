/** Plays the acts of a company with teams on the state machine. */
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { GRANT } from '../../modules/access/grants.ts';
import { ALPHA, decideBy, newestProposal } from '../../modules/committee/company.ts';
import { directoryKey, sync, thaw } from '../../modules/committee/directory.ts';
import { memberOf, removal } from '../../modules/committee/member-keys.ts';
import { teamOf } from '../../modules/committee/teams.ts';
import {
  ballots,
  changeIn,
  committee,
  FOUNDERS,
  owned,
  teamOfAlpha,
  twoTeams,
} from '../../modules/committee/two-teams.ts';
import { deploymentsIn, onCall, policyOn } from '../../modules/emergency/teams-on-call.ts';
import type { Act } from './acts.ts';
import { HOUR_MS } from './oracle.ts';

const DONE = 'DONE OK';

const toggled = (people: readonly string[], person: string): readonly string[] =>
  people.includes(person) ? people.filter((one) => one !== person) : [...people, person];

export class World {
  readonly #chain: TestChain;
  readonly #night: ReturnType<typeof onCall>;

  constructor(chain = twoTeams()) {
    this.#chain = chain;
    this.#night = onCall(chain);
    decideBy(
      this.#chain,
      FOUNDERS,
      directoryKey(),
      policyOn('tools', 'tools', { approvals: 1, excludeAuthor: 'none' }),
    );
  }

  /** Whether the act had its effect. */
  play(act: Act): boolean {
    const chain = this.#chain;
    const { by, namespace, team, person } = act;
    const reach = { clusters: [CLUSTER], match: [{ namespaces: [namespace] }], ...(act.isForTeam && { team }) };
    const isKnown = memberOf(chain, 'alpha', person) !== undefined;
    switch (act.kind) {
      case 'change':
        return this.#change(act);
      case 'access':
        return this.#vote(act, { ...GRANT, member: by, user: `${by}@alpha`, namespaces: [namespace] });
      case 'exemption': {
        const users = [`system:serviceaccount:keda:operator-${chain.blocks.length}`];
        const entry = { users, credentials: ['token'], namespaces: [namespace], rights: ['objects'] };
        return this.#vote(act, { type: 'exemption-put', policy: namespace, added: [entry], removed: [] });
      }
      case 'planned brake': {
        const times = { fromMs: chain.nowMs, untilMs: chain.nowMs + HOUR_MS };
        return this.#vote(act, { type: 'brake-plan', ...reach, ...times, reason: 'the sale' });
      }
      case 'brake':
        return chain.verdict({ kind: 'brake', ...this.#signed(by), ...reach, reason: 'odd', forMs: HOUR_MS }) === DONE;
      case 'night':
        return this.#breakGlass(act);
      case 'team':
        return this.#vote(act, teamOfAlpha(chain, team, ...toggled(this.team(team), person)));
      case 'seat':
        return this.#vote(act, committee(chain, ...toggled(this.people().committee, person)));
      case 'handover':
        return this.#vote(act, owned(chain, namespace, team));
      case 'step-in':
        return this.#vote(act, { type: 'step-in', team, forMs: HOUR_MS });
      case 'leaver':
        return sync(chain, [person]) === DONE;
      case 'thaw':
        return isKnown && this.#vote(act, thaw(chain, person));
      case 'removal':
        return isKnown && this.#vote(act, removal(chain, 'alpha', person));
      case 'wait':
        chain.advance(2 * HOUR_MS).block();
        return true;
    }
  }

  /** Whether the last incident is accepted after these people have tried to approve it. */
  ratify({ isForTeam, team }: Act, voters: readonly string[]): boolean {
    const waiting = () => this.#night.waiting(isForTeam ? team : undefined);
    ballots(this.#chain, waiting().proposal, voters);
    return waiting() === undefined;
  }

  team(name: string): readonly string[] {
    return teamOf(this.#chain, name)?.members.map((id) => id.replace('alpha/', '')) ?? [];
  }

  people(): Record<'voters' | 'committee' | 'frozen', readonly string[]> {
    const { members = [], committee: seated = [] } = this.#chain.app.organisation(ALPHA) ?? {};
    return {
      voters: members.filter(({ roles }) => roles.includes('member')).map(({ name }) => name),
      committee: seated,
      frozen: members.filter(({ frozen }) => frozen).map(({ name }) => name),
    };
  }

  #signed(member: string) {
    return { org: ALPHA, member, nonce: `n${this.#chain.blocks.length}` };
  }

  #change({ by, namespace, voters }: Act): boolean {
    const chain = this.#chain;
    const change = changeIn(namespace, by, `v${chain.blocks.length}`);
    if (chain.propose('alpha', [change], { member: by }) !== DONE) return false;
    ballots(chain, newestProposal(chain), voters);
    return chain.review(change).result.decision === 'ADMITTED';
  }

  /** A proposal that has not passed is withdrawn, so that no later act completes it. */
  #vote({ by, voters }: Act, change: ConfigChange): boolean {
    const chain = this.#chain;
    const { nonce, ...signer } = this.#signed(by);
    if (chain.verdict({ ...configProposal([change], nonce, 'why'), ...signer }) !== DONE) return false;
    const id = newestProposal(chain);
    ballots(chain, id, voters);
    if (chain.state(id) === 'EXECUTED') return true;
    chain.withdraw('alpha', id, by);
    return false;
  }

  /** It asks for all namespaces without a team, and for that of the act with one. */
  #breakGlass({ by, namespace, team, isForTeam }: Act): boolean {
    const holder = isForTeam ? team : undefined;
    if (this.#night.open(by, holder, isForTeam ? { match: deploymentsIn(namespace) } : {}) !== DONE) return false;
    if (this.#night.write(by, namespace)) return true;
    this.#night.close(by, holder);
    return false;
  }
}
