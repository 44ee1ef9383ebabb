import { SIGNATURE_BYTES } from '../../codec/sshsig.ts';
import { byAttestingNode } from '../receipts/time-limit.ts';
import { isHeightBound } from '../receipts/height-bound.ts';
import { checkAttestation, executeMutation } from './mutation.ts';
import { executeTicketUse } from '../emergency/tickets.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { byNode } from '../../execution/signers.ts';
import { executeSpooledRecord } from './spooled-record.ts';
import { executeObservation } from './observation.ts';
import { executeRefusals } from './refusals.ts';
import { executeClusterKey } from './cluster-key.ts';
import type { Kinds } from '../../execution/kind.ts';
import type { MutationPayload, SpooledRecordPayload } from './types.ts';
import { statesBase } from '../../change/index.ts';

export const transactions = {
  mutation: {
    since: firstVersionOfMutation,
    signer: byAttestingNode,
    lane: 'normal',
    isSentByAllNodes: false,
    // Otherwise a false copy that its node signed later could keep an allowed change off the log.
    naturalKey: (p) =>
      isHeightBound(p) ? 'transaction-hash' : [p.attestation.attributes.cluster, p.node, p.attestation.admissionUid],
    // Every decision is recorded, so computing it here would only cost time.
    check: (x, p, { execute }) =>
      p.ticket === undefined ? void checkAttestation(x.docs, x.chain, x.validators, p) : execute(),
    execute: (x, p, leaf, tx) =>
      p.ticket === undefined ? executeMutation(x, tx, p, leaf) : executeTicketUse(x, tx, p, p.ticket, leaf),
  },
  'spooled-record': {
    since: firstVersionOfSpool,
    signer: byNode,
    lane: 'normal',
    isSentByAllNodes: false,
    // It never expires, so no key is stored: its position in the spool refuses a repetition.
    naturalKey: () => 'transaction-hash',
    check: 'execute',
    execute: (x, p, leaf, tx) => executeSpooledRecord(x, tx, p, leaf),
  },
  observation: {
    since: ({ sees }) => (sees === undefined ? 1 : SINCE_VERSION.releases),
    signer: byNode,
    lane: 'normal',
    isSentByAllNodes: true,
    naturalKey: (p) => [p.cluster, p.node, p.sequence],
    check: 'execute',
    execute: executeObservation,
  },
  refusals: {
    since: 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.node, p.sinceMs],
    check: 'execute',
    execute: executeRefusals,
  },
  'cluster-key': {
    since: 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.keyId],
    check: 'execute',
    execute: executeClusterKey,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};

const hasTraits = ({ secretType, trait, owner, scaleTo }: ChangeAttributes): boolean =>
  (secretType ?? trait ?? owner ?? scaleTo) !== undefined;

const isOfAddOns = ({ trait, credential }: ChangeAttributes): boolean =>
  credential !== undefined || trait === 'status-report' || trait === 'harmless-mutator' || trait === 'drain';

const isOfRights = ({ trait }: ChangeAttributes): boolean => trait === 'adds-marks' || trait === 'new-owners';

function firstVersionOfMutation({ attestation, height, ticket, imperative }: MutationPayload): number {
  const { digest, commitment, attributes } = attestation;
  if (attributes.gracePeriod !== undefined) return SINCE_VERSION.gracePeriods;
  if (attributes.containers !== undefined) return SINCE_VERSION.throwawayPods;
  if (commitment.rolloutUndo !== undefined) return SINCE_VERSION.fewerRights;
  if (imperative !== undefined) return SINCE_VERSION.separateCommands;
  if (isOfRights(attributes)) return SINCE_VERSION.rights;
  if (isOfAddOns(attributes)) return SINCE_VERSION.addOns;
  if (hasTraits(attributes)) return SINCE_VERSION.governedNamespaces;
  if (ticket !== undefined && ticket.signature.length > 2 * SIGNATURE_BYTES) return SINCE_VERSION.sshSignatures;
  if (statesBase(commitment)) return SINCE_VERSION.reviewedBases;
  if (height !== undefined) return SINCE_VERSION.epochs;
  if (ticket !== undefined) return SINCE_VERSION.tickets;
  if (attributes.unmet !== undefined) return SINCE_VERSION.conditions;
  return digest.result === undefined && commitment.result === undefined ? 1 : SINCE_VERSION.results;
}

function firstVersionOfSpool({ entries }: SpooledRecordPayload): number {
  if (entries.some((entry) => 'attributes' in entry && entry.attributes.gracePeriod !== undefined))
    return SINCE_VERSION.gracePeriods;
  if (entries.some((entry) => 'attributes' in entry && entry.attributes.containers !== undefined))
    return SINCE_VERSION.throwawayPods;
  if (entries.some((entry) => 'attributes' in entry && isOfRights(entry.attributes))) return SINCE_VERSION.rights;
  if (entries.some((entry) => 'attributes' in entry && isOfAddOns(entry.attributes))) return SINCE_VERSION.addOns;
  if (entries.some((entry) => 'attributes' in entry && hasTraits(entry.attributes)))
    return SINCE_VERSION.governedNamespaces;
  if (entries.some((entry) => 'undecided' in entry)) return SINCE_VERSION.zones;
  const hasBase = entries.some((entry) => 'commitment' in entry && statesBase(entry.commitment));
  return hasBase ? SINCE_VERSION.reviewedBases : 1;
}
