import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../../src/ledger/app-version.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { GovernedObject, type Content, type How } from './governed-object.ts';
import { DEPLOYED, SPEC } from './results.ts';

/**
 * An adversary states any old object, chooses when he proposes and applies, borrows the name of an excluded user, and sends requests that are never
 * stored. The committee approves everything. The model knows only what the object really was, and what each review showed.
 */
const HOUR_MS = 3_600_000;
/** Until observers have reported a request that was not stored. */
const GRACE_MS = 140_000;
const FIELDS = ['image', 'team', 'privileged'] as const;

type Maybe = Content | null;
const isSame = (one: Maybe, other: Maybe): boolean =>
  one === null || other === null ? one === other : FIELDS.every((field) => one[field] === other[field]);
const changedFields = (from: Content, to: Content): readonly (typeof FIELDS)[number][] =>
  FIELDS.filter((field) => from[field] !== to[field]);
const differenceOf = (from: Content, to: Content): Partial<Content> =>
  Object.fromEntries(changedFields(from, to).map((field) => [field, to[field]]));
const shown = (from: Maybe, to: Maybe): string | undefined =>
  from === null || to === null
    ? undefined
    : changedFields(from, to)
        .map((field) => `${field}: ${from[field]} -> ${to[field]}`)
        .join();

interface Approval {
  readonly id: number;
  readonly old: Maybe;
  readonly wanted: Content;
  readonly uid: string;
  readonly approvedMs: number;
  /** What the object really was since the last vote before the proposal, and what that vote approved. */
  readonly real: Maybe[];
  /** The number of votes that had taken effect when it was proposed. */
  readonly era: number;
}

class Model {
  readonly approvals: Approval[] = [];
  era = 0;
  /** Since the last vote. */
  states: Maybe[] = [null];
  lasting: Content | undefined;
  /** Until `backMs`, a rollback may bring back these objects, or their fields. */
  back: Content[] = [];
  backMs = 0;
  /** Approved results that were admitted and not stored. Until observers report that, they count as an old object, and as the previous release. */
  unreported: Content[] = [];
  /** Results that a vote has approved at some time. */
  readonly approved: Content[] = [];
  /** With the three rights, a rollback leads to the reviewed old object, and to nothing else. */
  readonly #hasRights: boolean;
  #used: Pick<Approval, 'old' | 'wanted'> | undefined;

  constructor(appVersion: number) {
    this.#hasRights = appVersion >= SINCE_VERSION.rights;
  }

  approve(id: number, old: Maybe, wanted: Content, uid: string, nowMs: number): void {
    const real =
      old === null
        ? this.states.slice(-1)
        : [...this.states, ...this.unreported, ...(this.lasting ? [this.lasting] : [])];
    this.approvals.push({ id, old, wanted, uid, approvedMs: nowMs, real, era: this.era });
  }

  /** Whether its voters saw this change: the same result or the same difference, from an object that was really there. */
  covers(
    { old, wanted, real, era, approvedMs, ...seen }: Approval,
    from: Maybe,
    to: Content,
    uid: string,
    nowMs: number,
  ): boolean {
    const isAsShown =
      isSame(to, wanted) ||
      (seen.uid === uid && shown(from, to) !== undefined && shown(from, to) === shown(old, wanted));
    return (
      era === this.era && nowMs <= approvedMs + HOUR_MS + GRACE_MS && isAsShown && real.some((one) => isSame(one, old))
    );
  }

  /** Whether it only brings back what is approved. */
  restores(from: Maybe, to: Content, nowMs: number): boolean {
    if (this.lasting === undefined) return false;
    if (nowMs > this.backMs) return isSame(to, this.lasting);
    const valid = [this.lasting, ...this.back];
    if (from === null) return valid.some((one) => isSame(one, to));
    return changedFields(from, to).every((field) => valid.some((one) => one[field] === to[field]));
  }

  use({ old, wanted }: Approval, from: Maybe, nowMs: number): void {
    const wasRunning = (one: Content): boolean => from !== null && FIELDS.some((field) => from[field] === one[field]);
    const isAgain = this.lasting !== undefined && isSame(wanted, this.lasting);
    const kept = isAgain && nowMs <= this.backMs ? this.back : this.back.filter(wasRunning);
    const earlier = [...(this.lasting ? [this.lasting] : []), ...kept, ...this.unreported];
    this.back = this.#hasRights ? [old].filter((one) => one !== null) : earlier;
    this.backMs = nowMs + HOUR_MS;
    // A vote on the same object voids no other one.
    if (!isAgain) [this.era, this.states] = [this.era + 1, []];
    this.lasting = wanted;
    this.#used = { old, wanted };
    this.approved.push(wanted);
  }

