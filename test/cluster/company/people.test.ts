/** Plays docs/guides/people.md. Dave and Bob's new laptop have nothing but the invitation and a kubeconfig. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { admitMembers } from '../../../cmd/kubectl-chain/installation/founding/admit-members.ts';
import { readInvitation } from '../../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { restoreClientBinding } from '../../../cmd/kubectl-chain/installation/node/client-binding.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { pipedTerminal } from '../../../tools/playground/run-plugin.ts';
import { patternOf, stepsOf } from '../../transcript.ts';
import { withCompany } from '../harness/with-playground.ts';

const SECTIONS = readFileSync(join(import.meta.dirname, '../../../docs/guides/people.md'), 'utf8').split(/^## /m);
const COMMANDS_MAX = 4;

const world = withCompany(
  { company: { onCall: ['bob'], mayFreeze: ['alice', 'carol'] }, cluster: { users: [{ name: 'dave', groups: [] }] } },
  async () => {
    writeFileSync(at('new-passphrase'), 'secret\n');
    await must('alice', 'propose team database --add bob,carol --yes');
    for (const who of ['bob', 'carol']) await must(who, 'approve 1 --yes');
  },
);

const at = (...path: string[]): string => join(world.playground.dir, ...path);
/** Those who have joined from a machine of their own. */
const laptops = new Set<string>();

function run(who: string, command: string): Promise<CommandResult> {
  if (command.includes('--me')) laptops.add(who);
  const args = command.split(' ').map((word) => {
    const [, owner] = /^(\w+)\.descriptor\.json$/.exec(word) ?? [];
    return owner === undefined
      ? word.replace(/^\w+\.invitation\.json$/, at(word))
      : at(`laptop-${owner}`, 'keys', word);
  });
  if (!laptops.has(who)) return world.playground.chain(who, args);
  const env = {
    KUBECTL_CHAIN_HOME: at(`laptop-${who}`),
    KUBECTL_CHAIN_KEY: who,
    KUBECTL_CHAIN_PASSPHRASE_FILE: at('new-passphrase'),
  };
  return world.playground.chain(null, [...args, `--context=${who}`], { env });
}

async function must(who: string, command: string): Promise<string> {
  const { code, shown, stdout } = await run(who, command);
  expect(code, `${who}$ ${command}\n${shown}`).toBe(0);
  return stdout;
}

/** A command with --apply waits for the next one. There is no terminal, so --yes answers the questions. */
async function play(title: string): Promise<void> {
  const steps = stepsOf(SECTIONS.find((text) => text.startsWith(`${title}\n`)) ?? '');
  expect(steps.length).toBeLessThanOrEqual(COMMANDS_MAX);
  const results: Promise<CommandResult>[] = [];
  for (const { who, command } of steps) {
    results.push(run(who, `${command.replace('kubectl chain ', '')} --yes`));
    if (!command.includes('--apply')) await results.at(-1);
    else await expect.poll(() => must('alice', 'proposals -o json'), { timeout: 30_000 }).toContain('1 of 2: alice');
  }
  for (const [i, { code, shown }] of (await Promise.all(results)).entries()) {
    expect(code, shown).toBe(0);
    expect(shown).toMatch(patternOf(steps[i]?.shown.filter((line) => !line.endsWith('[y/N] y')) ?? []));
  }
}

async function reachesPod(user: string): Promise<boolean> {
  const ask = ['auth', 'can-i', 'create', 'pods', '--subresource=portforward', '-n', 'chain'];
  return (await world.playground.kubectl(user, ask)).code === 0;
}

test('a new colleague gets his key, roles, team, user and access to the node by one proposal', async () => {
  expect(await reachesPod('dave')).toBe(false);
  await play('A new colleague');
  expect(await must('dave', 'whoami')).toMatch(/dave.*member,emergency/);
  expect(await must('dave', 'members --teams')).toContain('acme/bob,acme/carol,acme/dave');
  expect(await must('dave', 'members')).toMatch(/carol .* yes +database\n.*dave .* no +database\n/);
  expect(await must('dave', 'bindings')).toMatch(/dave +acme +dave/);
  expect(await reachesPod('dave')).toBe(true);
});

test('the key of a new laptop keeps roles and teams', async () => {
  await play('A lost laptop');
  expect(await must('bob', 'whoami')).toMatch(/bob.*member,emergency/);
  expect(await must('bob', 'members --teams')).toContain('acme/bob,');
  expect(await must('alice', 'propose member -f bob.descriptor.json --apply')).toBe('');
});

