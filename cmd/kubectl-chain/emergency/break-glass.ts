import { anyOf, counted } from '../../../src/codec/english.ts';
import { ChainError, isChainError } from '../../../src/errors/chain-error.ts';
import { organisations as organisationsIn } from '../../../src/execution/active-config.ts';
import type { ReadDocuments } from '../../../src/execution/documents.ts';
import type { Person } from '../../../src/governance/author.ts';
import { actingTeams } from '../../../src/modules/committee/teams.ts';
import { breakGlassesOf, holderName, holderOf, openIn, teamField } from '../../../src/modules/emergency/holders.ts';
import { refusal } from '../../../src/modules/emergency/opening.ts';
import { isOutsider, mayClose } from '../../../src/modules/emergency/reach.ts';
import { endedBreakGlassKey } from '../../../src/modules/emergency/state-keys.ts';
import type { EndedBreakGlass, OpenBreakGlass } from '../../../src/modules/emergency/types.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { freshNonce, identityOf, signAndSubmit, type Identity } from '../core/chain/identity.ts';
import { organisations } from '../../../src/review/chain/state-documents.ts';
import { clusterNameOf, withSession, type Session } from '../core/chain/session.ts';
import { evaluateOnState } from '../../../src/review/chain/state-documents.ts';
import { submitAndPrint } from '../core/chain/submit-and-print.ts';
import { scopeText } from '../../../src/review/cluster/scope.ts';
import { humanDuration } from '../../../src/text/durations.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { confirm } from '../core/terminal/confirm.ts';
import { orUndefined } from '../../../src/errors/or-undefined.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { askedOpening, planOpening, type BreakGlassOptions } from './break-glass-plan.ts';
import { boundUsers } from './incident.ts';
import { checkLogin } from './own-login.ts';
import { isOffCall, readEndingFacts, stoppingByVote } from './ways-to-end.ts';
import { command, say } from '../../../src/text/sentence.ts';
import { hanging, inline } from '../../../src/text/terminal.ts';
import { plainly, tell } from '../core/terminal/tell.ts';

const WHILE_DOWN =
  'Break-glass needs a running node. If you were given --may-repair, you can use kubectl as usual.\nTo see why the node is down, and what else you can do: kubectl chain status';

/** The signer may make some changes without votes, or more of them in the same incident. The other voters decide about them afterwards. */
export async function openBreakGlass(
  terminal: Terminal,
  words: readonly string[],
  options: BreakGlassOptions,
): Promise<void> {
  const asked = askedOpening(words, options);
  await withRunningChain(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { org, member } = identity;
    const cluster = await clusterNameOf(session);
    const users = await boundUsers(session, cluster, identity);
    if (!member.roles.includes('emergency'))
      throw new ChainError('GOVERNANCE_ROLE', { org, member: member.name, role: 'emergency' });
    const ofLogin = await checkLogin(session, cluster, identity, users);
    const { holder, open, warnings } = await planOpening(session, identity, { ...asked, cluster }, options);
    for (const warning of [...ofLogin, ...warnings]) tell(terminal, ...hanging('warning: ', warning));
    const changes = counted(open.uses, open.continues === undefined ? 'change' : 'more change');
    const what = `up to ${changes} of ${scopeText(open.match)} on cluster ${cluster} without votes for ${humanDuration(open.forMs)}`;
    const who = `${plainly(terminal, `${org}/${member.name}`)} (Kubernetes user ${users.join(', ')})`;
    if (options.dryRun === true)
      return printOutcome(terminal, options, 'breakglass', `would allow ${who} ${what} (dry run)`);
    const review = holder.team === undefined ? 'the other voters review' : `the rest of team ${holder.team} reviews`;
    tell(terminal, ...hanging('', `Break-glass allows ${who} ${what}. Afterwards ${review} the whole incident.`));
    await confirm(
      terminal,
      options,
      `${open.continues === undefined ? 'open' : 'continue'} break-glass for ${open.incident}`,
    );
    const team = teamField(holder.team);
    const { index } = await signAndSubmit(session, identity, {
      kind: 'breakglass',
      nonce: freshNonce(),
      ...team,
      open,
    });
    tell(terminal, `run your commands now as ${anyOf(users)}; when done: kubectl chain breakglass close`);
    const fields = { org, member: member.name, ...team, users, record: index, usesLeft: open.uses };
    await printOutcome(terminal, options, `breakglass/${open.continues ?? index}`, 'opened', fields);
  });
}

async function withRunningChain(
  terminal: Terminal,
  options: SigningOptions,
  body: (session: Session) => Promise<void>,
): Promise<void> {
  try {
    await withSession(terminal, options, body);
  } catch (error) {
    if (!isChainError(error, 'CLIENT_UNREACHABLE')) throw error;
    throw new ChainError(error.code, { ...error.payload, remedy: WHILE_DOWN }, { cause: error });
  }
}

