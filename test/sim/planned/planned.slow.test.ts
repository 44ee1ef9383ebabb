import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import { PlannedWork } from './planned-work.ts';

test.each([
  { seed: 1, rules: APP_VERSION_NEWEST },
  { seed: 2, rules: APP_VERSION_NEWEST - 1 },
])(
  'P8: replicas that join, leave and restart refuse no approved write, and lose no body (rules $rules)',
  async ({ seed, rules }) => {
    const { admitted, failures } = await new PlannedWork(seed, rules).run();
    expect(failures).toEqual([]);
    expect(admitted).toBeGreaterThan(30);
  },
);
