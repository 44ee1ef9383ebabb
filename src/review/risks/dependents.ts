import { textAt } from '../../change/json.ts';
import { isOrphaning } from '../../codec/change-digest.ts';
import { someOf } from '../../codec/english.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { dependentsOf, readOwnership, type OwnedObject } from '../cluster/ownership.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { Remark } from '../remark.ts';
import { risk, type Risk } from './risk.ts';
import type { Sources } from '../sources.ts';
import type { ClusterReader } from '../cluster/reader.ts';

/** --full lifts both limits. */
const NAMESPACES_MAX = 5;
const NAMED_MAX = 5;
/** Controllers make these by the hundred, and they hold no data, so they are counted. Every other object is named. */
const COUNTED_KINDS = ['Pod', 'ReplicaSet', 'ControllerRevision', 'Endpoints', 'EndpointSlice', 'Job', 'Lease'];
const DATA_KINDS = ['PersistentVolumeClaim', 'PersistentVolume'];

interface Dependents {
  readonly namespace: string;
  readonly lost: readonly OwnedObject[];
  readonly notes: readonly string[];
}

const isNamespace = ({ group, resource }: ChangeAttributes): boolean => group === '' && resource === 'namespaces';

const unknown = (why: string): string => `deleting an object also deletes its dependents, which are not shown: ${why}`;

/** What the deletions among these changes take with them. No body says that, so it comes from the reader's own view of the cluster. */
export async function findDependents(
  sources: Sources,
  proposed: readonly ProposedChange[],
  isFull: boolean,
): Promise<{ readonly risks: readonly Risk[]; readonly remarks: readonly Remark[] }> {
  const changes = proposed.map(({ attributes }) => attributes);
  // Pods and hooks come and go all the time. Then only a dependent that nobody expects is worth a line.
  const isRoutine =
    !isFull &&
    proposed.every(
      ({ attributes: { operation, group, resource }, commitment }) =>
        operation !== 'DELETE' || commitment.passing || (group === '' && resource === 'pods'),
    );
  const cluster = changes[0]?.cluster ?? '';
  const deletions = changes.filter(
    (one) => one.operation === 'DELETE' && one.uid !== '' && (isNamespace(one) || !isOrphaning(one.options)),
  );
  const scopes = [...Map.groupBy(deletions, (one) => (isNamespace(one) ? one.name : one.namespace))];
  const searched = scopes.filter(([, owners], i) => isFull || i < NAMESPACES_MAX || owners.some(isNamespace));
  const found: Dependents[] = [];
  const notes: string[] = [];
  try {
    for (const [namespace, owners] of searched)
      found.push(await inScope(sources.clusters?.open(cluster), namespace, owners, isFull));
    if (searched.length < scopes.length)
      notes.push(unknown(`without --full, only ${NAMESPACES_MAX} namespaces are searched`));
  } catch (error) {
    // A voter needs neither kubectl nor an account in the cluster.
    if (!isChainError(error)) throw error;
    // kubectl follows its reason with lines of advice.
    const why = isChainError(error, 'CLI_KUBECTL') ? error.payload.reason.split('\n')[0] : error.message;
    notes.push(unknown(`cluster ${cluster} cannot be read (${why})`));
  }
  const risks = found.flatMap(({ namespace, lost }) =>
    risksOf(isRoutine ? lost.filter(({ kind }) => kind !== 'Pod') : lost, namespace, isFull),
  );
  const lines = new Set(isRoutine ? [] : [...found.flatMap((one) => one.notes), ...notes]);
  return { risks, remarks: [...lines].map((text) => ({ kind: 'dependents', level: 'unchecked', text })) };
}

async function inScope(
  kube: ClusterReader | undefined,
  namespace: string,
  owners: readonly ChangeAttributes[],
  isFull: boolean,
): Promise<Dependents> {
  if (kube === undefined) return { namespace, lost: [], notes: [unknown('you have no kube context')] };
  const { objects, gaps } = await readOwnership(kube, namespace, isFull);
  const uids = owners.map(({ uid }) => uid);
  const present = new Set(objects.map(({ uid }) => uid));
  const isEmptied = owners.some(isNamespace);
  if (isEmptied) {
    const live = await kube.get(`/api/v1/namespaces/${encodeURIComponent(namespace)}`).catch(orUndefined);
    present.add(textAt(live, 'metadata', 'uid'));
  }
  const lost = isEmptied ? objects.filter(({ uid }) => !uids.includes(uid)) : dependentsOf(objects, uids);
  const absent = owners.filter(({ uid }) => !present.has(uid)).map(({ resource, name }) => `${resource}/${name}`);
  // A reader who may not list a kind misses its objects anyway. Otherwise they may be looking at another cluster.
  const isExplained = !isFull && gaps.length > 0 && (objects.length === 0 || absent.length < owners.length);
  const hint = isFull || absent.length <= NAMED_MAX ? '' : ' (--full lists them)';
  const doubts = [
    ...gaps,
    ...(absent.length === 0 || isExplained
      ? []
      : [
          `kube context ${kube.name} does not show the reviewed ${someOf(absent, isFull ? Infinity : NAMED_MAX)}${hint}`,
        ]),
    ...(namespace === '' ? ['namespaces are not searched'] : []),
  ];
  const where = namespace === '' ? 'of cluster-scoped objects' : `in ${namespace}`;
  return {
    namespace,
    lost,
    notes: doubts.length === 0 ? [] : [`there may be dependents ${where} that are not shown: ${doubts.join('; ')}`],
  };
}

/** By kind, so that many Pods cannot hide one claim. */
function risksOf(lost: readonly OwnedObject[], namespace: string, isFull: boolean): readonly Risk[] {
  const { counted = [], named = [] } = Object.groupBy(
    Map.groupBy(lost, ({ kind }) => kind),
    ([kind]) => (!isFull && COUNTED_KINDS.includes(kind) ? 'counted' : 'named'),
  );
  const counts = counted.map(
    ([kind, { length }]) => `${length} ${kind.toLowerCase()}${length === 1 || kind.endsWith('s') ? '' : 's'}`,
  );
  return [
    ...named.map(([kind, all]) =>
      risk(
        DATA_KINDS.includes(kind) ? 'deletes-data' : 'deletes-dependents',
        `${kind.toLowerCase()} ${namespace && `${namespace}/`}${all.map(({ name }) => name).join(', ')}`,
      ),
    ),
    ...(counts.length === 0 ? [] : [risk('deletes-dependents', `${counts.join(', ')} in ${namespace}`)]),
  ];
}
