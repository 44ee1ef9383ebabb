import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { caBundleIn } from '../../src/client/descriptor.ts';
import { decodeWith } from '../../src/codec/index.ts';
import { hostAndPort } from '../../src/config/config.ts';
import { documentIn, readText } from '../../src/config/files.ts';
import { bindAddress } from '../../src/config/listen.ts';
import { ChainError } from '../../src/errors/chain-error.ts';
import { PROBE_INTERVAL_MS, PROBE_TIMEOUT_MS, type FailoverOptions } from './failover.ts';

export interface FailoverFlags {
  /** host:port, also for each node. */
  readonly listen: string;
  readonly node: readonly string[];
  /** Files with PEM certificates or node descriptors. */
  readonly webhookCa: readonly string[];
}

const schema = z
  .strictObject({
    listenHost: z.string(),
    listenPort: z.int().min(0).max(65_535),
    backends: z
      .array(
        z.strictObject({
          host: z.string(),
          port: z.int().min(1).max(65_535),
          probe: z.strictObject({ url: z.url({ protocol: /^https$/ }), caPem: z.string() }),
        }),
      )
      .min(1),
    probeIntervalMs: z.int().positive().default(PROBE_INTERVAL_MS),
    probeTimeoutMs: z.int().positive().default(PROBE_TIMEOUT_MS),
    connectTimeoutMs: z.int().positive().exactOptional(),
    connectionsMax: z.int().positive().exactOptional(),
  })
  .refine(({ probeTimeoutMs, probeIntervalMs }) => probeTimeoutMs <= probeIntervalMs, {
    path: ['probeTimeoutMs'],
    error: `must not be above probeIntervalMs (default ${PROBE_INTERVAL_MS})`,
  });

/** Throws NODE_FILE_UNREADABLE, or CONFIG_INVALID and CODEC_SCHEMA with line and column. */
export function optionsFromFile(file: string): FailoverOptions {
  const what = 'failover configuration';
  const document = documentIn(what, file, readText(what, file));
  return document.check(() => decodeWith(schema, document.value, what));
}

/** Each node is probed at its own address. Throws NODE_FILE_UNREADABLE, DESCRIPTOR_INVALID, FAILOVER_NO_CA. */
export function optionsFromFlags({ listen, node, webhookCa }: FailoverFlags): FailoverOptions {
  const caPem = webhookCa.map(readCaBundle).join('\n');
  const { host, port } = bindAddress(listen);
  return {
    listenHost: host,
    listenPort: port,
    backends: node.map((address) => ({ ...hostAndPort(address), probe: { url: `https://${address}/readyz`, caPem } })),
  };
}

/** TLS ignores text that is no certificate, so the only sign of a wrong file would be that no node is ever ready. */
function readCaBundle(file: string): string {
  const pem = caBundleIn(file, readText('CA file', file), 'webhookCa');
  try {
    new X509Certificate(pem);
  } catch (cause) {
    throw new ChainError('FAILOVER_NO_CA', { file }, { cause });
  }
  return pem;
}
