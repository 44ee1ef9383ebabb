/** What happens in a company, as plain data that fast-check draws and shrinks. An act that is impossible at its time does nothing. */
import * as fc from 'fast-check';
import { isHook, type Name, type Setting, type User } from './company.ts';

/** Any edit of an absent object creates it. One that its kind lacks sets the content, or else the label. `version` sets both, as charts do. */
export interface Edit {
  readonly name: Name;
  readonly what: 'content' | 'version' | 'label' | 'replicas' | 'restart' | 'owner' | 'delete' | 'orphan';
  readonly value: number;
}

/** `author`: the applier of the approval, or else its user. */
export type Actor = User | 'author';

/** Who sends the requests of an approval. `only`: the position of the one change that is sent. */
export interface Sending {
  readonly by: Actor;
  readonly only?: number;
  /** The API server stores nothing. `insisting`: the sender tries again as soon as observers have reported that. */
  readonly unstored?: 'once' | 'insisting';
  /**
   * For a rollback, which otherwise patches what the review showed. `helm rollback` writes whole old manifests, and so does
   * applying the old file, for which it stands without Helm.
   */
  readonly command?: 'rollout undo' | 'helm rollback';
}

export interface Release {
  readonly act: 'release';
  readonly author: 'alice' | 'bob';
  readonly edits: readonly Edit[];
  readonly applier?: User;
  /** With `--not-after`, long after the policy's deadlines. */
  readonly isLong?: boolean;
  /** `hook`: true for the Job. */
  readonly helm?: { readonly hook: boolean | 'role' | 'key'; readonly test: boolean };
  /** It lists no grants. Of the fields above, only the hook counts then. */
  readonly isOfEarlierPlugin?: boolean;
  /** With `--pass-brake` for each brake that is planned, or only for the first. */
  readonly passes?: 'all' | 'first';
  readonly applied?: Sending;
  /** It fails at once. */
  readonly rolledBack?: Sending;
}

/** A vote edits the policy. From then on each author first tries the reasons in `tries`. */
export interface RequiredReason {
  readonly act: 'require reason';
  /** Absent: no reason is required any more. */
  readonly pattern?: string;
  readonly tries: readonly string[];
}

/** `approval` counts back from the newest one. */
export type Act =
  | Release
  | RequiredReason
  /** A refused request opens the proposal. Replicas change through `scale`. */
  | { readonly act: 'ask'; readonly user: User; readonly edit: Edit; readonly applied?: Sending }
  | ({ readonly act: 'apply' | 'roll back' | 'go forward'; readonly approval: number } & Sending)
  | { readonly act: 'reject' | 'withdraw'; readonly approval: number }
  | { readonly act: 'helm test'; readonly by: Actor }
  /** A deployer writes what was approved last, as a self-healing tool does. */
  | { readonly act: 'heal'; readonly name: Name; readonly by: Actor }
  | { readonly act: 'exempt write'; readonly name: Name; readonly what: 'injected' | 'content' | 'delete' }
  | { readonly act: 'autoscale'; readonly name: Name; readonly value: number }
  | { readonly act: 'access'; readonly name: Name; readonly what: 'restart' | 'replicas'; readonly value: number }
  | {
      readonly act: 'break-glass' | 'outage' | 'bypass';
      readonly name: Name;
      readonly what: 'content' | 'label';
      readonly isRatified: boolean;
    }
  /** Carol opens break-glass for `uses` changes in the namespace, and widens or extends it whenever she is refused. */
  | {
      readonly act: 'night';
      readonly edits: readonly Edit[];
      readonly uses: number;
      /** After her first edit, colleagues approve these, and Alice applies them. */
      readonly meanwhile?: readonly Edit[];
      readonly isRatified: boolean;
    }
  | { readonly act: 'ratify' | 'leave' }
  /** A vote plans a brake for the namespace, or for another one. */
  | {
      readonly act: 'plan brake';
      readonly starts: 'now' | 'soon';
      readonly isLong: boolean;
      readonly isElsewhere?: true;
      /** It has three periods, where the rules allow that. */
      readonly recurs?: true;
    }
  /** A vote ends or cancels the oldest one, or skips its next period if it recurs. */
  | { readonly act: 'end brake'; readonly skips?: true }
  /** The policy ends or only warns, Mallory edits, and the namespace is governed again. */
  | { readonly act: 'ungovern'; readonly edits: readonly Edit[]; readonly how?: 'warn' }
  | { readonly act: 'wait'; readonly for: 'reports' | 'most of a rollback period' | 'a deadline' | 'all deadlines' };

