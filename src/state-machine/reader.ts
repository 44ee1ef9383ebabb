import type { AppState, ChainParams, ClusterRecord, Organisation } from '../types/chain.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { TxResult } from '../types/transaction.ts';
import type { LedgerReader, Predictions } from '../ports/ledger-reader.ts';
import type { StateReader, TreeSource } from '../ports/state.ts';
import type { StateProof } from '../ledger/state/state-proof.ts';
import type { StateTree } from '../ledger/state/state-tree.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import type { TxCache } from './tx-cache.ts';
import { progressOf } from '../governance/progress/progress.ts';
import { countRequirement, isAsked } from '../governance/tally.ts';
import { checkDetails } from '../modules/proposals/details.ts';
import { gatheredDetails } from '../modules/admission/gathering.ts';
import { decodeLeaf } from '../ledger/leaf.ts';
import { breakGlassesOf, openIn } from '../modules/emergency/holders.ts';
import { brakesOf } from '../modules/emergency/brake.ts';
import { clusterRecord, organisation, readPolicies } from '../execution/active-config.ts';
import type { DocumentReader } from '../execution/documents.ts';
import { dueList } from '../execution/due.ts';
import { epochOf } from '../modules/receipts/epoch.ts';
import { receiptable } from '../modules/receipts/receiptable.ts';
import type { Chain } from '../execution/execution.ts';
import { clusterKeyIdKey, observerKey, spoolKey, spoolsKey } from '../modules/admission/state-keys.ts';
import { joinersOf } from '../modules/committee/validators/joiners.ts';
import { REPLICAS_KEY } from '../modules/committee/state-keys.ts';
import { KEY, naturalKeyKey, tombstoneKey } from '../execution/state-keys.ts';
import { listOf } from '../execution/lists.ts';
import { naturalKeyOf } from './natural-key.ts';
import { digestsOfProposal, liveProposalIds, readProposal, useOf } from '../modules/proposals/proposals.ts';
import { waitingWitnesses } from '../modules/admission/pairing.ts';
import { ticketProblem, ticketsFor } from '../modules/emergency/tickets.ts';
import { newestSet, setNumber, validatorsAt } from '../modules/committee/validators/validator-sets.ts';
import { cometAt, setAtComet } from '../modules/engine/heights.ts';
import { enginePeriods, nextEngine } from '../modules/engine/periods.ts';
import { cometNodes } from '../modules/engine/report.ts';
import { openAccesses } from '../modules/access/access.ts';

/** The data of the application that reads need; `docs` and `timeMs` are those of the last committed block. */
export interface Committed {
  readonly docs: DocumentReader;
  readonly base: StateReader;
  readonly tree: StateTree;
  readonly timeMs: number;
  readonly state: AppState;
}

/** How many proposals to search for the previous one: a digest leads only to the newest. */
const SEARCHED_PROPOSALS_MAX = 500;
/** Any reader of the API chooses keys. */
const KEPT_VALUES_MAX = 64;
const KEPT_VALUE_BYTES_MAX = 16 * 1024;

function previousProposal(docs: DocumentReader, { id, instance, cluster, caller }: Proposal): Proposal | null {
  if (instance === 1) return null;
  const digests = digestsOfProposal(docs, id);
  for (let earlier = id - 1; earlier >= Math.max(1, id - SEARCHED_PROPOSALS_MAX); earlier -= 1) {
    const proposal = readProposal(docs, earlier);
    if (proposal?.cluster !== cluster || proposal.caller !== caller || proposal.instance >= instance) continue;
    if (digestsOfProposal(docs, earlier).some((digest) => digests.includes(digest))) return proposal;
  }
  return null;
}

