import { isChainError } from '../../../src/errors/chain-error.ts';
import { KEY } from '../../../src/execution/state-keys.ts';
import type { ProposalState } from '../../../src/modules/proposals/types.ts';
import { openSession, type Session } from '../core/chain/session.ts';
import { keyNames } from '../core/chain/signing-key.ts';
import { readDocument } from '../../../src/review/chain/state-documents.ts';
import { liveProposals } from '../../../src/review/configuration/live-proposals.ts';
import type { GlobalOptions } from '../core/output/options.ts';
import { homeFolder, readHomeConfig } from '../core/terminal/home.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import type { StateKey } from '../../../src/types/brand.ts';

/** The shell is blocked meanwhile. */
const REQUEST_TIMEOUT = '2s';

type Source = (session: Session, typed: string) => Promise<readonly string[]>;

const listed =
  (key: StateKey<readonly string[]>): Source =>
  async ({ reader }) =>
    (await readDocument(reader, key)) ?? [];

/** Live proposals, as `7` or, if the user has begun so, as `proposal/7`. */
const proposals =
  (state?: ProposalState, isPrefixed = false): Source =>
  async ({ reader }, typed) => {
    const live = await liveProposals(reader);
    const prefix = isPrefixed || typed.startsWith('p') ? 'proposal/' : '';
    return live.filter((one) => state === undefined || one.state === state).map(({ id }) => `${prefix}${id}`);
  };

/** By the command, followed by the flag if the word is its value. */
const ON_CHAIN: readonly (readonly [place: RegExp, source: Source])[] = [
  [/^(vote|approve|reject|claim|withdraw)$/, proposals('OPEN')],
  [/^apply$/, proposals('APPROVED')],
  [/^(comment|wait|proposals)$| --proposal$/, proposals()],
  [/^show$/, proposals(undefined, true)],
  [/^policies$|^propose policy --delete$/, listed(KEY.policies)],
  [/^clusters$| --cluster-name$/, listed(KEY.clusters)],
];

/** Names of things that exist, for a place in a command line. It never asks a question, and a failure only means no candidates. */
export async function namesAt(
  terminal: Terminal,
  place: string,
  before: readonly string[],
  typed: string,
): Promise<readonly string[]> {
  const home = homeFolder(terminal.env);
  const [, source] = ON_CHAIN.find(([pattern]) => pattern.test(place)) ?? [];
  try {
    if (place.endsWith(' --key')) return keyNames(home);
    if (/^trust remove$| --chain$/.test(place)) return readHomeConfig(home).chains.map(({ name }) => name);
    if (source === undefined) return [];
    const session = await openSession({ ...terminal, stderr: () => undefined }, connectionOptions(before));
    const names = await source(session, typed).finally(() => session.reader.close());
    return names.filter((name) => !before.includes(name));
  } catch (error) {
    if (!isChainError(error)) throw error;
    return [];
  }
}

/** The flags of the unfinished line that choose the chain and its nodes. */
function connectionOptions(words: readonly string[]): GlobalOptions {
  const split = words.flatMap((word) => /^(--[^=]+)=(.*)$/.exec(word)?.slice(1) ?? word).filter((word) => word !== '=');
  const [kubeconfig, context, chain, caBundle, endpoint] = [
    'kubeconfig',
    'context',
    'chain',
    'ca-bundle',
    'endpoint',
  ].map((flag) => split.findLast((_, i) => split[i - 1] === `--${flag}`));
  return {
    requestTimeout: REQUEST_TIMEOUT,
    ...(kubeconfig && { kubeconfig }),
    ...(context && { context }),
    ...(chain && { chain }),
    ...(caBundle && { caBundle }),
    ...(endpoint && { endpoint: [endpoint] }),
  };
}
