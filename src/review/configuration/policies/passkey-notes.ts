/** What a policy's cap on passkeys lets the owner of the voting page do. */
import { counted } from '../../../codec/english.ts';
import { fewestApprovals } from '../../../governance/approvers.ts';
import { pageOf } from '../../../governance/members/passkeys.ts';
import { globsOverlap } from '../../../governance/pattern.ts';
import type { PolicySpec, Selector } from '../../../governance/policy.ts';
import type { Organisation } from '../../../types/chain.ts';
import { isOutsideNamespaces, overlaps } from '../../coverage/selectors.ts';
import { when } from '../change-review.ts';

type Requirement = PolicySpec['require'];

export const passkeyWeakenings = (had: number | undefined, has: number | undefined): readonly string[] =>
  when(
    (has ?? 0) > (had ?? 0),
    `${passkeysText(has ?? 0)}${had === undefined ? '' : ` instead of ${had}`}, and whoever controls the voting page can turn a touch of a passkey into a vote on another proposal`,
  );

export const passkeysText = (cap: number): string =>
  cap === 1 ? '1 approval may come from a passkey' : `${counted(cap, 'approval')} may come from passkeys`;

/** A lower bound, because one ballot can count both for a team and for an organisation. */
function fewestBallots(require: Requirement, orgs: readonly Organisation[]): number {
  const ofOrgs = orgs.map(({ votesRequired }) => votesRequired).toSorted((a, b) => a - b);
  const ballots = ofOrgs.slice(0, require.approvals).reduce((sum, count) => sum + count, 0);
  return Math.max(ballots, fewestApprovals(require));
}

/** `orgs`: those that can vote today. */
export function passkeyWarnings(require: Requirement, orgs: readonly Organisation[]): readonly string[] {
  const { passkeys: cap, signedAuthor } = require;
  if (cap === undefined) return [];
  const isEnough = cap >= fewestBallots(require, orgs);
  return [
    ...when(
      isEnough && signedAuthor !== true,
      'passkeys alone can approve a change, so whoever controls the voting page can pass one without any terminal',
    ),
    ...when(
      isEnough && signedAuthor === true,
      'passkeys can give every approval, so whoever controls the voting page needs only the signature of an author, who may be a pipeline',
    ),
    ...when(
      orgs.every((org) => pageOf(org) === undefined),
      'no voting page is registered, so nobody can use a passkey yet: kubectl chain propose page URL -f page.descriptor.json',
    ),
  ];
}

/** A change that several policies match has the lowest of their caps. */
export function lowerCapWarnings(spec: PolicySpec, policies: ReadonlyMap<string, PolicySpec>): readonly string[] {
  const own = spec.match.filter((entry) => !isOutsideNamespaces(entry));
  const isShared = (entry: Selector): boolean => !isOutsideNamespaces(entry) && own.some((one) => overlaps(one, entry));
  return [...policies].flatMap(([name, { mode, clusters, match, require }]) => {
    const isLower = mode !== 'warn' && (require.passkeys ?? 0) < (spec.require.passkeys ?? 0);
    const sharesCluster = clusters.some((glob) => spec.clusters.some((one) => globsOverlap(glob, one)));
    return when(
      isLower && sharesCluster && match.some(isShared),
      `policy ${name} allows ${require.passkeys === undefined ? 'no' : 'fewer'} passkeys, and that holds for the changes that both policies match`,
    );
  });
}
