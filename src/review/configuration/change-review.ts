import { Document, isScalar, visit } from 'yaml';
import type { ConfigChange } from '../../types/config-change.ts';
import { lineDiff, marked } from '../diff/line-diff.ts';
import type { Known } from '../../client/config-title.ts';
import { hasUnseen } from '../../codec/visible-text.ts';
import { command, say, type Text } from '../../text/sentence.ts';
import type { ObjectsReview } from '../objects/objects-review.ts';
import type { Remark } from '../remark.ts';
import type { Row } from '../diff/row.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { shellWord } from '../../errors/shell-word.ts';

export type ChangeOf<T extends ConfigChange['type']> = Extract<ConfigChange, { readonly type: T }>;

/** One change of the configuration, as plain data. No text in it is escaped or wrapped. */
export interface ChangeReview {
  readonly title: Text;
  /** What it allows that was not allowed before, and which protection it takes away. */
  readonly weakenings: readonly string[];
  /** Why it may not do what its author expects. */
  readonly warnings: readonly string[];
  readonly unchecked: readonly Remark[];
  /** Its other effects. */
  readonly notes: readonly string[];
  /** YAML, each line behind `- `, `+ ` or two spaces. */
  readonly diff: readonly string[];
  /** The remarks say all that `diff` does, so people see it only with --full. */
  readonly isDiffOptional?: true;
  /** What people see instead of `diff` without --full: how a policy differs from the standard one. */
  readonly briefDiff?: readonly string[];
  /** Of a change of exemptions: the name of its policy. */
  readonly exemptionsOf?: string;
  /** Of a change of exemptions: the ServiceAccounts that it exempts for good, as NAMESPACE:NAME. */
  readonly exemptAccounts?: readonly string[];
  /** Of a change of exemptions: who can act as its users. */
  readonly standIns?: readonly string[];
  /** Of a summary, which stands for many changes of members, users and teams. */
  readonly people?: PeopleMoves;
  /** The records that it is about. */
  readonly records: readonly RecordReview[];
  /** Of a ratification: each object before and after. People then see `weakenings`, `diff` and `records` only with --full. */
  readonly objects?: RatifiedObjects;
}

/** People as ORG/MEMBER. */
export interface PeopleMoves {
  readonly joining: readonly string[];
  readonly leaving: readonly string[];
}

export interface RatifiedObjects {
  readonly counts: readonly { readonly action: 'created' | 'changed' | 'deleted'; readonly count: number }[];
  readonly review: ObjectsReview;
  /** The attempts that the API server did not store. */
  readonly unstored?: readonly string[];
}

export interface RecordReview {
  /** Null for content of which no record was found. */
  readonly index: number | null;
  readonly title: string;
  /** Its diff, or why it cannot be read. */
  readonly rows: readonly Row[];
}

/** These are no reason for alarm: the first two are usual for a voter without a cluster, and the others also show in the diff. */
const MINOR_KINDS = ['rbac-unread', 'other-clusters', 'content', 'unreadable-content', 'diff-gave-up'];
const isMinor = ({ kind }: Remark): boolean => MINOR_KINDS.includes(kind);

export const warningsOf = ({ warnings, unchecked }: ChangeReview): readonly Text[] => [
  ...warnings,
  ...unchecked.filter((one) => !isMinor(one)).map(({ text }) => text),
];

/** An exemption that comes with a release is easily taken for a part of it. Without --policy, one command removes it from all policies. */
export function notesOf(review: ChangeReview, isJoined = false): readonly Text[] {
  const { exemptionsOf, exemptAccounts = [], notes, standIns = [], unchecked } = review;
  const policy = isJoined ? '' : ` --policy ${exemptionsOf}`;
  const lasting = exemptAccounts.map((account) => {
    const removal = `kubectl chain propose exemption --serviceaccount ${shellWord(account)}${policy} --remove`;
    return say`this exemption does not expire; to remove it: ${command(removal)}`;
  });
  return [...lasting, ...notes, ...standIns, ...unchecked.filter(isMinor).map(({ text }) => text)];
}

export const ratifiedCounts = ({ counts }: RatifiedObjects): string =>
  `Objects: ${counts.map(({ action, count }) => `${count} ${action}`).join(', ') || 'none changed'}`;

/** Undefined until the proposal has ended. */
export function outcomeText(state: Proposal['state'] | undefined): string | undefined {
  if (state === undefined || state === 'OPEN' || state === 'APPROVED') return undefined;
  return state === 'EXECUTED'
    ? 'This was executed. The diff compares it with the configuration at that time; later votes may have changed it again.'
    : `This ended as ${state} and changed nothing. The diff compares it with the configuration that it was proposed for.`;
}

/** A review that leaves out what is empty. Its title follows from the change, and from what is `known`. */
export type PartialReview = Partial<Omit<ChangeReview, 'title'>> & { readonly known?: Known };

export type Remarks = Pick<ChangeReview, 'warnings' | 'notes'>;

export const withRemarks = (
  review: PartialReview,
  { weakenings = [], warnings = [], unchecked = [], notes = [] }: PartialReview,
): PartialReview => ({
  ...review,
  weakenings: [...(review.weakenings ?? []), ...weakenings],
  warnings: [...(review.warnings ?? []), ...warnings],
  unchecked: [...(review.unchecked ?? []), ...unchecked],
  notes: [...(review.notes ?? []), ...notes],
});

/** A remark on what could not be found out, in a list, if the condition holds. */
export const uncheckedIf = (condition: boolean, kind: string, text: Text): readonly Remark[] =>
  condition ? [{ kind, level: 'unchecked', text }] : [];

/** The sentence in a list, if the condition holds. */
export const when = <T = string>(condition: boolean, item: T): readonly T[] => (condition ? [item] : []);

export const missingIn = <T>(list: readonly T[], wanted: readonly T[]): readonly T[] =>
  wanted.filter((one) => !list.includes(one));

export const dateOf = (ms: number): string => new Date(ms).toJSON() ?? `${ms} ms after 1970`;

/** Both documents completely, as a diff of their YAML. Undefined stands for a document that does not exist. */
export function yamlDiff(before: unknown, after: unknown): readonly string[] {
  return lineDiff(yamlLines(before), yamlLines(after));
}

/** A document that does not change. */
export const yamlContext = (value: unknown): readonly string[] => marked(' ', yamlLines(value));

/** Each value is in one line, so that no text can pass for a field. The keys are sorted as in the state, except that a name comes first. */
export function yamlLines(value: unknown): readonly string[] {
  if (value === undefined) return [];
  const place = (key: unknown): string => (['name', 'user'].includes(String(key)) ? '' : String(key));
  const document = new Document(value, {
    aliasDuplicateObjects: false,
    sortMapEntries: (a, b) => (place(a.key) < place(b.key) ? -1 : 1),
  });
  visit(document, {
    Seq: (_key, node) => {
      node.flow = node.items.every(isScalar);
    },
    Scalar: (_key, node) => {
      if (typeof node.value === 'string' && hasUnseen(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  const text = document.toString({ lineWidth: 0, flowCollectionPadding: false, doubleQuotedAsJSON: true });
  return text.trimEnd().split('\n');
}
