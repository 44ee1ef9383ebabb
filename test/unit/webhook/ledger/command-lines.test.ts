import { beforeEach, describe, expect, it } from 'vitest';
import { attestRequest, deriveClusterKeys, type AttestedChange } from '../../../../src/change/index.ts';
import { toHex } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { detailsOf, encodeDetails, hashOfDetails } from '../../../../src/modules/proposals/details.ts';
import { Bodies } from '../../../../src/replica/bodies.ts';
import { CommandLines } from '../../../../webhook/ledger/command-lines.ts';
import type { ClusterId, Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { Json } from '../../../../src/types/json.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { exec } from '../../change/reviews.ts';

const { sha256, hmacSha256 } = nativeBackend;
const key = new Uint8Array(32).fill(7);
const keys = deriveClusterKeys(key, sha256, hmacSha256);
const cluster = 'prod' as ClusterId;
const command = ['sh', '-c', 'a-word-that-nobody-else-reads'];

const asked = (words: readonly string[]): AttestedChange =>
  attestRequest(exec(words)['request'] as Json, { cluster, keys, sha256, hmacSha256, appVersion: APP_VERSION_NEWEST });
const { attestation, body } = asked(command);
const { admissionUid: _uid, ...change } = attestation;
const details = encodeDetails(detailsOf([{ ...change, binding: 'diff' }]) as never);
const proposal = {
  id: 1,
  state: 'OPEN',
  electors: ['alpha', 'beta'],
  details: hashOfDetails(details, sha256),
} as unknown as Proposal;

interface Peer {
  readonly held: Map<Hash, { readonly bytes: Uint8Array; readonly info: object }>;
  readonly bodies: Bodies;
  readonly lines: CommandLines;
}

/** A node with its store; `peers`: the nodes that it can ask. */
function node(peers: readonly Peer[] = [], isGoverned = true): Peer {
  const held = new Map<Hash, { readonly bytes: Uint8Array; readonly info: { readonly orgs: readonly string[] } }>();
  const network = {
    connected: () => peers.map((_, i) => String(i) as ValidatorId),
    request: async (to: ValidatorId, method: string, bytes: Uint8Array) => {
      const peer = peers[Number(to)] as Peer;
      return method === 'body' ? peer.bodies.serve('beta' as OrgId, bytes) : peer.lines.serve('beta' as OrgId, bytes);
    },
  };
  const bodies = new Bodies({
    readers: { passesOn: () => true },
    clusters: () => [],
    store: {
      bodyInfo: (hash: Hash) => held.get(hash)?.info,
      getBody: (hash: Hash) => held.get(hash)?.bytes,
      putBody: async (hash: Hash, bytes: Uint8Array, info: { orgs: readonly string[] }) =>
        void held.set(hash, { bytes, info }),
      deleteBody: async (hash: Hash) => held.delete(hash),
      expiredBodies: () => [],
    },
    network,
    sha256,
    org: 'alpha' as OrgId,
    proposal: () => proposal,
    live: () => [proposal],
    isErased: () => false,
    retentionMs: () => 1_000,
    nowMs: () => 0,
    chainTimeMs: () => 0,
  } as never);
  const lines = new CommandLines({
    bodies,
    clusterKeys: { get: () => ({ keyId: keys.keyId, key }), byId: () => ({ keyId: keys.keyId, key }) },
    network,
    proposal: (id) => (id === 1 ? proposal : undefined),
    isGoverned: () => isGoverned,
  });
  return { held, bodies, lines };
}

const read = (from: Peer, org = 'beta', id = 1, hash = attestation.bodyHash) => from.lines.read(org as OrgId, id, hash);

describe('P5: a command line', () => {
  let hook: Peer;
  beforeEach(async () => {
    hook = node();
    await hook.bodies.keep(proposal.details as Hash, details, ['*']);
    const sealed = hook.lines.sealed(cluster, attestation.bodyHash, asked(command).command as Json);
    await hook.bodies.keep(attestation.bodyHash, body, ['alpha', 'gamma'], 1_000, sealed);
  });

  it('can be read by organisations that vote on it, from every node of the cluster', async () => {
    expect(await read(hook)).toEqual(command);
    const other = node([hook]);
    await other.bodies.keep(attestation.bodyHash, body, ['beta']);
    expect(await read(other)).toEqual(command);
    // From then on it does not need the other node.
    expect(other.bodies.sealed(attestation.bodyHash)).toBe(hook.bodies.sealed(attestation.bodyHash));
  });

  it('can be read by nobody else, also if they may read the body', async () => {
    expect(hook.bodies.mayRead('gamma', attestation.bodyHash)).toBe(true);
    await expect(read(hook, 'gamma')).rejects.toMatchObject({ code: 'BODY_FORBIDDEN' });
    await expect(read(hook, 'beta', 2)).rejects.toMatchObject({ code: 'BODY_FORBIDDEN' });
    const other = asked(['ls']);
    await hook.bodies.keep(other.attestation.bodyHash, other.body, ['beta']);
    await expect(read(hook, 'beta', 1, other.attestation.bodyHash)).rejects.toMatchObject({ code: 'BODY_FORBIDDEN' });
  });

  it('cannot be read by naming it in a proposal if no policy is about it', async () => {
    const other = node([hook], false);
    await other.bodies.keep(attestation.bodyHash, body, ['beta']);
    await expect(read(other)).rejects.toMatchObject({ code: 'BODY_FORBIDDEN' });
  });

  it('is stored encrypted, as long as its body and no longer', async () => {
    const stored = JSON.stringify([...hook.held].map(([, { bytes, info }]) => [toHex(bytes), info]));
    for (const form of ['utf8', 'hex', 'base64'] as const)
      expect(stored).not.toContain(Buffer.from('a-word-that-nobody-else').toString(form));
    // If the body arrives again without the command, for example from a peer, the stored command stays.
    await hook.bodies.keep(attestation.bodyHash, body, ['beta']);
    expect(await read(hook)).toEqual(command);
    hook.held.delete(attestation.bodyHash);
    await expect(read(hook)).rejects.toMatchObject({ code: 'BODY_UNKNOWN' });
  });

  it('that does not match its digest is not shown, whoever sends it', async () => {
    const liar = node();
    await liar.bodies.keep(proposal.details as Hash, details, ['*']);
    const sealed = liar.lines.sealed(cluster, attestation.bodyHash, ['ls']);
    await liar.bodies.keep(attestation.bodyHash, body, ['beta'], 1_000, sealed);
    await expect(read(liar)).rejects.toMatchObject({ code: 'BODY_UNKNOWN' });
    expect(await read(node([liar, hook]))).toEqual(command);
  });

  it('is not sent to a node that may not read its body', () => {
    const hash = Buffer.from(attestation.bodyHash, 'hex');
    expect(() => hook.lines.serve('epsilon' as OrgId, hash)).toThrow(
      expect.objectContaining({ code: 'BODY_FORBIDDEN' }),
    );
  });

  it('is fetched from the next node if one sends too few bytes', async () => {
    const broken = node();
    await broken.bodies.keep(attestation.bodyHash, body, ['beta'], 1_000, 'AAAA');
    expect(await read(node([broken, hook]))).toEqual(command);
  });
});
