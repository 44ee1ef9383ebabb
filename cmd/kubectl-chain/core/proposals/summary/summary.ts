import type { VerifiedBody } from '../../../../../src/change/index.ts';
import { canonicalText } from '../../../../../src/codec/index.ts';
import type { ChangeAttributes } from '../../../../../src/types/change.ts';
import { printable } from '../../terminal/printable.ts';
import type { ProposalJson } from '../proposal-json.ts';
import type { CheckedBase } from '../stated-base.ts';
import { TOPICS, type Fact, type Topic } from './fact.ts';
import { objectFacts } from './object-facts.ts';

const LINES_PER_TOPIC_MAX = 6;
/** Two image references with digests fit. */
const LINE_LENGTH_MAX = 400;
/** Of a terminal with 80 columns, without the labels. */
const TWO_ROWS = 139;
const PINNED_IMAGE = /@sha(256:[0-9a-f]{64}|512:[0-9a-f]{128})$/;
/** Ways to take over a node or the cluster. */
const SEVERE =
  / privileged: | hostPath: |: [uU]nconfined$|^host[A-Z]|capabilities\.add|^grants ClusterRole cluster-admin |^allows: .*(\*|escalate|bind|impersonate)/;
const MOVABLE_NOTE =
  'note: a tag can be moved to another image after the vote; a digest (IMAGE@sha256:...) pins what is approved\n';

/** One line of the summary, and an entry of `summary` in the JSON of a change. */
export interface Highlight {
  readonly topic: Topic;
  readonly object: string;
  readonly text: string;
  readonly movableTag?: true;
}

/** What a change gains or loses against its stated old object, and against the checked one if there is one: the stated one may be false. */
export function highlightsOf(
  { resource, subresource, namespace, name }: Pick<ChangeAttributes, 'resource' | 'subresource' | 'namespace' | 'name'>,
  { whole }: Pick<VerifiedBody, 'whole'>,
  base?: CheckedBase,
): readonly Highlight[] {
  const object = `${resource} ${namespace === '' || resource === 'namespaces' ? '' : `${namespace}/`}${name}`;
  if (whole.new === null) return [{ topic: 'deletion', object, text: '' }];
  if (subresource === 'eviction') return [{ topic: 'deletion', object, text: 'by eviction' }];
  const after = objectFacts(resource, whole.new);
  const olds = base?.checkedOld === undefined ? [whole.old] : [whole.old, base.checkedOld];
  const changed = olds.flatMap((old) => changedFacts(old === null ? [] : objectFacts(resource, old), after));
  const unique = Map.groupBy(changed, ({ fact }) => identityOf(fact));
  return [...unique.values()]
    .flatMap((same) => same.slice(0, 1))
    .map(({ fact: { topic, value }, text }) => ({
      topic,
      object,
      text,
      ...(topic === 'image' && !PINNED_IMAGE.test(value) && { movableTag: true as const }),
    }));
}

/** Those of each change of a proposal; null if its content cannot be read. */
export function proposalHighlights(
  { changes, followUps = [] }: Pick<ProposalJson, 'changes' | 'followUps'>,
  bodies: readonly (VerifiedBody | undefined)[],
  bases: readonly CheckedBase[],
): readonly (readonly Highlight[] | null)[] {
  return [...changes, ...followUps].map((change, i) =>
    bodies[i] === undefined ? null : highlightsOf(change, bodies[i], bases[i]),
  );
}

const identityOf = ({ subject, value, details = null }: Fact): string => canonicalText([subject, value, details]);

function missingIn(others: readonly Fact[], facts: readonly Fact[]): readonly Fact[] {
  const present = new Set(others.map(identityOf));
  return facts.filter((fact) => !present.has(identityOf(fact)));
}

function changedFacts(before: readonly Fact[], after: readonly Fact[]): { fact: Fact; text: string }[] {
  const [lost, gained] = [missingIn(after, before), missingIn(before, after)];
  const oldImages = new Map(lost.flatMap(({ topic, subject, value }) => (topic === 'image' ? [[subject, value]] : [])));
  const from = ({ subject }: Fact): string => (oldImages.has(subject) ? `${oldImages.get(subject)} -> ` : '');
  return [
    ...gained
      .filter(({ isSafeguard }) => !isSafeguard)
      .map((fact) => ({ fact, text: `${fact.subject}: ${from(fact)}${fact.value}` })),
    ...lost
      .filter(({ isSafeguard }) => isSafeguard)
      .map((fact) => ({ fact, text: `${fact.subject}: no longer ${fact.value}` })),
  ];
}

/** The lines above the diffs; empty if there is no highlight. Each topic has its own limit, so many images cannot push a privilege out. */
export function summaryText(highlights: readonly Highlight[], isFull: boolean): string {
  if (highlights.length === 0) return '';
  const lines = TOPICS.flatMap((topic) => {
    const all = highlights
      .filter((one) => one.topic === topic)
      .toSorted(severeFirst)
      .map(lineOf);
    const shown = isFull
      ? all
      : all
          .slice(0, LINES_PER_TOPIC_MAX)
          .map((line) => (topic === 'image' ? abridged(line) : line))
          .map(clipped);
    const more = all.length > shown.length ? [`and ${all.length - shown.length} more: see --full`] : [];
    return [...shown, ...more].map((line) => `  ${topic.padEnd(11)}${printable(line)}\n`);
  });
  return `Summary:${lines.length === 1 ? '' : '\n'}${lines.join('')}${isFull && highlights.some(({ movableTag }) => movableTag) ? MOVABLE_NOTE : ''}`;
}

const severeFirst = (a: Highlight, b: Highlight): number => Number(SEVERE.test(b.text)) - Number(SEVERE.test(a.text));

const lineOf = ({ object, text, movableTag }: Highlight): string =>
  `${object}${text && `, ${text}`}${movableTag ? ' (movable tag)' : ''}`;

/** Of two long references of an image, what differs. The diff has both in full. */
function abridged(line: string): string {
  const [, start, old = '', changed = '', end] = /^(.*: )(\S+) -> (\S+)( \(movable tag\))?$/.exec(line) ?? [];
  if (start === undefined || line.length <= TWO_ROWS) return line;
  const folderOf = (image: string): string => image.slice(0, image.lastIndexOf('/') + 1);
  const shared = folderOf(old) === folderOf(changed) ? folderOf(old) : '';
  const short = (image: string): string =>
    (shared && '.../') + image.slice(shared.length).replace(/(?<=@sha\d+:[0-9a-f]{12})[0-9a-f]+$/, '...');
  return `${start}${short(old)} -> ${short(changed)}${end ?? ''}`;
}

const clipped = (line: string): string =>
  line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}... see --full` : line;
