import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { factsHash, factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { clusterOf } from '../../core/chain/session.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import { emergencies } from '../../emergency/emergencies.ts';
import { findingById, findingNumber } from '../../../../src/review/ratification/findings.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

const { sha256 } = nativeBackend;

/** Accepts findings as they are. The vote covers what min(f+1, observers) organisations agree on now, and fails if they agree on more later. */
export function proposeRatification(
  terminal: Terminal,
  words: readonly string[],
  options: SigningOptions,
): Promise<void> {
  const glass = words.map((word) => /^breakglass\/(\d{1,15})$/.exec(word)?.[1]);
  if (glass[0] !== undefined && words.length === 1) return ratifyBreakGlass(terminal, Number(glass[0]), options);
  if (glass.some((id) => id !== undefined))
    throw usageError('propose each breakglass/ID separately, because each may need different voters');
  return proposeConfig(terminal, options, async (session) => {
    const cluster = await clusterOf(session);
    const validators = (await session.reader.validatorSets()).at(-1)?.validators ?? [];
    const needed = observersNeeded(validators.length, cluster);
    const changes: ConfigChange[] = [];
    for (const id of words.map(findingNumber).sort((a, b) => a - b)) {
      const finding = await findingById(session.reader, cluster.name, id);
      const replaces = factsHash(sha256, factsOf(finding, cluster.observers, needed));
      changes.push({ type: 'finding-ratify', cluster: cluster.name, finding: id, replaces });
    }
    return changes;
  });
}

/** Another vote on changes without votes, if the committee did not decide in time. */
function ratifyBreakGlass(terminal: Terminal, id: number, options: SigningOptions): Promise<void> {
  return proposeConfig(terminal, options, async ({ reader }): Promise<readonly ConfigChange[]> => {
    const { values } = await reader.state([BRAKES_KEY, KEY.orgs]);
    const { ratifications } = await emergencies(reader, values, terminal.nowMs());
    const found = ratifications.find(({ breakGlass }) => breakGlass === id);
    if (found === undefined)
      throw new ChainError('CLI_NOT_FOUND', { what: `breakglass/${id} among those that are waiting for a decision` });
    return [{ type: 'breakglass-ratify', org: found.org as OrgId, id, uses: found.records }];
  });
}
