import type { ChangeAttributes } from '../types/change.ts';
import { pathsFit } from './matching/changed-paths.ts';

const METADATA_PATHS = ['/metadata/**'];
const OWNER_PATHS = ['/metadata/ownerReferences/**'];
/** Fields by which a controller is told to delete the object: it has ended, nobody uses it, or its time is over. */
const ENDING_PATHS: Readonly<Record<string, readonly string[]>> = {
  '/pods/status': ['/status/phase'],
  '/persistentvolumes/': ['/spec/claimRef/**', '/spec/persistentVolumeReclaimPolicy'],
  '/persistentvolumes/status': ['/status/phase'],
  'batch/jobs/': ['/spec/ttlSecondsAfterFinished'],
};

/**
 * The change itself, and what else it amounts to. Most subresources such as `/status` also write metadata, which
 * changes the object itself. The garbage collector deletes objects whose owners do not exist, and other controllers
 * what some field tells them to, without waiting for the gate: so a change of these may be a deletion. An eviction
 * deletes its pod without another admission request, and a binding writes its labels and annotations to the pod.
 */
export function effectsOf(change: ChangeAttributes): readonly ChangeAttributes[] {
  const ofObject = { ...change, subresource: '' };
  const asDelete = { ...ofObject, operation: 'DELETE' as const };
  if (isEviction(change)) return [change, asDelete];
  if (isPodBinding(change)) return [change, { ...ofObject, resource: 'pods', operation: 'UPDATE' }];
  if (change.operation !== 'UPDATE') return [change];
  const writesMetadata = change.subresource !== '' && pathsFit(METADATA_PATHS, change, 'some path');
  const isEnding = pathsFit([...OWNER_PATHS, ...endingPathsOf(change)], change, 'some path');
  return [change, ...(writesMetadata ? [ofObject] : []), ...(isEnding ? [asDelete] : [])];
}

/**
 * The change under every name that the API has for the same thing. A proxy's name may carry a scheme and a port
 * (`http:web:80` is `web`), and a pod is bound by its `binding` or by posting to `bindings`.
 */
export function namesOf(change: ChangeAttributes): readonly ChangeAttributes[] {
  const { group, resource, subresource, name } = change;
  if (subresource === 'proxy') {
    const bare = bareName(name);
    return bare === name ? [change] : [change, { ...change, name: bare }];
  }
  if (group !== '') return [change];
  if (resource === 'bindings') return [change, { ...change, resource: 'pods', subresource: 'binding' }];
  if (resource === 'pods' && subresource === 'binding')
    return [change, { ...change, resource: 'bindings', subresource: '' }];
  return [change];
}

/** k8s.io/apimachinery/pkg/util/net SplitSchemeNamePort: `name`, `name:port`, `scheme:name:port`. */
function bareName(name: string): string {
  const parts = name.split(':');
  return (parts.length > 2 ? parts[1] : parts[0]) ?? '';
}

export function isPodBinding({ operation, group, resource, subresource }: ChangeAttributes): boolean {
  if (operation !== 'CREATE' || group !== '') return false;
  return (resource === 'pods' && subresource === 'binding') || (resource === 'bindings' && subresource === '');
}

function endingPathsOf({ group, resource, subresource }: ChangeAttributes): readonly string[] {
  const key = `${group}/${resource}/${subresource}`;
  return Object.hasOwn(ENDING_PATHS, key) ? (ENDING_PATHS[key] ?? []) : [];
}

/** True if the request deletes a pod within the limits of its PodDisruptionBudgets. */
export function isEviction(
  change: Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource'>,
): boolean {
  const { operation, group, resource, subresource } = change;
  return operation === 'CREATE' && group === '' && resource === 'pods' && subresource === 'eviction';
}
