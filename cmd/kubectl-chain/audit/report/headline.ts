import { counted, when } from '../../core/config/change-review.ts';
import type { Summary } from './collect.ts';
import { shortTime } from './row.ts';

const listed = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .flatMap(([kind, count]) => when(count > 0, `${count} ${kind}`))
    .join(', ');

/** What an auditor asks first. It contains no text of users. */
export function headline({
  governed,
  withSecondPerson,
  withoutSecondPerson,
  exceptions,
  unresolved,
  unenforced,
}: Summary): readonly string[] {
  const others =
    governed === withSecondPerson ? '' : `, ${governed - withSecondPerson} without (${listed(withoutSecondPerson)})`;
  const open = unresolved.length === 0 ? '' : ` (${unresolved.length} unresolved)`;
  return [
    `${counted(governed, 'governed change')}: ${withSecondPerson} with a second person${others}`,
    `exceptions: ${listed(exceptions) || 'none'}${open}`,
    ...when(exceptions.finding > 0, 'changes that bypassed the log are not counted above: see the findings'),
    ...unenforced.map(
      ({ since, until }) => `no policy was enforced from ${shortTime(since)} to ${shortTime(until)} UTC`,
    ),
  ];
}
