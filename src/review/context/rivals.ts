/** Other live proposals for the same things, and what follows from that under their approval scopes. */
import { at } from '../../change/json.ts';
import { objectNames } from '../../client/sentences/objects.ts';
import { boundDigest } from '../../codec/change-digest.ts';
import { counted, someOf } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { contentsOf } from '../../governance/contents.ts';
import { keepsContent, keepsReplicas } from '../../modules/admission/results/leads-to.ts';
import { objectHash } from '../../modules/proposals/review-hashes.ts';
import { changeUseKey, targetsKey } from '../../modules/proposals/state-keys.ts';
import { pathsHash } from '../../modules/proposals/targets.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import { joined, named, say, words, type Text } from '../../text/sentence.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { Json } from '../../types/json.ts';
import type { BoundChange } from '../bases/checked-base.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { documentsBy } from '../chain/state-documents.ts';
import type { Remark } from '../remark.ts';
import { comparableConfig, isWrite, LIKENESS, likenessOf } from './likeness.ts';
import { proposalBy, type OtherProposals } from './other-proposals.ts';
import type { Focus } from './subject.ts';

const { sha256 } = nativeBackend;
const SHOWN_MAX = 5;
/** Each costs a request for its list of changes. Further ones are named on the word of their targets in the state. */
const READ_MAX = 24;

interface Rival {
  readonly proposal: Proposal;
  /** For example "also changes deployment shop/web". */
  readonly act: Text;
  /** If it takes effect first, an approval of ours no longer counts for some change. */
  readonly endsOurs: boolean;
  readonly endsTheirs: boolean;
  /** The two cannot get in each other's way. */
  readonly isHarmless?: boolean;
}

export async function rivalsOf(others: OtherProposals, focus: Focus): Promise<Remark[]> {
  const isRelated = ({ id, release }: Proposal): boolean =>
    [...focus.own, ...focus.replaces].includes(id) || focus.own.some((own) => release?.replaces.includes(own));
  const live = (await others.live())
    .filter((one) => one.cluster === focus.cluster && !isRelated(one))
    // An approved one can be applied at any moment.
    .toSorted((a, b) => Number(a.state === 'OPEN') - Number(b.state === 'OPEN') || b.id - a.id);
  const { rivals, unread } =
    focus.cluster === ''
      ? { rivals: live.flatMap((one) => configRival(focus.config, one) ?? []), unread: [] }
      : await objectRivals(others, focus, live);
  const rest = [...rivals.slice(SHOWN_MAX).map(({ proposal }) => proposal), ...unread].map(
    ({ id }) => `proposal/${id}`,
  );
  const more = say`${counted(rest.length, 'more proposal')} may touch the same things: ${someOf(rest)}`;
  return [
    ...rivals.slice(0, SHOWN_MAX).map(remarkOn),
    ...(rest.length === 0 ? [] : [{ kind: 'more-rivals', level: 'warning', text: more } as const]),
  ];
}

function remarkOn({ proposal, act, endsOurs, endsTheirs, isHarmless }: Rival): Remark {
  const [kind, consequence] = endsOurs
    ? endsTheirs
      ? ['rival-excludes', 'only the first to be applied will pass']
      : ['rival-outdates-this', 'if it is applied first, this one must be proposed again']
    : endsTheirs
      ? ['rival-outdated-by-this', 'if this one is applied first, that one must be proposed again']
      : ['rival-proposal', ''];
  const who = say`${proposalBy(proposal)}${words(proposal.state === 'OPEN' ? '' : ', which is approved,')}`;
  const text = joined([say`${who} ${act}`, words(consequence)], '; ');
  return { kind, level: isHarmless === true ? 'note' : 'warning', proposal: proposal.id, text };
}

/** Such a change names the version that it replaces, and fails once another vote has replaced that. */
const needsItsVersion = (change: ConfigChange): boolean =>
  'replaces' in change || change.type === 'votes-required-put' || change.type === 'engine-set';

