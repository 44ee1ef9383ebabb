import { boundDigest } from '../../../../src/codec/change-digest.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { isReplaceableBy } from '../../../../src/governance/transitions.ts';
import { matchedPolicies } from '../../../../src/governance/match.ts';
import type { ReadDocuments } from '../../../../src/execution/documents.ts';
import { approvalStatus } from '../../../../src/modules/admission/approval-status.ts';
import { isSuperseded, objectStateOf } from '../../../../src/modules/admission/results/reviewed-base.ts';
import { obstacleTo } from '../../../../src/modules/admission/grants/window.ts';
import { heldFor } from '../../../../src/modules/admission/held-digest.ts';
import { useOf } from '../../../../src/modules/proposals/proposals.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../core/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../core/chain/state-documents.ts';
import { isRestricted } from '../../core/proposals/window.ts';
import type { ShownChange } from './submit-proposal.ts';

const { sha256 } = nativeBackend;

/** The open or approved proposal that contains a change. */
interface ExistingProposal {
  readonly proposal: Proposal;
  /** Its voters saw another object, so a new one replaces it. */
  readonly isOutdated: boolean;
  /** It states another old object, so its approval may not count. */
  readonly hasOtherBase: boolean;
}

/** A change, and what the gate would answer to it now. */
export interface PredictedAdmission extends ShownChange {
  /** Undefined if there is none, or if a proposal of this person replaces it anyway. Only one active proposal may contain a change. */
  readonly existing: ExistingProposal | undefined;
  /** An approved result admits it without votes; `for now`: only during the time for a rollback. */
  readonly admitted: 'for now' | 'lasting' | undefined;
  /** What admits it is a baseline. */
  readonly isAdopted?: true;
  /** The proposal in which voters rejected it, while that rejection stands. */
  readonly rejectedIn?: Proposal;
}

/** For each change, by the rules that the chain itself applies. */
export async function predictAdmissions(
  session: Session,
  identity: Identity,
  found: readonly ShownChange[],
  terms?: Terms,
): Promise<readonly PredictedAdmission[]> {
  const { policies, appVersion } = await attestRulesInForce(session);
  const nowMs = session.terminal.nowMs();
  const person = { org: identity.org, member: identity.member.name };
  return evaluateOnState(session.reader, (docs) =>
    found.map((one): PredictedAdmission => {
      const { change } = one;
      const at = (timeMs: number): ReturnType<typeof approvalStatus> =>
        approvalStatus(docs, sha256, matchedPolicies(policies, change.attributes), change, timeMs, appVersion);
      const now = at(nowMs);
      if (now.kind === 'valid-result') {
        // Such as the deletion of a hook, which an open proposal lists beside its CREATE.
        const open = proposalWithDigest(docs, change, false);
        const admitted = at(Infinity).kind === 'valid-result' ? 'lasting' : 'for now';
        const isHeld =
          open?.proposal.state === 'OPEN'
            ? open.proposal.origin !== 'refusal'
            : open !== undefined && obstacleTo(open.proposal, change.attributes, nowMs) !== undefined;
        // What this user may do for now says nothing about a later time, or about another user.
        if (admitted === 'lasting' || !isRestricted(terms))
          return { ...one, existing: isHeld ? open : undefined, admitted, ...(now.isAdopted && { isAdopted: true }) };
      }
      const existing =
        now.kind === 'usable' || now.kind === 'pending'
          ? {
              proposal: now.proposal,
              isOutdated: false,
              hasOtherBase: now.kind === 'pending' && now.code === 'GOVERNANCE_PROPOSED_AS_UPDATE',
            }
          : proposalWithDigest(docs, change, now.kind === 'unproposed' || now.kind === 'rejected');
      const failed = heldFor(docs, sha256, change.attributes, boundDigest(change.digest, change.binding))?.failed ?? [];
      return {
        ...one,
        existing: existing && isReplaceableBy(existing.proposal, person, failed) ? undefined : existing,
        admitted: undefined,
        ...(now.kind === 'rejected' && { rejectedIn: now.proposal }),
      };
    }),
  );
}

/** The proposal that has the digest of a change, although it would not admit the change. */
function proposalWithDigest(
  docs: ReadDocuments,
  { attributes, commitment, digest, binding }: ShownChange['change'],
  isOutrun: boolean,
): ExistingProposal | undefined {
  const held = heldFor(docs, sha256, attributes, boundDigest(digest, binding));
  if (held === undefined) return undefined;
  const isUsed = useOf(docs, held.proposal.id, held.index) !== undefined;
  const isOutdated =
    binding === 'result' && isSuperseded(objectStateOf(docs, sha256, attributes), held, isUsed, commitment.replicas);
  return { proposal: held.proposal, isOutdated, hasOtherBase: isOutrun && !isOutdated };
}
