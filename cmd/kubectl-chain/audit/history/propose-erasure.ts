import { tombstoneKey } from '../../../../src/execution/state-keys.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { recordByIndex, recordIndex } from '../../core/records/record-reference.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/**
 * Proposes that every node permanently deletes the contents of these changes, for instance personal data. Digests, attributes and proofs stay: what
 * happened can still be proven, but the content cannot be read any more. Throws CLI_USAGE for a record without contents.
 */
export function proposeErasure(terminal: Terminal, words: readonly string[], options: SigningOptions): Promise<void> {
  return proposeConfig(terminal, options, async (session) => {
    const hashes = new Set<Hash>();
    for (const index of words.map(recordIndex)) {
      const { payload } = (await recordByIndex(session, index)).transaction;
      if (payload.kind !== 'mutation') throw usageError(`record ${index} has no content to erase`);
      hashes.add(payload.attestation.bodyHash);
    }
    const { values } = await session.reader.state([...hashes].map(tombstoneKey));
    const bodies = [...hashes].filter((body) => values.get(tombstoneKey(body)) === undefined);
    return bodies.map((body) => ({ type: 'tombstone', body, replaces: null }));
  });
}
