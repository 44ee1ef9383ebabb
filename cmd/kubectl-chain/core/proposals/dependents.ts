import { isOrphaning } from '../../../../src/codec/change-digest.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { sessionInCluster, withClusterContext, type Session } from '../chain/session.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { dependentsOf, readOwnership } from '../cluster/ownership.ts';
import { printable } from '../terminal/printable.ts';
import type { LoadedProposal } from './proposal.ts';

/** --full lifts both limits. */
const NAMESPACES_MAX = 5;
const NAMED_MAX = 5;

type Change = Pick<ChangeAttributes, 'operation' | 'options' | 'resource' | 'namespace' | 'name' | 'uid'>;

const unknown = (why: string): string =>
  `note: a deletion also deletes what its object owns, which is not shown: ${why}`;

/** What the deletions among these changes take with them. No body says that, so it comes from the reader's own view of the cluster. */
export async function dependentsText(
  session: Session,
  cluster: string,
  changes: readonly Change[],
  isFull: boolean,
): Promise<string> {
  const deletions = changes.filter(
    ({ operation, options, uid }) => operation === 'DELETE' && uid !== '' && !isOrphaning(options),
  );
  const scopes = [...Map.groupBy(deletions, ({ namespace }) => namespace)];
  const searched = isFull ? scopes : scopes.slice(0, NAMESPACES_MAX);
  const lines = new Set<string>();
  try {
    for (const [namespace, owners] of searched)
      for (const line of await scopeLines(sessionIn(session, cluster), namespace, owners, isFull)) lines.add(line);
    if (searched.length < scopes.length)
      lines.add(unknown(`without --full, only ${NAMESPACES_MAX} namespaces are searched`));
  } catch (error) {
    // A voter needs neither kubectl nor an account in the cluster.
    if (!isChainError(error)) throw error;
    lines.add(unknown(`cluster ${cluster} cannot be read (${error.message.split('\n')[0]})`));
  }
  return [...lines].map((line) => `${printable(line)}\n`).join('');
}

/** The same for the changes that a proposal may still make. */
export function proposalDependents(
  session: Session,
  { proposal, details, uses }: LoadedProposal,
  isFull: boolean,
): Promise<string> {
  const waiting = (details?.changes ?? []).filter((_, i) => isLive(proposal) && uses[i] === undefined);
  return dependentsText(session, proposal.cluster, waiting, isFull);
}

const sessionIn = (session: Session, cluster: string): Session =>
  (session.options.clusterName ?? cluster) === cluster
    ? withClusterContext(session, cluster)
    : sessionInCluster(session, cluster);

async function scopeLines(
  { terminal, options, context }: Session,
  namespace: string,
  owners: readonly Change[],
  isFull: boolean,
): Promise<readonly string[]> {
  // kubectl would call a default address.
  if (context.server === '') return [unknown('you have no kube context')];
  const { objects, gaps } = await readOwnership(new KubeApi(terminal, options), namespace);
  const named = (names: readonly string[]): string =>
    isFull || names.length <= NAMED_MAX
      ? names.join(', ')
      : `${names.slice(0, NAMED_MAX).join(', ')} and ${names.length - NAMED_MAX} more (--full names them)`;
  const dependents = dependentsOf(
    objects,
    owners.map(({ uid }) => uid),
  );
  // By kind, so that many Pods cannot hide one claim.
  const kinds = [...Map.groupBy(dependents, ({ kind }) => kind)].map(
    ([kind, all]) => `${kind} ${named(all.map(({ name }) => name))}`,
  );
  const absent = owners
    .filter(({ uid }) => !objects.some((one) => one.uid === uid))
    .map(({ resource, name }) => `${resource}/${name}`);
  const doubts = [
    ...gaps,
    ...(absent.length === 0 ? [] : [`kube context ${context.name} does not show the reviewed ${named(absent)}`]),
    ...(namespace === '' ? ['namespaces are not searched'] : []),
  ];
  const where = namespace === '' ? 'of cluster-scoped objects' : `in namespace ${namespace}`;
  return [
    ...(kinds.length === 0
      ? []
      : [`warning: the deletions ${where} also delete these dependents: ${kinds.join('; ')}`]),
    ...(doubts.length === 0
      ? []
      : [`note: the deletions ${where} may delete dependents that are not shown: ${doubts.join('; ')}`]),
  ];
}
