import type { ChangeAttributes, ObjectPlace } from '../types/change.ts';
import { governs, isAbout } from './match.ts';
import { matchesAnyGlob } from './pattern.ts';
import type { Policy, PolicySpec, Selector } from './policy.ts';
import { candidatePolicies } from './matching/policy-index.ts';

/** Observers compare these objects with their whole history, whatever the policies say. */
const ALWAYS_CONCERNED_GROUP = 'admissionregistration.k8s.io';
const PLACE_FIELDS = ['resources', 'namespaces', 'names', 'scopes', 'secretTypes'];

/** Whether the policy could match some change of this object, whatever it excludes. */
export function governsObject(spec: PolicySpec, { cluster, group, resource, namespace, name }: ObjectPlace): boolean {
  const match = spec.match.filter(
    ({ namespaces = ['*'], names = ['*'] }) => matchesAnyGlob(namespaces, namespace) && matchesAnyGlob(names, name),
  );
  return governs({ ...spec, match }, cluster, group, resource);
}

export const policiesOfObject = (policies: readonly Policy[], object: ObjectPlace): readonly Policy[] =>
  candidatePolicies(policies, object).filter(({ spec }) => governsObject(spec, object));

/**
 * Whether a policy is about any write of this object, even if it only warns. An exempt write counts too: it changed a governed object without votes, and
 * observers compare the object with it. Nodes keep the values of these objects; no block depends on this.
 */
export function concernsObject(policies: readonly Policy[], write: ChangeAttributes): boolean {
  if (write.group === ALWAYS_CONCERNED_GROUP) return true;
  return candidatePolicies(policies, write).some(
    ({ spec }) => isAbout(withoutExemptions(spec), write) || reaches(spec, write),
  );
}

function reaches(spec: PolicySpec, write: ChangeAttributes): boolean {
  const isClusterScoped = write.namespace === '' || (write.group === '' && write.resource === 'namespaces');
  const match = spec.match.filter(({ scopes }) => scopes === undefined || isClusterScoped);
  const { mode: _mode, ...enforced } = spec;
  return (
    governsObject({ ...enforced, match }, write) && isAbout({ ...withoutExemptions(spec), match: [{}] }, editOf(write))
  );
}

type Matching = Parameters<typeof isAbout>[0];
const unexempted = new WeakMap<PolicySpec, Matching>();

/** The policy with only those exclusions that take whole objects out of it, whoever writes whatever to them. */
export function withoutExemptions(policy: PolicySpec): Matching {
  return unexempted.getOrInsertComputed(policy, ({ exclude, deployers: _deployers, ...spec }) => {
    const namesObjects = (entry: Selector): boolean =>
      Object.keys(entry).every((field) => PLACE_FIELDS.includes(field));
    return { ...spec, exclude: exclude.filter(namesObjects) };
  });
}

/** An update of the object itself that has no other effect. Without the attributes of a write, nobody in particular makes it. */
export function editOf(object: ObjectPlace & Partial<ChangeAttributes>): ChangeAttributes {
  const unknown = { version: '', uid: '', resourceVersion: '', user: '', groups: [], generatedName: false };
  return { ...unknown, ...object, operation: 'UPDATE', subresource: '', options: '', paths: [], pathsTruncated: false };
}

/** Those of the policies in force that had begun before this block. */
export const begunBefore = (policies: readonly Policy[], height: number): readonly Policy[] =>
  policies.filter(({ sinceHeight = 0, firstHeight = sinceHeight }) => firstHeight < height);
