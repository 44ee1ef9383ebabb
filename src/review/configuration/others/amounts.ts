import { decimalOf } from '../../../modules/metering/money.ts';
import type { Decimal } from '../../../modules/metering/types.ts';
import { usageError } from '../../../errors/usage-error.ts';

const DECIMALS_MAX = 6;
const WHOLE_DIGITS_MAX = 12;
const NUMBER = /^\+?(?=[.,]?\d)(\d*)(?:[.,](\d*))?(?:[eE]([+-]?\d{1,3}))?$/;
/** A thousand in one country, and one in the next. */
const AMBIGUOUS = /^\+?[1-9]\d{0,2},\d{3}$/;
/** `1.000` or `2.500`: as a fraction it would not need its last zero. `1.125` is a usual price, and `tariff -o yaml` prints it. */
const THOUSANDS_WITH_POINT = /^\+?[1-9]\d{0,2}\.\d\d0$/;

/** Makes the error for a problem with one value. */
export type Refuse = (problem: string) => Error;

export const refuseFlag =
  (flag: string): Refuse =>
  (problem) =>
    usageError(`${flag}: ${problem}`);

/** An amount as people write it: `0.04`, `0,04`, `4e-2`, `0.04 EUR`, `€0.04`. Only digits are moved, so nothing is rounded. */
export function parseAmount(text: string, currency: string, refuse: Refuse): Decimal {
  const [, before = '', number = text, after = ''] = /^\s*([^\d\s.,+-]*)\s*(.*?\d\.?)\s*(\D*?)\s*$/su.exec(text) ?? [];
  const other = [before, after].find((unit) => unit !== '' && !namesOf(currency).includes(unit.toUpperCase()));
  if (other !== undefined) throw refuse(`"${text}" is not in ${currency}: write only the number, without ${other}`);
  if (THOUSANDS_WITH_POINT.test(number) && decimalsOfCurrency(currency) !== 3) throw refuse(ambiguity(number));
  return parseDecimal(number, refuse);
}

export function parsePercent(text: string, refuse: Refuse): Decimal {
  return parseDecimal(text.replace(/\s*%$/, ''), refuse);
}

const ambiguity = (text: string): string =>
  `"${text}" is ambiguous: write ${text.replace(/[.,]/, '')} or ${shortest(text.replace(',', '.'))}`;

/** In its shortest form, so that equal numbers make the same tariff. */
function parseDecimal(text: string, refuse: Refuse): Decimal {
  if (AMBIGUOUS.test(text)) throw refuse(ambiguity(text));
  const match = NUMBER.exec(text);
  if (match === null) {
    const rule = text.startsWith('-') ? 'must not be negative' : 'is not a number such as 1234.5, without separators';
    throw refuse(`"${text}" ${rule}`);
  }
  const [, whole = '', fraction = '', power = '0'] = match;
  const exponent = Number(power) - fraction.length + DECIMALS_MAX;
  const [digits, scale] = [BigInt(whole + fraction), 10n ** BigInt(Math.abs(exponent))];
  if (exponent < 0 && digits % scale !== 0n) throw refuse(`"${text}" has more than ${DECIMALS_MAX} decimals`);
  const millionths = exponent < 0 ? digits / scale : digits * scale;
  if (String(millionths).length > WHOLE_DIGITS_MAX + DECIMALS_MAX)
    throw refuse(`"${text}" has more than ${WHOLE_DIGITS_MAX} digits before the decimal point`);
  return shortest(decimalOf(millionths, DECIMALS_MAX));
}

/** Without zeros at the end of its decimals. */
export const shortest = (number: Decimal): Decimal => (number.includes('.') ? number.replace(/\.?0*$/, '') : number);

/** The decimals of its smallest unit; undefined if there is no such currency. */
export function decimalsOfCurrency(currency: string): number | undefined {
  if (!Intl.supportedValuesOf('currency').includes(currency)) return undefined;
  return new Intl.NumberFormat('en', { style: 'currency', currency }).resolvedOptions().maximumFractionDigits;
}

function namesOf(currency: string): readonly string[] {
  const format = new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay: 'narrowSymbol' });
  const symbol = format.formatToParts(0).find(({ type }) => type === 'currency')?.value ?? currency;
  return [currency, symbol.toUpperCase()];
}
