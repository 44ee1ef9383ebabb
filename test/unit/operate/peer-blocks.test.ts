import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { encodePrivateKeyPem, generateSeed } from '../../../src/crypto/index.ts';
import type { NodeConfig } from '../../../src/config/config.ts';
import { PeerBlocks } from '../../../src/operate/peer-blocks.ts';
import { storedSets } from '../../../src/replica/blocks/stored-sets.ts';
import type { ExecutedBlock } from '../../../src/ports/application.ts';
import type { Validator } from '../../../src/types/chain.ts';
import { admit, join as joins, settled } from '../modules/committee/set-changes.ts';
import { TestChain } from '../state-machine/test-chain.ts';
import { certificateOf, entryOf, freePort, startNode } from '../net/nodes.ts';
import { DecidedChain, Node } from '../replica/snapshot/snapshot-fixture.ts';

/** The files of a node that is not running. */
async function configOf(org: string): Promise<NodeConfig> {
  const dir = mkdtempSync(join(tmpdir(), 'peer-blocks-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const file = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text, { mode: 0o600 });
    return join(dir, name);
  };
  const { privateKeyPem, certificatePem } = await certificateOf(org);
  const listen = `127.0.0.1:${await freePort()}`;
  const door = { listen, key: file('tls.key', privateKeyPem), certificate: file('tls.crt', certificatePem) };
  const key = file('key.pem', encodePrivateKeyPem(generateSeed(), null));
  return {
    org,
    replica: 0,
    keys: { vote: key, tx: key, checkpoint: key },
    peer: door,
    api: door,
  } as unknown as NodeConfig;
}

it('P3: an organisation that joined later repairs its store from peers whose addresses changed since the genesis', async () => {
  const grown = new DecidedChain(new TestChain({}, false).ready());
  admit(grown.chain);
  joins(grown.chain);
  settled(grown.chain);
  grown.grow(1);
  const node = await Node.of(grown);
  const [newest] = storedSets(node.store);
  expect(newest?.validators.map(({ id }) => id)).toContain('epsilon');

  const config = await configOf('epsilon');
  const beta = await startNode('beta', {
    chain: grown.genesis.hash,
    handlers: { onRequest: async (_from, method, request) => node.answer(method, request) },
  });
  beta.mesh.setPeers([await entryOf('epsilon', config.peer.listen)]);
  const known = newest!.validators.flatMap((each): Validator[] =>
    each.id === 'beta' ? [{ ...each, peerAddress: beta.mesh.address }] : each.id === 'epsilon' ? [each] : [],
  );
  const tlsKey = (await certificateOf('beta')).publicKey;
  const peers = new PeerBlocks(
    config,
    grown.genesis.hash,
    known.map((each) => ({ ...each, tlsKey })),
  );
  onTestFinished(() => peers.close());
  const found = await peers.block(1, (block) => ({ block }) as unknown as ExecutedBlock);
  expect(found).toMatchObject({ peer: 'beta', executed: { block: { header: { height: 1 } } } });
});
