import type { BindingMode, AttestedChange } from '../../../types/change.ts';
import type { Proposal } from '../../proposals/types.ts';
import type { AcceptedState, AcceptedStates } from './accepted-state.ts';
import type { Standing } from '../request.ts';
import { objectOf } from './leads-to.ts';

/**
 * Why a change was admitted: the votes of a proposal, or an approved result that is still valid. Undefined: it needed no votes. `emergency`: it was made
 * without them, and no tool may undo it without them.
 */
export type AdmittedBy = Voted | Standing | 'emergency' | undefined;

export interface Voted {
  readonly binding: BindingMode;
  readonly proposal: Proposal;
  readonly index: number;
  /** The change as its voters saw it. */
  readonly as: Pick<AttestedChange, 'commitment' | 'digest'>;
}

export const isVoted = (basis: AdmittedBy): basis is Voted => typeof basis === 'object' && 'index' in basis;

export function proposalOf(basis: AdmittedBy): number | undefined {
  if (typeof basis !== 'object') return undefined;
  return isVoted(basis) ? basis.proposal.id : basis.proposal;
}

/** The approved result that admits a change, unless this is its first use. */
export function validOf(
  { approved }: AcceptedStates,
  change: AttestedChange,
  basis: AdmittedBy,
): AcceptedState | undefined {
  if (typeof basis !== 'object' || (isVoted(basis) && basis.binding !== 'result')) return undefined;
  const object = isVoted(basis) ? objectOf({ ...change, ...basis.as }) : basis.valid?.object;
  return approved.find((one) => one.proposal === proposalOf(basis) && one.object === object);
}
