import { votingUrl } from '../../client/sentences/voting-page.ts';
import { timeOf } from '../../client/time-text.ts';
import { boundDigest } from '../../codec/change-digest.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { awaitsClaim, approverExclusionOf, exclusionOf, isSamePerson, signedAuthors } from '../../governance/author.ts';
import { passkeyCap } from '../../governance/members/passkeys.ts';
import { awaitedPeople, passkeysLeft, progressOf } from '../../governance/progress/progress.ts';
import { progressText } from '../../governance/progress/text.ts';
import { strictest } from '../../governance/requirement.ts';
import { countRequirement } from '../../governance/tally.ts';
import { idOf } from '../../governance/teams/roster.ts';
import { unusedCount } from '../../governance/transitions.ts';
import { changesOf, digestsOf } from '../../modules/proposals/details.ts';
import type { Proposal, ProposalSource, Requirement, Stop, Vote } from '../../modules/proposals/types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { FollowUpGrant } from '../../types/grant.ts';
import type { Progress } from '../../types/progress.ts';
import { describeComments, type CommentJson } from './comments.ts';
import type { LoadedProposal } from './proposal.ts';
import type { Subject } from '../records/transaction-views.ts';
import type { GrantLine } from '../rights/lines.ts';
import type { RightRows } from '../rights/rows.ts';
import { describeRejection, type RejectionJson } from '../context/rejections.ts';
import { lacksReason } from '../../governance/reasons/required.ts';

/** A proposal in JSON for scripts; fields may be added, never removed. */
export interface ProposalJson {
  readonly id: number;
  readonly instance: number;
  readonly type: Proposal['kind'];
  readonly origin: Proposal['origin'];
  readonly state: Proposal['state'];
  readonly endCode: string;
  readonly cluster: string;
  readonly opened: string;
  readonly record: number;
  /** Kubernetes user of the refused request, or `org/member` of the proposer. */
  readonly author: string;
  readonly authorOrg: string;
  /** `unsigned`: only the cluster says that this user asked. `void`: the key that signed no longer counts. */
  readonly authorSignature: 'signed' | 'unsigned' | 'void';
  /** Members who signed as authors, with a key that still counts. */
  readonly claimedBy: readonly string[];
  readonly reason: string;
  /** Only the proposer says that the changes come from there. */
  readonly source?: ProposalSource;
  readonly binding: string;
  /** The first change as text, and the number of changes. */
  readonly title: string;
  readonly changeCount: number;
  /** The progress of the changes as text. */
  readonly execution: string;
  readonly executionCounts: ExecutionCounts;
  /** Empty if the body of the proposal is unavailable. */
  readonly changes: readonly ChangeJson[];
  /** Requests that Helm may send after the changes: tests, and steps of a rollback. */
  readonly followUps?: readonly FollowUpJson[];
  readonly config: readonly ConfigChange[];
  /** All proposals of the same release, which are approved together; empty for a proposal for one cluster. */
  readonly release: readonly number[];
  /** The release is a task. Absent in lists. */
  readonly task?: true;
  /** Proposals of earlier releases that end when this one is approved. */
  readonly replaces: readonly number[];
  /** Names of the policies that the proposal must satisfy, separated by commas. */
  readonly policy: string;
  readonly requirements: readonly RequirementJson[];
  /** Who has approved and who is awaited, as text for people. */
  readonly progress: string;
  readonly electors: readonly string[];
  readonly votes: readonly {
    readonly org: string;
    readonly member: string;
    readonly choice: string;
    readonly reason: string;
    readonly time: string;
    readonly record: number;
    readonly sequence: number;
    /** True if its key was frozen afterwards, or lost its vote: then it does not count. */
    readonly frozen: boolean;
    /** It was signed on a voting page, by a passkey. */
    readonly passkey?: true;
  }[];
  /** Absent if no passkey may vote on it. */
  readonly passkeys?: {
    /** How many approvals may come from passkeys, and how many more. */
    readonly cap: number;
    readonly left: number;
    /** While the vote is open: its address on the page of each organisation that has one. */
    readonly pages: readonly { readonly org: string; readonly url: string }[];
  };
  /** Rejections and abstentions after the first use, with excerpts of their reasons. They replace those of `votes`. */
  readonly laterVotes?: ProposalJson['votes'];
  /** If its approval was ended after the first use. */
  readonly stop?: Omit<Stop, 'atMs'> & { readonly time: string };
  /** Oldest first. */
  readonly comments: readonly CommentJson[];
  /** All that its approval admits. Absent until an old chain is upgraded; empty if the body is unavailable. */
  readonly grants?: readonly GrantLine[];
  /** The same as the three rows of a review. */
  readonly rights?: RightRows;
  /** The planned brakes that do not stop it. */
  readonly passesBrakes?: readonly number[];
  /** As in its review, while it may still be applied. */
  readonly brakeWarnings?: readonly string[];
  readonly notBefore?: string;
  readonly notAfter?: string;
  /** The only Kubernetes user who may apply it. */
  readonly applier?: string;
  /** For a connection or a token: the only user whom the approval serves. */
  readonly caller?: string;
  /** Rejected proposals for the same changes or objects; absent if there is none. */
  readonly rejections?: readonly RejectionJson[];
  /** If voters rejected it: until then, only a member can propose its changes again. */
  readonly rejectedUntil?: string;
  readonly missing: {
    /** Missing approvals for the policy that needs the most. */
    readonly approvals: number;
    readonly requiredOrgs: readonly string[];
    /** Organisations that may vote and have not. */
    readonly notVoted: readonly string[];
    /** Members whose approval would advance the open vote, as `org/member`. */
    readonly people: readonly string[];
    /** True until somebody claims authorship; before that, the proposal cannot be approved. */
    readonly claim: boolean;
    /** The claim must give the reason that a policy requires. */
    readonly reason?: true;
    /** True while too few organisations have the content. */
    readonly body: boolean;
  };
  readonly bodyHeldBy: readonly string[];
  readonly deadlineVoting: string | null;
  readonly deadlineExecution: string | null;
  /** How long an approval is valid; for a configuration, how long it waits. */
  readonly executionMs: number;
  /** Approved digest of the first change; empty for a configuration, and if the body is unavailable. */
  readonly digest: string;
  /** Hash of the proposal's body; empty for a configuration. */
  readonly details: string;
  readonly termsHash: string;
  /** For a proposal that has left the state after its end: height and time of its last state. */
  readonly lastInState: { readonly height: number; readonly time: string } | null;
}

