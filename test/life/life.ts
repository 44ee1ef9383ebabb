/** Plays a life in a world, and holds the gate against the oracle after each act. */
import type { Act, Actor, Edit, Life, Release, RequiredReason, Sending } from './acts.ts';
import { Changes } from './changes.ts';
import { Claims } from './claims.ts';
import { hasField, isHook, text, withFields, type Name, type User } from './company.ts';
import type { Approval } from './history.ts';
import { Oracle } from './oracle.ts';
import { Reasons } from './reasons.ts';
import { Referee, type Violation } from './referee.ts';
import { Reviews } from './reviews.ts';
import { mayRollBack } from './rights/holders.ts';
import type { Change, Plan, Request, World } from './world.ts';

export interface Outcome {
  /** The first of each kind. A request that the gate answers wrongly is not sent, so the life goes on. */
  readonly violations: readonly Violation[];
  /** How often the oracle said what, such as `admit: roll back` or `either: its deadline is near`. */
  readonly verdicts: ReadonlyMap<string, number>;
  /** The right of each request that was stored, and `break-glass` or `exempt` for those writes. */
  readonly stored: readonly string[];
  /** Each act, and each request that was sent. */
  readonly journal: readonly string[];
}

export async function live(world: World, life: Life): Promise<Outcome> {
  const oracle = new Oracle(world.timing, () => world.now(), life.setting);
  const referee = new Referee(world, oracle);
  const player = new Player(world, oracle, referee);
  await player.found(life.founded);
  for (const act of life.acts) await player.play(act);
  const { violations, verdicts, stored, journal } = referee;
  return { violations: [...violations.values()], verdicts, stored, journal };
}

/** Break-glass covers these only if it names their kinds. */
const UNUSUAL: readonly Name[] = ['data', 'front', 'backup'];

class Player {
  readonly #changes: Changes;
  readonly #claims: Claims;
  /** Nobody can withdraw these proposals. */
  readonly #ofRefusals = new Set<number>();
  readonly #world: World;
  readonly #oracle: Oracle;
  readonly #reviews: Reviews;
  readonly #reasons: Reasons;
  readonly #referee: Referee;

  constructor(world: World, oracle: Oracle, referee: Referee) {
    this.#world = world;
    this.#oracle = oracle;
    this.#referee = referee;
    this.#changes = new Changes(world, oracle);
    this.#claims = new Claims(world, oracle, this.#changes, referee);
    this.#reviews = new Reviews(oracle, referee);
    this.#reasons = new Reasons(world, referee);
  }

