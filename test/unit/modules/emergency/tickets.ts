import { toHex } from '../../../../src/codec/index.ts';
import { ticketBytes } from '../../../../src/modules/emergency/tickets.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { BreakGlass, Tickets, TicketUse } from '../../../../src/modules/emergency/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { leading, SPEC } from '../admission/results/results.ts';
import { decide } from '../committee/set-changes.ts';
import {
  CLUSTER,
  genesisOf,
  signerOf,
  START_MS,
  TestChain,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { TICKETS_KEY } from '../../../../src/modules/emergency/state-keys.ts';

export const DAY_MS = 86_400_000;

export const issue = (more: object = {}): ConfigChange => ({
  type: 'tickets-put',
  org: 'alpha' as OrgId,
  member: 'ann',
  cluster: CLUSTER as ClusterId,
  match: [{ resources: [{ group: 'apps', resource: 'deployments/*' }], namespaces: ['prod-web'] }],
  untilMs: START_MS + DAY_MS,
  count: 2,
  ...more,
});

/** `ann` of each organisation has the role emergency, and `ann` of alpha has tickets of proposal 1. Two hooks: alpha, and all others. */
export function ticketed(more: ChainOptions = {}): TestChain {
  const genesis = genesisOf({ hooks: 2, policies: [{ name: 'production', spec: SPEC }], ...more });
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((member) =>
      member.name === 'ann' ? { ...member, roles: ['member', 'emergency'] as const } : member,
    ),
  }));
  const chain = new TestChain({ ...genesis, orgs }).ready();
  if (decide(chain, [issue()]) !== 'EXECUTED') throw new Error('no tickets');
  return chain;
}

export function use(chain: TestChain, more: Partial<TicketUse> = {}, by = 'ann of alpha'): TicketUse {
  const orgs = ['alpha', 'gamma'] as OrgId[];
  const content = { id: 1, number: 1, orgs, timeMs: chain.nowMs, ...more };
  const signature = toHex(signerOf(by).sign(ticketBytes(chain.app.genesisHash, content)));
  return { ...content, signature, ...more };
}

export const fix = (to = 'fix', more: Parameters<typeof leading>[1] = {}): ProposedChange => leading({ to }, more);

const read = <T>(chain: TestChain, key: string): T =>
  JSON.parse(Buffer.from(chain.app.stateGet(key) as Uint8Array).toString()) as T;
export const ticketsOf = (chain: TestChain): readonly Tickets[] => read(chain, TICKETS_KEY);
export const glassOf = (chain: TestChain): BreakGlass => read(chain, 'breakglass/alpha');
