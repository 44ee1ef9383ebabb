import { canonicalJson, fromBase64, fromHex, toBase64 } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { parsePolicySpec } from '../../governance/policy-parse.ts';
import type { Policy } from '../../governance/policy.ts';
import type { Archived } from '../../ledger/archive.ts';
import {
  APP_VERSION_NEWEST,
  decodeLeaf,
  decodeMerkleProofJson,
  decodeTransaction,
  encodeMerkleProofJson,
  keyIdOfPublicKey,
  leafHash,
  stateProofFromJson,
  stateProofToJson,
  verifyInclusion,
  verifyStateEntry,
} from '../../ledger/index.ts';
import { policyDigest } from '../../ledger/version-hash.ts';
import { KEY, orgKey, policyKey, policyVersionKey } from '../../execution/state-keys.ts';
import { breakGlassKey } from '../../modules/emergency/state-keys.ts';
import { encodeDetails } from '../../modules/proposals/details.ts';
import { proposalDigestsKey, proposalKey } from '../../modules/proposals/state-keys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { Hash, PublicKeyHex, StateKey } from '../../types/brand.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import { listOf, malformed, objectOf, type VerifiedRecord } from '../answer.ts';
import { descriptorIn } from '../config-title.ts';
import type { EndpointPool } from '../endpoint-pool.ts';
import type { Heads } from '../heads.ts';
import type { RecordQuery } from '../history.ts';
import { passkeyIn } from './passkey-ballot.ts';
import { documentOf, statePath } from '../state-values.ts';
import { isEmergency, type SignedLog, type Subject } from './approval-file.ts';
import { ratifiedBy, usesOf } from './approval.ts';
import { findRatification, type ProposalReader } from './ratification.ts';
import { policyRequirements } from '../../modules/access/coverage.ts';
import { countsOnlySignatures } from '../../governance/author.ts';

const { sha256 } = nativeBackend;
const leavesPerRequest = 100;

/** The part of a file that must be read before the checkpoint is chosen, because the checkpoint must contain the blocks of these states. Plain JSON. */
export interface Draft {
  readonly states: readonly Archived[];
  readonly proposal: Proposal | null;
  /** Records beside the ballots. */
  readonly records: readonly number[];
}

export interface ProvenLeaf {
  readonly index: number;
  /** Base64. */
  readonly leaf: string;
  readonly proof: readonly Hash[];
}

/** Collects the files that `approval.ts` verifies. One exporter remembers keys and policies for all files of an export. */
export class ApprovalExporter {
  readonly #reader: ProposalReader;
  readonly #pool: EndpointPool;
  readonly #heads: Heads;
  readonly #keys = new Map<string, PublicKeyHex>();
  readonly #policies = new Map<string, Pick<Policy, 'name' | 'spec'>>();

  constructor(reader: ProposalReader, pool: EndpointPool, heads: Heads) {
    this.#reader = reader;
    this.#pool = pool;
    this.#heads = heads;
  }

