import { normalDifference, pathsOfChanges, verbOf, statesBase } from '../../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { basisOf, grantText, isWarned, type Basis } from '../../../../src/governance/basis.ts';
import { isFormOf, acceptedState } from '../../../../src/modules/admission/results/accepted-state.ts';
import { onlyRestarts } from '../../../../src/modules/admission/results/leads-to.ts';
import type { ChangeAttestation } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { approvedObjects } from '../../../../src/review/proposal/approved-object.ts';
import { partlyRolledBack } from './after-rollout-undo.ts';
import { adoptedText } from './verify-baseline.ts';
import { acceptedIn } from '../../../../src/review/records/history.ts';

export interface Approval {
  /** The proposal that approved the object; null if no voter saw it. */
  readonly proposal: number | null;
  readonly text: string;
  readonly adopted?: true;
  /** Paths at which it differs from the approved object; absent if there are none, or they are unknown. */
  readonly unapproved?: readonly string[];
}

/** Compares an object, as its newest record left it, with the state that the committee approved. */
export async function approvalOf(
  session: Session,
  identity: Identity,
  record: VerifiedRecord,
  attestation: ChangeAttestation,
  object: JsonObject,
): Promise<Approval> {
  const [basis, { result }, { attributes, commitment }] = [basisOf(record), record.leaf, attestation];
  const compared = (fallback: Approval): Promise<Approval> =>
    approvalOfContent(session, identity, { kind: basis.kind, fallback }, attestation, object);
  switch (basis.kind) {
    case 'approval':
    case 'repetition':
    case 'restoration':
      if (result.binding === 'result' && onlyRestarts(attestation)) {
        const content = await approvalOfContent(session, identity, UNCHANGED, attestation, object);
        return { ...content, text: `restarted ${asApproved(basis.proposal).text}, otherwise ${content.text}` };
      }
      return result.binding === 'result' && statesBase(commitment)
        ? compared(asApproved(basis.proposal))
        : asApproved(basis.proposal);
    case 'reversal':
    case 'session':
    case 'hook': {
      const reviewed = { proposal: basis.proposal, text: `as reviewed for the ${grantText(basis.grant)}` };
      // Only this step back leads to an accepted state, and it may keep what others wrote.
      return basis.grant.name === 'restore' ? compared(reviewed) : reviewed;
    }
    case 'helm-storage':
      return unvoted(`written by ${attributes.user} under the ${grantText(basis.grant)}; no voter saw its content`);
    case 'access': {
      // The voters of an access saw no content, and its use changes nothing that a result contains.
      const content = await approvalOfContent(session, identity, UNCHANGED, attestation, object);
      const did = verbOf(attributes) === 'scale' ? 'scaled' : 'restarted';
      return { ...content, text: `${did} under the access of proposal/${basis.proposal}, otherwise ${content.text}` };
    }
    case 'break-glass':
    case 'ticket':
      return compared(unvoted('made without the votes that it needed'));
    case 'none':
    case 'free':
    case 'baseline':
      return compared(
        unvoted(
          isWarned(result) ? 'made without the required votes, because the policy only warns' : 'no vote was needed',
        ),
      );
  }
}

const asApproved = (proposal: number): Approval => ({ proposal, text: `as approved by proposal/${proposal}` });

const unvoted = (text: string): Approval => ({ proposal: null, text });

/** For a write that changes no content, and accepts none. */
const UNCHANGED = { kind: 'access', fallback: unvoted('as it was before') } as const;

/** `fallback`: what the record says by itself. */
async function approvalOfContent(
  session: Session,
  identity: Identity,
  { kind, fallback }: { readonly kind: Basis['kind']; readonly fallback: Approval },
  attestation: ChangeAttestation,
  object: JsonObject,
): Promise<Approval> {
  const { attributes, commitment } = attestation;
  const { proposal } = fallback;
  const isAccess = kind === 'access';
  const writer = isAccess ? 'an earlier write' : attributes.user;
  const forms = [commitment.result, commitment.exact, commitment.next];
  const results = await evaluateOnState(session.reader, (docs) => acceptedIn(docs, attributes));
  const [{ approved }, lasting] = [results, acceptedState(results)];
  const rolledBack = `, rolled back from proposal/${approved[0]?.proposal}`;
  const read = approvedObjects(session, identity);
  const part = await partlyRolledBack(read, results, attestation, object);
  if (part !== undefined && lasting !== undefined) {
    const { kept, unapproved } = part;
    const rest = `that proposal approved the rest${kept.length === 0 ? '' : ` (${kept.join(', ')})`}`;
    const except =
      unapproved.length === 0 ? '' : `; others changed these fields without votes: ${unapproved.join(', ')}`;
    return {
      ...(lasting.adopted ? { proposal: null, adopted: true } : { proposal: lasting.proposal }),
      text: `with its Pod template rolled back from proposal/${approved[0]?.proposal}; ${rest}${except}`,
      ...(unapproved.length > 0 && { unapproved }),
    };
  }
  const baseline = approved.find(({ adopted }) => adopted !== undefined);
  if (baseline !== undefined && proposal === null) {
    const isAsAdopted = forms.some((form) => isFormOf(baseline, form));
    const release = baseline === approved[0] ? '' : rolledBack;
    if (isAsAdopted || kind === 'baseline') {
      const except = isAsAdopted ? '' : ', except for what others wrote without votes';
      return { proposal, adopted: true, text: `${adoptedText(baseline)}${release}${except}` };
    }
    if (baseline === lasting)
      return { proposal, text: `not ${adoptedText(baseline)}: ${writer} changed it without votes` };
  }
  const kept = isAccess ? approved.find((one) => forms.includes(one.object)) : undefined;
  // The old object that a review showed has the number of the proposal that replaced it.
  const result =
    proposal === null ? (kept ?? lasting) : [lasting, ...approved].find((one) => one?.proposal === proposal);
  if (result === undefined) return fallback;
  const isOld = result !== approved[0] && result.proposal === approved[0]?.proposal && results.accepted !== undefined;
  const as = isOld ? `as the review showed it before the change${rolledBack}` : asApproved(result.proposal).text;
  const isNewest = result.proposal === approved[0]?.proposal;
  const since = isNewest
    ? ''
    : result === lasting
      ? rolledBack
      : `, which proposal/${approved[0]?.proposal} has replaced`;
  if (forms.includes(result.object)) return { proposal: result.proposal, text: `${as}${since}` };
  const voted = await read(result);
  const paths = voted && pathsOfChanges(normalDifference(attributes, voted, object)).paths;
  // It differs only in a status that somebody has reported.
  if (paths?.length === 0) return { proposal: result.proposal, text: as };
  const where = paths === undefined ? '' : `: ${paths.join(', ')}`;
  const text =
    proposal === null
      ? `not ${as}: ${writer} changed it without votes${where}`
      : `${as}${since}, except for what others wrote without votes${where}`;
  return { proposal, text, ...(paths && { unapproved: paths }) };
}
