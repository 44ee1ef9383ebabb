import { entry } from '../define.ts';

/** Where in the genesis file. */
interface At {
  readonly path: string;
}

const FIX_GENESIS = 'Correct the genesis file at this path. All organisations must use the same file.';

/** One code for each rule of a genesis. */
export const genesisErrors = {
  LEDGER_GENESIS_NAME: entry<At & { name: string }>(
    400,
    (p) => `${p.path}: ${JSON.stringify(p.name)} is not an RFC 1123 label (a-z, 0-9 and '-', at most 63 characters)`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_DUPLICATE: entry<At & { value: string; first: string }>(
    400,
    (p) => `${p.path}: ${p.value} is listed twice, first at ${p.first}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_VALIDATORS: entry<At & { count: number; max: number }>(
    400,
    (p) => `${p.path}: a chain needs 1 to ${p.max} validators, not ${p.count}`,
    'Create the chain with a number of validators in this range. More organisations can join after it has moved to CometBFT.',
  ),
  LEDGER_GENESIS_VALIDATOR_ID: entry<At & { id: string; org: string }>(
    400,
    (p) => `${p.path}: validator ${p.id} must have the name of its organisation, ${p.org}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_ORG_WITHOUT_VALIDATOR: entry<At & { org: string }>(
    400,
    (p) => `${p.path}: organisation ${p.org} has no validator; each needs exactly one`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_UNKNOWN_ORG: entry<At & { org: string }>(
    400,
    (p) => `${p.path}: unknown organisation ${p.org}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_ADDRESS: entry<At & { value: string }>(
    400,
    (p) => `${p.path}: invalid address ${JSON.stringify(p.value)}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_KEY_WEAK: entry<At>(
    400,
    (p) => `${p.path}: weak or invalid key (not canonical, of small order, or not torsion-free)`,
    'Generate a new key with chain-node keygen or kubectl chain keys generate.',
  ),
  LEDGER_GENESIS_KEY_TYPE: entry<At & { appVersion: number }>(
    400,
    (p) => `${p.path}: a FIDO or P-256 key needs appVersion 8, but the plan has ${p.appVersion}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_KEY_REUSED: entry<At & { first: string }>(
    400,
    (p) => `${p.path}: the key is already used at ${p.first}; each person and purpose needs a separate key`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_COMMITTEE: entry<At & { name: string }>(
    400,
    (p) => `${p.path}: ${p.name} is not a voting member`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_VOTES_REQUIRED: entry<At & { votesRequired: number; voters: number }>(
    400,
    (p) => `${p.path}: ${p.votesRequired} votes are required, but only ${p.voters} members may vote`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_HOOK_EMPTY: entry<At>(400, (p) => `${p.path}: a webhook needs at least one organisation`, FIX_GENESIS),
  LEDGER_GENESIS_HOOK_OVERLAP: entry<At & { org: string; first: string }>(
    400,
    (p) => `${p.path}: organisation ${p.org} already serves ${p.first}; an organisation may serve only one webhook`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_NAMESPACES: entry<At & { appVersion: number }>(
    400,
    (p) => `${p.path}: a gate for selected namespaces needs appVersion 2, but the plan has ${p.appVersion}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_ZONES: entry<At & { appVersion: number }>(
    400,
    (p) =>
      `${p.path}: failClosed, chainNamespace and driverNamespaces need appVersion 8, but the plan has ${p.appVersion}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_RECOVERY_USERS: entry<At & { appVersion: number }>(
    400,
    (p) => `${p.path}: users in the recovery set need appVersion 9, but the plan has ${p.appVersion}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_ROLE: entry<At & { appVersion: number }>(
    400,
    (p) => `${p.path}: the role proposer needs appVersion 7, but the plan has ${p.appVersion}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_RECEIPTS: entry<At & { appVersion: number }>(
    400,
    (p) => `${p.path}: the parameter receipts needs appVersion 7, but the plan has ${p.appVersion}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_OPERATOR: entry<At & { reason: string }>(400, (p) => `${p.path}: ${p.reason}`, FIX_GENESIS),
  LEDGER_GENESIS_UNKNOWN_CLUSTER: entry<At & { cluster: string }>(
    400,
    (p) => `${p.path}: unknown cluster ${p.cluster}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_UNKNOWN_MEMBER: entry<At & { org: string; member: string }>(
    400,
    (p) => `${p.path}: organisation ${p.org} has no member ${p.member}`,
    FIX_GENESIS,
  ),
  LEDGER_GENESIS_PARAMETER: entry<At & { value: number; floor: number; cap: number }>(
    400,
    (p) => `${p.path}: ${p.value} must be from ${p.floor} to ${p.cap}`,
    FIX_GENESIS,
  ),
} as const;
