import { entry } from '../define.ts';

const MAKE_ROOM = 'Free space on the disk or enlarge it (for a pod: kubectl chain node set --volume-size SIZE)';

export const storeErrors = {
  STORE_OTHER_CHAIN: entry<{ dir: string; expected: string; found: string }>(
    500,
    (p) => `the data directory ${p.dir} belongs to chain ${p.found}, not to ${p.expected}`,
    'Nothing was changed. Use the genesis of the chain in that directory, or set dataDir (in the chart: storage.folder) to a new directory.',
  ),
  STORE_IN_USE: entry<{ dir: string; pid: number | null; host: string | null; isLocked: boolean }>(
    500,
    (p) =>
      `the data directory ${p.dir} is in use by ${p.pid === null ? 'another process' : `process ${p.pid} on host ${p.host}`}, ` +
      (p.isLocked ? 'which is running' : 'according to its file "lock"'),
    'Stop that process first; it may be in another container. Delete the file "lock" only if the message mentions it and you are sure that the process has ended.',
  ),
  STORE_REPAIR_UNFINISHED: entry<{ dir: string }>(
    500,
    (p) => `a repair of the data directory ${p.dir} was interrupted before its last step`,
    'Run chain-node repair again: only the last step remains.',
  ),
  STORE_RESTORE_UNFINISHED: entry<{ dir: string }>(
    500,
    (p) => `a restore of the data directory ${p.dir} was interrupted after it had deleted the old database`,
    'Run the restore again, with the same backup.',
  ),
  STORE_PERMISSION: entry<{ path: string; operation: string }>(
    500,
    (p) => `no permission to ${p.operation} ${p.path}`,
    'Use a writable file system, and give the user of chain-node read and write permission for the data directory and all files in it.',
  ),
  STORE_NOT_A_FOLDER: entry<{ path: string }>(
    500,
    (p) => `${p.path} is not a directory`,
    'Set dataDir to a directory, or to a path that does not exist yet.',
  ),
  STORE_NOT_FOUND: entry<{ dir: string }>(
    500,
    (p) => `the data directory ${p.dir} contains no node database`,
    'Check the path. A node creates its database when it starts for the first time.',
  ),
  STORE_FULL: entry<{ path: string }>(
    507,
    (p) => `no space left to write ${p.path}`,
    `${MAKE_ROOM}, and start the node again. No acknowledged data is lost.`,
  ),
  STORE_RESERVE: entry<{ freeMiB: number }>(
    507,
    (p) =>
      `the disk is nearly full: its last ${p.freeMiB} MiB are reserved for votes and governed changes, and records of other writes are queued until there is space`,
    `${MAKE_ROOM}. The node then continues by itself.`,
  ),
  STORE_IO: entry<{ path: string; operation: string; detail: string }>(
    500,
    (p) => `${p.operation} failed on ${p.path}: ${p.detail}`,
    'Check the disk (dmesg, SMART), run chain-node fsck, then start the node again. After a failed write, the node database stays closed until the node restarts.',
  ),
  STORE_SCHEMA_NEWER: entry<{ found: number; supported: number }>(
    500,
    (p) => `the node database has schema ${p.found}, but this release supports only up to schema ${p.supported}`,
    'Use the release of chain-node that wrote this data directory, or a newer one.',
  ),
  STORE_SCHEMA_OLDER: entry<{ found: number; supported: number }>(
    500,
    (p) =>
      `the node database has the old schema ${p.found}, and this command cannot migrate it to schema ${p.supported}`,
    'Start the node once to migrate the data directory. If the node refuses too, start an intermediate release first.',
  ),
  STORE_HEIGHT: entry<{ height: number; last: number }>(
    500,
    (p) => `cannot store block ${p.height} after block ${p.last}`,
    'This is a bug: report it.',
  ),
  STORE_KEY: entry<{ what: string; detail: string }>(
    500,
    (p) => `invalid database key for ${p.what}: ${p.detail}`,
    'This is a bug: report it.',
  ),
  STORE_BODY_HASH: entry<{ expected: string; found: string }>(
    400,
    (p) => `the hash of the content is ${p.found}, not ${p.expected}`,
    'Fetch the content again, or from another node.',
  ),
  STORE_DAMAGED: entry<{ where: string; detail: string }>(
    500,
    (p) => `the node database is corrupt at ${p.where}: ${p.detail}`,
    'Stop the node and run chain-node repair: it rebuilds the node database from verified blocks, which it takes from this node and its peers.',
  ),
  STORE_CLOSED: entry<{ operation: string }>(
    503,
    (p) => `cannot ${p.operation}: the node database is closed`,
    'Start the node again.',
  ),
  WAL_IO: entry<{ file: string; operation: string; detail: string }>(
    500,
    (p) => `${p.operation} failed on the write-ahead log file ${p.file}: ${p.detail}`,
    'Check the disk (dmesg, SMART) and start the node again. Until then the node signs nothing, because the state of the disk is unknown.',
  ),
  WAL_FULL: entry<{ file: string }>(
    507,
    (p) => `no space left for the write-ahead log file ${p.file}`,
    `${MAKE_ROOM}, and start the node again. Until then the node signs nothing.`,
  ),
  WAL_TOO_LARGE: entry<{ bytes: number; bytesMax: number }>(
    500,
    (p) => `a write-ahead log entry has ${p.bytes} bytes; the limit is ${p.bytesMax}`,
    'Lower blockBytesMax of the chain. If it is within the documented limits, report a bug.',
  ),
  WAL_CLOSED: entry<{ operation: string }>(
    503,
    (p) => `cannot ${p.operation}: the write-ahead log is closed`,
    'Start the node again.',
  ),
} as const;
