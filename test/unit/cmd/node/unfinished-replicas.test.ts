/** What the plugin makes of settings that a change of the number of replicas has left half written. */
import { expect, test } from 'vitest';
import type { KubeApi } from '../../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import type { PodBackup } from '../../../../cmd/kubectl-chain/installation/node/backup/pod-backup.ts';
import {
  helmNote,
  replicasAfterRestore,
} from '../../../../cmd/kubectl-chain/installation/node/backup/restore-replicas.ts';
import { liveValues } from '../../../../cmd/kubectl-chain/installation/node/live-values.ts';
import { configMap } from '../../../../cmd/kubectl-chain/installation/node/objects/node-config.ts';
import { statefulSet } from '../../../../cmd/kubectl-chain/installation/node/objects/stateful-set.ts';
import { valuesWith } from '../../../../cmd/kubectl-chain/installation/node/values.ts';

const nodeWith = (replicas: number) => ({
  name: 'acme',
  namespace: 'chain',
  values: valuesWith({ org: 'acme', replicas, backup: { claim: 'backups' } }),
});

test('the backup Job of replicas never becomes a manual edit of a single node', () => {
  const four = nodeWith(4);
  const { replicas, config } = liveValues(four.values, statefulSet(nodeWith(1)), configMap(four), undefined);
  expect([replicas, config]).toEqual([1, {}]);
});

test.each([
  { saved: 1, installed: 4, validators: 4, expected: 4 },
  { saved: 4, installed: 4, validators: 5, expected: 7 },
  { saved: 4, installed: 1, validators: 2, expected: 4 },
  { saved: 1, installed: 4, validators: 1, expected: 1 },
  // Four companies.
  { saved: 1, installed: 1, validators: 4, expected: undefined },
])('a restore starts a pod for each replica in the backup: %j', async ({ saved, installed, validators, expected }) => {
  const files = new Map([['include/stdin', Buffer.from(JSON.stringify(nodeWith(saved)))]]);
  const backup = { manifest: { validators }, files } as unknown as PodBackup;
  const withoutClaims = { run: () => Promise.resolve(new Uint8Array()) } as unknown as KubeApi;
  expect(await replicasAfterRestore(withoutClaims, backup, nodeWith(installed), {})).toBe(expected);
});

test('under Helm, a restore that changes the number gives the command that must follow', () => {
  const target = { ...nodeWith(4), isHelmManaged: true, statefulSet: statefulSet(nodeWith(4)) };
  expect(helmNote(target, 1).join()).toMatch(/helm upgrade acme .*--take-ownership --set-json replicas=1$/);
  expect(helmNote(target, 4)).toEqual([]);
});
