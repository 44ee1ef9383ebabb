import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { ClusterRecord, UserBinding } from '../../../../src/types/chain.ts';
import { clusterNameOf, withReadSession } from '../../core/chain/session.ts';
import { clusterRecords, userBindings } from '../../../../src/review/chain/state-documents.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { printList, printOne, withoutKind, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

/** The format of `propose cluster -f`. */
interface ClusterJson {
  readonly metadata: { readonly name: string };
  readonly spec: Omit<ClusterRecord, 'name'>;
}

const clusterView: View<ClusterJson> = {
  kind: 'Cluster',
  name: ({ metadata }) => `cluster/${metadata.name}`,
  columns: [
    { header: 'NAME', cell: ({ metadata }) => metadata.name },
    { header: 'HOOKS', cell: ({ spec }) => spec.hooks.map(({ name, orgs }) => `${name}:${orgs.join('+')}`).join(',') },
    { header: 'OBSERVERS', cell: ({ spec }) => spec.observers.join(',') },
    { header: 'OPERATORS', cell: ({ spec }) => [...new Set(spec.operators?.map(({ user }) => user))].join(',') },
    { header: 'NAMESPACES', cell: ({ spec }) => spec.namespaces?.join(',') ?? '*' },
    { header: 'FAIL CLOSED', cell: ({ spec }) => spec.failClosed ?? 'all', isWide: true },
  ],
};

export async function clusters(terminal: Terminal, name: string | undefined, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async ({ reader }) => {
    const all = await clusterRecords(reader);
    const found = all
      .filter((record) => name === undefined || record.name === withoutKind(name, 'cluster'))
      .map(({ name: each, ...spec }): ClusterJson => ({ metadata: { name: each }, spec }));
    if (name === undefined) return printList(terminal, options, clusterView, found);
    const [only] = found;
    if (only === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `cluster/${withoutKind(name, 'cluster')}` });
    return printOne(terminal, options, clusterView, only);
  });
}

const bindingView: View<{ readonly spec: UserBinding }> = {
  kind: 'Binding',
  name: ({ spec }) => `binding/${spec.user}`,
  columns: [
    { header: 'USER', cell: ({ spec }) => spec.user },
    { header: 'ORG', cell: ({ spec }) => spec.org },
    { header: 'MEMBER', cell: ({ spec }) => spec.member ?? '<none>' },
    { header: 'CLUSTER', cell: ({ spec }) => spec.cluster },
  ],
};

export async function bindings(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async (session) => {
    const cluster = await clusterNameOf(session);
    const found = await userBindings(session.reader, cluster);
    await printList(
      terminal,
      options,
      bindingView,
      found.map((spec) => ({ spec })),
    );
  });
}
