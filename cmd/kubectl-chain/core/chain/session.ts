import { caBundleIn } from '../../../../src/client/descriptor.ts';
import { fileLastSeen, type LastSeenStore } from '../../../../src/client/last-seen.ts';
import { ChainReader, type Freshness } from '../../../../src/client/reader.ts';
import { utf8Encode } from '../../../../src/codec/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { A_DURATION, parseDurationFlag } from '../../../../src/files/duration.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ClusterRecord, Validator } from '../../../../src/types/chain.ts';
import { lastVerifiedIn, storeLastVerified } from './last-verified.ts';
import { BEFORE_UPGRADE, refuseOldRules } from './old-rules.ts';
import { PublishedNodes } from './published-nodes.ts';
import { planOf, type PlannedCommand, type ReadPlan } from './read-plan.ts';
import { flagsOf } from '../cluster/kube-api.ts';
import { kubeContext, type KubeContext } from '../cluster/kubeconfig.ts';
import type { GlobalOptions, KubectlOptions } from '../output/options.ts';
import { readText } from '../terminal/files.ts';
import {
  genesisFile,
  homeFolder,
  isEndpoint,
  lastSeenFile,
  lastVerifiedFile,
  publishedNodesFile,
  readHomeConfig,
  readIfExists,
  type HomeConfig,
  type PinnedChain,
} from '../terminal/home.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { readDocument, registeredClusters } from '../../../../src/review/chain/state-documents.ts';
import { storedPass } from './stored-pass.ts';
import { isUnavailable } from './tolerant-reader.ts';
import type { ChainAccess } from '../../../../src/review/sources.ts';
import { warn } from '../terminal/tell.ts';
import { inline } from '../../../../src/text/terminal.ts';

const requestTimeoutDefaultMs = 15_000;
/** A longer timer of Node.js fires at once. */
const timerMaxMs = 2 ** 31 - 1;
const maxAgeDefaultMs = 60_000;

/** The connection to one chain, opened for one command. */
export interface Session extends ChainAccess {
  readonly terminal: Terminal;
  readonly options: GlobalOptions;
  readonly home: string;
  readonly config: HomeConfig;
  readonly chain: PinnedChain;
  readonly context: KubeContext;
  readonly published: PublishedNodes;
  /** The read barrier of this command. Only the first call asks the nodes. */
  readonly freshness: () => Promise<Freshness>;
}

/**
 * Finds the trusted chain: that of --chain, or that of the kube context, or the only one that is valid for any context. --endpoint only decides which
 * nodes to ask, never whom to trust. Throws CLIENT_NO_TRUST.
 */
export async function openSession(
  terminal: Terminal,
  options: GlobalOptions,
  lastSeen?: LastSeenStore,
): Promise<Session> {
  const home = homeFolder(terminal.env);
  const config = readHomeConfig(home);
  const context = kubeContext(terminal.env, options);
  const chain = chainFor(config, context, options);
  const timeoutMs = Math.min(
    timerMaxMs,
    durationOption('--request-timeout', options.requestTimeout, requestTimeoutDefaultMs),
  );
  const wrong = options.endpoint?.find((endpoint) => !isEndpoint(endpoint));
  if (wrong !== undefined) throw usageError(`--endpoint ${wrong}: must be an https URL`);
  const kept = readIfExists(genesisFile(home, chain.genesisHash));
  const published = new PublishedNodes(publishedNodesFile(home, chain.genesisHash));
  const forNodes = optionsForNodes(firstEntryOf(config, chain), context, options);
  const { hasCredentialPlugin } = forNodes === options ? context : kubeContext(terminal.env, forNodes);
  const reader = new ChainReader({
    genesisHash: chain.genesisHash,
    ...(kept === undefined ? {} : { genesisBytes: utf8Encode(kept) }),
    endpoints: options.endpoint ?? published.endpoints(chain.endpoints),
    transport: await terminal.transport(
      {
        caBundle: caBundleOf(options.caBundle ?? chain.caBundle),
        caBundles: new Map(
          Object.entries(options.caBundle === undefined ? (chain.caBundles ?? {}) : {}).map(([url, own]) => [
            url,
            caBundleOf(own),
          ]),
        ),
        authorityOf: (endpoint) => published.authorityOf(endpoint),
        credential: storedPass(terminal, chain.genesisHash, options),
        timeoutMs: timeoutMs === 0 ? 24 * 3_600_000 : timeoutMs,
      },
      flagsOf(forNodes),
      // A completion must not ask anything.
      hasCredentialPlugin && terminal.completionWords === undefined,
    ),
    hasReplicas: published.hasReplicas,
    lastSeen: lastSeen ?? fileLastSeen(lastSeenFile(home, chain.genesisHash), (text) => warn(terminal, text)),
    nowMs: terminal.nowMs,
    maxAgeMs: durationOption('--max-age', options.maxAge, maxAgeDefaultMs),
  });
  let barrier: Promise<Freshness> | undefined;
  const freshness = (): Promise<Freshness> => (barrier ??= reader.freshness());
  const session: Session = {
    terminal,
    options,
    home,
    config,
    chain,
    context,
    reader,
    published,
    freshness,
    nowMs: terminal.nowMs,
    validators: () => validatorsNow(session),
  };
  return session;
}

