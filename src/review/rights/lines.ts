import { isObservedOnly } from '../../change/index.ts';
import { objectNames } from '../../client/sentences/objects.ts';
import { timeOf } from '../../client/time-text.ts';
import { digestName } from '../../codec/change-digest.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { ACCOUNT_PREFIX, shortUser } from '../../governance/accounts.ts';
import type { Holder } from '../../modules/admission/holder.ts';
import { GRANTS, isCustom, MONTH_MS, type Right } from '../../modules/admission/grants/rules.ts';
import { GRANT_NAMES, isSessionGrant, type GrantList, type GrantName, type SessionGrant } from '../../types/grant.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { exactDuration } from '../../text/durations.ts';
import { joined, moment, plainText, say, type Text } from '../../text/sentence.ts';
import type { Granting, Held, HeldRights } from './held.ts';
import { namesOf } from './holders.ts';

const NAMED_MAX = 3;
/** No diff shows these deletions and connections, so each object is named. */
const ALWAYS_NAMED: readonly GrantName[] = ['remove', 'remove-data', 'attach', 'discard'];

const DEEDS: Readonly<Record<GrantName, (objects: string) => string>> = {
  apply: (objects) => `apply ${objects}`,
  recreate: (objects) => `recreate ${objects} after its deletion`,
  repeat: (objects) => `retry ${objects}`,
  keep: (objects) => `write the accepted state of ${objects} again`,
  rerun: (objects) => `delete and run ${objects} again`,
  clear: (objects) => `delete the hook ${objects}`,
  restore: (objects) => `roll back ${objects}`,
  remove: (objects) => `delete ${objects}`,
  'remove-data': (objects) => `delete, WITH ALL DATA in it, ${objects}`,
  reapply: (objects) => `reapply ${objects} after a rollback`,
  test: (objects) => `run and delete the test ${objects}`,
  'rollback-hook': (objects) => `run and delete ${objects}, even if nothing failed`,
  revert: (objects) => `apply the rollback step shown for ${objects}`,
  attach: (objects) => `attach to ${objects}, and so run any command with the identity and the mounts of that Pod`,
  discard: (objects) => `delete ${objects}`,
  'helm-storage': (release) => `write anything into ${release}, which affects the next Helm command`,
};

/** Holders who have no name. Those of `unchecked` are mentioned after the list. */
const UNNAMED: Partial<Record<Holder['why'], string>> = {
  anybody: 'anybody',
  'first-controller': 'a controller that applies it',
  'any-controller': 'any controller',
};

/** One grant, also in JSON: fields may be added, never removed. */
export interface GrantLine<Words = string> {
  readonly name: GrantName;
  readonly right: Right;
  /** All that it covers, also if the text only counts them. */
  readonly objects: readonly string[];
  readonly text: Words;
  /** The parts of the text. */
  readonly who: Words;
  readonly what: string;
  readonly when: Words;
}

/** `brief`: its holders for the three rows. */
export type RightLine = GrantLine<Text> & { readonly brief: Text; readonly isForAnybody: boolean };

export const momentOf = (ms: number): Text => moment(timeOf(ms));

/** One sentence of a row. Programs and tests rely on `kind`, which is the name of a grant or of a limit. The words may change. */
export interface Statement {
  readonly kind: string;
  readonly text: Text;
}

export const titlesOf = (held: readonly Held[]): readonly string[] => [
  ...new Set(held.map(({ change }) => changeTitle({ ...change.attributes, operation: '' }).trimStart())),
];

export const namedOrCounted = (titles: readonly string[]): string =>
  titles.length <= NAMED_MAX ? titles.join(', ') : `${titles.length} objects`;

const storageOf = ({ helm }: GrantList): readonly string[] =>
  helm === undefined ? [] : [`the Secrets of Helm release ${helm.namespace}/${helm.name}`];

