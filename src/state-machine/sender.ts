import { organisation } from '../execution/active-config.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import { userBindingKey } from '../execution/state-keys.ts';
import type { Sender } from '../ports/admission-ledger.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { ChangeAttributes } from '../types/change.ts';

/** Undefined unless the user of the request is mapped to a member who can sign. No block calls this. */
export function senderOf(docs: ReadDocuments, sha256: Sha256, { cluster, user }: ChangeAttributes): Sender | undefined {
  const binding = docs.get(userBindingKey(sha256, cluster, user));
  const member = binding && organisation(docs, binding.org)?.members.find(({ name }) => name === binding.member);
  if (binding === undefined || member === undefined || member.frozen === true) return undefined;
  return { org: binding.org, member: member.name, isOnCall: member.roles.includes('emergency') };
}
