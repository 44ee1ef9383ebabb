import { attestRequest, deriveClusterKeys } from '../change/index.ts';
import { openRequest } from '../client/signed-request.ts';
import { parseJson } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { decodeArchived } from '../ledger/archive.ts';
import { decodeDetails, encodeDetails, hashOfDetails } from '../modules/proposals/details.ts';
import { proposalKey } from '../modules/proposals/state-keys.ts';
import {
  consistencyProof,
  decodeBlock,
  decodeCertificate,
  decodeLeaf,
  decodeTransaction,
  encodeMerkleProofJson,
  inclusionProof,
  sharedProof,
  stateProofToJson,
  transactionHash,
  type LoadedGenesis,
} from '../ledger/index.ts';
import type { Application } from '../ports/application.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type {
  ApiBackend,
  CertifiedHeader,
  HandoverProof,
  LeafProof,
  NodeStatus,
  RecordPage,
  RecordQuery,
  ReplicaStatus,
} from '../ports/api-backend.ts';
import { lackedHeights, type HistoryGap, type NodeDatabase } from '../db/index.ts';
import type { ClusterId, Hash, OrgId } from '../types/brand.ts';
import type { Certificate, Member } from '../types/chain.ts';
import type { Json } from '../types/json.ts';
import { memberAsReader } from '../governance/members/readers.ts';
import { ANYBODY, type Bodies } from '../replica/bodies.ts';
import type { Checkpoints } from '../replica/signing/checkpoints.ts';
import { type ClusterKeys, entitled } from '../../webhook/ledger/cluster-keys.ts';
import type { CommandLines } from '../../webhook/ledger/command-lines.ts';
import type { BodyReaders } from './readers/body-readers.ts';
import type { ProposalQuery } from '../modules/proposals/types.ts';
import { timeSlicer } from '../time-slicer.ts';
import { ProposalSearch } from '../views/proposal-search.ts';
import { archivedProposal } from './unapproved/named-bodies.ts';
import { checkLongRequest } from './long-request.ts';
import { checkProposal } from './proposal-check.ts';
import { recordPage } from './record-page.ts';
import type { ReplicaPeers } from './replicas/peers.ts';
import type { Submitter } from '../replica/pool/submitter.ts';
import { passkeyOfMember } from '../governance/members/passkeys.ts';

/** How long a client that submits a transaction waits for its decision. */
const submitWaitMs = 10_000;
/** How long a reader waits for this node to catch up. */
const readWaitMs = 3_000;

interface Deps {
  readonly genesis: LoadedGenesis;
  readonly org: OrgId;
  readonly store: NodeDatabase;
  readonly reader: Application & LedgerReader;
  readonly lastCertificate: () => Certificate | null;
  readonly submitter: Submitter;
  readonly bodies: Bodies;
  readonly readers: BodyReaders;
  readonly commandLines: CommandLines;
  readonly clusterKeys: ClusterKeys;
  readonly checkpoints: Checkpoints;
  readonly status: () => NodeStatus;
  readonly replicas: Pick<ReplicaPeers, 'statuses'>;
  /** Why no transaction can be decided now, or null. */
  readonly notReadyReason: () => ChainError | null;
  /** Resolves to true when every block that was decided before the call is applied here, and to false if nobody knows after this time. */
  readonly readBarrier: (limitMs: number) => Promise<boolean>;
  /** Resolves to true when every change that any webhook allowed before the call is in the log, and to false if nobody knows. */
  readonly allowedAreRecorded: (limitMs?: number) => Promise<boolean>;
  /** SHA-256 of the certificates that callers of the API saw. */
  readonly apiCertificates: () => readonly Hash[];
  readonly now: () => number;
}

const { sha256 } = nativeBackend;