/** One change of a proposal, with the same fields as its record. */
export interface ChangeJson extends Omit<Subject, 'cluster' | 'org' | 'digests' | 'reason' | 'owners'> {
  readonly user: string;
  readonly binding: string;
  readonly state: string;
  /** Another change of its object was stored first. */
  readonly overtaken?: true;
  readonly decision: number | null;
  readonly persistedBy: readonly string[];
}

export interface FollowUpJson extends Pick<
  ChangeJson,
  'operation' | 'group' | 'version' | 'resource' | 'subresource' | 'namespace' | 'name'
> {
  readonly grant: FollowUpGrant;
}

interface RequirementJson extends Requirement {
  /** Whom `excludeAuthor` really excludes: with one organisation, it may be nobody. */
  readonly excluded: Requirement['excludeAuthor'];
  /** Required organisations that have not consented. */
  readonly missingOrgs: readonly string[];
  readonly approvedBy: readonly string[];
  readonly met: boolean;
  readonly progress: Progress;
}

const timeOrNull = (ms: number | null): string | null => (ms === null ? null : timeOf(ms));

export function authorOf({ requester }: Pick<Proposal, 'requester'>): string {
  return requester.user !== '' ? requester.user : `${requester.org ?? ''}/${requester.member ?? ''}`;
}

function signatureOf({ origin, requester, claims }: Proposal): ProposalJson['authorSignature'] {
  const own = claims.find((claim) => isSamePerson(requester, claim));
  if (own === undefined) return origin === 'propose' ? 'signed' : 'unsigned';
  return own.frozen === true ? 'void' : 'signed';
}

