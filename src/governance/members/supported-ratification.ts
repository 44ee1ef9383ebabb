import type { Proposal } from '../../modules/proposals/types.ts';

/** Whether it only ratifies, somebody has approved it, and nobody has rejected it. From app version 10 on, such a vote outlasts its deadline. */
export function isSupportedRatification({ config, votes }: Pick<Proposal, 'config' | 'votes'>): boolean {
  return (
    config.length > 0 &&
    config.every(({ type }) => type === 'breakglass-ratify' || type === 'finding-ratify') &&
    votes.some(({ choice, frozen }) => choice === 'approve' && frozen !== true) &&
    // Also with a frozen key: freezing a colleague must not remove an objection.
    votes.every(({ choice }) => choice !== 'reject')
  );
}
