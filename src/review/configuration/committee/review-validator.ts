import { descriptorIn, configSubject } from '../../../client/config-title.ts';
import { counted } from '../../../codec/english.ts';
import { keysOf, type NodeDescriptor } from '../../../ledger/descriptor.ts';
import { KEY, orgKey } from '../../../execution/state-keys.ts';
import { faultyMax, quorumOf } from '../../../math/quorum.ts';
import { joinerKey } from '../../../modules/committee/state-keys.ts';
import type { Organisation, Validator } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { organisations } from '../../chain/state-documents.ts';
import { liveProposals } from '../live-proposals.ts';
import { removalRemarks } from '../deployers/leavers.ts';
import { memberDocument } from './review-member.ts';
import { authoritiesIn } from '../ca-certificates.ts';
import { when, withRemarks, yamlContext, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare, staleWarning } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { sharedVoterWarnings } from '../../who-can/shared-voters.ts';

const SUPERSEDES = 'when an organisation joins or leaves, open proposals end and must be proposed again';

const validatorsOf = async (context: ReviewContext): Promise<readonly Validator[]> =>
  (await context.document(KEY.validators)) ?? [];

/** Names the proposals that a change of the committee would end if it happened now. */
async function supersededWarnings(context: ReviewContext): Promise<readonly string[]> {
  if (!context.isPending) return [];
  const live = await liveProposals(context.sources.reader);
  const open = live.filter(({ id, state }) => state === 'OPEN' && id !== context.proposal?.id);
  const names = open.map(({ id }) => `proposal/${id}`).join(', ');
  return when(open.length > 0, `these open proposals lose their votes and end as SUPERSEDED: ${names}`);
}

/** For the committee with all organisations that the proposal adds, so only the first of them has these warnings. */
async function sharedVoters(
  { isPending, sources }: ReviewContext,
  change: ConfigChange,
  all: readonly ConfigChange[],
): Promise<readonly string[]> {
  const joins = all.filter((one) => one.type === 'validator-join');
  if (!isPending || change !== joins[0]) return [];
  const added = joins
    .flatMap(({ descriptor }) => descriptorIn(descriptor) ?? [])
    .map((one) => ({ ...one, name: one.org }));
  const present = (await organisations(sources)).filter(({ name }) => !added.some(({ org }) => org === name));
  return sharedVoterWarnings(
    sources.ownKeyIds,
    [...present, ...added],
    [],
    added.map(({ org }) => org),
  );
}

const peopleDocument = ({ members, votesRequired }: Pick<Organisation, 'members' | 'votesRequired'>): object => ({
  members: members.map(memberDocument),
  votesRequired,
});

/** What a descriptor has beside the validator. */
const restOf = (descriptor: NodeDescriptor): object => ({
  ...peopleDocument(descriptor),
  apiCa: authoritiesIn(Buffer.from(descriptor.apiCa)),
  webhookCa: authoritiesIn(Buffer.from(descriptor.webhookCa)),
});

const sizeChange = (from: number, to: number): string =>
  `${counted(from, 'validator')} -> ${to}; quorum ${quorumOf(from)} -> ${quorumOf(to)}; tolerated faults ${faultyMax(from)} -> ${faultyMax(to)}`;

/** Undefined for a descriptor that this version cannot read. */
export async function reviewJoin(
  context: ReviewContext,
  change: ChangeOf<'validator-join'>,
  all: readonly ConfigChange[],
): Promise<PartialReview | undefined> {
  const descriptor = descriptorIn(change.descriptor);
  if (descriptor === undefined) return undefined;
  const { org, validator } = descriptor;
  const validators = await validatorsOf(context);
  const isKnown = validators.some((one) => one.org === org) || (await context.document(joinerKey(org))) !== undefined;
  context.changed.set(configSubject(change), validator);
  return {
    warnings: isKnown
      ? when(context.isPending, staleWarning(`organisation ${org}`))
      : [...(await sharedVoters(context, change, all)), ...(await supersededWarnings(context))],
    weakenings: joinWeakenings(descriptor),
    notes: [
      ...when(context.isPending && !isKnown, sizeChange(validators.length, validators.length + 1)),
      'the organisation becomes a validator when its node has caught up',
      SUPERSEDES,
    ],
    diff: yamlDiff(undefined, { name: org, validator, ...restOf(descriptor) }),
  };
}

