import { entry } from '../../errors/define.ts';
import { REQUEST_AGAIN } from '../proposals/errors.ts';

export const committeeErrors = {
  LEDGER_EVIDENCE: entry<{ validator: string; reason: string }>(
    400,
    (p) => `invalid evidence against ${p.validator}: ${p.reason}`,
    'Evidence needs two valid, conflicting signatures for the same step.',
  ),
  LEDGER_KEY_ROTATION: entry<{ owner: string; reason: string }>(
    409,
    (p) => `the key of ${p.owner} was not replaced: ${p.reason}`,
    'Generate a new key, and sign its rotation with both the current and the new key.',
  ),
  LEDGER_ROTATION_LIMIT: entry<{ node: string; max: number; days: number; hours: number }>(
    409,
    (p) => `${p.node} has replaced its keys ${p.max} times within ${p.days} days, and may do so again in ${p.hours}h`,
    'If the rotation cannot wait, ask for a vote to replace the keys: kubectl chain propose validator -f descriptor.json.',
  ),
  LEDGER_JOIN: entry<{ node: string; reason: string }>(
    409,
    (p) => `${p.node} cannot become a validator yet: ${p.reason}`,
    'The node retries when it has synced. A vote must have admitted it: kubectl chain propose validator.',
  ),
  LEDGER_REPLICA: entry<{ replica: string; reason: string }>(
    409,
    (p) => `the replica ${p.replica} cannot join or leave: ${p.reason}`,
    'No action is needed if another replica was faster. To change the number of replicas, run `kubectl chain node scale`.',
  ),
  LEDGER_GENESIS_REPLICAS: entry<{ path: string; reason: string }>(
    400,
    (p) => `genesis ${p.path}: ${p.reason}`,
    'List the peer addresses of four or seven replicas, or remove `replicas` from the plan.',
  ),
  LEDGER_GENESIS_PAGE: entry<{ path: string }>(
    400,
    (p) => `genesis ${p.path}: a founder cannot have the role page`,
    'Leave this descriptor out, and register the page once the chain runs: kubectl chain propose page URL -f DESCRIPTOR.',
  ),
  LEDGER_HANDOVER: entry<{ set: number; reason: string }>(
    409,
    (p) => `the handover to validator set ${p.set} was not used: ${p.reason}`,
    'No action needed: the nodes sign the handover automatically.',
  ),
  GOVERNANCE_TOO_MANY_POLICIES: entry<{ max: number }>(
    400,
    (p) => `the limit of ${p.max} policies is reached`,
    'Delete or merge policies first. Rules 12 raise the limit from 64 to 512; `kubectl chain propose upgrade` asks for them.',
  ),
  GOVERNANCE_PARAMS: entry<{ name: string; value: number; min: number; max: number }>(
    400,
    (p) => `the parameter ${p.name} is ${p.value}; it must be from ${p.min} to ${p.max}`,
    'Choose a value in this range.',
  ),
  GOVERNANCE_NAMESPACE_OWNED: entry<{ namespace: string; team: string; policy: string }>(
    409,
    (p) => `team ${p.team} already owns namespace ${p.namespace}, by policy ${p.policy}`,
    'A namespace has one owner. Change that policy first.',
  ),
  GOVERNANCE_OWNER_UNGUARDED: entry<{ namespace: string; policy: string }>(
    409,
    (p) =>
      `policy ${p.policy} gives namespace ${p.namespace} to a team, but no policy would govern the CRDs, APIServices and nodes/proxy that reach into it`,
    'Keep the policy cluster-wide enforced in the same clusters, with indirectChanges: true. To create it, use kubectl chain propose govern NAMESPACE --team TEAM.',
  ),
  GOVERNANCE_LAST_VOTERS: entry<{ act: string; needed: number }>(
    409,
    (p) =>
      `cannot ${p.act}: ${p.needed === 1 ? 'too few keys would be left to vote' : `at least ${p.needed} organisations must be able to vote`}`,
    'First approve new keys for the members whose keys are frozen, or add a member. If somebody froze them with a stolen key, remove the member whose key was stolen; frozen members can still vote on that: kubectl chain propose member --delete NAME.',
  ),
  GOVERNANCE_DIRECTORY_KEY: entry<{ owner: string }>(
    403,
    (p) => `the key of ${p.owner} has the role directory, so it cannot sign this`,
    'Sign with the key of a member. This key only runs `kubectl chain members sync`, which proposes the removal of each frozen member once.',
  ),
  GOVERNANCE_DIRECTORY_LIMIT: entry<{ member: string; reason: string }>(
    409,
    (p) => `the directory cannot freeze ${p.member}: ${p.reason}`,
    'If this person has left, a member must propose the removal: kubectl chain propose member --delete NAME.',
  ),
  GOVERNANCE_DIRECTORY_REPORTED: entry<Record<string, never>>(
    409,
    () => 'the directory has already reported within the last 12 hours, and this report freezes nobody',
    'No action is needed.',
  ),
  GOVERNANCE_PAGE_KEY: entry<{ owner: string }>(
    403,
    (p) => `the key of ${p.owner} has the role page, so it cannot sign this`,
    'Sign with the key of a member. This key only runs the voting page.',
  ),
  GOVERNANCE_PASSKEY_LINK: entry<{ reason: string }>(
    403,
    (p) => `this link cannot add a passkey: ${p.reason}`,
    'Make a new link with `kubectl chain keys passkey`. If you have no terminal, ask the colleague who invited you.',
  ),
  GOVERNANCE_PASSKEY_UNKNOWN: entry<{ member: string }>(
    403,
    (p) => `${p.member} has no valid passkey`,
    "A passkey ends when its member's key is frozen or replaced, and when the page is frozen or moves. To add one, run `kubectl chain keys passkey`.",
  ),
  GOVERNANCE_PASSKEY_BALLOT: entry<{ proposal: number; reason: string }>(
    403,
    (p) => `a passkey cannot sign this ballot on proposal ${p.proposal}: ${p.reason}`,
    'Vote in a terminal: kubectl chain vote.',
  ),
  GOVERNANCE_PASSKEY_CAP: entry<{ proposal: number; members: readonly string[] }>(
    409,
    (p) => `proposal ${p.proposal} allows no more approvals by passkey, after that of ${p.members.join(', ')}`,
    'Approve it in a terminal. If you have none, ask a colleague who used a passkey to approve it again in a terminal, which frees the place.',
  ),
  GOVERNANCE_SET_PENDING: entry<{ set: number }>(
    409,
    (p) => `the handover to validator set ${p.set} is not complete`,
    'Wait until `kubectl chain validators --sets` shows the handover as signed, then try again.',
  ),
  GOVERNANCE_SET_CHANGE: entry<{ reason: string }>(
    409,
    (p) => `cannot change the validator set: ${p.reason}`,
    'Change one validator at a time, while the others are running.',
  ),
  GOVERNANCE_COMMITTEE_CHANGED: entry<{ proposal: number }>(
    409,
    (p) => `an organisation joined or left while proposal ${p.proposal} was open`,
    REQUEST_AGAIN,
  ),
};
