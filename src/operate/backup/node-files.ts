/** Where the entries of a backup archive are on a node. The names are those of `keygen`, whatever paths the configuration has. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { NodeConfig } from '../../config/config.ts';

/** Below the data directory, and below `data/` of an archive. */
export const DATABASES = ['db/data.mdb', 'store/db/data.mdb'] as const;

type Paths = ReadonlyMap<string, string>;

/** Follows links, because the files of a mounted Secret are links. */
export const filesIn = (dir: string): readonly string[] =>
  existsSync(dir) ? readdirSync(dir).filter((name) => statSync(join(dir, name)).isFile()) : [];

/** Paths below the data directory. No peer can supply these keys to the only node. */
export const dataKeysIn = (dataDir: string): readonly string[] => [
  ...filesIn(join(dataDir, 'cluster-keys')).map((name) => `cluster-keys/${name}`),
  ...['cometbft-node.pem'].filter((name) => existsSync(join(dataDir, name))),
];

/** Keys and certificates; not all need exist. `tlsDir` is listed for the authorities. The passphrase is left out on purpose. */
export function identityFiles(config: NodeConfig, tlsDir: string): Paths {
  const { keys, api } = config;
  const paths = new Map([['keys/vote.pem', keys.vote]]);
  for (const purpose of ['tx', 'checkpoint'] as const)
    for (const suffix of ['', '.next']) paths.set(`keys/${purpose}.pem${suffix}`, keys[purpose] + suffix);
  for (const name of filesIn(tlsDir))
    if (/^(api|webhook)\b.*\.(key|crt)$/.test(name)) paths.set(`tls/${name}`, join(dirname(api.key), name));
  for (const server of ['peer', 'api', 'webhook'] as const) {
    const pair = config[server];
    if (pair !== undefined) paths.set(`tls/${server}.key`, pair.key).set(`tls/${server}.crt`, pair.certificate);
  }
  const keysDir = dirname(keys.vote);
  if (basename(keysDir) === 'keys') paths.set('descriptor.json', join(dirname(keysDir), 'descriptor.json'));
  return paths;
}

/** What connects the node with its cluster. An existing file is newer than that of a backup, so a restore only adds missing ones. */
export function accessFiles({ webhook, cluster }: NodeConfig): Paths {
  const paths = {
    'hook-path': webhook?.pathSecretFile,
    'client-ca.crt': webhook?.clientCa,
    'observer.kubeconfig': cluster?.kubeconfig,
  };
  return new Map(Object.entries(paths).flatMap(([name, path]) => (path === undefined ? [] : [[name, path]])));
}
