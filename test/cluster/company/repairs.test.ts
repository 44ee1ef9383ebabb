/** One company undoes, finishes and repairs things. */
import { expect, test } from 'vitest';
import { KubeApi } from '../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { versionOf } from '../../../src/review/configuration/comparison.ts';
import { withGateBypassed } from '../../../cmd/kubectl-chain/installation/node/gate-bypass.ts';
import { orgKey } from '../../../src/execution/state-keys.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { Member, Organisation } from '../../../src/types/chain.ts';
import { pipedTerminal } from '../../../tools/playground/run-plugin.ts';
import { stateOf } from '../harness/findings.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 30_000 };
// An ungoverned write can be undone only if its values are kept, and only by an auditor. That takes two proposals.
const world = withCompany({}, async ({ committee }) => {
  await committee.keepValuesIn('default');
  const acme = await stateOf<Organisation>(committee.reader, orgKey('acme'));
  const alice = acme?.members.find(({ name }) => name === 'alice') as Member;
  const member = { ...alice, roles: [...alice.roles, 'auditor' as const] };
  const id = await committee.proposeConfig('bob', [
    { type: 'member-put', org: 'acme' as OrgId, member, replaces: versionOf(alice) },
  ]);
  await committee.approve(id, ['bob', 'carol'], 'EXECUTED');
});

const kubectl = async (line: string): Promise<string> =>
  (await world.playground.kubectl('alice', line.split(' '))).shown;
const chain = (line: string, member = 'alice') => world.playground.chain(member, line.split(' '));

test('undoing two changes of one object restores what it was before the first', async () => {
  await kubectl('create configmap prices --from-literal=tea=1');
  for (const price of [2, 3]) await kubectl(`patch configmap prices -p {"data":{"tea":"${price}"}}`);
  const audit = 'audit configmap/prices --operation UPDATE --context alice -o jsonpath={.items[*].index}';
  const { stdout, shown } = await world.playground.chain(null, audit.split(' '));
  const flags = stdout
    .trim()
    .split(' ')
    .map((index) => `--undo=${index}`);
  expect(flags, shown).toHaveLength(2);
  expect(await chain(`propose change ${flags.join(' ')} --apply --yes`)).toMatchObject({ code: 0 });
  expect(await kubectl('get configmap prices -o jsonpath={.data.tea}')).toBe('1');
});

test("propose member --apply adds the author's missing vote to an open proposal, but not a colleague's", async () => {
  const removal = 'propose member --delete carol --yes';
  expect((await chain(removal)).stdout).toContain('proposal/3 proposed');
  expect((await chain(`${removal} --apply --timeout 1s`, 'bob')).shown).toMatch(/has another author[^]*0 of 2/);
  expect((await chain(`${removal} --apply --timeout 1s`)).shown).toContain('1 of 2: alice');
});

test('P6: the repair of a node bypasses a gate that is down, also if the guard protects it', async () => {
  expect(await kubectl('chain install --guard --yes')).toContain('validatingadmissionpolicybinding');
  const deletion = 'delete validatingwebhookconfiguration kubectl-chain --dry-run=server';
  await expect.poll(() => kubectl(deletion), WAIT).toContain('kubectl-chain-guard');
  await world.playground.stopNode(0);
  const write = () => kubectl('create configmap repair -n shop --dry-run=server');
  expect(await write()).toContain('failed calling webhook');

  const ignore = (): void => undefined;
  const terminal = pipedTerminal(world.playground.env, ignore, ignore);
  const kube = new KubeApi(terminal, { context: 'alice' });
  expect(await withGateBypassed(terminal, kube, 'shop', write)).toContain('created');
  await expect.poll(write, WAIT).toContain('failed calling webhook');
});
