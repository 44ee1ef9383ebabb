/** Plays one case in both namespaces. */
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { advised, askingDeployer, type Attempt } from './advice.ts';
import { AUTHORS, type Case, type Change } from './cases.ts';
import { Desk } from './desk.ts';
import { difference, withoutNotesOn, type State } from './state.ts';
import { WAIT_MS, type Twins } from './twins.ts';
import { violations, type Observed } from './verdict.ts';

/** One round of votes on these proposals. */
type Vote = (ids: readonly number[], voters: readonly string[]) => Promise<void>;

const APPLY = ['--apply', `--timeout=${WAIT_MS / 1_000}s`];

const idsIn = (text: string): readonly number[] => [
  ...new Set([...text.matchAll(/proposal\/(\d+)/g)].map(([, id]) => Number(id))),
];

const colleagueOf = (user: string): string => AUTHORS.find((one) => one !== user) ?? '';

export class Play {
  readonly case: Case;
  readonly governed: Desk;
  readonly twin: Desk;
  /** Of the changes for which the claim held. */
  readonly endings: ('one round' | 'no vote' | 'told')[] = [];
  readonly #twins: Twins;

  constructor(twins: Twins, one: Case) {
    this.case = one;
    this.#twins = twins;
    this.governed = new Desk(twins, one, twins.governed);
    this.twin = new Desk(twins, one, twins.twin);
  }

  /** A step may fail, as it does for real teams. @throws Error if the namespaces differ even without a gate. */
  async history(): Promise<void> {
    for (const step of this.case.history) await Promise.all([this.governed.play(step), this.twin.play(step)]);
    const lines = difference(await this.#state('governed'), await this.#state('twin'));
    if (lines.length > 0) throw new Error(`the history of ${this.case.name} is not repeatable:\n${lines.join('\n')}`);
    for (const desk of [this.governed, this.twin]) desk.transcript.push(`# ${this.#twins.governed} is now governed`);
  }

  /** Returns the violations of the first change that has any. */
  async changes(): Promise<readonly string[]> {
    for (const change of this.case.changes) {
      const observed = await this.#observe(change);
      const found = violations(observed);
      if (found.length > 0) return found;
      this.endings.push(observed.author.code === 0 ? (observed.rounds > 0 ? 'one round' : 'no vote') : 'told');
      // A tool that failed in the twin may have stopped halfway, so further changes would begin from different states.
      if (difference(observed.states.governed, observed.states.twin).length > 0) break;
    }
    return [];
  }

  async #observe({ step, way, hasStatusWrite }: Change): Promise<Observed> {
    const before = await this.#state('governed');
    let rounds = 0;
    let statusWrites = 0;
    const vote: Vote = async (ids, voters) => {
      rounds += 1;
      // A new object has no status yet.
      if (hasStatusWrite === true && (await this.governed.play({ tool: 'status' })).code === 0) statusWrites += 1;
      await this.#twins.approve(ids, voters);
      this.governed.transcript.push(`# proposal ${ids.join(' and ')} is approved`);
    };
    let attempt: Attempt = { command: await this.governed.prepare(step), flags: [], removed: [] };
    const run = async (): Promise<CommandResult | Attempt> => {
      const result = await this.#attempt(way, attempt, vote);
      const hasFailedAfterVote = 'code' in result && result.code !== 0 && rounds > 0;
      return 'command' in result || hasFailedAfterVote ? result : (askingDeployer(attempt, result.stderr) ?? result);
    };
    let ending = await run();
    while ('command' in ending) {
      if (ending.removed !== attempt.removed) this.governed.removeFields(ending.removed);
      attempt = ending;
      ending = await run();
    }
    const command = await this.twin.prepare(step);
    // With a resourceVersion, kubectl cannot finish its change to server-side apply. The twin keeps all other fields, to show that the advice changes no value.
    if (attempt.removed.includes('resourceVersion')) this.twin.removeFields(['resourceVersion']);
    const twin = await this.twin.run(command);
    // Nobody waits for votes in the twin, so its controller writes after the change.
    for (let i = 0; i < statusWrites; i++) await this.twin.play({ tool: 'status' });
    const compared = (state: State): State => withoutNotesOn(attempt.removed, state);
    const states = {
      before: compared(before),
      governed: compared(await this.#state('governed')),
      twin: compared(await this.#state('twin')),
    };
    return { twin, author: ending, rounds, open: await this.#twins.openProposals(this.case), states };
  }

  /** Returns how the author's last command ended, or what the author was told to do instead before any vote. */
  async #attempt(way: Change['way'], attempt: Attempt, vote: Vote): Promise<CommandResult | Attempt> {
    const { command, flags } = attempt;
    if (way === '--apply') {
      const { result, wasVoted } = await this.#proposeAndApply(attempt, vote);
      return result.code === 0 || wasVoted ? result : (advised(attempt, result.stderr) ?? result);
    }
    if (way === 'refusal') {
      const first = await this.governed.run(command);
      const ids = idsIn(first.stderr);
      return first.code === 0 || ids.length === 0 ? first : this.#runAfterVote(attempt, ids, vote, first.stderr);
    }
    const proposed = await this.governed.propose(command, ['--output=name', ...flags]);
    const ids = idsIn(proposed.stdout);
    const other = advised(attempt, proposed.stderr);
    if (other === undefined)
      return proposed.code === 0 ? this.#runAfterVote(attempt, ids, vote, proposed.stderr) : proposed;
    // On a terminal, the author would have read the warning, and declined to sign.
    await this.#twins.withdraw(ids, command.user);
    return other;
  }

  /** `told`: what the author has read before the vote. */
  async #runAfterVote(attempt: Attempt, ids: readonly number[], vote: Vote, told: string): Promise<CommandResult> {
    const { user } = attempt.command;
    if (ids.length > 0) await vote(ids, [user, colleagueOf(user)]);
    return this.governed.run((askingDeployer(attempt, told) ?? attempt).command);
  }

  async #proposeAndApply(
    { command, flags }: Attempt,
    vote: Vote,
  ): Promise<{ result: CommandResult; wasVoted: boolean }> {
    const votes: Promise<void>[] = [];
    // The twin's kubectl applies on the client side, while --apply would go on with the method of last time.
    const isClientSide =
      command.program === 'kubectl' && !command.args.includes('--server-side') && !('KUBERC' in command.env);
    const method = isClientSide ? ['--server-side=false'] : [];
    const result = await this.governed.propose(command, [...APPLY, ...method, ...flags], (text) => {
      const asked = /^voters: kubectl chain approve ([\d ]+)$/m.exec(text)?.[1];
      if (asked === undefined) return;
      const voting = vote(asked.split(' ').map(Number), [colleagueOf(command.user)]);
      // Its failure is thrown below.
      voting.catch(() => {});
      votes.push(voting);
    });
    await Promise.all(votes);
    return { result, wasVoted: votes.length > 0 };
  }

  #state(which: 'governed' | 'twin'): Promise<State> {
    return this.#twins.state(this.#twins[which], this.case);
  }
}
