import { expect, test } from 'vitest';
import { openSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import {
  wayOut,
  whileNoQuorum,
  type InstalledGate,
} from '../../../../cmd/kubectl-chain/installation/status/way-out.ts';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import type { NodeStatus } from '../../../../src/ports/api-backend.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { DAY_MS, ticketed } from '../../modules/emergency/tickets.ts';
import { cleanUp, newWorld, pin, terminalOf } from '../fake-terminal.ts';

cleanUp();

const USE = 'kubectl chain breakglass use';
const GOVERNED: InstalledGate = { mode: 'governed', recoveryUsers: [] };

/** Only the node of alpha and those in `connected` run. Ann of alpha has tickets. */
function outage(connected: readonly string[], chain = ticketed()) {
  const [world, node, endpoint] = [newWorld(), new FakeNode(chain), 'https://a.example'];
  Object.assign(world, { transport: new FakeTransport().add(endpoint, node), nowMs: () => chain.nowMs });
  pin(world, chain, [endpoint]);
  const status = node.status.bind(node);
  const peers = ['beta', 'gamma', 'delta'].map((id) => ({ id, address: '', connected: connected.includes(id) }));
  node.status = () => ({ ...status(), peers, quorumReachable: false }) as NodeStatus;
  const found = async () => JSON.parse((await world.run('status', '-o=json')).out) as StatusJson;
  const session = () => openSession(terminalOf(world, { out: '', err: '' }), {});
  return {
    world,
    chain,
    found,
    session,
    under: async (gate: InstalledGate) => wayOut(await session(), gate, await found()),
  };
}

test('P6: status names the holder of a ticket and its command, under every gate and before its removal', async () => {
  const { world, under } = outage(['delta']);
  const line = `alpha/ann can make one change for each unused ticket now. Before each, run: ${USE}`;
  expect((await world.run('status')).err).toContain(line);
  expect(await under(GOVERNED)).toMatch(new RegExp(`${line}\n.* so other governed changes must wait`));
  expect(await under({ mode: 'all', recoveryUsers: [] })).toMatch(new RegExp(`${line}\n.*last resort.*uninstall`));
  expect(await under({ mode: 'governed', recoveryUsers: ['bob'] })).toMatch(new RegExp(`${line}\n +bob can change`));
  expect(await under({ mode: 'unknown', recoveryUsers: [] })).toContain(line);
  expect(await under({ mode: 'none', recoveryUsers: [] })).not.toContain(USE);
});

test('a ticket is not promised while a webhook has no node, after it has expired, or if no node answers', async () => {
  const { chain, under, session } = outage([]);
  expect(await under(GOVERNED)).toMatch(/ticket only once a node of webhook \S+ \(beta, gamma,? or delta\) runs/);
  expect(await wayOut(await session(), GOVERNED)).toContain('If you hold a ticket, and a node of each webhook runs');
  chain.advance(2 * DAY_MS);
  expect(await under(GOVERNED)).toContain('so governed changes must wait');
});

test('whoever may repair hears of a brake', async () => {
  const [gate, found] = [{ ...GOVERNED, recoveryUsers: ['bob'] }, await outage([]).found()];
  expect(whileNoQuorum(gate, found)).not.toContain('brake');
  const braked = { ...found, plannedBrakes: [{ running: true }] } as unknown as StatusJson;
  expect(whileNoQuorum(gate, braked)).toContain('A brake that names a namespace');
});

test.each([
  ['on hosts', () => false, [false, true]],
  ['in pods', () => true, [true, false]],
  ['in both', (org: string) => org === 'beta', [true, true]],
])('nodes %s get the repairs that fit', async (_where, isPod, expected) => {
  const session = await outage([]).session();
  const { genesis, ...rest } = await session.reader.genesis();
  const validators = genesis.validators.map((one) => ({
    ...one,
    apiUrl: `https://${one.org}.${isPod(one.org) ? 'chain.svc' : 'example'}:7001`,
  }));
  session.reader.genesis = async () => ({ ...rest, genesis: { ...genesis, validators } });
  const screen = await wayOut(session, GOVERNED);
  expect([screen.includes('kubectl uncordon'), screen.includes('chain-node start')]).toEqual(expected);
});
