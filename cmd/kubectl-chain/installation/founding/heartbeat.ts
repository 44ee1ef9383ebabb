/** `init --heartbeat-file`. The URL is a secret, so it comes from a file, and goes only into a Secret. */
import { isSafeAddress } from '../../../../src/config/receiver.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { firstLineOf } from '../../../../src/files/text.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { applyAll } from '../../core/installed-gate/writes.ts';
import { patched, type NodeSpec, type NodeValues } from '../node/values.ts';
import { readText } from '../../core/terminal/files.ts';
import { usageError } from '../../core/terminal/usage-error.ts';

const RECEIVER = { urlFile: '/notify/heartbeat', format: 'heartbeat' };

/** Throws CLI_USAGE, CLI_FILE; neither shows the URL. */
export function heartbeatUrlIn(file: string): string {
  if (/^https?:\/\//i.test(file)) throw usageError('--heartbeat-file: give a file with the URL, which is a secret');
  const url = firstLineOf(readText(file)).trim();
  if (isSafeAddress(url)) return url;
  throw new ChainError('CLI_FILE', { file, reason: 'its first line must be the https:// URL for the heartbeat' });
}

/** Stores the URL in the Secret of the node's receivers, beside its other keys, and returns the values that use it. */
export async function withHeartbeat(
  kube: KubeApi,
  { name, namespace, values }: NodeSpec,
  url: string | undefined,
): Promise<NodeValues> {
  if (url === undefined) return values;
  const secret = values.notify.secret || `${name}-notify`;
  const data = { heartbeat: Buffer.from(url).toString('base64') };
  await applyAll(kube, [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: secret, namespace }, data }]);
  const { receivers } = values.notify;
  const hasIt = receivers.some((receiver) => 'urlFile' in receiver && receiver.urlFile === RECEIVER.urlFile);
  return patched(values, { notify: { secret, receivers: hasIt ? receivers : [...receivers, RECEIVER] } });
}