export function describeProposal(loaded: LoadedProposal): ProposalJson {
  const { proposal, orgs, details, lastInState } = loaded;
  const { requester, requirements } = proposal;
  const counts = requirements.map((requirement) => ({
    requirement,
    count: countRequirement(proposal, requirement, (org) => orgs.get(org)?.votesRequired ?? 1),
    progress: progressOf(proposal, requirement, (org) => orgs.get(org)),
  }));
  const ofPolicies = counts.map(({ progress }) => progress);
  const undecided = new Set<string>(counts.flatMap(({ count }) => count.undecided));
  return {
    id: proposal.id,
    instance: proposal.instance,
    type: proposal.kind,
    origin: proposal.origin,
    state: proposal.state,
    endCode: proposal.endCode,
    cluster: proposal.cluster,
    opened: timeOf(proposal.openedMs),
    record: proposal.openedLeaf,
    author: authorOf(proposal),
    authorOrg: requester.org ?? '',
    authorSignature: signatureOf(proposal),
    claimedBy: signedAuthors(proposal).map(idOf),
    reason: proposal.reason,
    ...(proposal.source && { source: proposal.source }),
    binding: strictest(details?.changes.map(({ binding }) => binding) ?? requirements.map(({ binding }) => binding)),
    title: proposal.title,
    changeCount: proposal.changeCount,
    execution: executionOf(proposal),
    executionCounts: executionCountsOf(proposal),
    changes: changesJson(loaded),
    ...(details?.followUps && { followUps: details.followUps.map(followUpJson) }),
    config: proposal.config,
    release: proposal.release?.proposals ?? [],
    ...(loaded.isTask === true && { task: true }),
    replaces: proposal.release?.replaces ?? [],
    policy: requirements.map(({ policy }) => policy).join(','),
    requirements: counts.map(({ requirement, count, progress }) => ({
      ...requirement,
      excluded: (requirement.approvers ? approverExclusionOf : exclusionOf)(proposal, requirement),
      missingOrgs: count.missingOrgs,
      approvedBy: count.approvedBy,
      met: count.met,
      progress,
    })),
    progress: progressText(proposal, ofPolicies),
    electors: proposal.electors,
    votes: proposal.votes.map(voteJson),
    ...passkeysJson(loaded),
    ...(proposal.laterVotes && { laterVotes: proposal.laterVotes.map(voteJson) }),
    ...(proposal.stop && { stop: stopJson(proposal.stop) }),
    comments: describeComments(proposal, loaded.commentTexts),
    ...grantsJson(loaded),
    ...(proposal.caller !== undefined && { caller: proposal.caller }),
    ...(proposal.rejections && {
      rejections: proposal.rejections.map((id) =>
        describeRejection(loaded.rejections?.find((one) => one.proposal.id === id)?.proposal ?? { id, votes: [] }),
      ),
    }),
    ...(proposal.rejectedUntilMs !== undefined && { rejectedUntil: timeOf(proposal.rejectedUntilMs) }),
    missing: {
      approvals: Math.max(
        0,
        ...counts.map(({ requirement, count, progress }) =>
          requirement.approvers === undefined ? requirement.approvals - count.approvedBy.length : progress.missing,
        ),
      ),
      requiredOrgs: [...new Set(counts.flatMap(({ count }) => count.missingOrgs))],
      notVoted: [...undecided].sort(),
      people: proposal.state === 'OPEN' ? awaitedPeople(ofPolicies).map(idOf) : [],
      claim: proposal.state === 'OPEN' && awaitsClaim(proposal),
      ...(proposal.state === 'OPEN' && lacksReason(proposal) && { reason: true }),
      body: proposal.state === 'OPEN' && proposal.kind === 'change' && proposal.deadlineVotingMs === null,
    },
    bodyHeldBy: proposal.bodyHeldBy,
    deadlineVoting: timeOrNull(proposal.deadlineVotingMs),
    deadlineExecution: timeOrNull(proposal.deadlineExecutionMs),
    executionMs: proposal.executionMs,
    digest: details === undefined ? '' : (digestsOf(details, nativeBackend.sha256)[0] ?? ''),
    details: proposal.details,
    termsHash: proposal.termsHash,
    lastInState: lastInState === null ? null : { height: lastInState.height, time: timeOf(lastInState.timeMs) },
  };
}

