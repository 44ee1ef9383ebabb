/** What a Helm release needs besides its changes: hooks, tests and Helm's Secrets. */
import { isHook } from '../company.ts';
import { isAlike, type Approval, type History } from '../history.ts';
import type { Request } from '../world.ts';
import { asApplier, retrying } from './apply.ts';
import { isOver, unreported, until } from './conditions.ts';
import { isDeployer, isNamed } from './holders.ts';
import { verdict, type Terms, type Verdict } from './verdict.ts';

const RUNS_MAX = 10;

export function forHelm(history: History, approval: Approval, request: Request): Verdict | undefined {
  const { name, user, to } = request;
  const { live } = history.of(name);
  const store = (): void => void history.stored(request);
  const run = (what: 'hook' | 'test') => (): void => {
    store();
    if (to !== null) approval.runs[what] += 1;
  };
  const isRelease = history.release === approval;
  const hasLeft = { 'the member has left': history.left.has(user) };
  const hook = approval.steps.find((step) => step.name === name && step.to !== null);
  if (isHook(name) && hook !== undefined && (to === null || (live === null && isAlike(hook.to, to)))) {
    if (hook.state === 'waiting') {
      if (to !== null || approval.steps.some((step) => step.name === name && step.to === null)) return undefined;
      // Whoever may apply a hook may delete its last run.
      return verdict(
        'hook',
        approval,
        store,
        asApplier(history, approval, request),
        until(history, approval, approval.windowEndMs),
        { either: { 'the object has changed since the review': true } },
      );
    }
    const mayRun = isDeployer(history, approval, name, user) || user === approval.user;
    const terms = [
      ...retrying(history, approval, request),
      { refuse: { 'the user is no deployer': !mayRun && history.now() >= history.of(name).unreportedMs, ...hasLeft } },
    ];
    const isLeftOver = name === 'hook' && to === null && mayRun;
    // The next Helm command begins by deleting it.
    return verdict(
      'hook',
      approval,
      run('hook'),
      ...(isLeftOver
        ? [
            {
              refuse: hasLeft,
              either: {
                'a deployer deletes a hook that is left over':
                  verdict('hook', approval, store, ...terms).must !== 'admit',
              },
            },
          ]
        : terms),
      {
        refuse: { 'a later release has its own hook': hook.overtaken === 'surely' && !isLeftOver },
        either: {
          'it has run ten times': approval.runs.hook >= RUNS_MAX,
          'a later release has begun': (approval.helm !== undefined && !isRelease) || hook.overtaken !== undefined,
          ...unreported(history, request),
        },
      },
    );
  }
  const { test } = approval.helm ?? {};
  const isPending = approval.steps.some((step) => history.now() < history.of(step.name).unreportedMs);
  const hasBegun = approval.lastUse.latest > approval.lastUse.earliest && (isPending || !isOver(history, approval));
  if (name === 'test' && test !== undefined && (to === null || isAlike(test, to)))
    return verdict('test', approval, run('test'), {
      refuse: {
        'it is not the release that runs': !isRelease && !hasBegun,
        'the user is no deployer': !isNamed(history, approval, user),
        'voters have stopped it': approval.isStopped,
        ...hasLeft,
      },
      either: {
        "the proposal's user runs a test": !isDeployer(history, approval, name, user),
        'its first use was not stored': !isRelease,
        'it has run ten times': approval.runs.test >= RUNS_MAX,
      },
    });
  if (name !== 'revision' || approval.helm === undefined) return undefined;
  const waiting = approval.steps.filter(({ state }) => state === 'waiting');
  const underWay = verdict('apply', approval, store, until(history, approval, approval.windowEndMs), {
    refuse: { ended: waiting.length === 0 || approval.isStopped || approval.isOfEditedPolicy },
    either: { overtaken: waiting.some(({ overtaken }) => overtaken !== undefined) },
  });
  const lasts = approval.applier !== undefined || underWay.must === 'admit';
  const { refuse, either }: Terms = lasts ? {} : until(history, approval, approval.clock, history.timing.rollbackMs);
  const mayBeUnderWay = underWay.must === 'either' || isPending;
  return verdict(
    'Helm storage',
    approval,
    store,
    { either: { ...either, ...(mayBeUnderWay && refuse) }, refuse: mayBeUnderWay ? {} : { ...refuse } },
    {
      refuse: {
        'it is not the release that runs': !isRelease && underWay.must === 'refuse' && !isPending,
        'another user deploys it': user !== (approval.applier ?? approval.user),
        ...hasLeft,
      },
      either: {
        'the approval may have ended': !isRelease && underWay.must !== 'admit',
      },
    },
  );
}
