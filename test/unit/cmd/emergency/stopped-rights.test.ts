/** What the plugin says about the later rights of an approval during a planned brake. */
import { expect, test } from 'vitest';
import { statusWithStoppedRights } from '../../../../cmd/kubectl-chain/change/changes/author-apply/plan.ts';
import { openSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { readPolicies } from '../../../../src/execution/active-config.ts';
import { approvalStatus } from '../../../../src/modules/admission/approval-status.ts';
import { plannedStopFor } from '../../../../src/modules/admission/permission.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { brakeWarnings } from '../../../../src/review/context/planned-brakes.ts';
import type { GrantList } from '../../../../src/types/grant.ts';
import { GovernedObject } from '../../modules/admission/results/governed-object.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { emergencyGenesis, HOUR_MS, planBrake, weeklyPlanOf } from '../../modules/emergency/acts.ts';
import { alone, sha256 } from '../../state-machine/test-chain.ts';
import { cleanUp, terminalOf } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

const sessionOf = ({ world }: Audited) => openSession(terminalOf(world, { out: '', err: '' }), {});

test('--apply finds the brake that stops the way forward after a rollback, but does not blame it for another change', async () => {
  const web = new GovernedObject({ chain: alone(emergencyGenesis()).ready() });
  web.voted({ image: 'v1' });
  web.voted({ image: 'v2' });
  expect(web.admits({ image: 'v1' })).toBe(true);
  const brake = planBrake(web.chain, 0, HOUR_MS);
  const { reader } = await sessionOf(new Audited(web.chain));
  const judged = (statusOf: typeof approvalStatus, image: string) =>
    evaluateOnState(reader, (docs) => {
      const [change, { nowMs }] = [web.change(web.live, { image }), web.chain];
      const status = statusOf(docs, sha256, readPolicies(docs), change, nowMs, APP_VERSION_NEWEST);
      return [status.kind, plannedStopFor(docs, sha256, status, change.attributes, nowMs)?.id];
    });
  expect(await judged(approvalStatus, 'v2')).toEqual(['unproposed', undefined]);
  expect(await judged(statusWithStoppedRights, 'v2')).toEqual(['valid-result', brake]);
  expect(await judged(statusWithStoppedRights, 'v3')).toEqual(['unproposed', undefined]);
});

test.each<[Pick<GrantList, 'groups' | 'followUps'>, string | undefined]>([
  [{ groups: [{ names: ['apply', 'repeat', 'keep'], changes: [0] }] }, undefined],
  [{ groups: [{ names: ['apply', 'rerun'], changes: [0] }] }, 'running a hook again'],
  [{ groups: [], followUps: [{ name: 'test', object: '' as never, digest: '' as never }] }, 'helm test'],
])('the review of a pass with the grants %j names these later rights: %s', async (list, rights) => {
  const audited = Audited.found();
  const { chain } = audited;
  decide(chain, [weeklyPlanOf(chain, [[HOUR_MS, 2 * HOUR_MS]])]);
  const { change } = audited.written('prod-web', 'ci');
  chain.propose('alpha', [change], { body: { terms: { passesBrakes: [1] } } });
  const grants = { ...list, deployer: 'ci', passesBrakes: [1] };
  const proposal = { ...chain.proposal(2), grants, details: chain.details([change]), uses: [] };
  const { reader } = await sessionOf(audited);
  const [warning = ''] = await evaluateOnState(reader, (docs) => brakeWarnings(docs, chain.nowMs, proposal));
  expect(warning).toContain('PASSES');
  expect(warning.split('later rights also pass the brake while they last: ')[1]).toBe(rights);
});
