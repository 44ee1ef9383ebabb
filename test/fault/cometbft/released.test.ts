/** Belongs to `test/released`, but that tier must run without Go. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { expectOpens, expectUpgrades, expectVerifies } from '../../released/checks.ts';
import { StoredState } from '../../released/state.ts';
import { cometBftProgram } from '../harness/cometbft.ts';

test.each(['2611a59', 'f18d2348', '885e109d', 'a943ee48', 'fb6b2fdd'])(
  'P9: a chain that release %s ran on CometBFT is read as it was, and continues there under the newest rules',
  (release) =>
    StoredState.use(`${release}-cometbft`, async (state) => {
      for (const file of state.configs) {
        const config = parseDocument(readFileSync(file, 'utf8'));
        config.setIn(['engine', 'program'], await cometBftProgram());
        writeFileSync(file, config.toString());
      }
      await expectOpens(state);
      await state.output('status', '--wait-for=healthy', '--timeout=60s');
      await expectVerifies(state, 'approvals');
      await expectUpgrades(state);
      expect(await state.output('engine', '-o=jsonpath={.periods[*].engine}')).toBe('embedded cometbft');
    }),
);
