import type { LoggedRecord } from '../../../../src/client/log-range.ts';
import { configTitle } from '../../../../src/client/config-title.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { counted } from '../../../../src/codec/english.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { isStoppedBy } from '../../../../src/governance/progress/later-votes.ts';
import { unusedCount } from '../../../../src/governance/transitions.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { scopeText } from '../../../../src/review/cluster/scope.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { approversOf, authorOf } from '../history/approvals/approvers.ts';
import { newRow, timeText, type Row } from './row.ts';
import { coversCluster, isInPeriod, overlapsPeriod, type Selection } from './scope.ts';
import { titledChange } from '../../../../src/codec/change-title.ts';

/** The exceptions that one record shows, and that are not changes. */
export function eventsIn(
  { index: record, leaf, transaction: { payload } }: LoggedRecord,
  timeMs: number,
  scope: Selection,
): readonly Row[] {
  if (leaf.result.decision !== 'DONE') return [];
  const event = (isMeant: boolean, fields: Partial<Row>): readonly Row[] => {
    const author = 'node' in payload ? `node ${payload.node}` : `${payload.org}/${payload.member}`;
    return isMeant ? [newRow('event', timeMs, { record, author, ...fields })] : [];
  };
  switch (payload.kind) {
    case 'brake': {
      const { clusters, match, reason, forMs } = payload;
      const isMeant = scope.cluster === null || matchesAnyGlob(clusters, scope.cluster);
      return event(isMeant && overlapsPeriod(scope, timeMs, timeMs + forMs), {
        exception: 'brake',
        until: timeOf(timeMs + forMs),
        cluster: clusters.join(','),
        object: `brake on ${scopeText(match)}`,
        reason,
        notes: [`engaged until ${timeText(timeMs + forMs)}`],
      });
    }
    case 'breakglass': {
      if (payload.open === null) return [];
      const { cluster, match, incident, forMs, uses, continues } = payload.open;
      return event(coversCluster(scope, cluster) && overlapsPeriod(scope, timeMs, timeMs + forMs), {
        exception: 'break-glass',
        incident: continues ?? record,
        until: timeOf(timeMs + forMs),
        cluster,
        object: `break-glass${payload.team === undefined ? '' : ` of team ${payload.team}`} ${continues === undefined ? 'opened' : 'continued'} for ${scopeText(match)}`,
        reason: incident,
        notes: [`for at most ${counted(uses, 'change')}, until ${timeText(timeMs + forMs)} at the latest`],
      });
    }
    case 'access-close':
      return event(isInPeriod(scope, timeMs), {
        exception: 'access',
        proposal: payload.proposal,
        object: `the access of proposal/${payload.proposal} was closed`,
      });
    case 'key-freeze':
      return event(isInPeriod(scope, timeMs), {
        exception: 'frozen-key',
        object: `the key of ${payload.org}/${payload.who} was frozen`,
      });
    case 'passkey-remove':
      return event(isInPeriod(scope, timeMs), {
        exception: 'frozen-key',
        object: `the passkey of ${payload.org}/${payload.member} was reported lost`,
      });
    case 'directory-report':
      return payload.leavers.flatMap((name) =>
        event(isInPeriod(scope, timeMs), {
          exception: 'frozen-key',
          object: `the key of ${payload.org}/${name} was frozen`,
          reason: 'the directory no longer lists this person',
        }),
      );
    case 'evidence':
      return event(isInPeriod(scope, timeMs), {
        exception: 'finding',
        object: `validator ${payload.validator} signed two conflicting votes`,
      });
    default:
      return [];
  }
}

/** The proposal that an accepted record rejects or withdraws. */
export function opposedBy({ leaf, transaction: { payload } }: LoggedRecord): number | undefined {
  const isAgainst = payload.kind === 'withdrawal' || (payload.kind === 'ballot' && payload.choice === 'reject');
  return isAgainst && leaf.result.decision === 'DONE' ? payload.proposal : undefined;
}

