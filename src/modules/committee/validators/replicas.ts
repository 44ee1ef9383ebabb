/**
 * A vote says how many replicas the only company of a chain has. The nodes then reach that number by themselves, one change of the validator set at
 * a time. From app version 11 on.
 */
import { canonicalJson, concatBytes, fromBase64, utf8Encode } from '../../../codec/index.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { organisation, organisations, validatorById } from '../../../execution/active-config.ts';
import { checkReplaces, invalidConfig, versionAt } from '../../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import { done, type Execution, type Outcome } from '../../../execution/execution.ts';
import { addToList } from '../../../execution/lists.ts';
import { hasReplicas, replicaCount, replicaId, replicaNumber } from '../../../governance/replicas.ts';
import { keysOf } from '../../../ledger/descriptor.ts';
import { replicasProblem } from '../../../ledger/genesis-rules.ts';
import type { Organisation, Validator } from '../../../types/chain.ts';
import type { ConfigChanges } from '../../../types/config-change.ts';
import { nextEngine } from '../../engine/periods.ts';
import { closeWithout, epochOf } from '../../receipts/epoch.ts';
import { STORE_KEY } from '../../store/state-keys.ts';
import { forgetJoiner, joinersOf } from './joiners.ts';
import { keysInUse } from '../keys-in-use.ts';
import { joinerKey, JOINERS_KEY, REPLICAS_KEY } from '../state-keys.ts';
import type { ReplicaAdmitPayload, ReplicaKeys, ReplicaLeavePayload } from '../types.ts';
import { changeSet, newestSet } from './validator-sets.ts';

const DOMAIN = utf8Encode('kubectl-chain/replica/v1\0');

/** What the vote key of replica 0 signs to vouch for the keys of another replica. */
export const replicaBytes = (chain: string, replica: number, keys: ReplicaKeys): Uint8Array =>
  concatBytes(DOMAIN, canonicalJson({ chain, replica, keys }));

const addressesIn = (docs: ReadDocuments): readonly string[] => docs.get(REPLICAS_KEY)?.addresses ?? [];

const isWanted = (docs: ReadDocuments, validator: Validator): boolean =>
  replicaNumber(validator) < replicaCount(addressesIn(docs));

/** True from the vote for replicas until the last of them has left. */
export const isReplicated = (docs: ReadDocuments): boolean =>
  addressesIn(docs).length > 0 || hasReplicas(newestSet(docs).validators);

/** Throws GOVERNANCE_CONFIG_CONFLICT, GOVERNANCE_CONFIG_INVALID. */
export function putReplicas(x: Execution, change: ConfigChanges['replicas-put'], proposal: number): void {
  const { type, addresses, replaces } = change;
  checkReplaces(type, 'replicas', versionAt(x, x.docs.get(REPLICAS_KEY)), replaces);
  const { validators } = newestSet(x.docs);
  const problem = replicasProblem(organisations(x.docs), addresses);
  if (problem !== undefined) throw invalidConfig(type, problem);
  const moved = validators.find((one) => replicaNumber(one) > 0 && hasOtherAddress(one, addresses));
  if (moved !== undefined) throw invalidConfig(type, `${moved.id} must keep its address ${moved.peerAddress}`);
  x.docs.put(REPLICAS_KEY, { addresses, proposal });
  for (const { validator } of joinersOf(x.docs))
    if (replicaNumber(validator) > 0 && (!isWanted(x.docs, validator) || hasOtherAddress(validator, addresses)))
      forgetJoiner(x, validator.id);
}

const hasOtherAddress = (validator: Validator, addresses: readonly string[]): boolean =>
  (addresses[replicaNumber(validator)] ?? validator.peerAddress) !== validator.peerAddress;

/**
 * Call this after each change of the configuration, so that the order within a proposal does not matter. Among several companies, the one with
 * replicas would hold a third of the validators or more. Throws GOVERNANCE_CONFIG_INVALID.
 */
export function checkReplicasFit(docs: ReadDocuments): void {
  if (!isReplicated(docs)) return;
  const refuse = (what: string): ChainError =>
    invalidConfig('replicas-put', `a chain cannot have both replicas and ${what}`);
  const isCompanyJoining = joinersOf(docs).some(({ validator }) => replicaNumber(validator) === 0);
  if (organisations(docs).length > 1 || isCompanyJoining) throw refuse('a second organisation');
  if (docs.get(STORE_KEY) !== undefined) throw refuse('the store');
  if (nextEngine(docs) !== 'embedded') throw refuse('CometBFT');
}

/** Why the company's node cannot get other keys now. Each replica holds a copy of those keys, and derives its own from them. */
export const KEYS_ARE_SHARED = 'its replicas share its keys, so first go back to one node: kubectl chain node scale 1';

/**
 * Registers the keys of a replica that the vote wants. It becomes a validator like any joiner, when it has proven that it is in sync. A transaction
 * key alone must never choose a vote key, so the vote key of replica 0 vouches for them. Throws LEDGER_REPLICA.
 */
export function executeReplicaAdmit(x: Execution, { node, replica, keys, proof }: ReplicaAdmitPayload): Outcome {
  const { org } = validatorById(x.validators, node);
  const id = replicaId(org, replica);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_REPLICA', { replica: id, reason });
  const peerAddress = addressesIn(x.docs)[replica];
  if (peerAddress === undefined) throw refuse('no vote has approved adding it');
  const { validators } = newestSet(x.docs);
  if (x.docs.get(joinerKey(id)) !== undefined || validators.some((one) => one.id === id))
    throw refuse('it has already been admitted');
  const { voteKey } = validatorById(validators, replicaId(org, 0));
  if (!x.chain.verifyEd25519(voteKey, replicaBytes(x.chain.hash, replica, keys), fromBase64(proof)))
    throw refuse(`the vote key of ${org} has not signed its keys`);
  const validator: Validator = { id, org, ...keys, peerAddress, apiUrl: '' };
  const [own, used] = [keysOf(validator), keysInUse(x)];
  if (new Set(own).size < own.length || own.some((key) => used.has(key) || !x.chain.isRegistrableKey(key)))
    throw refuse('one of its keys is invalid or already in use');
  // Earlier readers expect an organisation in every joiner. This one has no members, and never enters the configuration.
  const { votesRequired } = organisation(x.docs, org) as Organisation;
  x.docs.put(joinerKey(id), {
    validator,
    organisation: { name: org, members: [], votesRequired },
    sinceHeight: x.height,
  });
  addToList(x, JOINERS_KEY, id);
  return done();
}

/** Removes a replica that the vote no longer wants. The nodes choose the moment, because only they know which of them run. Throws LEDGER_REPLICA, GOVERNANCE_SET_*. */
export function executeReplicaLeave(x: Execution, { node, replica, set }: ReplicaLeavePayload): Outcome {
  const id = replicaId(validatorById(x.validators, node).org, replica);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_REPLICA', { replica: id, reason });
  const { n, validators } = newestSet(x.docs);
  // The sender has judged who runs for that set.
  if (set !== n) throw refuse(`the newest set is ${n}`);
  // Another organisation may have such a name.
  const leaver = validators.find((one) => one.id === id && replicaNumber(one) > 0);
  if (leaver === undefined) throw refuse('there is no such replica');
  if (isWanted(x.docs, leaver)) throw refuse('no vote has approved removing it');
  if (epochOf(x.docs)?.closing) throw refuse('the receipt epoch has not ended yet');
  changeSet(
    x,
    validators.filter((one) => one !== leaver),
    [id],
  );
  closeWithout(x, id);
  return done();
}
