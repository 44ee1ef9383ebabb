import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { lives } from '../../life/acts.ts';
import { live } from '../../life/life.ts';
import { StateMachineWorld } from './state-machine-world.ts';

const RULES = Number(process.env['LIFE_RULES'] ?? APP_VERSION_NEWEST);
const COUNT = Number(process.env['LIFE_COUNT'] ?? 50);
/** Shrinking plays some hundred lives. */
const TIMEOUT_MS = (COUNT + 500) * 2_000;

test(
  'P1 in the random life of a company, an approval admits all that its review promised, and nothing else',
  { timeout: TIMEOUT_MS },
  async () => {
    const holds = fc.property(
      lives(14, {
        hasNights: RULES >= SINCE_VERSION.incidents,
        isWide: true,
        hasBrakes: RULES >= SINCE_VERSION.plannedBrakes,
        hasReasons: RULES >= SINCE_VERSION.requiredReasons,
      }),
      async (life) => {
        const { violations, journal } = await live(new StateMachineWorld(RULES, life.setting), life);
        expect(violations, journal.join('\n')).toEqual([]);
      },
    );
    await fc.assert(holds, { numRuns: COUNT, plugins: [fc.unbiased()] });
  },
);
