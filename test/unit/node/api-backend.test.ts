import { expect, test } from 'vitest';
import { encodeEnvelope, preAuthEncoding } from '../../../src/codec/index.ts';
import { keyIdOf } from '../../../src/crypto/index.ts';
import { signRequest } from '../../../src/client/signed-request.ts';
import { NodeApiBackend } from '../../../src/node/api-backend.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { genesisOf, hashOf, signerOf, TestChain } from '../state-machine/test-chain.ts';

const org = 'beta' as OrgId;
const certificate = hashOf('certificate');
const content = new Uint8Array([1]);

/** A node that has every body; eve is an operator. */
function nodeOf() {
  const genesis = genesisOf();
  const orgs = genesis.orgs.map((one) => ({
    ...one,
    members: one.members.map((member) =>
      member.name === 'eve' ? { ...member, roles: ['operator' as const] } : member,
    ),
  }));
  const chain = new TestChain({ ...genesis, orgs }).ready();
  const backend = new NodeApiBackend({
    genesis: { hash: chain.app.genesisHash },
    org,
    reader: chain.app,
    readers: { read: async () => content },
    apiCertificates: () => [certificate],
    readBarrier: async () => true,
    now: () => chain.nowMs,
  } as never);
  const read = (member: string): Promise<Uint8Array> => {
    const signer = signerOf(`${member} of ${org}`);
    const request = { kind: 'body-request', hash: hashOf('body') } as const;
    return backend.body(signRequest(request, chain.app.genesisHash, { org, member, signer }, chain.nowMs, certificate));
  };
  return { chain, read, backend };
}

test('P5: contents are for members and auditors, and never for a frozen key', async () => {
  const { chain, read } = nodeOf();
  await expect(read('eve')).rejects.toMatchObject({ code: 'GOVERNANCE_ROLE' });
  expect(await read('ann')).toBe(content);
  const { publicKey: key } = signerOf('ann of beta');
  expect(chain.verdict({ kind: 'key-freeze', org, member: 'ann', who: 'ann', key })).toBe('DONE OK');
  await expect(read('ann')).rejects.toMatchObject({ code: 'API_UNAUTHORIZED' });
  expect(await read('bob')).toBe(content);
});

test('P8: a long request is only parsed if a member of the organisation signed it', async () => {
  const { backend } = nodeOf();
  const signedBy = (who: string, bytes: number): Uint8Array => {
    const signer = signerOf(who);
    const [payloadType, payload] = ['application/json', Buffer.alloc(bytes, '[')];
    const sig = signer.sign(preAuthEncoding(payloadType, payload));
    return encodeEnvelope({ payloadType, payload, signatures: [{ keyid: keyIdOf(signer.publicKey), sig }] });
  };
  const reason = "the request is not signed by a member of this node's organisation";
  const isStranger = { code: 'API_UNAUTHORIZED', payload: { reason } };
  const isOpened = { code: 'API_UNAUTHORIZED', payload: { reason: 'wrong payload type application/json' } };
  for (const send of [backend.putDetails.bind(backend), backend.canonicalize.bind(backend)]) {
    await expect(send(signedBy('ann of beta', 200_000))).rejects.toMatchObject(isOpened);
    await expect(send(signedBy('ann of alpha', 200_000))).rejects.toMatchObject(isStranger);
    await expect(send(signedBy('ann of alpha', 2_000))).rejects.toMatchObject(isOpened);
    await expect(send(Buffer.alloc(200_000, '['))).rejects.toMatchObject(isStranger);
    await expect(send(Buffer.alloc(200_000, '"'))).rejects.toMatchObject(isStranger);
  }
});

test.each([
  [true, true, 'the note'],
  [false, true, 'NODE_NOT_READY'],
  [true, false, 'NODE_NOT_READY'],
])(
  'a fresh checkpoint with all blocks (%s) and all receipted changes (%s): %s',
  async (hasBlocks, hasChanges, answer) => {
    const backend = new NodeApiBackend({
      readBarrier: async () => hasBlocks,
      allowedAreRecorded: async () => hasChanges,
      notReadyReason: () => null,
      checkpoints: { note: async () => 'the note' },
    } as never);
    expect(await backend.checkpoint(true).catch(({ code }: { code: string }) => code)).toBe(answer);
    expect(await backend.checkpoint(false)).toBe('the note');
  },
);
