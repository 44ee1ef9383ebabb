/** What the plugin says and signs in a company whose teams own their namespaces. */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { descriptorOfKey } from '../../../../cmd/kubectl-chain/core/chain/signing-key.ts';
import { signMemberDescriptor } from '../../../../src/client/descriptor.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import { GRANT } from '../../modules/access/grants.ts';
import { ALPHA, newestProposal } from '../../modules/committee/company.ts';
import { ballots, changeIn, FOUNDERS, PAY, twoTeams } from '../../modules/committee/two-teams.ts';
import { brakesIn } from '../../modules/emergency/acts.ts';
import { findingBy, found } from '../../modules/findings/findings.ts';
import { signerOf } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, type World } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

const BY_PAY = 'note: team pay decides on this proposal';
const BY_COMMITTEE = 'note: the committee decides on this proposal';

/** A key with a passphrase, and with the descriptor that says whose it is. */
function describedKey(world: World, name: string): string {
  const [signer, file] = [signerOf(`${name} of alpha`), keyFile(world, `${name} of alpha`, 'secret')];
  const member = { name, key: signer.publicKey, roles: ['member'] } as const;
  writeFileSync(descriptorOfKey(file), signMemberDescriptor({ org: ALPHA, member }, signer));
  return file;
}

function begin() {
  const { world, chain } = new Audited(twoTeams());
  const run = (name: string, line: string) =>
    world.run(...line.split(' '), '--key', keyFile(world, `${name} of alpha`));
  /** Runs the command with a key that needs a passphrase, which nobody types. */
  const locked = (name: string, line: string) => {
    world.replies = [];
    return world.run(...line.split(' '), '--key', describedKey(world, name));
  };
  const passedBy = (people: readonly string[]): string => {
    const id = newestProposal(chain);
    ballots(chain, id, people);
    return chain.state(id);
  };
  return { world, chain, run, locked, passedBy };
}

test('a team engages its own brake, and releases it by its name without the brake of another team', async () => {
  const { world, chain, run, passedBy } = begin();
  await run('ian', 'brake -n pay --reason odd --yes');
  await run('sam', 'brake -n shop --reason odd --yes');
  await run('ann', 'brake -n pay --reason odd --yes');
  expect((await world.run('status', '-o=jsonpath={.brakes[*].team}')).out.trim()).toBe('pay shop');
  expect((await run('joy', 'propose brake --release ann --dry-run')).err).toContain(BY_COMMITTEE);
  expect((await run('joy', 'propose brake --release pay --yes')).err).toContain(BY_PAY);
  expect(passedBy(PAY)).toBe('EXECUTED');
  expect(brakesIn(chain).map(({ untilMs }) => untilMs > chain.nowMs)).toEqual([true, true, false]);
});

test.each([
  ['ian', '-n pay', BY_PAY, PAY],
  ['sam', '-n pay', BY_PAY, PAY],
  ['ann', '-n pay', BY_COMMITTEE, FOUNDERS],
  ['ian', '-n pay -n shop', BY_COMMITTEE, FOUNDERS],
])('a brake that %s plans with %s: %s', async (name, namespaces, note, voters) => {
  const { run, passedBy } = begin();
  const { err } = await run(name, `propose brake ${namespaces} --for 2d --reason sale --yes`);
  expect([err.includes(note), err.includes('team: pay'), passedBy(voters)]).toEqual([true, voters === PAY, 'EXECUTED']);
  expect((await run(name, 'propose brake --extend 2 --for 1d --dry-run')).err).toContain(note);
});

test.each([
  ['ann', 'ian', BY_COMMITTEE, FOUNDERS],
  ['ian', 'ann', BY_PAY, PAY],
])('a brake that %s has planned keeps its owner if %s renews it', async (planner, renewer, note, voters) => {
  const { run, passedBy } = begin();
  await run(planner, 'propose brake -n pay --for 2d --reason sale --yes');
  expect(passedBy(voters)).toBe('EXECUTED');
  const { err } = await run(renewer, 'propose brake --extend 2 --dry-run');
  expect([err.includes(note), err.includes('team: pay')]).toEqual([true, voters === PAY]);
});

