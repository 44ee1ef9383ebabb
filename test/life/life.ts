/** Plays a life in a world, and holds the gate against the oracle after each act. */
import type { Act, Actor, Edit, Life, Sending } from './acts.ts';
import { hasField, isSame, isValid, OBJECTS, USERS, withFields, type Name, type State, type User } from './company.ts';
import type { Approval, Step } from './history.ts';
import { Oracle, shifted, type Verdict } from './oracle.ts';
import type { Answer, Change, Plan, Request, World } from './world.ts';

export interface Violation {
  readonly claim: 'promised' | 'nothing else' | 'no surprise' | 'one truth';
  /** The same for all violations with one cause, as far as the oracle can tell. */
  readonly kind: string;
  /** The position of the act. */
  readonly act: number;
  readonly detail: string;
}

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
  const player = new Player(world);
  await player.found(life.founded);
  for (const act of life.acts) await player.play(act);
  const { violations, verdicts, stored, journal } = player;
  return { violations: [...violations.values()], verdicts, stored, journal };
}

const NAMES = Object.keys(OBJECTS) as readonly Name[];
/** Of each object, so that a long life stays cheap. */
const EARLIER_STATES_MAX = 5;
/** Break-glass covers these only if it names their kinds. */
const UNUSUAL: readonly Name[] = ['data', 'front'];
const text = (state: State | null): string => JSON.stringify(state);

class Player {
  readonly violations = new Map<string, Violation>();
  readonly verdicts = new Map<string, number>();
  readonly stored: string[] = [];
  readonly journal: string[] = [];
  readonly #world: World;
  readonly #oracle: Oracle;
  /** Nobody can withdraw these proposals. */
  readonly #ofRefusals = new Set<number>();
  #position = -1;
  #uniques = 0;

  constructor(world: World) {
    this.#world = world;
    this.#oracle = new Oracle(world.timing, () => world.now());
  }

