/** The one way to a review, for the voter, the author and whoever only reads. A renderer needs nothing but its result. */
import type { ChainReader } from '../client/reader.ts';
import type { ChainError } from '../errors/chain-error.ts';
import { isLive } from '../governance/transitions.ts';
import { named, say } from '../text/sentence.ts';
import type { ConfigChange } from '../types/config-change.ts';
import type { GrantList } from '../types/grant.ts';
import type { ClusterId } from '../types/brand.ts';
import type { ReviewedChange } from './bases/checked-base.ts';
import { draftBases } from './bases/stated-base.ts';
import { reviewConfig } from './configuration/change-views.ts';
import { upgradeRemarks } from './configuration/others/review-upgrade.ts';
import { contextOf } from './context/context.ts';
import { OtherProposals } from './context/other-proposals.ts';
import { outdatedChanges } from './context/outdated.ts';
import { overtakenError } from './context/race.ts';
import { readContextAhead, readObjectsAhead } from './context/read-ahead.ts';
import type { Content } from './objects/content-review.ts';
import type { Ungoverned } from './objects/ungoverned.ts';
import { verifyContents, withContents, type ReadProposal } from './proposal/contents.ts';
import { draftHeading, headingOf } from './proposal/heading.ts';
import { loadObjects, proposedContents } from './proposal/load-objects.ts';
import { outcomeText } from './proposal/outcome.ts';
import { describeProposal } from './proposal/proposal-json.ts';
import { asksForVotes, loadProposal, type LoadedProposal } from './proposal/proposal.ts';
import type { Remark } from './remark.ts';
import type { Review } from './review.ts';
import type { Granting } from './rights/held.ts';
import { loadRights, withRights } from './rights/load.ts';
import { rightsOf } from './rights/rows.ts';
import { reachableCluster, type Sources } from './sources.ts';

/** Changes of one cluster that their author is about to propose. */
interface ChangeDraft {
  readonly cluster: ClusterId;
  readonly changes: readonly (Content & ReviewedChange)[];
  readonly followUps: readonly (Content & ReviewedChange)[];
  readonly ungoverned?: Ungoverned | undefined;
  readonly grants: GrantList;
  /** The signature of such an author can be a vote too, so the old objects are checked as they are for a voter. */
  readonly isByVoter: boolean;
  /** The terms that the chain will store. They are unknown without a key. */
  readonly granting?: Granting | undefined;
  /** The earlier releases that it ends. */
  readonly replaces?: readonly number[];
}

interface ConfigDraft {
  readonly config: readonly ConfigChange[];
}

/**
 * `subject` is a draft, the number of a proposal, or a proposal from `loadWithRights` or `readProposal`. A proposal that fails its verification
 * still gets a review, which has an `obstacle`.
 */
export async function buildReview(
  sources: Sources,
  subject: number | LoadedProposal | ReadProposal | ChangeDraft | ConfigDraft,
  { isFull = false }: { readonly isFull?: boolean | undefined } = {},
): Promise<Review> {
  const one =
    typeof subject === 'number' ? await readProposal(sources, await loadForReview(sources.reader, subject)) : subject;
  if ('config' in one) return configDraftReview(sources, one, isFull);
  if ('changes' in one) return changeDraftReview(sources, one, isFull);
  return proposalReview(sources, isRead(one) ? one : await withContents(sources, one), isFull);
}

/** `loadProposal`, while the reader fetches what the review will compare it with. */
export async function loadForReview(reader: ChainReader, id: number): Promise<LoadedProposal> {
  const [loaded] = await Promise.all([loadProposal(reader, id), readContextAhead(reader, id)]);
  return loaded;
}

/** Adds its contents, and what its approval admits. */
export async function readProposal(sources: Sources, loaded: LoadedProposal): Promise<ReadProposal> {
  const [[granting], read] = await Promise.all([
    withRights(sources.reader, [loaded]),
    withContents(sources, loaded),
    readObjectsAhead(sources.reader, loaded),
  ]);
  return { ...read, ...granting };
}

const isRead = (loaded: LoadedProposal): loaded is ReadProposal => 'contents' in loaded;