export interface Life {
  readonly setting?: Setting;
  /** They exist before the namespace is governed. */
  readonly founded: readonly Name[];
  readonly acts: readonly Act[];
}

/** A life has few objects, so that its acts meet. */
const SCENES: readonly (readonly Name[])[] = [
  ['web'],
  ['db'],
  ['web', 'settings'],
  ['agent', 'settings'],
  ['db', 'data'],
  ['db', 'settings'],
  ['password', 'token'],
  ['settings', 'migrate'],
  ['front', 'nightly'],
];

/** These need a custom kind, or hooks that stay. */
const MORE_SCENES: readonly (readonly Name[])[] = [['backup'], ['settings', 'role'], ['settings', 'key']];

export interface Reach {
  /** Nights need rules 10. */
  readonly hasNights?: boolean;
  /** Planned brakes need rules 11, and a world that offers them. */
  readonly hasBrakes?: boolean;
  /** Also settings, `--mode warn` and `MORE_SCENES`, for which a world must be prepared. */
  readonly isWide?: boolean;
  /** Required reasons need rules 11, and a world that has `reasons`. */
  readonly hasReasons?: boolean;
}

/** Shrinks towards the first. A repeated value is drawn more often. */
const among = <const T>(...values: readonly T[]): fc.Arbitrary<T> => fc.constantFrom(...values);
const sometimes = <T>(arbitrary: fc.Arbitrary<T>, oneIn: number): fc.Arbitrary<T | undefined> =>
  fc.oneof(
    { withCrossShrink: true },
    { arbitrary: fc.constant(undefined), weight: oneIn - 1 },
    { arbitrary, weight: 1 },
  );
const mostly = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.option(arbitrary, { nil: undefined, freq: 4 });

/** Without its undefined fields, so that a shrunk life is short to read and valid JSON. */
const record = <T>(model: { [K in keyof T]-?: fc.Arbitrary<T[K] | undefined> }): fc.Arbitrary<T> =>
  fc.record<object>(model).map((all) => JSON.parse(JSON.stringify(all)) as T);

