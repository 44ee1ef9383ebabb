import { beforeEach, expect, test } from 'vitest';
import { controllerProblems } from '../../../../cmd/kubectl-chain/installation/gate/reported-problems.ts';
import { commandsIn } from '../../../../src/client/problems/problem.ts';
import { conditionOf } from '../../../../src/notify/conditions.ts';
import { controllerProblem } from '../../../../src/notify/gate-problems.ts';
import { roleEntry } from '../../../../src/governance/controllers/roles.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { AdmissionOutcome } from '../../../../src/ports/admission-ledger.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { RefusedControllers } from '../../../../webhook/ledger/refused-controllers.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { attributesOf } from '../../state-machine/test-chain.ts';

type Write = Partial<ChangeAttributes>;
const BINDING: Write = { operation: 'CREATE', group: '', resource: 'pods', subresource: 'binding' };
const KEDA = 'system:serviceaccount:keda:operator';

let state: { policies: readonly Policy[]; operators: OperatorWrites[]; nowMs: number };
let controllers: RefusedControllers;
beforeEach(() => {
  state = { policies: [governing('shop')], operators: [], nowMs: 0 };
  controllers = new RefusedControllers({
    isMember: (user) => user === 'alice',
    policies: () => state.policies,
    operators: () => state.operators,
    now: () => state.nowMs,
  });
});

function decide(write: Write, times = 3, kind = 'refused', code = 'GOVERNANCE_VOTES_REQUIRED'): void {
  const attributes = attributesOf({
    user: 'cloud',
    namespace: 'shop',
    subresource: 'scale',
    paths: ['/spec/replicas'],
    ...write,
  });
  for (let i = 0; i < times; i++) controllers.decided(attributes, { kind, code } as AdmissionOutcome);
}

function commands(): readonly (string | undefined)[] {
  const status = { cluster: { name: 'main', refusedControllers: controllers.current().map((one) => ({ ...one })) } };
  const offers = controllerProblems([status, status, {}], false).flatMap(({ remedies }) =>
    remedies.flatMap(commandsIn),
  );
  return offers.map(({ value }) => value.split('kubectl chain ')[1]);
}

test.each<[Write, number, string]>([
  [BINDING, 3, 'propose cluster --scheduler cloud'],
  [{ user: KEDA, credential: 'token' }, 3, 'propose exemption --serviceaccount keda:operator --refused'],
  ...['ci:postgres-operator', 'argocd:argocd-redis-secret-init'].map((account): [Write, number, string] => [
    { user: `system:serviceaccount:${account}`, credential: 'token' },
    3,
    `propose exemption --serviceaccount ${account} --refused`,
  ]),
  [{ user: KEDA }, 3, `audit -A --actor ${KEDA}`],
  [{ user: 'system:lb' }, 3, 'propose exemption --actor system:lb --refused'],
  [{ user: 'a $(b)' }, 5, "propose exemption --actor 'a $(b)' --refused"],
])('%j is reported after %i refusals, with %s', (write, times, command) => {
  decide(write, times - 1);
  expect(commands()).toEqual([]);
  decide(write, 1);
  expect(commands()).toEqual([command]);
});

test.each<[string, Write, string?]>([
  ['a member', { ...BINDING, user: 'alice' }],
  ['a person without a key', { user: 'manager@example.com' }],
  ['a person after a new login', { user: 'arn:aws:sts::1:assumed-role/ops/session-2', subresource: 'status' }],
  ['what voters have rejected', { user: 'system:lb' }, 'GOVERNANCE_REJECTED'],
  ['a deployer', { user: 'system:serviceaccount:argocd:controller', credential: 'token' }],
  ['an operator that deploys', { user: 'system:serviceaccount:ops:flux-operator', credential: 'token' }],
  ['whoever changes images', { subresource: '', paths: ['/spec/template/spec/containers/0/image'] }],
  ['what a brake stops', BINDING, 'GOVERNANCE_BRAKE'],
])('nobody is advised to exempt %s', (_what, write, code) => {
  decide(write, 20, 'refused', code);
  expect(commands()).toEqual([]);
});

test('the role of autoscaler is for whoever reports on autoscalers', () => {
  decide({ group: 'autoscaling', resource: 'horizontalpodautoscalers', subresource: 'status' }, 1, 'admitted');
  decide({}, 10);
  expect(commands()).toEqual(['propose cluster --autoscaler cloud']);
});

test.each<[string, () => unknown]>([
  ['a vote names the user', () => state.operators.push(roleEntry('scheduler', 'cloud'))],
  ['no policy applies any more', () => (state.policies = [])],
  ['the write is admitted', () => decide(BINDING, 1, 'admitted')],
  ['the controller has given up', () => (state.nowMs += 30 * 60_000)],
])('the report ends when %s', (_what, act) => {
  decide(BINDING);
  act();
  expect(commands()).toEqual([]);
});

test('a user name calls nobody in a chat', () => {
  decide({ ...BINDING, user: '<!channel>' });
  expect(controllers.current().map(controllerProblem).map(conditionOf)).toMatchObject([
    {
      text: '‹!channel› was refused 3 times in shop',
      remedy: 'For the remedy, run: kubectl chain status',
    },
  ]);
});

test('a person who applies many objects once is no controller', () => {
  for (let i = 0; i < 20; i++) decide({ user: 'dave', name: `web-${i}` }, 1);
  expect(commands()).toEqual([]);
});

test('refusals from before a pause of half an hour do not count', () => {
  decide(BINDING, 2);
  state.nowMs += 30 * 60_000;
  decide(BINDING, 1);
  expect(commands()).toEqual([]);
});

test('a rejection ends the report of its write, unless a scheduler sent it', () => {
  for (const write of [{ user: 'system:lb' }, BINDING]) {
    decide(write);
    decide(write, 1, 'refused', 'GOVERNANCE_REJECTED');
  }
  expect(controllers.current().map(({ user }) => user)).toEqual(['cloud']);
});

test('a ServiceAccount without a token is reported as impersonated', () => {
  decide({ user: KEDA });
  expect(controllers.current()).toMatchObject([{ needs: 'impersonated' }]);
});

test('whoever reports on autoscalers needs an exemption for any write but a scaling', () => {
  decide({ group: 'autoscaling', resource: 'horizontalpodautoscalers', subresource: 'status' }, 1, 'admitted');
  decide({ subresource: 'status', paths: ['/status/replicas'] });
  expect(controllers.current()).toMatchObject([{ needs: 'exemption' }]);
});

test('only the newest 32 users are remembered', () => {
  const users = Array.from({ length: 33 }, (_, i) => `system:lb-${i}`);
  for (const user of users) decide({ user });
  expect(controllers.current().map(({ user }) => user)).toEqual(users.slice(1));
});