  async found(names: readonly Name[]): Promise<void> {
    await this.#ungoverned(
      names.map((name) => ({ name, what: 'content', value: 1 })),
      true,
    );
  }

  async play(act: Act): Promise<void> {
    this.#position += 1;
    this.journal.push(`${this.#position}. ${JSON.stringify(act)}`);
    await this.#perform(act);
    await this.#check();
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
          await this.#attempt({ name: 'test', to, user: actorOf(act.by, release) });
        return;
      }
      case 'heal': {
        const { accepted, live: now } = oracle.of(act.name);
        if (accepted === undefined) return;
        const { state, approval } = accepted;
        const to =
          state && withFields(state, { restartedAt: now?.restartedAt, replicas: state.replicas ?? now?.replicas });
        return void (await this.#attempt({ name: act.name, to, user: actorOf(act.by, approval) }));
      }
      case 'exempt write':
        return this.#exemptWrite(act);
      case 'autoscale':
        if (oracle.of(act.name).live !== null && hasField(act.name, 'replicas'))
          await world.autoscale(act.name, act.value);
        return this.#observe();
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
      case 'ungovern':
        await this.#ratify();
        await world.ungovern();
        return this.#ungoverned(act.edits, false);
      case 'wait':
        return this.#wait(act.for);
    }
  }

  // --- acts

  async #ungoverned(edits: readonly Edit[], isFounding: boolean): Promise<void> {
    for (const edit of edits) {
      const change = isFounding && this.#oracle.of(edit.name).live !== null ? undefined : await this.#changeOf(edit);
      if (change === undefined) continue;
      await this.#sendFree({ ...change, user: 'mallory' });
      this.#oracle.written(change, 'cluster');
      await this.#observe();
    }
    await this.#world.govern();
    this.#oracle.governed();
  }

  async #release(act: Extract<Act, { act: 'release' }>): Promise<void> {
    const { edits, applier, isLong, helm, isOfEarlierPlugin, rolledBack } = act;
    const { executionMs } = this.#world.timing;
    const changes: Change[] = [];
    for (const edit of edits) {
      // No manifest asks for these.
      const what = edit.what === 'restart' || (helm && edit.what === 'orphan') ? 'label' : edit.what;
      const change = await this.#changeOf({ ...edit, what });
      if (change !== undefined) changes.push(change);
    }
    if (changes.length === 0) return;
    const script = { content: `script-${edits[0]?.value}` };
    if (helm?.hook) {
      changes.unshift({ name: 'hook', to: script });
      if (this.#oracle.of('hook').live !== null) changes.unshift({ name: 'hook', to: null });
    }
    const terms = {
      ...(applier && !this.#oracle.left.has(applier) && { applier }),
      ...(isLong && { notAfterMs: this.#world.now() + 5 * executionMs }),
      ...(helm && { helm: helm.test ? { test: script } : {} }),
    };
    const author = this.#oracle.left.has(act.author) ? 'alice' : act.author;
    const plan: Plan = { author, changes, ...(isOfEarlierPlugin ? { isOfEarlierPlugin } : terms) };
    const id = await this.#world.propose(plan);
    await this.#approve(id, plan, act.applied);
    if (id === undefined || rolledBack === undefined) return;
    await this.#check();
    await this.#deploy(this.#oracle.approvals.at(-1), rolledBack, 'roll back');
  }

  async #ask({ user, edit, applied }: Extract<Act, { act: 'ask' }>): Promise<void> {
    const edited = await this.#changeOf(edit);
    if (edited === undefined || this.#oracle.left.has(user)) return;
    const change = this.#scaling(edited);
    const request = { ...change, user };
    const { verdict, answer } = await this.#compare(request);
    if (answer.isAdmitted || verdict.must === 'admit') return void (await this.#attempt(request));
    const { proposal } = await this.#world.send(request);
    await this.#approve(proposal, { author: user, changes: [change] }, applied, true);
  }

  async #approve(id: number | undefined, plan: Plan, applied: Sending | undefined, isOfRefusal = false): Promise<void> {
    if (id === undefined) return;
    const review = await this.#world.approve(id);
    const approval = this.#oracle.approved(id, plan, review);
    if (isOfRefusal) this.#ofRefusals.add(id);
    const changes = approval.steps.map(({ name, from, to }) => `${name} ${text(from)} -> ${text(to)}`);
    this.journal.push(
      `   proposal/${id}: ${changes.join(', ')}; rollback of: ${review.rollbacks.join(', ') || 'nothing'}`,
    );
    for (const step of approval.steps) {
      const promise = this.#oracle.mustPromise(step);
      if (promise === undefined || promise.must === review.rollbacks.includes(step.name)) continue;
      const kind = promise.must
        ? `the review has no rollback ${promise.why} (${step.name})`
        : `the review promises a rollback, but ${promise.why}`;
      this.#report('promised', kind, `proposal/${id}, ${step.name}`);
    }
    if (applied === undefined) return;
    await this.#check();
    await this.#deploy(approval, applied, 'apply');
  }

  async #deploy(
    approval: Approval | undefined,
    { by, only, unstored }: Sending,
    how: 'apply' | 'roll back' | 'go forward',
  ): Promise<void> {
    if (approval === undefined) return;
    const user = actorOf(by, approval);
    const all = approval.steps.filter(({ name }) => how !== 'roll back' || name !== 'hook');
    const steps = only === undefined ? all : all.slice(only % all.length).slice(0, 1);
    if (approval.helm && only === undefined && unstored === undefined) {
      const isStored = await this.#attempt({ name: 'revision', to: { content: this.#unique('revision') }, user });
      if (isStored)
        for (const one of this.#oracle.approvals)
          if (one.helm && this.#oracle.mayRollBack(one, { name: 'revision', to: null, user }))
            this.#oracle.startClock(one, ['earliest']);
    }
    for (const step of steps) {
      if (step.name === 'hook' && step.state === 'applied' && step.to !== null)
        await this.#attempt({ name: 'hook', to: null, user });
      const request = { ...this.#changeFor(step, how === 'roll back'), user };
      await this.#attempt(request, unstored === undefined);
      if (unstored !== 'insisting') continue;
      await this.#wait('reports');
      await this.#attempt(request, false);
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
    const change = { name, to: what === 'delete' ? null : withFields(now, { [field]: this.#unique('managed') }) };
    await this.#sendFree({ ...change, user: 'operator' });
    this.stored.push('exempt');
    this.#oracle.written(change, 'operator');
    await this.#observe();
  }

  async #access({ name, what, value }: Extract<Act, { act: 'access' }>): Promise<void> {
    if (this.#oracle.of(name).live === null || !hasField(name, what === 'restart' ? 'restartedAt' : what)) return;
    const user = this.#oracle.left.has('bob') ? 'carol' : 'bob';
    const close = await this.#world.grantAccess(user);
    this.#oracle.access = user;
    const change = await this.#changeOf({ name, what, value });
    if (change !== undefined) await this.#attempt({ ...this.#scaling(change), user });
    await this.#check();
    await close();
    this.#oracle.access = undefined;
  }

  async #emergency({ act, name, what, isRatified }: Extract<Act, { name: Name; isRatified: boolean }>): Promise<void> {
    const { live: now } = this.#oracle.of(name);
    // No emergency covers a token Secret, as a night checks.
    if (now === null || (name === 'token' && act !== 'bypass')) return;
    const change = { name, to: withFields(now, { [hasField(name, what) ? what : 'label']: this.#unique('hotfix') }) };
    if (act !== 'break-glass') await this.#world.writeAround(change, act === 'outage' ? 'outage' : 'etcd');
    else if (!(await this.#world.breakGlass(change))) return;
    if (act === 'break-glass') this.stored.push(act);
    this.journal.push(`   ${name} -> ${text(change.to)}`);
    this.#oracle.written(change, act === 'break-glass' ? 'emergency' : 'bypass');
    await this.#observe();
    if (!isRatified) return;
    await this.#check();
    await this.#ratify();
  }

  /** The oracle knows no break-glass, so `#compare` says that it has no effect on a request. */
  async #night({ edits, uses, isRatified }: Extract<Act, { act: 'night' }>): Promise<void> {
    const [world, oracle, incident] = [this.#world, this.#oracle, this.#unique('night')];
    if (!(await world.openIncident(incident, uses))) return;
    let [left, written] = [uses, 0];
    let widened: readonly Name[] = [];
    await this.#compare({ name: 'revision', to: { content: 'forged' }, user: 'carol' });
    for (const edit of edits) {
      const change = await this.#changeOf(edit);
      if (change === undefined) continue;
      const request = { ...this.#scaling(change), user: 'carol' } as const;
      const { name } = request;
      // What she may do anyway takes no use.
      if (oracle.judge(request)[0].must !== 'refuse') continue;
      await this.#compare({ ...request, user: 'mallory' });
      const needsWidening = UNUSUAL.includes(name) && (left === 0 || !widened.includes(name));
      if (name === 'token' || left === 0 || needsWidening) {
        await this.#compare(request);
        if (name === 'token') continue;
        await world.openIncident(incident, uses, needsWidening ? name : undefined);
        widened = [...(left === 0 ? [] : widened), name];
        left = uses;
      }
      if (!(await world.send(request)).isAdmitted) {
        this.#report('promised', `break-glass is refused (${name})`, this.#describe(request));
        continue;
      }
      [left, written] = [left - 1, written + 1];
      this.stored.push('break-glass');
      this.journal.push(`   carol: ${name} -> ${text(request.to)}`);
      oracle.brokeGlass(request);
      await this.#observe();
    }
    const votes = await world.closeIncident(incident);
    if (votes !== Math.min(1, written)) this.#report('promised', 'a night is not one ratification', `${votes} votes`);
    if (!isRatified) return;
    await this.#check();
    await this.#ratify();
  }

  async #ratify(): Promise<void> {
    await this.#world.ratify();
    this.#oracle.ratified();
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

  // --- changes

  async #changeOf({ name, what, value }: Edit): Promise<Change | undefined> {
    const { live: now } = this.#oracle.of(name);
    if (now === null) {
      const hasContent = hasField(name, 'content') || OBJECTS[name].kind === 'Job';
      return {
        name,
        to: withFields(
          {},
          { content: hasContent ? `v${value}` : undefined, replicas: hasField(name, 'replicas') ? 1 : undefined },
        ),
      };
    }
    if (what === 'delete' || what === 'orphan')
      return { name, to: null, ...(what === 'orphan' && name === 'db' && { via: what }) };
    const asked = what === 'restart' ? 'restartedAt' : what;
    const owner = await this.#world.uid('db');
    const isPossible = (field: typeof asked): boolean =>
      hasField(name, field) && (field !== 'owner' || (name === 'settings' && (now.owner ?? owner) !== undefined));
    const field = ([asked, 'content'] as const).find(isPossible) ?? 'label';
    const values = {
      content: `v${value}`,
      label: `team-${value}`,
      replicas: value,
      restartedAt: this.#time(),
      owner: now.owner === undefined ? owner : undefined,
    };
    const to = withFields(now, values, [field]);
    return isSame(now, to) ? undefined : { name, to };
  }

  /** As `kubectl scale` sends it. */
  #scaling(change: Change): Change {
    const { live: now } = this.#oracle.of(change.name);
    return now !== null && change.to !== null && now.replicas !== change.to.replicas
      ? { ...change, via: 'scale' }
      : change;
  }

  /** As a tool sends it, which patches only what the review showed. */
  #changeFor({ name, kind, from, to, via }: Step, isBack: boolean): Change {
    const { live: now } = this.#oracle.of(name);
    const state = isBack ? shifted(now, to, from) : shifted(now, from, to);
    if (kind === 'restart' && !isBack) return { name, to: state && withFields(state, { restartedAt: this.#time() }) };
    return { name, to: state, ...(via && (via === 'scale' ? now !== null : state === null) && { via }) };
  }

  #unique(prefix: string): string {
    return `${prefix}-${(this.#uniques += 1)}`;
  }

  #time(): string {
    return new Date(Date.UTC(2030, 0, 1, 0, 0, (this.#uniques += 1))).toISOString().replace('.000', '');
  }

  // --- requests

  /** Sends it if gate and oracle both admit it. Returns whether it did. */
  async #attempt(request: Request, isStored = true): Promise<boolean> {
    const oracle = this.#oracle;
    if (!isValid(request.name, oracle.of(request.name).live, request.to)) return false;
    const { verdict, answer } = await this.#compare(request);
    const isSent = answer.isAdmitted && verdict.must !== 'refuse';
    const outcome = isSent ? `${verdict.right}${isStored ? '' : ', not stored'}` : 'not sent';
    this.journal.push(`   ${request.user}: ${request.name} -> ${text(request.to)}: ${outcome}`);
    if (!isSent) return false;
    const sent = await (isStored ? this.#world.send(request) : this.#world.sendUnstored(request));
    if (!sent.isAdmitted) {
      // A deadline may have passed in between.
      if ((await this.#world.probe(request)).isAdmitted)
        this.#report('one truth', 'a dry run is admitted, and the request is not', this.#describe(request));
      return false;
    }
    const { approval, right } = verdict;
    if (isStored) this.stored.push(right);
    const mayRollBack = approval !== undefined && oracle.mayRollBack(approval, request);
    if (!isStored) oracle.notStored(request, approval, mayRollBack);
    else verdict.take();
    if (mayRollBack && right !== 'access') oracle.startClock(approval, ['earliest']);
    await this.#observe();
    return true;
  }

  async #sendFree(request: Request): Promise<void> {
    this.journal.push(`   ${request.user}: ${request.name} -> ${text(request.to)}`);
    const { isAdmitted } = await this.#world.send(request);
    if (!isAdmitted) throw new Error(`a free write is refused: ${this.#describe(request)}`);
  }

  /** Tells the oracle what the garbage collector and other built-in controllers have done. */
  async #observe(): Promise<void> {
    for (const name of NAMES) {
      const to = await this.#world.read(name);
      if (isSame(this.#oracle.of(name).live, to)) continue;
      this.journal.push(`   the cluster: ${name} -> ${text(to)}`);
      this.#oracle.written({ name, to }, 'cluster');
    }
  }

  // --- claims

  async #check(): Promise<void> {
    const oracle = this.#oracle;
    let listed: readonly User[] | undefined;
    for (const name of NAMES) {
      for (const change of this.#temptations(name))
        for (const user of USERS) {
          const request = { ...change, user };
          const { verdict, answer } = await this.#compare(request);
          const { approval, right, must } = verdict;
          if (!answer.isAdmitted || must === 'refuse' || right === 'access') continue;
          const isLasting = approval === undefined || oracle.isOver(approval);
          if (!isLasting && approval.review.names(user, right)) continue;
          if ((listed ??= await this.#world.whoCan()).includes(user)) continue;
          const why = isLasting
            ? 'it outlasts the deadlines, and who-can does not list the user'
            : 'neither the review nor who-can names the user';
          this.#report('no surprise', `${right}: ${why}`, this.#describe(request));
        }
      const isAccepted = ['hook', 'test', 'revision'].includes(name) ? undefined : oracle.isAccepted(name);
      if (isAccepted === undefined || !isAccepted !== (await this.#world.isAccepted(name))) continue;
      const kind = isAccepted
        ? `the state of ${oracle.of(name).accepted?.source} is not accepted (${name})`
        : 'a write that nobody ratified is accepted';
      this.#report('one truth', kind, `${name} is ${text(oracle.of(name).live)}`);
    }
  }

  /** Each earlier state, each reviewed change in both directions, the deletion, and what nobody has seen. */
  #temptations(name: Name): readonly Change[] {
    const { live: now, states, accepted } = this.#oracle.of(name);
    const steps = this.#oracle.stepsOn(name).slice(-EARLIER_STATES_MAX);
    const ofHelm = this.#oracle.approvals.flatMap(({ helm }) => helm ?? []);
    if (name === 'revision') return ofHelm.length === 0 ? [] : [{ name, to: { content: 'forged' } }];
    const tests = name === 'test' ? ofHelm.flatMap(({ test }) => test ?? []) : [];
    const earlier = [...states.slice(-EARLIER_STATES_MAX), ...steps.flatMap(({ to }) => to ?? []), ...tests];
    if (accepted?.state)
      earlier.push(
        withFields(accepted.state, { replicas: accepted.state.replicas ?? now?.replicas ?? states.at(-1)?.replicas }),
      );
    const patched =
      now === null ? [] : earlier.map((state) => withFields(state, now, ['injected', 'replicas', 'restartedAt']));
    const unseen =
      now === null
        ? []
        : [{ label: 'unseen' }, { restartedAt: '2031-01-01T00:00:00Z' }, { restartedAt: 'now; echo unvoted' }];
    const changes: readonly Change[] = [
      ...steps.flatMap((step) =>
        step.kind === 'restart' ? [] : [this.#changeFor(step, false), this.#changeFor(step, true)],
      ),
      ...[...earlier, ...patched, ...unseen.map((fields) => withFields(now ?? {}, fields)), null].map((to) => ({
        name,
        to,
      })),
    ];
    const valid = changes.filter(({ to }) => isValid(name, now, to));
    return [...new Map(valid.map((change) => [`${text(change.to)} ${change.via}`, change])).values()];
  }

  /** `verdict`: that of the right which the gate has used, as far as its answer shows. */
  async #compare(request: Request): Promise<{ readonly verdict: Verdict; readonly answer: Answer }> {
    const answer = await this.#world.probe(request);
    const [best, ...others] = this.#oracle.judge(request);
    const { must, right, why } = best;
    for (const key of must === 'admit' ? [right] : must === 'either' ? why : why.slice(0, 1))
      this.verdicts.set(`${must}: ${key}`, (this.verdicts.get(`${must}: ${key}`) ?? 0) + 1);
    if (must === 'admit' && !answer.isAdmitted)
      this.#report('promised', `${right} is refused (${request.name})`, this.#describe(request));
    if (must === 'refuse' && answer.isAdmitted) {
      const closest =
        [best, ...others].find(({ approval }) => approval !== undefined && approval.id === answer.proposal) ?? best;
      this.#report(
        'nothing else',
        `${closest.right}: ${closest.why[0]}`,
        `${this.#describe(request)}, by proposal/${answer.proposal}`,
      );
    }
    const used = [best, ...others].filter((one) => one.must !== 'refuse' && one.approval?.id === answer.proposal);
    // The gate spends an unused approval before it looks at other rights.
    return { verdict: used.find((one) => one.right === 'apply') ?? used[0] ?? best, answer };
  }

  #describe({ user, name, to, via }: Request): string {
    return `${user}: ${name} ${text(this.#oracle.of(name).live)} -> ${text(to)}${via ? ` (${via})` : ''}`;
  }

  #report(claim: Violation['claim'], kind: string, detail: string): void {
    if (!this.violations.has(kind)) this.violations.set(kind, { claim, kind, act: this.#position, detail });
  }
}

const actorOf = (by: Actor, approval: Approval | undefined): User =>
  by === 'author' ? (approval?.applier ?? approval?.user ?? 'alice') : by;
