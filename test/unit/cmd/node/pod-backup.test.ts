import { expect, test } from 'vitest';
import { clientBinding, clientRole } from '../../../../cmd/kubectl-chain/core/cluster/client-access.ts';
import {
  namespaceObjects,
  needsUsersOfChain,
  type PodBackup,
} from '../../../../cmd/kubectl-chain/installation/node/backup/pod-backup.ts';
import { DEFAULT_VALUES } from '../../../../cmd/kubectl-chain/installation/node/values.ts';

const NODE = { name: 'acme', namespace: 'chain', values: DEFAULT_VALUES };
const MEMBERS = clientBinding('chain', ['alice', 'carol']);
const AUDITOR = { ...clientBinding('chain', ['ida']), metadata: { name: 'ida', namespace: 'chain' } };

/** The RoleBindings that a restore takes from what `node backup` saved, and whether it asks the chain for the members' users. */
function restored(validators: number, ...bindings: readonly object[]): [readonly string[], boolean] {
  const state = Buffer.from(JSON.stringify({ ...NODE, rbac: [clientRole('chain'), ...bindings] }));
  const manifest = { validators } as PodBackup['manifest'];
  const backup: PodBackup = { manifest, files: new Map([['include/stdin', state]]), dataBytes: 0 };
  const created = namespaceObjects(backup, NODE).filter(({ kind }) => kind === 'RoleBinding');
  return [created.map(({ metadata }) => metadata.name), needsUsersOfChain(backup)];
}

test('a node with peers admits the members of today to its pod, not those of its backup', () => {
  expect(restored(4, MEMBERS, AUDITOR)).toEqual([['ida'], true]);
});

test('the only node returns to the members of its backup', () => {
  expect(restored(1, MEMBERS, AUDITOR)).toEqual([['kubectl-chain-client', 'ida'], false]);
});

test('a namespace that had no binding for the members gets none', () => {
  expect(restored(4, AUDITOR)).toEqual([['ida'], false]);
});
