import type { Hash } from '../types/brand.ts';
import type { BlockHeader } from '../types/chain.ts';
import type { ApplicationInfo } from '../ports/application.ts';
import { ChainError } from '../errors/chain-error.ts';

/** Fields that follow from executing the block. */
const RESULTS = ['appHash', 'validatorsHash', 'nextValidatorsHash', 'paramsHash', 'txRoot'] as const;

/**
 * Throws LEDGER_BLOCK_HEADER unless the header continues the last block of this chain. What follows from the
 * transactions is `checkResults`'.
 */
export function checkContinues(
  header: BlockHeader,
  { height, appVersion, blockId, timeMs, validators }: ApplicationInfo,
  chain: Hash,
): void {
  compare(header, 'height', height + 1);
  compare(header, 'chain', chain);
  compare(header, 'appVersion', appVersion);
  compare(header, 'previous', blockId);
  if (!(header.timeMs > timeMs)) throw wrongHeader(header, 'timeMs', `more than ${timeMs}`);
  if (!validators.some((validator) => validator.id === header.proposer))
    throw wrongHeader(header, 'proposer', 'a validator');
}

/** Throws LEDGER_BLOCK_HEADER unless it names the results that this node computed. */
export function checkResults(header: BlockHeader, computed: BlockHeader): void {
  for (const field of RESULTS) compare(header, field, computed[field]);
}

function compare<F extends keyof BlockHeader>(header: BlockHeader, field: F, expected: number | string): void {
  if (header[field] !== expected) throw wrongHeader(header, field, String(expected));
}

function wrongHeader(
  header: BlockHeader,
  field: keyof BlockHeader,
  expected: string,
): ChainError<'LEDGER_BLOCK_HEADER'> {
  return new ChainError('LEDGER_BLOCK_HEADER', {
    height: header.height,
    field,
    expected,
    found: String(header[field]),
  });
}