/** Undefined for a descriptor that this version cannot read. */
export async function reviewReplacement(
  context: ReviewContext,
  change: ChangeOf<'validator-replace'>,
): Promise<PartialReview | undefined> {
  const descriptor = descriptorIn(change.descriptor);
  if (descriptor === undefined) return undefined;
  const { org, validator: after } = descriptor;
  const { diff = [], ...review } = await compare<Validator>(context, change, {
    inForce: (await validatorsOf(context)).find((one) => one.org === org),
    after,
    candidates: () => earlierValidators(context),
    effects: (before) => ({
      weakenings: replacementWeakenings(before, after),
    }),
  });
  const unused = [
    '@@ the rest of the descriptor has no effect, except that clients accept its apiCa for this node',
    ...yamlContext(restOf(descriptor)),
  ];
  return { ...review, diff: [...diff, ...unused] };
}

export async function reviewRemoval(
  context: ReviewContext,
  change: ChangeOf<'validator-remove'>,
): Promise<PartialReview> {
  const { org } = change;
  const validators = await validatorsOf(context);
  const joiner = await context.document(joinerKey(org));
  const inForce = joiner?.validator ?? validators.find((one) => one.org === org);
  const people = joiner?.organisation ?? (await context.document(orgKey(org)));
  const shrinks = context.isPending && joiner === undefined && inForce !== undefined && validators.length > 1;
  const warnings = shrinks ? await supersededWarnings(context) : [];
  const review = await compare<Validator>(context, change, {
    inForce,
    after: undefined,
    candidates: () => earlierValidators(context),
    shown: (validator) => ({ name: org, validator, ...(context.isPending && people && peopleDocument(people)) }),
    effects: () => ({
      weakenings: removalWeakenings(org, shrinks ? validators.length : undefined),
      warnings,
      notes: when(joiner === undefined, SUPERSEDES),
    }),
  });
  const remarks = shrinks ? await removalRemarks(context.sources, [{ org }]) : {};
  return withRemarks(review, remarks);
}

async function* earlierValidators(context: ReviewContext): AsyncGenerator<Validator> {
  for (const { validators } of await context.sources.reader.validatorSets()) yield* validators;
  for await (const [earlier] of context.earlierChanges()) {
    const descriptor = earlier.type === 'validator-join' ? descriptorIn(earlier.descriptor) : undefined;
    if (descriptor !== undefined) yield descriptor.validator;
  }
}

export function joinWeakenings({ org, members }: NodeDescriptor): readonly string[] {
  const onCall = members.filter(({ roles }) => roles.includes('emergency')).map(({ name }) => `${org}/${name}`);
  return [
    `${org} gets a vote on changes and on the configuration, and its node takes part in agreeing on the log`,
    ...when(onCall.length > 0, `${onCall.join(', ')} may change objects without votes (role emergency)`),
  ];
}

export function replacementWeakenings(before: Validator | undefined, after: Validator): readonly string[] {
  return when(
    before === undefined || keysOf(before).join() !== keysOf(after).join(),
    `whoever has the new keys acts as the node of ${after.org}`,
  );
}

/** `validators`: their number before, if the removal lowers it. */
export function removalWeakenings(org: string, validators: number | undefined): readonly string[] {
  return [
    `${org} loses its votes, and the keys of its members are no longer valid`,
    ...(validators === undefined ? [] : [sizeChange(validators, validators - 1)]),
  ];
}
