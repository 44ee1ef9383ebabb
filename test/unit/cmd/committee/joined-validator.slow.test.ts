import { writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { publishedNodesFile } from '../../../../cmd/kubectl-chain/core/terminal/home.ts';
import type { TransportOptions } from '../../../../src/client/transport.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { NodeStatus } from '../../../../src/ports/api-backend.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { FakeNode, FakeTransport, tampering } from '../../client/fake-node.ts';
import { admit, decide, descriptorOf, join, joiner, of, settled } from '../../modules/committee/set-changes.ts';
import { ORGS, sha256, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf, type World } from '../fake-terminal.ts';
import { newChain, refused } from '../chain-fixtures.ts';

cleanUp();

const FIVE = [...ORGS, 'epsilon'];
const urlOf = (org: string): string => `https://${org.charAt(0)}.example`;
const descriptor = (apiUrl = urlOf('epsilon')): string =>
  descriptorOf({ ...joiner(), apiUrl }, { apiCa: 'CA of epsilon' });

let world: World;
let made: ReturnType<typeof newChain>;
let chain: TestChain;

beforeEach(() => begin());

function begin(options: ChainOptions = {}): void {
  world = newWorld();
  made = newChain({ published: ORGS, ...options });
  ({ chain } = made);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ORGS.map(urlOf));
  serve(ORGS);
}

/** These nodes answer, and report that they are connected to `connected`. */
function serve(orgs: readonly string[], connected = orgs): void {
  const transport = new FakeTransport();
  const peers = FIVE.map((id) => ({ id, connected: connected.includes(id) }));
  const withPeers = tampering('/v1/status', (status: NodeStatus) => ({ ...status, peers }));
  for (const org of orgs) transport.add(urlOf(org), new FakeNode(chain, org), withPeers);
  world.transport = transport;
}

function grow(signed = descriptor()): void {
  expect([admit(chain, signed), join(chain)]).toEqual(['EXECUTED', 'DONE OK']);
  settled(chain);
}

const status = async (...flags: string[]): Promise<StatusJson> =>
  JSON.parse((await world.run('status', '-o=json', ...flags)).out) as StatusJson;
const waitCode = async (): Promise<number> => (await world.run('status', '--wait-for=healthy', '--timeout=0s')).code;
const signed = (): string[] => ['--yes', '--key', keyFile(world, 'ann of alpha')];

describe('after a fifth organisation has joined', () => {
  test('status has the quorum of five, and asks the new node', async () => {
    grow();
    serve(FIVE);
    const { out } = await world.run('status');
    expect(out).toMatch(/ healthy .* 5\/5 +4 /);
    expect(out).toMatch(/https:\/\/e\.example +epsilon +true/);
    expect(await waitCode()).toBe(0);
  });

  test('its dead node is listed by name, and the chain is not healthy', async () => {
    grow();
    expect((await world.run('status')).out).toMatch(/degraded[^]*https:\/\/e\.example +epsilon +unreachable/);
    expect(await waitCode()).toBe(1);
  });

  test('a node without an address is reported as its peers see it', async () => {
    grow(descriptor(''));
    expect((await world.run('status')).out).toMatch(/degraded[^]* epsilon +disconnected/);
    serve(ORGS, FIVE);
    expect(await status()).toMatchObject({ health: 'healthy', unasked: [{ org: 'epsilon', connected: true }] });
  });

  test('a new node that only this machine cannot reach is a warning', async () => {
    grow();
    serve(ORGS, FIVE);
    const { health, warnings } = await status();
    expect([health, warnings.join()]).toEqual([
      'healthy',
      expect.stringContaining('epsilon is connected to its peers'),
    ]);
  });

  test('--endpoint asks no other node', async () => {
    grow();
    serve(FIVE);
    const { nodes, unasked } = await status('--endpoint', urlOf('beta'));
    expect([nodes.map(({ org }) => org), unasked.length]).toEqual([['beta'], 4]);
  });

  test('propose upgrade and version ask the new node', async () => {
    begin({ appVersion: APP_VERSION_NEWEST - 1 });
    grow();
    expect((await world.run('propose', 'upgrade', ...signed())).err).toMatch(/epsilon.* is unreachable/);
    serve(FIVE);
    expect(await world.run('propose', 'upgrade', ...signed())).toMatchObject({ code: 0 });
    expect((await world.run('version')).out).toContain('(epsilon)');
  });

  test('the certificate authority of its descriptor is accepted for its address only', async () => {
    grow();
    let given: TransportOptions | undefined;
    const terminal = terminalOf(world);
    await main({ ...terminal, transport: (options) => terminal.transport((given = options), []) }, ['members']);
    expect(['epsilon', 'alpha'].map((org) => given?.authorityOf?.(urlOf(org)))).toEqual(['CA of epsilon', '']);
  });

  test('a later command reaches the chain through the new node alone', async () => {
    grow();
    writeFileSync((await stored()).file, '{damaged');
    await world.run('members');
    serve(['epsilon']);
    expect(await world.run('members')).toMatchObject({ code: 0, out: expect.stringContaining('epsilon') as string });
  });

  test('a node that has left again is not reported as missing', async () => {
    grow();
    await stored();
    chain.block();
    const replaces = versionHash(sha256, of(chain, 'epsilon'));
    expect(decide(chain, [{ type: 'validator-remove', org: 'epsilon' as OrgId, replaces }], ORGS)).toBe('EXECUTED');
    pin(world, chain, FIVE.map(urlOf));
    const { health, validators, nodes } = await status();
    expect([health, validators, nodes.map(({ org }) => org)]).toEqual(['healthy', 4, ORGS]);
  });
});

async function stored(): Promise<{ readonly file: string }> {
  await world.run('members');
  return { file: publishedNodesFile(`${world.home}/chain`, chain.app.genesisHash) };
}

test('a join names the open proposals that it will end, and status warns until the node has caught up', async () => {
  refused(made, 'v1', 'v2');
  expect(await status()).toMatchObject({ openProposals: 1 });
  world.stdin = descriptor();
  const { err } = await world.run('propose', 'validator', '-f', '-', ...signed());
  expect(err).toContain('these open proposals lose their votes and end as SUPERSEDED: proposal/1\n');
  for (const org of ORGS) if (chain.state(2) === 'OPEN') chain.vote(org, 2);
  expect((await world.run('status')).err).toContain(
    'epsilon is joining: when its node has caught up, all open proposals end',
  );
  join(chain);
  expect(chain.proposal(1).state).toBe('SUPERSEDED');
});
