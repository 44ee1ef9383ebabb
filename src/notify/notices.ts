import { chat } from '../text/markdown.ts';
import { command, plainText, say, words, type Sentence } from '../text/sentence.ts';
import { isOpenFinding } from '../change/index.ts';
import { findingCommand, foundSentence, isRatifiable } from '../client/sentences/findings.ts';
import { personText, type Naming } from '../client/sentences/naming.ts';
import { KEY } from '../execution/state-keys.ts';
import { STOP_ENDS, STOP_LEAVES, stopText } from '../governance/progress/stop.ts';
import { OTHER_ROLLBACKS_KEY } from '../modules/admission/other-company.ts';
import { openFindingsKey } from '../modules/findings/state-keys.ts';
import type { Finding } from '../modules/findings/types.ts';
import { decodeDetails } from '../modules/proposals/details.ts';
import { COMMENTS_KEY, LIVE_PROPOSALS_KEY, STOPS_KEY } from '../modules/proposals/state-keys.ts';
import { wasCut } from '../modules/proposals/comment.ts';
import type { CommentExcerpt, Proposal } from '../modules/proposals/types.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { OrgId, StateKey } from '../types/brand.ts';
import { namespacesOfFinding } from './concerned.ts';
import { namingIn, type LocalDetails, type Message, type Notice, type NoticeReader } from './notice.ts';
import { aboutBallot } from './passkeys.ts';
import { audienceOf, proposalNotice, proposalText } from './proposal-notices.ts';
import { changesText } from './summary.ts';

/** Proposals, comments, stops, rollbacks by another company, or the findings of a cluster. The key of an entry is `<name>/<id>`; ids rise from 1. */
interface List {
  readonly name: string;
  readonly last: number;
  readonly open: readonly number[];
}

export function listsOf(reader: NoticeReader): readonly List[] {
  const last = stateDocument(reader, KEY.meta)?.proposals ?? 0;
  const open = stateDocument(reader, LIVE_PROPOSALS_KEY) ?? [];
  const clusters = stateDocument(reader, KEY.clusters) ?? [];
  return [
    { name: 'proposal', last, open },
    { name: 'comment', last: stateDocument(reader, COMMENTS_KEY)?.last ?? 0, open: [] },
    { name: 'stop', last: stateDocument(reader, STOPS_KEY)?.last ?? 0, open: [] },
    { name: 'rollback', last: stateDocument(reader, OTHER_ROLLBACKS_KEY)?.last ?? 0, open: [] },
    ...clusters.map((cluster) => ({
      name: `finding/${cluster}`,
      ...(stateDocument(reader, openFindingsKey(cluster)) ?? { last: 0, open: [] }),
    })),
  ];
}

/** Undefined if the entry has left the state. */
export function noticeOf(
  reader: NoticeReader,
  key: string,
  org: OrgId,
  nowMs: number,
  detailsOf?: LocalDetails,
): Notice | undefined {
  const [kind, number, ofProposal] = key.split('/');
  if (kind === 'proposal') {
    const proposal = reader.proposal(Number(number));
    return proposal && proposalNotice(reader, proposal, org, nowMs, detailsOf);
  }
  const n = namingIn(reader);
  const changesOf = (proposal: Proposal): Sentence => {
    const details = detailsOf?.(proposal);
    return changesText(proposal, details ? decodeDetails(details).changes : [], n, reader);
  };
  if (kind === 'passkey') {
    const proposal = reader.proposal(Number(ofProposal));
    if (proposal === undefined) return undefined;
    const subject = (): Sentence => say`${proposalText(proposal, n)}, which would ${changesOf(proposal)}`;
    const message = aboutBallot(reader, key, proposal, org, subject);
    return message && { eventType: 'signed', isLast: true, message, ...audienceOf(reader, proposal, detailsOf) };
  }
  if (kind === 'comment') {
    const comment = stateDocument(reader, key as StateKey<CommentExcerpt>);
    if (comment === undefined) return undefined;
    const proposal = reader.proposal(comment.proposal);
    const message = (): Message =>
      aboutComment(comment, proposal && say`${proposalText(proposal, n)}, which would ${changesOf(proposal)}`, n);
    return { eventType: 'added', isLast: true, message, ...audienceOf(reader, proposal, detailsOf) };
  }
  // A stop has its own list, because it may come after the last notice about its proposal.
  if (kind === 'stop') {
    const { last = 0, proposals = [] } = stateDocument(reader, STOPS_KEY) ?? {};
    const proposal = reader.proposal(proposals[last - Number(number)] ?? 0);
    if (proposal?.stop === undefined) return undefined;
    const { id, cluster, stop } = proposal;
    const by = (name: string): string => chat(n.namesOrgs ? name : name.slice(name.indexOf('/') + 1));
    const run = `kubectl chain show proposal/${id}`;
    const message = (): Message => ({
      text: say`${proposalText(proposal, n)} ${words(stopText(stop, by))}: ${changesOf(proposal)}. Ended: ${words(STOP_ENDS)}. Remains: ${words(STOP_LEAVES)}. Run: ${command(run)}`,
      data: { proposal: id, cluster, by: stop.by ?? '', code: stop.code, command: run },
    });
    return { eventType: 'added', isLast: true, message, ...audienceOf(reader, proposal, detailsOf) };
  }
  const finding = kind === 'finding' ? stateDocument(reader, key as StateKey<Finding>) : undefined;
  if (finding === undefined) return undefined;
  const isOpen = isOpenFinding(finding);
  return {
    eventType: isOpen ? 'open' : 'closed',
    isLast: !isOpen,
    message: () => aboutFinding(finding, n),
    namespaces: () => namespacesOfFinding(finding),
  };
}

/** The member's words cannot close their quotes, so they cannot pass for ours. */
/** The chain cuts a comment between any two code points, so the last character may lack its vowel sign, or half of its emoji. */
function wholeCharacters(excerpt: string): string {
  if (!wasCut(excerpt)) return excerpt;
  const kept = excerpt.slice(0, -'...'.length);
  return `${kept.slice(0, new Intl.Segmenter().segment(kept).containing(kept.length - 1)?.index)}...`;
}

function aboutComment(comment: CommentExcerpt, subject: Sentence | undefined, n: Naming): Message {
  const { proposal, org, member, excerpt } = comment;
  const run = `kubectl chain show proposal/${proposal}`;
  return {
    text: say`${personText(comment, n)} commented on ${subject ?? say`proposal/${proposal}`}: "${wholeCharacters(excerpt).trim()}". Run: ${command(run)}`,
    data: { proposal, author: `${org}/${member}`, excerpt, command: run },
  };
}

function aboutFinding(finding: Finding, n: Naming): Message {
  const { id, cluster, kind, subject, state } = finding;
  const step = isOpenFinding(finding) ? findingCommand(finding, n) : command('kubectl chain audit --findings');
  const verb = isRatifiable(finding) ? say`To review the change and propose keeping it, run` : say`Run`;
  return {
    text: say`${foundSentence(finding, n)}. ${verb}: ${step}`,
    data: { id, cluster, type: kind, subject, state, command: plainText(step) },
  };
}
