import type { ChainReader } from '../../../src/client/reader.ts';
import { KEY } from '../../../src/machine/state-keys.ts';
import { breakGlassKey } from '../../../src/modules/emergency/state-keys.ts';
import type { BreakGlass } from '../../../src/modules/emergency/types.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import { documentOf } from '../chain/state-documents.ts';
import { proposalIds } from '../proposals/proposal.ts';
import { approversOf, PROPOSALS_PER_REQUEST, proposalsById } from './approvals.ts';
import { Configuration, inForceMs } from './configuration.ts';
import type { Progress } from './progress.ts';
import { timeOf, type Ratification } from './row.ts';
import type { Scope } from './scope.ts';

/** A change without votes: under break-glass, or with a ticket. */
export interface EmergencyUse {
  readonly incident: string;
  readonly ratification: Ratification;
}

/** What the committee decided. The log has the ballots, but only the state says what came of them. */
export interface Decisions {
  readonly configuration: Configuration;
  /** By the index of the record. */
  readonly emergencyUses: ReadonlyMap<number, EmergencyUse>;
  /** Proposals that have left the state, and that no node has archived. */
  readonly missing: readonly number[];
}

/** Reads every proposal, and keeps those about the configuration. Their ids have no gaps, so a node cannot hide one. */
export async function readDecisions(reader: ChainReader, scope: Scope, progress: Progress): Promise<Decisions> {
  const emergencyUses = new Map<number, EmergencyUse>();
  // Before the proposals: if break-glass ends in between, its uses are in one of them.
  const orgs = documentOf<readonly string[]>((await reader.state([KEY.orgs])).values, KEY.orgs) ?? [];
  const { values } = await reader.state(orgs.map(breakGlassKey));
  for (const org of orgs) {
    const { uses = [], incident = '' } = documentOf<BreakGlass>(values, breakGlassKey(org))?.open ?? {};
    for (const use of uses) emergencyUses.set(use, { incident, ratification: NOT_OPENED });
  }

  const { last } = await proposalIds(reader);
  const proposals: Proposal[] = [];
  const missing: number[] = [];
  for (let first = 1; first <= last; first += PROPOSALS_PER_REQUEST) {
    progress.show('proposals', first - 1, last);
    const ids = Array.from({ length: Math.min(PROPOSALS_PER_REQUEST, last - first + 1) }, (_, i) => first + i);
    const found = await proposalsById(reader, ids);
    missing.push(...ids.filter((id) => !found.has(id)));
    proposals.push(...[...found.values()].filter(({ kind }) => kind === 'configuration'));
  }

  const ratifying = proposals.flatMap((proposal) =>
    proposal.config.flatMap((change) => (change.type === 'breakglass-ratify' ? [{ proposal, change }] : [])),
  );
  for (const votes of Map.groupBy(ratifying, ({ change }) => change.id).values()) {
    // The chain opens the first vote itself, with the incident as its reason.
    const [{ proposal: first, change }] = votes as [(typeof votes)[number]];
    const ratification = ratificationOf(
      votes.map(({ proposal }) => proposal),
      scope.head.header.timeMs,
    );
    for (const use of change.uses) emergencyUses.set(use, { incident: first.reason, ratification });
  }
  const { genesis } = await reader.genesis();
  return { configuration: new Configuration(genesis, proposals, scope), emergencyUses, missing };
}

const NOT_OPENED: Ratification = { state: 'not-opened', proposal: null, time: null, approvers: [] };

/** As it stood at `timeMs`. */
function ratificationOf(proposals: readonly Proposal[], timeMs: number): Ratification {
  const accepted = proposals.find((one) => one.state === 'EXECUTED' && inForceMs(one) <= timeMs);
  if (accepted !== undefined) {
    const time = timeOf(inForceMs(accepted));
    return { state: 'ratified', proposal: accepted.id, time, approvers: approversOf(accepted) };
  }
  const latest = proposals.findLast(({ origin, openedMs }) => origin === 'refusal' && openedMs <= timeMs);
  if (latest === undefined) return NOT_OPENED;
  const { id, state, endCode, votes, deadlineVotingMs } = latest;
  const isRejected =
    state === 'REJECTED' && endCode !== 'GOVERNANCE_VOTING_OVER' && votes.every(({ atMs }) => atMs <= timeMs);
  const isLate = (deadlineVotingMs ?? Infinity) <= timeMs && state !== 'APPROVED' && state !== 'EXECUTED';
  return { state: isRejected ? 'rejected' : isLate ? 'overdue' : 'pending', proposal: id, time: null, approvers: [] };
}
