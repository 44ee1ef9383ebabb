import { allOf } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { matchedPolicies } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import { unknownChange } from '../../governance/possible-policy.ts';
import { sessionsOf } from '../../modules/admission/grants/sessions.ts';
import type { AttestedChange, ChangeAttributes } from '../../types/change.ts';
import { isSessionGrant, type GrantName, type SessionGrant } from '../../types/grant.ts';

const REQUESTS = {
  attach: { operation: 'CONNECT', subresource: 'attach' },
  discard: { operation: 'DELETE', subresource: '' },
} as const;
const DEEDS = { attach: 'attaching to the Pod', discard: 'deleting the Pod' };

/** The request that a grant of a throwaway Pod admits. */
export function sessionRequest(name: SessionGrant, pod: ChangeAttributes): ChangeAttributes {
  const { cluster, group, resource, namespace, user, groups } = pod;
  return { ...unknownChange({ cluster, group, resource, namespace, name: pod.name, ...REQUESTS[name] }), user, groups };
}

/**
 * The grants of a change without those of a throwaway Pod that do not hold: a policy that had no vote governs their request, or a later write has
 * ended them. `usedBy`: the proposal, once the change is applied.
 */
export function withSessions(
  docs: ReadDocuments,
  unvoted: readonly Policy[],
  { attributes }: Pick<AttestedChange, 'attributes'>,
  listed: readonly GrantName[],
  usedBy: number | undefined,
): { readonly names: readonly GrantName[]; readonly stricter: readonly string[] } {
  const policiesOf = (name: SessionGrant): string =>
    allOf(matchedPolicies(unvoted, sessionRequest(name, attributes)).map((policy) => policy.name));
  // The body does not have the name that a generated Pod got in the end.
  const hasEnded = (name: SessionGrant): boolean =>
    usedBy !== undefined &&
    !attributes.generatedName &&
    !sessionsOf(docs, nativeBackend.sha256, attributes).some(
      ({ proposal, names }) => proposal === usedBy && names.includes(name),
    );
  return {
    names: listed.filter((name) => !isSessionGrant(name) || (policiesOf(name) === '' && !hasEnded(name))),
    stricter: listed
      .filter(isSessionGrant)
      .flatMap((name) =>
        policiesOf(name) ? `${DEEDS[name]} needs another vote under policy ${policiesOf(name)}` : [],
      ),
  };
}
