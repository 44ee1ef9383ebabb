import { expect, test } from 'vitest';
import { openMemberDescriptor, signMemberDescriptor } from '../../../src/client/descriptor.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { signerOf } from '../state-machine/test-chain.ts';

test("nobody can register a member with somebody else's key", () => {
  const [ann, mallory] = [signerOf('ann of alpha'), signerOf('mallory')];
  const member = { name: 'ann', key: ann.publicKey, roles: ['member' as const] };
  const descriptor = { org: 'alpha' as OrgId, member };
  const open = (line: Uint8Array) => openMemberDescriptor('ann.json', line);
  expect(open(signMemberDescriptor(descriptor, ann))).toEqual(descriptor);
  const forged = { publicKey: ann.publicKey, sign: (message: Uint8Array) => mallory.sign(message) };
  for (const signer of [mallory, forged])
    expect(() => open(signMemberDescriptor(descriptor, signer))).toThrow('is not signed by key');
});