function voteJson(vote: Vote): ProposalJson['votes'][number] {
  const { org, member, choice, reason, atMs, leaf, sequence, frozen = false, passkey } = vote;
  return {
    org,
    member,
    choice,
    reason,
    time: timeOf(atMs),
    record: leaf,
    sequence,
    frozen,
    ...(passkey && { passkey }),
  };
}

function passkeysJson({ proposal, orgs }: LoadedProposal): Pick<ProposalJson, 'passkeys'> {
  const cap = passkeyCap(proposal);
  if (cap === 0) return {};
  const pages = proposal.electors.flatMap((org) => {
    const url = votingUrl(proposal, orgs.get(org));
    return url === undefined ? [] : [{ org, url }];
  });
  return { passkeys: { cap, left: passkeysLeft(proposal), pages } };
}

const stopJson = ({ atMs, ...why }: Stop): NonNullable<ProposalJson['stop']> => ({ ...why, time: timeOf(atMs) });

function grantsJson({
  proposal,
  details,
  admits,
}: LoadedProposal): Pick<
  ProposalJson,
  'grants' | 'rights' | 'notBefore' | 'notAfter' | 'applier' | 'passesBrakes' | 'brakeWarnings'
> {
  const { grants } = proposal;
  const { rows: _rows, ...admitted } = admits ?? {};
  if (grants === undefined) return admitted;
  const { notBeforeMs, notAfterMs, applier, passesBrakes } = grants;
  return {
    ...(details === undefined ? { grants: [] } : admitted),
    ...(notBeforeMs !== undefined && { notBefore: timeOf(notBeforeMs) }),
    ...(notAfterMs !== undefined && { notAfter: timeOf(notAfterMs) }),
    ...(applier !== undefined && { applier }),
    ...(passesBrakes && { passesBrakes }),
  };
}

function followUpJson(followUp: FollowUpJson): FollowUpJson {
  const { grant, operation, group, version, resource, subresource, namespace, name } = followUp;
  return { grant, operation, group, version, resource, subresource, namespace, name };
}

function changesJson({ proposal, details, uses, secondSteps }: LoadedProposal): readonly ChangeJson[] {
  if (details === undefined) return [];
  return changesOf(details, nativeBackend.sha256).map((change, index) => {
    const { operation, group, version, resource, subresource, namespace, name, uid, user, paths } = change.attributes;
    const use = uses[index];
    return {
      operation,
      group,
      version,
      resource,
      subresource,
      namespace,
      name,
      uid,
      user,
      paths,
      binding: change.binding,
      digest: boundDigest(change.digest, change.binding),
      bodyHash: change.bodyHash,
      state: use?.state ?? (secondSteps?.includes(index) ? 'READY' : proposal.unused),
      ...(use === undefined && proposal.overtaken?.includes(index) && { overtaken: true as const }),
      decision: use?.decision ?? null,
      persistedBy: use?.persistedBy ?? [],
    };
  });
}

type Counted = Pick<Proposal, 'changeCount' | 'unused' | 'reserved' | 'executed' | 'uncertain'>;
/** How many changes are in each state. A state without any is absent. */
type ExecutionCounts = Partial<Record<Proposal['unused'] | 'RESERVED' | 'EXECUTED' | 'UNCERTAIN', number>>;

function executionCountsOf(proposal: Counted): ExecutionCounts {
  const counts = [
    [proposal.unused, unusedCount(proposal)],
    ['RESERVED', proposal.reserved.length],
    ['EXECUTED', proposal.executed],
    ['UNCERTAIN', proposal.uncertain],
  ] as const;
  return Object.fromEntries(counts.filter(([, count]) => count > 0));
}

/** The common state of all changes, or else how many are in each. `wait` follows READY. */
export const executionText = (counts: ExecutionCounts, wait = ''): string =>
  Object.entries(counts)
    .map(([state, count], _i, all) => `${state}${state === 'READY' ? wait : ''}${all.length > 1 ? ` ${count}` : ''}`)
    .join(', ');

export const executionOf = (proposal: Counted): string => executionText(executionCountsOf(proposal));
