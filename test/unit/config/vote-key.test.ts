import { createPublicKey, generateKeyPairSync, hash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { readNodeConfig } from '../../../src/config/config.ts';
import { loadIdentity } from '../../../src/config/identity.ts';
import { signerFromSeed } from '../../../src/crypto/index.ts';
import { exportVoteKey } from '../../../src/operate/export-vote-key.ts';
import { keygen } from '../../../src/operate/keygen.ts';
import type { OrgId } from '../../../src/types/brand.ts';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-vote-key-'));
const pair = (name: string) => ({ key: `tls/${name}.key`, certificate: `tls/${name}.crt` });
const spki = { type: 'spki', format: 'pem' } as const;
const engine = { listen: '127.0.0.1:5', signer: '127.0.0.1:6' };
let registered: string;

function configFile(vote: string, more: object = {}): string {
  const config = {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'NodeConfig',
    org: 'alpha',
    genesisFile: 'genesis.json',
    dataDir: 'data',
    keys: { vote, tx: 'keys/tx.pem', checkpoint: 'keys/checkpoint.pem' },
    peer: { listen: '127.0.0.1:1', ...pair('peer') },
    api: { listen: '127.0.0.1:2', ...pair('api') },
  };
  writeFileSync(join(dir, 'node.yaml'), stringify({ ...config, ...more }));
  return join(dir, 'node.yaml');
}

const identityWith = (vote: string, more: object = {}) => loadIdentity(readNodeConfig(configFile(vote, more)));
const coded = (code: string, text: string) => expect.objectContaining({ code, message: expect.stringContaining(text) });

beforeAll(async () => {
  const addresses = { peerAddress: '127.0.0.1:1', apiUrl: 'https://127.0.0.1:2', hosts: [] };
  const options = { org: 'alpha' as OrgId, dir, memberFiles: [], votesRequired: 1, passphrase: null };
  registered = (await keygen({ ...options, ...addresses })).descriptor.validator.voteKey;
  writeFileSync(join(dir, 'public.pem'), createPublicKey(readFileSync(join(dir, 'keys/vote.pem'))).export(spki));
});
afterAll(() => rmSync(dir, { recursive: true }));

describe('the vote key of a node', () => {
  it('is also available as the seed that CometBFT signs with', () => {
    const { vote, voteSeed } = identityWith('keys/vote.pem');
    expect([vote.publicKey, signerFromSeed(voteSeed as Uint8Array).publicKey]).toEqual([registered, registered]);
  });

  it('may be only the public key, which signs nothing', () => {
    const { vote, voteSeed } = identityWith('public.pem', { engine });
    expect([vote.publicKey, voteSeed]).toEqual([registered, null]);
    expect(() => vote.sign(new Uint8Array(1))).toThrow(coded('NODE_VOTE_KEY_ABSENT', 'public.pem'));
  });

  it('must be the private key without a remote signer', () => {
    expect(() => identityWith('public.pem')).toThrow(coded('NODE_VOTE_KEY_ABSENT', 'without a remote signer'));
  });

  it('is exported once, in the form of CometBFT and only for its owner, with a public half that the node accepts', () => {
    const out = join(dir, 'export');
    exportVoteKey(configFile('keys/vote.pem'), out);
    const file = join(out, 'priv_validator_key.json');
    const json = JSON.parse(readFileSync(file, 'utf8')) as { address: string; priv_key: { value: string } };
    const [secret, publicKey] = [Buffer.from(json.priv_key.value, 'base64'), Buffer.from(registered, 'hex')];
    expect(signerFromSeed(secret.subarray(0, 32)).publicKey).toBe(registered);
    expect(secret.subarray(32)).toEqual(publicKey);
    expect(json.address).toBe(hash('sha256', publicKey).slice(0, 40).toUpperCase());
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(identityWith('export/vote.pub.pem', { engine }).vote.publicKey).toBe(registered);
    expect(() => exportVoteKey(configFile('keys/vote.pem'), out)).toThrow(coded('NODE_FILE_EXISTS', file));
    expect(() => exportVoteKey(configFile('public.pem'), out)).toThrow(coded('NODE_VOTE_KEY_ABSENT', 'the export'));
  });

  it('must be the private key on a node with a store', () => {
    const store = { api: { listen: '127.0.0.1:3', ...pair('api'), clientCa: 'ca' }, peer: { listen: '127.0.0.1:4' } };
    expect(() => identityWith('public.pem', { engine, store, cluster: { name: 'prod' } })).toThrow(
      coded('NODE_VOTE_KEY_ABSENT', 'the store needs'),
    );
  });

  it.each([
    ['a public key of another type', generateKeyPairSync('x25519').publicKey.export(spki), 'CRYPTO_KEY_TYPE'],
    [
      'a private key of another type',
      generateKeyPairSync('x25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
      'CRYPTO_KEY_TYPE',
    ],
    ['a damaged public key', '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n', 'CRYPTO_PEM'],
  ])('is refused if it is %s', (_, pem, reason) => {
    writeFileSync(join(dir, 'other.pem'), pem);
    expect(() => identityWith('other.pem')).toThrow(coded('NODE_KEY_UNUSABLE', reason));
  });
});