/** A line for each grant that somebody holds. */
export function rightLines(proposal: Granting, rights: HeldRights): readonly RightLine[] {
  return GRANT_NAMES.flatMap((name) => {
    const covered = [...rights.changes, ...rights.followUps].filter(({ names }) => names.includes(name));
    const objects = name === 'helm-storage' ? storageOf(rights.list) : titlesOf(covered);
    const list = (isBrief: boolean): Text | undefined => holdersText(name, proposal, rights, covered, isBrief);
    const holders = objects.length === 0 ? undefined : list(false);
    if (objects.length === 0 || (holders === undefined && name !== 'apply')) return [];
    const { right, times } = GRANTS[name];
    const nobody = `nobody (${rights.isStopped ? 'the proposal was stopped' : `${rights.list.deployer} has left`})`;
    const [who, brief] = [holders ?? nobody, list(true) ?? nobody];
    const deed = (target: string): string =>
      DEEDS[name](target) + (times === undefined ? '' : times === 1 ? ' once' : ` (up to ${times} times)`);
    const isNamed = ALWAYS_NAMED.includes(name);
    const pods = isSessionGrant(name) ? covered.map((one) => podText(name, one)).join(', ') : undefined;
    const titles = pods ?? (isNamed ? objects.join(', ') : namedOrCounted(objects));
    const isListed = pods === undefined && covered.length > 0 && (isNamed || objects.length <= NAMED_MAX);
    const what = deed(isListed ? objectNames(covered.map(({ change }) => change.attributes)) : titles);
    const when = periodOf(name, proposal, rights);
    const isForAnybody = covered.some((held) => held.holders(name).some(({ why }) => why === 'anybody'));
    return [
      { name, right, objects, text: say`${who} may ${deed(titles)}, ${when}`, who, what, when, brief, isForAnybody },
    ];
  });
}

/** `pod shop/client`. The next run of `kubectl debug` draws other names, so only those that stay are shown. */
function podText(name: SessionGrant, { change: { attributes } }: Held): string {
  const pod = `pod ${attributes.namespace}/${digestName(attributes)}`;
  return name === 'attach' && attributes.subresource !== '' ? `the new debug container of ${pod}` : pod;
}

/** `isBrief`: with short names, and without those whom another row names or whose right ends within seconds. */
function holdersText(
  name: GrantName,
  proposal: Granting,
  rights: HeldRights,
  covered: readonly Held[],
  isBrief: boolean,
): Text | undefined {
  const objects = name === 'helm-storage' ? rights.changes.slice(0, 1) : covered;
  const mentions = objects.flatMap((held) => {
    const all = name === 'helm-storage' ? rights.storage : held.holders(name);
    const isRetry = !isBrief && (name === 'repeat' || name === 'rerun');
    const early = isRetry ? held.appliers.map((holder) => ({ holder, limit: 'until it is stored' })) : [];
    // Whoever may go forward after a rollback, or run a hook again, can write this state anyway.
    const isNamedAbove = !rights.isStopped && held.names.some((one) => one === 'reapply' || one === 'rerun');
    const isImplied = ({ period }: Holder): boolean =>
      isBrief && name === 'keep' && period === 'rollback' && isNamedAbove;
    const left = all.every(isImplied) ? all : all.filter((one) => !isImplied(one));
    const named = [...left.map((holder) => ({ holder, limit: limitOf(name, holder, proposal) })), ...early].flatMap(
      ({ holder, limit }) => labelsOf(holder, isBrief).map((label) => ({ held, holder, label, limit })),
    );
    // Of a user's reasons, the first lasts longest.
    return [...Map.groupBy(named, ({ label }) => label).values()].flatMap((same) =>
      same.slice(0, 1).map((one) => ({ ...one, token: same.every(({ holder }) => needsToken(holder, held)) })),
    );
  });
  const users = [...Map.groupBy(mentions, ({ label, limit }) => `${label} ${plainText(limit)}`).values()]
    .flatMap((same) => {
      const [first] = same;
      if (first === undefined) return [];
      const titles = namedOrCounted(titlesOf(same.map(({ held }) => held)));
      const remarks = joined([first.limit, same.length < objects.length ? `only for ${titles}` : ''], ', ');
      const user = first.label + (first.token ? ' with its own token' : '');
      const text: Text = remarks.parts.length === 0 ? user : say`${user} (${remarks})`;
      return { text, isUnnamed: first.holder.why in UNNAMED };
    })
    .toSorted((a, b) => Number(a.isUnnamed) - Number(b.isUnnamed))
    .map(({ text }) => text);
  if (name === 'clear') users.push('whoever may apply its next approval');
  const isUnchecked = covered.some((held) => held.holders(name).some(({ why }) => why === 'unchecked'));
  const unchecked = isUnchecked ? ' (for webhooks and admission policies: anybody)' : '';
  if (users.length === 0) return isUnchecked ? `nobody${unchecked}` : undefined;
  return joined([joined([joined(users.slice(0, -1), ', '), ...users.slice(-1)], ' or '), unchecked]);
}

