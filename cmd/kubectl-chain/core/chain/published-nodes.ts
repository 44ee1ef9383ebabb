import * as z from 'zod';
import { descriptorIn } from '../../../../src/client/config-title.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import type { ProvenValidatorSet } from '../../../../src/client/validator-history.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { hasReplicas } from '../../../../src/governance/replicas.ts';
import type { NodeDescriptor } from '../../../../src/ledger/descriptor.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { isEndpoint, readIfExists, writePrivately } from '../terminal/home.ts';

/** A descriptor is proposed shortly before its node becomes a validator, so the search ends after this many proposals. */
const SEARCHED_MAX = 2_000;
const PROPOSALS_PER_PAGE = 50;

export interface SignedDescriptor extends NodeDescriptor {
  readonly line: string;
}

const schema = z.object({
  /** Hash of the validator set. */
  set: z.string(),
  /** Addresses that the genesis does not have, each with the certificate authority from the node's descriptor. */
  added: z.array(z.object({ url: z.string(), ca: z.string() })),
  /** Addresses that no validator has any more. */
  removed: z.array(z.string()),
  hasReplicas: z.literal(true).optional(),
});

/**
 * How the addresses of the validators have changed since the genesis. The configuration of a user is from the day of `trust add`; this keeps it
 * current. It is stored, so that the chain can still be reached when all of its initial organisations have left.
 */
export class PublishedNodes {
  readonly #file: string;
  #known: z.infer<typeof schema> | undefined;

  constructor(file: string) {
    this.#file = file;
    this.#known = storedIn(file);
  }

  /** The configured endpoints without those of former validators, and then those of new ones. */
  endpoints(configured: readonly string[]): readonly string[] {
    const { added = [], removed = [] } = this.#known ?? {};
    const kept = configured.filter((url) => !removed.some((other) => isSameAddress(url, other)));
    const fresh = added.map(({ url }) => url).filter((url) => !kept.some((other) => isSameAddress(url, other)));
    return kept.length + fresh.length === 0 ? configured : [...kept, ...fresh];
  }

  /** So that the first request of a command already goes on to another replica. */
  get hasReplicas(): boolean {
    return this.#known?.hasReplicas === true;
  }

  authorityOf(endpoint: string): string {
    return this.#known?.added.find(({ url }) => isSameAddress(url, endpoint))?.ca ?? '';
  }

  /** Follows the newest head that the reader has verified. Makes no request unless the validators have changed. */
  async follow(reader: ChainReader): Promise<void> {
    const sets = reader.provenSets;
    const [founders, newest] = [sets[0], sets.at(-1)];
    if (founders === undefined || newest === undefined || newest.hash === (this.#known?.set ?? founders.hash)) return;
    const added = [];
    const seen: SignedDescriptor[] = [];
    // The newest first: the pages of its search also have the descriptors of those who joined before it.
    for (const validator of newest.validators.toReversed()) {
      const isNew = firstSetOf(validator, sets) !== founders && isEndpoint(validator.apiUrl);
      if (!isNew) continue;
      added.unshift({ url: validator.apiUrl, ca: (await descriptorOf(reader, validator, sets, seen))?.apiCa ?? '' });
    }
    const removed = [...new Set(sets.flatMap(addressesOf))].filter((url) => !addressesOf(newest).includes(url));
    this.#known = { set: newest.hash, added, removed, ...(hasReplicas(newest.validators) && { hasReplicas: true }) };
    try {
      writePrivately(this.#file, JSON.stringify(this.#known));
    } catch (error) {
      // With a read-only home directory, the next command finds them again.
      if (!isChainError(error, 'CLI_FILE')) throw error;
    }
  }
}

export const isSameAddress = (a: string, b: string): boolean =>
  isEndpoint(a) && isEndpoint(b) && new URL(a).origin === new URL(b).origin;

const addressesOf = ({ validators }: ProvenValidatorSet): readonly string[] =>
  validators.map(({ apiUrl }) => apiUrl).filter(isEndpoint);

/** A node replaces its other keys itself; these two change only by a vote on a descriptor. */
const isSameNode = (a: Validator, b: Validator): boolean => a.voteKey === b.voteKey && a.apiUrl === b.apiUrl;

const firstSetOf = (validator: Validator, sets: readonly ProvenValidatorSet[]): ProvenValidatorSet | undefined =>
  sets.find(({ validators }) => validators.some((other) => isSameNode(validator, other)));

/** The vote key of the validator has signed it, so the node that serves the search cannot forge one. Adds every descriptor that it reads to `seen`. */
export async function descriptorOf(
  reader: ChainReader,
  validator: Validator,
  sets: readonly ProvenValidatorSet[],
  seen: SignedDescriptor[],
): Promise<SignedDescriptor | undefined> {
  const found = () => seen.find((descriptor) => isSameNode(validator, descriptor.validator));
  let before = firstSetOf(validator, sets)?.fromSize ?? null;
  for (let read = 0; found() === undefined && before !== null && read < SEARCHED_MAX; read += PROPOSALS_PER_PAGE) {
    const query: Record<string, string> = { kind: 'proposal', limit: `${PROPOSALS_PER_PAGE}`, before: `${before}` };
    const { records, next } = await reader.records(query);
    const changes = records.flatMap(({ transaction: { payload } }) =>
      payload.kind === 'proposal' ? payload.config : [],
    );
    seen.push(...changes.flatMap(descriptorsIn));
    before = next;
  }
  return found();
}

function descriptorsIn(change: ConfigChange): readonly SignedDescriptor[] {
  if (change.type !== 'validator-join' && change.type !== 'validator-replace') return [];
  const opened = descriptorIn(change.descriptor);
  return opened === undefined ? [] : [{ ...opened, line: change.descriptor }];
}

/** A corrupt file counts as none: the chain has everything that was in it. */
function storedIn(file: string): z.infer<typeof schema> | undefined {
  const text = readIfExists(file);
  try {
    return text === undefined ? undefined : schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
