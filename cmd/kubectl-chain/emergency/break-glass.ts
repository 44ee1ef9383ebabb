import { anyOf, counted } from '../../../src/codec/english.ts';
import { ChainError, isChainError } from '../../../src/errors/chain-error.ts';
import { breakGlassOf } from '../../../src/modules/emergency/break-glass.ts';
import { endedBreakGlasses } from '../../../src/modules/emergency/incident.ts';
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
    const { open, warnings } = await planOpening(session, identity, { ...asked, cluster }, options);
    for (const warning of [...ofLogin, ...warnings]) tell(terminal, ...hanging('warning: ', warning));
    const changes = counted(open.uses, open.continues === undefined ? 'change' : 'more change');
    const what = `up to ${changes} of ${scopeText(open.match)} on cluster ${cluster} without votes for ${humanDuration(open.forMs)}`;
    const who = `${plainly(terminal, `${org}/${member.name}`)} (Kubernetes user ${users.join(', ')})`;
    if (options.dryRun === true)
      return printOutcome(terminal, options, 'breakglass', `would allow ${who} ${what} (dry run)`);
    tell(
      terminal,
      ...hanging('', `Break-glass allows ${who} ${what}. Afterwards the other voters review the whole incident.`),
    );
    await confirm(
      terminal,
      options,
      `${open.continues === undefined ? 'open' : 'continue'} break-glass for ${open.incident}`,
    );
    const { index } = await signAndSubmit(session, identity, { kind: 'breakglass', nonce: freshNonce(), open });
    tell(terminal, `run your commands now as ${anyOf(users)}; when done: kubectl chain breakglass close`);
    const fields = { org, member: member.name, users, record: index, usesLeft: open.uses };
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

/** Anybody of the organisation may end it. Throws GOVERNANCE_BREAK_GLASS_REFUSED. */
export async function closeBreakGlass(terminal: Terminal, options: SigningOptions): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { org, member } = identity;
    const name = `breakglass/${org}`;
    const read = () =>
      evaluateOnState(session.reader, (docs) => ({
        ...breakGlassOf(docs, org),
        last: endedBreakGlasses(docs, org).at(-1),
      }));
    const { open, last } = await read();
    const ofOthers = open === null ? await waysToStopOthers(session, identity) : '';
    const noteOthers = (): void => terminal.stderr(ofOthers && `note: ${ofOthers}\n`);
    if (options.dryRun === true) {
      noteOthers();
      return printOutcome(terminal, options, name, `would be closed as ${org}/${member.name} (dry run)`);
    }
    // An old state may lack an open break-glass, so then the chain decides.
    if (open !== null || !(await session.freshness()).isFresh) {
      await confirm(terminal, options, `close the break-glass of ${open?.member ?? org} as ${org}/${member.name}`);
      await submitAndPrint(
        session,
        identity,
        options,
        { kind: 'breakglass', nonce: freshNonce(), open: null },
        name,
        'closed',
      );
    } else if (last === undefined || last.cause === 'closed') {
      const payload = { org, reason: 'it is not open', ...(ofOthers !== '' && { remedy: ofOthers }) };
      throw new ChainError('GOVERNANCE_BREAK_GLASS_REFUSED', payload);
    } else {
      await printOutcome(terminal, options, name, 'has already ended');
      noteOthers();
    }
    const waiting = (await read().catch(orUndefined))?.unratified.find(({ id }) => id === (open ?? last)?.id);
    if (waiting === undefined || waiting.isOverdue) return;
    const approve = command(`kubectl chain approve ${waiting.proposal}`);
    tell(terminal, ...hanging('', say`Ask the other voters to ratify ${waiting.incident}: ${approve}`));
  });
}

/** Somebody whose own organisation has no open break-glass may mean that of another one. Empty if none is open. */
async function waysToStopOthers(session: Session, { org, member }: Identity): Promise<string> {
  const orgs = await organisations(session);
  const holders = await evaluateOnState(session.reader, (docs) =>
    orgs.flatMap(({ name }) => {
      const { open } = breakGlassOf(docs, name);
      return open !== null && session.terminal.nowMs() < open.untilMs ? [{ org: name, member: open.member }] : [];
    }),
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