export function labelsOf(holder: Holder, isBrief: boolean): readonly string[] {
  const unnamed = UNNAMED[holder.why];
  if (unnamed !== undefined) return [unnamed];
  return namesOf(holder).map((one) =>
    'group' in one ? `group ${one.group}` : isBrief ? shortUser(one.user) : one.user,
  );
}

/** The time of a holder, if it is shorter than that of the grant. */
function limitOf(name: GrantName, { why, period, untilMs }: Holder, proposal: Granting): Text {
  if (why === 'any-controller' && untilMs < Infinity) return say`until ${momentOf(untilMs)}`;
  return period === 'rollback' && GRANTS[name].right !== 'roll-back' ? `for ${rollbackTime(proposal)}` : '';
}

/** Whoever impersonates a ServiceAccount gets none of its rights, unless a policy says so. Worth saying if the proposal shows no token. */
const needsToken = ({ why, user = '', credential }: Holder, { change }: Held): boolean =>
  (why === 'proposer' || why === 'applier') &&
  credential === undefined &&
  user.startsWith(ACCOUNT_PREFIX) &&
  change.attributes.credential !== 'token';

export const rollbackTime = ({ executionMs, rollbackMs = executionMs }: Granting): string => exactDuration(rollbackMs);

const isOfCustomKind = ({ change: { attributes } }: Held): boolean =>
  isCustom(attributes) && !isObservedOnly(attributes.group);

/** How long the user of a proposal keeps Helm's Secrets after applying it. Undefined: until the next release. */
export function storageTime(proposal: Granting, { list, appVersion }: HeldRights): string | undefined {
  const { executionMs, rollbackMs = executionMs } = proposal;
  const hasDeadline = appVersion >= SINCE_VERSION.helmSecretDeadlines && list.applier === undefined;
  if (list.release) return hasDeadline ? 'until the rollback deadline' : undefined;
  return `for ${exactDuration(hasDeadline ? Math.min(executionMs, rollbackMs) : executionMs)}`;
}

/** When the changes may first be applied. */
export function windowOf({ executionMs }: Granting, { notBeforeMs, notAfterMs }: GrantList): Text {
  const from = notBeforeMs === undefined ? 'the approval' : momentOf(notBeforeMs);
  return notAfterMs === undefined
    ? say`within ${exactDuration(executionMs)} of ${from}`
    : say`from ${from} until ${momentOf(notAfterMs)}`;
}

function timeToFinish({ executionMs, rollbackMs = 0 }: Granting, { helm }: GrantList): string {
  if (helm === undefined) return '';
  const longestMs = Math.min(helm.finishMs, Math.max(executionMs, rollbackMs));
  return ` (a Helm command that begins in time gets up to ${exactDuration(longestMs)} to finish)`;
}

function periodOf(name: GrantName, proposal: Granting, rights: HeldRights): Text {
  const { list, changes } = rights;
  if (name === 'apply') return joined([windowOf(proposal, list), timeToFinish(proposal, list)]);
  if (name === 'recreate' || name === 'test' || name === 'discard')
    return `for ${exactDuration(MONTH_MS)} after applying`;
  if (name === 'helm-storage')
    return `while the changes may be applied, and then ${storageTime(proposal, rights) ?? 'until its next release'}`;
  switch (GRANTS[name].right) {
    case 'apply':
      return list.notAfterMs === undefined
        ? `for ${exactDuration(proposal.executionMs)} after applying`
        : say`until ${momentOf(list.notAfterMs)}`;
    case 'roll-back':
      return `for ${rollbackTime(proposal)} after ${changes.length === 1 ? 'applying' : 'a deployer starts applying, or everything is applied'}`;
    case 'repair':
      return name === 'keep' && changes.some(isOfCustomKind)
        ? 'until another state is accepted; only a ServiceAccount, or a deployer who is not a voter, may create a missing custom resource'
        : 'until another state is accepted';
  }
}
