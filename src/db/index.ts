export {
  copyDatabase,
  type NewDatabase,
  openDatabase,
  openDatabaseForReading,
  repairCompleteMarker,
  repairFolder,
  restoreMarker,
} from './open-database.ts';
export { databaseFolder, NodeDatabase, type CommittedBlock } from './node-database.ts';
export { LocalValues } from './lmdb/local.ts';
export { Table, type Write as TableWrite } from './lmdb/table.ts';
export { ProcessLock } from './lmdb/process-lock.ts';
export { looksCut, requireReadable } from './lmdb/readable.ts';
export { lackedHeights, type HistoryGap } from './lmdb/spaces.ts';
export type { BodyInfo } from './lmdb/bodies.ts';
export type { IndexKeys, IndexPage } from './lmdb/audit-index.ts';
export { Spool } from './spool/spool.ts';
export type { Disk } from './wal/disk.ts';
export { nodeDisk } from './wal/node-disk.ts';
export { openWal, type OpenWalOptions } from './wal/open.ts';
export { checkDatabase, type LedgerFunctions, type Problem, type ProblemCode } from './integrity.ts';