test('a leaver loses her team, her user and her access to the node', async () => {
  await play('A leaver');
  for (const list of ['members', 'members --teams', 'bindings']) expect(await must('bob', list)).not.toContain('carol');
  expect([await reachesPod('carol'), await reachesPod('bob')]).toEqual([false, true]);
});

test('neither a repeated init nor a restore readmits her, or drops the newcomer', async () => {
  const { env, kubectl } = world.playground;
  let shown = '';
  const show = (text: string): void => void (shown += text);
  const terminal = pipedTerminal(env, show, show);
  const invitation = readInvitation(at('production.invitation.json'));
  const repeatInit = () => admitMembers(terminal, { context: 'alice' }, invitation, 'chain');
  const binding = (...args: string[]) => kubectl('alice', [...args, 'rolebinding/kubectl-chain-client', '-n', 'chain']);
  const users = async () => (await binding('get', '-o', 'jsonpath={.subjects[*].name}')).stdout;

  await binding('set', 'subject', '--user=pipeline');
  await repeatInit();
  expect(await users()).toBe('alice bob dave pipeline');

  // As `node restore` does it, on a machine that has not joined the chain.
  await binding('delete');
  const stranger = pipedTerminal({ ...env, KUBECTL_CHAIN_HOME: at('stranger') }, show, show);
  const restored = { genesisHash: invitation.hash, nodes: invitation.nodes, cluster: CLUSTER_NAME, namespace: 'chain' };
  await restoreClientBinding(stranger, { context: 'bob' }, restored);
  expect(shown).toMatch(/warning: cannot restore[^]*kubectl create rolebinding/);
  await restoreClientBinding(stranger, { context: 'alice' }, restored);
  expect(await users(), shown).toBe('alice bob dave');

  await binding('delete');
  await repeatInit();
  expect(await users(), shown).toBe('alice bob dave');
});

test('two colleagues remove a third who has frozen one of them, and an administrator finishes what the proposer may not', async () => {
  await must('alice', 'keys freeze dave --yes');
  const removal = 'propose member --delete alice --apply --yes';
  const proposing = run('bob', removal);
  await expect
    .poll(() => must('bob', 'proposals -o json'), { timeout: 30_000 })
    .toContain('1 of 2: bob; waiting for dave');
  expect((await run('alice', 'reject 5 --reason no --yes')).shown).toContain('GOVERNANCE_BALLOT_RECUSED');
  expect((await run('dave', 'approve 5 --yes')).shown).toMatch(/alice froze the key of dave[^]*in force now/);
  expect((await proposing).shown).toMatch(/not updated \(remove alice\)[^]*CLI_NODE_ACCESS/);
  const env = {
    KUBECTL_CHAIN_HOME: at('laptop-dave'),
    KUBECTL_CHAIN_KEY: 'dave',
    KUBECTL_CHAIN_PASSPHRASE_FILE: at('new-passphrase'),
  };
  const { shown } = await world.playground.chain(null, [...removal.split(' '), '--context=admin'], { env });
  expect(shown).toContain('updated: bob, dave');
});

test('two colleagues whose keys an operator froze propose her removal, which waits, and a fourth one stops it', async () => {
  const { memberDescriptor } = world.playground.layout.org('acme');
  for (const [id, who] of [
    [6, 'alice'],
    [7, 'carol'],
  ] as const) {
    await must('bob', `propose member -f ${memberDescriptor(who)} --role member,operator --committee --yes`);
    for (const voter of ['bob', 'dave']) await must(voter, `approve ${id} --yes`);
    await must('bob', `wait ${id} --for=executed`);
  }
  for (const who of ['bob', 'dave']) await must('alice', `keys freeze ${who} --yes`);
  const proposing = run('bob', 'propose member --delete alice --apply --yes');
  await expect
    .poll(() => must('bob', 'proposals -o json'), { timeout: 30_000 })
    .toContain('1 of 2: bob; waiting for carol or dave');
  await must('dave', 'approve 8 --yes');
  expect(await must('carol', 'show proposal/8')).toMatch(/is approved[^]*alice froze the key of bob/);
  await must('carol', 'reject 8 --reason stolen --yes');
  expect((await proposing).shown).toContain('rejected in proposal/8, by carol: "stolen"');
  expect(await must('bob', 'members')).toContain('alice');
});
