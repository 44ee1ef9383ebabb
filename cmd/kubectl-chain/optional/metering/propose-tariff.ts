import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { clusterRecord } from '../../../../src/execution/active-config.ts';
import { tariffProblem } from '../../../../src/modules/metering/tariff-check.ts';
import { scheduleOf } from '../../../../src/modules/metering/tariff.ts';
import type { Pool } from '../../../../src/modules/metering/types.ts';
import type { ClusterId, Hash } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { clusterNameOf, sessionForWrite, type Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { requiredFiles, proposeConfig, type FileOptions } from '../../core/config/propose-config.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { tariffIn, type TariffFile } from './tariff-file.ts';
import { tell } from '../../core/terminal/tell.ts';

interface TariffOptions extends FileOptions {
  readonly allowEmptyPools?: boolean;
  readonly end?: boolean;
}

export function proposeTariff(terminal: Terminal, options: TariffOptions): Promise<void> {
  if (options.end === true && options.filename !== undefined) throw usageError('use either --end or -f');
  return proposeConfig(terminal, options, async (session) => {
    if (options.end === true) return ending(session);
    const files = (await documentsOf(terminal, requiredFiles(options), 'tariff', 'as-text')).map(tariffIn);
    const changes: ConfigChange[] = [];
    for (const file of files) {
      const { cluster, tariff, refusal } = file;
      if (files.find((other) => other.cluster === cluster) !== file)
        throw refusal({ path: ['cluster'], problem: `this is the second tariff for cluster ${cluster}` });
      const problem = await evaluateOnState(session.reader, (docs) => tariffProblem(docs, cluster, tariff));
      if (problem !== undefined) throw refusal(problem);
      const replaces = await newestVersion(session, cluster);
      if (replaces === versionOf(tariff) && (await paysAllObservers(session, cluster))) continue;
      if (options.allowEmptyPools !== true) await checkPools(session, file);
      changes.push({ type: 'tariff-put', cluster: cluster as ClusterId, tariff, replaces });
    }
    return changes;
  });
}

async function ending(session: Session): Promise<readonly ConfigChange[]> {
  const cluster = await clusterNameOf(session);
  const replaces = await newestVersion(session, cluster);
  if (replaces === null)
    throw new ChainError('CLI_NOTHING', { what: `cluster ${cluster} has no tariff, so there is no metering to end` });
  return [{ type: 'tariff-put', cluster, tariff: null, replaces }];
}

const newestVersion = ({ reader }: Session, cluster: string): Promise<Hash | null> =>
  evaluateOnState(reader, (docs) => scheduleOf(docs, cluster).at(-1)?.hash ?? null);

/** If not, the same tariff is proposed again for those who have become observers since. */
const paysAllObservers = ({ reader }: Session, cluster: string): Promise<boolean> =>
  evaluateOnState(reader, (docs) => {
    const paid = scheduleOf(docs, cluster).at(-1)?.paidObservers ?? [];
    return (clusterRecord(docs, cluster)?.observers ?? []).every((org) => paid.includes(org));
  });

/** A misspelled label or StorageClass would make a whole period free. The chain cannot know, so the proposer's cluster is asked. */
async function checkPools(session: Session, { cluster, tariff, refusal }: TariffFile): Promise<void> {
  const { terminal, options } = await sessionForWrite(session, cluster);
  const api = new KubeApi(terminal, options);
  for (const [i, pool] of tariff.pools.entries()) {
    const isKnown = await existsIn(api, pool).catch((error: unknown) => {
      if (!isChainError(error)) throw error;
      tell(terminal, `note: pool ${pool.name} was not compared with the cluster: ${error.message}`);
      return true;
    });
    if (isKnown) continue;
    const [field, missing] =
      pool.nodeLabel === undefined
        ? ['storageClass', `StorageClass ${pool.storageClass}`]
        : ['nodeLabel', `Node with the label ${pool.nodeLabel}`];
    const problem = `pool ${pool.name} matches nothing: cluster ${cluster} has no ${missing}; if you will add it later, use --allow-empty-pools`;
    throw refusal({ path: ['pools', i, field], problem });
  }
}

async function existsIn(api: KubeApi, { nodeLabel, storageClass }: Pool): Promise<boolean> {
  if (nodeLabel === undefined)
    return (await api.get(`/apis/storage.k8s.io/v1/storageclasses/${storageClass}`)) !== undefined;
  const nodes = await api.get(`/api/v1/nodes?labelSelector=${encodeURIComponent(nodeLabel)}&resourceVersion=0`);
  return ((nodes?.['items'] ?? []) as readonly JsonObject[]).length > 0;
}
