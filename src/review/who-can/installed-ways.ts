/** The API server follows the installed webhook configuration, which lags behind the votes until somebody updates it. */
import { confirmedEntries, hookEntryName, revokedOperators, singleEntry, withoutZone } from '../../change/index.ts';
import { at, jsonEqual, listAt, textAt } from '../../change/json.ts';
import { coversScope, NO_ZONE } from '../../governance/scope-order.ts';
import { isClosed } from '../../governance/zone.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import type { GateScope } from '../../types/zone.ts';
import { subjectOf } from '../cluster/rbac.ts';
import { ALL_ACTS } from '../coverage/acts.ts';
import { enforcer, requestOf } from '../coverage/requests.ts';
import { entriesOf } from '../cluster/configurations.ts';
import { remembered } from '../remembered.ts';
import { permissionFor } from './abilities.ts';
import type { Facts } from './facts.ts';
import { open, type Way } from './ways.ts';

const WRITES = ALL_ACTS.flatMap(({ probes }) => probes).filter(({ namespace }) => namespace === undefined);

const gateOf = remembered(({ scopes, gate, unread }: Facts) => {
  if (scopes === undefined) return undefined;
  const { required, confirmed } = scopes;
  const entry = firstEntry(entriesOf(gate));
  const installed = entry === undefined && unread.includes('webhook configurations') ? confirmed : scopeOf(entry);
  return { entry, required, installed, isUpToDate: coversScope(installed, required) };
});

export function installedWays(facts: Facts, namespace: string): readonly Way[] {
  const { rules, rbac } = facts;
  const gate = gateOf(facts);
  if (gate === undefined) return [];
  const { entry, required, installed, isUpToDate } = gate;
  const isAsked = installed.namespaces?.includes(namespace) ?? true;
  const passes = (request: ChangeAttributes): boolean =>
    enforcer(rules, request) !== undefined &&
    (!isAsked || (isClosed(required.zone, request) && !isClosed(installed.zone, request)));
  const writers =
    isAsked && isUpToDate
      ? []
      : rbac.holders(
          WRITES.filter((probe) => passes(requestOf(rules, namespace, probe))).map(permissionFor),
          namespace,
        );
  const repairers = (required.zone?.recoveryUsers ?? []).map(subjectOf);
  const formerRepairers = (installed.zone?.recoveryUsers ?? [])
    .map(subjectOf)
    .filter((one) => !repairers.includes(one));
  const formerOperators = entry === undefined ? [] : revokedOperators(entry, rules.cluster.operators ?? []);
  const way = 'installed-gate';
  return [
    ...open({ way, how: isAsked ? 'write while the chain is down' : 'write where no gate is installed' }, writers),
    ...open({ way, how: 'still repair while the chain is down' }, formerRepairers),
    ...open({ way, how: 'still use a revoked exemption' }, formerOperators.map(subjectOf)),
    ...open({ way: 'repair' }, repairers),
  ];
}

/** A pair counts as the single entry that it replaces. Without its exact counterpart, a deciding entry fails open. */
function firstEntry(entries: readonly JsonObject[]): JsonObject | undefined {
  const first = entries.find((one) => textAt(one, 'name').endsWith(hookEntryName('')));
  if (first === undefined) return undefined;
  const single = singleEntry(first);
  return confirmedEntries(single).every((half) => entries.some((one) => jsonEqual(one, half))) ? single : first;
}

function scopeOf(entry: JsonObject | undefined): GateScope {
  if (entry === undefined) return { namespaces: [] };
  const zone = entry['failurePolicy'] === 'Ignore' ? NO_ZONE : withoutZone(entry).zone;
  const selected = listAt(entry, 'namespaceSelector', 'matchExpressions').find((one) => at(one, 'operator') === 'In');
  return { ...(zone && { zone }), ...(selected && { namespaces: listAt(selected, 'values') as readonly string[] }) };
}