/** Call it before the read barrier. See `ChainReader.readOnce`. */
export async function readOnce({ reader, terminal }: Session, plan: ReadPlan): Promise<void> {
  if (terminal.waits !== undefined) reader.readOnce(plan((await reader.genesis()).genesis), terminal.waits);
}

async function validatorsNow(session: Session): Promise<readonly Validator[]> {
  const { reader } = session;
  await reader.head();
  await followCommittee(session);
  return reader.provenSets.at(-1)?.validators ?? (await reader.genesis()).genesis.validators;
}

/** Takes the addresses of the validators from the newest head that was verified. With --endpoint, only those nodes are asked. */
export async function followCommittee({ reader, published, options, chain }: Session): Promise<void> {
  // The nodes that are known may be enough for this command, and the next one tries again.
  await published.follow(reader).catch(orUndefined);
  if (options.endpoint === undefined) reader.useEndpoints(published.endpoints(chain.endpoints));
}

/**
 * Runs `body` after the read barrier: it sees everything that was acknowledged before, to anybody. If no quorum confirms that, the user is told.
 * Throws CLI_OLD_RULES, unless `options.commandName` is one of the commands that work before an upgrade.
 */
export function withSession<T>(
  terminal: Terminal,
  options: GlobalOptions & PlannedCommand,
  body: (session: Session) => Promise<T>,
  plan = planOf(options),
): Promise<T> {
  return withUnconfirmedSession(terminal, options, async (session) => {
    if (plan !== undefined) await readOnce(session, plan);
    const { isFresh, reason, hasNoState = false } = await session.freshness();
    if (!BEFORE_UPGRADE.has(options.commandName ?? ''))
      await refuseOldRules(session.reader).catch((error: unknown) => {
        // Some commands work while no node answers, and the others have their own advice for that.
        if (isFresh || !isUnavailable(error)) throw error;
      });
    if (isFresh) {
      // `status` creates the file. Other commands keep it current, or it would miss a vote that this user has seen.
      const file = lastVerifiedFile(session.home, session.chain.genesisHash);
      const stored = lastVerifiedIn(file) && storeLastVerified(session.reader, file, terminal.nowMs());
      // With a plan, its reads go into the requests of the command.
      if (plan === undefined) await stored;
      return body(session).finally(() => stored);
    }
    const note = `note: cannot confirm that this is the newest state: ${inline(reason)}\n`;
    if (!hasNoState) terminal.stderr(note);
    try {
      return await body(session);
    } catch (error) {
      if (!isChainError(error, 'CLI_NOT_FOUND')) throw error;
      throw new ChainError('CLI_NOT_FOUND', { ...error.payload, isUnconfirmed: true }, { cause: error });
    } finally {
      // A node that timed out at the barrier can still serve its state.
      if (hasNoState && session.reader.provenSets.length > 0) terminal.stderr(note);
    }
  });
}

