import { configSubject } from '../../../client/config-title.ts';
import { orgKey } from '../../../execution/state-keys.ts';
import { isLeaver, THAW_HOLDS_MS } from '../../../governance/members/leavers.ts';
import { when, type ChangeOf, type PartialReview } from '../change-review.ts';
import { staleWarning, versionOf } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { leaverWarnings } from './review-member.ts';

export const thawEffect = ({ org, name }: ChangeOf<'member-thaw'>): string =>
  `${org}/${name} can sign again with the same key, although the directory did not list this person. The directory cannot freeze the key again for ${THAW_HOLDS_MS / 86_400_000} days`;

export async function reviewThaw(context: ReviewContext, change: ChangeOf<'member-thaw'>): Promise<PartialReview> {
  const org = await context.document(orgKey(change.org));
  const member = org?.members.find(({ name }) => name === change.name);
  const isCurrent = org && member && isLeaver(org, member.name) && versionOf(member) === change.replaces;
  return {
    weakenings: [thawEffect(change)],
    warnings: context.isPending
      ? [...when(isCurrent !== true, staleWarning(configSubject(change))), ...leaverWarnings(org, context.proposal)]
      : [],
    diff: [],
  };
}
