import { join } from 'node:path';
import { openNodeDescriptor } from '../../../../src/client/descriptor.ts';
import { invitationIn } from '../../../../src/client/invitation.ts';
import { utf8Encode } from '../../../../src/codec/index.ts';
import { replicaNumber } from '../../../../src/governance/replicas.ts';
import { readIfExists } from '../terminal/home.ts';
import { descriptorOf, type SignedDescriptor } from './published-nodes.ts';
import type { Session } from './session.ts';

/** The invitation with which this machine has joined. */
export const acceptedFile = (home: string, hash: string): string => join(home, 'founding', `${hash}.invitation.json`);

/** Of today's validators, by organisation: from the accepted invitation, or else from the log, which lacks those of the initial organisations. */
export async function nodeDescriptors({
  home,
  chain,
  reader,
}: Session): Promise<ReadonlyMap<string, SignedDescriptor>> {
  const file = acceptedFile(home, chain.genesisHash);
  const lines = invitationIn(readIfExists(file) ?? '')?.descriptors ?? [];
  const seen = lines.map((line) => ({ ...openNodeDescriptor(file, utf8Encode(line)), line }));
  const sets = await reader.validatorSets();
  const found = new Map<string, SignedDescriptor>();
  for (const validator of sets.at(-1)?.validators ?? []) {
    // A further replica has no descriptor of its own.
    if (replicaNumber(validator) > 0) continue;
    const descriptor = await descriptorOf(reader, validator, sets, seen);
    if (descriptor !== undefined) found.set(validator.org, descriptor);
  }
  return found;
}
