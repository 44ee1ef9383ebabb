import type { Hash } from '../../types/brand.ts';
import type { Finding } from './types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { isOpenFinding } from '../../change/index.ts';
import { clusterRecord, observersNeeded } from '../../execution/active-config.ts';
import { checkReplaces, invalidConfig } from '../../execution/config-refusal.ts';
import type { Execution } from '../../execution/execution.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { readProposal } from '../proposals/proposals.ts';
import { decidersOfObjects, mayStillDecide } from './deciders.ts';
import { openEpisodes, saveFinding } from './finding.ts';
import { factsHash, factsOf } from './finding-facts.ts';
import { acceptThrough, expectHook } from './expected-hooks.ts';
import { findingKey } from './state-keys.ts';
import { closeIncidentRefusals } from '../admission/incident-refusals.ts';
import { acceptFound } from '../admission/results/ratification.ts';

/**
 * A vote accepts a finding as it is: objects stay, and a changed webhook entry becomes the expected one. The vote
 * names the facts, so it fails if observers have agreed on more since. Throws GOVERNANCE_CONFIG_INVALID,
 * GOVERNANCE_CONFIG_CONFLICT.
 */
export function ratifyFinding(
  x: Execution,
  { type, cluster: name, finding: id, replaces }: Extract<ConfigChange, { type: 'finding-ratify' }>,
  proposal: number,
): void {
  const cluster = clusterRecord(x.docs, name);
  const finding = x.docs.get(findingKey(name, id));
  const title = `finding/${id}`;
  if (cluster === undefined || finding === undefined) throw invalidConfig(type, `cluster ${name} has no ${title}`);
  if (!isOpenFinding(finding)) throw invalidConfig(type, `${title} is ${finding.state}`);
  const facts = factsOf(finding, cluster.observers, observersNeeded(x.validators.length, cluster));
  checkReplaces(type, title, factsHash(x.chain.sha256, facts), replaces);
  const deciders = decidersOfObjects(x.docs, finding);
  // A trial has no proposal.
  const voted = readProposal(x.docs, proposal);
  if (voted !== undefined && !mayStillDecide(x.docs, voted, deciders))
    throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name: title });
  // Only the committee can accept what a finding does not list, because that may be in any namespace.
  const acceptsOlder = deciders === 'committee';
  const full = acceptsOlder ? otherFullFindings(x, cluster, finding) : [];
  const earlier = full.find((other) => other.id < id);
  if (earlier !== undefined)
    throw invalidConfig(
      type,
      `ratifying ${title} would also accept the objects that finding/${earlier.id} had no room to list: resolve or ratify that one first`,
    );
  const vote = x.appVersion < SINCE_VERSION.rights ? {} : { proposal };
  saveFinding(x, {
    ...finding,
    ...vote,
    ...(!acceptsOlder && { onlyListed: true }),
    state: 'RATIFIED',
    closedMs: x.timeMs,
  });
  // A finding that too few organisations have confirmed changes nothing else.
  if (finding.state !== 'CONFIRMED') return;
  if (facts.kind === 'unattributed') {
    for (const object of facts.objects) acceptFound(x, finding, object, proposal);
    const repair = { users: cluster.recoveryUsers ?? [], atMs: finding.openedMs };
    closeIncidentRefusals(
      x,
      facts.objects.map((object) => ({ ...repair, place: { ...object, cluster: name } })),
    );
  }
  if (facts.kind === 'webhook') expectHook(x, name, facts.subject, facts.value as Hash | '');
  // A refusal because of a later finding would let two block each other. Observers still accept the listed versions.
  if (acceptsOlder && facts.kind === 'unattributed' && facts.throughVersion !== '' && full.length === 0)
    acceptThrough(x, name, facts.throughVersion);
}

/** Observers accept every older version except those that an open finding lists. So a vote could accept what these count beyond their lists. */
function otherFullFindings(
  x: Execution,
  cluster: ClusterRecord,
  { id, kind, subject, state }: Finding,
): readonly Finding[] {
  if (x.appVersion < SINCE_VERSION.separateFindings || kind !== 'unattributed' || state !== 'CONFIRMED') return [];
  return openEpisodes(x, cluster.name, { finding: kind, subject }).filter(
    (other) => other.id !== id && other.state === 'CONFIRMED' && other.objects.length >= FINDING_OBJECTS_MAX,
  );
}
