/** The short form of `npm run soak -- year`. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { RELEASES } from '../../../tools/control-plane/releases.ts';
import { imitation, upgrade } from './upgrades.ts';
import { governProduction, release } from './votes.ts';
import { playYear } from './year.ts';

test('the manual and the chart name the oldest version that is tested', () => {
  const minor = RELEASES[0].replace(/\.\d+$/, '');
  const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
  expect(read('docs/operate/upgrade.md')).toContain(`supports Kubernetes ${minor} and later`);
  expect(read('manifests/chart/Chart.yaml')).toContain(`>=${minor}.0-0`);
});

test('P1 P4 P6 the main job works on the oldest Kubernetes, an upgrade passes with RBAC governed, and only an imitation is found', async () => {
  const faults = await playYear({ failClosed: 'governed', hasAuditLog: false }, [
    governProduction,
    release('web:2'),
    upgrade('1.31.4', 'down'),
    imitation('system:controller:job-controller', 'up'),
  ]);
  expect(faults).toEqual({ lockOuts: [], falseFindings: [], missedBypasses: [], needlessVotes: [], downtimes: [] });
}, 900_000);