  /** For a record that has an `approvalFileOf`. */
  async draft(record: Subject): Promise<Draft> {
    if (!isEmergency(record)) return this.#draftOf(record.leaf.result.proposal ?? 0);
    const found = await findRatification(this.#reader, record);
    if (found?.ratification === undefined) {
      const { archived } = await this.state([found?.org === undefined ? KEY.meta : breakGlassKey(found.org)]);
      return { states: [archived], proposal: null, records: [] };
    }
    const uses = usesOf(record);
    const opened = ratifiedBy(found.ratification, uses);
    const records = opened === undefined || uses.includes(opened) ? [] : [opened];
    return { ...(await this.#draftOf(found.ratification.id)), records };
  }

  /** The bytes of the file, with proofs in this log. */
  async file({ states, proposal, records }: Draft, log: SignedLog): Promise<Uint8Array> {
    const indexes = new Set([
      ...states.map(({ leaf }) => leaf),
      ...records,
      ...(proposal?.votes.map(({ leaf }) => leaf) ?? []),
    ]);
    if (proposal?.votes.some(({ sequence }) => sequence > 1) === true)
      for await (const { index, leaf, transaction } of this.#records({ proposal: String(proposal.id) }))
        if (transaction.payload.kind === 'ballot' && leaf.result.decision === 'DONE' && index < (states[0]?.leaf ?? 0))
          indexes.add(index);
    const leaves = await this.leaves(
      [...indexes].toSorted((a, b) => a - b),
      log,
    );
    const keys = new Set<string>();
    for (const decoded of leaves.map(({ leaf }) => decodeLeaf(fromBase64(leaf)))) {
      if (decoded.kind === 'block') continue;
      const transaction = decodeTransaction(decoded.tx, sha256);
      const { keyId, payload } = transaction;
      if ('org' in payload)
        keys.add(passkeyIn(transaction) ?? (await this.#find(this.#keys, keyId, orgKey(payload.org))));
    }
    const required = proposal === null ? [] : policyRequirements(proposal);
    const policies = [];
    for (const one of required)
      policies.push(await this.#find(this.#policies, one.policyDigest, policyKey(one.policy)));
    const hasResults = proposal?.kind === 'change' && required.some(({ binding }) => binding === 'result');
    const details =
      hasResults || proposal?.grants !== undefined ? await this.#reader.details(proposal?.details as Hash) : undefined;
    return canonicalJson({
      v: 1,
      details: details === undefined ? null : toBase64(encodeDetails(details)),
      keys: [...keys].toSorted(),
      leaves,
      policies,
      states,
    });
  }

  /** Leaves with their paths in this log. */
  async leaves(indexes: readonly number[], { size, root }: SignedLog): Promise<readonly ProvenLeaf[]> {
    const found: ProvenLeaf[] = [];
    for (let at = 0; at < indexes.length; at += leavesPerRequest) {
      const part = indexes.slice(at, at + leavesPerRequest);
      const path = `/v1/leaves?indexes=${part.join(',')}&size=${size}`;
      const page = await this.#pool.ask(path, async (answer) => {
        const items = listOf(objectOf(answer, path), 'leaves', path);
        return part.map((index, i) => {
          const { leaf, proof = null } = items[i] ?? {};
          if (typeof leaf !== 'string') throw malformed(path, 'a log entry is missing');
          const hashes = decodeMerkleProofJson(proof);
          verifyInclusion(sha256, index, size, leafHash(sha256, fromBase64(leaf)), hashes, fromHex(root));
          return { index, leaf, proof: encodeMerkleProofJson(hashes) };
        });
      });
      found.push(...page);
    }
    return found;
  }

  async #draftOf(id: number): Promise<Draft> {
    const live = await this.state([proposalKey(id), proposalDigestsKey(id)]);
    const [found] = live.values.get(proposalKey(id)) === undefined ? await this.#reader.archived([id]) : [live];
    const proposal = found && documentOf(found.values, proposalKey(id));
    if (found === undefined || proposal === undefined) throw unavailable(`the last state of proposal/${id}`);
    const { orgs } = (await this.#heads.genesis()).genesis;
    const states = [found.archived];
    for (const org of new Set(countsOnlySignatures(proposal) ? [] : proposal.votes.map((vote) => vote.org)))
      if (!orgs.some(({ name }) => name === org)) states.push((await this.state([orgKey(org)])).archived);
    return { states, proposal, records: [] };
  }

  /** At most a hundred entries of the newest state, with their proofs. */
  state(keys: readonly string[]): Promise<{ archived: Archived; values: ReadonlyMap<string, Uint8Array | undefined> }> {
    const path = statePath(keys);
    return this.#pool.ask(path, async (answer, endpoint) => {
      const json = objectOf(answer, path);
      const head = await this.#heads.verified(json['head'] ?? null, endpoint);
      const given = new Map(listOf(json, 'entries', path).map(({ key, proof }) => [key, proof]));
      const proofs = keys.map((key) => [key, stateProofFromJson(given.get(key) ?? null)] as const);
      const entries = proofs.map(([key, proof]) => ({ key, proof: stateProofToJson(proof) }));
      return {
        archived: { v: 1, height: head.header.height, leaf: head.state.logSize - 1, entries },
        values: new Map(proofs.map(([key, proof]) => [key, verifyStateEntry(head, key, proof, sha256)])),
      };
    });
  }

  /** A key or policy by its hash, which proves it wherever it was found: in the genesis, in the state, or in the record that introduced it. */
  async #find<T>(known: ReadonlyMap<string, T>, hash: string, stateKey: StateKey<Organisation | Policy>): Promise<T> {
    if (!known.has(hash)) {
      const { orgs, policies } = (await this.#heads.genesis()).genesis;
      const keys = [stateKey, policyVersionKey(hash)];
      const { values } = await this.#reader.state(keys);
      const now = keys.flatMap((key) => documentOf(values, key) ?? []);
      for (const one of [...orgs, ...policies, ...now])
        if ('members' in one) this.#noteKeys(one.members);
        else this.#notePolicy(one.name, one.spec);
    }
    for (const kind of ['member-key', 'proposal'])
      if (!known.has(hash))
        for await (const record of this.#records({ kind })) {
          this.#learn(record);
          if (known.has(hash)) break;
        }
    const found = known.get(hash);
    if (found === undefined) throw unavailable(`the record that introduced ${hash} to ${stateKey}`);
    return found;
  }

  #learn({ transaction: { payload } }: VerifiedRecord): void {
    if (payload.kind === 'member-key') this.#noteKeys([{ key: payload.to }]);
    for (const change of payload.kind === 'proposal' ? payload.config : []) {
      if (change.type === 'member-put') this.#noteKeys([change.member]);
      if ('descriptor' in change) this.#noteKeys(descriptorIn(change.descriptor)?.members ?? []);
      if (change.type === 'policy-put') this.#notePolicy(change.name, change.spec);
    }
  }

  #noteKeys(members: readonly Pick<Member, 'key'>[]): void {
    for (const { key } of members) this.#keys.set(keyIdOfPublicKey(key, sha256), key);
  }

  /** Its digest covers it with the defaults of the rules that executed it. */
  #notePolicy(name: string, written: unknown): void {
    for (let version = 1; version <= APP_VERSION_NEWEST; version += 1)
      try {
        const spec = parsePolicySpec(written, version);
        this.#policies.set(policyDigest(sha256, name, spec), { name, spec });
      } catch (error) {
        if (!isChainError(error)) throw error;
      }
  }

  async *#records(query: RecordQuery): AsyncGenerator<VerifiedRecord> {
    for (let before: RecordQuery | undefined = {}; before !== undefined;) {
      const { records, next } = await this.#reader.records({ ...query, limit: '500', ...before });
      yield* records;
      before = next === null ? undefined : { before: String(next) };
    }
  }
}

function unavailable(what: string): ChainError {
  return new ChainError('CLIENT_REFUSED', {
    code: 'API_NOT_FOUND',
    message: `no node returned ${what}`,
    remedy: 'Ask a node that has the whole history, with --endpoint.',
  });
}
