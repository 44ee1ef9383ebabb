import { resolve } from 'node:path';
import { caBundleIn } from '../../../src/client/descriptor.ts';
import { genesisIn, invitationIn } from '../../../src/client/invitation.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { openText } from '../../../src/files/text.ts';
import { loadGenesis } from '../../../src/ledger/index.ts';
import { caBundleOf } from '../core/chain/session.ts';
import type { GlobalOptions, ListOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { printList, type View } from '../core/output/print.ts';
import { readInput } from '../core/terminal/files.ts';
import {
  genesisFile,
  homeFolder,
  isEndpoint,
  readHomeConfig,
  writeHomeConfig,
  writePrivately,
  type PinnedChain,
} from '../core/terminal/home.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';

export interface TrustAddOptions extends GlobalOptions {
  readonly genesis: string;
  readonly kubeContext?: readonly string[];
  readonly output?: string;
}

/** Stores a trusted genesis. The file must come from the organisations themselves: everything that is read later is proven against its hash. */
export async function addTrust(terminal: Terminal, name: string, options: TrustAddOptions): Promise<void> {
  const home = homeFolder(terminal.env);
  const text = await readInput(terminal, options.genesis);
  const { hash, genesis, bytes } = openText(options.genesis, genesisIn(text), (content) =>
    loadGenesis(content, nativeBackend),
  );
  const config = readHomeConfig(home);
  const before = config.chains.find((chain) => chain.name === name);
  if (before !== undefined && before.genesisHash !== hash) throw new ChainError('CLI_TRUST_EXISTS', { name });
  const known = before?.endpoints ?? [];
  const ofGenesis = genesis.validators.map(({ apiUrl }) => apiUrl).filter((url) => url !== '');
  const endpoints = options.endpoint ?? (known.length > 0 ? known : ofGenesis);
  const wrong = endpoints.find((endpoint) => !isEndpoint(endpoint));
  if (wrong !== undefined) throw usageError(`endpoint ${wrong}: must be an https URL`);
  if (endpoints.length === 0) throw usageError('the genesis file contains no address of a node: use --endpoint');
  const invited = invitationIn(text) === undefined ? '' : caBundleIn(options.genesis, text, 'apiCa');
  const caBundle = options.caBundle === undefined ? before?.caBundle || invited : caBundleOf(resolve(options.caBundle));
  const own = entryName(config.chains, before, options) ?? name;
  const replaced = config.chains.find((chain) => chain.name === own);
  if (replaced !== undefined && replaced.genesisHash !== hash) throw new ChainError('CLI_TRUST_EXISTS', { name: own });
  const cluster = options.clusterName ?? (replaced ?? before)?.cluster;
  const pinned: PinnedChain = {
    name: own,
    genesisHash: hash,
    endpoints,
    caBundle,
    ...(before?.caBundles === undefined || options.caBundle !== undefined ? {} : { caBundles: before.caBundles }),
    kubeContexts: [...new Set([...(options.kubeContext ?? []), ...(replaced?.kubeContexts ?? [])])],
    ...(cluster === undefined ? {} : { cluster }),
  };
  writePrivately(genesisFile(home, hash), bytes);
  const others = config.chains.filter((chain) => chain !== replaced);
  // Several chains may name a kube context, and the first one is used there: the one that got it last, not the one that got a new certificate.
  const place = replaced === undefined ? others.length : config.chains.indexOf(replaced);
  writeHomeConfig(home, {
    ...config,
    chains: others.toSpliced(options.kubeContext === undefined ? place : 0, 0, pinned),
  });
  terminal.stderr(`genesis ${hash}\nCheck that the other members see the same hash.\n`);
  if (own !== name) terminal.stderr(`note: chain/${name} stays as it is, so that its kube contexts keep working\n`);
  await printOutcome(terminal, options, `chain/${own}`, 'trusted', { genesisHash: hash });
}

/** A further entry, if changing this one would take the chain, or their cluster, from contexts that use it now. */
function entryName(
  chains: readonly PinnedChain[],
  before: PinnedChain | undefined,
  { kubeContext = [], clusterName }: TrustAddOptions,
): string | undefined {
  if (before === undefined || kubeContext.length === 0) return undefined;
  const forAnyContext = chains.filter(({ kubeContexts }) => kubeContexts.length === 0);
  const servesAll = forAnyContext.length === 1 && forAnyContext[0] === before;
  const hasOthers = before.kubeContexts.some((context) => !kubeContext.includes(context));
  const isOtherCluster = clusterName !== undefined && clusterName !== before.cluster;
  return servesAll || (hasOthers && isOtherCluster) ? `${before.name}-${clusterName ?? kubeContext[0]}` : undefined;
}

const view: View<PinnedChain> = {
  kind: 'PinnedChain',
  name: ({ name }) => `chain/${name}`,
  columns: [
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'GENESIS', cell: ({ genesisHash }) => genesisHash },
    { header: 'ENDPOINTS', cell: ({ endpoints }) => endpoints.join(',') },
    { header: 'CONTEXTS', cell: ({ kubeContexts }) => kubeContexts.join(',') },
  ],
};

export function listTrust(terminal: Terminal, options: ListOptions): Promise<void> {
  return printList(terminal, options, view, readHomeConfig(homeFolder(terminal.env)).chains);
}

export async function removeTrust(
  terminal: Terminal,
  name: string,
  options: { readonly output?: string },
): Promise<void> {
  const home = homeFolder(terminal.env);
  const config = readHomeConfig(home);
  if (!config.chains.some((chain) => chain.name === name)) throw new ChainError('CLIENT_TRUST_UNKNOWN', { name });
  writeHomeConfig(home, { ...config, chains: config.chains.filter((chain) => chain.name !== name) });
  await printOutcome(terminal, options, `chain/${name}`, 'removed');
}
