import { firstOf } from '../../../../src/codec/english.ts';
import { RIGHTS, type RightRow } from '../../../../src/review/who-can/right-rows.ts';
import { zonedTime } from '../../../../src/text/zoned-time.ts';
import { table } from '../output/table.ts';

const PROPOSALS_MAX = 3;

export const rightsTable = (rows: readonly RightRow[]): string =>
  table(
    ['SUBJECT', 'RIGHT FROM APPROVALS', 'UNTIL'],
    rows.map(({ subject, right, until, proposals, companies }) => [
      subject,
      `${RIGHTS[right]} ${firstOf(
        proposals.map((id) => `proposal/${id}`),
        PROPOSALS_MAX,
      ).join(', ')}`.trim() + (companies ? ` of ${companies.join(', ')}` : ''),
      until === null ? 'no deadline' : zonedTime(Date.parse(until)),
    ]),
    true,
  );