async function proposalReview(sources: Sources, read: ReadProposal, isFull: boolean): Promise<Review> {
  const { proposal, details, bases, ungoverned } = read;
  const described = describeProposal(read);
  const { id, type, state, execution, cluster, electors, missing, comments } = described;
  const { termsHash, error } = await verifyContents(sources, read);
  // The other clusters of a release cannot go ahead until an overtaken part is approved too.
  const isNeededAnyway = proposal.release !== undefined && proposal.overtaken !== undefined;
  const outdated = error || isNeededAnyway ? undefined : await outdatedChanges(sources.reader, read, bases);
  // There is no point in approving a proposal whose objects have all changed since.
  const obstacle = outdated?.isAll === true ? await overtakenError(sources.reader, proposal) : error;
  const contents = proposedContents(read, described, isFull);
  const others = new OtherProposals(sources.reader);
  const { counts, remarks, ...objects } = await loadObjects(
    sources,
    others,
    { contents, bases, isFull, ungoverned },
    read,
  );
  const configuration = type === 'change' ? [] : await reviewConfig(sources, proposal.config, proposal);
  const hasKey = contents.length === 0 || (await sources.requester()) !== undefined;
  // Its readers can approve it, so there is nothing to warn of.
  const isOfOtherTeam =
    read.contents.length > 0 && read.contents.every(({ missing }) => missing?.cause === 'other-team');
  const isGone = type === 'change' && details === undefined;
  return {
    proposal: {
      id,
      type,
      state,
      execution,
      cluster,
      electors,
      waitingFor: missing.people,
      outcome: outcomeText(described),
    },
    isFull,
    heading: headingOf(described, counts, sources.nowMs(), { isFull, hasRisks: objects.risks.length > 0 }),
    ...objects,
    comments,
    configuration,
    rights: rightsOf(read, isFull),
    ...placed(await contextOf(sources, { loaded: read, contents, bases, outdated: outdated?.changes }, others), [
      ...remarks,
      ...configuration.flatMap(({ unchecked }) => unchecked),
      ...(isGone ? [NO_DETAILS] : []),
      ...(hasKey ? [] : [NO_KEY]),
      ...(type === 'change' && isLive(proposal) ? await clusterRemarks(sources, cluster) : []),
      ...(isLive(proposal) ? await upgradeRemarks(sources, proposal.config) : []),
      ...(obstacle && hasKey && !isGone && !isOfOtherTeam && (asksForVotes(proposal) || termsHash === null)
        ? [notApprovable(obstacle)]
        : []),
    ]),
    termsHash,
    obstacle: obstacle ? { code: obstacle.code, payload: obstacle.payload, text: obstacle.message } : null,
  };
}

const DRAFT = {
  proposal: null,
  risks: [],
  foldedObjects: '',
  comments: [],
  sections: [],
  configuration: [],
  rights: [],
  termsHash: null,
  obstacle: null,
} as const;

async function changeDraftReview(sources: Sources, draft: ChangeDraft, isFull: boolean): Promise<Review> {
  const { cluster, changes, followUps, ungoverned, granting, replaces = [] } = draft;
  const requester = await sources.requester();
  const contents = [...changes, ...followUps];
  const bases = requester && draft.isByVoter ? await draftBases(sources, requester, draft, changes, followUps) : [];
  const others = new OtherProposals(sources.reader);
  const { counts, remarks, ...objects } = await loadObjects(sources, others, { contents, bases, isFull, ungoverned });
  const [admits] = await loadRights(sources.reader, granting ? [granting] : []);
  return {
    ...DRAFT,
    isFull,
    heading: draftHeading(counts, cluster),
    ...objects,
    rights: rightsOf({ admits }, isFull),
    ...placed(await contextOf(sources, { draft: granting, contents, replaces }, others), [
      ...remarks,
      ...(await clusterRemarks(sources, cluster)),
    ]),
  };
}

async function configDraftReview(sources: Sources, { config }: ConfigDraft, isFull: boolean): Promise<Review> {
  const configuration = await reviewConfig(sources, config);
  const remarks = [...configuration.flatMap(({ unchecked }) => unchecked), ...(await upgradeRemarks(sources, config))];
  return {
    ...DRAFT,
    isFull,
    heading: draftHeading(),
    configuration,
    ...placed(await contextOf(sources, { config }), remarks),
  };
}

/** Only the warnings of the context stand above the diff. The other warnings are about the diff, and follow it. */
function placed(
  context: readonly Remark[],
  others: readonly Remark[],
): Pick<Review, 'context' | 'unchecked' | 'notes'> {
  const rest = [...others, ...context.filter(({ level }) => level !== 'warning')];
  return {
    context: context.filter(({ level }) => level === 'warning'),
    unchecked: rest.filter(({ level }) => level === 'unchecked'),
    notes: rest.filter(({ level }) => level !== 'unchecked'),
  };
}

const NO_KEY: Remark = {
  kind: 'no-key',
  level: 'unchecked',
  text: say`without a member's key, the contents of the changes can be neither read nor verified`,
};

const NO_DETAILS: Remark = {
  kind: 'no-details',
  level: 'unchecked',
  text: say`no node has the content of this proposal: it has expired, or the nodes never received it`,
};

const notApprovable = ({ message }: ChainError): Remark => ({
  kind: 'not-approvable',
  level: 'warning',
  text: say`this cannot be approved: ${message}`,
});

async function clusterRemarks(sources: Sources, cluster: string): Promise<readonly Remark[]> {
  if ((await reachableCluster(sources, cluster)) !== undefined) return [];
  const text = say`you have no access to cluster ${named(cluster)}, so nothing was compared with its objects`;
  return [{ kind: 'cluster-not-read', level: 'unchecked', text }];
}
