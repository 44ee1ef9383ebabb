import type { ChangeAttestation } from '../types/change.ts';
import type { Json, JsonObject } from '../types/json.ts';
import { isList, isObject, member, textAt, without, withMember } from './json.ts';

/** An object before and after an approved change, from its body. */
export interface ObjectPair {
  readonly old: JsonObject | null;
  readonly new: JsonObject | null;
}

const OBSERVED = 'observed:';

/** Replaces an admission request's uid if observers attest a change for which the API server called no webhook. */
export function observedUid(id: string): string {
  return `${OBSERVED}${id}`;
}

/** Whether observers attested the change after it was made, instead of webhooks before it. */
export function isObserved({ admissionUid }: Pick<ChangeAttestation, 'admissionUid'>): boolean {
  return admissionUid.startsWith(OBSERVED);
}

/**
 * Names of the webhooks in a webhook configuration whose certificate authority (`caBundle`) an approval has set. All others are managed by the
 * controller of the webhook, which sets the field and renews it. `changes`: the approved ones, oldest first.
 */
export function approvedCaBundles(changes: readonly ObjectPair[]): ReadonlySet<string> {
  const approved = new Set<string>();
  for (const { old, new: changed } of changes)
    for (const hook of hooksOf(changed)) {
      const name = textAt(hook, 'name');
      const before = hooksOf(old).find((other) => textAt(other, 'name') === name);
      const authority = caBundleOf(hook);
      if (authority === caBundleOf(before)) continue;
      if (authority === '') approved.delete(name);
      else approved.add(name);
    }
  return approved;
}

/**
 * The part of a normalised object that an approval decides: without its status, which is a report, without its uid, and without authorities that no
 * approval has set.
 */
export function approvedContent(object: JsonObject | null, approved: ReadonlySet<string>): JsonObject | null {
  if (object === null) return null;
  const metadata = member(object, 'metadata');
  const rest = withMember(
    without(object, ['status']),
    'metadata',
    isObject(metadata) ? without(metadata, ['uid']) : undefined,
  );
  const hooks = member(object, 'webhooks');
  if (!isList(hooks)) return rest;
  return withMember(
    rest,
    'webhooks',
    hooks.map((hook) => (approved.has(textAt(hook, 'name')) ? hook : withoutCaBundle(hook))),
  );
}

function withoutCaBundle(hook: Json): Json {
  const client = member(hook, 'clientConfig');
  return isObject(hook) && isObject(client) ? withMember(hook, 'clientConfig', without(client, ['caBundle'])) : hook;
}

function hooksOf(object: JsonObject | null): readonly Json[] {
  const hooks = member(object ?? undefined, 'webhooks');
  return isList(hooks) ? hooks : [];
}

/** Empty if there is none; some tools write a line feed as a placeholder for the certificate. */
function caBundleOf(hook: Json | undefined): string {
  const bundle = textAt(hook, 'clientConfig', 'caBundle');
  return bundle === 'Cg==' ? '' : bundle;
}
