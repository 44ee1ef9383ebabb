import { keyMaterialOf } from '../../codec/ssh-key.ts';
import type { Joiner, Member } from '../../types/chain.ts';
import { keysOf } from '../../ledger/descriptor.ts';
import { organisations } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import { joinerKey, JOINERS_KEY } from './state-keys.ts';
import { listOf } from '../../execution/lists.ts';
import { newestSet } from './validator-sets.ts';

/** All registered keys, of members, nodes and joining nodes: no key may have two purposes, not even under another type. */
export function keysInUse(x: Execution, except?: Member): Pick<ReadonlySet<string>, 'has'> {
  const joiners = listOf(x.docs, JOINERS_KEY).map((org) => x.docs.get(joinerKey(org)) as Joiner);
  const orgs = [...organisations(x.docs), ...joiners.map(({ organisation }) => organisation)];
  const members = orgs.flatMap((org) => org.members).filter((member) => member !== except);
  const nodes = [...newestSet(x.docs).validators, ...joiners.map(({ validator }) => validator)];
  const used = new Set([...members.map(({ key }) => keyMaterialOf(key)), ...nodes.flatMap(keysOf)]);
  return { has: (key) => used.has(keyMaterialOf(key)) };
}
