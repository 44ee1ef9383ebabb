import { changeTitle } from '../../../../src/codec/change-title.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { bindingOf, matchedPolicies } from '../../../../src/governance/match.ts';
import { losesContents, isLive } from '../../../../src/governance/transitions.ts';
import { historyOf, acceptedStatesOf } from '../../../../src/modules/admission/results/history.ts';
import { isOutdated } from '../../../../src/modules/admission/results/accepted-state.ts';
import { changesOf, reviewedRequests, ungovernedRequests } from '../../../../src/modules/proposals/details.ts';
import type { Proposal, ProposalDetails, ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { identityOf, type Identity } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { checkedTerms, loadProposal, proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { otherRecreationStep } from '../../../../src/review/proposal/recreation-steps.ts';
import { isRestricted, restrictionText } from '../../core/proposals/window.ts';
import { allBodies } from '../../../../src/review/records/bodies.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { tell } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { checkTermFlags } from './asked-terms.ts';
import { printTitles, shortTitle, ungovernedChange } from './governed-changes.ts';
import { proposeChanges, type ProposeOptions } from './propose-requests.ts';
import type { ProposalPlan, ShownChange, ShownFollowUp } from './submit-proposal.ts';
import { withReasonBeforePassphrase } from '../../core/proposals/required-reason.ts';
import { passesAll } from '../../../../src/modules/emergency/passing.ts';

const { sha256 } = nativeBackend;

const refused = ({ id }: Proposal, reason: string): ChainError =>
  new ChainError('CLI_PROPOSE_AGAIN', { proposal: id, reason });

const contentDeleted = (proposal: Proposal): ChainError =>
  refused(
    proposal,
    'it was not approved, so the nodes have deleted its content. Use propose change or propose delete. For a shell, a token or a scale, run the refused command again, and follow its answer',
  );

/** Proposes the unused changes of an ended proposal, from its bodies. So it also works for what no file describes: a shell, a token, a scale. */
export async function proposeAgain(
  terminal: Terminal,
  [word = '', ...objects]: readonly string[],
  given: ProposeOptions,
): Promise<void> {
  const id = Number(proposalNumber(word));
  await withSession(terminal, given, async (session) => {
    await checkTermFlags(session, given);
    const options = await withReasonBeforePassphrase(
      session,
      await withKeptReason(session, id, given),
      async (inForce) => {
        const earlier = await loadProposal(session.reader, id);
        const all = earlier.details === undefined ? [] : changesOf(earlier.details, sha256);
        return selected(earlier.proposal, all, objects).flatMap(({ attributes }) =>
          matchedPolicies(inForce, attributes),
        );
      },
    );
    const identity = await identityOf(session, options);
    const { proposal, details, uses } = await loadProposal(session.reader, id);
    if (proposal.kind !== 'change') throw refused(proposal, 'it changes the configuration of the chain');
    if (proposal.release !== undefined) throw refused(proposal, 'it is part of a release for several clusters');
    // A proposal that passes a brake takes the changes over from one that does not.
    if (isLive(proposal) && passesAll(proposal.grants, options.terms))
      throw refused(proposal, `it is still ${proposal.state}`);
    if (details === undefined) throw refused(proposal, 'no node has its content any more');
    if (proposal.caller !== undefined && (options.terms?.applier ?? proposal.caller) !== proposal.caller)
      throw refused(proposal, `it can only be used by user ${inline(proposal.caller)}, so leave out --applier`);
    checkedTerms(session.chain.genesisHash, proposal, details);
    const unused = changesOf(details, sha256).filter((_, index) => uses[index] === undefined);
    if (unused.length === 0) throw refused(proposal, 'all of its changes have already been applied');
    const changes = await withoutOutdated(session, proposal, selected(proposal, unused, objects));
    const found = await governed(session, identity, id, details, changes).catch((error: unknown) => {
      throw isChainError(error, 'CLI_BODY') && losesContents(proposal) ? contentDeleted(proposal) : error;
    });
    if (proposal.caller !== undefined)
      tell(terminal, `note: the approval will be valid only for user ${proposal.caller}`);
    if (isRestricted(proposal.grants))
      terminal.stderr(
        `note: the terms of proposal/${id} (${restrictionText(proposal.grants)}) are not copied; set new ones with --not-before, --not-after and --applier\n`,
      );
    // Helm applies a release only as a whole.
    const { helm, release } = objects.length === 0 ? (details.terms ?? {}) : {};
    const terms = { ...options.terms, ...(helm && { helm, ...(release && { release }) }) };
    const followUps = helm === undefined ? [] : await followUpsOf(session, identity, id, details);
    const rest = { followUps, ...(objects.length === 0 && (await ungovernedOf(session, identity, id, details))) };
    await proposeChanges(session, identity, details.cluster, found, { ...options, terms }, rest);
  });
}

/** A change that is only to pass a brake is still made for the same reason. */
async function withKeptReason({ reader }: Session, id: number, options: ProposeOptions): Promise<ProposeOptions> {
  if (options.terms?.passesBrakes === undefined || options.reason !== undefined) return options;
  const { reason } = (await loadProposal(reader, id)).proposal;
  return reason === '' ? options : { ...options, reason };
}

async function followUpsOf(
  session: Session,
  identity: Identity,
  id: number,
  details: ProposalDetails,
): Promise<readonly ShownFollowUp[]> {
  const requests = reviewedRequests({ ...details, changes: [] }, sha256);
  const found: ShownFollowUp[] = [];
  for (const grant of new Set(details.followUps?.map((one) => one.grant))) {
    const granted = requests.filter((_, i) => details.followUps?.[i]?.grant === grant);
    for (const one of await governed(session, identity, id, details, granted)) found.push({ ...one, grant });
  }
  return found;
}

/** Throws CLI_BODY. */
async function ungovernedOf(
  session: Session,
  identity: Identity,
  id: number,
  details: ProposalDetails,
): Promise<Pick<ProposalPlan, 'ungoverned'>> {
  if (details.ungoverned === undefined) return {};
  const titled = ungovernedRequests(details, sha256).map((one) => ({ ...one, title: changeTitle(one.attributes) }));
  const bodies = await allBodies(session, identity, id, titled);
  const changes = titled.flatMap((change, i) => (bodies[i] === undefined ? [] : ungovernedChange(change, bodies[i])));
  return { ungoverned: { ...details.ungoverned, changes } };
}

/** All changes if no object is named. Throws CLI_USAGE. */
function selected(
  { id }: Proposal,
  changes: readonly ProposedChange[],
  objects: readonly string[],
): readonly ProposedChange[] {
  const known = [...new Set(changes.map(shortTitle))];
  const unknown = objects.find((object) => !known.includes(object));
  if (unknown !== undefined)
    throw usageError(`proposal/${id} has no unapplied change to ${unknown}; choose from ${inline(known.join(', '))}`);
  return changes.filter((change) => objects.length === 0 || objects.includes(shortTitle(change)));
}

/** An approval would not count for a change whose old object a later vote has replaced. Throws CLI_PROPOSE_AGAIN. */
async function withoutOutdated(
  { reader, terminal }: Session,
  proposal: Proposal,
  changes: readonly ProposedChange[],
): Promise<readonly ProposedChange[]> {
  const held = { leaf: proposal.openedLeaf, isUsed: false };
  const outdated = await evaluateOnState(reader, (docs) =>
    changes.filter(
      ({ attributes, digest }) =>
        digest.result !== undefined &&
        isOutdated(acceptedStatesOf(historyOf(docs, sha256, attributes)), proposal, held),
    ),
  );
  if (outdated.length === changes.length) throw refused(proposal, 'the object has changed since it was proposed');
  printTitles(terminal, outdated.map(shortTitle), 'has changed since it was proposed, and is left out');
  return changes.filter((change) => !outdated.includes(change));
}

/** The changes that need votes under the policies in force. Throws CLI_BODY. */
async function governed(
  session: Session,
  identity: Identity,
  id: number,
  details: ProposalDetails,
  changes: readonly ProposedChange[],
): Promise<readonly ShownChange[]> {
  const policies = await policiesInForce(session);
  const titled = changes.map((change) => ({ ...change, title: changeTitle(change.attributes) }));
  const bodies = await allBodies(session, identity, id, titled);
  const steps = changes.map(({ attributes }) => attributes);
  return changes.flatMap((change, i) => {
    const { attributes, digest } = change;
    const matched = matchedPolicies(policies, attributes);
    const body = bodies[i];
    if (body === undefined || matched.length === 0) return [];
    return {
      change: { ...change, binding: bindingOf(matched, attributes, digest.result !== undefined) },
      body,
      policies: matched.map((policy) => policy.digest),
      isRecreated: otherRecreationStep(steps, attributes) >= 0,
      isKept: details.changes.some(({ kept, bodyHash }) => kept && bodyHash === change.bodyHash),
      remarks: [],
    };
  });
}
