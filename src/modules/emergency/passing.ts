/** One vote lets a change pass a planned brake: the terms of its proposal name the brake. */
import { ChainError } from '../../errors/chain-error.ts';
import type { Execution } from '../../execution/execution.ts';
import { isSamePerson, isUnclaimedAutomatic, type Person } from '../../governance/author.ts';
import { BRAKE_PASS } from '../../governance/requirement.ts';
import type { Terms } from '../../types/grant.ts';
import { commonDeciders, companyRequirement, teamRequirements } from '../committee/deciders.ts';
import { mayEnd, type Successor } from '../proposals/succession.ts';
import type { Proposal, Requirement } from '../proposals/types.ts';
import { plannedBrake } from './planned-brake.ts';
import { brakeDeciders } from './team-brakes.ts';

/**
 * Besides those of its policies, such a proposal needs the votes of whoever planned the brake. It can name only a brake that
 * is planned already, so that its voters know what they override. Throws GOVERNANCE_BRAKE_UNKNOWN.
 */
export function passRequirements(x: Execution, { passesBrakes }: Terms): readonly Requirement[] {
  if (passesBrakes === undefined) return [];
  const deciders = passesBrakes.map((id) => {
    const brake = plannedBrake(x.docs, id);
    if (brake === undefined) throw new ChainError('GOVERNANCE_BRAKE_UNKNOWN', { brake: id });
    return brakeDeciders(x.docs, brake);
  });
  const common = commonDeciders(deciders);
  const [requirement = companyRequirement(x, 'committee')] = typeof common === 'string' ? [] : teamRequirements(common);
  return [{ ...requirement, policy: BRAKE_PASS }];
}

/** Whether a proposal with the terms `held` passes every brake that `asked` names. */
export const passesAll = (held: Terms | undefined, asked: Terms | undefined): boolean =>
  (asked?.passesBrakes ?? []).every((id) => held?.passesBrakes?.includes(id));

/**
 * Whether an unused change moves from a live proposal to this person's new one, which passes a further brake. Only its
 * requester may give up its votes: anybody can claim a proposal. `failed`: those who have proposed it in vain.
 */
export function givesWayToPass(
  held: Proposal,
  person: Person,
  asked: Terms | undefined,
  successor: Successor,
  failed: readonly string[],
): boolean {
  if (passesAll(held.grants, asked) || held.release !== undefined || !mayEnd(successor, held)) return false;
  if (isSamePerson(held.requester, person)) return true;
  if (held.state !== 'OPEN' || held.votes.length > 0 || failed.includes(`${person.org}/${person.member}`)) return false;
  const isNobodys = isUnclaimedAutomatic(held) && held.requester.member === null;
  return isNobodys || held.claims.some((claim) => isSamePerson(claim, person));
}