/** Without the barrier, for a command that does not depend on the state of the chain. Always warns about dishonest nodes at the end. */
export async function withUnconfirmedSession<T>(
  terminal: Terminal,
  options: GlobalOptions,
  body: (session: Session) => Promise<T>,
): Promise<T> {
  const session = await openSession(terminal, options);
  try {
    const result = await body(session);
    await followCommittee(session);
    return result;
  } finally {
    for (const { endpoint, code, message } of session.reader.liars) {
      warn(terminal, `${endpoint} returned an invalid answer: ${message} [${code}]`);
    }
    session.reader.close();
  }
}

/** `withSession` for commands that list or show, to which a chain without a block is an empty list. */
export function withReadSession<T>(
  terminal: Terminal,
  options: GlobalOptions,
  body: (session: Session, isFresh: boolean) => Promise<T>,
  plan?: ReadPlan,
): Promise<T | undefined> {
  const read = async (session: Session): Promise<T | undefined> => {
    const { reader } = session;
    const { isFresh } = await session.freshness();
    // If the state is the newest, the chain has a block.
    if (!isFresh && (await reader.head()) === undefined) {
      terminal.stderr('note: the chain has no block yet\nNo resources found\n');
      return undefined;
    }
    await followCommittee(session);
    return body(session, isFresh);
  };
  return withSession(terminal, options, read, plan);
}

/**
 * The same session for another cluster of the chain: with the context of the kubeconfig that `trust add` stored for it, or else one with the name of
 * the cluster. Throws CLI_USAGE.
 */
export function sessionInCluster(session: Session, clusterName: string): Session {
  const { terminal, chain, config } = session;
  const stored = config.chains.find((one) => one.genesisHash === chain.genesisHash && one.cluster === clusterName);
  const options = { ...session.options, clusterName, context: stored?.kubeContexts[0] ?? clusterName };
  const context = kubeContext(terminal.env, options);
  if (!context.isKnown)
    throw usageError(
      `the kubeconfig has no context ${context.name}; to set the context for cluster ${clusterName}, run: kubectl chain trust add NAME --genesis FILE --cluster-name ${clusterName} --kube-context CONTEXT`,
    );
  return { ...session, options, context };
}

/** Kube contexts that `trust add` stored for this cluster of the chain. */
function contextsOf({ chain, config }: Session, clusterName: string): readonly string[] {
  return config.chains.flatMap((one) =>
    one.genesisHash === chain.genesisHash && one.cluster === clusterName ? one.kubeContexts : [],
  );
}

/**
 * For a command about one cluster, by default that of --cluster-name: the same session with the kube context that `trust add` stored for it. Flags
 * that choose an API server count more, and a kubeconfig without that context is used as it is.
 */
export function withClusterContext(session: Session, clusterName = session.options.clusterName): Session {
  const { terminal, options, context } = session;
  if (clusterName === undefined) return session;
  const stored = contextsOf(session, clusterName);
  const [first] = stored;
  const isChosen = [options.context, options.cluster, options.server].some((flag) => flag !== undefined);
  if (first === undefined || isChosen || context.name === '' || stored.includes(context.name)) return session;
  const there = { ...options, context: first };
  const found = kubeContext(terminal.env, there);
  // Another user or namespace of the same cluster is the choice of the caller.
  const isThere = found.server !== '' && found.server === context.server;
  return found.isKnown && !isThere ? { ...session, options: there, context: found } : session;
}

