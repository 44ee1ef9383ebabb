// kubectl's last-applied-configuration decides which fields the next `kubectl apply` removes, and no voter sees it. So
// this step keeps editors from changing it alone, and from sending a false one along with a write that the gate admits.

import { LAST_APPLIED_PATH, type AttestedChange } from '../../src/change/index.ts';
import { ChainError } from '../../src/errors/chain-error.ts';
import type { AdmissionLedger } from '../../src/ports/admission-ledger.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../src/types/change.ts';
import type { Step } from './step.ts';

/** Whole names, because whoever may create a ServiceAccount or a namespace could make one that fits a pattern. */
const GITOPS_ACCOUNTS = [
  'system:serviceaccount:argocd:argocd-application-controller',
  'system:serviceaccount:flux-system:kustomize-controller',
];

export const lastApplied: Step = async ({ review: { change }, deadlineMs }, { ledger }) => {
  if (change?.lastApplied === undefined || change.dryRun) return undefined;
  const { kind, forgotten } = change.lastApplied;
  const isAlone = change.empty || change.attestation.attributes.subresource !== '';
  if (!isAlone && kind !== 'malformed' && forgotten === undefined) return undefined;
  const write = annotationWrite(change.attestation);
  const evaluation = ledger.evaluate(write);
  if (evaluation.kind === 'unmatched') return undefined;
  if (kind === 'malformed') throw new ChainError('WEBHOOK_LAST_APPLIED_MALFORMED', {});
  // The write that has just applied the approval, and so made its user a deployer, may not be in the log here yet.
  if (isAlone) await ledger.readBarrier((deadlineMs - Date.now()) / 2);
  const isTrusted = evaluation.kind === 'emergency' || ledger.isDeployer(write.attributes) || isGitOps(change);
  if (!isAlone) return isTrusted ? undefined : checkForgetting(change, ledger, deadlineMs);
  if (!isTrusted) throw new ChainError('WEBHOOK_LAST_APPLIED_ALONE', {});
  // Even a value that agrees with the object changes the result of an approved `kubectl apply`.
  const proposal = ledger.waitingProposal(write.attributes);
  if (proposal !== undefined) throw new ChainError('WEBHOOK_LAST_APPLIED_IN_USE', { proposal });
  return undefined;
};

/** The request as a plain update of the annotation. A policy that frees status reports, or another field, does not free that. */
function annotationWrite(attestation: ChangeAttestation): ChangeAttestation {
  const { trait: _trait, ...rest } = attestation.attributes;
  const attributes: ChangeAttributes = {
    ...rest,
    operation: 'UPDATE',
    subresource: '',
    paths: [LAST_APPLIED_PATH],
    pathsTruncated: false,
  };
  return { ...attestation, attributes };
}

/** Argo CD writes the annotation when it adopts an object, and Flux removes it, before either has applied an approval there. */
function isGitOps({ attestation: { attributes }, lastApplied: change }: AttestedChange): boolean {
  const isTool = attributes.credential === 'token' && GITOPS_ACCOUNTS.includes(attributes.user);
  return isTool && (change?.kind === 'removed' || change?.forgotten === undefined);
}

/**
 * A change without a proposal goes on to be refused, and so gets one. Its own user must be able to apply it: with a tool
 * that removes the annotation, on the server side, or to a kind outside the core groups, whose defaults we may not know.
 */
async function checkForgetting(
  { attestation, lastApplied: change }: AttestedChange,
  ledger: AdmissionLedger,
  deadlineMs: number,
): Promise<undefined> {
  // Without the newest blocks, an approved change could look like one that has no proposal.
  const isCurrent = await ledger.readBarrier((deadlineMs - Date.now()) / 2);
  const evaluation = ledger.evaluate(attestation);
  if (isCurrent && evaluation.kind === 'needs-votes' && evaluation.proposal === null) return undefined;
  const { attributes } = attestation;
  const waiting = evaluation.kind === 'needs-votes' ? evaluation.proposal?.id : undefined;
  const id = evaluation.kind === 'approved' ? (evaluation.grant?.proposal ?? evaluation.proposal) : waiting;
  const isOwn = id !== undefined && ledger.userOf(id) === attributes.user;
  if (isOwn && (change?.kind === 'removed' || change?.isServerSide === true || attributes.group.includes('.')))
    return undefined;
  throw new ChainError('WEBHOOK_LAST_APPLIED_FALSE', { field: change?.forgotten ?? '' });
}
