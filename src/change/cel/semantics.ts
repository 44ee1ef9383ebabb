import type { JsonNumberText } from '../../types/json.ts';
import {
  arithmetic,
  checkedInt,
  failure,
  INT_MIN,
  isInt,
  isList,
  isMap,
  mapOf,
  numberOf,
  orderOf,
  textOf,
  type Semantics,
  type Value,
} from './values.ts';

/** From version 7 of the rules on: as cel-go 0.26 in Kubernetes. */
export const KUBERNETES: Semantics = {
  // The API server writes the double 1.0 as 1, for webhooks and for etcd, and reads that as an int. Only a double is written as -0.
  number: (json) => (Object.is(json, -0) ? -0 : numberIn(json)),
  order(a, b) {
    if (typeof a === 'bigint' && typeof b === 'bigint') return orderOf(a, b);
    if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b);
    // An int is rounded to be compared with a double.
    return orderOf(Number(numberOf(a)), Number(numberOf(b)));
  },
  arithmetic(operator, a, b) {
    if (operator === '%' && a === INT_MIN && b === -1n) throw failure('a whole number is too large');
    return arithmetic(operator, a, b);
  },
  negate: (value) => (typeof value === 'number' ? -value : arithmetic('-', 0n, value)),
  convert(type, value) {
    if (type === 'string') return typeof value === 'number' ? formatDouble(value) : plainText(value);
    if (type === 'double') return typeof value === 'string' ? parseDouble(value) : Number(numberOf(value));
    if (value === Number(INT_MIN)) throw failure('a whole number is too large');
    const [, sign, digits] = (typeof value === 'string' && /^([+-]?)0*(\d{1,19})$/.exec(value)) || [];
    return digits === undefined ? truncated(value) : checkedInt(BigInt(`${sign}${digits}`));
  },
  hasField: (value, name) => (isMap(value) || isList(value)) && mapOf(value).has(name),
  hasKey: (map, key) => typeof key === 'string' && map.has(key),
  position: (index) => Number(numberOf(index)),
};

/** Up to version 6. It must never change: nodes of all versions sign the results. */
export const LEGACY: Semantics = {
  number: (json) => (typeof json === 'number' && !Number.isSafeInteger(json) ? json : numberIn(json)),
  order: (a, b) => orderOf(numberOf(a), numberOf(b)),
  arithmetic(operator, a, b) {
    const result = arithmetic(operator, a, b);
    if (Number.isNaN(result)) throw failure('the result is not a number');
    return result;
  },
  negate: (value) => arithmetic('-', typeof value === 'bigint' ? 0n : 0, value),
  convert(type, value) {
    if (type === 'string') return plainText(value);
    if (type === 'double') return Number(numberOf(value));
    return typeof value === 'string' && /^-?\d{1,19}$/.test(value) ? checkedInt(BigInt(value)) : truncated(value);
  },
  hasField: (value, name) => mapOf(value).has(name),
  hasKey: (map, key) => map.has(textOf(key)),
  position: (index) => (typeof index === 'bigint' ? Number(index) : -1),
};

/** An int if it is whole and fits. */
function numberIn(json: number | JsonNumberText): bigint | number {
  const text = typeof json === 'number' ? String(json) : json.numberText;
  const whole = /^-?\d+$/.test(text) ? BigInt(text) : undefined;
  return whole !== undefined && isInt(whole) ? whole : Number(text);
}

function truncated(value: Value): bigint {
  const number = numberOf(value);
  if (typeof number === 'bigint') return number;
  if (!Number.isFinite(number)) throw failure('a number is too large');
  return checkedInt(BigInt(Math.trunc(number)));
}

const plainText = (value: Value): string =>
  typeof value === 'bigint' || typeof value === 'boolean' ? String(value) : textOf(value);

/** As `%g` in Go. */
function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const isPlain = Math.abs(value) >= 1e-4 && Math.abs(value) < 1e6;
  return isPlain ? String(value) : value.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
}

const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
/** A double has 14 such digits. Hundreds would overflow before the exponent is applied. */
const HEXADECIMAL = /^([+-]?)0x(?=\.?[\da-f])([\da-f]{0,100})(?:\.([\da-f]{0,100}))?p([+-]?\d+)$/i;
/** Beyond it, every such number is zero or too large. */
const EXPONENT_MAX = 2_000;

/** As `strconv.ParseFloat` in Go. */
function parseDouble(written: string): number {
  if (/^nan$/i.test(written)) return Number.NaN;
  if (/^[+-]?inf(?:inity)?$/i.test(written)) return written.startsWith('-') ? -Infinity : Infinity;
  const separators = /^[+-]?0x/i.test(written) ? /(?<=[\da-fx])_(?=[\da-f])/gi : /(?<=\d)_(?=\d)/g;
  const text = written.replace(separators, '');
  const value = DECIMAL.test(text) ? Number(text) : hexadecimal(text);
  if (!Number.isFinite(value)) throw failure('the text is not a number, or too large');
  return value;
}

/** NaN for any other text. */
function hexadecimal(text: string): number {
  const [, sign, whole, fraction = '', power] = HEXADECIMAL.exec(text) ?? [];
  if (power === undefined) return Number.NaN;
  const digits = Number(`${sign}1`) * Number(`0x${whole}${fraction}`);
  const exponent = Math.max(-EXPONENT_MAX, Math.min(EXPONENT_MAX, Number(power) - 4 * fraction.length));
  // In two halves, because the factor alone may be out of range. `**` need not be exact.
  const scale = (value: number, by: number): number =>
    by < 0 ? value / Number(1n << BigInt(-by)) : value * Number(1n << BigInt(by));
  return scale(scale(digits, exponent >> 1), exponent - (exponent >> 1));
}
