import type { FindingKind } from '../../../../../src/modules/findings/types.ts';
import { nameAmong } from '../../../../../src/client/sentences/naming.ts';
import { numberText } from '../progress.ts';
import { UNKNOWN_AUTHOR, type Exception, type Row } from '../row.ts';
import { WHAT_HAPPENED } from '../../../../../src/client/sentences/findings.ts';

export type Explained = readonly [title: string, meaning: string];

/** The most serious first. */
export const EXPLAINED: Readonly<Record<Exception, Explained>> = {
  incomplete: ['Not complete', 'The log could not prove that nothing is missing.'],
  'data-loss': [
    'Lost records',
    'The log was restored from a backup. Whatever was recorded between the backup and the restore is gone.',
  ],
  finding: [
    'Bypass or failed control',
    'Monitoring found a change that bypassed the gate, or a control that did not work. A finding stays open until it is corrected or accepted by vote.',
  ],
  'break-glass': [
    'Break-glass',
    'In an incident, an authorised person may make changes without approval. A vote must accept (ratify) them afterwards.',
  ],
  ticket: [
    'Emergency ticket',
    'While approvals were unavailable, a person made a change with a ticket that was issued in advance. A vote must accept (ratify) it afterwards.',
  ],
  'gate-open': [
    'Gate not fully installed',
    'The gate had not been confirmed, or did not check everything that the policies cover, so changes could get in without approval.',
  ],
  access: [
    'Access for an incident',
    'A vote allowed one person to enter, restart or scale applications for a limited time. The voters approved the access, not each use of it.',
  ],
  'step-in': [
    'Step-in of the committee',
    'The committee voted to act for a team for a limited time, so its members could approve in place of that team. A change still needed the usual number of votes.',
  ],
  'other-company': [
    'Rollback by another company',
    'A single user undid all or part of a release without a new vote, and is not known to belong to the company that proposed it. The approvers agreed to the content, not to this step.',
  ],
  'self-approved': ['Self-approved', 'Nobody but its author approved the change.'],
  weakened: ['Weakened rules', 'A vote changed the rules so that they demand less than before.'],
  warned: [
    'Only warned',
    'A policy asked for approval, but was set to warn only, so changes could go through without it.',
  ],
  exempt: [
    'Exempt',
    'A policy lets these programs or users make changes without approval. Each row sums up the changes that one of them made.',
  ],
  'no-quorum': [
    'Let in during an outage',
    'No decision could be reached in time, so the gate let the change in and recorded it later, without its content.',
  ],
  gap: [
    'Gap in the records',
    'The gate was not seen to answer, as during a restart or an outage. That is harmless only if governed changes were refused during the gap, and the cluster was compared with the log afterwards.',
  ],
  unobserved: [
    'Not observed',
    'The log shows that the cluster was not watched, so a bypass could have gone unnoticed.',
  ],
  brake: [
    'Brake',
    'A member or a vote stopped approved changes for a time. The row of each brake lists any changes that still got in.',
  ],
  'frozen-key': ['Frozen key', 'The key of a member was blocked, for example because it was lost or stolen.'],
};
/** In place of `EXPLAINED.finding`, if every finding of the period is handled. */
export const HANDLED_REPAIRS: Explained = [
  'Repair during an outage',
  'While the gate was down, its rules let this change pass without a vote. Monitoring found it afterwards, and it was accepted (ratified) by vote.',
];
export const BY_SEVERITY = Object.keys(EXPLAINED) as readonly Exception[];

export const GLOSSARY: readonly Explained[] = [
  ['Cluster, namespace', 'A Kubernetes installation that runs applications, and a named part of it.'],
  ['Gate', 'The check that a change must pass before the cluster accepts (admits) it.'],
  ['Log, chain', 'The signed history of changes and votes. The servers that keep it are called nodes.'],
  ['Governed change', 'A change that a policy covers, and that therefore needs approval.'],
  [
    'By two people',
    'At least two people, who may include the author, signed the change before it got in, or a voter approved what another voter had asked for. A pipeline is not a person, and neither is any other key or account that cannot vote. If they granted access for an incident, they approved that access, not each use of it.',
  ],
  ['Proposal', 'A numbered request for approval.'],
  [
    'Ratified',
    'Accepted by a vote after the change was made. The numbers at the top count only votes within the period.',
  ],
  ['Monitoring', 'The nodes keep comparing the cluster with the log, and report each difference as a finding.'],
  ['Break-glass', 'The right of a person on call to make changes without approval, for a short time.'],
  ['Open zone', 'Everything that no policy covers. It can be changed even while the gate is down.'],
  [
    'Rollback',
    'A return to an earlier state: one that was approved or ratified, one that the voters saw as the state before a change, or one that existed before the policy.',
  ],
];

const VERBS: Readonly<Record<string, string>> = {
  CREATE: 'Create',
  UPDATE: 'Update',
  DELETE: 'Delete',
  CONNECT: 'Connect to',
  REJECT: 'Vote against',
  WITHDRAW: 'Withdrawal of',
  LAPSE: 'End of',
};

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export const amount = (count: number, noun: string): string => `${numberText(count)} ${noun}${count === 1 ? '' : 's'}`;

export function titleOf({ exception, operation, object, bypass }: Row): string {
  if (bypass !== undefined && operation === '') return `Create or update ${object}`;
  const kind = exception === 'finding' ? /^finding\/\d+: (\S+)/.exec(object)?.[1] : undefined;
  return kind === undefined
    ? capitalised(`${VERBS[operation] ?? ''} ${object}`.trim())
    : `${capitalised(WHAT_HAPPENED[kind as FindingKind])} (${object})`;
}

export const placeOf = ({ cluster, namespace }: Row): string =>
  [cluster === '*' ? 'all clusters' : cluster, namespace].filter((part) => part !== '').join(' / ');

/** One company reads `alice` for `acme/alice`, as in its access review. */
export function withShortNames(row: Row, orgs: readonly string[]): Row {
  const short = (approvers: Row['approvers']): Row['approvers'] =>
    approvers.map((one) => ({ ...one, member: nameAmong(orgs, one.member) }));
  const authors = row.author.split(', ').map((id) => nameAmong(orgs, id));
  const ratification = row.ratification && { ...row.ratification, approvers: short(row.ratification.approvers) };
  return { ...row, author: authors.join(', '), approvers: short(row.approvers), ratification };
}

export const whoOf = ({ author }: Row): string => (author === UNKNOWN_AUTHOR ? 'unknown: the log cannot tell' : author);

export function labelOf({ exception, type, retracted, effect }: Row): string {
  if (effect?.harmless === true && !retracted) return exception === 'finding' ? 'Handled repair' : 'Harmless outage';
  const label = exception === null ? (type === 'configuration' ? 'Rules' : '') : EXPLAINED[exception][0];
  if (!retracted) return label;
  return label === '' ? 'Retracted' : `${label}, retracted`;
}

/** Why a gap is harmless replaces its warnings. Its first note says when it ended. */
export function notesOf({ exception, notes, effect, agreedBy }: Row): readonly string[] {
  if (effect === undefined) return agreedBy === undefined ? notes : [`no second person: ${agreedBy}`, ...notes];
  if (!effect.harmless) return [...notes, `it counts against this report: ${effect.why}`];
  return exception === 'gap' ? [...notes.slice(0, 1), effect.why] : [...notes, effect.why];
}

/** Observers report only on changes that needed votes, so silence about any other is no cause for doubt. */
export function effectOf({ stored, proposal }: Row): string {
  if (stored !== 'unknown') return stored;
  return proposal === null ? 'not checked' : 'not confirmed';
}
