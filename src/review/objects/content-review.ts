import type { VerifiedBody } from '../../change/index.ts';
import { isObject, mapAt, without } from '../../change/json.ts';
import { changeTitle } from '../../codec/change-title.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { FollowUpGrant } from '../../types/grant.ts';
import type { LiveFacts } from '../accounts/account-risks.ts';
import type { Replacement } from '../generated/replacement.ts';
import { sentenceRow, type Row } from '../diff/row.ts';
import { editsOf } from './edits.ts';
import { bodyBetween, isSamePlace, type ObjectChange, type Precedent } from './object-change.ts';
import { reviewObjects, type ObjectsReview } from './objects-review.ts';
import { commandsOf } from '../risks/program-risks.ts';
import type { Risk } from '../risks/risk.ts';
import type { BoundChange, CheckedBase } from '../bases/checked-base.ts';
import { objectFacts } from '../risks/object-facts.ts';
import { named, say } from '../../text/sentence.ts';
import type { Remark } from '../remark.ts';

/** A change or a follow-up. */
export interface Content {
  readonly change: BoundChange;
  /** Undefined if it cannot be read. */
  readonly body: VerifiedBody | undefined;
  /** By default that of the body. */
  readonly diff?: readonly Row[];
  /** Set for a follow-up. */
  readonly grant?: FollowUpGrant | undefined;
  /** Follows the name of the object. */
  readonly remark?: string;
}

interface ReviewAdditions {
  /** Absent for the author, who has read the old objects from the cluster. */
  readonly proposal?: Pick<Proposal, 'origin' | 'changeCount'>;
  /** One for each content. */
  readonly precedents?: readonly (Precedent | undefined)[];
  readonly replacements?: readonly Replacement[];
  /** Objects of the same release that no policy governs, each with `statedBy`. */
  readonly ungoverned?: readonly ObjectChange[];
  readonly risks?: readonly Risk[];
  readonly readLiveFacts?: (changes: readonly ObjectChange[]) => Promise<LiveFacts>;
}

export function roleOf({ change, grant }: Pick<Content, 'change' | 'grant'>): ObjectChange['role'] {
  // With this scope, only the proposer states that a deleted object is a hook.
  const isStated = change.attributes.operation === 'DELETE' && change.binding === 'diff';
  return grant ?? (change.commitment.passing && !isStated ? 'hook' : undefined);
}

/** What a signature approves, for the author as for the voters and for `show`. `contents`: the changes, and then the follow-ups, each with its base. */
export async function contentReview(
  contents: readonly Content[],
  bases: readonly CheckedBase[],
  isFull: boolean,
  { proposal, precedents = [], replacements = [], ungoverned = [], risks = [], readLiveFacts }: ReviewAdditions = {},
): Promise<ObjectsReview> {
  const changes = contents.map((content, i): ObjectChange => {
    const { change, body, diff, remark = '' } = content;
    const { rows = [], briefRows = rows, checkedOld } = bases[i] ?? {};
    const role = roleOf(content);
    const precedent = isFull ? undefined : (precedents[i] ?? precedentAmong(contents.slice(0, i), content));
    const known = isFull ? precedents[i]?.body.whole.old : undefined;
    const brief = precedent ? [] : briefRows;
    const namesRest = brief.length === 0 && (contents.length === 1 || (precedent !== undefined && role === undefined));
    return {
      place: change.attributes,
      body,
      remark,
      extra: isFull ? rows : namesRest ? unchangedRows(content, precedent) : brief,
      ...(diff && (body === undefined || body.whole.operation === 'CONNECT') && { diff }),
      ...(role && { role }),
      ...(precedent && { precedent }),
      ...(known && role && { replaces: [known] }),
      ...(checkedOld !== undefined && { checkedOld }),
    };
  });
  const all = [...changes, ...ungoverned];
  const review = reviewObjects(all, isFull, risks, { facts: await readLiveFacts?.(all), replacements });
  const warnings = contents.flatMap(({ change }, i): Remark | readonly Remark[] => {
    const { warning = '' } = bases[i] ?? {};
    if (warning === '') return [];
    return { kind: 'doubtful-base', level: 'warning', text: say`${named(changeTitle(change.attributes))} ${warning}` };
  });
  const adopted = isFull ? 0 : bases.filter(({ isRestFolded }) => isRestFolded).length;
  const remarks = [
    ...review.remarks,
    ...(adopted === 0 ? [] : [adoptionRemark(adopted)]),
    ...(proposal && statesOldObjects(proposal, contents, bases) ? [STATED_BASE] : []),
    ...warnings,
  ];
  return { ...review, remarks };
}

const adoptionRemark = (count: number): Remark => ({
  kind: 'adopts-objects',
  level: 'note',
  text: say`this also approves the unchanged fields of ${count} objects that predate their policy; see --full`,
});

const STATED_BASE: Remark = {
  kind: 'stated-base',
  level: 'unchecked',
  text: say`risks may be missing: only the proposer vouches for an old object`,
};

/** A follow-up whose object the same review shows already: the result of the release for a step back, or another version of a test. */
function precedentAmong(before: readonly Content[], { change, body, grant }: Content): Precedent | undefined {
  if (grant === undefined || !body?.whole.new) return undefined;
  const isShown = (other: Content): boolean =>
    grant === 'revert'
      ? other.grant === undefined && other.change.binding === 'result' && !other.change.commitment.restart
      : other.grant === grant && other.change.attributes.operation === 'CREATE';
  const known = before.find((other) => isShown(other) && isSamePlace(other.change.attributes, change.attributes));
  const object = known?.body?.whole.new;
  if (!object || (grant === 'revert') !== (body.whole.old !== null)) return undefined;
  // Nobody checks the replicas and the status that an update leaves as they are.
  const checked = mapAt(without(object, ['status']), ['spec'], (spec) =>
    isObject(spec) ? without(spec, ['replicas']) : spec,
  );
  return { title: 'alternative version', body: bodyBetween(checked, body.whole.new), isAlternative: true };
}

/** What a new image, or the run of a CronJob, can reach. */
function unchangedRows({ change: { attributes }, body }: Content, precedent: Precedent | undefined): Row[] {
  const update = precedent?.body ?? body;
  if (!update?.whole.old || !update.whole.new) return [];
  if (!precedent && !editsOf(attributes, update).some(({ topic }) => topic === 'image')) return [];
  const [before = [], after = []] = [update.whole.old, update.whole.new].map((object) =>
    objectFacts(attributes.resource, object)
      .filter(({ topic, isSafeguard }) => !isSafeguard && (topic !== 'image' || precedent !== undefined))
      .map(({ topic, subject, value }) =>
        topic === 'image' ? `image ${value}` : `${subject} ${topic === 'secret' ? 'secret ' : ''}${value}`,
      )
      .concat(precedent ? commandsOf(object).map((line) => `command ${line}`) : []),
  );
  const kept = [...new Set(after)].filter((text) => before.includes(text));
  return kept.length === 0 ? [] : [sentenceRow(`unchanged: ${kept.join('; ')}`)];
}

function statesOldObjects(
  { origin, changeCount }: Pick<Proposal, 'origin' | 'changeCount'>,
  contents: readonly Content[],
  bases: readonly CheckedBase[],
): boolean {
  // The approval scope `diff` covers the changed fields alone, so only the proposer states the others.
  const isStated = ({ change: { attributes, binding } }: Content, i: number): boolean =>
    attributes.operation === 'UPDATE' &&
    attributes.subresource !== 'scale' &&
    (binding === 'diff' || bases[i]?.checkedOld === null);
  return origin === 'propose' && contents.slice(0, changeCount).some(isStated);
}
