import type { Execution } from '../../execution/execution.ts';
import { isSamePerson } from '../../governance/author.ts';
import type { LeafIndex, StateKey } from '../../types/brand.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { closeProposal, liveProposalIds, proposalById } from '../proposals/proposals.ts';
import { objectHash } from '../proposals/review-hashes.ts';
import { targetsOfProposal } from '../proposals/targets.ts';
import type { Target } from '../proposals/types.ts';

// Whoever handles an incident is refused a few times, and each refusal opens a proposal. Colleagues should find only the ratification.

/** A refusal belongs to the incident if it came at most this long before or after one of its writes. */
const BEFORE_MS = 4 * 3_600_000;
const AFTER_MS = 3_600_000;

/** A write without votes. */
interface IncidentWrite {
  readonly place: ObjectPlace;
  /** The Kubernetes users who may have made it. */
  readonly users: readonly string[];
  readonly atMs: number;
}

/** A use of break-glass, until it is ratified. */
const incidentWriteKey = (leaf: number) => `incident-write/${leaf}` as StateKey<IncidentWrite>;

/** Call this for each admission by break-glass. */
export function noteIncidentWrite(x: Execution, attributes: ChangeAttributes, leaf: LeafIndex): void {
  if (x.appVersion < SINCE_VERSION.rights) return;
  const { cluster, group, resource, namespace, name, user } = attributes;
  const place = { cluster, group, resource, namespace, name };
  x.docs.put(incidentWriteKey(leaf), { place, users: [user], atMs: x.timeMs });
}

/** Call this when a break-glass with these records ends, and again when it is ratified. */
export function closeBreakGlassRefusals(x: Execution, records: readonly number[], stage: 'ended' | 'ratified'): void {
  const keys = records.map(incidentWriteKey).filter((key) => x.docs.get(key) !== undefined);
  closeIncidentRefusals(
    x,
    keys.flatMap((key) => x.docs.get(key) ?? []),
  );
  if (stage === 'ratified') for (const key of keys) x.docs.delete(key);
}

/**
 * Closes the proposals that the writers' refusals opened in the same namespaces. One that a colleague has signed stays
 * open. So does one that its requester has signed, unless he then wrote its objects without waiting for the votes.
 */
export function closeIncidentRefusals(x: Execution, writes: readonly IncidentWrite[]): void {
  if (x.appVersion < SINCE_VERSION.rights || writes.length === 0) return;
  const hashed = writes.map((write) => ({ ...write, object: objectHash(x.chain.sha256, write.place) }));
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const { state, kind, origin, cluster, requester, openedMs } = proposal;
    if (state !== 'OPEN' || kind !== 'change' || origin !== 'refusal') continue;
    const signers = [...proposal.votes, ...proposal.claims];
    if (signers.some((signer) => !isSamePerson(requester, signer))) continue;
    const related = hashed
      .filter(({ place, users }) => place.cluster === cluster && users.includes(requester.user))
      .filter(({ atMs }) => atMs - BEFORE_MS <= openedMs && openedMs <= atMs + AFTER_MS);
    const isOfIncident = (target: Target): boolean =>
      related.some(({ place, object, atMs }) =>
        signers.length === 0 ? place.namespace === target.namespace : object === target.object && openedMs <= atMs,
      );
    const targets = targetsOfProposal(x.docs, id);
    if (targets.length > 0 && targets.every(isOfIncident))
      closeProposal(x, proposal, 'SUPERSEDED', 'GOVERNANCE_INCIDENT_ENDED');
  }
}
