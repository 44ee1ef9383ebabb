import type { ConfigKinds } from '../../execution/execution.ts';
import type { DueRules, Kinds } from '../../execution/kind.ts';
import { byMember, byNode } from '../../execution/signers.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeDispute, loserOf, putCorrection } from './remarks.ts';
import { putTariff } from './tariff-change.ts';
import { payersOf } from './tariff.ts';
import { checkMeterReading, closeWindows, executeMeterReading, METER_DUE } from './windows.ts';

export const transactions = {
  'meter-reading': {
    since: SINCE_VERSION.metering,
    signer: byNode,
    // Otherwise a payer could make a gap with a flood of writes.
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.windowFromMs, p.node],
    check: checkMeterReading,
    execute: executeMeterReading,
  },
  dispute: {
    since: SINCE_VERSION.metering,
    signer: byMember,
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.cluster, p.period, p.line],
    check: 'execute',
    execute: executeDispute,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  'tariff-put': {
    since: SINCE_VERSION.metering,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: (_x, { tariff }) => (tariff === null ? [] : payersOf(tariff)),
    isAlone: false,
    apply: putTariff,
  },
  'correction-put': {
    since: SINCE_VERSION.metering,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: (_x, { correction }) => [loserOf(correction)],
    isAlone: false,
    apply: putCorrection,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = {
  [METER_DUE]: closeWindows,
} satisfies DueRules;
