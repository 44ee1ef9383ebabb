import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';
import { newChain } from '../chain-fixtures.ts';

cleanUp();

/** `propose` accepts the edited output of a command with -o yaml; without changes, there is nothing to propose. */
test.each([
  ['policies', 'policy', /approvals: 2/, 'approvals: 3', { type: 'policy-put', spec: { require: { approvals: 3 } } }],
  ['clusters', 'cluster', /uid: ""/, 'uid: u', { type: 'cluster-put', cluster: { name: 'prod', uid: 'u' } }],
  ['bindings', 'binding', /member: ann/, 'member: bob', { type: 'binding-put', binding: { member: 'bob' } }],
  ['members', 'member', /- member/, '- auditor', { type: 'member-put', org: 'alpha', member: { roles: ['auditor'] } }],
  ['params', 'params', /precisionMs: .*/, 'precisionMs: 700', { type: 'params-put', params: { precisionMs: 700 } }],
  [
    'params',
    'params',
    /voting: .*/,
    'voting: 90m',
    { type: 'config-policy-put', configPolicy: { votingMs: 5_400_000 } },
  ],
])('printed %s can be proposed: propose %s', async (list, what, part, edited, expected) => {
  const world = newWorld();
  const { chain, node } = newChain();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const propose = (text: string) => {
    const file = join(world.home, 'printed.yaml');
    writeFileSync(file, text);
    return world.run('propose', what, '-f', file, '--yes', '--key', keyFile(world, 'bob of alpha'));
  };
  const { out } = await world.run(list, '-o', 'yaml');
  expect((await propose(out)).err).toContain('the chain already has this configuration [CLI_NOTHING]');
  expect(await propose(out.replace(part, edited))).toMatchObject({ code: 0, out: 'proposal/1 proposed\n' });
  expect(chain.proposal(1).config).toMatchObject([expected]);
  // A table has the same content.
  expect((await world.run(list)).out).toMatch(/^[A-Z-]+ /);
});

function committee() {
  const world = newWorld();
  const { chain, node } = newChain();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const propose = async (what: string, text: string) => {
    const file = join(world.home, 'printed.yaml');
    writeFileSync(file, text);
    return (await world.run('propose', what, '-f', file, '--yes', '--key', keyFile(world, 'bob of alpha'))).err;
  };
  return { world, propose };
}

test('values that a vote cannot change are refused with their line: unproven keys, and values that a node signs itself', async () => {
  const { world, propose } = committee();
  const members = (await world.run('members', '-o', 'yaml')).out;
  expect(await propose('member', members.replace(/name: ann/, 'name: zoe'))).toContain('the key is not registered for');
  const validators = (await world.run('validators', '-o', 'yaml')).out;
  expect(await propose('validator', validators)).toContain('[CLI_NOTHING]');
  expect(await propose('validator', validators.replace(/peerAddress: a/, 'peerAddress: b'))).toMatch(
    /printed.yaml:\d+:\d+: the descriptor is not signed by the node/,
  );
});
