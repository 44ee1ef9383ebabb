import { boundDigest } from '../../../../src/codec/change-digest.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ACCOUNT_PREFIX } from '../../../../src/governance/accounts.ts';
import { isReplaceableBy } from '../../../../src/governance/transitions.ts';
import { matchedPolicies } from '../../../../src/governance/match.ts';
import type { ReadDocuments } from '../../../../src/execution/documents.ts';
import { separatesCompanies } from '../../../../src/execution/users.ts';
import { approvalStatus, type ApprovalStatus } from '../../../../src/modules/admission/approval-status.ts';
import { isSuperseded, objectStateOf } from '../../../../src/modules/admission/results/reviewed-base.ts';
import { acceptedStatesOf, historyOf } from '../../../../src/modules/admission/results/history.ts';
import { obstacleTo } from '../../../../src/modules/admission/grants/window.ts';
import { heldFor } from '../../../../src/modules/admission/held-digest.ts';
import { useOf } from '../../../../src/modules/proposals/proposals.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { isRestricted } from '../../core/proposals/window.ts';
import type { ShownChange } from './submit-proposal.ts';
import { givesWayToPass } from '../../../../src/modules/emergency/passing.ts';
import { warn } from '../../core/terminal/tell.ts';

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
  /** An approved result admits it without votes; `for now`: only during the time for a rollback, or not for everybody who may apply the proposal. */
  readonly admitted: 'for now' | 'lasting' | undefined;
  /** What admits it is a baseline. */
  readonly isAdopted?: true;
  /** The proposal in which voters rejected it, while that rejection stands. */
  readonly rejectedIn?: Proposal;
}

/** Who will apply the changes, as far as the flags say. */
interface Applying {
  readonly terms?: Terms;
  readonly appliedBy?: string;
  readonly apply?: boolean;
}

/** For each change, by the rules that the chain itself applies. */
export async function predictAdmissions(
  session: Session,
  identity: Identity,
  found: readonly ShownChange[],
  applying: Applying = {},
): Promise<readonly PredictedAdmission[]> {
  const { policies, appVersion } = await attestRulesInForce(session);
  const nowMs = session.reader.requestTimeMs();
  const person = { org: identity.org, member: identity.member.name };
  const stated = found.flatMap(({ change }) => matchedPolicies(policies, change.attributes));
  const successor = { policies: [...new Set(stated.map(({ digest }) => digest))], inForce: policies };
  return evaluateOnState(session.reader, (docs) =>
    found.map((one): PredictedAdmission => {
      const { change } = one;
      const at = (timeMs: number, sent = change): ApprovalStatus =>
        approvalStatus(docs, sha256, matchedPolicies(policies, change.attributes), sent, timeMs, appVersion);
      const now = at(nowMs);
      const { sent, isCertain } = asApplied(docs, change, applying);
      const later = sent === change ? now : at(nowMs, sent);
      if (later.kind === 'valid-result') {
        // Such as the deletion of a hook, which an open proposal lists beside its CREATE.
        const open = proposalWithDigest(docs, change, false);
        // Whoever applies the proposal may delete the last run of its hooks.
        const isForApplier = isCertain || later.grant?.name === 'clear';
        const admitted = isForApplier && at(Infinity, sent).kind === 'valid-result' ? 'lasting' : 'for now';
        const isHeld =
          open?.proposal.state === 'OPEN'
            ? open.proposal.origin !== 'refusal'
            : open !== undefined && obstacleTo(open.proposal, change.attributes, nowMs) !== undefined;
        // What this user may do for now says nothing about a later time, or about another user.
        if (admitted === 'lasting' || !(isRestricted(applying.terms) || applying.terms?.passesBrakes))
          return { ...one, existing: isHeld ? open : undefined, admitted, ...(later.isAdopted && { isAdopted: true }) };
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
      const isUnused = (now.kind === 'usable' && !now.reuse) || (now.kind === 'pending' && now.use === undefined);
      const givesWay = ({ proposal }: ExistingProposal): boolean =>
        isReplaceableBy(proposal, person, failed) ||
        (isUnused && givesWayToPass(proposal, person, applying.terms, successor, failed));
      return {
        ...one,
        existing: existing && givesWay(existing) ? undefined : existing,
        admitted: undefined,
        ...(now.kind === 'rejected' && { rejectedIn: now.proposal }),
      };
    }),
  );
}

/** A change stays in the proposal that had it first, and so does the right to roll it back. */
export async function warnOfOtherCompanies(
  { terminal, reader }: Session,
  { org }: Identity,
  existing: readonly (Proposal | undefined)[],
): Promise<void> {
  const foreign = new Map(
    existing.flatMap((one) => (one?.grants && (one.requester.org ?? org) !== org ? [[one.id, one] as const] : [])),
  );
  if (foreign.size === 0) return;
  const appVersion = await appVersionInForce(reader);
  if (!(await evaluateOnState(reader, (docs) => separatesCompanies({ docs, appVersion })))) return;
  for (const { id, requester } of foreign.values())
    warn(
      terminal,
      `proposal/${id} belongs to ${requester.org}, so that company can roll it back without a vote, but ${org} cannot. To change that, ask its proposer to run kubectl chain withdraw ${id}, and then propose again`,
    );
}

/** The change as its applier will send it. `isCertain`: nobody else will. */
function asApplied(
  docs: ReadDocuments,
  change: ShownChange['change'],
  { terms, appliedBy = '', apply = false }: Applying,
): { readonly sent: ShownChange['change']; readonly isCertain: boolean } {
  const { attributes } = change;
  const isByController = /^(?:argocd|flux|helmrelease)\//.test(appliedBy);
  // Without a known controller, it is a user who has no right.
  const controller = (): string => acceptedStatesOf(historyOf(docs, sha256, attributes)).controllers?.at(-1) ?? '';
  const user = terms?.applier ?? (isByController ? controller() : undefined);
  if (user === undefined || user === attributes.user) return { sent: change, isCertain: user !== undefined || apply };
  const { credential: _credential, ...own } = attributes;
  const other = { ...own, user, groups: [], ...(user.startsWith(ACCOUNT_PREFIX) && { credential: 'token' as const }) };
  return { sent: { ...change, attributes: other }, isCertain: true };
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
