/** Which secret `install` writes into the gate's URLs. */
import { fileSecretOf, keyOf } from '../../../../src/change/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Session } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { blindNode, secretObstacle } from '../../core/installed-gate/new-secret.ts';
import {
  installedKeys,
  keyed,
  keysIn,
  newKeys,
  refusing,
  secretReports,
  showsSecret,
  type Keys,
} from '../../core/installed-gate/path-keys.ts';
import { gateEntries, type GateSettings } from '../../core/installed-gate/settings.ts';
import { hasStaticGuard } from '../../core/installed-gate/static-guard.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { inline } from '../../../../src/text/terminal.ts';

interface Situation {
  readonly record: ClusterRecord;
  readonly installed: JsonObject | undefined;
  /** The chain expects a gate that the cluster has lost, or that somebody has changed. Who knows its secret is then unknown. */
  readonly isRepair: boolean;
  /** The flag. Absent: only if the old secret may be known. */
  readonly newSecret: boolean | undefined;
}

export interface SecretPlan {
  readonly settings: GateSettings;
  /** Whether the nodes must learn a key before the gate may use it. */
  readonly changesKey: boolean;
  /** Why the gate keeps a secret that may be known. */
  readonly secretWarning?: string;
}

/** Throws CLI_USAGE, CLI_INSTALL. */
export async function planSecret(
  session: Session,
  kube: KubeApi,
  chosen: Omit<GateSettings, 'isConfirmed'>,
  { record, installed, isRepair, newSecret }: Situation,
): Promise<SecretPlan> {
  const urls = [...chosen.urls.values()];
  if (newSecret === true && urls.every((url) => fileSecretOf(url) === ''))
    throw usageError(
      '--new-secret: no webhook of this gate has a secret path. To replace certificates, see docs/operate/node.md#certificates',
    );
  const withKeys = (keys: Keys): GateSettings => ({
    ...chosen,
    isConfirmed: true,
    urls: new Map([...chosen.urls].map(([hook, url]) => [hook, keyed(url, keys)])),
    recordUrl: chosen.recordUrl && keyed(chosen.recordUrl, keys),
  });
  // People and scripts give the URL that they first installed, which has no key.
  const before = installedKeys(installed);
  const kept = new Map([...keysIn(urls)].map(([secret, key]) => [secret, key || (before.get(secret) ?? '')]));
  if (kept.size === 0) return { settings: withKeys(kept), changesKey: false };

  const hasChosenKey = urls.some((url) => keyOf(url) !== '');
  const reports = await secretReports(session, record);
  // The gate has gone back to a replaced secret, or would after an uninstallation.
  const isKnown =
    installed === undefined
      ? refusing(reports, { webhooks: gateEntries(record, withKeys(kept)) }).some(
          ({ accepted }) => accepted.length > 0,
        ) && !hasChosenKey
      : reports.some(({ mayBeKnown }) => mayBeKnown);
  const isWanted = newSecret ?? (showsSecret(installed) || isKnown || (isRepair && !hasChosenKey));
  const changesKey = isRepair || [...kept].some(([secret, key]) => key !== (before.get(secret) ?? ''));
  if (!isWanted && !changesKey) return { settings: withKeys(kept), changesKey };

  // During a repair, the observers may lack the roles that this command gives back.
  const blind = newSecret === undefined && !isRepair ? blindNode(reports) : undefined;
  const found = isWanted ? (blind ?? (await secretObstacle(kube, record, chosen.urls, reports))) : undefined;
  if (isWanted && found === undefined) return { settings: withKeys(newKeys(kept)), changesKey: true };
  if (found !== undefined && newSecret === true)
    throw new ChainError('CLI_INSTALL', {
      problem: inline(`cannot replace the secret: ${found.obstacle}`),
      remedy: `Nothing was changed. ${found.remedy}`,
    });
  const settings = withKeys(kept);
  const isOtherKey = refusing(reports, { webhooks: gateEntries(record, settings) }).length > 0;
  if (changesKey && isOtherKey && (await hasStaticGuard(kube, record)))
    throw new ChainError('CLI_INSTALL', {
      problem: 'the static guard uses a different secret from this gate, so the nodes would no longer answer it',
      remedy: "Nothing was changed. Give --hook NAME=URL with the URLs in the static guard's file.",
    });
  const secretWarning = found && `the gate keeps its secret, which may have leaked: ${found.obstacle}. ${found.remedy}`;
  return { settings, changesKey, ...(secretWarning && { secretWarning }) };
}
