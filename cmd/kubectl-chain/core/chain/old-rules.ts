/**
 * The plugin serves the rules of the last release and later ones. On an older chain, `withSession` refuses every command
 * that is not listed here, so the code of the other commands never has to ask for the version.
 */
import type { ChainReader } from '../../../../src/client/reader.ts';
import { versionActivatedBy } from '../../../../src/client/upgrade-marks.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../../src/types/rules.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';

/** The commands that work on an older chain. Those that never read the chain, such as `keys generate`, need no entry. */
export const BEFORE_UPGRADE: ReadonlySet<string> = new Set([
  // These only read, export or verify.
  ...['status', 'version', 'whoami', 'proposals', 'wait', 'releases', 'tasks'],
  ...['audit', 'show', 'blocks', 'report', 'feed', 'export', 'verify'],
  ...['policies', 'clusters', 'bindings', 'members', 'validators', 'params', 'engine', 'tariff', 'usage', 'statement'],
  'members export',
  // The votes call `refuseOldRules` for each proposal.
  ...['propose upgrade', 'vote', 'approve', 'reject'],
  // A member who has reached the limit of open proposals must withdraw one before proposing the upgrade.
  'withdraw',
]);

/** True if a proposal with these changes does nothing but activate later rules. */
export const isUpgrade = (config: readonly ConfigChange[]): boolean =>
  config.length > 0 &&
  config.every((change) => change.type === 'tombstone' && versionActivatedBy(change.body) !== undefined);

/** The version of the rules in force if it is too old, or else undefined. It asks a node only if the chain may be old. */
export async function oldRulesOf(reader: ChainReader): Promise<number | undefined> {
  const known = reader.verifiedHead?.header.appVersion ?? (await reader.genesis()).genesis.appVersion;
  if (known >= APP_VERSION_OLDEST_SERVED) return undefined;
  // The block with the deciding vote still has the earlier version in its header, and may be the last one for a while.
  const version = await appVersionInForce(reader);
  return version < APP_VERSION_OLDEST_SERVED ? version : undefined;
}

/** Throws CLI_OLD_RULES if the chain must be upgraded first. */
export async function refuseOldRules(reader: ChainReader): Promise<void> {
  const version = await oldRulesOf(reader);
  if (version !== undefined) throw new ChainError('CLI_OLD_RULES', { version, needed: APP_VERSION_OLDEST_SERVED });
}
