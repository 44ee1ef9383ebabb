import { breakGlassesOf, openIn, teamField } from '../../../../src/modules/emergency/holders.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { changeOf, CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA } from '../committee/company.ts';
import { twoTeams } from '../committee/two-teams.ts';
import { HOUR_MS } from './acts.ts';

export const deploymentsIn = (...namespaces: readonly string[]) => [
  { resources: [{ group: 'apps', resource: 'deployments' }], ...(namespaces.length > 0 && { namespaces }) },
];

/** A policy without an owner. */
export function policyOn(name: string, namespace: string, require: object = { approvals: 1 }): ConfigChange {
  const spec = { clusters: ['*'], match: [{ namespaces: [namespace] }], require };
  return { type: 'policy-put', name, spec, replaces: null };
}

/** The acts of a night. A break-glass is for one change, in the namespace that has its team's name, or else in all. */
export function onCall(chain: TestChain = twoTeams()) {
  const signed = (member: string, team: string | undefined) =>
    ({ kind: 'breakglass', org: ALPHA, member, nonce: `n${chain.blocks.length}`, ...teamField(team) }) as const;
  const all = () => breakGlassesOf({ get: (key) => stateDocument(chain.app, key) }, ALPHA);
  const open = (member: string, team?: string, more: object = {}): string => {
    const match = team === undefined ? deploymentsIn() : deploymentsIn(team);
    const terms = { cluster: CLUSTER, match, incident: `INC-${chain.blocks.length}`, forMs: HOUR_MS, uses: 1, ...more };
    return chain.verdict({ ...signed(member, team), open: terms });
  };
  const write = (member: string, namespace: string, more: Partial<ChangeAttributes> = {}): boolean =>
    chain.review(changeOf(`fix-${chain.blocks.length}`, { namespace, user: `${member}@alpha`, ...more })).result
      .code === 'GOVERNANCE_BREAK_GLASS';
  const waiting = (team?: string) => all().unratified.findLast((one) => one.team === team)!;
  return {
    chain,
    all,
    open,
    write,
    waiting,
    opened: () => openIn(all()),
    close: (member: string, team?: string): string => chain.verdict({ ...signed(member, team), open: null }),
    /** A whole incident. Returns the proposal that ratifies it. */
    night: (member: string, team: string | undefined, namespace = team ?? 'misc'): number => {
      const verdict = open(member, team);
      if (verdict !== 'DONE OK' || !write(member, namespace)) throw new Error(`there was no incident: ${verdict}`);
      return waiting(team).proposal;
    },
    ratification: (team?: string): ConfigChange => {
      const { id, uses } = waiting(team);
      return { type: 'breakglass-ratify', org: ALPHA, id, uses };
    },
  };
}
