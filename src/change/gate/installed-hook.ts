/** Separates what votes change in a webhook's entries (zone, namespaces, operators) from the rest, whose hash the chain expects. */
import { coversScope } from '../../governance/scope-order.ts';
import type { OperatorWrites } from '../../types/chain.ts';
import type { JsonObject } from '../../types/json.ts';
import type { GateScope, GateScopes } from '../../types/zone.ts';
import { jsonEqual, textAt } from '../json.ts';
import { hookEntryName } from './hook-entry.ts';
import { withoutOperators } from './operator-exemptions.ts';
import { RECORD_HOOK, selectorOf } from './webhook-configuration.ts';
import { openEntryName, withoutZone, zoneEntries } from './zone-entries.ts';

/** The only flaw that depends on votes. */
export const NARROWED = 'it no longer fails closed for all that observers have confirmed';

export interface InstalledHook {
  /** What is compared with the expected entry. With a flaw it wraps the entries as they are, so that only a ratification makes it the expected one. */
  readonly entry: JsonObject;
  readonly scope: GateScope;
  readonly flaw?: string;
}

/** The webhook in the entries of one webhook configuration; undefined if they lack it. */
export function installedHook(
  entries: readonly JsonObject[],
  hook: string,
  scopes: GateScopes,
  operators: readonly OperatorWrites[],
): InstalledHook | undefined {
  const named = (name: string): JsonObject | undefined => entries.find((entry) => textAt(entry, 'name') === name);
  const closed = named(hookEntryName(hook));
  if (closed === undefined) return undefined;
  const { entry: single, zone } = hook === RECORD_HOOK ? { entry: closed } : withoutZone(closed);
  const { entry, namespaces } = withFirstNamespaces(single, scopes);
  const scope = { ...(namespaces && { namespaces }), ...(zone && { zone }) };
  const openName = openEntryName(hookEntryName(hook));
  const open = named(openName) ?? null;
  const flawed = (flaw: string): InstalledHook => ({ entry: { closed, open }, scope, flaw });
  if (!jsonEqual(open, zone === undefined ? null : zoneEntries(single, zone)[1]))
    return flawed(`${openName} ${open === null ? 'is missing' : 'is not its counterpart'}`);
  const { confirmed, required } = scopes;
  if (!coversScope(scope, required) && !coversScope(scope, confirmed)) return flawed(NARROWED);
  return { entry: withoutOperators(entry, operators).entry, scope };
}

/** Votes append namespaces, so an honest entry selects a prefix of the record's list. Any other selector stays, and differs from the expected one. */
function withFirstNamespaces(
  entry: JsonObject,
  { first: { namespaces: first }, required: { namespaces: required = [] } }: GateScopes,
): { readonly entry: JsonObject; readonly namespaces?: readonly string[] } {
  if (first === undefined) return { entry };
  for (let length = required.length; length > first.length; length--) {
    const namespaces = required.slice(0, length);
    if (jsonEqual(entry['namespaceSelector'], selectorOf(namespaces)))
      return { entry: { ...entry, namespaceSelector: selectorOf(first) }, namespaces };
  }
  return { entry, namespaces: first };
}
