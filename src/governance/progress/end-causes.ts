/** Why a proposal or its approval has ended, by its `endCode`. Each text follows the word "because". */
export const END_CAUSES: Readonly<Record<string, string>> = {
  GOVERNANCE_PROPOSED_BY_PERSON: 'a newer proposal contains the same changes',
  GOVERNANCE_REQUEST_REPLACED: 'its user has sent a newer change of the same object',
  GOVERNANCE_RELEASE_REPLACED: 'a newer release has replaced it',
  GOVERNANCE_OBJECT_CHANGED: 'another change to the same object came first',
  GOVERNANCE_INCIDENT_ENDED: 'the incident has ended',
  GOVERNANCE_BREAK_GLASS_CONTINUED: 'its break-glass was opened again',
  GOVERNANCE_BREAK_GLASS_REFUNDED: 'one of its changes was not stored',
  GOVERNANCE_COMMITTEE_CHANGED: 'the voters have changed',
  GOVERNANCE_POLICY_CHANGED: 'its policy has changed',
  GOVERNANCE_CONFIG_CONFLICT: 'another vote has changed the same configuration',
  GOVERNANCE_APPROVAL_IMPOSSIBLE: 'too few voters support it',
  GOVERNANCE_VETOED: 'it was vetoed',
  GOVERNANCE_UNCLAIMED_TOO_LONG: 'nobody signed it as its author',
  GOVERNANCE_MADE_ROOM: 'newer proposals needed its place',
  GOVERNANCE_BODIES_UNAVAILABLE: 'too few nodes received its content',
};