test.each([
  ['ann', 'ian', true],
  ['ian', 'ann', false],
  ['ian', 'ian', false],
])('the weekly brake of %s runs out although %s has planned a longer one: %s', async (first, second, runsOut) => {
  const { world, passedBy } = begin();
  const plan = async (name: string, length: string): Promise<void> => {
    const times = ['--weekly=Fri 16:00 to Mon 08:00', '--time-zone=UTC', `--for=${length}`];
    const key = keyFile(world, `${name} of alpha`);
    await world.run('propose', 'brake', '-n', 'pay', ...times, '--reason=weekends', '--yes', '--key', key);
    expect(passedBy(name === 'ann' ? FOUNDERS : PAY)).toBe('EXECUTED');
  };
  await plan(first, '20d');
  await plan(second, '200d');
  expect((await world.run('status', '-o=json')).out.includes('brake-runs-out')).toBe(runsOut);
});

test('the author of a proposal that the team decides is asked for a vote with the same question', async () => {
  const { world, run } = begin();
  world.replies = ['y'];
  expect((await run('ian', 'propose brake -n pay --for 2d --reason sale')).err).toContain('1 of 2: ian');
});

test.each([
  ['sam', 'brake -n pay --reason odd', /^error: this brake reaches too far: namespace pay belongs to team pay/],
  ['ian', 'brake --reason odd', /^error: .*only the committee and operators can engage a brake without exact/],
  ['ian', 'brake -n pay --reason odd', /^Passphrase of /],
  ['sam', 'withdraw 2', /^error: .*belongs to team pay, and sam is neither in that team nor in the committee/],
  ['joy', 'withdraw 2', /^Passphrase of /],
  ['sam', 'withdraw 3', /^error: .*only ian, team pay, the committee and operators can close it/],
  ['kim', 'withdraw 3', /^Passphrase of /],
])('what %s reads first after `%s`', async (name, line, first) => {
  const { chain, locked, passedBy } = begin();
  chain.review(changeIn('pay', 'flux'));
  const grant = { ...GRANT, member: 'ian', user: 'ian@alpha', namespaces: ['pay'] };
  chain.run({ ...configProposal([grant], 'n', 'INC-7'), org: ALPHA, member: 'ian' });
  expect(passedBy(PAY)).toBe('EXECUTED');
  expect((await locked(name, line)).err).toMatch(first);
});

test('a request for access names the team, and status offers its end only to those who can close it', async () => {
  const { world, run, passedBy } = begin();
  expect((await run('ian', 'propose access -n pay --reason INC-7 --yes')).err).toContain(
    'needs the approval of team pay',
  );
  expect(passedBy(PAY)).toBe('EXECUTED');
  const statusFor = async (name: string): Promise<string> => {
    world.env['KUBECTL_CHAIN_KEY'] = describedKey(world, name);
    return (await world.run('status')).err;
  };
  expect(await statusFor('joy')).toContain('to end it: kubectl chain withdraw 2');
  expect(await statusFor('sam')).toContain('to end it: ask ian');
});

test.each([
  [['pay'], BY_PAY, false],
  [['tools'], 'note: every member can vote on this proposal', false],
  [['pay', 'shop'], BY_COMMITTEE, true],
])('the review of a finding in %j says who decides, and what that accepts', async (namespaces, note, acceptsOlder) => {
  const { chain, run, passedBy } = begin();
  const objects = namespaces.map((namespace) => found(namespace, { namespace }));
  const report = { subject: 'objects', objects, objectCount: objects.length, throughVersion: '90' };
  chain.run(findingBy('alpha', { finding: 'unattributed', ...report }));
  const { err } = await run('ian', 'propose ratify finding/1 --yes');
  expect([err.includes(note), err.includes('since resourceVersion 90')]).toEqual([true, acceptsOlder]);
  expect(passedBy([...PAY, ...FOUNDERS])).toBe('EXECUTED');
  const later = await run('ian', 'show proposal/2');
  expect(later.out.includes('since resourceVersion 90')).toBe(acceptsOlder);
});

test.each([
  ['--serviceaccount keda:operator', BY_PAY],
  [
    '--serviceaccount keda:operator --allow impersonation',
    `${BY_COMMITTEE}, because it also exempts whoever impersonates`,
  ],
])('an exemption with %s', async (flags, note) => {
  const { run } = begin();
  const { err } = await run('ian', `propose exemption ${flags} -n pay --resource deployments/scale --dry-run`);
  expect(err).toContain(note);
});
