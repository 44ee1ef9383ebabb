/**
 * One accepted state and three rights, as people are told them: apply, roll back, repair drift. This imports nothing of
 * the product, so that the two can disagree.
 */
import { changedFields, OBJECTS, withFields, type Name, type Sender, type State } from './company.ts';
import {
  essentialFields,
  History,
  isAlike,
  type Accepted,
  type Approval,
  type Span,
  type Step,
  type Writer,
} from './history.ts';
import type { Request } from './world.ts';

export type Right =
  | 'apply'
  | 'retry'
  | 'hook'
  | 'test'
  | 'Helm storage'
  | 'roll back'
  | 'go forward'
  | 'repair drift'
  | 'access'
  | 'no right';

export interface Verdict {
  readonly must: 'admit' | 'refuse' | 'either';
  /** For a refusal, the right that comes closest. */
  readonly right: Right;
  /** The conditions that are not met, or else those about which the model says nothing. */
  readonly why: readonly string[];
  readonly approval?: Approval | undefined;
  /** Call this when the request is stored. */
  readonly take: () => void;
}

/** Named, so that a report can say which one holds. */
type Conditions = Readonly<Record<string, boolean | undefined>>;
interface Terms {
  readonly refuse?: Conditions;
  readonly either?: Conditions;
}

const ROLLBACKS_MAX = 5;
const RUNS_MAX = 10;
const POLICY_DEPLOYER = 'alice';
const isTime = (text: string): boolean => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/.test(text);
const isUnaccepted = (writer: Writer | undefined): boolean => writer === 'emergency' || writer === 'bypass';

function verdict(right: Right, approval: Approval | undefined, take: () => void, ...terms: readonly Terms[]): Verdict {
  const [refuse = [], either = []] = (['refuse', 'either'] as const).map((part) =>
    terms.flatMap((one) => Object.entries(one[part] ?? {}).flatMap(([name, holds]) => (holds === true ? [name] : []))),
  );
  if (refuse.length > 0) return { must: 'refuse', right, why: refuse, approval, take };
  return { must: either.length > 0 ? 'either' : 'admit', right, why: either, approval, take };
}

/** The live object with the difference between two states, and all else as it is. */
export const shifted = (live: State | null, from: State | null, to: State | null): State | null =>
  live === null || from === null || to === null ? to : withFields(live, to, changedFields(from, to));

export class Oracle extends History {
  /** Who has an access now. */
  access: Sender | undefined;

