/** Changes that need no vote and may leave no record: harmless ones of a mutator, and status reports while the chain is down. */
import { isMutator, keepsBehaviour, mutableEntries, reachesAny } from '../../../../src/change/index.ts';
import { freesHarmlessMutators } from '../../../../src/governance/match.ts';
import { freesReports } from '../../../../src/governance/free-writes.ts';
import { governsObject } from '../../../../src/governance/governed-object.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ObjectPlace } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';

export function mayChangeUnrecorded(object: ObjectPlace, policies: readonly Policy[]): boolean {
  const governing = policies.filter(({ spec }) => governsObject(spec, object));
  return isMutator(object) && governing.length > 0 && governing.every(freesHarmlessMutators);
}

export async function differsHarmlessly(
  session: Session,
  object: ObjectPlace,
  sides: readonly JsonObject[],
): Promise<boolean> {
  const policies = isMutator(object) ? await policiesInForce(session) : [];
  const entries = mutableEntries(object.cluster, policies);
  return mayChangeUnrecorded(object, policies) && keepsBehaviour(sides, (match) => reachesAny(entries, [match]));
}

export async function hasFreeReports(session: Session, object: ObjectPlace): Promise<boolean> {
  const governing = (await policiesInForce(session)).filter(({ spec }) => governsObject(spec, object));
  return governing.length > 0 && governing.every(({ spec }) => freesReports(spec, [object.namespace]));
}
