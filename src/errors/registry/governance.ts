import { entry } from '../define.ts';

export const governanceErrors = {
  // Policies
  GOVERNANCE_POLICY_FIELD_UNKNOWN: entry<{ path: string }>(
    400,
    (p) => `the policy has an unknown field ${p.path}`,
    'Remove the field. Unknown fields are errors.',
  ),
  GOVERNANCE_POLICY_FIELD_MISSING: entry<{ path: string }>(
    400,
    (p) => `the policy is missing the field ${p.path}`,
    'Add the field.',
  ),
  GOVERNANCE_POLICY_VALUE: entry<{ path: string; expected: string }>(
    400,
    (p) => `${p.path} of the policy must be ${p.expected}`,
    'Correct the value.',
  ),
  GOVERNANCE_POLICY_PATTERN: entry<{ problem: string }>(
    400,
    (p) => `the pattern of the required reason is invalid: ${p.problem}`,
    "Write a regular expression such as 'SHOP-[0-9]+', in single quotes. It may use character classes, groups, |, repetition, ^, $ and \\b.",
  ),
  GOVERNANCE_POLICY_DURATION: entry<{ path: string; text: string }>(
    400,
    (p) => `${p.path} of the policy is not a valid duration: "${p.text}"`,
    'Write whole seconds from 1s to 30d, with a unit: 90s, 1h30m, 7d.',
  ),
  GOVERNANCE_POLICY_GLOB: entry<{ path: string; text: string }>(
    400,
    (p) => `${p.path} of the policy is not a valid pattern: "${p.text}"`,
    'Use letters, digits and `*`. A path pattern starts with `/`; `*` matches within one segment, `**` any number of segments; write `~1` for a `/` in a key.',
  ),
  GOVERNANCE_POLICY_WHEN: entry<{ path: string; problem: string }>(
    400,
    (p) => `${p.path} of the policy is not a valid condition: ${p.problem}`,
    'Write it in CEL, with the variables object and oldObject, such as: object.spec.price == oldObject.spec.price. docs/reference/policy.md lists the functions.',
  ),
  GOVERNANCE_APPROVERS_NEVER_MET: entry<{ policy: string; reason: string }>(
    400,
    (p) => `nobody could satisfy the policy ${p.policy}: ${p.reason}`,
    'First add people with kubectl chain propose team NAME --add ORG/MEMBER, or change the approvers of the policy. To suspend a key immediately, run: kubectl chain keys freeze.',
  ),
  GOVERNANCE_POLICY_NEVER_MET: entry<{ policy: string; reason: string }>(
    400,
    (p) => `nobody could ever satisfy the policy ${p.policy}: ${p.reason}`,
    'Require fewer approvals, or add organisations first.',
  ),
  GOVERNANCE_POLICY_NEVER_MATCHES: entry<{ policy: string; reason: string; path?: string }>(
    400,
    (p) => `the policy ${p.policy} can never match a change: ${p.reason}`,
    'Correct the match rule. The API server never sends leases, events, token reviews and access reviews to the gate.',
  ),
  GOVERNANCE_POLICY_NAME: entry<{ name: string }>(
    400,
    (p) => `invalid policy name "${p.name}"`,
    'Use lowercase letters, digits and `-` (RFC 1123 label); the name `configuration` is reserved.',
  ),
  // Configuration
  GOVERNANCE_CONFIG_INVALID: entry<{ type: string; reason: string }>(
    400,
    (p) => `invalid configuration change: ${p.reason}`,
    'Correct the change and propose it again.',
  ),
  GOVERNANCE_CONFIG_CONFLICT: entry<{ type: string; name: string }>(
    409,
    (p) => `the change of ${p.name} is not based on the current configuration`,
    'The configuration may have changed in the meantime. Check it, and propose the change again.',
  ),
  // Acting on a proposal
  GOVERNANCE_ROLE: entry<{ org: string; member: string; role: string }>(
    403,
    (p) => `${p.member} of ${p.org} does not have the role ${p.role}`,
    'Ask a member with this role to sign.',
  ),
  GOVERNANCE_KEY_FROZEN: entry<{ owner: string }>(
    403,
    (p) => `the key of ${p.owner} is frozen`,
    'Generate a new key, and ask another member to propose it: kubectl chain propose member -f DESCRIPTOR. If only the directory froze it, ask for `propose member --thaw NAME` instead.',
  ),
} as const;
