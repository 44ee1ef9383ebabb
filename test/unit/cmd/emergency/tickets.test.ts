import { beforeEach, expect, test } from 'vitest';
import { readTicketRequest, ticketReply } from '../../../../src/codec/ticket-request.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { TicketUse } from '../../../../src/modules/emergency/types.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { CLUSTER } from '../../state-machine/test-chain.ts';
import { fix, ticketed, use } from '../../modules/emergency/tickets.ts';
import { cleanUp, keyFile, newWorld, pin, type Ran, type World } from '../fake-terminal.ts';
import { newChain } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
beforeEach(() => {
  world = newWorld();
  made = newChain(ticketed().genesis);
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
});
const run = (member: string, ...args: readonly string[]): Promise<Ran> =>
  world.run(...args, '--key', keyFile(world, member), '--yes');

test('tickets are issued by vote, and status shows what is left of them, and who used one twice', async () => {
  const proposed = await run(
    'ann of alpha',
    'breakglass',
    'tickets',
    'deploy',
    '-n=prod-web',
    '--for=30d',
    '--count=2',
  );
  expect(proposed.err).toContain('2 tickets for alpha/ann: changes while the chain has no quorum');
  expect(proposed.out).toBe('proposal/1 proposed\n');
  for (const org of ['beta', 'gamma', 'delta']) await run(`ann of ${org}`, 'vote', '1', '--approve');
  const before = await world.run('status');
  expect(before.err).toMatch(
    /note: alpha\/ann has 2 of 2 tickets of proposal\/1 until \S+, for deployments.apps in prod-web on prod/,
  );

  const { chain } = made;
  const change = { ...fix(), keyId: chain.app.clusterKeyId(CLUSTER)! };
  for (const admissionUid of ['a', 'b'])
    chain.run({
      kind: 'mutation',
      node: 'alpha' as ValidatorId,
      attestation: { ...change, admissionUid },
      ticket: use(chain),
    });
  const { err } = await world.run('status');
  expect(err).toMatch(/alpha\/ann changed something without votes \("ticket 1.1", records \d+\)/);
  expect(err).toMatch(/warning: the node of alpha admitted two changes with ticket 1.1, .*: see records \d+ and \d+/);
  expect(err).toContain('has 1 of 2 tickets');
});

test('a ticket that all hooks have is signed and made ready through the API server alone', async () => {
  world.transport = undefined;
  const asked: (TicketUse | null | undefined)[] = [];
  world.kubectl = (args) => {
    const request = readTicketRequest(args[args.indexOf('configmap') + 1] ?? '');
    asked.push(request);
    const word = request === null ? 'has' : 'ready';
    const replies = [
      ['alpha', '7.1 7.2'],
      ['gamma', '7.2 7.3'],
    ].map(([org, text = '']) => `Warning: ${ticketReply({ org: org as OrgId, timeMs: 5, word, text })}\n`);
    return { code: 0, stdout: new Uint8Array(), stderr: replies.join('') };
  };
  const ready = await run('ann of alpha', 'breakglass', 'use');
  expect(ready).toMatchObject({ code: 0, out: 'ticket/7.2 ready\n' });
  const orgs = ['alpha', 'gamma'] as OrgId[];
  expect(asked).toEqual([null, use(made.chain, { id: 7, number: 2, orgs, timeMs: 5 })]);
});

test.each([
  ['refuses', 'it was used before', 'alpha: it was used before'],
  ['has', '', 'no unused ticket at the nodes of alpha'],
] as const)('the answer %s %j is shown', async (word, text, shown) => {
  const reply = ticketReply({ org: 'alpha' as OrgId, timeMs: 5, word, text });
  world.kubectl = () => ({ code: 0, stdout: new Uint8Array(), stderr: `Warning: ${reply}\n` });
  const { code, err } = await run('ann of alpha', 'breakglass', 'use');
  expect(code).not.toBe(0);
  expect(err).toContain(shown);
});

test.each([
  [['clusterroles'], 'always need votes'],
  [['deploy', '--count=21'], 'from 1 to 20'],
  [['deploy', '--member=ann'], 'must be ORG/NAME'],
])('%j is refused with what is wrong', async (args, text) => {
  const { code, err } = await run('ann of alpha', 'breakglass', 'tickets', ...args);
  expect(err).toContain(text);
  expect(code).not.toBe(0);
});
