import { isSamePerson } from '../../../../src/governance/author.ts';
import { identityOf, type Signing } from '../chain/identity.ts';
import { tolerantReader } from '../chain/tolerant-reader.ts';
import { clusterNameOf, withReadSession, type Session } from '../chain/session.ts';
import type { KeyOptions, ListOptions } from '../output/options.ts';
import { isTable, printList, printOne } from '../output/print.ts';
import { describeProposal } from '../../../../src/review/proposal/proposal-json.ts';
import { proposalViewFor } from './proposal-view.ts';
import {
  isExecuted,
  loadProposal,
  loadProposals,
  proposalIds,
  proposalNumber,
  terminalStates,
  type LoadedProposal,
} from '../../../../src/review/proposal/proposal.ts';
import { loadWithRights, withRights } from '../../../../src/review/rights/load.ts';
import { listed } from '../terminal/flags.ts';
import { poll } from '../terminal/poll.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { warn } from '../terminal/tell.ts';
import { awaitsSigner, signerBeforePassphrase, tellWhoVotes } from './who-votes.ts';

export interface ProposalsOptions extends ListOptions, KeyOptions {
  readonly state?: readonly string[];
  readonly mine?: boolean;
  readonly awaitingMe?: boolean;
  readonly limit?: string;
}

const LIMIT_DEFAULT = 50;
const WATCH_EVERY_MS = 2_000;

export async function proposals(
  terminal: Terminal,
  words: readonly string[],
  options: ProposalsOptions,
): Promise<void> {
  await withReadSession(terminal, options, async (session) => {
    const [word] = words;
    if (options.clusterName !== undefined) await clusterNameOf(session);
    // No column of a table shows them.
    const completed = async (loaded: readonly LoadedProposal[]): Promise<readonly LoadedProposal[]> =>
      isTable(options) ? loaded : withRights(session.reader, loaded);
    if (word !== undefined) {
      const id = Number(proposalNumber(word));
      const loaded = await (isTable(options) ? loadProposal : loadWithRights)(session.reader, id);
      await printOne(terminal, options, proposalViewFor(terminal, options), describeProposal(loaded));
      if (options.watch === true)
        await watch(session, options, [loaded], async () => completed(await loadProposals(session.reader, [id], true)));
      return;
    }
    // A table needs neither bodies nor the use of each change, unless it shows the digest.
    const inFull = !isTable(options) || options.output === 'wide';
    const limit = limitOf(options.limit);
    const isPersonal = options.mine === true || options.awaitingMe === true;
    const me = isPersonal
      ? ((await signerBeforePassphrase(session, options)) ?? (await identityOf(session, options)))
      : undefined;
    const fits = filterOf(options, me);
    const load = async (): Promise<Found> => {
      const page = await find(session, limit, inFull, options.awaitingMe === true, fits);
      return { ...page, found: await completed(page.found) };
    };
    const { found, truncated, unavailable } = await load();
    await printList(terminal, options, proposalViewFor(terminal, options), found.map(describeProposal), {
      truncated,
      unavailable,
    });
    if (me !== undefined && options.awaitingMe === true && found.length === 0) await tellWhoVotes(session, me);
    if (truncated) terminal.stderr(`note: only the newest ${limit} proposals are shown; use --limit to show more\n`);
    if (unavailable.length > 0)
      warn(
        terminal,
        `these ended proposals are not listed, because no reachable node has them in its archive: ${unavailable.join(', ')}`,
      );
    if (options.watch === true) await watch(session, options, found, async () => (await load()).found);
  });
}

interface Found {
  readonly found: readonly LoadedProposal[];
  /** Older proposals match too. */
  readonly truncated: boolean;
  /** Proposals that exist, and could not be read. */
  readonly unavailable: readonly number[];
}

/**
 * Newest first. The state proves the last id, and for each id whether the proposal is still in the state. Those that left it after their end come
 * from the nodes' archives. `isLive`: only those that can still change, which the state lists; the others are not read.
 */
async function find(
  { reader }: Session,
  limit: number,
  inFull: boolean,
  isLive: boolean,
  fits: (loaded: LoadedProposal) => boolean,
): Promise<Found> {
  const { last, live } = await proposalIds(reader);
  const ids = isLive ? live.toReversed() : Array.from({ length: last }, (_, i) => last - i);
  const fitting: LoadedProposal[] = [];
  const unavailable: number[] = [];
  for (let at = 0; at < ids.length && fitting.length <= limit; at += LIMIT_DEFAULT) {
    const asked = ids.slice(at, at + LIMIT_DEFAULT);
    const loaded = await loadProposals(reader, asked, false);
    unavailable.push(...asked.filter((id) => !loaded.some(({ proposal }) => proposal.id === id)));
    fitting.push(...loaded.filter(fits));
  }
  const shown = fitting.slice(0, limit);
  const truncated = fitting.length > limit;
  if (!inFull) return { found: shown, truncated, unavailable };
  const found: LoadedProposal[] = [];
  for (let at = 0; at < shown.length; at += LIMIT_DEFAULT) {
    const page = shown.slice(at, at + LIMIT_DEFAULT).map(({ proposal }) => proposal.id);
    found.push(...(await loadProposals(reader, page, true)));
  }
  return { found, truncated, unavailable };
}

function filterOf(options: ProposalsOptions, me: Signing | undefined): (loaded: LoadedProposal) => boolean {
  const states = listed(options.state ?? []).map((state) => state.toUpperCase());
  const unknown = states.find((state) => state !== 'OPEN' && state !== 'APPROVED' && !terminalStates.has(state));
  if (unknown !== undefined)
    throw usageError(`--state ${unknown}: must be OPEN, APPROVED or one of ${[...terminalStates].join(', ')}`);
  return (loaded) =>
    (states.length === 0 ||
      states.includes(loaded.proposal.state) ||
      (states.includes('EXECUTED') && isExecuted(loaded.proposal))) &&
    (options.mine !== true || me === undefined || isMine(loaded.proposal, me)) &&
    (options.awaitingMe !== true || me === undefined || awaitsSigner(loaded, me));
}

function isMine({ requester, claims }: LoadedProposal['proposal'], { org, member }: Signing): boolean {
  return [requester, ...claims].some((author) => isSamePerson(author, { org, member: member.name }));
}

async function watch(
  session: Session,
  options: ProposalsOptions,
  printed: readonly LoadedProposal[],
  load: () => Promise<readonly LoadedProposal[]>,
): Promise<never> {
  const shown = new Map(printed.map(describeProposal).map((item) => [item.id, JSON.stringify(item)]));
  const tryRead = tolerantReader(session);
  return poll<never>(session.terminal, WATCH_EVERY_MS, async () => {
    const loaded = await tryRead(load);
    const changed = (loaded ?? []).map(describeProposal).filter((item) => shown.get(item.id) !== JSON.stringify(item));
    for (const item of changed) shown.set(item.id, JSON.stringify(item));
    if (changed.length > 0)
      await printList(
        session.terminal,
        { ...options, isContinued: true },
        proposalViewFor(session.terminal, options),
        changed,
      );
  });
}

function limitOf(text: string | undefined): number {
  if (text === undefined) return LIMIT_DEFAULT;
  if (!/^[1-9]\d{0,5}$/.test(text)) throw usageError(`--limit ${text}: must be a whole number above 0`);
  return Number(text);
}
