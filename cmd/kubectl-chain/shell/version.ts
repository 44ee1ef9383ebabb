import { version as clientVersion } from '../../../src/version.ts';
import { jsonText } from '../core/output/json.ts';
import type { GlobalOptions } from '../core/output/options.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { answer } from '../core/terminal/tell.ts';

export interface VersionOptions extends GlobalOptions {
  readonly client?: boolean;
  readonly output?: string;
}

/** Client version, and without --client those of the nodes. Loads no large modules for the client version. */
export async function version(terminal: Terminal, options: VersionOptions): Promise<void> {
  const own = { version: clientVersion, node: process.version, platform: `${process.platform}/${process.arch}` };
  if (options.output !== undefined && options.output !== 'json' && options.output !== 'yaml') {
    const { usageError } = await import('../../../src/errors/usage-error.ts');
    throw usageError(`-o ${options.output}: must be json or yaml`);
  }
  const nodes = options.client === true ? undefined : await nodeVersions(terminal, options).catch(withoutChain);
  const document = { clientVersion: own, ...(nodes === undefined ? {} : { nodes }) };
  if (options.output === 'json') return terminal.stdout(`${jsonText(document, 2)}\n`);
  if (options.output === 'yaml') return terminal.stdout((await import('../core/output/yaml.ts')).stringify(document));
  terminal.stdout(`Client Version: ${own.version}\n`);
  for (const { endpoint, org, version: theirs } of nodes ?? [])
    answer(terminal, `Node Version: ${theirs === '' ? 'unreachable' : theirs} (${org === '' ? endpoint : org})`);
}

/** Right after the installation no chain is trusted, and that is no error. */
function withoutChain(error: unknown): undefined {
  if ((error as { readonly code?: unknown }).code !== 'CLIENT_NO_TRUST') throw error;
  return undefined;
}

async function nodeVersions(
  terminal: Terminal,
  options: GlobalOptions,
): Promise<readonly { readonly endpoint: string; readonly org: string; readonly version: string }[]> {
  const { withUnconfirmedSession } = await import('../core/chain/session.ts');
  const { nodeStatuses } = await import('../core/chain/committee-nodes.ts');
  return withUnconfirmedSession(terminal, options, async (session) => {
    const text = (value: unknown): string => (typeof value === 'string' ? value : '');
    return (await nodeStatuses(session)).flatMap(({ endpoint, status, replicas }) => {
      // Replicas count as one node, unless an upgrade has reached only some of them.
      const versions = new Set([...(replicas?.values() ?? [status])].map((one) => text(one?.['version'])));
      return [...versions].map((theirs) => ({ endpoint, org: text(status?.['org']), version: theirs }));
    });
  });
}
