import { expect, test, vi } from 'vitest';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { toHex } from '../../../src/codec/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { detailsOf, encodeDetails } from '../../../src/modules/proposals/details.ts';
import { ObservedApprovals } from '../../../src/observer/drift/observed-approvals.ts';
import { ANYBODY, Bodies, nodesOfCluster } from '../../../src/replica/bodies.ts';
import type { Hash, OrgId } from '../../../src/types/brand.ts';
import type { Proposal, ProposalDetails } from '../../../src/modules/proposals/types.ts';
import { attested, updateRequest } from '../cmd/chain-fixtures.ts';

/** For a busy machine. */
const LONG_WAIT = { timeout: 30_000 };

type Deps = ConstructorParameters<typeof Bodies>[0];
type Info = NonNullable<ReturnType<Deps['store']['bodyInfo']>>;

const { sha256 } = nativeBackend;
const { body, change } = attested(updateRequest('v1', 'v2'));
const { bodyHash } = change;
const details = encodeDetails(detailsOf([{ ...change, binding: 'diff' }]) as ProposalDetails);
const detailsHash = toHex(sha256(details)) as Hash;

const open = {
  id: 1,
  kind: 'change',
  state: 'OPEN',
  electors: ['alpha', 'beta'],
  bodyHeldBy: [],
  origin: 'propose',
  details: detailsHash,
} as unknown as Proposal;

function node(more: Partial<Deps> = {}) {
  const held = new Map<Hash, { readonly bytes: Uint8Array; readonly info: Info }>();
  const store: Deps['store'] = {
    bodyInfo: (hash) => held.get(hash)?.info,
    getBody: (hash) => held.get(hash)?.bytes,
    putBody: async (hash, bytes, info) => void held.set(hash, { bytes, info: info! }),
    deleteBody: async (hash) => held.delete(hash),
    expiredBodies: (nowMs) =>
      [...held].flatMap(([hash, { info }]) => ((info.expiresMs ?? Infinity) < nowMs ? hash : [])),
  };
  const published: number[] = [];
  const bodies: Bodies = new Bodies({
    readers: {
      passesOn: () => true,
      proposed: (proposal, hash) => bodies.find(hash).then((bytes) => bytes && { bytes, readers: proposal.electors }),
    },
    store,
    network: { connected: () => [], request: () => Promise.reject(new Error('nobody')) } as never,
    sha256,
    org: 'alpha' as OrgId,
    proposal: () => open,
    live: () => [],
    checkDetails: () => undefined,
    refusedAt: () => undefined,
    gathered: () => undefined,
    clusters: () => [],
    isErased: () => false,
    retentionMs: () => 1_000,
    nowMs: () => 0,
    chainTimeMs: () => 0,
    publish: async (id) => void published.push(id),
    warn: () => undefined,
    ...more,
  });
  const asks = (org: string, hash = bodyHash): string => {
    try {
      return bodies.serve(org as OrgId, Buffer.from(hash, 'hex')).length > 0 ? 'has it' : 'nothing';
    } catch (error) {
      return (error as ChainError).code;
    }
  };
  return { bodies, held, store, published, asks };
}

/** Peers by name, each with a fixed answer. */
const answering = (peers: Readonly<Record<string, Uint8Array>>): Deps['network'] =>
  ({
    connected: () => Object.keys(peers),
    request: async (peer: string) => peers[peer],
  }) as never;

test('P5: a body is given to the organisations that may see it, also when it is stored again for others', async () => {
  const { bodies, asks } = node();
  await bodies.keep(bodyHash, body, ['alpha']);
  await bodies.keep(bodyHash, body, ['gamma']);
  expect(['alpha', 'beta', 'gamma'].map((org) => asks(org))).toEqual(['has it', 'BODY_FORBIDDEN', 'has it']);
});

test('P4, P5: a node that serves a cluster later gets the earlier bodies of that cluster, and of no other', async () => {
  const clusters = [
    { name: 'shop', orgs: new Set(['beta', 'delta']) },
    { name: 'depot', orgs: new Set(['gamma', 'delta']) },
  ];
  const { bodies, asks } = node({ clusters: () => clusters });
  const served = () => ['beta', 'gamma', 'delta'].filter((org) => asks(org) === 'has it');
  await bodies.keep(bodyHash, body, ['alpha']);
  expect(served()).toEqual(['delta']);
  await bodies.keep(bodyHash, body, [nodesOfCluster('shop')]);
  expect(served()).toEqual(['beta', 'delta']);
});

test('P5: voters on a change can read its body during the vote, and nobody else can', async () => {
  const live: Proposal[] = [open];
  const { bodies, asks } = node({ live: () => live });
  await bodies.keep(bodyHash, body, ['alpha']);
  await bodies.keep(detailsHash, details, [ANYBODY]);
  expect(['beta', 'gamma'].map((org) => asks(org))).toEqual(['has it', 'BODY_FORBIDDEN']);
  live.pop();
  expect(asks('beta')).toBe('BODY_FORBIDDEN');
});

test('P5: a body that was erased by vote is neither given to anybody nor accepted', async () => {
  const erased = new Set<Hash>();
  const network = answering({ beta: body });
  const { bodies, held, asks } = node({ isErased: (hash) => erased.has(hash), network });
  await bodies.keep(bodyHash, body, ['alpha']);
  erased.add(bodyHash);
  expect(asks('alpha')).toBe('BODY_UNKNOWN');
  expect(await bodies.find(bodyHash)).toBeUndefined();
  held.clear();
  await bodies.keep(bodyHash, body, ['alpha']);
  expect(held.size).toBe(0);
});

