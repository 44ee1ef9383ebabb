import { entry } from '../define.ts';

export const backupErrors = {
  BACKUP_DAMAGED: entry<{ file: string; reason: string }>(
    400,
    (p) => `the backup ${p.file} is unreadable or corrupt: ${p.reason}`,
    'Nothing was replaced. Copy the backup again, or use an earlier one.',
  ),
  BACKUP_FOREIGN: entry<{ file: string; found: string; expected: string }>(
    400,
    (p) => `the backup ${p.file} belongs to ${p.found}, not to ${p.expected}`,
    'Nothing was replaced. Use a backup of this node.',
  ),
  BACKUP_ENCRYPTED: entry<{ file: string; reason: string }>(
    400,
    (p) => `the backup ${p.file} is encrypted, and ${p.reason}`,
    'Nothing was replaced. Give --identity FILE, with the private age key of one of its recipients.',
  ),
  BACKUP_KEY: entry<{ what: string; expected: string }>(
    400,
    (p) => `${p.what} is not ${p.expected}`,
    'Nothing was changed. `age-keygen -o FILE` writes an identity, which stays with you, and prints its public key, the recipient.',
  ),
  BACKUP_SIGNATURE: entry<{ file: string; reason: string }>(
    400,
    (p) => `the backup ${p.file} may be forged: ${p.reason}`,
    'Nothing was replaced. Use another backup, and find out who could write this one. See "What a restore verifies" in docs/operate/backup.md.',
  ),
  BACKUP_DATA_LOSS: entry<{ height: number; time: string; seen: string }>(
    409,
    (p) =>
      `the backup ends at height ${p.height} (${p.time}), and no other node has the later blocks${p.seen}. All later records are lost, and later votes, uses of approvals and key freezes are undone`,
    'Nothing was replaced. If there is no newer backup, no validator has joined since, and the old node will never run again, add --accept-data-loss REASON. The log then shows the loss to members and auditors.',
  ),
  BACKUP_NO_SPACE: entry<{ needed: string; room: string }>(
    507,
    (p) => `a copy of the database needs ${p.needed}, but there is room for only ${p.room}`,
    'Nothing was replaced. Grow the volume; for a pod: kubectl chain node set --volume-size SIZE. Or see "Space" in docs/operate/backup.md.',
  ),
  BACKUP_JOB_TOKEN: entry<{ reason: string }>(
    403,
    (p) => `the node gives no backup for this token, because ${p.reason}`,
    'Only the Job for backups can fetch one this way. An administrator runs `kubectl chain node backup FILE`.',
  ),
  BACKUP_JOB_FAILED: entry<{ url: string; reason: string }>(
    502,
    (p) => `the Job for backups failed at ${p.url}: ${p.reason}`,
    'Run `kubectl chain status`, and see "With replicas" in docs/operate/backup.md.',
  ),
  BACKUP_UNSAFE: entry<{ reason: string }>(
    409,
    (p) => `this restore could fork or halt the chain: ${p.reason}`,
    'Nothing was replaced. See "Which case is yours" in docs/operate/backup.md.',
  ),
};