  /** Every right that could cover the request: first those that do, and last the one that is furthest from it. */
  judge(request: Request): readonly [Verdict, ...Verdict[]] {
    const steps = this.stepsOn(request.name).toReversed();
    const all = [
      ...steps.map((step) => this.#apply(step, request)),
      ...steps.flatMap((step) => [this.#rollBack(step, request), this.#goForward(step, request)]),
      this.#repair(request),
      ...steps.map((step) => this.#retry(step, request)),
      ...this.approvals.toReversed().map((one) => this.#helm(one, request)),
      this.#free(request),
      this.#ofUnstored(request),
    ].flatMap((one) => one ?? []);
    const rank = ({ must, why }: Verdict): number => (must === 'admit' ? 0 : must === 'either' ? 1 : 1 + why.length);
    const none = verdict('no right', undefined, () => undefined, { refuse: { 'nobody approved it': true } });
    const [first = none, ...others] = all.toSorted((one, other) => rank(one) - rank(other));
    return [first, ...others];
  }

  /** Whether its review must promise a rollback, or must not. Call this before the step is applied. */
  mustPromise({
    name,
    kind,
    from,
    to,
    replaces,
    approval,
  }: Step): { readonly must: boolean; readonly why: string } | undefined {
    if (replaces.some(isUnaccepted))
      return { must: false, why: 'it leads to a bypass or an unratified emergency write' };
    if (from?.owner !== undefined && to !== null && from.owner !== to.owner)
      return { must: false, why: 'it adds an owner' };
    if (approval.isOfEarlierPlugin) return undefined;
    const { accepted, unratified } = this.of(name);
    const isKnown =
      accepted?.state && accepted.isUncertain !== true && unratified === undefined && replaces.length === 0;
    return isKnown && kind === 'change' && from !== null && to !== null && from.owner === to.owner
      ? { must: true, why: `to ${accepted.source}` }
      : undefined;
  }

  /** Whether people have accepted the object as it is now; undefined if only controllers have changed it since. */
  isAccepted(name: Name): boolean | undefined {
    const { live, accepted, writers, unreportedMs } = this.of(name);
    if (live === null || this.now() < unreportedMs) return undefined;
    if (writers.entries().some(([field, writer]) => field !== 'replicas' && isUnaccepted(writer))) return false;
    // Worlds differ in whether they compare the replicas.
    if (isUnaccepted(writers.get('replicas'))) return undefined;
    return accepted && accepted.isUncertain !== true && isAlike(accepted.state, live) ? true : undefined;
  }

  /** Whether every deadline of the approval has passed. */
  isOver(approval: Approval): boolean {
    const { executionMs, rollbackMs, finishMs, marginMs } = this.timing;
    const endMs = Math.max(
      approval.clock.latest + rollbackMs,
      approval.lastUse.latest + executionMs,
      approval.windowEndMs,
    );
    return this.now() > endMs + finishMs + marginMs;
  }

  mayRollBack(approval: Approval, { user, name }: Request): boolean {
    return this.#isDeployer(approval, name, user) || (user === approval.user && approval.applier === undefined);
  }

  #isDeployer(approval: Approval | undefined, name: Name, user: Sender): boolean {
    return user === POLICY_DEPLOYER || user === approval?.applier || this.of(name).controllers.has(user);
  }

  // --- apply

  #apply(step: Step, request: Request): Verdict | undefined {
    const { approval, name, kind, from, to } = step;
    const { live, incarnation, writers, unratified, unstored, unreportedMs } = this.of(name);
    if (step.state !== 'waiting') return undefined;
    // A change that leaves the replicas alone may also set the approved number.
    const keepsReplicas = from !== null && from.replicas === to?.replicas;
    const way = keepsReplicas ? this.#turn(step, request, from, to) : this.#way(request, from, to, kind);
    const outlivesPolicy = approval.isOfFormerPolicy && this.#unreportedSteps(name).includes(step);
    if (way === undefined || (step.via === 'orphan') !== (request.via === 'orphan')) return undefined;
    const since = essentialFields(from, live).map((field) => writers.get(field));
    const isSameObject = from === null ? live === null : live !== null && incarnation === step.incarnation;
    const mayRollBack = this.mayRollBack(approval, request);
    const take = (): void => this.applied(step, request, mayRollBack);
    // Without a list of grants, the gate cannot tell a bystander from the author.
    const mayTakeOver =
      unstored.isRepeated && unstored.approval === approval && mayRollBack && !approval.isOfEarlierPlugin;
    return verdict(
      'apply',
      approval,
      take,
      this.#applier(approval, request),
      this.#until(approval, approval.windowEndMs),
      {
        refuse: {
          'another state is accepted':
            step.overtaken === 'surely' && !isAlike(live, from) && !step.followsUnreported && !outlivesPolicy,
          'it deletes another object than the reviewed one': to === null && !isSameObject,
          'the policy has changed': approval.isOfFormerPolicy && !outlivesPolicy,
          ...this.#restart(request, kind === 'restart'),
        },
        either: {
          'the object has changed since the review':
            step.overtaken !== undefined ||
            !isSameObject ||
            since.some((writer) => writer !== 'operator' || unratified !== undefined),
          'it removes the time of a restart': kind === 'restart' && request.to?.restartedAt === undefined,
          'the policy has changed': approval.isOfFormerPolicy,
          "the restart undoes a controller's write": kind === 'restart' && way === 'result',
          'a controller has changed what is deleted': to === null && since.length > 0,
          "it replaces an exempt controller's Secret data": since.length > 0 && this.#undoes(request).secretData,
          'the replicas are not as reviewed':
            (keepsReplicas || live?.replicas !== from?.replicas) &&
            request.to !== null &&
            request.to?.replicas !== live?.replicas,
          'scale and UPDATE are different requests': (step.via === 'scale') !== (request.via === 'scale'),
          // A bystander who repeats such a request gains no more time.
          'observers have not reported yet': this.now() < unreportedMs && !mayTakeOver,
          'its sender has blocked it before': unstored.senders.has(request.user),
        },
      },
    );
  }

  #retry(step: Step, request: Request): Verdict | undefined {
    const { approval, name, kind, from, to } = step;
    if (step.state !== 'applied' || kind !== 'change' || to === null || name === 'hook') return undefined;
    if (this.#turn(step, request, from, to) === undefined) return undefined;
    const { live, accepted, incarnation } = this.of(name);
    return verdict(
      'retry',
      approval,
      () => void this.stored(request),
      this.#retrying(approval, request),
      this.#later(request),
      {
        refuse: { 'another state is accepted': step.overtaken === 'surely' },
        either: {
          'the object has changed since the review': step.overtaken !== undefined,
          'somebody has created the object again': incarnation !== step.incarnation + Number(from === null),
          'the replicas are not as reviewed':
            request.to?.replicas !== to.replicas
              ? request.to?.replicas !== live?.replicas || from?.replicas !== to.replicas
              : to.replicas !== live?.replicas && to.replicas !== accepted?.state?.replicas,
        },
      },
    );
  }

  #helm(approval: Approval, request: Request): Verdict | undefined {
    const { name, user, to } = request;
    const { live } = this.of(name);
    const store = (): void => void this.stored(request);
    const run = (what: 'hook' | 'test') => (): void => {
      store();
      if (to !== null) approval.runs[what] += 1;
    };
    const isRelease = this.release === approval;
    const hasLeft = { 'the member has left': this.left.has(user) };
    const hook = approval.steps.find((step) => step.name === 'hook' && step.to !== null);
    if (name === 'hook' && hook !== undefined && (to === null || (live === null && isAlike(hook.to, to)))) {
      if (hook.state === 'waiting') {
        if (to !== null || approval.steps.some((step) => step.name === 'hook' && step.to === null)) return undefined;
        // Whoever may apply a hook may delete its last run.
        return verdict(
          'hook',
          approval,
          store,
          this.#applier(approval, request),
          this.#until(approval, approval.windowEndMs),
          { either: { 'the object has changed since the review': true } },
        );
      }
      const terms = this.#retrying(approval, request);
      const isLeftOver = to === null && (this.#isDeployer(approval, name, user) || user === approval.user);
      // The next Helm command begins by deleting it.
      return verdict(
        'hook',
        approval,
        run('hook'),
        isLeftOver
          ? {
              either: {
                'a deployer deletes a hook that is left over': verdict('hook', approval, store, terms).must !== 'admit',
              },
            }
          : terms,
        {
          refuse: { 'a later release has its own hook': hook.overtaken === 'surely' && !isLeftOver },
          either: {
            'it has run ten times': approval.runs.hook >= RUNS_MAX,
            'a later release has begun': (approval.helm !== undefined && !isRelease) || hook.overtaken !== undefined,
            ...this.#unreported(request),
          },
        },
      );
    }
    const { test } = approval.helm ?? {};
    const isPending = approval.steps.some((step) => this.now() < this.of(step.name).unreportedMs);
    const hasBegun = approval.lastUse.latest > approval.lastUse.earliest && (isPending || !this.isOver(approval));
    if (name === 'test' && test !== undefined && (to === null || isAlike(test, to)))
      return verdict('test', approval, run('test'), {
        refuse: {
          'it is not the release that runs': !isRelease && !hasBegun,
          'the user is no deployer': !this.#isDeployer(approval, name, user) && !this.mayRollBack(approval, request),
          'voters have stopped it': approval.isStopped,
          ...hasLeft,
        },
        either: {
          "the proposal's user runs a test": !this.#isDeployer(approval, name, user),
          'its first use was not stored': !isRelease,
          'the policy has changed': approval.isOfFormerPolicy,
          'it has run ten times': approval.runs.test >= RUNS_MAX,
        },
      });
    if (name !== 'revision' || approval.helm === undefined) return undefined;
    const waiting = approval.steps.filter(({ state }) => state === 'waiting');
    const underWay = verdict('apply', approval, store, this.#until(approval, approval.windowEndMs), {
      refuse: { ended: waiting.length === 0 || approval.isStopped || approval.isOfFormerPolicy },
      either: { overtaken: waiting.some(({ overtaken }) => overtaken !== undefined) },
    });
    return verdict('Helm storage', approval, store, {
      refuse: {
        'it is not the release that runs': !isRelease && underWay.must === 'refuse' && !isPending,
        'another user deploys it': user !== (approval.applier ?? approval.user),
        ...hasLeft,
      },
      either: {
        'the approval may have ended': !isRelease && underWay.must !== 'admit',
        'the policy has changed': approval.isOfFormerPolicy,
      },
    });
  }

  #applier({ applier, isStopped }: Approval, { user }: Request): Terms {
    // Flux applies under the name of a ServiceAccount, without its token.
    const isImpersonated = applier === 'argo' && user === 'impostor';
    return {
      either: { 'it impersonates the applier': isImpersonated },
      refuse: {
        'it names another applier': applier !== undefined && user !== applier && !isImpersonated,
        'voters have stopped it': isStopped,
        'the member has left': user === applier && this.left.has(user),
      },
    };
  }

  #retrying(approval: Approval, request: Request): Terms {
    const { isLong, windowEndMs, lastUse } = approval;
    const period = isLong
      ? this.#until(approval, windowEndMs)
      : this.#until(approval, lastUse, this.timing.executionMs);
    const applier = this.#applier(approval, request);
    return {
      refuse: { 'it lists no grants': approval.isOfEarlierPlugin, ...applier.refuse, ...period.refuse },
      either: { ...applier.either, ...period.either, 'the policy has changed': approval.isOfFormerPolicy },
    };
  }

