import type { CometNode } from '../../modules/engine/types.ts';

/** Enough for four sentries that are replaced three times while this node runs. */
const idsPerValidatorMax = 16;

export interface CometPeers {
  /** `id@host:port` of those that it dials. */
  readonly addresses: readonly string[];
  /** Ids of those that may connect. */
  readonly ids: ReadonlySet<string>;
  /** Rises when somebody loses the right to read blocks. Only that is worth a restart, which is the only way to close a connection. */
  readonly generation: number;
}

const idOf = (address: string): string => address.slice(0, address.indexOf('@'));

/** Dials and accepts exactly these. */
export function listedPeers(addresses: readonly string[]): CometPeers {
  return { addresses, ids: new Set(addresses.map(idOf)), generation: 0 };
}

/** What validators and joiners have reported. Nobody has proven an id, so one may repeat, or be that of this node. */
export function reportedPeers(reports: Iterable<CometNode>, ownId: string, generation: number): CometPeers {
  const nodes = [...reports];
  const addresses = [...new Set(nodes.flatMap((node) => node.addresses))].filter((each) => idOf(each) !== ownId);
  return { addresses, ids: new Set(addresses.map(idOf)), generation };
}

/**
 * One address for each id that is not connected. CometBFT dials an id only once at a time, and a liar can report the id of another node with an
 * address that hangs. So the addresses take turns.
 */
export function nextDials(addresses: readonly string[], connected: readonly string[], turn: number): string[] {
  const byId = Map.groupBy(addresses, idOf);
  return [...byId].flatMap(([id, ofId]) => (connected.includes(id) ? [] : (ofId[turn % ofId.length] ?? [])));
}

/** A connection outlasts the report that allowed it. Without a limit, a validator that always reports new ids could take all places of the others. */
export class IdLimit {
  readonly #seen = new Map<string, Set<string>>();

  /** The report without the addresses whose ids are too many for this validator. */
  apply(validator: string, node: CometNode): CometNode {
    const seen = this.#seen.get(validator) ?? new Set();
    this.#seen.set(validator, seen);
    for (const address of node.addresses) if (seen.size < idsPerValidatorMax) seen.add(idOf(address));
    return { ...node, addresses: node.addresses.filter((address) => seen.has(idOf(address))) };
  }
}

/** Counts those who were admitted and are not any more. That takes a vote, unlike a new set of validators, which one new key causes. */
export class Departures {
  readonly #seen = new Set<string>();
  #count = 0;

  /** `voteKeys`: of those who are admitted now. */
  count(voteKeys: readonly string[]): number {
    for (const key of this.#seen) if (!voteKeys.includes(key)) this.#count += 1;
    this.#seen.clear();
    for (const key of voteKeys) this.#seen.add(key);
    return this.#count;
  }
}

/** Pairs the members of a list, differently in each turn: if B is the partner of A, A is that of B. One turn in each cycle gives a member itself. */
export function partnerOf<T>(members: readonly T[], self: T, turn: number): T | undefined {
  return members[(turn + members.length - members.indexOf(self)) % members.length];
}
