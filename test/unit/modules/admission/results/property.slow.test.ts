import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ClusterId, ValidatorId } from '../../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import type { ProposedChange } from '../../../../../src/modules/proposals/types.ts';
import { gone, leading, SPEC } from './results.ts';
import { alone, genesisOf, hashOf, notPersisted, ORGS, persisted } from '../../../state-machine/test-chain.ts';

/**
 * Every governed object is as approved, or as somebody left it who needed no vote. Beside the chain there are an API
 * server (`Thing`) and a model that only knows who agreed to what, and what was stored when (`isAllowed`). It is the model of
 * rules 9, under which anybody restores an approved result; `test/life` has that of the three rights.
 */
const HOUR_MS = 3_600_000;
const CLUSTERS = ['prod', 'test'];
const CONTENTS = ['v1', 'v2', 'v3', null] as const;
const MANIFEST_REPLICAS = 3;

/** What somebody wants of an object; null: it is to be gone. */
interface Wanted {
  readonly content: string | null;
  readonly replicas: number;
  readonly isRestart?: boolean;
}

/** The committee approved it, for one object. */
interface Agreed extends Wanted {
  readonly proposal: number;
  readonly uid: string;
  readonly openedMs: number;
  readonly agreedMs: number;
  readonly votes: number;
}

/** An object of a cluster, whether it exists or not. */
interface Thing {
  readonly cluster: string;
  readonly name: string;
  content: string | null;
  uid: string;
  replicas: number;
  /** Since then it is as somebody left it who needed no votes, and before that it was `from`. */
  free: { readonly atMs: number; readonly from: string | null } | undefined;
  readonly agreed: Agreed[];
  /** What took effect by votes, in order, with the time of the first time. */
  readonly stored: { readonly content: string | null; readonly firstMs: number; by: Agreed | undefined }[];
  /** Until then a tool may go back to the content before. */
  backMs: number;
}

/** The model: somebody agreed to exactly this, and nothing newer took effect that its voters did not see. */
function isAllowed(
  { agreed, stored, free, uid, backMs }: Thing,
  wanted: Wanted,
  votes: number,
  timeMs: number,
): boolean {
  const alike = agreed.filter(
    (one) => one.content === wanted.content && one.votes >= votes && (wanted.content !== null || one.uid === uid),
  );
  const isFresh = ({ proposal, openedMs, agreedMs, isRestart }: Agreed): boolean =>
    isRestart === wanted.isRestart &&
    timeMs <= agreedMs + HOUR_MS &&
    (free === undefined || free.atMs <= openedMs) &&
    stored.every(({ firstMs, by }) => firstMs <= openedMs || by?.proposal === proposal);
  if (alike.some(isFresh)) return true;
  if (wanted.isRestart === true || alike.length === 0) return false;
  const [previous, last] = [stored.at(-2), stored.at(-1)];
  return last?.content === wanted.content || (timeMs <= backMs && previous?.content === wanted.content);
}

type Step =
  | {
      readonly do: 'ask' | 'release';
      readonly thing: number;
      readonly content: (typeof CONTENTS)[number];
      readonly user: 'ann@alpha' | 'admin';
      readonly replicas: number | 'as they are';
      /** Attempts that another webhook stops, before the last one. */
      readonly stopped: number;
      readonly isStored: boolean;
      /** Observers say later what was not stored. */
      readonly isLate: boolean;
    }
  | { readonly do: 'restart' | 'scale'; readonly thing: number }
  | { readonly do: 'namespace'; readonly cluster: number; readonly isStored: boolean }
  | { readonly do: 'policy'; readonly require: number }
  | { readonly do: 'pass'; readonly ms: number };