  // --- roll back, and go forward again

  #rollBack(step: Step, request: Request): Verdict | undefined {
    const { name, from, to, before, approval, replaces } = step;
    if (step.state !== 'applied' || name === 'hook') return undefined;
    // What a release has deleted comes back as it was accepted, or as it was reviewed.
    const returned = to === null && before?.state ? before.state : from;
    const way = this.#turn(step, request, to, from) ?? this.#turn(step, request, to, returned);
    if (way === undefined) return undefined;
    const holdsData = OBJECTS[name].kind === 'StatefulSet' || OBJECTS[name].kind === 'PersistentVolumeClaim';
    const isNamed = [POLICY_DEPLOYER, approval.applier ?? approval.user].includes(request.user);
    return verdict('roll back', approval, () => this.rolledBack(step, request), ...this.#turning(step, request, way), {
      refuse: {
        'it leads to a bypass or an unratified emergency write':
          replaces.some(isUnaccepted) && isAlike(request.to, shifted(request.to, to, from)),
      },
      either: {
        'the deleted object had drifted': !isAlike(returned, from),
        'a controller deletes data': request.to === null && holdsData && !isNamed,
        'it was rolled back five times': step.rollbacks >= ROLLBACKS_MAX,
      },
    });
  }

  #goForward(step: Step, request: Request): Verdict | undefined {
    const { approval, from, to } = step;
    const way = step.state === 'rolled back' ? this.#turn(step, request, from, to) : undefined;
    if (way === undefined) return undefined;
    const waiting = approval.steps.filter(({ state }) => state === 'waiting');
    return verdict(
      'go forward',
      approval,
      () => this.wentForward(step, request),
      ...this.#turning(step, request, way),
      {
        refuse: { 'voters have stopped it': approval.isStopped },
        either: {
          'it was rolled back five times': step.rollbacks >= ROLLBACKS_MAX,
          'the rest can no longer be applied':
            waiting.some(({ overtaken }) => overtaken !== undefined) ||
            (waiting.length > 0 && this.now() > approval.windowEndMs - this.timing.marginMs),
        },
      },
    );
  }

  /** As `#way`, but it may also keep the replicas, or set a number that people have accepted. */
  #turn(step: Step, request: Request, from: State | null, to: State | null): Way | undefined {
    const { live, accepted } = this.of(step.name);
    const way = this.#way(request, from, to, step.kind);
    if (way !== undefined || request.to === null || to === null) return way;
    const statesOf = (one: Accepted | undefined) => (one ? [one.state, ...one.variants] : []);
    const isBack = step.state === 'applied' && to === step.from;
    const known = [
      ...(isBack ? statesOf(step.before) : []),
      ...(isAlike(from, to) && isAlike(live, request.to)
        ? []
        : [live, ...statesOf(accepted), ...this.#unreportedSteps(step.name).flatMap((one) => [one.from, one.to])]),
    ];
    if (!known.some((state) => state?.replicas === request.to?.replicas)) return undefined;
    return this.#way({ ...request, to: withFields(request.to, to, ['replicas']) }, from, to);
  }

  /** What both directions have in common. */
  #turning(step: Step, request: Request, way: Way): readonly Terms[] {
    const { approval, name, kind, overtaken } = step;
    const { live, incarnation } = this.of(name);
    const mayRollBack = this.mayRollBack(approval, request);
    // Until observers have reported, the gate takes it for the retry of a return that a deployer has sent.
    const mayRetry =
      step.state === 'rolled back' && this.#unreportedSteps(name).includes(step) && approval.applier === undefined;
    const isReplaced = approval.helm !== undefined && this.release !== approval;
    const [from, to] = step.state === 'applied' ? [step.to, step.from] : [step.from, step.to];
    const isScaled = this.stepsOn(name).some((other) => other.kind === 'scale' && other.state !== 'waiting');
    const keepsReplicas = live !== null && from?.replicas === to?.replicas && request.to?.replicas === live.replicas;
    const isReviewedNumber = request.to?.replicas === to?.replicas && live?.replicas === from?.replicas && !isScaled;
    const terms: Terms = {
      refuse: {
        'the user may not roll back': !mayRollBack && !mayRetry && !this.#seemsController(request),
        'the member has left': this.left.has(request.user),
        'the review promises no rollback': !approval.review.rollbacks.includes(name),
        'another state is accepted': overtaken === 'surely' && (way !== 'difference' || request.to === null),
        'it orphans': request.via === 'orphan' && step.via !== 'orphan',
      },
      either: {
        'the object has changed since the review': overtaken !== undefined,
        'somebody has created the object again':
          incarnation !== step.incarnation + Number(step.from === null) && step.to !== null && step.from !== null,
        'somebody has created the deleted object again':
          live !== null && (step.state === 'applied' ? step.to : step.from) === null,
        'a later Helm release has begun': isReplaced,
        'the policy has changed': approval.isOfFormerPolicy,
        'the replicas are not as reviewed': request.to !== null && !keepsReplicas && !isReviewedNumber,
        'it is the rollback of a restart': kind === 'restart',
        'it repeats an orphaning deletion': request.to === null && step.via === 'orphan',
      },
    };
    return [
      terms,
      this.#until(approval, approval.clock, this.timing.rollbackMs),
      this.#later(request, kind === 'restart'),
    ];
  }

  // --- repair drift

  #repair(request: Request): Verdict | undefined {
    const { name, user, to } = request;
    const { accepted, unratified } = this.of(name);
    if (accepted === undefined || ['hook', 'test', 'revision'].includes(name)) return undefined;
    const { state, variants, approval, isUncertain } = accepted;
    const keepsAdditions =
      to !== null && state !== null && this.#isAt({ ...request, to: withFields(to, state, ['injected']) }, state);
    if (![state, ...variants].some((one) => this.#isAt(request, one)) && !keepsAdditions) return undefined;
    const isDeployer = this.#isDeployer(approval, name, user);
    const isUser = approval !== undefined && this.mayRollBack(approval, request);
    const period = isUser && !isDeployer ? this.#until(approval, approval.clock, this.timing.rollbackMs) : {};
    return verdict('repair drift', approval, () => void this.stored(request), period, this.#later(request), {
      refuse: {
        'the user is no deployer': !isDeployer && !isUser && !this.#seemsController(request),
        'the member has left': this.left.has(user),
        'it follows an emergency write': unratified?.writer === 'emergency' && unratified.isShown !== true,
        'it orphans': request.via === 'orphan',
      },
      either: {
        'a rollback may not be stored': this.now() < this.of(name).turnedMs + this.timing.reportMs,
        'it lists no grants': user !== POLICY_DEPLOYER && approval?.isOfEarlierPlugin,
        'the state is only one reading of what was accepted': isUncertain === true || !this.#isAt(request, state),
        'it deletes another object than the reviewed one': to === null,
        'the policy has changed': approval?.isOfFormerPolicy,
      },
    });
  }

  #free(request: Request): Verdict | undefined {
    const { name, user, to } = request;
    const store = (): void => void this.stored(request);
    if (name === 'revision') return user === POLICY_DEPLOYER ? verdict('Helm storage', undefined, store) : undefined;
    const { live } = this.of(name);
    const fields = changedFields(live, to).join();
    if (user !== this.access || live === null || to === null || !['replicas', 'restartedAt'].includes(fields))
      return undefined;
    return verdict('access', undefined, () => this.accessed(request), {
      refuse: this.#restart(request, true),
      either: { 'it removes the time of a restart': fields === 'restartedAt' && to.restartedAt === undefined },
    });
  }

  /** Until observers have reported, the gate must act as if the last request was stored. It gives no more than that would. */
  #ofUnstored(request: Request): Verdict | undefined {
    const { name } = request;
    const { live, accepted } = this.of(name);
    const steps = this.#unreportedSteps(name);
    const approval = steps[0]?.approval;
    if (approval === undefined) return undefined;
    if (!this.mayRollBack(approval, request) && !this.#seemsController(request)) return undefined;
    const states = steps.flatMap(({ from, to }) => [from, to]);
    if (accepted) states.push(accepted.state);
    const hasReplicas = [live, ...states].some((one) => one?.replicas === request.to?.replicas);
    const isReviewed = hasReplicas && states.some((one) => isAlike(one, request.to));
    return isReviewed
      ? verdict('retry', approval, () => this.written(request, 'cluster'), this.#later(request))
      : undefined;
  }

  #seemsController({ name, user }: Request): boolean {
    const { unstored, unreportedMs } = this.of(name);
    return user === 'argo' && unstored.senders.has(user) && this.now() < unreportedMs;
  }

  #unreportedSteps(name: Name): readonly Step[] {
    const { unreportedMs, unstored } = this.of(name);
    return this.now() < unreportedMs ? this.stepsOn(name).filter(({ approval }) => approval === unstored.approval) : [];
  }

  // --- conditions that several rights have

  /** For every write but the first apply. */
  #later(request: Request, isRestart = false): Terms {
    const { name, to } = request;
    const { live, unratified, hadDrifted } = this.of(name);
    const undone = this.#undoes(request);
    return {
      refuse: {
        'it adds an owner': live !== null && to?.owner !== undefined && to.owner !== live.owner,
        'it runs a Job': live === null && OBJECTS[name].kind === 'Job',
        'it undoes an emergency write': undone.writers.includes('emergency'),
        'it undoes a write that no record explains': undone.writers.includes('bypass'),
        "it undoes an exempt controller's Secret data": undone.secretData,
        ...this.#restart(request, isRestart),
      },
      either: {
        'the object has an unratified write': unratified !== undefined,
        // Neither can cost an object that exists.
        'it removes an owner, or creates an object that has one': to !== null && to.owner !== live?.owner,
        // The gate has only a hash of what was deleted, and so cannot tell whether its data was rotated.
        'it creates a Secret that had drifted': live === null && OBJECTS[name].kind === 'Secret' && hadDrifted,
        'a request for the object goes through scale': request.via === 'scale',
        ...this.#unreported(request),
      },
    };
  }

  #unreported({ name }: Request): Conditions {
    return { 'observers have not reported yet': this.now() < this.of(name).unreportedMs };
  }

  #undoes({ name, to }: Request): { readonly writers: readonly (Writer | undefined)[]; readonly secretData: boolean } {
    const { live, writers } = this.of(name);
    const fields = live === null || to === null ? [] : changedFields(live, to);
    const isRotated = OBJECTS[name].kind === 'Secret' && writers.get('content') === 'operator';
    return { writers: fields.map((field) => writers.get(field)), secretData: isRotated && fields.includes('content') };
  }

  /** With another change of the template, the Pods restart anyway. */
  #restart({ name, to }: Request, isApproved: boolean): Conditions {
    const { live } = this.of(name);
    const fields = changedFields(live, to);
    if (to === null || !fields.includes('restartedAt')) return {};
    return {
      'it restarts': !isApproved && live !== null && !fields.includes('content') && !fields.includes('injected'),
      'the time of the restart is other text': to.restartedAt !== undefined && !isTime(to.restartedAt),
    };
  }

  #until({ helm }: Approval, start: Span | number, forMs = 0): Terms {
    const { earliest, latest } = typeof start === 'number' ? { earliest: start, latest: start } : start;
    const { marginMs, finishMs } = this.timing;
    return {
      refuse: { 'its deadline has passed': this.now() > latest + forMs + marginMs + (helm ? finishMs : 0) },
      either: { 'its deadline is near': this.now() > earliest + forMs - marginMs },
    };
  }

  #isAt({ name, to }: Request, state: State | null): boolean {
    const { live } = this.of(name);
    return (
      isAlike(to, state) && (to?.replicas === state?.replicas || (live !== null && to?.replicas === live.replicas))
    );
  }

  /** How a request makes the change between two states, if it does. */
  #way(request: Request, from: State | null, to: State | null, kind: Step['kind'] = 'change'): Way | undefined {
    const { live } = this.of(request.name);
    if (kind !== 'change') {
      const field = kind === 'scale' ? 'replicas' : 'restartedAt';
      const isThere =
        kind === 'scale'
          ? request.to?.replicas === to?.replicas
          : request.to?.restartedAt === undefined || to?.restartedAt !== undefined;
      if (isThere && live !== null && changedFields(live, request.to).join() === field) return 'difference';
      return kind === 'restart' && isThere && request.to?.restartedAt !== live?.restartedAt && this.#isAt(request, to)
        ? 'result'
        : undefined;
    }
    if (from?.replicas !== to?.replicas && request.to?.replicas !== to?.replicas) return undefined;
    const fits =
      live !== null && from !== null && essentialFields(from, to).every((field) => live[field] === from[field]);
    if (fits && this.#isAt(request, shifted(live, from, to))) return 'difference';
    return this.#isAt(request, to) ? 'result' : undefined;
  }
}

/** `difference` keeps what others have changed in other fields. `result` replaces that too. */
type Way = 'difference' | 'result';
