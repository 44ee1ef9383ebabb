import type { ObjectPlace } from '../types/change.ts';
import { governs } from './match.ts';
import { matchesAnyGlob } from './pattern.ts';
import type { PolicySpec } from './policy.ts';

/** Whether the policy could match some change of this object, whatever it excludes. */
export function governsObject(spec: PolicySpec, { cluster, group, resource, namespace, name }: ObjectPlace): boolean {
  const match = spec.match.filter(
    ({ namespaces = ['*'], names = ['*'] }) => matchesAnyGlob(namespaces, namespace) && matchesAnyGlob(names, name),
  );
  return governs({ ...spec, match }, cluster, group, resource);
}
