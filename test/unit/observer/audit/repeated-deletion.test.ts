import { expect, test } from 'vitest';
import { wasBeingDeleted } from '../../../../src/observer/audit/repeated-deletion.ts';
import type { LoggedWrite } from '../../../../src/observer/log/record-reader.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';

const POD = { group: '', resource: 'pods', namespace: 'shop', name: 'web' };

/** Times are relative to the DELETE that no webhook saw. */
function admitted(operation: 'CREATE' | 'DELETE', timeMs: number, name = POD.name): LoggedWrite {
  const attributes = { ...POD, name, operation, subresource: '' } as ChangeAttributes;
  return { leaf: 0, timeMs, attributes, owners: [], isAdmitted: true };
}

/** It reaches the log three seconds after the node received it. */
function spooledDeletion(receivedMs: number, name?: string): LoggedWrite {
  return { ...admitted('DELETE', receivedMs + 3_000, name), receivedMs, isAdmitted: false };
}

test.each<[string, readonly LoggedWrite[], boolean]>([
  ['an earlier deletion explains', [admitted('DELETE', -60_000)], true],
  ['an earlier deletion that is still in a spool explains', [spooledDeletion(-100), spooledDeletion(100)], true],
  ['the later deletion by the kubelet does not explain', [spooledDeletion(100)], false],
  ['a later deletion by a person does not explain', [admitted('DELETE', 1_000)], false],
  ['the deletion of another Pod does not explain', [spooledDeletion(-100, 'db')], false],
  ['the deletion of a predecessor does not explain', [spooledDeletion(-60_000), admitted('CREATE', -30_000)], false],
])('P4 %s a DELETE that no webhook saw', async (_what, history, expected) => {
  let nowMs = 0;
  async function* writes(): AsyncGenerator<LoggedWrite, void> {
    yield* history.filter(({ timeMs }) => timeMs <= nowMs).toReversed();
  }
  const deps = { records: { writes }, caughtUp: async () => true, sleep: async (ms: number) => void (nowMs += ms) };
  expect(await wasBeingDeleted(deps, POD, 0)).toBe(expected);
});
