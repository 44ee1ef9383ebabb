import { SINCE_VERSION } from '../../../src/types/rules.ts';
import {
  APP_VERSION_NEWEST,
  EMBEDDED_VALIDATORS_MAX,
  genesisBytes,
  loadGenesis,
  openGenesis,
  type LoadedGenesis,
} from '../../../src/ledger/index.ts';
import type { ClusterId, OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { Genesis, Member, Validator } from '../../../src/types/chain.ts';
import type { SimKeys } from './keys.ts';

export const cluster = 'prod' as ClusterId;
/** Virtual time 0. */
export const epochMs = 1_800_000_000_000;

export const orgOf = (index: number): OrgId => `org-${String(index).padStart(2, '0')}` as OrgId;

/** Below this number, every validator is needed, and the ledger does not allow removing one. */
export const setChangesFrom = 4;

export function memberOf(keys: SimKeys, org: OrgId): Member {
  return { name: 'ann', key: keys.signer(`ann of ${org}`).publicKey, roles: ['member', 'operator'] };
}

/** A validator whose vote key has this name; its other keys are always the same. */
export function validatorOf(keys: SimKeys, org: string, voteKeyName = `${org} vote`): Validator {
  return {
    id: org as ValidatorId,
    org: org as OrgId,
    voteKey: keys.signer(voteKeyName).publicKey,
    txKey: keys.signer(`${org} tx`).publicKey,
    tlsKey: keys.signer(`${org} tls`).publicKey,
    checkpointKey: keys.signer(`${org} checkpoint`).publicKey,
    peerAddress: `${org}.sim:26600`,
    apiUrl: '',
  };
}

/**
 * One organisation per validator, each with one voting member `ann`. Two hooks if there are enough organisations. With four or more, no cluster names
 * the last organisation, so that it may leave.
 *
 * A real chain grows above 23 validators only on CometBFT, which cannot be simulated. So such a committee is written into the genesis, without the
 * rules of a genesis, and the embedded engine takes the place of CometBFT.
 */
export function simGenesis(
  keys: SimKeys,
  validators: number,
  appVersion = APP_VERSION_NEWEST,
  hasReceipts = false,
): LoadedGenesis {
  const isLarge = validators > EMBEDDED_VALIDATORS_MAX;
  const orgs = Array.from({ length: validators }, (_, index) => orgOf(index));
  const named = validators < setChangesFrom ? orgs : orgs.slice(0, -1);
  const [first = orgOf(0), ...others] = named;
  const genesis: Genesis = {
    v: 1,
    chainName: 'sim',
    createdMs: epochMs,
    appVersion,
    validators: orgs.map((org) => validatorOf(keys, org)),
    orgs: orgs.map((org) => ({ name: org, members: [memberOf(keys, org)], votesRequired: 1 })),
    clusters: [
      {
        name: cluster,
        uid: '',
        hooks: others.length === 0 ? [hook(1, named)] : [hook(1, [first]), hook(2, others)],
        observers: named,
      },
    ],
    bindings: [{ cluster, user: 'ann@sim', org: first, member: 'ann' }],
    policies: [],
    configPolicy: { rule: 'majority', delayMs: 0, votingMs: 3_600_000 },
    params: {
      ...(hasReceipts && appVersion >= SINCE_VERSION.optionalReceipts && { receipts: true }),
      timeoutProposeMs: 500,
      timeoutProposeDeltaMs: 250,
      timeoutVoteMs: 250,
      timeoutVoteDeltaMs: 100,
      timeoutMaxMs: 30_000,
      blockBytesMax: 1_048_576,
      blockTxsMax: 1_000,
      precisionMs: 500,
      messageDelayMs: 1_000,
      bodyRetentionMs: 400 * 86_400_000,
      proposalRetentionMs: 30 * 86_400_000,
    },
  };
  const bytes = genesisBytes(genesis);
  return isLarge ? openGenesis(bytes, keys.backend.sha256) : loadGenesis(bytes, keys.backend);
}

function hook(number: number, orgs: readonly OrgId[]): Genesis['clusters'][number]['hooks'][number] {
  return { name: `hook-${number}`, orgs };
}
