import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { memoryLastSeen } from '../../../src/client/last-seen.ts';
import { ChainReader } from '../../../src/client/reader.ts';
import { readNetwork, sentryView } from '../../../src/sentry/network.ts';
import { sentryId } from '../../../src/sentry/run.ts';
import { TestChain } from '../state-machine/test-chain.ts';
import { FakeNode, FakeTransport, tampering, type Tamper } from '../client/fake-node.ts';
import { admit, join as joinSet, rotation, settled } from '../modules/committee/set-changes.ts';
import { cometNode, move, onCometBft, report, reportOf } from '../modules/engine/moves.ts';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-sentry-'));
afterAll(() => rmSync(dir, { recursive: true }));

const idOf = (name: string): string => cometNode(name).nodeId;

function networkOf(chain: TestChain, org: string, restartHeight?: number, tamper?: Tamper) {
  const reader = new ChainReader({
    genesisHash: chain.app.genesisHash,
    endpoints: ['https://node'],
    transport: new FakeTransport().add('https://node', new FakeNode(chain), tamper),
    lastSeen: memoryLastSeen(),
    nowMs: () => chain.nowMs,
    maxAgeMs: 0,
  });
  return readNetwork(reader, sentryView(org, idOf(`sentry.${org}`), restartHeight));
}

describe('what a sentry reads from the chain', () => {
  it('admits its own validator and the published addresses, but no validator behind another sentry', async () => {
    const chain = onCometBft(new TestChain({}, false));
    for (const org of ['gamma', 'delta']) {
      const { addresses } = cometNode(`sentry.${org}`);
      chain.block(chain.sign(reportOf(chain, org, cometNode(org, { addresses }))));
    }
    const peers = (await networkOf(chain, 'delta'))?.peers;
    const dialled = ['alpha', 'beta', 'sentry.gamma'];
    expect(peers?.addresses.toSorted()).toEqual(dialled.flatMap((name) => cometNode(name).addresses).toSorted());
    expect(peers?.ids).toEqual(new Set([...dialled, 'delta'].map(idOf)));
  });

  it('follows a join and the moves there and back, with the genesis that the nodes derive', async () => {
    const chain = onCometBft(new TestChain({}, false));
    const first = await networkOf(chain, 'delta');
    expect(admit(chain)).toBe('EXECUTED');
    report(chain, ['epsilon']);
    expect((await networkOf(chain, 'delta'))?.peers.ids).toContain(idOf('epsilon'));
    expect(joinSet(chain)).toBe('DONE OK');
    settled(chain);
    expect(await networkOf(chain, 'delta')).toMatchObject({ genesis: first?.genesis, validators: 5 });
    const next = chain.app.info();
    const restarted = (await networkOf(chain, 'delta', next.height + 1))?.genesis;
    expect([restarted?.initialHeight, restarted?.voteKeys.length]).toEqual([next.comet?.height, 5]);

    expect(move(chain, 'embedded')).toBe('EXECUTED');
    expect(await networkOf(chain, 'delta')).toBeNull();
    expect(move(chain, 'cometbft')).toBe('EXECUTED');
    const { comet, validators } = chain.app.info();
    expect((await networkOf(chain, 'delta'))?.genesis).toEqual({
      chain: chain.app.genesisHash,
      period: chain.app.enginePeriods().at(-1),
      firstHeight: comet?.fromHeight,
      initialHeight: comet?.height,
      voteKeys: validators.map(({ voteKey }) => voteKey),
    });
  });

  it('derives the genesis of the nodes also if a node hides changes of the validators that undo each other', async () => {
    const chain = new TestChain({}, false);
    for (const key of ['another key', 'beta checkpoint']) {
      chain.run(rotation(chain, 'beta', 'checkpoint', key));
      settled(chain);
    }
    const { height, comet } = onCometBft(chain).app.info();
    const hiding = tampering('/v1/handovers', () => ({ items: [] }));
    expect(comet?.height).toBe(height + 3);
    expect((await networkOf(chain, 'delta', undefined, hiding))?.genesis.initialHeight).toBe(comet?.height);
  });

  it('derives no genesis for a restart before it has seen the last block', async () => {
    const chain = onCometBft(new TestChain({}, false));
    const { height } = chain.app.info();
    await expect(networkOf(chain, 'delta', height + 2)).rejects.toThrow(`the last block is ${height}`);
  });
});

describe('the configuration of a sentry', () => {
  const idWith = (more: object = {}): string => {
    const config = {
      ...{ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'SentryConfig', org: 'delta', genesisFile: 'genesis.json' },
      ...{ dataDir: 'data', key: 'keys/sentry.pem', nodes: { endpoints: ['https://node'] }, engine: { listen: 'a:1' } },
    };
    writeFileSync(join(dir, 'sentry.yaml'), stringify({ ...config, ...more }));
    return sentryId(join(dir, 'sentry.yaml'));
  };

  it('gives it one id, from a key that only its owner can read', () => {
    expect(idWith()).toMatch(/^[0-9a-f]{40}$/);
    expect(idWith()).toBe(idWith());
    expect(statSync(join(dir, 'keys/sentry.pem')).mode & 0o777).toBe(0o600);
  });

  it.each([
    [{ nodes: { endpoints: ['http://node'] } }, 'nodes.endpoints.0: must be https://'],
    [{ nodes: { endpoints: ['node'] } }, 'nodes.endpoints.0: must be https://'],
    [{ engine: { listen: 'a:1', signer: 'a:2' } }, 'engine.signer: unknown field'],
    [{ key: 'sentry.yaml' }, 'cannot use the sentry key'],
  ])('is refused with %j', (more, message) => expect(() => idWith(more)).toThrow(message));
});
