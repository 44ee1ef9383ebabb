import { byNode } from '../../execution/signers.ts';
import { executeFinding } from './finding.ts';
import { executeGuardSeen, announceHook } from './expected-hooks.ts';
import type { Kinds } from '../../execution/kind.ts';
import { findingDeciders } from './deciders.ts';
import { ratifyFinding } from './ratify.ts';
import { possibleRepairers } from './repairers.ts';
import type { ConfigKinds } from '../../execution/execution.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeScopeSeen } from './scope-periods.ts';

export const transactions = {
  finding: {
    since: ({ objects }) =>
      objects.some(({ content, snapshots }) => (content ?? snapshots) !== undefined) ? SINCE_VERSION.rights : 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.finding, p.subject, p.episode, p.node, p.sequence],
    check: 'execute',
    execute: executeFinding,
  },
  'guard-seen': {
    since: 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.node, p.sequence],
    check: 'execute',
    execute: executeGuardSeen,
  },
  'scope-seen': {
    since: ({ scope: { zone } }) => {
      if (zone?.guardsSecrets) return SINCE_VERSION.incidents;
      return zone?.recoveryUsers === undefined ? SINCE_VERSION.zones : SINCE_VERSION.recoveryUsers;
    },
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.node, p.sequence],
    check: 'execute',
    execute: executeScopeSeen,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  'guard-put': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: announceHook,
  },
  'finding-ratify': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    decidedBy: findingDeciders,
    suspected: possibleRepairers,
    apply: ratifyFinding,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = {};