  async found(names: readonly Name[]): Promise<void> {
    await this.#ungoverned(
      names.map((name) => ({ name, what: 'content', value: 1 })),
      true,
    );
  }

  async play(act: Act): Promise<void> {
    this.#referee.position += 1;
    this.#referee.journal.push(`${this.#referee.position}. ${JSON.stringify(act)}`);
    await this.#perform(act);
    await this.#claims.check();
  }

  async #perform(act: Act): Promise<void> {
    const [world, oracle] = [this.#world, this.#oracle];
    switch (act.act) {
      case 'release':
        return this.#release(act);
      case 'ask':
        return this.#ask(act);
      case 'apply':
      case 'roll back':
      case 'go forward':
        return this.#deploy(oracle.approvals.at(-1 - act.approval), act, act.act);
      case 'reject':
      case 'withdraw':
        return this.#stop(oracle.approvals.at(-1 - act.approval), act.act);
      case 'helm test': {
        const { release } = oracle;
        if (release?.helm?.test === undefined) return;
        for (const to of [null, release.helm.test])
          await this.#referee.attempt({ name: 'test', to, user: actorOf(act.by, release) });
        return;
      }
      case 'heal': {
        const { accepted, live: now } = oracle.of(act.name);
        if (accepted === undefined) return;
        const { state, approval } = accepted;
        const to =
          state && withFields(state, { restartedAt: now?.restartedAt, replicas: state.replicas ?? now?.replicas });
        await this.#referee.attempt({ name: act.name, to, user: actorOf(act.by, approval) });
        return;
      }
      case 'exempt write':
        return this.#exemptWrite(act);
      case 'autoscale':
        if (oracle.of(act.name).live !== null && hasField(act.name, 'replicas'))
          await world.autoscale(act.name, act.value);
        return this.#referee.observe();
      case 'access':
        return this.#access(act);
      case 'break-glass':
      case 'outage':
      case 'bypass':
        return this.#emergency(act);
      case 'night':
        return this.#night(act);
      case 'ratify':
        return this.#ratify();
      case 'leave':
        if (!oracle.left.has('bob')) await world.removeBob();
        return void oracle.left.add('bob');
      case 'plan brake':
        return this.#planBrake(act);
      case 'end brake': {
        const [brake] = this.#liveBrakes();
        if (brake === undefined) return;
        const skips = act.skips === true && brake.recurs;
        const ended = skips ? [brake] : this.#liveBrakes().filter(({ id }) => id === brake.id);
        await world.endBrake?.(brake.id, skips);
        for (const period of ended) period.untilMs = world.now();
        return;
      }
      case 'ungovern':
        await this.#ratify();
        await world.ungovern(act.how);
        return this.#ungoverned(act.edits, false);
      case 'require reason':
        return this.#requireReason(act);
      case 'wait':
        return this.#wait(act.for);
    }
  }

  #liveBrakes(): Oracle['brakes'] {
    return this.#oracle.brakes.filter(({ untilMs }) => this.#world.now() < untilMs);
  }

  async #planBrake(act: Extract<Act, { act: 'plan brake' }>): Promise<void> {
    const { starts, isLong, isElsewhere } = act;
    const recurs = act.recurs === true && this.#world.hasWeeklyBrakes === true;
    const { executionMs } = this.#world.timing;
    const firstMs = this.#world.now() + (starts === 'soon' ? executionMs / 2 : 0);
    const lengthMs = isLong ? 20 * executionMs : executionMs / 2;
    const periods = (recurs ? [0, 2, 4] : [0]).map(
      (i) => [firstMs + i * lengthMs, firstMs + (i + 1) * lengthMs] as const,
    );
    const id = await this.#world.planBrake?.(periods, isElsewhere === true);
    if (id !== undefined && !isElsewhere)
      this.#oracle.brakes.push(...periods.map(([fromMs, untilMs]) => ({ id, recurs, fromMs, untilMs })));
  }

  async #ungoverned(edits: readonly Edit[], isFounding: boolean): Promise<void> {
    for (const edit of edits) {
      const change =
        isFounding && this.#oracle.of(edit.name).live !== null ? undefined : await this.#changes.changeOf(edit);
      if (change === undefined) continue;
      await this.#referee.sendFree({ ...change, user: 'mallory' });
      this.#oracle.written(change, 'cluster');
      await this.#referee.observe();
    }
    await this.#world.govern();
    this.#oracle.governed();
    this.#reasons.required = undefined;
  }

  async #requireReason(act: RequiredReason): Promise<void> {
    const { reasons } = this.#world;
    if (reasons === undefined) return;
    const isEdit = act.pattern !== this.#reasons.required?.pattern;
    this.#reasons.required = act;
    if (!isEdit) return;
    await reasons.require(act.pattern);
    for (const approval of this.#oracle.approvals) {
      approval.isOfEditedPolicy = true;
      // Nothing is left to apply, which may count as all being applied.
      this.#oracle.startClock(approval, ['earliest']);
    }
  }

  async #release(act: Release): Promise<void> {
    const { edits, applier, isLong, helm, isOfEarlierPlugin, rolledBack } = act;
    const { executionMs } = this.#world.timing;
    const changes: Change[] = [];
    for (const edit of edits) {
      if (helm && isHook(edit.name)) continue;
      // No manifest asks for these.
      const what = edit.what === 'restart' || (helm && edit.what === 'orphan') ? 'label' : edit.what;
      const change = await this.#changes.changeOf({ ...edit, what });
      if (change !== undefined) changes.push(change);
    }
    if (changes.length === 0) return;
    // Most releases leave the hooks of a chart as they are.
    const script = { content: edits[0]?.value === 3 ? 'script-3' : 'script-2' };
    if (helm?.hook) {
      const name = helm.hook === true ? 'hook' : helm.hook;
      changes.unshift({ name, to: script });
      if (this.#oracle.of(name).live !== null) changes.unshift({ name, to: null });
    }
    const passes = [...new Set(this.#liveBrakes().map(({ id }) => id))].slice(
      0,
      act.passes === 'first' ? 1 : undefined,
    );
    const terms = {
      ...(act.passes && passes.length > 0 && { passes }),
      ...(applier && !this.#oracle.left.has(applier) && { applier }),
      ...(isLong && { notAfterMs: this.#world.now() + 5 * executionMs }),
      ...(helm && { helm: helm.test ? { test: script } : {} }),
    };
    const author = this.#oracle.left.has(act.author) ? 'alice' : act.author;
    const plan: Plan = { author, changes, ...(isOfEarlierPlugin ? { isOfEarlierPlugin } : terms) };
    const id = await this.#reasons.propose(plan);
    await this.#approve(id, plan, act.applied);
    if (id === undefined || rolledBack === undefined) return;
    await this.#claims.check();
    await this.#deploy(this.#oracle.approvals.at(-1), rolledBack, 'roll back');
  }

  async #ask({ user, edit, applied }: Extract<Act, { act: 'ask' }>): Promise<void> {
    const edited = await this.#changes.changeOf(edit);
    if (edited === undefined || this.#oracle.left.has(user)) return;
    const change = this.#changes.scaling(edited);
    const request = { ...change, user };
    const { verdict, answer } = await this.#referee.compare(request);
    if (answer.isAdmitted || verdict.must === 'admit') {
      await this.#referee.attempt(request);
      return;
    }
    const { proposal } = await this.#world.send(request);
    await this.#reasons.complete(proposal, user);
    await this.#approve(proposal, { author: user, changes: [change] }, applied, true);
  }

  async #approve(id: number | undefined, plan: Plan, applied: Sending | undefined, isOfRefusal = false): Promise<void> {
    if (id === undefined) return;
    const review = await this.#world.approve(id);
    const approval = this.#oracle.approved(id, plan, review);
    this.#reviews.checkApproval(approval);
    this.#reasons.checkReview(id, review);
    this.#checkBrakeWarnings(approval);
    if (isOfRefusal) this.#ofRefusals.add(id);
    const changes = approval.steps.map(({ name, from, to }) => `${name} ${text(from)} -> ${text(to)}`);
    this.#referee.journal.push(
      `   proposal/${id}: ${changes.join(', ')}; rollback of: ${review.rollbacks.join(', ') || 'nothing'}`,
    );
    for (const step of approval.steps) {
      const promise = this.#oracle.mustPromise(step);
      if (promise === undefined || promise.must === review.rollbacks.includes(step.name)) continue;
      const kind = promise.must
        ? `the review has no rollback ${promise.why} (${step.name})`
        : `the review promises a rollback, but ${promise.why}`;
      this.#referee.report('promised', kind, `proposal/${id}, ${step.name}`);
    }
    if (applied === undefined) return;
    await this.#claims.check();
    await this.#deploy(approval, applied, 'apply');
  }

  #checkBrakeWarnings({ id, passes = [], review, windowEndMs }: Approval): void {
    for (const brake of this.#liveBrakes()) {
      const isPassed = passes.includes(brake.id);
      const words = isPassed ? `PASSES the planned brake/${brake.id}` : `brake/${brake.id} stops this change`;
      if ((isPassed || brake.fromMs <= windowEndMs) && !review.printed.includes(words))
        this.#referee.report('true review', 'the review is silent about a planned brake', `proposal/${id}`);
    }
  }

  async #deploy(
    approval: Approval | undefined,
    { by, only, unstored, command }: Sending,
    how: 'apply' | 'roll back' | 'go forward',
  ): Promise<void> {
    if (approval === undefined) return;
    const user = actorOf(by, approval);
    const all = approval.steps.filter(({ name }) => how !== 'roll back' || !isHook(name));
    const steps = only === undefined ? all : all.slice(only % all.length).slice(0, 1);
    if (approval.helm && command !== 'rollout undo' && only === undefined && unstored === undefined) {
      const isStored = await this.#referee.attempt({
        name: 'revision',
        to: { content: this.#changes.unique('revision') },
        user,
      });
      if (isStored)
        for (const one of this.#oracle.approvals)
          if (one.helm && mayRollBack(this.#oracle, one, { name: 'revision', to: null, user }))
            this.#oracle.startClock(one, ['earliest']);
    }
    for (const step of steps) {
      if (isHook(step.name) && step.state === 'applied' && step.to !== null)
        await this.#referee.attempt({ name: step.name, to: null, user });
      const undo = command === 'rollout undo' ? this.#changes.rolloutUndo(step.name) : undefined;
      const change =
        command === 'helm rollback'
          ? this.#changes.oldManifest(step)
          : this.#changes.changeFor(step, how === 'roll back');
      const byHelm = command === 'helm rollback' && change.via === undefined && { command };
      const request: Request = undo ? { ...undo, user, command: 'rollout undo' } : { ...change, user, ...byHelm };
      await this.#referee.attempt(request, unstored === undefined);
      if (unstored !== 'insisting') continue;
      await this.#wait('reports');
      await this.#referee.attempt(request, false);
    }
  }

  async #stop(approval: Approval | undefined, how: 'reject' | 'withdraw'): Promise<void> {
    if (approval === undefined) return;
    const { id, user } = approval;
    if (how === 'withdraw' && !this.#ofRefusals.has(id) && !this.#oracle.left.has(user))
      await this.#world.withdraw(id, user);
    else await this.#world.reject(id);
    approval.isStopped = true;
    // Nothing is left to apply, which may count as all being applied.
    this.#oracle.startClock(approval, ['earliest']);
  }

  async #exemptWrite({ name, what }: Extract<Act, { act: 'exempt write' }>): Promise<void> {
    const { live: now } = this.#oracle.of(name);
    const field = what !== 'delete' && hasField(name, what) ? what : 'label';
    if (now === null) return;
    const change = {
      name,
      to: what === 'delete' ? null : withFields(now, { [field]: this.#changes.unique('managed') }),
    };
    await this.#referee.sendFree({ ...change, user: 'operator' });
    this.#referee.stored.push('exempt');
    this.#oracle.written(change, 'operator');
    await this.#referee.observe();
  }

  async #access({ name, what, value }: Extract<Act, { act: 'access' }>): Promise<void> {
    if (this.#oracle.of(name).live === null || !hasField(name, what === 'restart' ? 'restartedAt' : what)) return;
    const user = this.#oracle.left.has('bob') ? 'carol' : 'bob';
    const close = await this.#world.grantAccess(user);
    this.#oracle.access = user;
    const change = await this.#changes.changeOf({ name, what, value });
    if (change !== undefined) await this.#referee.attempt({ ...this.#changes.scaling(change), user });
    await this.#claims.check();
    await close();
    this.#oracle.access = undefined;
  }

  async #emergency({ act, name, what, isRatified }: Extract<Act, { name: Name; isRatified: boolean }>): Promise<void> {
    const { live: now } = this.#oracle.of(name);
    // No emergency covers a token Secret, as a night checks.
    if (now === null || (name === 'token' && act !== 'bypass')) return;
    const change = {
      name,
      to: withFields(now, { [hasField(name, what) ? what : 'label']: this.#changes.unique('hotfix') }),
    };
    if (act !== 'break-glass') await this.#world.writeAround(change, act === 'outage' ? 'outage' : 'etcd');
    else if (!(await this.#world.breakGlass(change))) return;
    if (act === 'break-glass') this.#referee.stored.push(act);
    this.#referee.journal.push(`   ${name} -> ${text(change.to)}`);
    this.#reviews.writtenWithoutVotes(change);
    this.#oracle.written(change, act === 'break-glass' ? 'emergency' : 'bypass');
    await this.#referee.observe();
    if (!isRatified) return;
    await this.#claims.check();
    await this.#ratify();
  }

  /** The oracle knows no break-glass, so `compare` says that it has no effect on a request. */
  async #night({ edits, uses, meanwhile, isRatified }: Extract<Act, { act: 'night' }>): Promise<void> {
    const [world, oracle, incident] = [this.#world, this.#oracle, this.#changes.unique('night')];
    if (!(await world.openIncident(incident, uses))) return;
    let [left, written] = [uses, 0];
    let widened: readonly Name[] = [];
    await this.#referee.compare({ name: 'revision', to: { content: 'forged' }, user: 'carol' });
    for (const [position, edit] of edits.entries()) {
      if (position === 1 && meanwhile) await this.#releaseAtNight(meanwhile);
      const change = await this.#changes.changeOf(edit);
      if (change === undefined) continue;
      const request = { ...this.#changes.scaling(change), user: 'carol' } as const;
      const { name } = request;
      // What she may do anyway takes no use.
      if (oracle.judge(request)[0].must !== 'refuse') continue;
      await this.#referee.compare({ ...request, user: 'mallory' });
      const needsWidening = UNUSUAL.includes(name) && (left === 0 || !widened.includes(name));
      if (name === 'token' || left === 0 || needsWidening) {
        await this.#referee.compare(request);
        if (name === 'token') continue;
        await world.openIncident(incident, uses, needsWidening ? name : undefined);
        widened = [...(left === 0 ? [] : widened), name];
        left = uses;
      }
      if (!(await world.send(request)).isAdmitted) {
        this.#referee.report('promised', `break-glass is refused (${name})`, this.#referee.describe(request));
        continue;
      }
      [left, written] = [left - 1, written + 1];
      this.#referee.stored.push('break-glass');
      this.#referee.journal.push(`   carol: ${name} -> ${text(request.to)}`);
      this.#reviews.writtenWithoutVotes(request);
      oracle.brokeGlass(request);
      await this.#referee.observe();
    }
    const votes = await world.closeIncident(incident);
    if (votes !== Math.min(1, written))
      this.#referee.report('promised', 'a night is not one ratification', `${votes} votes`);
    if (!isRatified) return;
    await this.#claims.check();
    await this.#ratify();
  }

  /** Without the usual checks, in which Carol would be admitted by her break-glass. */
  async #releaseAtNight(edits: readonly Edit[]): Promise<void> {
    const { length } = this.#oracle.approvals;
    await this.#release({ act: 'release', author: 'alice', edits });
    await this.#deploy(this.#oracle.approvals[length], { by: 'author' }, 'apply');
  }

  async #ratify(): Promise<void> {
    this.#reviews.checkRatification(await this.#world.ratify(), () => this.#oracle.ratified());
  }

  async #wait(period: Extract<Act, { act: 'wait' }>['for']): Promise<void> {
    const { reportMs, rollbackMs, executionMs, finishMs, marginMs } = this.#world.timing;
    const durations = {
      reports: reportMs + marginMs,
      'most of a rollback period': 0.7 * rollbackMs,
      'a deadline': Math.max(rollbackMs, executionMs) + finishMs + 2 * marginMs,
      'all deadlines': 5 * executionMs + rollbackMs + finishMs + 2 * marginMs,
    };
    await this.#world.pass(Math.ceil(durations[period]));
  }
}

const actorOf = (by: Actor, approval: Approval | undefined): User =>
  by === 'author' ? (approval?.applier ?? approval?.user ?? 'alice') : by;