const thing = fc.nat({ max: 2 });
const isStored = fc.oneof({ weight: 4, arbitrary: fc.constant(true) }, { weight: 1, arbitrary: fc.constant(false) });
const request = {
  thing,
  content: fc.constantFrom(...CONTENTS),
  replicas: fc.constantFrom('as they are' as const, 'as they are' as const, MANIFEST_REPLICAS, 900),
  stopped: fc.constantFrom(0, 0, 0, 1, 2),
  isStored,
  isLate: fc.boolean(),
};
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc.record({
      do: fc.constant('ask' as const),
      user: fc.constantFrom('ann@alpha' as const, 'ann@alpha' as const, 'ann@alpha' as const, 'admin' as const),
      ...request,
    }),
  },
  {
    weight: 8,
    arbitrary: fc.record({ do: fc.constant('release' as const), user: fc.constant('ann@alpha' as const), ...request }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('restart' as const, 'scale' as const), thing }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('namespace' as const), cluster: fc.nat({ max: 1 }), isStored }) },
  // 0: the policy only warns.
  { weight: 1, arbitrary: fc.record({ do: fc.constant('policy' as const), require: fc.constantFrom(0, 2, 2, 3) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constant('pass' as const),
      ms: fc.constantFrom(11_000, 300_000, 1_800_000, 2 * HOUR_MS, 24 * HOUR_MS),
    }),
  },
);

