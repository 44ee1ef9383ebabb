import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import type { ConfigChange, ConfigChanges } from '../../../../src/types/config-change.ts';
import type { Brake, Period } from '../../../../src/modules/emergency/types.ts';
import { SPEC } from '../admission/results/results.ts';
import { CLUSTER, genesisOf, sha256, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { BRAKES_KEY, PLANNED_BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { decide } from '../committee/set-changes.ts';

export const HOUR_MS = 3_600_000;

/** Results need two votes in production, and every member has the role `emergency`. */
export function emergencyGenesis(options: ChainOptions = {}): Genesis {
  const genesis = genesisOf({ policies: [{ name: 'production', spec: SPEC }], ...options });
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => ({ ...one, roles: [...one.roles, 'emergency' as const] })),
  }));
  return { ...genesis, orgs };
}

const signedBy = (chain: TestChain, org: string) => ({
  org: org as OrgId,
  member: 'ann',
  nonce: `n${chain.blocks.length}`,
});

/** Stops every change. */
export function engageBrake(chain: TestChain, org: string, forMs = HOUR_MS): string {
  return chain.verdict({ kind: 'brake', ...signedBy(chain, org), clusters: ['*'], match: [{}], reason: 'odd', forMs });
}

export const brakesIn = (chain: TestChain): readonly Brake[] => stateDocument(chain.app, BRAKES_KEY) ?? [];

/** The vote that moves the end of a brake; 0 releases it. */
export function brakeUntil(chain: TestChain, org: string, untilMs: number): ConfigChange {
  const brake = brakesIn(chain).find((one) => one.org === org) as Brake;
  return { type: 'brake-set', org: org as OrgId, untilMs, replaces: versionHash(sha256, brake) };
}

/** The vote that plans a brake. Its times count from now. */
export function planOf(
  chain: TestChain,
  fromMs: number,
  untilMs: number,
  namespaces = ['prod-web'],
): ConfigChanges['brake-plan'] {
  const times = { fromMs: chain.nowMs + fromMs, untilMs: chain.nowMs + untilMs };
  return { type: 'brake-plan', clusters: [CLUSTER], match: [{ namespaces }], reason: 'the sale', ...times };
}

/** The same with several periods. They do not follow its rule, which the chain does not read. */
export function weeklyPlanOf(
  chain: TestChain,
  fromNow: readonly Period[],
  namespaces?: string[],
): ConfigChanges['brake-plan'] {
  const periods = fromNow.map(([sinceMs, untilMs]) => [chain.nowMs + sinceMs, chain.nowMs + untilMs] as const);
  const plan = planOf(chain, fromNow[0]![0], fromNow.at(-1)![1], namespaces);
  return { ...plan, weekly: { periods, rule: 'Fri 16:00 to Mon 08:00', timeZone: 'Europe/Berlin' } };
}

/** Returns its number. */
export function planBrake(chain: TestChain, fromMs: number, untilMs: number, namespaces?: string[]): number {
  const verdict = decide(chain, [planOf(chain, fromMs, untilMs, namespaces)]);
  if (verdict !== 'EXECUTED') throw new Error(`the brake is not planned: ${verdict}`);
  return Math.max(...(stateDocument(chain.app, PLANNED_BRAKES_KEY) ?? []).map(({ id }) => id));
}

/** For `ann` of alpha, and the workloads of all namespaces. */
export function openBreakGlass(
  chain: TestChain,
  uses = 1,
  resources = [
    { group: 'apps', resource: 'deployments/*' },
    { group: 'shop.example', resource: 'apps' },
  ],
): string {
  const open = { cluster: CLUSTER, match: [{ resources }], incident: 'INC-7', forMs: HOUR_MS, uses };
  return chain.verdict({ kind: 'breakglass', ...signedBy(chain, 'alpha'), open });
}
