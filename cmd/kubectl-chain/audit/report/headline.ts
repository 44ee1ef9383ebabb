import { counted } from '../../../../src/codec/english.ts';
import { WITH_PIPELINE } from '../../../../src/review/who-can/with-pipeline.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { Summary } from './collect.ts';
import { occurrenceText } from './occurrences.ts';
import { shortTime } from './row.ts';

/** For the keys of `withoutSecondPerson`. Each follows "3 changes". */
const WHY_ALONE: Readonly<Record<string, string>> = {
  'break-glass': 'by break-glass',
  ticket: 'with an emergency ticket',
  access: 'under an access that one person approved',
  'no-quorum': 'during an outage',
  bypass: 'that bypassed the gate',
  finding: 'under a false name',
  warned: 'that a policy only warned about',
  'other-company': 'in a rollback by another company',
  'self-approved': 'that only the author approved',
  'one-person': `by ${WITH_PIPELINE}`,
  exemption: 'by exempt users',
  baseline: 'that kept an accepted state',
  rollback: 'back to an accepted state',
};

/** What an auditor asks first. Each number names what it counts. It contains no text of users. */
export const headline = (summary: Summary): readonly string[] => headlineLists(summary).map((list) => list.join(', '));

/** Each line as a list of phrases, which a table keeps whole when it wraps the line. */
export function headlineLists(summary: Summary): readonly (readonly string[])[] {
  const { changes, governed, withSecondPerson, withoutSecondPerson, bases, occurrences, exceptions, unenforced } =
    summary;
  // Helm's history of an approved release changes nothing that runs, and would read as so many unreviewed changes.
  const { 'helm-storage': ofHelm = 0, ...byReason } = withoutSecondPerson;
  const alone = governed - ofHelm - withSecondPerson;
  const isRatified = (why: string): boolean =>
    why === 'bypass'
      ? summary.ratifiedBypasses === byReason['bypass']
      : ['break-glass', 'ticket'].includes(why) && !summary.unresolved.some(({ exception }) => exception === why);
  const others = [
    ...when(changes > governed, `${counted(changes - governed, 'write')} that needed no approval`),
    ...when(ofHelm > 0, `${counted(ofHelm, 'bookkeeping write')} by Helm for approved releases`),
  ];
  const underAccess = bases.access - (withoutSecondPerson['access'] ?? 0);
  const access = underAccess === 0 ? '' : ` (${underAccess} of them under an approved access)`;
  const reasons = Object.entries(byReason).map(
    ([why, count]) =>
      `${counted(count, 'change')} ${WHY_ALONE[why] ?? 'whose approval is not available'}${isRatified(why) ? ' (ratified afterwards)' : ''}`,
  );
  const events = occurrences.map(({ kind, count, unresolved, harmless = 0 }) => {
    const states = [
      ...when(unresolved > 0, `${unresolved} unresolved`),
      ...when(harmless > 0, `${harmless < count ? `${harmless} ` : ''}${kind === 'finding' ? 'handled' : 'harmless'}`),
    ];
    return `${occurrenceText(kind, count)}${states.length === 0 ? '' : ` (${states.join('; ')})`}`;
  });
  const listed = (label: string, phrases: readonly string[]): readonly (readonly string[])[] =>
    phrases.length === 0 ? [] : [phrases.with(0, `${label}: ${phrases[0]}`)];
  const remarks = [
    ...when(exceptions.finding > 0, 'a change that bypassed the gate is counted only if a finding names its object'),
    ...unenforced.map(
      ({ since, until }) => `no policy was enforced from ${shortTime(since)} to ${shortTime(until)} UTC`,
    ),
  ];
  return [
    ...listed(counted(governed - ofHelm, 'governed change'), [
      `${withSecondPerson} with a second person${access}`,
      ...when(alone !== 0, `${alone} without`),
    ]),
    ...listed('without a second person', alone > 0 ? reasons : []),
    ...listed('exceptions', events.length === 0 ? ['none'] : events),
    ...remarks.map((remark) => [remark]),
    ...listed('also recorded', others),
  ];
}