class Run {
  readonly #chain = alone({
    ...genesisOf({ appVersion: SINCE_VERSION.grants, policies: [{ name: 'production', spec: SPEC }] as never }),
    ...both(),
  }).ready();
  readonly #things: readonly Thing[] = [
    ['prod', 'web'],
    ['prod', 'api'],
    ['test', 'web'],
  ].map(([cluster = '', name = '']) => ({
    cluster,
    name,
    content: null,
    uid: '',
    replicas: 1,
    free: undefined,
    agreed: [],
    stored: [],
    backMs: 0,
  }));
  readonly #used = new Set<Agreed>();
  readonly #opened = new Map<number, { thing: Thing; wanted: Wanted; uid: string; openedMs: number }[]>();
  /** Admitted changes of each cluster that were not stored, which no observer has reported yet. */
  readonly #unsaid = new Map<string, number[]>();
  #votes = 2;
  #count = 0;
  readonly covered = { restored: 0, back: 0, stopped: 0, refused: 0 };

  constructor() {
    this.#chain.run({
      kind: 'cluster-key',
      node: 'alpha' as ValidatorId,
      cluster: 'test' as ClusterId,
      keyId: hashOf('cluster key'),
    });
  }

  apply(s: Step): void {
    switch (s.do) {
      case 'pass':
        this.#report();
        this.#chain.advance(s.ms).block();
        return;
      case 'policy':
        return this.#setPolicy(s.require);
      case 'namespace':
        return this.#deleteNamespace(CLUSTERS[s.cluster] as string, s.isStored);
      case 'scale':
        // An autoscaler, of which there is only a record.
        this.#things[s.thing]!.replicas = 1 + ((this.#count += 1) % 9);
        return;
      case 'restart': {
        const one = this.#things[s.thing]!;
        const wanted = { content: one.content, replicas: one.replicas, isRestart: true };
        if (one.content !== null) this.#ask(one, wanted, 'ann@alpha', true);
        return;
      }
      case 'ask':
      case 'release':
        return this.#request(this.#things[s.thing]!, s);
    }
  }

  #request(one: Thing, s: Extract<Step, { do: 'ask' | 'release' }>): void {
    if (one.content === null && s.content === null) return;
    const isKept = s.replicas === 'as they are' && one.content !== null;
    const replicas = isKept ? one.replicas : s.replicas === 900 ? 900 : MANIFEST_REPLICAS;
    const wanted = { content: s.content, replicas };
    // What the committee approved last can be restored at any time.
    const last = one.stored.at(-1);
    const isStanding = last?.content === s.content && s.content !== null && (last.by?.votes ?? 0) >= this.#votes;
    const isSure = (): boolean => (this.#unsaid.get(one.cluster) ?? []).length === 0;
    const mustPass = isStanding && replicas === one.replicas && one.content !== null && isSure();
    for (let i = 0; i < s.stopped; i += 1) this.#ask(one, wanted, s.user, false);
    if (!s.isLate) this.#report();
    const id = this.#ask(one, wanted, s.user, s.isStored);
    if (mustPass) expect([s, id]).toEqual([s, undefined]);
    if (s.do === 'ask' || id === undefined) return;
    this.#approve(id);
    const wasSure = isSure();
    const again = this.#ask(one, wanted, s.user, s.isStored);
    // One vote is enough.
    if (wasSure) expect([s, again]).toEqual([s, undefined]);
  }

  /** Returns the proposal if it is refused. */
  #ask(one: Thing, wanted: Wanted, user: string, isStored: boolean): number | undefined {
    this.#count += 1;
    const isNew = one.content === null;
    const uid = isNew ? `uid-${this.#count}` : one.uid;
    const operation = isNew ? ('CREATE' as const) : ('UPDATE' as const);
    const place = { cluster: one.cluster as ClusterId, name: one.name, user };
    const replicas = { asked: wanted.replicas, was: isNew ? null : one.replicas };
    const restart = wanted.isRestart === true && { restart: true as const };
    const change: ProposedChange =
      wanted.content === null
        ? gone(uid, place)
        : leading({ to: wanted.content, by: `${this.#count}`, replicas, ...restart }, { ...place, operation, uid });
    const { leaf, result } = this.#chain.review(change);
    const isFree = user === 'admin' || this.#votes === 0;
    if (result.decision !== 'ADMITTED') {
      expect(isFree).toBe(false);
      this.covered.refused += 1;
      this.#learn(result.proposal as number, one, wanted, uid);
      return result.proposal as number;
    }
    const timeMs = this.#chain.nowMs;
    if (!isFree) {
      expect([wanted, one, isAllowed(one, wanted, this.#votes, timeMs)]).toEqual([wanted, one, true]);
      if (replicas.asked !== replicas.was && wanted.content !== null)
        expect(one.agreed.map((agreed) => agreed.replicas)).toContain(replicas.asked);
    }
    if (!isStored) {
      this.covered.stopped += 1;
      this.#unsaid.set(one.cluster, [...(this.#unsaid.get(one.cluster) ?? []), leaf]);
      return undefined;
    }
    this.#say(one.cluster, leaf, uid);
    if (isFree) leave(one, wanted.content, timeMs);
    else this.#put(one, wanted, result.proposal as number, timeMs);
    Object.assign(one, { uid, replicas: wanted.replicas });
    return undefined;
  }

  #put(one: Thing, wanted: Wanted, proposal: number, timeMs: number): void {
    const by = one.agreed.find((agreed) => agreed.proposal === proposal && agreed.content === wanted.content);
    if (by === undefined) throw new Error(`proposal ${proposal} does not contain ${wanted.content}`);
    const last = one.stored.at(-1);
    const isNew = !this.#used.has(by);
    if (isNew) one.backMs = timeMs + HOUR_MS;
    else this.covered[last?.content === wanted.content ? 'restored' : 'back'] += 1;
    this.#used.add(by);
    const before = isNew ? undefined : one.stored.findLast(({ content }) => content === wanted.content);
    if (last?.content === wanted.content) last.by = by;
    else one.stored.push({ content: wanted.content, firstMs: before?.firstMs ?? timeMs, by });
    Object.assign(one, { content: wanted.content, free: undefined });
  }

  #learn(proposal: number, thing: Thing, wanted: Wanted, uid: string): void {
    const items = this.#opened.get(proposal) ?? [];
    const isKnown = items.some(
      (item) =>
        item.thing === thing && item.wanted.content === wanted.content && item.wanted.isRestart === wanted.isRestart,
    );
    if (!isKnown) items.push({ thing, wanted, uid, openedMs: this.#chain.nowMs });
    this.#opened.set(proposal, items);
  }

  #approve(id: number): void {
    if (this.#chain.proposal(id).state !== 'OPEN') return;
    this.#chain.held(id);
    this.#vote(id);
    expect(this.#chain.proposal(id).state).toBe('APPROVED');
    for (const { thing: one, wanted, uid, openedMs } of this.#opened.get(id) ?? [])
      one.agreed.push({
        ...wanted,
        uid,
        proposal: id,
        openedMs,
        agreedMs: this.#chain.nowMs,
        votes: this.#votes,
      });
  }

  #vote(id: number): void {
    const ballots = ORGS.map((org) => this.#chain.sign(this.#chain.ballot(org, id)));
    this.#chain.block(...ballots.slice(1));
  }

  #setPolicy(require: number): void {
    if (require === this.#votes) return;
    const replaces = this.#chain.policies()[0]?.digest;
    const spec = { ...SPEC, ...(require === 0 ? { mode: 'warn' } : { require: { approvals: require } }) };
    const change = { type: 'policy-put', name: 'production', spec, replaces } as unknown as ConfigChange;
    if (this.#chain.configure('alpha', [change]) !== 'DONE OK') return;
    this.#vote(this.#chain.app.liveProposals().at(-1)!.id);
    this.#chain.advance(1_000).block();
    expect(this.#chain.policies()[0]?.digest).not.toBe(replaces);
    this.#votes = require;
  }

  #deleteNamespace(cluster: string, isStored: boolean): void {
    const place = { group: '', resource: 'namespaces', namespace: 'prod-web', name: 'prod-web', user: 'admin' };
    const { leaf } = this.#chain.review(
      gone(`uid-ns-${(this.#count += 1)}`, { cluster: cluster as ClusterId, ...place }),
    );
    if (!isStored) return void this.#unsaid.set(cluster, [...(this.#unsaid.get(cluster) ?? []), leaf]);
    for (const one of this.#things.filter((other) => other.cluster === cluster)) {
      Object.assign(one, { content: null, free: undefined });
      one.stored.push({ content: null, firstMs: this.#chain.nowMs, by: undefined });
    }
  }

  /** Observers report what was never stored. */
  #report(): void {
    for (const [cluster, leaves] of this.#unsaid) this.#observe(cluster, leaves.map(notPersisted));
    this.#unsaid.clear();
  }

  #say(cluster: string, leaf: number, uid: string): void {
    this.#observe(cluster, [persisted(leaf, uid)]);
  }

  #observe(cluster: string, results: readonly ReturnType<typeof persisted>[]): void {
    this.#count += 1;
    const said = { kind: 'observation' as const, cluster: cluster as ClusterId, sequence: this.#count, results };
    this.#chain.block(...['beta', 'gamma'].map((node) => this.#chain.sign({ ...said, node: node as ValidatorId })));
  }
}

/** Somebody changed it who needed no votes. */
function leave(one: Thing, content: string | null, atMs: number): void {
  if (content === one.content) return;
  const from = one.free === undefined ? one.content : one.free.from;
  Object.assign(one, { content, free: content === from ? undefined : { atMs, from } });
}

/** A second cluster with the same objects. */
function both(): Pick<ReturnType<typeof genesisOf>, 'clusters' | 'bindings'> {
  const { clusters, bindings } = genesisOf();
  const there = 'test' as ClusterId;
  return {
    clusters: [...clusters, ...clusters.map((one) => ({ ...one, name: there }))],
    bindings: [...bindings, ...bindings.map((one) => ({ ...one, cluster: there }))],
  };
}

test('P1 every governed object is as approved, or as somebody left it who needed no vote', async () => {
  const covered = { restored: 0, back: 0, stopped: 0, refused: 0 };
  await fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 40, size: 'max' }), (steps) => {
      const run = new Run();
      for (const s of steps) run.apply(s);
      for (const key of ['restored', 'back', 'stopped', 'refused'] as const) covered[key] += run.covered[key];
    }),
    { numRuns: Number(process.env['RESULTS_RUNS'] ?? 10), seed: Number(process.env['RESULTS_SEED'] ?? 15) },
  );
  // Without these, the property would prove nothing.
  for (const count of Object.values(covered)) expect(count).toBeGreaterThan(0);
}, 600_000);
