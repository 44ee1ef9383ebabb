/** How the person who reads a message can end a brake, a break-glass or an access, or whom to ask. */
import type { ReadDocuments } from '../../../src/execution/documents.ts';
import { KEY } from '../../../src/execution/state-keys.ts';
import { shellWord } from '../../../src/errors/shell-word.ts';
import { isSamePerson, type Person } from '../../../src/governance/author.ts';
import { configurationApprovals } from '../../../src/governance/requirement.ts';
import { closingProblem } from '../../../src/modules/access/access.ts';
import { ACCESSES_KEY, accessKey } from '../../../src/modules/access/state-keys.ts';
import type { Access } from '../../../src/modules/access/types.ts';
import { actingTeams } from '../../../src/modules/committee/teams.ts';
import { mayClose } from '../../../src/modules/emergency/reach.ts';
import type { OpenBreakGlass } from '../../../src/modules/emergency/types.ts';
import type { ConfigPolicy, Team } from '../../../src/types/chain.ts';
import type { Session } from '../core/chain/session.ts';
import { evaluateOnState, listedDocuments, readDocument } from '../../../src/review/chain/state-documents.ts';
import { offer, proposersIn, signersWith, type Viewer } from '../core/chain/who-may.ts';
import { humanDuration } from '../../../src/text/durations.ts';
import { command, say, type Sentence } from '../../../src/text/sentence.ts';

export interface EndingFacts extends Viewer {
  readonly configPolicy?: ConfigPolicy | undefined;
  /** Who can close the access of each proposal. */
  readonly accessClosers?: ReadonlyMap<number, readonly Person[]>;
  readonly teams?: readonly Team[];
}

interface Holder {
  readonly org: string;
  readonly member: string;
}

export async function readEndingFacts({ reader }: Session, viewer: Viewer): Promise<EndingFacts> {
  const [configPolicy, accesses, teams] = await Promise.all([
    readDocument(reader, KEY.configPolicy),
    listedDocuments(reader, ACCESSES_KEY, accessKey),
    evaluateOnState(reader, actingTeams),
  ]);
  const accessClosers = await evaluateOnState(
    reader,
    (docs) => new Map(accesses.map((one) => [one.proposal, closersOf(docs, viewer, one)])),
  );
  return { ...viewer, configPolicy, accessClosers, teams };
}

const rolesOf = ({ orgs }: Viewer, { org, member }: Holder): readonly string[] =>
  orgs.find(({ name }) => name === org)?.members.find(({ name }) => name === member)?.roles ?? [];

/** A vote has taken the role, or removed the member. The break-glass stays open, but admits nothing. */
export const isOffCall = (viewer: Viewer, holder: Holder): boolean =>
  viewer.orgs.length > 0 && !rolesOf(viewer, holder).includes('emergency');

export const isOfAnotherOrg = ({ me }: Viewer, { org }: Holder): boolean => me !== undefined && me.org !== org;

/** Only the organisation that has opened a break-glass can close it. That of a team is not for other teams to close. */
export function closing(facts: EndingFacts, open: Holder & Pick<OpenBreakGlass, 'team'>, line: string): Sentence {
  const own = facts.orgs.filter(({ name }) => name === open.org);
  const signers = signersWith(own, 'emergency', 'member', 'operator');
  const closers = signers.filter((one) => mayClose(facts.orgs, facts.teams ?? [], one, open));
  return offer(facts, closers, line);
}

/** The only way for the other organisations: a brake does not stop break-glass, they cannot freeze the key, and its ratification has not begun. */
export function stoppingByVote(facts: EndingFacts, holder: Holder): Sentence {
  const { orgs, configPolicy } = facts;
  const { org, member } = holder;
  const closes = `Only ${org} can close it`;
  const needed = configPolicy && configurationApprovals(configPolicy.rule, orgs.length);
  if (needed === orgs.length)
    return say`${closes}, and a vote to take ${member} off call would also need the approval of ${org}. Ask ${org} to close it, or ask a cluster-admin to revoke the Kubernetes rights of ${member}`;
  const delay = configPolicy?.delayMs ? `, which takes effect after ${humanDuration(configPolicy.delayMs)}` : '';
  // A member needs at least one role.
  const [effect, flag] =
    rolesOf(facts, holder).length > 1 ? [`take ${member} off call`, '--off-call'] : [`remove ${member}`, '--delete'];
  const line = `kubectl chain propose member ${flag} ${shellWord(`${org}/${member}`)}`;
  return say`${closes}. To stop it, ${needed ?? 'the other'} organisations can ${effect} by a vote${delay}: ${offer(facts, proposersIn(orgs), line)}`;
}

export function closingAccess(facts: EndingFacts, proposal: number): Sentence {
  const line = `kubectl chain withdraw ${proposal}`;
  const closers = facts.accessClosers?.get(proposal);
  return closers === undefined ? command(line) : offer(facts, closers, line);
}

/** Its holder comes first. */
function closersOf(docs: ReadDocuments, { orgs }: Viewer, access: Access): readonly Person[] {
  const others = signersWith(orgs, 'member', 'operator').filter((one) => !isSamePerson(one, access.grant));
  return [access.grant, ...others.filter((one) => closingProblem(docs, access, one) === undefined)];
}
