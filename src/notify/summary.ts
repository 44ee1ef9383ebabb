import { fieldWords } from '../client/sentences/fields.ts';
import { chatLink } from '../text/markdown.ts';
import { joined, named, plainText, say, words, type Sentence, type Text } from '../text/sentence.ts';
import { configSentence, configTitle, type PresentConfig } from '../client/config-title.ts';
import { objectName } from '../client/sentences/objects.ts';
import { clustersText, type Naming } from '../client/sentences/naming.ts';
import { changeTitle, titledChange, type TitledChange } from '../codec/change-title.ts';
import type { DetailedChange, Proposal } from '../modules/proposals/types.ts';

/** A message names this many changes, and fields of each. It counts the others. */
const NAMED_MAX = 3;
const VERBS: Readonly<Record<string, string>> = { CREATE: 'create', UPDATE: 'change', DELETE: 'delete' };

export function titlesOf({ cluster, config, title }: Proposal): readonly string[] {
  return cluster === '' ? config.slice(0, NAMED_MAX).map((one) => configTitle(one)) : [title];
}

/** The field `summary`, for programs: `UPDATE deployments.apps shop/web (image), CREATE secrets shop/db in cluster main`. Not escaped. */
export function summaryOf(proposal: Proposal, changes: readonly DetailedChange[]): string {
  const shown =
    changes.length === 0
      ? titlesOf(proposal)
      : changes.slice(0, NAMED_MAX).map((change) => say`${changeTitle(change)}${fieldsOf(change)}`);
  return `${plainText(listed(proposal, changes, shown, 'DELETE'))}${proposal.cluster && ` in cluster ${proposal.cluster}`}`;
}

/**
 * What a proposal changes, for people: `change deployment shop/web (image), create secret shop/db`. It is made of the names that anybody may read in
 * the log, never of contents, so it cannot have a Secret's value. `changes` is empty while this node lacks the details of the proposal.
 */
export function changesText(
  proposal: Proposal,
  changes: readonly DetailedChange[],
  n: Naming,
  present: PresentConfig,
): Sentence {
  const { cluster, config, title } = proposal;
  if (cluster === '') {
    const sentences = config.slice(0, NAMED_MAX).map((change) => configSentence(change, n, present));
    return listed(proposal, changes, sentences, 'delete');
  }
  const described = (one: TitledChange): Sentence =>
    say`${words(VERBS[one.operation] ?? 'connect to')} ${named(objectName(one))}`;
  const shown = changes.slice(0, NAMED_MAX).map((one) => say`${described(one)}${fieldsOf(one)}`);
  const first = titledChange(title);
  return say`${listed(proposal, changes, shown.length > 0 ? shown : [first ? described(first) : title], 'delete')}${clustersText([cluster], n)}`;
}

function listed(
  { cluster, config, changeCount }: Proposal,
  changes: readonly DetailedChange[],
  shown: readonly Text[],
  verb: string,
): Sentence {
  const others = (cluster === '' ? config.length : changeCount) - shown.length;
  const deleted = changes.slice(NAMED_MAX).filter(({ operation }) => operation === 'DELETE').length;
  const more = others > 0 ? ` and ${others} more${deleted > 0 ? ` (${deleted} to ${verb})` : ''}` : '';
  return say`${joined(shown, ', ')}${words(more)}`;
}

function fieldsOf({ operation, paths }: DetailedChange): Text {
  const fields = fieldWords(paths.map((pointer) => ({ pointer })));
  if (operation !== 'UPDATE' || fields.length === 0) return '';
  const more = fields.length > NAMED_MAX ? ` and ${fields.length - NAMED_MAX} more` : '';
  return say` (${joined(fields.slice(0, NAMED_MAX), ', ')}${words(more)})`;
}

/** The proposer's own words, as sentences that follow ours. The quotes cannot be closed from inside. */
export function statementsOf({ reason, source }: Proposal): Text {
  const why = reason.trim() === '' ? '' : say` Reason: "${reason.trim()}".`;
  if (source === undefined) return why;
  const commit = source.commit === undefined ? '' : say`commit ${source.commit.slice(0, 12)}, `;
  return say`${why} Source: ${chatLink(source.url)} (${commit}according to the proposer).`;
}
