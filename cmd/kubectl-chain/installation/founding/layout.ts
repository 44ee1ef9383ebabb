/** Names and addresses of a chain from `init`, and what this machine remembers between the steps. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import { version } from '../../../../src/version.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { readText } from '../../core/terminal/files.ts';
import { readIfExists, writePrivately } from '../../core/terminal/home.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export const clusterName = 'main';
export const defaultImage = `kubectl-chain:${version}`;
export const firstPort = 7000;

export const namespaceOf = ({ chainNamespace = 'chain' }: GlobalOptions): string =>
  checkedLabel('--chain-namespace', chainNamespace);

export function checkedLabel(what: string, name: string): string {
  if (LABEL_PATTERN.test(name)) return name;
  throw usageError(`${what} ${name}: must be an RFC 1123 label`);
}

/** What `prepare` was told about a node. */
export interface NodeSettings {
  readonly org: string;
  /** An IPv6 address is in brackets. */
  readonly host: string;
  readonly port: number;
  /** If absent, the webhook listens on the third port after `port`, as it does on hosts. */
  readonly webhookPort?: number;
  readonly votesRequired: number;
  /** Their descriptors. */
  readonly members: readonly string[];
  /** From `join --cometbft`. */
  readonly hasCometbft?: true;
}

export interface PodSettings extends NodeSettings {
  readonly context: string;
  readonly namespace: string;
  readonly image: string;
  readonly storageClass?: string;
  /** From `--set`: merge patches for the values of the chart. */
  readonly patches?: readonly unknown[];
  readonly isOpenShift: boolean;
}

export interface HostSettings extends NodeSettings {
  readonly dir: string;
}

export interface PreparedNode {
  readonly settings: PodSettings | HostSettings;
  readonly descriptor: string;
  /** Hash of the genesis that it has got. */
  readonly joined?: string;
}

export const foundingFolder = (home: string): string => join(home, 'founding');
const preparedFile = (home: string, org: string): string => join(foundingFolder(home), `${org}.node.json`);

export function preparedNode(home: string, org: string): PreparedNode | undefined {
  const text = readIfExists(preparedFile(home, org));
  return text === undefined ? undefined : (JSON.parse(text) as PreparedNode);
}

export const preparedNodes = (home: string): readonly PreparedNode[] =>
  globSync('*.node.json', { cwd: foundingFolder(home) }).map(
    (name) => JSON.parse(readText(join(foundingFolder(home), name))) as PreparedNode,
  );

export const rememberNode = (home: string, node: PreparedNode): void =>
  writePrivately(preparedFile(home, node.settings.org), JSON.stringify(node));

/** What the genesis asks of a node. */
export interface Duties {
  readonly genesis: string;
  readonly isJoining: boolean;
  /** Of the Services of the webhooks. */
  readonly namespace: string;
  /** Undefined for an organisation that joins later: no cluster names it yet. */
  readonly cluster: { readonly name: string; readonly hook: string; readonly podsRewritten: boolean } | undefined;
}

/** The values of the chart that follow from the duties. */
export const dutyValues = ({ genesis, isJoining, cluster }: Duties): object => ({
  genesis,
  joining: isJoining,
  cluster,
});