/** Each read uses the state that is committed at the time of the call. */
export function createReader(
  chain: Chain,
  cache: TxCache,
  source: TreeSource,
  committed: () => Committed,
): Omit<LedgerReader, keyof Predictions> {
  const docs = (): DocumentReader => committed().docs;
  const live = (): readonly Proposal[] => liveProposalIds(docs()).map((id) => readProposal(docs(), id) as Proposal);
  return {
    genesisHash: chain.hash,
    ticketsFor: (request) => ticketsFor(docs(), chain, request),
    ticketProblem: (request, use, change) => ticketProblem(docs(), chain, request, use, change),
    pairHash: (attestation) => chain.changeHashes.pairHash(attestation),
    waitingOrgs: (pair, nowMs) => waitingWitnesses(docs(), pair, nowMs).map(({ org }) => org),
    proposal: (id) => readProposal(docs(), id),
    countsOf: (proposal) =>
      proposal.requirements.map((requirement) => {
        const { policy, approvals } = requirement;
        const count = countRequirement(proposal, requirement, (org) => organisation(docs(), org)?.votesRequired ?? 1);
        const progress = progressOf(proposal, requirement, (org) => organisation(docs(), org));
        return { policy, approvals, approvedBy: count.approvedBy.length, missingOrgs: count.missingOrgs, progress };
      }),
    previousProposal: (proposal) => previousProposal(docs(), proposal),
    digestsOf: (id) => digestsOfProposal(docs(), id),
    use: (id, index) => useOf(docs(), id, index),
    checkDetails: (proposal, details) =>
      checkDetails(proposal, digestsOfProposal(docs(), proposal.id), details, readPolicies(docs()), chain.sha256),
    gatheredDetails: (id) => gatheredDetails(docs(), id),
    isErased: (body) => docs().get(tombstoneKey(body)) !== undefined,
    emergencies: () => emergencies(docs(), committed().timeMs),
    askedSince: () => {
      const all = live();
      return new Map(listOf(docs(), KEY.orgs).map((org) => [org as OrgId, askedSince(docs(), all, org as OrgId)]));
    },
    liveProposals: live,
    stateGet: valuesOfLastBlock(committed),
    prove: (key): StateProof => committed().tree.prove(key),
    bucketHashes: () => committed().tree.bucketHashes(),
    nextDue: () => dueList(docs())[0] ?? null,
    kindOf: (bytes) => cache.decode(bytes).payload.kind,
    recordedTx: (bytes) => recorded(chain, cache, source, docs(), bytes),
    validators: () => docs().get(KEY.validators) ?? [],
    validatorsAt: (height) => validatorsAt(docs(), height),
    validatorSet: () => newestSet(docs()),
    validatorSetNumber: (n) => setNumber(docs(), n),
    joiners: () => joinersOf(docs()),
    replicas: () => docs().get(REPLICAS_KEY),
    enginePeriods: () => enginePeriods(docs()),
    cometAt: (height) => cometAt(docs(), height),
    setAtComet: (position) => setAtComet(docs(), position),
    cometNodes: () => cometNodes(docs()),
    receiptKey: (validator) => {
      const keys = newestSet(docs()).validators.find(({ id }) => id === validator);
      return nextEngine(docs()) === 'cometbft' ? keys?.checkpointKey : keys?.voteKey;
    },
    epoch: () => epochOf(docs()) ?? null,
    receiptable: (bytes) => receiptable(docs(), chain, cache.decode(bytes)),
    params: () => docs().get(KEY.params) as ChainParams,
    policies: () => readPolicies(docs()),
    organisation: (name: OrgId): Organisation | undefined => organisation(docs(), name),
    cluster: (name): ClusterRecord | undefined => clusterRecord(docs(), name),
    clusterKeyId: (cluster) => docs().get(clusterKeyIdKey(cluster))?.keyId,
    observationSequence: (cluster, node) => docs().get(observerKey(cluster, node))?.sequence ?? -1,
    spoolHead: (node, spool) => docs().get(spoolKey(node, spool)),
    spoolTotals: (node) => docs().get(spoolsKey(node)),
  };
}

/** Webhooks and observers ask for the same few keys for each change. Callers must not change the bytes. */
function valuesOfLastBlock(committed: () => Committed): LedgerReader['stateGet'] {
  const values = new Map<string, Uint8Array | undefined>();
  let of: AppState | undefined;
  return (key) => {
    const { base, state } = committed();
    if (state !== of || values.size >= KEPT_VALUES_MAX) values.clear();
    of = state;
    if (values.has(key)) return values.get(key);
    const value = base.get(key);
    if ((value?.length ?? 0) <= KEPT_VALUE_BYTES_MAX) values.set(key, value);
    return value;
  };
}

function emergencies(docs: DocumentReader, timeMs: number): ReturnType<LedgerReader['emergencies']> {
  const breakGlasses = listOf(docs, KEY.orgs).map((org) => breakGlassesOf(docs, org));
  const unratified = breakGlasses.flatMap((breakGlass) => breakGlass.unratified);
  const overdue = unratified.filter(({ isOverdue }) => isOverdue).length;
  return {
    brake: brakesOf(docs).filter(({ untilMs }) => timeMs < untilMs).length,
    breakglass: breakGlasses.flatMap(openIn).length,
    access: openAccesses(docs, timeMs).length,
    ratification: unratified.length - overdue,
    overdue,
  };
}

function askedSince(docs: DocumentReader, proposals: readonly Proposal[], org: OrgId): number | null {
  const found = proposals.find((one) => isAsked(one, org, (name) => organisation(docs, name)?.votesRequired ?? 1));
  // The deadline of a ratification can move.
  if (found?.kind === 'configuration') return found.openedMs;
  return found === undefined ? null : (found.deadlineVotingMs as number) - found.votingMs;
}

function recorded(
  chain: Chain,
  cache: TxCache,
  source: TreeSource,
  docs: DocumentReader,
  bytes: Uint8Array,
): { readonly leaf: number; readonly result: TxResult } | undefined {
  const tx = cache.decode(bytes);
  const known = knownTx(chain, docs, tx);
  if (known?.tx !== tx.hash) return undefined;
  const leaf = source.readLeaf(known.leaf);
  const decoded = leaf === undefined ? undefined : decodeLeaf(leaf);
  return decoded?.kind === 'transaction' ? { leaf: known.leaf, result: decoded.leaf.result } : undefined;
}

function knownTx(
  chain: Chain,
  docs: DocumentReader,
  tx: DecodedTransaction,
): { readonly tx: Hash; readonly leaf: number } | undefined {
  const { payload } = tx;
  if (payload.kind === 'spooled-record') return docs.get(spoolKey(payload.node, payload.spool));
  return docs.get(naturalKeyKey(naturalKeyOf(chain.sha256, tx)));
}
