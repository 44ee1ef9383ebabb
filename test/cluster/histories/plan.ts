import { isObservedOnly } from '../../../src/change/index.ts';
import { Prng } from '../../sim/world/prng.ts';
import type { Act } from './acts/actor.ts';
import { BYPASSES } from './acts/bypasses.ts';
import { OPERATIONS } from './acts/operations.ts';
import { PROPOSED } from './acts/proposed.ts';
import { WRITES } from './acts/writes.ts';
import { BUILT_IN_KINDS, customKind, isCustom, type Kind } from './kinds/catalogue.ts';
import { AUTHOR, EXEMPT_USER, type Subject } from './run.ts';

export interface Step {
  readonly subject: Subject;
  readonly act: Act;
  readonly seed: number;
  readonly user: string;
}

/** The steps of one object keep their order; different objects run concurrently. */
export interface Phase {
  readonly isGoverned: boolean;
  /** An observer restarts during the steps; the gate is uninstalled and installed before them. */
  readonly event: 'none' | 'restart' | 'reinstall';
  readonly seed: number;
  readonly steps: readonly Step[];
  /** For `verify`, after the steps. */
  readonly verified: readonly Subject[];
}

/** The life of one namespace, and of cluster-scoped objects that have its name in theirs. */
export interface Round {
  readonly namespace: string;
  readonly subjects: readonly Subject[];
  readonly phases: readonly Phase[];
}

/** An IPAddress has its address as its name. This range is for documentation (RFC 3849). */
export const IP_PREFIX = '2001:db8::';

const ROUND_ACTS_MAX = 2_000;
const PHASE_ACTS = 400;
const VOTED_SHARE = 0.02;
/** `verify` starts kubectl several times, and costs as much as ten acts. */
const VERIFIED_SHARE = 0.02;
const BYPASS_SHARE = 0.02;
/** Kinds with many defaults and controllers get this many objects; the others get one. */
const COPIES: Readonly<Record<string, number>> = { Deployment: 4, Service: 4, StatefulSet: 2, Pod: 2 };

/** A history of this many honest acts, with bypasses among them. It depends on nothing but the arguments. */
export function planHistory(seed: number, acts: number, selected?: readonly string[]): readonly Round[] {
  const random = new Prng(seed);
  return shares(acts, Math.ceil(acts / ROUND_ACTS_MAX)).map((count, i) => planRound(random.fork(), i, count, selected));
}

function shares(total: number, length: number): readonly number[] {
  return Array.from({ length }, (_, i) => Math.floor((total + i) / length));
}

function planRound(random: Prng, index: number, acts: number, selected?: readonly string[]): Round {
  const namespace = `r${index}`;
  const custom = [true, true, false].map((namespaced, i) => customKind(`${namespace}-group${i}.example`, namespaced));
  const all = [...custom, ...BUILT_IN_KINDS];
  const kinds = selected?.flatMap((name) => all.find(({ kind }) => kind === name) ?? []) ?? all;
  const subjects: Subject[] = [];
  const add = (kind: Kind): Subject => {
    const subject = { kind, namespace, name: nameOf(kind, namespace, subjects), seed: random.u32() };
    subjects.push(subject);
    return subject;
  };
  const honest = kinds.flatMap((kind) =>
    Array.from({ length: selected ? 1 : (COPIES[kind.kind] ?? 1) }, () => add(kind)),
  );
  // Each act on admission configuration needs a proposal and votes.
  const frequent = honest
    .filter(({ kind }) => !isObservedOnly(kind.group))
    .flatMap((subject) => Array<Subject>(isCustom(subject.kind) && !selected ? 4 : 1).fill(subject));
  const bypassable = kinds.filter(({ kind }) => !['Event', 'Lease'].includes(kind));

  let turn = random.below(honest.length);
  const counts = shares(acts, Math.max(3, Math.round(acts / PHASE_ACTS)));
  const phases = counts.map((count, i): Phase => {
    const isLast = i === counts.length - 1;
    const isGoverned = i === 1 || isLast || (i > 0 && random.chance(0.6));
    const steps = i < 2 ? honest.map((subject) => honestStep(random, subject)) : [];
    const bypasses = i === 1 ? [...BYPASSES] : [];
    while (isGoverned && bypasses.length < count * BYPASS_SHARE) bypasses.push(random.pick(BYPASSES));
    for (const act of bypasses) {
      const subject = add(random.pick(bypassable.filter((kind) => act.isFor?.(kind) ?? true)));
      const pair = [honestStep(random, subject), { subject, act, seed: random.u32(), user: EXEMPT_USER }];
      steps.splice(random.below(steps.length + 1), 0, ...pair);
    }
    while (steps.length < count + bypasses.length) steps.push(honestStep(random, random.pick(frequent)));
    const event = isLast ? 'reinstall' : i === 1 || (i > 0 && random.chance(0.5)) ? 'restart' : 'none';
    // All kinds take turns. Those with the most defaults are also verified at the end.
    const verified = new Set(isLast ? honest.filter(({ kind }) => isCustom(kind) || kind.kind in COPIES) : []);
    for (let n = 0; n < count * VERIFIED_SHARE; n += 1) verified.add(honest[turn++ % honest.length] as Subject);
    return { isGoverned, event, seed: random.u32(), steps, verified: [...verified] };
  });
  return { namespace, subjects, phases };
}

function honestStep(random: Prng, subject: Subject): Step {
  const acts = isObservedOnly(subject.kind.group) ? PROPOSED : [...WRITES, ...OPERATIONS];
  const lots = acts
    .filter(({ isFor }) => isFor?.(subject.kind) ?? true)
    .flatMap((act) => Array<Act>(act.weight).fill(act));
  return {
    subject,
    act: random.pick(lots),
    seed: random.u32(),
    user: random.chance(VOTED_SHARE) ? AUTHOR : EXEMPT_USER,
  };
}

function nameOf({ kind }: Kind, namespace: string, earlier: readonly Subject[]): string {
  const number = earlier.filter((other) => other.kind.kind === kind).length.toString(36);
  const name = `${namespace}-${kind.toLowerCase()}-${number}`;
  if (kind === 'IPAddress') return `${IP_PREFIX}${Number(namespace.slice(1)) + 1}:1${number}`;
  if (kind === 'APIService') return `v1.${name}.example`;
  return kind === 'CustomResourceDefinition' ? `orders.${name}.example` : name;
}
