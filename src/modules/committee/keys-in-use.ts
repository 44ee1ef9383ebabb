import { keyMaterialOf } from '../../codec/ssh-key.ts';
import type { Member } from '../../types/chain.ts';
import { keysOf } from '../../ledger/descriptor.ts';
import { organisations } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import { joinersOf } from './validators/joiners.ts';
import { newestSet } from './validators/validator-sets.ts';

/** All registered keys, of members, nodes and joining nodes: no key may have two purposes, not even under another type. */
export function keysInUse(x: Execution, except?: Member): Pick<ReadonlySet<string>, 'has'> {
  const joiners = joinersOf(x.docs);
  const orgs = [...organisations(x.docs), ...joiners.map(({ organisation }) => organisation)];
  const members = orgs.flatMap((org) => org.members).filter((member) => member !== except);
  const nodes = [...newestSet(x.docs).validators, ...joiners.map(({ validator }) => validator)];
  const passkeys = orgs.flatMap((org) => org.passkeys ?? []);
  const used = new Set([...[...members, ...passkeys].map(({ key }) => keyMaterialOf(key)), ...nodes.flatMap(keysOf)]);
  return { has: (key) => used.has(keyMaterialOf(key)) };
}
