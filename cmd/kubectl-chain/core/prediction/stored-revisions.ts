/**
 * Helm deletes what a stored revision names and the chart lacks, and a rollback writes what it names. Nobody has voted
 * on these Secrets, and no webhook is asked about the gate.
 */
import { isObject, listAt, textAt } from '../../../../src/change/json.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { clusterOf, type Session } from '../chain/session.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { isGate } from '../../../../src/review/cluster/configurations.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import type { HelmRelease } from './applied-by.ts';
import { revisionIn, revisionSecrets, yamlStream } from './helm-release.ts';
import { keyOf } from './hooks-and-removals.ts';
import { locateObjects, withLive, type ObjectWithLive } from './predict-request.ts';

/** The chain's labels begin with it, and so do the default names of its objects outside namespaces. */
const OURS = 'kubectl-chain';

/**
 * Checks every revision: Helm chooses one by its content and not by its labels, and `helm rollback` takes any.
 * `namespace`: that of the release's objects. Throws CLI_HELM_REVISION.
 */
export async function checkStoredRevisions(
  session: Session,
  kube: KubeApi,
  release: HelmRelease,
  namespace: string,
): Promise<void> {
  const checked = new Set<string>();
  for (const secret of (await ifPermitted(revisionSecrets(kube, release)))?.toReversed() ?? []) {
    const refusal = (reason: string): ChainError =>
      new ChainError('CLI_HELM_REVISION', { secret: `${release.storage}/${nameOf(secret)}`, reason });
    const documents = documentsIn(secret);
    if (documents === undefined) throw refusal('is not in the format that Helm writes');
    // Revisions differ little.
    const fresh = documents.filter((text) => !checked.has(text));
    for (const text of fresh) checked.add(text);
    const { chainNamespace } = await clusterOf(session);
    const found = (await namedObjects(kube, namespace, fresh, chainNamespace)).find(
      (one) => !isOwnedBy(release, namespace, one.old) && isOfChain(one, namespace, chainNamespace),
    );
    if (found === undefined) continue;
    const name = [found.namespace, nameOf(found.object)].filter(Boolean).join('/');
    throw refusal(`would make Helm change or delete ${found.resource.kind} ${name}, which belongs to the chain`);
  }
}

/** The YAML documents on which a later command acts. Undefined if Helm might read others. */
function documentsIn(secret: JsonObject): readonly string[] | undefined {
  let revision: Json;
  try {
    revision = revisionIn(secret);
  } catch {
    return undefined;
  }
  const hooks = listAt(revision, 'hooks');
  // Go would take `Manifest` for `manifest`.
  const isPlain = (one: Json): boolean => isObject(one) && Object.keys(one).every((key) => /^[a-z_]+$/.test(key));
  if (![revision, ...hooks].every(isPlain)) return undefined;
  const runsLater = (hook: Json): boolean =>
    listAt(hook, 'events').some((event) => typeof event !== 'string' || !/-(install|upgrade)$/.test(event));
  return [revision, ...hooks.filter(runsLater)].flatMap((one) => textAt(one, 'manifest').split(/(?:^|\n)---[^\n]*/));
}

/** Those that could be the chain's. */
async function namedObjects(
  kube: KubeApi,
  namespace: string,
  documents: readonly string[],
  chainNamespace: string | undefined,
): Promise<readonly ObjectWithLive[]> {
  if (documents.length === 0) return [];
  // kubectl parses as Helm does.
  const objects = await kube.readStream(yamlStream(documents)).catch((error: unknown) => {
    if (!isChainError(error, 'CLI_FILE')) throw error;
    return [];
  });
  const served: JsonObject[] = [];
  for (const one of objects)
    if (await kube.resourceOf(textAt(one, 'apiVersion'), textAt(one, 'kind'))) served.push(one);
  const located = (await locateObjects(kube, namespace, served)).filter(
    (one) => chainNamespace === undefined || ['', chainNamespace].includes(one.namespace),
  );
  const distinct = [...new Map(located.map((one) => [keyOf(one), one])).values()];
  return (await ifPermitted(withLive(kube, distinct))) ?? distinct.map((one) => ({ ...one, old: null }));
}

/** The chain's own chart is a release too. */
const isOwnedBy = ({ release }: HelmRelease, namespace: string, live: JsonObject | null): boolean =>
  textAt(live, 'metadata', 'annotations', 'meta.helm.sh/release-name') === release &&
  textAt(live, 'metadata', 'annotations', 'meta.helm.sh/release-namespace') === namespace;

/** `home`: the namespace of the release. */
function isOfChain(
  { resource, namespace, object, old }: ObjectWithLive,
  home: string,
  chainNamespace?: string,
): boolean {
  if (old !== null && (isGate(old) || textAt(old, 'metadata', 'labels', 'app.kubernetes.io/name').startsWith(OURS)))
    return true;
  const name = nameOf(object);
  if (resource.kind === 'Namespace') return name === chainNamespace;
  return home !== chainNamespace && (namespace === '' ? name.startsWith(OURS) : namespace === chainNamespace);
}
