import { askedSeconds, shortensGracePeriod } from '../../../change/index.ts';
import { changeDigests } from '../../../codec/change-digest.ts';
import type { Sha256 } from '../../../ports/crypto.ts';
import type { Hash } from '../../../types/brand.ts';
import type { AttestedChange } from '../../../types/change.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { mayForceEarlier } from '../legacy/earlier-deletions.ts';
import type { Request } from '../request.ts';
import { acceptedState } from './accepted-state.ts';
import type { ObjectState } from './reviewed-base.ts';

/** `by`: what the request has in common with it. */
export type ReviewedForm = AttestedChange & { readonly by: 'result' | 'delta' };

/** Each form in which voters may have seen a request. */
export function reviewedForms(request: Request, state: ObjectState): readonly ReviewedForm[] {
  const { sha256, change } = request;
  const lasting = acceptedState(state.results);
  const replicas = lasting?.adopted ? null : lasting?.replicas;
  const forms = asReviewed(sha256, change, state).flatMap(({ by, reviewed }) =>
    [reviewed, ...withReplicas(sha256, reviewed, replicas)].map((one) => ({ ...one, by })),
  );
  return [...forms, ...withOtherGracePeriods(request).map((one) => ({ ...one, by: 'result' as const }))];
}

/**
 * The other deletions of a Pod whose approval admits this one. That of an ordinary deletion admits a longer grace period.
 * That of a forced one admits the single second that kubectl sends for `--grace-period=0` without `--force`, and still
 * holds if the Pod has ended meanwhile.
 */
function withOtherGracePeriods(request: Request): readonly AttestedChange[] {
  const { sha256, change, appVersion } = request;
  const asked = askedSeconds(change.attributes);
  if (appVersion < SINCE_VERSION.gracePeriods || asked === undefined) return [];
  const { gracePeriod, ...attributes } = change.attributes;
  const formOf = (other: AttestedChange['attributes']): AttestedChange => ({
    ...change,
    digest: changeDigests(sha256, other, change.commitment),
  });
  const ordinary = formOf(attributes);
  const isGentle = !shortensGracePeriod(change.attributes) || mayForceEarlier(request, ordinary);
  return [
    ...(gracePeriod !== undefined && isGentle ? [ordinary] : []),
    ...(asked <= 1 ? [formOf({ ...attributes, gracePeriod: { asked: 0, usual: asked } })] : []),
  ];
}

/** The change itself, and the results under which voters may have approved it: those of the same difference, or with paths that are ignored by now. */
function asReviewed(
  sha256: Sha256,
  change: AttestedChange,
  { witnessed }: ObjectState,
): readonly { readonly by: 'result' | 'delta'; readonly reviewed: AttestedChange }[] {
  const { result, exact, delta } = change.commitment;
  // Somebody may have made the object a hook since its review, and a hook may be deleted without votes.
  const { passing: _passing, ...unmarked } = change.commitment;
  const leadingTo = (other: Hash, marked: AttestedChange['commitment']): AttestedChange => {
    const commitment = { ...marked, result: other };
    return { ...change, commitment, digest: changeDigests(sha256, change.attributes, commitment) };
  };
  const alike = witnessed.reviews.filter((one) => delta !== undefined && one.delta === delta && one.result !== result);
  return [
    { by: 'result', reviewed: change },
    ...(exact === undefined ? [] : [{ by: 'result' as const, reviewed: leadingTo(exact, change.commitment) }]),
    ...[...new Set(alike.map((one) => one.result))].map((other) => ({
      by: 'delta' as const,
      reviewed: leadingTo(other, unmarked),
    })),
  ];
}

/**
 * The same result as other voters saw it, because an autoscaler may change the replicas meanwhile. A request that keeps
 * the replicas also matches an approval for exactly this number, and a request for the approved number also matches an
 * approval that kept it.
 */
function withReplicas(
  sha256: Sha256,
  change: AttestedChange,
  approved: number | null | undefined,
): readonly AttestedChange[] {
  const { attributes, commitment } = change;
  const { replicas } = commitment;
  if (replicas === undefined || (replicas.asked !== replicas.was && replicas.asked !== approved)) return [];
  const was = replicas.asked === replicas.was ? null : replicas.asked;
  const asked = { ...commitment, replicas: { ...replicas, was } };
  return [{ ...change, commitment: asked, digest: changeDigests(sha256, attributes, asked) }];
}
