/** The files of `propose member -f`: descriptors, or members as `members -o yaml` prints them. */
import * as z from 'zod';
import { openMemberDescriptor, type MemberDescriptor } from '../../../../src/client/descriptor.ts';
import { canonicalJson, decodeWith } from '../../../../src/codec/index.ts';
import type { FileDocument } from '../../../../src/files/documents.ts';
import { votedMemberSchema } from '../../../../src/schema/chain.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import { apiVersion } from '../../core/output/print.ts';
import { contentError } from '../../core/terminal/home.ts';

export interface StatedMember extends MemberDescriptor {
  readonly isDescriptor: boolean;
  readonly votesRequired?: number | undefined;
}

const printedSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.literal('Member'),
  org: z.string(),
  name: z.string(),
  roles: z.unknown(),
  votesRequired: z.number().int().min(1).optional(),
  key: z.string(),
  keyId: z.string().optional(),
  frozen: z.boolean().optional(),
  frozenByDirectory: z.boolean().optional(),
  committee: z.boolean().optional(),
  teams: z.array(z.string()).optional(),
  passkey: z.string().optional(),
  url: z.string().optional(),
});

/** A descriptor proves that its author has the key. For a registered key this was proven before, so a printed member with other roles is accepted too. */
export function memberIn(document: FileDocument, orgs: readonly Organisation[]): StatedMember {
  if ((document.value as { readonly kind?: unknown }).kind !== 'Member')
    return { ...openMemberDescriptor(document.placeOf([]).file, canonicalJson(document.value)), isDescriptor: true };
  const printed = document.check(() => decodeWith(printedSchema, document.value, 'Member'));
  const { name, key, roles, url } = printed;
  const stated = { name, key, roles, ...(url !== undefined && { url }) };
  const member = document.check(() => decodeWith(votedMemberSchema, stated, 'Member'));
  const org = orgs.find((one) => one.name === printed.org);
  if (org?.members.some((one) => one.name === name && one.key === key) !== true)
    throw contentError(
      document.placeOf(['key']),
      `the key is not registered for ${printed.org}/${name}; to add a new key, use the descriptor from kubectl chain keys generate`,
    );
  return { org: org.name, member, isDescriptor: false, votesRequired: printed.votesRequired };
}
