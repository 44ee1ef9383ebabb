/** Planned brakes in words, and what the review of a change says about them. */
import { timeOf } from '../../client/time-text.ts';
import { counted } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { plannedBrakesAbout, plannedBrakesOf } from '../../modules/emergency/planned-brake.ts';
import { nextPeriod, periodsBetween } from '../../modules/emergency/brake-periods.ts';
import type { Period, PlannedBrake } from '../../modules/emergency/types.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import { command, joined, moment, plainText, say, words, type Text } from '../../text/sentence.ts';
import { zonedTime } from '../../text/zoned-time.ts';
import type { GrantList, GrantName } from '../../types/grant.ts';
import type { Remark } from '../remark.ts';
import type { Granting } from '../rights/held.ts';
import { quotedReason } from './rejections.ts';

/** The number in `12`, `brake/12` or `proposal/12`. */
export function brakeNumber(text: string): number | undefined {
  const digits = /^(?:brake\/|proposal\/)?([1-9]\d{0,14})$/.exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** In the reader's time zone. Seconds are shown only if there are any. */
export const brakeTime = (ms: number, timeZone?: string): string =>
  zonedTime(ms, timeZone).replace(/(?<= \d\d:\d\d):00/, '');

const periodText = ([sinceMs, untilMs]: Period, nowMs: number): Text =>
  say`${sinceMs > nowMs ? say`from ${moment(timeOf(sinceMs))} ` : ''}until ${moment(timeOf(untilMs))}`;

/** The earliest and the latest moment at which the changes may be applied. */
function windowOf(proposal: Granting, nowMs: number): readonly [fromMs: number, untilMs: number] {
  const { grants, executionMs, votingMs = 0, deadlineVotingMs, deadlineExecutionMs } = proposal;
  const fromMs = Math.max(nowMs, grants?.notBeforeMs ?? 0);
  const lastOpeningMs = Math.max(fromMs, deadlineVotingMs ?? nowMs + votingMs);
  return [fromMs, deadlineExecutionMs ?? grants?.notAfterMs ?? lastOpeningMs + executionMs];
}

/** The rights that a brake would stop, and that outlast the deadline for applying. */
const LATER_RIGHTS: readonly (readonly [GrantName, string])[] = [
  ['test', 'helm test'],
  ['rerun', 'running a hook again'],
  ['reapply', 'going forward again after a rollback'],
];

function laterRightsText(grants: GrantList | undefined): Text {
  const { groups = [], followUps = [] } = grants ?? {};
  const held = new Set<GrantName>([...groups.flatMap(({ names }) => names), ...followUps.map(({ name }) => name)]);
  const rights = LATER_RIGHTS.filter(([name]) => held.has(name)).map(([, text]) => text);
  if (rights.length === 0) return '';
  return say`. Its later rights also pass the brake while they last: ${words(rights.join(', '))}`;
}

/** For the author and the voters: the brakes that a proposal passes, and those that it may run into. */
export function brakeRemarks(docs: ReadDocuments, nowMs: number, proposal: Granting): readonly Remark[] {
  const { id, details, uses, grants, unused = 'OPEN' } = proposal;
  const brakes = plannedBrakesOf(docs);
  if (brakes.length === 0 || (unused !== 'OPEN' && unused !== 'READY')) return [];
  const waiting = changesOf(details, nativeBackend.sha256).filter((_, index) => uses[index] === undefined);
  const about = new Set(waiting.flatMap(({ attributes }) => plannedBrakesAbout(docs, attributes).map((one) => one.id)));
  const [fromMs, untilMs] = windowOf(proposal, nowMs);
  const passed = brakes.filter((one) => grants?.passesBrakes?.includes(one.id));
  const inTheWay = brakes.filter(
    (one) => about.has(one.id) && !passed.includes(one) && periodsBetween(one, fromMs, untilMs).length > 0,
  );
  const flags = [...passed, ...inTheWay].map((one) => `--pass-brake ${one.id}`).join(' ');
  const way =
    id === undefined
      ? say`add ${command(flags)}`
      : say`its author must run: ${command(`kubectl chain propose again ${id} ${flags}`)}`;
  const periodOf = (brake: PlannedBrake): Period => nextPeriod(brake, fromMs) ?? [brake.sinceMs, brake.untilMs];
  const remark = (kind: string, first: Text, brake: PlannedBrake, ...more: readonly Text[]): Remark => {
    const about = say`The brake applies ${periodText(periodOf(brake), nowMs)}. Its reason: ${quotedReason(brake.reason)}`;
    return { kind, level: 'warning', text: joined([first, about, ...more], '. ') };
  };
  // The terms name the brake, not one of its periods, so voters must learn how far that reaches.
  const passedPeriods = (brake: PlannedBrake): Text =>
    brake.weekly === undefined
      ? ''
      : say`It recurs, and this change passes it in every period for as long as the approval lasts. The change can be applied until ${moment(timeOf(untilMs))} at the latest, which covers ${words(counted(periodsBetween(brake, fromMs, untilMs).length, 'period'))}${laterRightsText(grants)}`;
  return [
    ...passed.map((one) =>
      remark('brake-passed', say`this change PASSES the planned brake/${one.id}`, one, passedPeriods(one)),
    ),
    ...inTheWay.map((one) => {
      const [kind, limit] =
        periodOf(one)[0] <= fromMs
          ? ['brake-in-the-way', 'even if it is approved']
          : ['brake-ahead', 'unless it is applied before the brake begins'];
      const first = say`the planned brake/${one.id} stops this change, ${words(limit)}`;
      return remark(kind, first, one, say`To let it through, ${way}`);
    }),
  ];
}

/** For the field of that name in a proposal's JSON. */
export const brakeWarnings = (docs: ReadDocuments, nowMs: number, proposal: Granting): readonly string[] =>
  brakeRemarks(docs, nowMs, proposal).map(({ text }) => plainText(text));