function actsOn(
  names: readonly Name[],
  { hasNights = true, isWide = false, hasReasons = false, hasBrakes = false }: Reach,
): fc.Arbitrary<Act> {
  const name = among(...names.filter((one) => !isHook(one)));
  const hook = names.find((one) => one === 'role' || one === 'key');
  const value = among(2, 3, 1);
  const what = among(
    'content',
    'content',
    'version',
    'version',
    'label',
    'label',
    'replicas',
    'restart',
    'owner',
    'delete',
    'orphan',
  );
  const edit = record<Edit>({ name, what, value });
  // Only votes change a hook.
  const edits = fc.uniqueArray(record<Edit>({ name: among(...names), what, value }), {
    minLength: 1,
    maxLength: names.length,
    selector: (one) => one.name,
  });
  const by = among<Actor>('author', 'author', 'author', 'author', 'argo', 'argo', 'mallory', 'mallory', 'alice');
  const sending = { by, only: sometimes(among(0, 1), 4), unstored: sometimes(among('once', 'insisting'), 8) };
  const back = { ...sending, command: sometimes(among('rollout undo', 'rollout undo', 'helm rollback'), 2) };
  const blocking = record<Omit<Sending, 'command'>>({
    by: among('mallory'),
    only: sending.only,
    unstored: among('insisting'),
  });
  const applied = fc.oneof(
    { arbitrary: record<Omit<Sending, 'command'>>(sending), weight: 9 },
    { arbitrary: blocking, weight: 1 },
  );
  const approval = among(0, 0, 0, 1, 2);
  const weighted = (weight: number, model: Record<string, fc.Arbitrary<unknown>>) => ({
    weight,
    arbitrary: record<Record<string, unknown>>(model) as fc.Arbitrary<Act>,
  });
  const release = record<Omit<Release, 'passes'>>({
    act: among('release'),
    author: among('bob', 'bob', 'alice'),
    edits,
    applier: sometimes(among('pipeline', 'bob', 'argo'), 3),
    isLong: sometimes(among(true), 3),
    helm: sometimes(record({ hook: hook ? among(hook) : fc.boolean(), test: fc.boolean() }), hook ? 1 : 3),
    isOfEarlierPlugin: sometimes(among(true), 12),
    applied: mostly(applied),
    rolledBack: sometimes(record<Sending>(back), 4),
  });
  const routine = { act: among('release'), author: among('bob', 'alice'), applied: among({ by: 'author' }) };
  return fc.oneof(
    { weight: 12, arbitrary: release },
    // Few of the releases above are both applied and about the hook.
    weighted(hook ? 16 : 0, { ...routine, edits: fc.tuple(edit), helm: among({ hook, test: false }) }),
    weighted(hook ? 12 : 0, { ...routine, edits: fc.tuple(record<Edit>({ name: among(hook), what, value })) }),
    weighted(8, {
      act: among('ask'),
      user: among('mallory', 'bob', 'argo'),
      edit: record<Edit>({
        name,
        what: fc.oneof(what, among('restart', 'replicas'), among('restart', 'replicas')),
        value,
      }),
      applied: fc.option(applied, { nil: undefined, freq: 3 }),
    }),
    weighted(4, { act: among('apply', 'go forward'), approval, ...sending }),
    weighted(5, { act: among('roll back'), approval, ...back }),
    weighted(hook ? 12 : 0, {
      act: among('ask'),
      user: among('bob'),
      edit: record<Edit>({ name: among(hook), what, value }),
      applied,
    }),
    weighted(2, { act: among('reject', 'withdraw'), approval }),
    weighted(1, { act: among('helm test'), by }),
    weighted(2, { act: among('heal'), name, by: among('argo', 'alice', 'author') }),
    weighted(4, { act: among('exempt write'), name, what: among('injected', 'content', 'content', 'delete') }),
    weighted(names.includes('backup') ? 8 : 0, { act: among('exempt write'), name, what: among('delete') }),
    weighted(1, { act: among('autoscale'), name, value: among(5, 6) }),
    weighted(2, { act: among('access'), name, what: among('restart', 'replicas'), value: among(7, 8) }),
    weighted(5, {
      act: among('break-glass', 'outage', 'bypass'),
      name,
      what: among('content', 'content', 'label'),
      isRatified: fc.boolean(),
    }),
    weighted(hasNights ? 4 : 0, {
      act: among('night'),
      edits: fc.array(edit, { minLength: 1, maxLength: 5 }),
      uses: among(20, 1, 2),
      meanwhile: sometimes(edits, 2),
      isRatified: among(true, true, false),
    }),
    weighted(2, { act: among('ratify', 'leave') }),
    weighted(hasBrakes ? 5 : 0, {
      act: among('plan brake'),
      starts: among('now', 'now', 'soon'),
      isLong: fc.boolean(),
      isElsewhere: sometimes(among(true), 6),
      recurs: sometimes(among(true), 2),
    }),
    weighted(hasBrakes ? 2 : 0, { act: among('end brake'), skips: sometimes(among(true), 2) }),
    weighted(hasBrakes ? 5 : 0, {
      ...routine,
      edits,
      passes: among('all', 'all', 'first'),
      rolledBack: sometimes(record<Sending>(back), 3),
    }),
    weighted(2, {
      act: among('ungovern'),
      edits: fc.array(fc.oneof(edit, record<Edit>({ name, what: among('delete'), value })), { maxLength: 2 }),
      how: isWide ? sometimes(among('warn'), 2) : among(undefined),
    }),
    weighted(hasReasons ? 6 : 0, {
      act: among('require reason'),
      pattern: mostly(among('SHOP-[0-9]+', String.raw`^(SHOP|CHG)-\d{1,3}\b`)),
      tries: fc.subarray(['', 'soon', 'shop-7', 'see SHOP-12', 'CHG-1']),
    }),
    weighted(6, {
      act: among('wait'),
      for: among('reports', 'most of a rollback period', 'most of a rollback period', 'a deadline', 'all deadlines'),
    }),
  );
}

const settings = record<Setting>({
  isShared: sometimes(among(true), 2),
  namesBob: sometimes(among(true), 3),
  naming: sometimes(among('exclude', 'any company'), 2),
});

export const lives = (maxActs: number, reach: Reach = {}): fc.Arbitrary<Life> =>
  fc.oneof(
    ...[...SCENES, ...(reach.isWide ? MORE_SCENES : [])].map((names) => {
      const lasting = names.filter((name) => !isHook(name));
      return record<Life>({
        setting: reach.isWide ? mostly(settings) : among(undefined),
        founded: fc.oneof(fc.subarray(lasting), fc.constant(lasting)),
        acts: fc.array(actsOn(names, reach), { minLength: 1, maxLength: maxActs, size: 'max' }),
      });
    }),
  );
