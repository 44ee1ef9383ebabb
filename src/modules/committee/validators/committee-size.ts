import { invalidConfig } from '../../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import { listOf } from '../../../execution/lists.ts';
import { KEY } from '../../../execution/state-keys.ts';
import { EMBEDDED_VALIDATORS_MAX, VALIDATORS_MAX } from '../../../schema/limits.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { nextEngine } from '../../engine/periods.ts';
import { STORE_KEY } from '../../store/state-keys.ts';
import { JOINERS_KEY } from '../state-keys.ts';

/** An admitted organisation counts: it becomes a validator without another vote. */
function committeeSize(docs: ReadDocuments): number {
  return (docs.get(KEY.validators) ?? []).length + listOf(docs, JOINERS_KEY).length;
}

/** Before another organisation is admitted. Throws GOVERNANCE_CONFIG_INVALID. */
export function checkRoomForJoiner(x: Execution, type: string): void {
  const size = committeeSize(x.docs);
  const obstacle = size < EMBEDDED_VALIDATORS_MAX ? undefined : growthObstacle(x, size);
  if (obstacle !== undefined) throw invalidConfig(type, `there are already ${size} validators, ${obstacle}`);
}

function growthObstacle({ docs, appVersion }: Execution, size: number): string | undefined {
  if (size >= VALIDATORS_MAX) return 'the most that a chain can have: remove one first';
  if (docs.get(STORE_KEY) !== undefined)
    return 'and the store runs on the embedded engine, which supports no more than that: remove one first';
  if (nextEngine(docs) === 'cometbft') return undefined;
  const upgrade =
    appVersion < SINCE_VERSION.largeCommittees
      ? `activate version ${SINCE_VERSION.largeCommittees} of the rules (kubectl chain propose upgrade), then `
      : '';
  return `and the embedded engine supports no more than that: first ${upgrade}move to CometBFT (kubectl chain propose engine cometbft)`;
}

/** Before the embedded engine comes into use: for the chain itself, or for its store. Throws GOVERNANCE_CONFIG_INVALID. */
export function checkFitsEmbedded(docs: ReadDocuments, type: string): void {
  const size = committeeSize(docs);
  if (size > EMBEDDED_VALIDATORS_MAX)
    throw invalidConfig(
      type,
      `it needs the embedded engine, which supports at most ${EMBEDDED_VALIDATORS_MAX} organisations, but ${size} are admitted: remove ${size - EMBEDDED_VALIDATORS_MAX} first (kubectl chain propose validator --remove ORG)`,
    );
}