test('a body with other bytes is refused, and the next peer is asked', async () => {
  const { bodies } = node({ network: answering({ liar: details, honest: body }) });
  expect(await bodies.find(bodyHash)).toEqual(body);
});

test('an expired body is deleted, but not while an open proposal names it', async () => {
  const live: Proposal[] = [open];
  let nowMs = 0;
  const { bodies, held } = node({ live: () => live, nowMs: () => nowMs });
  await bodies.keep(bodyHash, body, ['alpha']);
  await bodies.keep(detailsHash, details, [ANYBODY]);
  nowMs = 2_000;
  await bodies.dropExpired(10);
  expect(held.size).toBe(2);
  live.pop();
  nowMs = 4_000;
  await bodies.dropExpired(10);
  expect(held.size).toBe(0);
});

test('a body that was stored while the clock was far behind outlasts the correction of the clock', async () => {
  let nowMs = 0;
  const { bodies } = node({ nowMs: () => nowMs, chainTimeMs: () => 50_000 });
  await bodies.keep(bodyHash, body, ['alpha']);
  nowMs = 50_900;
  expect(await bodies.dropExpired(10)).toBe(0);
  nowMs = 51_100;
  expect(await bodies.dropExpired(10)).toBe(1);
});

test('P1: a node signs that it has the bodies when all are checked and durable, not before', async () => {
  const writes: (() => void)[] = [];
  const peers = answering({ beta: body });
  const held = node({ network: peers, refusedAt: () => undefined });
  await held.bodies.keep(detailsHash, details, [ANYBODY]);
  const putBody = held.store.putBody.bind(held.store);
  held.store.putBody = async (...args) => {
    await new Promise<void>((resolve) => writes.push(resolve));
    return putBody(...args);
  };
  held.bodies.consider([1]);
  for (const count of [1, 2]) {
    await vi.waitFor(() => expect(writes).toHaveLength(count), LONG_WAIT);
    expect(held.published).toEqual([]);
    writes.at(-1)?.();
  }
  await vi.waitFor(() => expect(held.published).toEqual([1]), LONG_WAIT);
  held.bodies.stop();
});

test('P1: nor if the proposal names other policies than match, or the body of another change', async () => {
  const other = attested(updateRequest('v1', 'v3'));
  const swapped = encodeDetails(
    detailsOf([{ ...change, bodyHash: other.change.bodyHash, binding: 'diff' }]) as ProposalDetails,
  );
  const refuse = (): never => {
    throw new ChainError('GOVERNANCE_DETAILS', { proposal: 1, part: 'its policies' });
  };
  for (const [bytes, checkDetails] of [
    [details, refuse],
    [swapped, () => undefined],
  ] as const) {
    const warned: string[] = [];
    const hash = toHex(sha256(bytes)) as Hash;
    const proposal = { ...open, details: hash };
    const { bodies, published } = node({ proposal: () => proposal, checkDetails, warn: (text) => warned.push(text) });
    for (const each of [{ body, change }, other]) await bodies.keep(each.change.bodyHash, each.body, ['alpha']);
    await bodies.keep(hash, bytes, [ANYBODY]);
    bodies.consider([1]);
    await vi.waitFor(() => expect(warned).toHaveLength(1), LONG_WAIT);
    bodies.stop();
    expect(published).toEqual([]);
  }
});

test('a node that comes back later takes the body of a gathered proposal from a peer', async () => {
  const other = attested(updateRequest('v1', 'v3'));
  const both = encodeDetails(
    detailsOf([
      { ...change, binding: 'diff' },
      { ...other.change, binding: 'diff' },
    ]) as ProposalDetails,
  );
  const bothHash = toHex(sha256(both)) as Hash;
  const grown = { ...open, origin: 'refusal', details: bothHash } as unknown as Proposal;
  const bodyOf = new Map<string, Uint8Array>([
    [bothHash, both],
    [bodyHash, body],
    [other.change.bodyHash, other.body],
  ]);
  const network = {
    connected: () => ['beta'],
    request: async (_peer: string, _kind: string, hash: Uint8Array) => bodyOf.get(toHex(hash)) as Uint8Array,
  } as never;
  // The state has dropped what it kept for ten minutes.
  const { bodies, published } = node({
    proposal: () => grown,
    network,
    refusedAt: () => ({ ...change, admissionUid: 'x' }) as never,
  });
  bodies.consider([1]);
  await vi.waitFor(() => expect(published).toEqual([1]), { timeout: 3_000 });
  bodies.stop();
});

test('a node that was slower than the vote still knows the body of a proposal that a refusal opened', () => {
  const approved = { ...open, state: 'APPROVED', origin: 'refusal' } as Proposal;
  const { bodies } = node({ refusedAt: () => ({ ...change, admissionUid: 'x' }) as never });
  expect(bodies.localDetails(approved)).toEqual(details);
  expect(bodies.localDetails({ ...approved, origin: 'propose' })).toBeUndefined();
});

test('an observer does not wait for the body of such a proposal', async () => {
  const { cluster } = change.attributes;
  const approved = { ...open, cluster, state: 'APPROVED', unused: 'READY', origin: 'refusal' } as Proposal;
  const { bodies } = node({ refusedAt: () => ({ ...change, admissionUid: 'x' }) as never });
  const approvals = new ObservedApprovals({
    cluster,
    app: { liveProposals: () => [approved] },
    findBody: (hash: Hash) => bodies.find(hash),
    localDetails: (proposal: Proposal) => bodies.localDetails(proposal),
    now: () => 0,
  } as never);
  expect(await approvals.of(change.attributes)).toEqual([]);
});
