import { decimalOf, divideRounded, MILLION, millionths } from '../../../../src/modules/metering/money.ts';
import { unitOf } from '../../../../src/modules/metering/tariff.ts';
import type { Remarks, Statement, StatementLine } from '../../../../src/modules/metering/types.ts';
import { shortest } from '../../../../src/review/configuration/others/amounts.ts';
import { descriptionOf, hoursOf } from './statement-text.ts';
import { inline } from '../../../../src/text/terminal.ts';

/** FOCUS has no empty text: a cell without a value is null. */
const NULL = '';
const PRICING_UNITS = { core: 'Core-Hours', GiB: 'GiB-Hours', device: 'Device-Hours' } as const;
const CHARGE_CATEGORIES = {
  usage: 'Usage',
  // It is for windows that are over. FOCUS wants a purchase to be spread over the charges that it covers.
  fee: 'Usage',
  subsidy: 'Credit',
  sponsorship: 'Adjustment',
  correction: 'Adjustment',
} as const;

/**
 * Always in quotation marks, so that a name such as `007` or `null` is read as text. A spreadsheet runs a cell that begins with = + - or @, and where
 * the comma is the decimal sign, it begins a cell at each semicolon.
 */
const text = (value: string): string =>
  `"${inline(value)
    .replaceAll(/(^|;)(?=[\s"]*[=+@-])/g, "$1'")
    .replaceAll('"', '""')}"`;

const time = (ms: number): string => new Date(ms).toISOString().replace('.000Z', 'Z');
/** With a point, or readers that guess types take a column for integers. */
const decimal = (number: string): string => (number.includes('.') ? number : `${number}.0`);

interface Row {
  readonly statement: Statement;
  readonly line: StatementLine;
  readonly number: number;
  readonly isDisputed: boolean;
}

const cost = ({ line }: Row): string => decimal(line.amount);
const payer = ({ line }: Row): string => text(line.payer);
const provider = ({ line }: Row): string => text(line.provider);
const start = ({ statement }: Row): string => time(statement.fromMs);
const end = ({ statement }: Row): string => time(statement.untilMs);

const fromTrillionths = (units: bigint): string => decimal(shortest(decimalOf(units, 12)));

function quantity({ line }: Row): string {
  if (line.type === 'usage') return decimal(hoursOf(line));
  return line.type === 'fee' ? decimal(String(line.windows)) : NULL;
}

function unit({ line }: Row): string {
  if (line.type === 'usage') return text(PRICING_UNITS[unitOf(line.resource).name]);
  return line.type === 'fee' ? text('Windows') : NULL;
}

/** For a fee, the payer's share of one window. */
function listUnitPrice({ line }: Row): string {
  if (line.type === 'usage') return decimal(line.price);
  if (line.type !== 'fee') return NULL;
  return fromTrillionths(divideRounded(millionths(line.amount) * MILLION, BigInt(line.windows)));
}

/** FOCUS requires the product of ListUnitPrice and PricingQuantity, so this cost is not rounded to the currency. */
function listCost(row: Row): string {
  const { line } = row;
  if (line.type !== 'usage') return cost(row);
  const product = millionths(line.price) * millionths(hoursOf(line));
  return product === millionths(line.amount) * MILLION ? cost(row) : fromTrillionths(product);
}

/** The 21 mandatory columns of FOCUS 1.2, the three recommended ones, our own, then conditional ones: a released column keeps its position (P9). */
const COLUMNS: Readonly<Record<string, (row: Row) => string>> = {
  BilledCost: cost,
  BillingAccountId: payer,
  BillingAccountName: payer,
  BillingCurrency: ({ statement }) => text(statement.tariff.currency),
  BillingPeriodEnd: end,
  BillingPeriodStart: start,
  ChargeCategory: ({ line }) => text(CHARGE_CATEGORIES[line.type]),
  ChargeClass: ({ line }) => (line.type === 'correction' ? text('Correction') : NULL),
  ChargeDescription: ({ line }) => text(descriptionOf(line)),
  ChargePeriodEnd: end,
  ChargePeriodStart: start,
  ContractedCost: cost,
  EffectiveCost: cost,
  InvoiceIssuerName: provider,
  ListCost: listCost,
  PricingQuantity: quantity,
  PricingUnit: unit,
  ProviderName: provider,
  PublisherName: provider,
  ServiceCategory: ({ line }) => text(serviceOf(line).category),
  ServiceName: ({ line }) => text(serviceOf(line).name),
  ChargeFrequency: ({ line }) => text(line.type === 'correction' ? 'One-Time' : 'Usage-Based'),
  InvoiceId: ({ statement, line }) => text([statement.cluster, statement.period, line.provider, line.payer].join('/')),
  ServiceSubcategory: ({ line }) => text(serviceOf(line).subcategory),
  x_Cluster: ({ statement }) => text(statement.cluster),
  x_Line: ({ number }) => String(number),
  x_Account: ({ line }) => ('account' in line ? text(line.account) : NULL),
  x_Pool: ({ line }) => (line.type === 'usage' ? text(line.pool) : NULL),
  x_Resource: ({ line }) => (line.type === 'usage' ? text(line.resource) : NULL),
  x_UnitPrice: ({ line }) => (line.type === 'usage' ? decimal(line.price) : NULL),
  x_Disputed: ({ isDisputed }) => String(isDisputed),
  ConsumedQuantity: quantity,
  ConsumedUnit: unit,
  ListUnitPrice: listUnitPrice,
};

function serviceOf(line: StatementLine): Readonly<Record<'category' | 'subcategory' | 'name', string>> {
  if (line.type === 'fee')
    return { category: 'Management and Governance', subcategory: 'Compliance', name: 'kubectl-chain node' };
  if (line.type !== 'usage') return { category: 'Other', subcategory: 'Other (Other)', name: 'Settlement' };
  return line.resource === 'storage'
    ? { category: 'Storage', subcategory: 'Other (Storage)', name: 'Kubernetes volumes' }
    : { category: 'Compute', subcategory: 'Containers', name: 'Kubernetes Pods' };
}

/** RFC 4180, one row for each line. */
export function focusCsv(statement: Statement, { disputes }: Remarks): string {
  const rows = statement.lines.map((line, i) => {
    const row = { statement, line, number: i + 1, isDisputed: disputes.some((dispute) => dispute.line === i + 1) };
    return Object.values(COLUMNS).map((cell) => cell(row));
  });
  return [Object.keys(COLUMNS), ...rows].map((cells) => `${cells.join(',')}\r\n`).join('');
}
