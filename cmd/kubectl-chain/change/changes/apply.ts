import { replayRequest, type VerifiedBody } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { counted } from '../../../../src/codec/english.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { changesOf } from '../../../../src/modules/proposals/details.ts';
import type { Proposal, ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { sessionForWrite, withSession, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { optionsApproved } from '../../core/prediction/deletion.ts';
import { checkedTerms, loadProposal, missingBody, proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { otherRecreationStep } from '../../../../src/review/proposal/recreation-steps.ts';
import { checkApplier, checkWindowOpen, isRestricted, restrictionText } from '../../core/proposals/window.ts';
import { fetchBody } from '../../../../src/review/records/bodies.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { hasLostRace, overtakenError, RACE_REMEDY, whoCameFirst } from '../../../../src/review/context/race.ts';
import { endedError } from '../../../../src/review/context/rejections.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import { say } from '../../../../src/text/sentence.ts';
import { answer, tell } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

/** For pods to end, and for finalizers. */
export const DELETION_WAIT_MS = 300_000;
const POLL_MS = 500;
/** A recreation does not begin if its approval ends sooner. */
const VALID_MIN_MS = 60_000;

export const isAboutToLapse = ({ unused, deadlineExecutionMs }: Proposal, nowMs: number): boolean =>
  unused === 'READY' && nowMs + VALID_MIN_MS > (deadlineExecutionMs ?? 0);

/** A change whose approval can be used. */
interface UsableApproval {
  readonly change: ProposedChange;
  readonly isUsed: boolean;
}

const refused = ({ attributes }: ProposedChange, reason: string): ChainError =>
  new ChainError('CLI_APPLY', { what: changeTitle(attributes), reason });

/**
 * Sends exactly the approved change to the API server, from the bytes that were voted on. For tools that write the time or a random name, such as
 * `rollout restart`: if their command is repeated, it requests another change, which has no approval.
 */
export async function apply(terminal: Terminal, word: string, options: SigningOptions): Promise<void> {
  const id = Number(proposalNumber(word));
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { proposal, details, uses, secondSteps } = await loadProposal(session.reader, id);
    if (proposal.kind === 'change' && proposal.state === 'OPEN')
      throw new ChainError('GOVERNANCE_VOTES_MISSING', { proposal: id });
    if (proposal.state === 'SUPERSEDED' && hasLostRace(proposal)) await tellWhoCameFirst(session, proposal);
    if (proposal.kind !== 'change' || proposal.state !== 'APPROVED')
      throw new ChainError('CLI_APPLY', { what: `proposal/${id}`, reason: `it is ${proposal.state}` });
    if (details === undefined) throw missingBody(proposal);
    checkedTerms(session.chain.genesisHash, proposal, details);
    const ready = changesOf(details, nativeBackend.sha256).flatMap((change, index): readonly UsableApproval[] => {
      const state = uses[index]?.state ?? (secondSteps?.includes(index) ? 'READY' : proposal.unused);
      // RESERVED: the approval was used, but the change is not known to be stored. It is valid once more for the same request.
      return state === 'READY' || state === 'RESERVED' ? [{ change, isUsed: state === 'RESERVED' }] : [];
    });
    if (ready.length === 0 && proposal.endCode === 'GOVERNANCE_OBJECT_CHANGED')
      throw await overtakenError(session.reader, proposal);
    if (ready.length === 0 && proposal.stop !== undefined) throw endedError(proposal);
    if (ready.length === 0)
      throw new ChainError('CLI_NOTHING', { what: 'every approved change of this proposal has already been applied' });
    const there = await sessionForWrite(session, proposal.cluster);
    const context = there.context.name || '(none)';
    if (there !== session)
      terminal.stderr(`note: using kube context ${context}, which belongs to cluster ${proposal.cluster}\n`);
    const kube = new KubeApi(terminal, there.options);
    const isDryRun = options.dryRun === true;
    if (!isDryRun) {
      await checkApplier(kube, proposal.grants);
      await checkWindowOpen(session, proposal);
      await confirm(
        terminal,
        options,
        `apply ${counted(ready.length, 'approved change')} of proposal/${id} to cluster ${proposal.cluster} in kube context ${context}`,
      );
    } else if (isRestricted(proposal.grants))
      terminal.stderr(`note: proposal/${id} may be applied ${restrictionText(proposal.grants)}\n`);
    const outcome = isDryRun ? 'applied (server dry run)' : 'applied';
    const bodyOf = (change: ProposedChange): Promise<VerifiedBody> => fetchBody(session, identity, change);
    const report = ({ attributes }: ProposedChange): void =>
      (options.output === undefined ? answer : tell)(terminal, `${changeTitle(attributes)} ${outcome}`);
    const send = async ({ change, isUsed }: UsableApproval): Promise<void> => {
      if (!isUsed || !(await isStored(kube, change))) await sendRequest(kube, change, await bodyOf(change), isDryRun);
      report(change);
    };
    const steps = ready.map(({ change }) => change.attributes);
    const partnerOf = ({ change }: UsableApproval): UsableApproval | undefined =>
      ready[otherRecreationStep(steps, change.attributes)];
    const firsts = ready.filter((one) => one.change.attributes.operation === 'DELETE' || partnerOf(one) === undefined);
    const failed = await retryWhileProgressing(firsts, async (one) => {
      const creation = partnerOf(one);
      if (creation === undefined) return send(one);
      if (!(await isStored(kube, one.change))) {
        if (isAboutToLapse(proposal, terminal.nowMs()))
          throw refused(one.change, 'the approval may expire before the object is created again');
        if (creation.isUsed)
          throw refused(
            one.change,
            'the approval to create it again is still reserved by an earlier request; try again in two minutes',
          );
        await checkCreatable(kube, creation.change, await bodyOf(creation.change));
        await send(one);
        if (!isDryRun) await untilDeleted(terminal, kube, one.change, id);
      }
      return isDryRun ? report(creation.change) : send(creation);
    });
    const [firstError] = failed.values();
    for (const [{ change }, error] of failed) {
      // The first error ends the command, which prints it.
      const [why, ...more] = error === firstError ? [] : error.message.split('\n');
      const title = `${changeTitle(change.attributes)} not applied`;
      tell(terminal, why === undefined ? title : `${title}: ${why}`, ...more.map((line) => `  ${line}`));
    }
    const unapplied = [...failed.keys()].map(({ change }) => change.attributes);
    // A refusal by the gate says this itself.
    if (unapplied.length > 0 && !failedWith(firstError, 'GOVERNANCE_VOTES_REQUIRED'))
      await tellWhoCameFirst(session, proposal, unapplied);
    if (firstError !== undefined) throw firstError;
    if (options.output !== undefined)
      await printOutcome(terminal, options, `proposal/${id}`, outcome, { proposal: id, changes: ready.length });
  });
}

async function tellWhoCameFirst(
  { reader, terminal }: Session,
  proposal: Proposal,
  objects?: readonly ChangeAttributes[],
): Promise<void> {
  const winner = await whoCameFirst(reader, [proposal], objects);
  if (winner !== undefined) tell(terminal, say`note: ${winner.text}. ${RACE_REMEDY}`);
}

/**
 * Tries failed items again as long as others succeed: an object may need a namespace, or a kind, that comes later. Returns the remaining items, each
 * with its last error.
 */
async function retryWhileProgressing<T>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<ReadonlyMap<T, ChainError>> {
  const failed = new Map<T, ChainError>();
  for (const item of items) {
    try {
      await work(item);
    } catch (error) {
      if (!isChainError(error)) throw error;
      failed.set(item, error);
    }
  }
  return failed.size === 0 || failed.size === items.length ? failed : retryWhileProgressing([...failed.keys()], work);
}

async function isStored(kube: KubeApi, { attributes }: ProposedChange): Promise<boolean> {
  const { operation, namespace, name, subresource } = attributes;
  if (subresource !== '' || operation === 'UPDATE') return false;
  const live = await kube.get(pathOf(attributes, namespace, name));
  return operation === 'CREATE' ? live !== undefined : textAt(live, 'metadata', 'uid') !== attributes.uid;
}

/** Nothing is deleted that this user could not create again. Throws CLI_APPLY, CLI_KUBECTL. */
async function checkCreatable(kube: KubeApi, change: ProposedChange, body: VerifiedBody): Promise<void> {
  try {
    await sendRequest(kube, change, body, true);
  } catch (error) {
    // The old object still has the name, its share of a quota, and its ports.
    if (!failedWith(error, 'AlreadyExists', 'quota-exceeded', 'port-allocated')) throw error;
  }
}

/** Throws CLI_APPLY. */
async function untilDeleted(terminal: Terminal, kube: KubeApi, change: ProposedChange, id: number): Promise<void> {
  if (!(await pollUntil(terminal, DELETION_WAIT_MS, () => isStored(kube, change), POLL_MS)))
    throw refused(
      change,
      `the object is still terminating; once it is gone, create it again with: kubectl chain apply ${id}`,
    );
}

/** Sends one request by kubectl, with the user's own credentials. Throws CLI_APPLY, CLI_KUBECTL. */
async function sendRequest(
  kube: KubeApi,
  change: ProposedChange,
  body: VerifiedBody,
  isDryRun: boolean,
): Promise<void> {
  const { attributes } = change;
  const { operation, namespace, name, subresource } = attributes;
  const refuse = (reason: string): ChainError => refused(change, reason);
  const dryRun = isDryRun ? '?dryRun=All' : '';
  const object = `${pathOf(attributes, namespace, name)}${subresource === '' ? '' : `/${subresource}`}`;
  switch (operation) {
    case 'UPDATE': {
      const request = replayRequest(body, await kube.get(object));
      if (request === undefined)
        throw refuse(
          'the change contains values that only its author knows, or the object has changed since it was proposed',
        );
      await kube.run(['replace', `--raw=${object}${dryRun}`, '--filename=-'], canonicalText(request));
      return;
    }
    case 'CREATE': {
      // The answer would contain the secret, and the normal command requests the same change each time.
      if (subresource === 'token')
        throw refuse('only the user who requests a token may receive it; run the original command again');
      const request = replayRequest(body, undefined);
      if (request === undefined) throw refuse('the change contains values that only its author knows');
      const folder = subresource === '' ? pathOf(attributes, namespace, '') : object;
      await kube.run(['create', `--raw=${folder}${dryRun}`, '--filename=-'], canonicalText(request));
      return;
    }
    case 'DELETE': {
      // With a body, the API server ignores the options in the address.
      const request = { ...optionsApproved(attributes, body.whole.old), ...(isDryRun && { dryRun: ['All'] }) };
      await kube.run(['delete', `--raw=${object}`, '--filename=-'], JSON.stringify(request));
      return;
    }
    case 'CONNECT':
      throw refuse('only the user who requests a connection can open it; run the original command again');
  }
}
