import { counted } from '../../../../src/codec/english.ts';
import { decimalOf, divideRounded, MILLION, millionths } from '../../../../src/modules/metering/money.ts';
import { unitOf } from '../../../../src/modules/metering/tariff.ts';
import type { Remarks, Settlement, Statement, StatementLine } from '../../../../src/modules/metering/types.ts';
import { table } from '../../core/output/table.ts';
import { shortest } from '../../../../src/review/configuration/others/amounts.ts';
import { screen } from '../../../../src/text/terminal.ts';

type UsageLine = Extract<StatementLine, { readonly type: 'usage' }>;

export const timeText = (ms: number): string =>
  new Date(ms)
    .toISOString()
    .replace('T', ' ')
    .replace(/(?::00)?\.\d+Z$/, ' UTC');

/** In the unit of its price, to six decimals. The amount was computed from the exact quantity. */
export function hoursOf({ quantity, resource }: UsageLine): string {
  return shortest(decimalOf(divideRounded(BigInt(quantity) * MILLION, unitOf(resource).parts * 3_600n), 6));
}

export function descriptionOf(line: StatementLine): string {
  switch (line.type) {
    case 'usage':
      return `${line.account}: ${line.resource} in pool ${line.pool}`;
    case 'subsidy':
      return `${line.account}: subsidy from ${line.sponsor}`;
    case 'sponsorship':
      return `${line.account}: paid as its sponsor`;
    case 'fee':
      return `share of the operator fee for ${counted(line.windows, 'metering window')}`;
    case 'correction':
      return `correction of ${line.period} (proposal/${line.proposal}): ${line.reason}`;
  }
}

/** For a person in finance: the lines, the invoices, the payments, and all that limits their accuracy. */
export function settlementText(
  heading: string,
  { lines, gross, positions, transfers, tariff, measured }: Settlement & Pick<Statement, 'tariff' | 'measured'>,
  remarks: Remarks,
): string {
  const { currency } = tariff;
  const mark = (i: number): string => (remarks.disputes.some(({ line }) => line === i + 1) ? ' (disputed)' : '');
  const rows = lines.map((line, i) => [
    `${i + 1}${mark(i)}`,
    line.payer,
    line.provider,
    descriptionOf(line),
    line.type === 'usage' ? `${hoursOf(line)} ${unitOf(line.resource).name}-hours` : '-',
    line.type === 'usage' ? line.price : '-',
    line.amount,
  ]);
  return [
    `${heading}\n`,
    ...(rows.length === 0 ? ['Nothing is owed.\n'] : []),
    ...section('Charges', ['LINE', 'PAYER', 'PROVIDER', 'FOR', 'QUANTITY', 'PRICE', currency], rows),
    ...section(
      'Invoices (sums of the charges, without tax)',
      ['CREDITOR', 'DEBTOR', currency],
      gross.flatMap(({ payer, provider, amount }) => (payer === provider ? [] : [[provider, payer, amount]])),
    ),
    ...section(
      'Net positions',
      ['ORGANISATION', 'BALANCE', currency],
      positions.map(({ org, amount }) => [org, millionths(amount) < 0n ? 'pays' : 'receives', amount.replace('-', '')]),
    ),
    ...section(
      'Payments that settle all invoices',
      ['FROM', 'TO', currency],
      transfers.map(({ from, to, amount }) => [from, to, amount]),
    ),
    ...notes([...limitsOf(measured), ...remarksOf(remarks)]),
  ].join('\n');
}

/** The last column has amounts, which are aligned on the right. */
function section(title: string, headers: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  const width = Math.max(...[headers, ...rows].map((row) => row.at(-1)?.length ?? 0));
  const aligned = (row: readonly string[]): readonly string[] => row.with(-1, row.at(-1)?.padStart(width) ?? '');
  return rows.length === 0 ? [] : [`${title}\n${table(aligned(headers), rows.map(aligned), true)}`];
}

const notes = (sentences: readonly string[]): readonly string[] =>
  sentences.length === 0 ? [] : [screen(['Notes', ...sentences.map((one) => `- ${one}`)])];

function limitsOf({ gaps, observers, unpriced }: Statement['measured']): readonly string[] {
  return [
    ...gaps.map(
      ({ fromMs, untilMs }) =>
        `Not billed, because too few observers reported: ${timeText(fromMs)} to ${timeText(untilMs)}`,
    ),
    ...observers
      .filter(({ deviated }) => deviated > 0)
      .map(
        ({ org, reported, deviated }) =>
          `The usage that ${org} reported differed from the observers' median in ${deviated} of ${counted(reported, 'metering window')}`,
      ),
    ...observers
      .filter(({ missed }) => missed > 0)
      .map(({ org, missed }) => `${org} did not report usage for ${counted(missed, 'metering window')}`),
    ...unpriced.map(
      ({ pool, resource }) => `Not priced: ${resource} ${pool === '' ? 'outside of all pools' : `in pool ${pool}`}`,
    ),
  ];
}

function remarksOf({ disputes, corrections }: Remarks): readonly string[] {
  return [
    ...disputes.map(
      ({ line, org, member, reason }) => `Line ${line} is disputed by ${org}/${member}, but is still owed: ${reason}`,
    ),
    ...corrections.map(
      ({ payer, provider, amount, currency, billedIn, reason }) =>
        `Corrected in the statement ${billedIn} by ${amount} ${currency} from ${payer} to ${provider}: ${reason}`,
    ),
  ];
}