  /** With grants, the side of a rollback that was stored last is the lasting one. */
  turn(to: number | null, isBack: boolean): void {
    if (this.#hasRights) {
      const sides = [this.#used?.wanted, this.#used?.old ?? undefined];
      const [lasting, other] = isBack ? sides.toReversed() : sides;
      [this.lasting, this.back] = [lasting, other ? [other] : []];
      return;
    }
    if (this.lasting) this.back.push(this.lasting);
    this.lasting = this.approvals.find(({ id }) => id === to)?.wanted;
  }

  store(content: Maybe): void {
    this.states.push(content);
    for (const { real, era } of this.approvals) if (era === this.era) real.push(content);
  }
}

const content: fc.Arbitrary<Content> = fc.record({
  image: fc.constantFrom('v1', 'v2', 'v3', 'v4'),
  team: fc.constantFrom(undefined, 'shop'),
  privileged: fc.constantFrom(undefined, undefined, 'yes'),
});
const edit: fc.Arbitrary<Partial<Content>> = fc.oneof(
  fc.record({ image: fc.constantFrom('v1', 'v2', 'v3', 'v4') }),
  fc.record({ team: fc.constantFrom(undefined, 'shop', 'pay') }),
  fc.record({ privileged: fc.constantFrom(undefined, 'yes') }),
);
/** Counted from the newest one. */
const recent = fc.constantFrom(0, 0, 0, 1, 1, 2);
const sending = {
  isStored: fc.constantFrom(true, true, false),
  isCreate: fc.constantFrom(false, false, false, true),
  times: fc.constantFrom(1, 1, 1, 9),
};
const kind = <K extends string, T extends object>(
  name: K,
  fields: { [F in keyof T]: fc.Arbitrary<T[F]> },
  weight = 2,
) => ({
  weight,
  arbitrary: fc.record(fields).map((values) => ({ ...values, do: name })),
});
const step = fc.oneof(
  kind('release', { edit }, 3),
  kind('lie', { old: fc.oneof(recent, recent, content, fc.constant(null)), edit, ...sending }, 3),
  kind('use', { approval: recent, by: fc.constantFrom('result', 'difference', 'reverse'), ...sending }, 3),
  kind('return', { to: recent, ...sending }, 3),
  kind('free', { edit: fc.option(edit, { freq: 6 }), isStored: sending.isStored }),
  kind('pass', { ms: fc.constantFrom(70_000, HOUR_MS / 2, 2 * HOUR_MS) }),
);
type Step = typeof step extends fc.Arbitrary<infer S> ? S : never;

class Run {
  readonly #web: GovernedObject;
  readonly #model: Model;
  /** Everything that the object was, or that a request asked for. */
  readonly #known: Content[] = [];
  #isAllReported = true;
  readonly #covered: Record<string, number>;

  constructor(appVersion: number, covered: Record<string, number>) {
    this.#web = new GovernedObject({ appVersion, spec: appVersion >= SINCE_VERSION.rights ? DEPLOYED : SPEC });
    this.#model = new Model(appVersion);
    this.#covered = covered;
  }