/** Answers the HTTP API from the committed state and the database. */
export class NodeApiBackend implements ApiBackend {
  readonly #deps: Deps;
  readonly #proposals: ProposalSearch;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#proposals = new ProposalSearch(deps.reader, (id) => archivedProposal(deps.store, id, sha256));
  }

  genesis(): Uint8Array {
    return this.#deps.genesis.bytes;
  }

  status(): NodeStatus {
    return this.#deps.status();
  }

  replicas(): Promise<readonly ReplicaStatus[]> {
    return this.#deps.replicas.statuses();
  }

  head(): CertifiedHeader | undefined {
    const info = this.#deps.reader.info();
    const header = this.#deps.reader.headerOf(info.height);
    const certificate = this.#certificateOf(info.height);
    return header === undefined || certificate === undefined ? undefined : { header, certificate, state: info.state };
  }

  /** While the node fetches blocks, the engine gets a certificate only after its block is applied; the database has it already. */
  #certificateOf(height: number): Certificate | undefined {
    const last = this.#deps.lastCertificate();
    if (last?.height === height) return last;
    const stored = this.#deps.store.certificate(height);
    return stored === undefined ? undefined : decodeCertificate(stored);
  }

  block(height: number): (CertifiedHeader & { txCount: number }) | undefined {
    const { store } = this.#deps;
    const { gap } = store;
    if (gap !== null && height > gap.through && height < gap.from) throw notHere(gap);
    const bytes = store.block(height);
    const certificate = store.certificate(height);
    const state = store.state(height);
    if (bytes === undefined || certificate === undefined || state === undefined || height < 1) return undefined;
    const block = decodeBlock(bytes);
    return { header: block.header, certificate: decodeCertificate(certificate), state, txCount: block.txs.length };
  }

  leaf(index: number, size: number): LeafProof | undefined {
    const { store } = this.#deps;
    const leaf = index < size ? store.readLeaf(index) : undefined;
    if (leaf === undefined && index < size && store.gap !== null) throw notHere(store.gap);
    if (leaf === undefined) return undefined;
    const proof = this.#proof(() => inclusionProof(sha256, index, size, (level, at) => store.readNode(level, at)));
    return { index, leaf, proof };
  }

  sharedProof(indexes: readonly number[], size: number): readonly Hash[] {
    const { store } = this.#deps;
    return this.#proof(() => sharedProof(sha256, indexes, size, (level, at) => store.readNode(level, at)));
  }

  node(level: number, index: number): Uint8Array | undefined {
    return this.#stored((store) => store.readNode(level, index));
  }

  entry(index: number): Uint8Array | undefined {
    return this.#stored((store) => store.readLeaf(index));
  }

  /** Throws HISTORY_NOT_HERE if the value may belong to a block that is not fetched yet. */
  #stored(read: (store: NodeDatabase) => Uint8Array | undefined): Uint8Array | undefined {
    const { store } = this.#deps;
    const value = read(store);
    if (value === undefined && store.gap !== null) throw notHere(store.gap);
    return value;
  }

  consistency(from: number, to: number): readonly Hash[] {
    const { store } = this.#deps;
    return this.#proof(() => consistencyProof(sha256, from, to, (level, at) => store.readNode(level, at)));
  }

  /** Throws HISTORY_NOT_HERE if a tree node is missing because its blocks are not fetched yet. */
  #proof(make: () => readonly Uint8Array[]): Hash[] {
    try {
      return encodeMerkleProofJson(make());
    } catch (error) {
      const { gap } = this.#deps.store;
      throw isChainError(error, 'LEDGER_TREE_NODE_MISSING') && gap !== null ? notHere(gap) : error;
    }
  }

  handovers(from: number, limit: number): readonly HandoverProof[] {
    const { reader } = this.#deps;
    const found: HandoverProof[] = [];
    for (let n = from; found.length < limit; n += 1) {
      const set = reader.validatorSetNumber(n);
      const head = set === undefined ? undefined : this.#certified(set.fromHeight - 1);
      const leaf = head === undefined ? undefined : this.leaf(head.state.logSize - 1, head.state.logSize);
      if (set === undefined || head === undefined || leaf === undefined) break;
      found.push({ n, head, leaf, ...this.#notes(set.handover) });
    }
    return found;
  }

  #certified(height: number): CertifiedHeader | undefined {
    const head = this.head();
    return head?.header.height === height ? head : this.block(height);
  }

  #notes(handover: number | null): { readonly before: string | null; readonly after: string | null } {
    const { store } = this.#deps;
    const bytes = handover === null ? undefined : store.readLeaf(handover);
    if (handover !== null && bytes === undefined && store.gap !== null) throw notHere(store.gap);
    const decoded = bytes === undefined ? undefined : decodeLeaf(bytes);
    const payload = decoded?.kind === 'transaction' ? decodeTransaction(decoded.tx, sha256).payload : undefined;
    return payload?.kind === 'handover'
      ? { before: payload.before, after: payload.after }
      : { before: null, after: null };
  }

  state(key: string): { value: Uint8Array | null; proof: unknown } {
    const { reader } = this.#deps;
    return { value: reader.stateGet(key) ?? null, proof: stateProofToJson(reader.prove(key)) };
  }

  async records(query: RecordQuery): Promise<RecordPage> {
    const { reader, store } = this.#deps;
    // Readers would take an incomplete list for a complete one.
    if (store.gap !== null) throw notHere(store.gap);
    return recordPage(store, reader.info(), query);
  }

  async submit(envelope: Uint8Array): ReturnType<ApiBackend['submit']> {
    const { submitter, notReadyReason, now, reader, store, allowedAreRecorded } = this.#deps;
    const blocked = notReadyReason();
    if (blocked !== null) throw blocked;
    // A mutation is a webhook's attestation. Only its own node may submit them, never an API client.
    const kind = reader.kindOf(envelope);
    if (kind === 'mutation')
      throw new ChainError('API_UNAUTHORIZED', {
        reason: 'only the node that answered an admission request may submit its record',
      });
    const known = reader.recordedTx(envelope);
    // The client sent it again because it lost the answer: return the earlier result.
    if (known !== undefined) {
      const { leaf, result } = known;
      return {
        kind: 'committed',
        hash: transactionHash(envelope, sha256),
        height: store.heightOfLeaf(leaf) ?? 0,
        leaf,
        result,
      };
    }
    const deadlineMs = now() + submitWaitMs;
    if (kind === 'proposal') {
      checkProposal(reader, envelope);
      // Its voters must not vote on a state that an earlier change has replaced already.
      if (!(await allowedAreRecorded(submitWaitMs / 2))) throw notSettled();
    }
    const outcome = await submitter.submit(envelope, deadlineMs, 'inclusion');
    switch (outcome.kind) {
      case 'committed':
        return {
          kind: 'committed',
          hash: outcome.tx,
          height: outcome.height,
          leaf: outcome.leaf,
          result: outcome.result,
        };
      case 'unknown':
        return { kind: 'unknown', hash: outcome.tx };
      case 'rejected':
        return { kind: 'rejected', code: outcome.code, message: outcome.message };
      case 'receipted':
        throw new Error('only webhooks take receipts as an answer');
      case 'overloaded':
        throw new ChainError('MEMPOOL_FULL', { org: '', transactions: submitter.waiting });
    }
  }

  async body(envelope: Uint8Array): Promise<Uint8Array> {
    const { org, member, content } = openRequest(envelope, 'body-request', this.#trust());
    return this.#deps.readers.read(org, this.#readerOf(org, member, content.for), content.hash);
  }

  async command(envelope: Uint8Array): Promise<Json> {
    await this.#catchUpFor(envelope);
    const { org, member, content } = openRequest(envelope, 'command-request', this.#trust());
    const reader = this.#readerOf(org, member, content.for);
    const { readers, commandLines } = this.#deps;
    const { proposal, hash } = content;
    // The command line is for the same people as the rest of the change.
    await readers.read(org, reader, hash);
    return commandLines.read(org, proposal, hash);
  }

  async details(hash: Hash): Promise<Uint8Array | undefined> {
    const bytes = await this.#deps.bodies.details(hash);
    if (bytes === undefined) return undefined;
    // A proposer can name the body of a change as the body of its proposal. Not everybody may read that one.
    decodeDetails(bytes);
    return bytes;
  }

  async putDetails(envelope: Uint8Array): Promise<Hash> {
    await this.#catchUpFor(envelope);
    const { org, content } = openRequest(envelope, 'details-request', this.#trust());
    if (org !== this.#deps.org)
      throw new ChainError('API_UNAUTHORIZED', { reason: `this is the node of ${this.#deps.org}` });
    const bytes = encodeDetails(content.details);
    const hash = hashOfDetails(bytes, sha256);
    await this.#deps.bodies.keepDraft(hash, bytes, [ANYBODY]);
    return hash;
  }

  archived(proposals: readonly number[]): ReturnType<ApiBackend['archived']> {
    const { store, reader } = this.#deps;
    if (store.gap !== null) throw notHere(store.gap);
    const { logSize } = reader.info().state;
    return proposals.flatMap((id) => {
      const archived = store.archived(proposalKey(id));
      const leaf = archived === undefined ? undefined : this.leaf(decodeArchived(parseJson(archived)).leaf, logSize);
      return archived === undefined || leaf === undefined ? [] : [{ archived, leaf }];
    });
  }

  searchProposals(query: ProposalQuery): Promise<readonly number[]> {
    return this.#proposals.find(query, timeSlicer());
  }

  async canonicalize(envelope: Uint8Array): ReturnType<ApiBackend['canonicalize']> {
    await this.#catchUpFor(envelope);
    const { org, member, content } = openRequest(envelope, 'canonicalize-request', this.#trust());
    const { clusterKeys, bodies, reader } = this.#deps;
    if (org !== this.#deps.org)
      throw new ChainError('API_UNAUTHORIZED', { reason: `this is the node of ${this.#deps.org}` });
    const cluster = content.cluster as ClusterId;
    const record = reader.cluster(cluster);
    const held = clusterKeys.get(cluster);
    if (record === undefined || held === undefined) throw new ChainError('CLUSTER_KEY_MISSING', { cluster });
    const keys = deriveClusterKeys(held.key, sha256, nativeBackend.hmacSha256);
    const { attestation, body, dryRun } = attestRequest(content.request, {
      cluster,
      keys,
      sha256,
      hmacSha256: nativeBackend.hmacSha256,
      appVersion: reader.info().appVersion,
      policies: reader.policies(),
    });
    const { admissionUid: _admissionUid, ...change } = attestation;
    // A draft expires unless somebody proposes it. A client that only compares an object sends a dry run.
    if (!dryRun)
      await bodies.keepDraft(attestation.bodyHash, body, [...entitled(record), memberAsReader(org, member.name)]);
    return { change, body };
  }

  async settled(): Promise<void> {
    const { allowedAreRecorded, notReadyReason } = this.#deps;
    // Without a quorum nobody can say so, and nobody waits for it.
    if (notReadyReason() === null) await allowedAreRecorded();
  }

  async checkpoint(fresh: boolean): Promise<string> {
    if (fresh) await this.#requireCurrent();
    return this.#deps.checkpoints.note(fresh);
  }

  /** Validators also cosign a tree that they have outgrown, so their signatures alone do not show that it is the newest. */
  async #requireCurrent(): Promise<void> {
    const { readBarrier, allowedAreRecorded, notReadyReason } = this.#deps;
    if (!(await readBarrier(readWaitMs)))
      throw (
        notReadyReason() ??
        new ChainError('NODE_NOT_READY', {
          reason: 'it cannot confirm with enough other nodes that its log is up to date',
        })
      );
    if (!(await allowedAreRecorded())) throw notSettled();
  }

  /** For a request that only certain nodes can answer: its session may have passed the barrier at another one. */
  async #catchUpFor(envelope: Uint8Array): Promise<void> {
    // First, so that a stranger's large request is not held in memory.
    checkLongRequest(envelope, this.#deps.reader.organisation(this.#deps.org)?.members ?? [], this.#trust());
    await this.#deps.readBarrier(readWaitMs);
  }

  #trust(): Parameters<typeof openRequest>[2] {
    const { genesis, reader, now } = this.#deps;
    return {
      chain: genesis.hash,
      nowMs: now(),
      audiences: this.#deps.apiCertificates(),
      member: (org, name) => reader.organisation(org)?.members.find((member) => member.name === name),
    };
  }

  /** Whose rights hold for a request: the signer's, or for the page those of a member with a passkey. Throws GOVERNANCE_ROLE, GOVERNANCE_PASSKEY_UNKNOWN. */
  #readerOf(org: OrgId, { name, roles }: Member, loggedIn: string | undefined): string {
    if (loggedIn !== undefined) {
      const own = this.#deps.reader.organisation(org);
      const member = own?.members.find((one) => one.name === loggedIn);
      if (own && member && passkeyOfMember(own, member) !== undefined) return loggedIn;
      throw new ChainError('GOVERNANCE_PASSKEY_UNKNOWN', { member: loggedIn });
    }
    const mayRead = roles.includes('member') || roles.includes('proposer') || roles.includes('auditor');
    if (!mayRead) throw new ChainError('GOVERNANCE_ROLE', { org, member: name, role: 'member or auditor' });
    return name;
  }
}

function notSettled(): ChainError {
  return new ChainError('NODE_NOT_READY', {
    reason: 'it cannot confirm that all allowed changes are in the log; try again',
  });
}

function notHere(gap: HistoryGap): ChainError<'HISTORY_NOT_HERE'> {
  return new ChainError('HISTORY_NOT_HERE', lackedHeights(gap));
}
