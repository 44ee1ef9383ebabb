import * as z from 'zod';
import { decodeWith } from '../../../../src/codec/index.ts';
import { quantityThousandths } from '../../../../src/codec/quantity.ts';
import type { FileDocument } from '../../../../src/files/documents.ts';
import { A_DURATION, parseDuration } from '../../../../src/files/duration.ts';
import { tariffSchema } from '../../../../src/modules/metering/formats.ts';
import { ascending } from '../../../../src/modules/metering/money.ts';
import type { TariffProblem } from '../../../../src/modules/metering/tariff-check.ts';
import type { Tariff } from '../../../../src/modules/metering/types.ts';
import { documentHeader, metadata } from '../../core/config/propose-config.ts';
import { contentError } from '../../core/terminal/home.ts';
import {
  decimalsOfCurrency,
  parseAmount,
  parsePercent,
  type Refuse,
} from '../../../../src/review/configuration/others/amounts.ts';

type Path = TariffProblem['path'];

const MIB = 1024n * 1024n;
const GRACE_MS = 15 * 60_000;
/** Of windows that are shorter than the usual grace. */
const GRACE_WINDOWS = 3;

/** Numbers arrive as the text that was written. */
const written = z.string();
const fileSchema = z.strictObject({
  ...documentHeader,
  kind: z.literal('Tariff'),
  metadata,
  spec: z.strictObject({
    currency: written,
    decimals: written.regex(/^[0-6]$/, 'must be 0 to 6').optional(),
    basis: z.enum(['requests', 'usage']).default('requests'),
    accounts: z.array(z.strictObject({ name: written, payer: written, namespaces: z.array(written) })),
    pools: z.array(
      z.strictObject({
        name: written,
        provider: written,
        nodeLabel: written.exactOptional(),
        storageClass: written.exactOptional(),
        prices: z.record(written, written),
      }),
    ),
    podMinimum: z.strictObject({ cpu: written.default('10m'), memory: written.default('16Mi') }).prefault({}),
    operatorFee: written.default('0'),
    subsidies: z
      .array(
        z.strictObject({
          sponsor: written,
          account: written,
          percent: written,
          maximum: written.exactOptional(),
          lastPeriod: written.exactOptional(),
        }),
      )
      .default([]),
    tolerancePercent: written.default('2'),
    period: written.default('month'),
    window: written.default('1h'),
    grace: written.optional(),
  }),
});
type Spec = z.infer<typeof fileSchema>['spec'];

export interface TariffFile {
  readonly cluster: string;
  readonly tariff: Tariff;
  /** The error for a problem of the tariff, with its line in the file. */
  readonly refusal: (problem: TariffProblem) => Error;
}

/** `document` was read with its numbers as text. Throws CLI_CONFIG and CODEC_SCHEMA, with the line. */
export function tariffIn(document: FileDocument): TariffFile {
  const at =
    (...path: Path): Refuse =>
    (problem) =>
      contentError(document.placeOf(path), problem);
  const split = splitNumberIn(document.value, []);
  if (split !== undefined) throw at(...split)('inside { }, a comma ends the number: write a decimal point, as in 0.04');
  const { metadata: named, spec } = document.check(() => decodeWith(fileSchema, document.value, 'Tariff'));
  const draft = draftOf(spec, (...path) => at('spec', ...path));
  const refusal = ({ path, problem }: TariffProblem): Error => at(...pathInFile(draft, path))(problem);
  const { data: tariff, error } = tariffSchema.safeParse(draft);
  if (tariff !== undefined) return { cluster: named.name, tariff, refusal };
  const { path, message } = error.issues[0] as { readonly path: Path; readonly message: string };
  throw refusal({ path, problem: `${pathInFile(draft, path).join('.')}: ${message}` });
}

function draftOf(spec: Spec, at: (...path: Path) => Refuse) {
  const currency = spec.currency.toUpperCase();
  const usualDecimals = decimalsOfCurrency(currency);
  if (usualDecimals === undefined)
    throw at('currency')(`there is no currency ${spec.currency}: use an ISO 4217 code, such as EUR or USD`);
  const amount = (text: string, ...path: Path): string => parseAmount(text, currency, at(...path));
  const duration = (field: string, text: string): number => {
    const ms = parseDuration(text);
    if (ms === undefined || ms === 0) throw at(field)(`${field} must be ${A_DURATION}`);
    return ms;
  };
  const minimum = (resource: 'cpu' | 'memory', unit: bigint): number => {
    const thousandths = quantityThousandths(spec.podMinimum[resource]);
    if (thousandths === undefined || thousandths % unit !== 0n)
      throw at('podMinimum', resource)('the minimum must be whole millicores and MiB, such as 10m and 16Mi');
    return Number(thousandths / unit);
  };
  const windowMs = duration('window', spec.window);
  return {
    currency,
    decimals: Number(spec.decimals ?? usualDecimals),
    basis: spec.basis,
    accounts: spec.accounts,
    pools: spec.pools.map((pool, i) => ({
      ...pool,
      prices: Object.entries(pool.prices)
        .sort(([a], [b]) => ascending(a, b))
        .map(([resource, price]) => ({ resource, price: amount(price, 'pools', i, 'prices', resource) })),
    })),
    podMinimum: { millicores: minimum('cpu', 1n), mebibytes: minimum('memory', 1_000n * MIB) },
    operatorFee: amount(spec.operatorFee, 'operatorFee'),
    subsidies: spec.subsidies.map(({ percent, maximum, ...subsidy }, i) => ({
      ...subsidy,
      percent: parsePercent(percent, at('subsidies', i, 'percent')),
      ...(maximum !== undefined && { maximum: amount(maximum, 'subsidies', i, 'maximum') }),
    })),
    tolerancePercent: parsePercent(spec.tolerancePercent, at('tolerancePercent')),
    ...(spec.period !== 'month' && { periodMs: duration('period', spec.period) }),
    windowMs,
    graceMs: spec.grace === undefined ? Math.min(GRACE_MS, GRACE_WINDOWS * windowMs) : duration('grace', spec.grace),
  };
}

/** YAML reads `{cpu: 0,04}` as `cpu: 0` and a key `04` without a value. */
function splitNumberIn(value: unknown, path: Path): Path | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  for (const [key, field] of Object.entries(value)) {
    if (field === null && /^\d/.test(key) && !Array.isArray(value)) return [...path, key];
    const found = splitNumberIn(field, [...path, key]);
    if (found !== undefined) return found;
  }
  return undefined;
}

function pathInFile({ pools }: ReturnType<typeof draftOf>, path: Path): Path {
  const [field = '', pool, below, price] = path;
  if (field === 'cluster') return ['metadata', 'name'];
  if (below === 'prices' && price !== undefined)
    return ['spec', ...path.slice(0, 3), pools[Number(pool)]?.prices[Number(price)]?.resource ?? ''];
  return ['spec', String(field).replace(/Ms$/, ''), ...path.slice(1)];
}
