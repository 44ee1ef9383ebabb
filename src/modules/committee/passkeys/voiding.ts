import { organisation } from '../../../execution/active-config.ts';
import type { Execution } from '../../../execution/execution.ts';
import { orgKey } from '../../../execution/state-keys.ts';
import type { Gone } from '../../../governance/author.ts';
import { pageOf } from '../../../governance/members/passkeys.ts';
import type { Organisation } from '../../../types/chain.ts';

/** Notes that what these passkeys have approved counts no more. Pass the result to `recount`. */
export function voidPasskeys(x: Execution, org: Organisation, names: readonly string[]): readonly Gone[] {
  const others = (org.voidedPasskeys ?? []).filter(({ member }) => !names.includes(member));
  const voidedPasskeys = [...others, ...names.map((member) => ({ member, sinceMs: x.timeMs }))];
  x.docs.put(orgKey(org.name), { ...org, voidedPasskeys });
  return names.map((member) => ({ org: org.name, member, passkey: true }));
}

/** The same for all passkeys of each organisation whose page has just been frozen or removed: whoever controlled it may have forged any ballot. */
export function voidWithPage(x: Execution, before: readonly Organisation[]): readonly Gone[] {
  return before.flatMap((earlier) => {
    const now = pageOf(earlier) && organisation(x.docs, earlier.name);
    if (now === undefined || pageOf(now) !== undefined) return [];
    return voidPasskeys(
      x,
      now,
      now.members.map(({ name }) => name),
    );
  });
}
