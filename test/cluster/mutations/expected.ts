import { expect } from 'vitest';
import { isOnStore } from '../../tiers.ts';
import { actualLines, expectedLines } from './compare.ts';
import type { MutationLeaf } from './mutation-log.ts';
import type { Played } from './play.ts';
import { refusedRecords, type Row } from './row.ts';

/** The half without a policy has the result and the records that the row names. */
export function expectAdmitted(row: Row, played: Played, decisions: readonly MutationLeaf[]): void {
  for (const { ok, said } of played.attempts) {
    if (row.ends === undefined) expect(ok, said).toBe(true);
    else expect(said).toMatch(row.ends);
  }
  expect(actualLines(row.records, 'ADMITTED', played, decisions)).toEqual(
    expectedLines(row.records, 'ADMITTED', played.ns),
  );
}

/** The governed half is refused with the records that the row names, and has no effect. */
export function expectRefused(row: Row, played: Played, decisions: readonly MutationLeaf[]): void {
  const records = refusedRecords(row);
  const said = played.attempts.map((attempt) => attempt.said).join('\n');
  expect(actualLines(records, 'REFUSED', played, decisions), said).toEqual(
    expectedLines(records, 'REFUSED', played.ns),
  );
  if (records.length === 0) {
    for (const [i, { ok, said }] of played.attempts.entries()) {
      const isDenied = isOnStore && row.deniedByStore?.includes(i) === true;
      expect(`${ok} ${said}`).toMatch(isDenied ? /^false .*etcdserver: permission denied/ : (row.ends ?? /^true /));
    }
    return;
  }
  expect(played.attempts.map(({ ok }) => ok)).toEqual(played.attempts.map(() => false));
  // kubectl may show another error than ours (autoscale), but then it shows the warning; or no warning (exec), but then it shows the error.
  expect(played.attempts[0]?.said).toMatch(/proposal\/\d+ is OPEN/);
  // Nothing was created, changed or deleted.
  for (const [path, was] of played.before) {
    const is = played.after.get(path);
    expect([path, is?.uid, is?.content]).toEqual([path, was.uid, was.content]);
  }
}