/** For a record that has an `opposedBy`. */
export function oppositionOf(
  { index, transaction: { payload } }: LoggedRecord,
  timeMs: number,
  proposal: Proposal | undefined,
): Row {
  if (payload.kind !== 'ballot' && payload.kind !== 'withdrawal') throw new Error(`record ${index} opposes nothing`);
  const author = `${payload.org}/${payload.member}`;
  const fields = { record: index, author, proposal: payload.proposal };
  if (payload.kind === 'withdrawal')
    return eventOf(proposal, timeMs, { ...fields, operation: 'WITHDRAW', notes: ['withdrawn'] });
  const { state, endCode, votes = [], stop } = proposal ?? {};
  const isLost =
    (endCode === 'GOVERNANCE_APPROVAL_IMPOSSIBLE' && stop === undefined) ||
    (state === 'REJECTED' && endCode !== 'GOVERNANCE_VOTING_OVER');
  const effects = [
    ...when(isLost && votes.every(({ leaf }) => leaf <= index), 'this ballot ended the proposal'),
    ...when(
      proposal !== undefined && isStoppedBy(proposal, index),
      'this ballot stopped the approval after its first use',
    ),
  ];
  const passkey = payload.alg === 'passkey';
  // The others may still approve it.
  const notes = [
    `${author} ${effects.length > 0 ? 'rejected' : 'voted against'} it${passkey ? ' with a passkey' : ''}`,
    ...effects,
  ];
  return eventOf(proposal, timeMs, {
    ...fields,
    operation: 'REJECT',
    reason: payload.reason,
    notes,
    ...(passkey && { passkey }),
  });
}

const ENDS: Readonly<Record<string, string>> = {
  '': 'it was not used in time',
  GOVERNANCE_VOTING_OVER: 'it did not get its votes in time',
  GOVERNANCE_UNCLAIMED_TOO_LONG: 'nobody signed as its author',
  GOVERNANCE_OBJECT_CHANGED: 'it was overtaken by another change of its objects',
  GOVERNANCE_CONFIG_CONFLICT: 'it was overtaken by another change of the configuration',
  GOVERNANCE_RELEASE_REPLACED: 'it was overtaken by a later release',
  GOVERNANCE_POLICY_CHANGED: 'its policy changed',
  GOVERNANCE_APPROVAL_IMPOSSIBLE: 'it lost its approvals',
  GOVERNANCE_WITHDRAWN: 'its proposer withdrew it',
};

/** For a proposal that ended without its full effect, unless a record says so. The chain does not keep when that was, so the row has the time of its deadline. */
export function lapseOf(proposal: Proposal): Row | undefined {
  const { id, kind, origin, state, unused, endCode, votes, reason } = proposal;
  const isUnused = state === 'APPROVED' && kind === 'change' && unused !== 'READY' && unusedCount(proposal) > 0;
  const hasEnded = ['EXPIRED', 'SUPERSEDED', 'FAILED'].includes(state) || endCode === 'GOVERNANCE_VOTING_OVER';
  const isMereRefusal = kind === 'change' && origin === 'refusal' && votes.length === 0;
  const deadlineMs = proposal.deadlineExecutionMs ?? proposal.deadlineVotingMs;
  if (!(isUnused || hasEnded) || isMereRefusal || deadlineMs === null) return undefined;
  const effect = isUnused
    ? `approved, but ${counted(unusedCount(proposal), 'change')} of it never got in`
    : 'ended without effect';
  return eventOf(proposal, deadlineMs, {
    operation: 'LAPSE',
    proposal: id,
    author: authorOf(proposal),
    approvers: approversOf(proposal),
    reason,
    notes: [`${effect}: ${ENDS[endCode] ?? endCode}`],
  });
}

function eventOf(proposal: Proposal | undefined, timeMs: number, fields: Partial<Row>): Row {
  const { cluster = '', title = '', config = [], changeCount = 0, requirements = [] } = proposal ?? {};
  const about = `${title}${changeCount > 1 ? ` and ${changeCount - 1} more` : ''}${config.map((one) => configTitle(one)).join(', ')}`;
  const object = `proposal/${fields.proposal}${about === '' ? '' : `: ${about}`}`;
  // The log names only the first change of a proposal.
  const namespace = changeCount === 1 ? (titledChange(title)?.namespace ?? '') : '';
  const policies = requirements.map(({ policy }) => policy);
  const source = proposal?.source && { source: proposal.source };
  return newRow('event', timeMs, { cluster, namespace, object, policies, ...source, ...fields });
}
