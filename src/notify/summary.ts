import { configTitle } from '../client/config-title.ts';
import { changeTitle } from '../codec/change-title.ts';
import type { DetailedChange, Proposal, ProposalSource } from '../modules/proposals/types.ts';
import { escapeProseForChat } from './escape.ts';

/** A message names this many changes, and fields of each. It counts the others. */
const NAMED_MAX = 3;
const REASON_LENGTH_MAX = 200;

export function titlesOf({ cluster, config, title }: Proposal): readonly string[] {
  return cluster === '' ? config.slice(0, NAMED_MAX).map(configTitle) : [title];
}

/**
 * What a proposal changes, in one line: `UPDATE deployments.apps shop/web (image), CREATE secrets shop/db`. It is made of the names that anybody may
 * read in the log, never of contents, so it cannot have a Secret's value. `changes` is empty while this node lacks the details of the proposal.
 */
export function summaryOf(
  proposal: Proposal,
  changes: readonly DetailedChange[],
  escape: (name: string) => string,
): string {
  const { cluster, config, changeCount } = proposal;
  const named =
    changes.length === 0
      ? titlesOf(proposal).map(escape)
      : changes.slice(0, NAMED_MAX).map((change) => escape(changeTitle(change)) + fieldsOf(change, escape));
  const others = (cluster === '' ? config.length : changeCount) - named.length;
  const deleted = changes.slice(NAMED_MAX).filter(({ operation }) => operation === 'DELETE').length;
  const more = others > 0 ? ` and ${others} more${deleted > 0 ? ` (${deleted} to DELETE)` : ''}` : '';
  return `${named.join(', ')}${more}${cluster === '' ? '' : ` in cluster ${cluster}`}`;
}

function fieldsOf({ operation, paths }: DetailedChange, escape: (name: string) => string): string {
  const lastNames = paths.flatMap((path) => path.split('/').findLast((step) => !/^\d*$/.test(step)) ?? []);
  const fields = [...new Set(lastNames)].map((step) => escape(step.replaceAll('~1', '/').replaceAll('~0', '~')));
  if (operation !== 'UPDATE' || fields.length === 0) return '';
  const more = fields.length > NAMED_MAX ? ` and ${fields.length - NAMED_MAX} more` : '';
  return ` (${fields.slice(0, NAMED_MAX).join(', ')}${more})`;
}

/** The proposer's own words, as sentences that follow ours. The quotes cannot be closed from inside. */
export function statementsOf({ reason, source }: Proposal): string {
  const letters = Array.from(reason.trim());
  const excerpt = letters.slice(0, REASON_LENGTH_MAX).join('') + (letters.length > REASON_LENGTH_MAX ? ' ...' : '');
  const why = excerpt === '' ? '' : ` Reason: "${escapeProseForChat(excerpt)}".`;
  if (source === undefined) return why;
  const commit = source.commit === undefined ? '' : `commit ${source.commit.slice(0, 12)}, `;
  return `${why} Source: ${linkOf(source)} (${commit}as its proposer states).`;
}

/** The only link of a message. It is shown whole, and without the characters that could give it another label or call people. */
function linkOf({ url }: ProposalSource): string {
  const encode = (character: string): string => `%${character.codePointAt(0)?.toString(16).toUpperCase()}`;
  return url.replace(/(?<=^https?:\/\/[^/?#]+)[/?#].*/, (rest) => rest.replaceAll(/[[\]()@!*'$;~]/g, encode));
}
