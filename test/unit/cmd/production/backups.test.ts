import { expect, test } from 'vitest';
import { lateBackup } from '../../../../src/client/problems/backups.ts';
import { say } from '../../../../src/text/sentence.ts';
import { backupPod } from '../../../../cmd/kubectl-chain/installation/node/objects/upload.ts';
import { valuesWith } from '../../../../cmd/kubectl-chain/installation/node/values.ts';
import { podProblem } from '../../../../cmd/kubectl-chain/installation/production/backup-runs.ts';
import { plainLine } from '../../../../src/client/problems/problem.ts';
import { backupsItem } from '../../../../cmd/kubectl-chain/installation/production/backups.ts';
import type { ItemContext } from '../../../../cmd/kubectl-chain/installation/production/item.ts';
import { UNIT_MS } from '../../../../src/files/duration.ts';

const NOW_MS = 10 * UNIT_MS.d;

/** The item of a single node that writes to a claim each hour, if the node of `org` reports this backup. */
function itemWith(org: string, lastBackupMs: number) {
  const answers = [{ status: null }, { status: { org, volume: { lastBackupMs } } }];
  const context = {
    nowMs: NOW_MS,
    replicas: 1,
    config: { backup: { everyMs: '1h' } },
    values: { org: 'acme', backup: { claim: 'backups' } },
    trials: { backups: { atMs: UNIT_MS.d, lastWorkedMs: UNIT_MS.d } },
    session: { reader: { statuses: () => Promise.resolve(answers) } },
  };
  return backupsItem(context as unknown as ItemContext);
}

test.each([
  ['acme', 'done'],
  ['beta', 'failing'],
])("if only %s has a recent backup, those on acme's claim are %s", async (org, state) => {
  expect(await itemWith(org, NOW_MS)).toMatchObject({ state });
});

test.each([
  ['', 'GKE Autopilot gives a pod 1 GiB'],
  ['backups', 'kubectl describe pods'],
])('an upload with the claim "%s" that is evicted for its use of the disk says: %s', (claim, remedy) => {
  const values = valuesWith({ org: 'acme', replicas: 4, backup: { claim, upload: { to: 'offsite:bucket' } } });
  const status = {
    phase: 'Failed',
    message: 'Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ',
  };
  const pod = { ...backupPod({ name: 'acme', namespace: 'chain', values }), status };
  expect(plainLine(podProblem({ namespace: 'chain' }, pod)!)).toContain(remedy);
});

test('check calls a backup overdue from the same moment as the node does, and in the same words', async () => {
  const lastMs = NOW_MS - 2 * UNIT_MS.h;
  expect(await itemWith('acme', lastMs)).toMatchObject({ state: 'done' });
  const late = lateBackup('backup', { everyMs: UNIT_MS.h, lastMs: lastMs - 1 }, NOW_MS);
  expect(await itemWith('acme', lastMs - 1)).toMatchObject({ state: 'failing', text: say`${late!.text}.` });
});
