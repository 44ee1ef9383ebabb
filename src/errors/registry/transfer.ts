import { entry } from '../define.ts';

/** The commands of `chain-node store`. */
export const transferErrors = {
  DUMP_INVALID: entry<{ file: string; line: number; problem: string }>(
    400,
    (p) => `${p.file}:${p.line}: ${p.problem}`,
    'Copy the file again, byte for byte, from the machine that wrote it.',
  ),
  DUMP_HASH_MISMATCH: entry<{ file: string; expected: string; actual: string }>(
    409,
    (p) => `${p.file} has the SHA-256 ${p.actual}, but the organisations agreed on ${p.expected}`,
    'Ask another organisation for a copy of the import file that they voted on.',
  ),
  DUMP_UNWRITABLE: entry<{ file: string; reason: string }>(
    500,
    (p) => `cannot write ${p.file}: ${p.reason}`,
    'Nothing was written. Choose a directory that exists, that you may write to, and that has enough space.',
  ),
  ETCD_ACCESS_INVALID: entry<{ problem: string }>(
    400,
    (p) => `cannot connect to etcd: ${p.problem}`,
    'Use the same values as the API server: one of its --etcd-servers, such as https://127.0.0.1:2379, and its --etcd-cafile, --etcd-certfile and --etcd-keyfile.',
  ),
  ETCD_REQUEST_FAILED: entry<{ endpoint: string; reason: string }>(
    502,
    (p) => `${p.endpoint}: ${p.reason}`,
    'Check that etcd or the node is running at this address, and that you gave the same certificates as its API server uses. Then run the command again.',
  ),
  IMPORT_SOURCE_IN_USE: entry<{ endpoint: string }>(
    409,
    (p) => `an API server still uses ${p.endpoint}, and its later writes would be lost`,
    'Stop all API servers, leave etcd running, and try again after 15 seconds.',
  ),
  IMPORT_NO_CLUSTER: entry<{ endpoint: string }>(
    404,
    (p) => `${p.endpoint} has no key below /registry/`,
    "Give the address of the cluster's etcd. The store works only with the default --etcd-prefix.",
  ),
  IMPORT_NOT_JSON: entry<{ keys: number; examples: readonly string[] }>(
    400,
    (p) => `some values in etcd are not plain JSON: ${p.examples.join(', ')} (${p.keys} in total)`,
    'Start the API servers with --storage-media-type=application/json, and with `identity` as the first encryption provider. Rewrite all objects as docs/optional/store.md shows, and import again.',
  ),
  EXPORT_TARGET_NOT_EMPTY: entry<{ endpoint: string; keys: number }>(
    409,
    (p) => `${p.endpoint} is not empty (number of keys: ${p.keys})`,
    'Nothing was written. Export into a new etcd, before any API server has used it.',
  ),
  EXPORT_TARGET_BEHIND: entry<{ endpoint: string; revision: number; needed: number }>(
    409,
    (p) => `${p.endpoint} is at revision ${p.revision}, but clients have already seen revision ${p.needed}`,
    'Nothing was written. Save a snapshot of the empty etcd, and start it from `etcdutl snapshot restore FILE --bump-revision 1000000000 --mark-compacted`.',
  ),
  EXPORT_INCOMPLETE: entry<{ endpoint: string; isEmpty: boolean; reason: string }>(
    502,
    (p) =>
      `the export failed, and ${p.endpoint} ${p.isEmpty ? 'is empty again' : 'may hold some of the exported keys'}: ${p.reason}`,
    'Do not start an API server on that etcd. Fix the cause, and export again into an empty etcd.',
  ),
  TRANSFER_INTERRUPTED: entry<{ keys: number }>(
    500,
    (p) => `interrupted after ${p.keys} keys`,
    'Nothing was kept. Run the command again.',
  ),
  STORE_NOT_CONFIGURED: entry<{ file: string }>(
    400,
    (p) => `${p.file} has no section \`store\``,
    'Add a `store` section to this file. For an example, see "Set it up" in docs/optional/store.md.',
  ),
  STORE_CERTIFICATES_UNFIT: entry<{ problem: string; files: readonly string[] }>(
    409,
    (p) => `cannot use the certificates of the store (${p.files.join(', ')}): ${p.problem}`,
    'Nothing was overwritten. The store needs five certificate and key files that nothing else uses. To replace them, delete all five, run the command again, and restart the node and its API servers.',
  ),
} as const;