/** Two proposals that govern different namespaces may both bring the same policy `cluster-wide`, and `putPolicy` lets both pass. */
const isSharedPolicy = (change: ConfigChange, likeness: number): boolean =>
  likeness === LIKENESS.same &&
  change.type === 'policy-put' &&
  at(change.spec as Json, 'require', 'committee') === true;

function configRival(own: readonly ConfigChange[], proposal: Proposal): Rival | undefined {
  const pairs = own.flatMap((ours) => {
    const one = comparableConfig(ours);
    return proposal.config
      .map((theirs) => ({ ours, theirs, name: one.name, likeness: likenessOf(one, comparableConfig(theirs)) }))
      .filter(({ likeness }) => likeness !== LIKENESS.unrelated && !isSharedPolicy(ours, likeness));
  });
  if (pairs.length === 0) return undefined;
  return {
    proposal,
    act: say`also changes ${named(someOf([...new Set(pairs.map(({ name }) => name))]))}`,
    endsOurs: pairs.some(({ ours }) => needsItsVersion(ours)),
    endsTheirs: pairs.some(({ theirs }) => needsItsVersion(theirs)),
    isHarmless: pairs.every(({ likeness }) => likeness === LIKENESS.sameThing),
  };
}

async function objectRivals(others: OtherProposals, focus: Focus, live: readonly Proposal[]) {
  const ours = focus.changes.map(({ change }) => change).filter(({ attributes }) => isWrite(attributes));
  const suspects = ours.length === 0 ? [] : await suspectsAmong(others, live, ours, focus);
  const read = await mapConcurrently(suspects.slice(0, READ_MAX), READ_AT_ONCE_MAX, async (proposal) => {
    const theirs = await waitingChanges(others, proposal);
    return { proposal, isRead: theirs !== undefined, rival: theirs && objectRival(focus, ours, proposal, theirs) };
  });
  return {
    rivals: read.flatMap(({ rival }) => rival ?? []),
    unread: [...read.flatMap(({ proposal, isRead }) => (isRead ? [] : proposal)), ...suspects.slice(READ_MAX)],
  };
}

/** The state lists the objects of each proposal by their hashes, so three requests search 300 proposals. */
async function suspectsAmong(
  { reader }: OtherProposals,
  live: readonly Proposal[],
  ours: readonly BoundChange[],
  focus: Focus,
): Promise<readonly Proposal[]> {
  const targets = await documentsBy(reader, live, ({ id }) => targetsKey(id));
  const hashesOf = (places: readonly ObjectPlace[]) => new Set(places.map((place) => objectHash(sha256, place)));
  const objects = hashesOf(ours.map(({ attributes }) => attributes));
  const containers = hashesOf(ours.flatMap(({ attributes }) => containersOf(attributes)));
  const emptied = ours.flatMap(({ attributes }) => emptiedBy(attributes));
  const touches = (proposal: Proposal): boolean =>
    targets
      .get(proposal)
      ?.some(
        ({ object, namespace }) =>
          objects.has(object) || containers.has(object) || emptied.some((one) => one.namespace === namespace),
      ) ?? true;
  const { sure = [], rest = [] } = Object.groupBy(live, (one) =>
    sharesHelmRelease(focus, one) || touches(one) ? 'sure' : 'rest',
  );
  // A hash does not show the kind of its object, so the deletion of a CRD must be compared with every list.
  return emptied.some(({ namespace }) => namespace === undefined) ? [...sure, ...rest] : sure;
}

/** The Namespace and the CRD whose deletion takes this object with it. For the API server, a Namespace is in itself. */
export function containersOf({ cluster, group, resource, namespace }: ObjectPlace): readonly ObjectPlace[] {
  const definition = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions', namespace: '' };
  return [
    ...(namespace === '' ? [] : [{ cluster, group: '', resource: 'namespaces', namespace, name: namespace }]),
    ...(group.includes('.') ? [{ cluster, ...definition, name: `${resource}.${group}` }] : []),
  ];
}

const emptiedBy = (attributes: ChangeAttributes): ReturnType<typeof contentsOf> =>
  attributes.operation === 'DELETE' ? contentsOf(attributes) : [];

