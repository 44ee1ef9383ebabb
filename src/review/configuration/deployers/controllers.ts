/** The controllers that became deployers by applying an approved change. The state has them under hashes, so the cluster must name the objects. */
import { isEnforcedIn } from '../../../governance/match.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { Policy } from '../../../governance/policy.ts';
import type { ClusterId } from '../../../types/brand.ts';
import { mapConcurrently } from '../../chain/concurrency.ts';
import { policiesInForce } from '../../chain/policies-in-force.ts';
import { evaluateOnState, registeredClusters } from '../../chain/state-documents.ts';
import { listOf } from '../../cluster/list-of.ts';
import { nameOf } from '../../cluster/objects.ts';
import { governedPlaces } from '../../coverage/deployers.ts';
import { distinct } from '../../coverage/selectors.ts';
import { orUndefined } from '../../../errors/or-undefined.ts';
import { namespaceObjects } from '../../who-can/namespace-objects.ts';
import type { Sources } from '../../sources.ts';
import type { ClusterReader } from '../../cluster/reader.ts';
import { acceptedIn } from '../../records/history.ts';

interface Found {
  readonly controllers: readonly { readonly user: string; readonly namespace: string; readonly policy: Policy }[];
  /** The clusters and namespaces that the answer lacks. */
  readonly unread: readonly string[];
}

/** Each is a run of kubectl that lists a whole namespace. */
const LISTED_AT_ONCE = 2;

/** Only the cluster of the kube context is read. */
export async function knownControllers(sources: Sources): Promise<Found> {
  const [policies, registered] = await Promise.all([policiesInForce(sources), registeredClusters(sources.reader)]);
  const enforcedIn = (cluster: string): readonly Policy[] => policies.filter(({ spec }) => isEnforcedIn(spec, cluster));
  const clusters = registered.filter((cluster) => enforcedIn(cluster).length > 0);
  const kube = sources.clusters?.open();
  const named = await sources.clusters?.current();
  const here = clusters.find((cluster) => cluster === named);
  const found = kube && here && (await controllersIn(sources, kube, here, enforcedIn(here)).catch(orUndefined));
  const others = clusters.filter((cluster) => !found || cluster !== here).map((cluster) => `cluster ${cluster}`);
  return found ? { ...found, unread: [...found.unread, ...others] } : { controllers: [], unread: others };
}

async function controllersIn(
  sources: Sources,
  kube: ClusterReader,
  cluster: ClusterId,
  policies: readonly Policy[],
): Promise<Found | undefined> {
  const patterns = distinct(policies.flatMap(({ spec }) => governedPlaces(spec)));
  const all = patterns.some((one) => one.includes('*'))
    ? (await listOf(kube, '/api/v1/namespaces'))?.map(nameOf)
    : patterns;
  if (all === undefined) return undefined;
  const namespaces = all.filter((name) => matchesAnyGlob(patterns, name));
  const parts = await mapConcurrently(namespaces, LISTED_AT_ONCE, async (namespace): Promise<Found> => {
    const { objects, isPartial } = await namespaceObjects(kube, namespace);
    const users = await evaluateOnState(sources.reader, (docs) =>
      objects.flatMap((object) => acceptedIn(docs, { ...object, cluster, namespace }).controllers ?? []),
    );
    const covering = policies.filter(({ spec }) => matchesAnyGlob(governedPlaces(spec), namespace));
    return {
      controllers: distinct(users).flatMap((user) => covering.map((policy) => ({ user, namespace, policy }))),
      unread: isPartial ? [namespace] : [],
    };
  });
  return { controllers: parts.flatMap((one) => one.controllers), unread: parts.flatMap((one) => one.unread) };
}
