import { expect, test } from 'vitest';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { changeOf } from '../../state-machine/test-chain.ts';
import { spooled } from '../../modules/admission/spools.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from './quarter.ts';

cleanUp();

test('a write without a quorum has one row for all nodes that spooled it, and is linked to its decision', async () => {
  const audited = Audited.found();
  const { chain } = audited;
  const { change: late } = audited.written('dev');
  const exec = changeOf('exec', { operation: 'CONNECT', uid: '', namespace: 'dev', user: 'ann@beta' });
  const spool = (node: string, ...changes: readonly (typeof exec)[]): void => {
    const entries = changes.map(({ attributes, commitment: { diff, strict } }) => {
      return { attributes, commitment: { diff, strict }, owners: [], receivedMs: chain.nowMs, undecided: 'NO_QUORUM' };
    });
    expect(chain.verdict(spooled(0, '', entries, { node: node as ValidatorId, keyId: late.keyId }))).toBe(
      'RECORDED OK',
    );
  };
  const { leaf } = chain.review(late);
  spool('gamma', { ...exec, attributes: { ...exec.attributes, user: 'invented' } });
  spool('alpha', late, exec, exec);
  spool('beta', exec, late, exec);
  const later = changeOf('later', { namespace: 'dev' });
  spool('delta', later);
  chain.review({ ...later, keyId: late.keyId });
  const row = { type: 'change', exception: 'no-quorum' };
  expect(await audited.report()).toMatchObject({
    summary: { changes: 6, controlPlaneWrites: 0 },
    rows: [
      { ...row, author: 'invented' },
      {
        ...row,
        type: 'event',
        notes: [expect.stringContaining('node of alpha'), expect.stringContaining(`record ${leaf}`)],
      },
      { ...row, author: 'beta/ann' },
      { ...row, author: 'beta/ann' },
      row,
      { record: leaf, exception: null },
      { exception: null, notes: [expect.stringContaining('the same write as the one without a quorum')] },
    ],
  });
});

test('a node that states an impossible time breaks neither audit nor report', async () => {
  const audited = Audited.found();
  const { attributes, commitment, keyId } = audited.written('dev').change;
  const { diff, strict } = commitment;
  const receivedMs = Number.MAX_SAFE_INTEGER;
  const entry = { attributes, commitment: { diff, strict }, owners: [], receivedMs, undecided: 'NO_QUORUM' };
  expect(audited.chain.verdict(spooled(0, '', [entry], { keyId }))).toBe('RECORDED OK');
  expect((await audited.world.run('audit', '-A', '-o', 'json')).out).toContain('"received": "9999-12-31T');
  expect((await audited.report()).rows[0]?.notes[0]).toContain('about 9999-12-31');
});
