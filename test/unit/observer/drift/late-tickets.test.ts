import { expect, test } from 'vitest';
import { LateTickets } from '../../../../src/observer/drift/late-tickets.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { CLUSTER } from '../../state-machine/test-chain.ts';
import { ticketed } from '../../modules/emergency/tickets.ts';

const web = { group: 'apps', resource: 'deployments', namespace: 'prod-web', name: 'web' };

test('a record may come late only for what tickets cover, and only after a time without a quorum', () => {
  let nowMs = 1_000_000;
  let connected = ['beta', 'gamma'] as ValidatorId[];
  const late = new LateTickets({
    cluster: CLUSTER,
    reader: ticketed().app,
    connected: () => connected,
    now: () => nowMs,
  });
  // It does not know what was before.
  expect(late.mayCover(web, nowMs)).toBe(true);
  nowMs += 600_001;
  late.check();
  expect(late.mayCover(web, nowMs)).toBe(false);
  connected = ['gamma'] as ValidatorId[];
  late.check();
  const lostMs = nowMs;
  connected = ['beta', 'gamma'] as ValidatorId[];
  nowMs += 5_000;
  late.check();
  expect(late.mayCover(web, lostMs - 1_000)).toBe(true);
  expect(late.mayCover(web, nowMs)).toBe(true);
  expect(late.mayCover({ ...web, namespace: 'prod-api' }, lostMs)).toBe(false);
  expect(late.mayCover({ ...web, group: '', resource: 'secrets' }, lostMs)).toBe(false);
  nowMs = lostMs + 100_000;
  expect(late.mayCover(web, nowMs)).toBe(false);
  expect(late.mayCover(web, lostMs)).toBe(true);
  nowMs = lostMs + 600_001;
  expect(late.mayCover(web, lostMs)).toBe(false);
});
