import { identityOf } from '../chain/identity.ts';
import { tolerantReader } from '../chain/tolerant-reader.ts';
import { clusterNameOf, withReadSession, type Session } from '../chain/session.ts';
import type { KeyOptions, ListOptions } from '../output/options.ts';
import { isTable, printList, printOne } from '../output/print.ts';
import { describeProposal } from '../../../../src/review/proposal/proposal-json.ts';
import { findProposals, type Found, type Search } from './find-proposals.ts';
import { proposalViewFor } from './proposal-view.ts';
import {
  loadProposal,
  loadProposals,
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
    const search: Search = {
      states: statesOf(options),
      author: me && options.mine === true ? `${me.org}/${me.member.name}` : undefined,
      awaits: me && options.awaitingMe === true ? (loaded) => awaitsSigner(loaded, me) : undefined,
      limit,
      inFull,
    };
    const load = async (): Promise<Found> => {
      const page = await findProposals(session.reader, search);
      return { ...page, found: await completed(page.found) };
    };
    const { found, truncated, unavailable } = await load();
    await printList(terminal, options, proposalViewFor(terminal, options), found.map(describeProposal), {
      truncated,
      unavailable,
    });
    if (me !== undefined && options.awaitingMe === true && found.length === 0) await tellWhoVotes(session, me);
    if (truncated)
      terminal.stderr(`note: only ${limit} proposals are shown, those of people first; use --limit to show more\n`);
    if (unavailable.length > 0)
      warn(
        terminal,
        `these ended proposals are not listed, because no reachable node has them in its archive: ${unavailable.join(', ')}`,
      );
    if (options.watch === true) await watch(session, options, found, async () => (await load()).found);
  });
}

function statesOf(options: ProposalsOptions): readonly string[] {
  const states = listed(options.state ?? []).map((state) => state.toUpperCase());
  const unknown = states.find((state) => state !== 'OPEN' && state !== 'APPROVED' && !terminalStates.has(state));
  if (unknown !== undefined)
    throw usageError(`--state ${unknown}: must be OPEN, APPROVED or one of ${[...terminalStates].join(', ')}`);
  return states;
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
