import type { CometNode } from '../../modules/engine/types.ts';
import type { CometPeers } from './child.ts';

const idOf = (address: string): string => address.slice(0, address.indexOf('@'));

/** Dials and accepts exactly these. */
export function listedPeers(addresses: readonly string[]): CometPeers {
  return { addresses, ids: new Set(addresses.map(idOf)), generation: 0 };
}

/** What validators and joiners have reported. Nobody has proven an id, so one may repeat, or be that of this node. */
export function reportedPeers(reports: Iterable<CometNode>, ownId: string, setNumber: number): CometPeers {
  const nodes = [...reports];
  const addresses = [...new Set(nodes.flatMap((node) => node.addresses))].filter((each) => idOf(each) !== ownId);
  return { addresses, ids: new Set(addresses.map(idOf)), generation: setNumber };
}
