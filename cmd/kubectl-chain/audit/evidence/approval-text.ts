import type { ProvenApproval } from '../../../../src/client/approvals/approval.ts';
import type { GrantCheck, ProvenGrant } from '../../../../src/client/approvals/grant.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { groupName } from '../../../../src/governance/approvers.ts';
import { grantText } from '../../../../src/governance/basis.ts';
import { capOf } from '../../../../src/governance/members/passkeys.ts';

const COVERS = {
  digest: '',
  result: '; the request produces the object that they approved',
  difference: '; the request makes the same edits that they approved',
  access:
    '; they approved temporary access that covers this request, not the request itself; the validators state that the access was still open',
  grant: '; the request is not one of the changes in that proposal',
  validators: '; they did not see this request: the validators found that their approval covers it, as for a rollback',
} as const;

const CHECKED = { list: 'the list of grants', object: 'the object', user: 'the user', time: 'the time' } as const;

const checksWith = ({ checks }: ProvenGrant, outcome: GrantCheck): readonly string[] =>
  (Object.keys(CHECKED) as (keyof typeof CHECKED)[])
    .filter((one) => checks[one] === outcome)
    .map((one) => CHECKED[one]);

function grantRemark(grant: ProvenGrant): string {
  const unread = grant.name === 'helm-storage' ? '; no voter saw its content' : '';
  const stated = allOf([...checksWith(grant, 'validators'), 'earlier uses']);
  return `${unread}; ${grantText(grant)}: only the validators vouch for ${stated}`;
}

/** `approved by beta/bob and gamma/carol, as policy production required`, and whatever weakens that. */
export function approvalText(approval: ProvenApproval): string {
  const { status, proposal, state, approvers, requirements, ballots, covers, grant, incident, asOfMs } = approval;
  const failed = grant === undefined ? [] : checksWith(grant, 'failed');
  if (grant !== undefined && failed.length > 0)
    return `the ${grantText(grant)} does not cover this record: the check of ${allOf(failed)} failed`;
  const policies = `${requirements.length === 1 ? 'policy' : 'policies'} ${allOf(requirements.map(({ policy }) => policy))}`;
  const by = `by ${allOf(approvers)}, as ${policies} required (proposal/${proposal})`;
  const asOf = timeOf(asOfMs);
  // Escaped, so that an incident cannot close its quotes and go on as a verdict.
  const emergency =
    incident === null
      ? ''
      : `made without votes${incident === '' ? '' : ` for incident ${JSON.stringify(incident)}`}; `;
  const remarks = ballots.flatMap(({ org, member, choice, origin, status: counts }) => {
    const verb = { approve: 'approved', reject: 'voted against', abstain: 'abstained' }[choice];
    const passkey = origin === undefined ? '' : ` with a passkey at ${origin}`;
    if (counts === 'void')
      return `; ${org}/${member} ${verb}${passkey === '' ? ' with a key or role that is no longer valid' : `${passkey}, but that ballot no longer counts`}`;
    if (counts === 'replaced') return `; ${org}/${member} had ${verb}${passkey}, and voted again after this record`;
    return choice === 'approve' && passkey === '' ? [] : `; ${org}/${member} ${verb}${passkey}`;
  });
  const silent = [...new Set(requirements.flatMap(({ requiredOrgs }) => requiredOrgs))].filter(
    (org) => !approvers.some((name) => name.startsWith(`${org}/`)),
  );
  const consent = silent.length === 0 ? '' : `; ${allOf(silent)} consented as the author, without voting`;
  const seats = (approval.groups ?? []).map((group) => `; for ${groupName(group)}: ${allOf(group.approvedBy)}`);
  const rest = `${seats.join('')}${consent}${remarks.join('')}${covers === null ? '' : COVERS[covers]}${grant === undefined ? '' : grantRemark(grant)}`;
  const cap = ballots.some(({ passkey }) => passkey)
    ? `; the cap on approvals from passkeys is ${capOf(requirements)}`
    : '';
  switch (status) {
    case 'APPROVED':
      return `approved ${by}${rest}`;
    case 'APPROVED_THEN':
      return `approved at the time ${by}; these signatures would no longer be enough${rest}`;
    case 'RATIFIED':
      return `${emergency}ratified ${by}${rest}`;
    case 'NOT_RATIFIED':
      return `${emergency}not ratified as of ${asOf}${approval.unaccepted ? ': the voters rejected it, or let the vote expire' : ''}`;
    case 'NOT_APPROVED':
      return `proposal/${proposal} was ${state} on ${asOf}${remarks.join('')}`;
    case 'UNPROVEN':
      return `${emergency}the proven votes on proposal/${proposal} do not satisfy ${policies}${remarks.join('')}${cap}`;
  }
}
