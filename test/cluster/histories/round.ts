import { isObservedOnly } from '../../../src/change/index.ts';
import { Prng } from '../../sim/world/prng.ts';
import { until } from '../harness/outage.ts';
import { hasCondition } from '../mutations/stage.ts';
import { Actor } from './acts/actor.ts';
import { BYPASSES } from './acts/bypasses.ts';
import { DEFINITIONS } from './acts/operations.ts';
import { checkStoreRefusals, checkVerify } from './checks.ts';
import { ensure, request } from './client.ts';
import { beginPolicy, endPolicy, reinstall, restartObserver } from './events.ts';
import type { FindingsCheck } from './findings.ts';
import { isCustom } from './kinds/catalogue.ts';
import { orderDefinition } from './kinds/custom.ts';
import type { Phase, Round, Step } from './plan.ts';
import { EXEMPT_USER, WAIT_MS, type Run, type Subject } from './run.ts';

/** Concurrent requests share blocks, which makes each cheaper. */
const LANES = 16;
/** Of the acts of a phase, this share comes before a restart, and as many while the node is down. */
const RESTART_SHARE = 0.25;

export async function playRound(run: Run, round: Round, findings: FindingsCheck): Promise<void> {
  await prepare(run, round);
  const fail = (error: Error) => run.journal.fail('a phase ended early', error.message, error.stack ?? '');
  for (const phase of round.phases) await playPhase(run, round, phase, findings).catch(fail);
  await clear(run, round, findings).catch(fail);
}

async function playPhase(run: Run, round: Round, phase: Phase, findings: FindingsCheck): Promise<void> {
  const random = new Prng(phase.seed);
  if (run.isGoverned && !phase.isGoverned) await endPolicy(run, round);
  if (!run.isGoverned && phase.isGoverned) {
    await beginPolicy(run, round, random);
    await findings.inspect();
  }
  if (phase.event === 'reinstall') await findings.inspect(await reinstall(run, round));
  await playSteps(run, phase.steps, phase.event === 'restart' ? random : undefined);
  run.journal.announce('inspection');
  checkStoreRefusals(run);
  if (run.isGoverned) await findings.inspect();
  await inLanes(phase.verified, (subject) => checkVerify(run, subject));
}

async function inLanes<T>(items: Iterable<T>, play: (item: T) => Promise<unknown>): Promise<void> {
  const queue = Iterator.from(items);
  const lane = async (): Promise<void> => {
    for (const item of queue) await play(item);
  };
  await Promise.all(Array.from({ length: LANES }, lane));
}

/** With `restart`, an observer restarts meanwhile. */
async function playSteps(run: Run, steps: readonly Step[], restart?: Prng): Promise<void> {
  let played = 0;
  const reached = (share: number) => until('acts are played', async () => played >= share * steps.length, Infinity);
  const acts = inLanes(Map.groupBy(steps, ({ subject }) => subject).values(), async (ofOne) => {
    for (const step of ofOne) {
      await playStep(run, step);
      played += 1;
    }
  });
  const restarted =
    restart && reached(RESTART_SHARE).then(() => restartObserver(run, restart, () => reached(2 * RESTART_SHARE)));
  // Acts that outlast a failed restart would run under the policy of the next phase, and fail too.
  try {
    await Promise.all([acts, restarted]);
  } finally {
    await acts;
  }
}

async function playStep(run: Run, { subject, act, seed, user }: Step): Promise<void> {
  try {
    // With an actor of its own, so that the act draws the same values whether or not the object exists.
    const creator = new Actor(run, subject, 'create', seed + 1, user);
    // Admission configuration is created only after a proposal.
    const needsObject = !act.creates && !isObservedOnly(subject.kind.group);
    if (needsObject && (await creator.read()) === undefined) await creator.create();
    await act.play(new Actor(run, subject, act.name, seed, user));
    if (!BYPASSES.includes(act)) run.journal.count('acts');
  } catch (error) {
    run.journal.fail(`cannot finish: ${act.name}`, subject.name, String(error));
  }
}

/** The groups that need a CRD, by their names. An APIService without one would break discovery for all controllers. */
function groupsOf({ subjects }: Round): ReadonlyMap<string, Subject> {
  const defined = subjects.filter(({ kind }) => isCustom(kind) || kind.kind === 'APIService');
  return new Map(defined.map((one) => [isCustom(one.kind) ? one.kind.group : one.name.slice('v1.'.length), one]));
}

async function prepare(run: Run, round: Round): Promise<void> {
  const namespace = `/api/v1/namespaces/${round.namespace}`;
  const served = (path: string) => until(path, async () => (await request(run, 'GET', path)).status === 200, WAIT_MS);
  run.journal.announce(`round ${round.namespace}`);
  await ensure(run, 'POST', '/api/v1/namespaces', { metadata: { name: round.namespace } });
  // An admission plugin then changes each Pod after the API server has set its defaults.
  const limits = [{ type: 'Container', defaultRequest: { memory: '10Mi' } }];
  await ensure(run, 'POST', `${namespace}/limitranges`, { metadata: { name: 'requests' }, spec: { limits } });
  await inLanes(groupsOf(round), async ([group, { kind, seed }]) => {
    const spec = orderDefinition(group, kind.namespaced, new Prng(seed));
    await ensure(run, 'POST', DEFINITIONS, { metadata: { name: `orders.${group}` }, spec });
    await served(`/apis/${group}/v1/orders`);
  });
  await served(`${namespace}/serviceaccounts/default`);
}

/** Deletes the namespace and the CRDs with their contents while they are governed. */
async function clear(run: Run, round: Round, findings: FindingsCheck): Promise<void> {
  const remove = (subject: Subject) => {
    const actor = new Actor(run, subject, 'clear', subject.seed, EXEMPT_USER);
    return actor.send('DELETE', actor.path);
  };
  const clusterScoped = round.subjects.filter(({ kind }) => !kind.namespaced && !isCustom(kind));
  const { proposed = [], others = [] } = Object.groupBy(clusterScoped, ({ kind }) =>
    isObservedOnly(kind.group) ? 'proposed' : 'others',
  );
  const namespace = `/api/v1/namespaces/${round.namespace}`;
  run.journal.announce('the namespace and the CRDs are deleted');
  await ensure(run, 'DELETE', namespace);
  await inLanes(others, remove);
  await inLanes(groupsOf(round).keys(), (group) => ensure(run, 'DELETE', `${DEFINITIONS}/orders.${group}`));
  // The namespace controller sets its conditions after it has gone through all resources.
  const isSwept = async (): Promise<boolean> => {
    const { status, object } = await request(run, 'GET', namespace);
    return status === 404 || hasCondition('NamespaceContentRemaining')(object);
  };
  try {
    await until('the namespace is emptied', isSwept, WAIT_MS);
    await findings.inspect();
  } finally {
    await endPolicy(run, round);
  }
  await inLanes(proposed, remove);
}
