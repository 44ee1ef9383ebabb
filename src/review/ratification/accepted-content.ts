import { basisOf } from '../../governance/basis.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { changesIn } from '../proposal/approved-object.ts';
import { fetchBody } from '../records/bodies.ts';
import { admittedIn, isWriteTo } from '../records/latest-change.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { IncidentObject, OtherWrite } from './incident-objects.ts';
import type { Side } from './net-change.ts';

/** What voters have last accepted of an object. */
export interface AcceptedContent {
  /** Where they did; -1 for a baseline. */
  readonly leaf: number;
  /** Undefined for a baseline and a ratified finding, and if it was erased. */
  readonly content: Side;
  /** Whether the object was exactly that at `leaf`. Applying or rolling back a reviewed difference keeps what others have added. */
  readonly isExact: boolean;
}

/** An emergency write ends the accepted state, so only the log still says what that was before the leaf `until`. */
export async function acceptedContent(
  context: ReviewContext,
  { others, states }: IncidentObject,
  until: number,
): Promise<AcceptedContent> {
  const leaf = states.accepted?.leaf ?? -1;
  const write = others.findLast((one) => one.isReviewed && one.setsContent && one.record.index < until);
  if (write === undefined || write.record.index < leaf) return { leaf, content: undefined, isExact: true };
  return { leaf: write.record.index, ...(await acceptedBy(context, write)) };
}

async function acceptedBy(
  context: ReviewContext,
  { record, place }: OtherWrite,
): Promise<Omit<AcceptedContent, 'leaf'>> {
  if (place.operation === 'DELETE') return { content: null, isExact: true };
  const requester = await context.sources.requester();
  const read = async (change: ProposedChange | undefined, side: 'old' | 'new'): Promise<Side> =>
    requester && change && (await fetchBody(context.sources, requester, change).catch(orUndefined))?.whole[side];
  const written = admittedIn(record);
  const { result, delta } = written?.commitment ?? {};
  const basis = basisOf(record);
  const grant = 'grant' in basis ? basis.grant : undefined;
  const isBack = grant?.name === 'restore';
  const proposal = isBack
    ? grant.proposal
    : basis.kind === 'approval' || basis.kind === 'repetition'
      ? basis.proposal
      : undefined;
  if (proposal === undefined || delta === undefined) return { content: await read(written, 'new'), isExact: true };
  const all = (await changesIn(context.sources, proposal).catch(orUndefined)) ?? [];
  const reviewed = all.filter(({ attributes }) => isWriteTo(place)(attributes) && attributes.subresource === '');
  const isExact = reviewed.some(({ commitment }) => commitment[isBack ? 'base' : 'result'] === result);
  const content = await (isExact ? read(written, 'new') : read(reviewed.at(-1), isBack ? 'old' : 'new'));
  return { content, isExact };
}
