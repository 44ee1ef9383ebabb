import { someOf } from '../../../../src/codec/english.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { ownersText, powerText, type PageAnswer } from '../../../../src/review/who-can/page-owners.ts';
import { SUBJECTS_MAX } from '../../../../src/review/who-can/summary.ts';
import { labelled } from '../../../../src/text/terminal.ts';

/** The part of `who-can` about a voting page whose passkeys count in the namespace. */
export function pageLines(page: PageAnswer): readonly string[] {
  const { url, keyReaders } = page;
  return labelled([
    ['Voting page', url],
    ['Its owners', ownersText(page)],
    [
      'They can',
      'read what members with a passkey may read',
      'turn the touch of a passkey into an approval or a rejection of another proposal',
    ],
    ['Their limit', powerText(page)],
    [
      'Its key',
      ...when(keyReaders.length > 0, `${someOf(keyReaders, SUBJECTS_MAX)} can read it, and with it those contents too`),
    ],
  ]);
}