/**
 * The open break-glass that `close` means, and the one that has ended last. Without an id, it is the member's own, or
 * else the only one that is open. Throws CLI_USAGE, GOVERNANCE_BREAK_GLASS_REFUSED.
 */
function meantBreakGlass(
  docs: ReadDocuments,
  me: Person,
  id: number | undefined,
): { readonly open: OpenBreakGlass | null; readonly last: EndedBreakGlass | undefined } {
  const isMeant = (one: Pick<OpenBreakGlass, 'id' | 'member' | 'team'>): boolean =>
    id === undefined ? one.member === me.member || !isOutsider(docs, me, one.team) : one.id === id;
  const last = docs.get(endedBreakGlassKey(me.org))?.findLast(isMeant);
  const all = openIn(breakGlassesOf(docs, me.org));
  const meant = all.filter(isMeant);
  const own = meant.filter(({ member }) => member === me.member);
  const [open = null, another] = own.length > 0 ? own : meant;
  if (another !== undefined || (id === undefined && open === null && last?.member !== me.member && all.length > 0)) {
    const lines = all.map(
      (one) => `kubectl chain breakglass close ${one.id}    # ${one.member} of ${holderName(holderOf(me.org, one))}`,
    );
    throw usageError(['specify which break-glass to close:', ...lines].join('\n'));
  }
  if (open !== null && !mayClose(organisationsIn(docs), actingTeams(docs), me, open))
    throw refusal(holderOf(me.org, open), 'only the team, the committee and operators may close it');
  return { open, last };
}

/** Throws CLI_USAGE, GOVERNANCE_BREAK_GLASS_REFUSED. */
export async function closeBreakGlass(
  terminal: Terminal,
  word: string | undefined,
  options: SigningOptions,
): Promise<void> {
  const id = word === undefined ? undefined : Number(/^(?:breakglass\/)?(\d{1,15})$/.exec(word)?.[1]);
  if (Number.isNaN(id))
    throw usageError(`${word} is not the number of a break-glass. To list them: kubectl chain status`);
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { org, member } = identity;
    const { open, last } = await evaluateOnState(session.reader, (docs) =>
      meantBreakGlass(docs, { org, member: member.name }, id),
    );
    const meant = open ?? last;
    const name = `breakglass/${meant?.team === undefined ? org : meant.id}`;
    const ofOthers = open === null ? await waysToStopOthers(session, identity) : '';
    const noteOthers = (): void => terminal.stderr(ofOthers && `note: ${ofOthers}\n`);
    if (options.dryRun === true) {
      noteOthers();
      return printOutcome(terminal, options, name, `would be closed as ${org}/${member.name} (dry run)`);
    }
    // An old state may lack an open break-glass, so then the chain decides.
    if (open !== null || (id === undefined && !(await session.freshness()).isFresh)) {
      await confirm(terminal, options, `close the break-glass of ${open?.member ?? org} as ${org}/${member.name}`);
      await submitAndPrint(
        session,
        identity,
        options,
        { kind: 'breakglass', nonce: freshNonce(), ...teamField(meant?.team), open: null },
        name,
        'closed',
      );
    } else if (last === undefined || last.cause === 'closed') {
      const payload = {
        org: holderName({ ...last, org }),
        reason: 'it is not open',
        ...(ofOthers !== '' && { remedy: ofOthers }),
      };
      throw new ChainError('GOVERNANCE_BREAK_GLASS_REFUSED', payload);
    } else {
      await printOutcome(terminal, options, name, 'has already ended');
      noteOthers();
    }
    const after = await evaluateOnState(session.reader, (docs) => breakGlassesOf(docs, org)).catch(orUndefined);
    const waiting = after?.unratified.find((one) => one.id === meant?.id);
    if (waiting === undefined || waiting.isOverdue) return;
    const approve = command(`kubectl chain approve ${waiting.proposal}`);
    tell(terminal, ...hanging('', say`Ask the other voters to ratify ${waiting.incident}: ${approve}`));
  });
}

/** Somebody whose own organisation has no open break-glass may mean that of another one. Empty if none is open. */
async function waysToStopOthers(session: Session, { org, member }: Identity): Promise<string> {
  const orgs = await organisations(session);
  const holders = await evaluateOnState(session.reader, (docs) =>
    orgs
      .filter(({ name }) => name !== org)
      .flatMap(({ name }) => openIn(breakGlassesOf(docs, name)).map((open) => ({ ...open, org: name })))
      .filter(({ untilMs }) => session.terminal.nowMs() < untilMs),
  );
  if (holders.length === 0) return '';
  const facts = await readEndingFacts(session, { orgs, me: { org, member: member.name } });
  const ways = holders.map((one) =>
    isOffCall(facts, one)
      ? `The break-glass of ${one.org}/${one.member} admits no more changes, because ${one.member} is no longer on call.`
      : say`${one.org}/${one.member} has break-glass open. ${stoppingByVote(facts, one)}`,
  );
  return ways.map(inline).join('\n');
}
