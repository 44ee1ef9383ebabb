import { at } from '../../../../src/change/json.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { replicaId } from '../../../../src/governance/replicas.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../../src/types/rules.ts';
import { rulesOf } from '../../../../src/review/chain/app-version.ts';
import { companyStatuses, everyStatus } from '../../core/chain/replica-statuses.ts';
import type { Session } from '../../core/chain/session.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { isEndpoint } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

interface UpgradeOptions extends SigningOptions {
  readonly to?: string;
  /** Organisations whose nodes may stop. */
  readonly without?: readonly string[];
}

/**
 * Proposes a later version of the rules, for the block after the vote. A node whose binary does not know this version stops signing. So each node
 * must confirm that it does, or the user must exclude it by name.
 */
export function proposeUpgrade(terminal: Terminal, options: UpgradeOptions): Promise<void> {
  const target = targetOf(options);
  return proposeConfig(terminal, options, async (session) => {
    const rules = await rulesOf(session.reader);
    if (target <= rules.version) {
      const why = options.to === undefined ? ', and this release supports no later one' : ', and cannot go back';
      throw new ChainError('CLI_NOTHING', {
        what: `the chain already uses version ${rules.version} of the chain rules${why}`,
      });
    }
    const upgrade = rules.changesUpTo(target);
    const version = rules.versionAfter(upgrade);
    const behind = (await nodesBehind(session, version)).filter(({ org }) => options.without?.includes(org) !== true);
    if (behind.length > 0) throw new ChainError('CLI_UPGRADE_TOO_EARLY', { version, behind });
    return upgrade;
  });
}

function targetOf({ to }: UpgradeOptions): number {
  if (to === undefined) return APP_VERSION_NEWEST;
  const target = /^[1-9]\d*$/.test(to) ? Number(to) : NaN;
  if (target >= APP_VERSION_OLDEST_SERVED && target <= APP_VERSION_NEWEST) return target;
  throw usageError(
    `--to=${to}: must be a version of the chain rules from ${APP_VERSION_OLDEST_SERVED} to ${APP_VERSION_NEWEST}`,
  );
}

/** Validators that do not confirm that they know these rules, and why. A further replica is named by its id. */
async function nodesBehind(
  session: Session,
  version: number,
): Promise<readonly { readonly org: string; readonly reason: string }[]> {
  const { reader, options } = session;
  const validators = await session.validators();
  const published = options.endpoint === undefined ? validators.map(({ apiUrl }) => apiUrl).filter(isEndpoint) : [];
  const known = new Map<string, number>();
  for (const status of everyStatus(await companyStatuses(reader, [...new Set([...reader.endpoints, ...published])]))) {
    const { org } = status;
    if (typeof org !== 'string') continue;
    const id = replicaId(org, Number(at(status, 'replica', 'number') ?? 0));
    // A node may claim to be that of another organisation, so the lowest version counts.
    known.set(id, Math.min(known.get(id) ?? Infinity, Number(status['appVersionNewest'] ?? 1)));
  }
  return validators.flatMap(({ id: org }) => {
    const newest = known.get(org);
    if (newest === undefined) return [{ org, reason: 'is unreachable' }];
    return newest < version ? [{ org, reason: `supports only version ${newest}` }] : [];
  });
}