/** The same for a write to this cluster. Throws CLI_USAGE instead of using a kube context that is known to be that of another cluster of the chain. */
export async function sessionForWrite(session: Session, clusterName: string): Promise<Session> {
  const others = (await registeredClusters(session.reader)).filter((name) => name !== clusterName);
  if (others.length === 0) return session;
  const there = withClusterContext(session, clusterName);
  const { name: context } = there.context;
  const { cluster, server } = session.options;
  if (cluster !== undefined || server !== undefined || contextsOf(session, clusterName).includes(context)) return there;
  // Without a stored context, a cluster has the one with its name.
  const other = others.find((name) => [name, ...contextsOf(session, name)].includes(context));
  if (other === undefined) return there;
  if (session.options.context === undefined) return sessionInCluster(session, clusterName);
  throw usageError(
    `--context ${context}: this context belongs to cluster ${other}, but the command is for cluster ${clusterName}`,
  );
}

/** Name of the registered cluster for this command. Throws CLI_CLUSTER if it is ambiguous. */
export async function clusterNameOf(session: Session): Promise<ClusterId> {
  const names = await registeredClusters(session.reader);
  const asked = session.options.clusterName ?? session.chain.cluster;
  const name = asked === undefined && names.length === 1 ? names[0] : names.find((each) => each === asked);
  const clusters = names.join(', ') || 'none';
  if (name !== undefined) return name;
  const problem = asked === undefined ? 'cannot choose the cluster' : `cluster ${asked} is not registered`;
  throw new ChainError('CLI_CLUSTER', { problem, clusters });
}

/** Record of the cluster. Throws CLI_CLUSTER. */
export async function clusterOf(session: Session): Promise<ClusterRecord> {
  const name = await clusterNameOf(session);
  const found = await readDocument(session.reader, clusterKey(name));
  if (found === undefined)
    throw new ChainError('CLI_CLUSTER', { problem: `cluster ${name} is not registered`, clusters: name });
  return found;
}

function chainFor({ chains }: HomeConfig, context: KubeContext, { chain: name }: GlobalOptions): PinnedChain {
  if (name !== undefined) {
    const named = chains.find((chain) => chain.name === name);
    if (named === undefined) throw new ChainError('CLIENT_TRUST_UNKNOWN', { name });
    return named;
  }
  const found = chains.find((chain) => chain.kubeContexts.includes(context.name));
  if (found !== undefined) return found;
  if (!context.isKnown) throw usageError(`--context ${context.name}: not found in the kubeconfig`);
  const anywhere = chains.filter((chain) => chain.kubeContexts.length === 0);
  const [only] = anywhere;
  if (only === undefined || anywhere.length > 1)
    throw new ChainError('CLIENT_NO_TRUST', { context: context.name === '' ? '(none)' : context.name });
  return only;
}

/** The entry of a further cluster has the endpoints of the first one, and so its pods. */
function firstEntryOf({ chains }: HomeConfig, chain: PinnedChain): PinnedChain {
  const isFirst = ({ name, genesisHash, endpoints }: PinnedChain): boolean =>
    chain.name === `${name}-${chain.cluster}` &&
    genesisHash === chain.genesisHash &&
    endpoints.join() === chain.endpoints.join();
  return chains.find(isFirst) ?? chain;
}

/** Nodes that are Services run in the cluster of the chain's own kube context, whatever the current context is. */
export function optionsForNodes(
  { kubeContexts }: PinnedChain,
  { name }: KubeContext,
  options: GlobalOptions,
): KubectlOptions {
  const [first] = kubeContexts;
  return first === undefined || kubeContexts.includes(name) ? options : { ...options, context: first };
}

/** Returns PEM text unchanged, or reads a PEM file. For a file of node descriptors, returns the authorities that they name. */
export function caBundleOf(text: string, purpose: 'apiCa' | 'webhookCa' = 'apiCa'): string {
  if (text === '' || text.includes('-----BEGIN ')) return text;
  return caBundleIn(text, readText(text), purpose);
}

/** Milliseconds. Throws CLI_USAGE. */
export function durationOption(flag: string, text: string | undefined, fallbackMs: number): number {
  if (text === undefined) return fallbackMs;
  const ms = parseDurationFlag(text);
  if (ms === undefined) throw usageError(`${flag} ${text}: must be ${A_DURATION}`);
  return ms;
}
