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
    "Nothing was replaced. Pass --identity FILE with the private age key of one of the backup's recipients.",
  ),
  BACKUP_KEY: entry<{ what: string; expected: string }>(
    400,
    (p) => `${p.what} is not ${p.expected}`,
    'Nothing was changed. `age-keygen -o FILE` writes a private key (the identity), which you keep, and prints its public key (the recipient).',
  ),
  BACKUP_SIGNATURE: entry<{ file: string; reason: string }>(
    400,
    (p) => `the backup ${p.file} may be forged: ${p.reason}`,
    'Nothing was replaced. Use another backup, and find out who could write this one. See "What a restore verifies" in docs/reference/recovery.md.',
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
    'Nothing was replaced. Enlarge the volume (for a pod: kubectl chain node set --volume-size SIZE), or see "Space for a backup or restore" in docs/reference/recovery.md.',
  ),
  BACKUP_JOB_TOKEN: entry<{ reason: string }>(
    403,
    (p) => `the node refuses to send a backup for this token, because ${p.reason}`,
    'Only the backup Job can fetch a backup this way. As an administrator, run `kubectl chain node backup FILE`.',
  ),
  BACKUP_JOB_FAILED: entry<{ url: string; reason: string }>(
    502,
    (p) => `the backup Job failed at ${p.url}: ${p.reason}`,
    'Run `kubectl chain status`, and see "Uploads from replicas" in docs/reference/network.md.',
  ),
  BACKUP_UNSAFE: entry<{ reason: string }>(
    409,
    (p) => `this restore could fork or halt the chain: ${p.reason}`,
    'Nothing was replaced. See "Which case is yours" in docs/operate/backup.md.',
  ),
};
