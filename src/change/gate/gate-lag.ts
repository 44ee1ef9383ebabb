/** How an installed gate differs from what the votes ask for. Observers report it, and the plugin acts on it. */
import { isChainError } from '../../errors/chain-error.ts';
import { parsePolicySpec } from '../../governance/policy-parse.ts';
import type { Policy } from '../../governance/policy.ts';
import { coversScope } from '../../governance/scope-order.ts';
import { containsRule } from '../../governance/zone-rules.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { GateScope, Zone } from '../../types/zone.ts';

export const OUTDATED_EXEMPTIONS = 'has other exemptions than those voted for';

/**
 * Phrases that continue "the gate"; none if it is up to date. `proposed` is the zone if every live proposal passes: a
 * gate may close that early, so that a policy holds from its vote on.
 */
export function scopeLag(installed: GateScope, required: GateScope, proposed: Zone | undefined): readonly string[] {
  const [has, voted] = [installed.zone?.recoveryUsers ?? [], required.zone?.recoveryUsers ?? []];
  const former = has.filter((user) => !voted.includes(user));
  const refused = voted.filter((user) => !has.includes(user));
  const apartFromUsers = { ...required, ...(required.zone && { zone: { ...required.zone, recoveryUsers: has } }) };
  const lag: string[] = [];
  if (former.length > 0) lag.push(`still lets ${former.join(', ')} repair without votes during an outage`);
  if (!coversScope(installed, apartFromUsers)) lag.push('does not yet fail closed for all that is governed');
  if (refused.length > 0) lag.push(`does not yet let ${refused.join(', ')} repair during an outage`);
  if (required.zone !== undefined && closesMore(installed.zone, required.zone, proposed ?? required.zone))
    lag.push('would still refuse ungoverned writes during an outage');
  return lag;
}

function closesMore(installed: Zone | undefined, required: Zone, proposed: Zone): boolean {
  if (installed === undefined) return true;
  const always = [...required.always, ...proposed.always];
  const governed = [...always, ...required.governed, ...proposed.governed];
  return !(
    installed.always.every((rule) => containsRule(always, rule)) &&
    installed.governed.every((rule) => containsRule(governed, rule)) &&
    required.recovery.every((rule) => containsRule(installed.recovery, rule))
  );
}

export function proposedPolicies(config: readonly ConfigChange[], appVersion: number): readonly Pick<Policy, 'spec'>[] {
  return config.flatMap((change) => {
    try {
      return change.type === 'policy-put' ? [{ spec: parsePolicySpec(change.spec, appVersion) }] : [];
    } catch (error) {
      // An invalid policy never comes into force.
      if (isChainError(error)) return [];
      throw error;
    }
  });
}