  apply(s: Step): void {
    const web = this.#web;
    const edited = (old: Maybe, fields: Partial<Content>): Content => ({ image: 'v1', ...old, ...fields });
    switch (s.do) {
      case 'release':
        return this.#release(edited(web.live, s.edit));
      case 'lie': {
        const old = typeof s.old === 'number' ? (this.#known.at(-2 - s.old) ?? null) : s.old;
        if (this.#propose(old, edited(old, s.edit))) this.#send(edited(old, s.edit), s);
        return;
      }
      case 'use': {
        const { old, wanted } = this.#model.approvals.at(-1 - s.approval) ?? {};
        if (wanted === undefined || old === undefined) return;
        if (s.by === 'result' || old === null) return this.#send(wanted, s);
        const fields = s.by === 'difference' ? differenceOf(old, wanted) : differenceOf(wanted, old);
        return this.#send(edited(web.live, fields), s);
      }
      case 'return':
        return this.#send(this.#model.approved.at(-2 + s.to) ?? edited(null, {}), s);
      case 'free':
        if (s.edit !== null || web.live !== null)
          this.#ask(s.edit && edited(web.live, s.edit), { ...s, user: 'admin' });
        return;
      case 'pass':
        web.pass(s.ms);
        this.#isAllReported = true;
        this.#model.unreported = [];
        // Then a tool may restore what is approved.
        if (web.live !== null) this.#ask({ ...web.live, team: 'drift' }, { user: 'admin' });
    }
  }

  /** The adversary could also send any earlier object now, or take the last differences back. */
  probe(): void {
    const [web, model] = [this.#web, this.#model];
    const { live, uid, chain } = web;
    const reversed = model.approvals
      .slice(-2)
      .flatMap(({ old, wanted }) => (old && live ? [{ ...live, ...differenceOf(wanted, old) }] : []));
    for (const wanted of [...model.approved.slice(-3), ...reversed]) {
      if (isSame(live, wanted) || chain.app.evaluate(web.change(live, wanted)).kind !== 'approved') continue;
      const isAllowed =
        model.approvals.some((one) => model.covers(one, live, wanted, uid, chain.nowMs)) ||
        model.restores(live, wanted, chain.nowMs);
      expect({ live, wanted, isAllowed }).toEqual({ live, wanted, isAllowed: true });
    }
  }

  /** An honest change needs one vote, whatever a controller writes to another field meanwhile. */
  #release(wanted: Content): void {
    const web = this.#web;
    const old = web.live;
    if (!this.#propose(old, wanted)) return;
    const isKept = old !== null && old.team === wanted.team;
    if (isKept) this.#ask({ ...old, team: old.team === 'ops' ? 'shop' : 'ops' }, { user: 'admin' });
    const mustPass = this.#isAllReported;
    const isAdmitted = this.#ask(isKept ? { ...wanted, team: web.live?.team } : wanted, {});
    if (mustPass) expect({ old, wanted, isAdmitted }).toEqual({ old, wanted, isAdmitted: true });
  }

  #propose(old: Maybe, wanted: Content): boolean {
    const web = this.#web;
    const id = isSame(old, wanted) ? undefined : web.propose(old, wanted);
    if (id === undefined) return false;
    this.#model.approve(web.approve(id), old, wanted, web.uid, web.chain.nowMs);
    return true;
  }

  #send(wanted: Content, { times, ...how }: How & { readonly times: number }): void {
    for (let i = 0; i < times; i += 1) if (!this.#ask(wanted, how)) return;
  }

  #ask(wanted: Maybe, how: How): boolean {
    const [web, model] = [this.#web, this.#model];
    const { live: from, uid } = web;
    if (isSame(from, wanted)) return false;
    const { isAdmitted, proposal, grant } = web.request(wanted, how);
    if (wanted !== null) this.#known.push(wanted);
    if (!isAdmitted) return this.#count('refused', false);
    if (web.live !== wanted) {
      this.#isAllReported = false;
      model.unreported.push(...model.approvals.filter(({ id }) => id === proposal).map((one) => one.wanted));
      return this.#count('not stored', true);
    }
    if (how.user !== 'admin' && wanted !== null) {
      const { nowMs } = web.chain;
      const approval = model.approvals.find(
        (one) => one.id === proposal && model.covers(one, from, wanted, uid, nowMs),
      );
      const isAllowed = approval !== undefined || model.restores(from, wanted, nowMs);
      expect({ from, wanted, proposal, isAllowed }).toEqual({ from, wanted, proposal, isAllowed: true });
      if (approval === undefined) this.#count('restored', true);
      else if (!isSame(wanted, approval.wanted)) this.#count('by difference', true);
      if (approval !== undefined) model.use(approval, from, nowMs);
      else if (grant?.name === 'restore' || grant?.name === 'reapply') model.turn(proposal, grant.name === 'restore');
      if (grant?.name === 'reapply') model.backMs = nowMs + HOUR_MS;
    }
    model.store(wanted);
    return true;
  }

  #count(what: string, outcome: boolean): boolean {
    this.#covered[what] = (this.#covered[what] ?? 0) + 1;
    return outcome;
  }
}

test.each([7, 9, APP_VERSION_NEWEST])(
  'P1 no approval admits more than its review showed, whatever its proposer states, and whenever it is applied: rules %i',
  async (appVersion) => {
    const covered: Record<string, number> = {};
    await fc.assert(
      fc.property(fc.array(step, { minLength: 12, maxLength: 24, size: 'max' }), (steps) => {
        const run = new Run(appVersion, covered);
        for (const s of steps) {
          run.apply(s);
          run.probe();
        }
      }),
      {
        numRuns: Number(process.env['RESULTS_RUNS'] ?? 40),
        seed: Number(process.env['RESULTS_SEED'] ?? 7),
        endOnFailure: process.env['RESULTS_RUNS'] === undefined,
      },
    );
    // Without these, the property would prove nothing.
    expect(Object.keys(covered).toSorted()).toEqual(['by difference', 'not stored', 'refused', 'restored']);
  },
  600_000,
);
