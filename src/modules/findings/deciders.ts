/** Who ratifies a finding. From app version 12 on, that depends on the owners of its objects. */
import { organisations, readPolicies } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { ChainView, Deciders } from '../../execution/execution.ts';
import type { Person } from '../../governance/author.ts';
import { hasCommittee } from '../../governance/electors.ts';
import { governsObject } from '../../governance/governed-object.ts';
import { coversPolicies } from '../../governance/requirement.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import { idOf, namesPeople, personOf } from '../../governance/teams/roster.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { actsForTeam } from '../committee/teams.ts';
import type { Proposal } from '../proposals/types.ts';
import { possibleRepairers } from './repairers.ts';
import { findingKey } from './state-keys.ts';
import type { Finding } from './types.ts';

/** Only a complete list of objects in namespaces can be left to others than the committee. */
export function decidersOfObjects(docs: ReadDocuments, { cluster, kind, objects, reports }: Finding): Deciders {
  // Once a full list is ratified, observers also accept the deletions that it had no room for.
  const hasRoom = objects.length > 0 && objects.length < FINDING_OBJECTS_MAX;
  const isComplete = hasRoom && reports.every(({ objectCount }) => objectCount <= objects.length);
  if (kind !== 'unattributed' || !isComplete || objects.some(({ namespace }) => namespace === '')) return 'committee';
  const policies = readPolicies(docs);
  // A ratified object counts as approved under each of these.
  const governing = policies.filter(({ spec }) => objects.some((one) => governsObject(spec, { ...one, cluster })));
  const [team, ...others] = new Set(objects.map(({ namespace }) => ownerOf(policies, cluster, namespace)));
  if (others.length > 0) return 'committee';
  const isOwn = governing.length > 0 && governing.every(({ spec }) => spec.owner === team);
  if (team !== undefined) return isOwn ? governing : 'committee';
  const isPlain = !governing.some(({ spec }) => namesPeople(spec.require));
  return isPlain && hasCommittee(organisations(docs)) ? 'everybody' : 'committee';
}

/** Whether the voters of this proposal may still decide. Owners, policies and the finding can all change during a vote. */
export function mayStillDecide(docs: ReadDocuments, { requirements }: Proposal, deciders: Deciders): boolean {
  if (requirements.some(({ team }) => team !== undefined))
    return typeof deciders !== 'string' && coversPolicies(requirements, deciders);
  return (
    deciders === 'everybody' || requirements.some(({ committee }) => committee) || !hasCommittee(organisations(docs))
  );
}

export function findingDeciders(x: ChainView, change: ConfigChanges['finding-ratify'], proposer: Person): Deciders {
  const finding = x.docs.get(findingKey(change.cluster, change.finding));
  const deciders = finding === undefined ? 'committee' : decidersOfObjects(x.docs, finding);
  const team = typeof deciders === 'string' ? undefined : deciders[0]?.spec.owner;
  if (team === undefined) return deciders;
  // The two votes of a team have no rule that keeps a member from judging what may be their own repair.
  const hasSeat = (id: string): boolean => id === idOf(proposer) || actsForTeam(x.docs, personOf(id), team);
  return possibleRepairers(x, change).some(hasSeat) ? 'committee' : deciders;
}