/** Whether the first change deletes the object of the second without naming it. */
export const empties = (first: ChangeAttributes, second: ObjectPlace): boolean =>
  emptiedBy(first).some(
    ({ namespace = second.namespace, group = second.group, resource }) =>
      namespace === second.namespace &&
      group === second.group &&
      (resource?.name ?? second.resource) === second.resource,
  );

const sharesHelmRelease = ({ helm }: Focus, { grants }: Proposal): boolean =>
  helm !== undefined && grants?.helm?.namespace === helm.namespace && grants.helm.name === helm.name;

async function waitingChanges(others: OtherProposals, proposal: Proposal): Promise<readonly BoundChange[] | undefined> {
  const { id, state, overtaken = [] } = proposal;
  const changes = await others.changesOf(proposal);
  const indexes = state === 'OPEN' ? [] : [...(changes?.keys() ?? [])];
  const uses = await documentsBy(others.reader, indexes, (index) => changeUseKey(id, index));
  return changes?.filter(({ attributes }, i) => isWrite(attributes) && !uses.has(i) && !overtaken.includes(i));
}

function objectRival(
  focus: Focus,
  own: readonly BoundChange[],
  proposal: Proposal,
  waiting: readonly BoundChange[],
): Rival | undefined {
  // The chain gives each change to one proposal, so the very same change is no rival.
  const digestOf = ({ digest, binding }: BoundChange): string => boundDigest(digest, binding);
  const shared = new Set(own.map(digestOf)).intersection(new Set(waiting.map(digestOf)));
  const [mine = [], other = []] = [own, waiting].map((all) => all.filter((one) => !shared.has(digestOf(one))));
  const byObject = Map.groupBy(other, ({ attributes }) => auditKey.object(attributes));
  const deletions = other.filter(({ attributes }) => emptiedBy(attributes).length > 0);
  const pairs = mine.flatMap((ours) =>
    [
      ...(byObject.get(auditKey.object(ours.attributes)) ?? []),
      ...deletions.filter(({ attributes }) => empties(attributes, ours.attributes)),
      ...(emptiedBy(ours.attributes).length === 0
        ? []
        : other.filter((one) => empties(ours.attributes, one.attributes))),
    ].map((theirs) => ({ ours, theirs })),
  );
  const release = sharesHelmRelease(focus, proposal) && waiting.length > 0 ? focus.helm : undefined;
  if (pairs.length === 0 && release === undefined) return undefined;
  const places = [...new Set(pairs.map(({ theirs }) => theirs.attributes))];
  const further = places.length > 3 ? ` and ${places.length - 3} more` : '';
  const objects = say`${named(objectNames(places.slice(0, 3)))}${words(further)}`;
  const verb = places.every(({ operation }) => operation === 'DELETE') ? 'deletes' : 'also changes';
  return {
    proposal,
    act: release
      ? say`also changes the Helm release ${named(`${release.namespace}/${release.name}`)}`
      : say`${words(verb)} ${objects}`,
    endsOurs: pairs.some(({ ours, theirs }) => outdates(theirs, ours)),
    endsTheirs: pairs.some(({ ours, theirs }) => outdates(ours, theirs)),
  };
}

/** True only if an approval of the second change certainly stops counting once the first is stored. See `overtaking.ts` and `isRescaled`. */
function outdates(first: BoundChange, second: BoundChange): boolean {
  const [one, other] = [first.attributes, second.attributes];
  const creates = other.operation === 'CREATE' && other.subresource === '';
  if (auditKey.object(one) !== auditKey.object(other)) return empties(one, other) && !creates;
  // Helm deletes and creates a hook in each run, whatever was there before.
  if (first.commitment.passing === true || second.commitment.passing === true) return false;
  const isWhole = one.subresource === '';
  if (creates) return isWhole && one.operation === 'CREATE';
  if (one.operation === 'DELETE') return true;
  const scales = one.subresource === 'scale' || !keepsReplicas(first);
  if (second.binding === 'result') return (isWhole && !keepsContent(first)) || (scales && !keepsReplicas(second));
  if (second.binding === 'strict' && other.subresource === '') return isWhole || scales;
  return other.operation === 'UPDATE' && pathsHash(sha256, one) === pathsHash(sha256, other);
}
