import * as z from 'zod';
import { canonicalText, utf8Decode, utf8Encode } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { openDescriptor, signDescriptor, type NodeDescriptor } from '../ledger/descriptor.ts';
import { memberSchema, rolesSchema } from '../schema/chain.ts';
import { memberAlgorithm, orgId } from '../schema/scalars.ts';
import { openSelfSigned, signByEach } from '../ledger/self-signed.ts';
import type { Signer } from '../ports/crypto.ts';
import type { OrgId } from '../types/brand.ts';
import type { Member, MemberRole } from '../types/chain.ts';
import { invitationIn } from './invitation.ts';

const memberDescriptorType = 'application/vnd.kubectl-chain.member-descriptor.v1+json';

/** A person's public key, signed by that key. */
export interface MemberDescriptor {
  readonly org: OrgId;
  readonly member: Member;
}

const schema = z.strictObject({
  v: z.literal(1),
  alg: memberAlgorithm,
  kind: z.literal('member-descriptor'),
  org: orgId,
  member: memberSchema,
});
const form = {
  payloadType: memberDescriptorType,
  schema,
  keysOf: ({ member }: z.infer<typeof schema>) => [member.key],
  algorithmOf: ({ alg }: z.infer<typeof schema>) => alg,
};

export function signMemberDescriptor(descriptor: MemberDescriptor, signer: Signer): Uint8Array {
  const content = { v: 1, alg: signer.algorithm ?? 'ed25519', kind: 'member-descriptor', ...descriptor };
  return signByEach(memberDescriptorType, content, [signer], nativeBackend.sha256);
}

/** Throws DESCRIPTOR_INVALID. */
export function openMemberDescriptor(file: string, line: Uint8Array): MemberDescriptor {
  const { org, member } = fromFile(file, () => openSelfSigned(line, form, nativeBackend));
  return { org, member };
}

const grantSchema = z.strictObject({ descriptor: z.string(), grantedRoles: rolesSchema });

/** A member file of `keygen` with roles that the organisation adds. It needs no signature: the node's keys sign the result. */
export const withGrantedRoles = (descriptor: string, grantedRoles: readonly MemberRole[]): string =>
  grantedRoles.length === 0 ? descriptor : canonicalText({ descriptor, grantedRoles });

/** `json` is a member descriptor, or comes from `withGrantedRoles`. Throws DESCRIPTOR_INVALID. */
export function openMemberFile(file: string, json: Uint8Array): MemberDescriptor {
  const grant = grantSchema.safeParse(JSON.parse(utf8Decode(json))).data;
  if (grant === undefined) return openMemberDescriptor(file, json);
  const { org, member } = openMemberDescriptor(file, utf8Encode(grant.descriptor));
  return { org, member: { ...member, roles: [...new Set([...member.roles, ...grant.grantedRoles])] } };
}

/** `signers` are the vote, transaction, mesh and checkpoint keys. */
export function signNodeDescriptor(descriptor: NodeDescriptor, signers: readonly Signer[]): Uint8Array {
  return signDescriptor(descriptor, signers, nativeBackend.sha256);
}

/** Throws DESCRIPTOR_INVALID. */
export function openNodeDescriptor(file: string, line: Uint8Array): NodeDescriptor {
  return fromFile(file, () => openDescriptor(line, nativeBackend));
}

/** The certificates of a PEM file, or the authorities that an invitation or a file of node descriptors names. Throws DESCRIPTOR_INVALID. */
export function caBundleIn(file: string, text: string, purpose: 'apiCa' | 'webhookCa'): string {
  const uncommented = text.replaceAll(/^[ \t]*(?:#|\/\/).*$/gm, '');
  const content = uncommented.trimStart().startsWith('{') ? uncommented : text;
  // `cat` joins files without a newline at their end to a bundle that nobody can read.
  if (!content.trimStart().startsWith('{'))
    return content.replaceAll(/(-----END [A-Z ]+-----)(?=-----BEGIN )/g, '$1\n');
  // Descriptors are in the format of `cat *.json`.
  const lines = invitationIn(content)?.descriptors ?? content.trim().split(/(?<=\})\s*(?=\{)/);
  return lines.map((line) => openNodeDescriptor(file, utf8Encode(line))[purpose].trimEnd()).join('\n');
}

function fromFile<T>(file: string, open: () => T): T {
  try {
    return open();
  } catch (cause) {
    if (!isChainError(cause, 'LEDGER_DESCRIPTOR')) throw cause;
    throw new ChainError('DESCRIPTOR_INVALID', { file, reason: cause.payload.reason }, { cause });
  }
}
