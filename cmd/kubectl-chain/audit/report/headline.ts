import { counted, when } from '../../core/config/change-review.ts';
import type { Summary } from './collect.ts';
import { shortTime } from './row.ts';

function listed(counts: Readonly<Record<string, number>>, unresolved: Summary['unresolved'] = []): string {
  const parts = Object.entries(counts).flatMap(([kind, count]) => {
    const open = unresolved.filter(({ exception }) => exception === kind).length;
    return when(count > 0, `${count} ${kind}${open === 0 ? '' : ` (${open} unresolved)`}`);
  });
  return parts.join(', ');
}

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
  return [
    `${counted(governed, 'governed change')}: ${withSecondPerson} with a second person${others}`,
    `exceptions: ${listed(exceptions, unresolved) || 'none'}`,
    ...when(exceptions.finding > 0, 'changes that bypassed the log are not counted above: see the findings'),
    ...unenforced.map(
      ({ since, until }) => `no policy was enforced from ${shortTime(since)} to ${shortTime(until)} UTC`,
    ),
  ];
}
