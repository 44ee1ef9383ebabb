import { invalidConfig } from '../../machine/config-refusal.ts';
import type { ReadDocuments } from '../../machine/documents.ts';
import type { Execution } from '../../machine/execution.ts';
import { listOf } from '../../machine/lists.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import { JOINERS_KEY } from './state-keys.ts';
import { newestSet } from './validator-sets.ts';

/** An admitted organisation counts: it becomes a validator without another vote. */
export function committeeSize(docs: ReadDocuments): number {
  return newestSet(docs).validators.length + listOf(docs, JOINERS_KEY).length;
}

/** Before another organisation is admitted. Throws GOVERNANCE_CONFIG_INVALID. */
export function checkRoomForJoiner(x: Execution, type: string): void {
  if (committeeSize(x.docs) >= EMBEDDED_VALIDATORS_MAX)
    throw invalidConfig(type, `there are already ${EMBEDDED_VALIDATORS_MAX} validators`);
}

/** Before the embedded engine comes into use: for the chain itself, or for its store. Throws GOVERNANCE_CONFIG_INVALID. */
export function checkFitsEmbedded(x: Execution, type: string): void {
  const size = committeeSize(x.docs);
  if (size > EMBEDDED_VALIDATORS_MAX)
    throw invalidConfig(
      type,
      `it needs the embedded engine, which serves ${EMBEDDED_VALIDATORS_MAX} organisations, and ${size} are admitted: remove ${size - EMBEDDED_VALIDATORS_MAX} first (kubectl chain propose validator --remove ORG)`,
    );
}
