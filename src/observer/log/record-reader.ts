import { generatedPlaces, verifyBody } from '../../change/index.ts';
import type { AdmittedRecord, BodyAnswer } from '../drift/admitted-record.ts';
import type { ObjectName } from '../drift/tracked-object.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { basisOfResult, reviewedAs } from '../../governance/basis.ts';
import { concernsObject, editOf } from '../../governance/governed-object.ts';
import { AUDITORS, VOTERS } from '../../governance/members/readers.ts';
import { retentionMs } from '../../views/retention.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import { changesOf, previousLeaf } from '../../ledger/audit-index.ts';
import { ungovernedRetentionMs } from '../../ledger/params-range.ts';
import { objectKey } from '../../modules/admission/state-keys.ts';
import type { RecordedChange } from '../../modules/admission/types.ts';
import type { Payload } from '../../types/transaction.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { ClusterId, Hash, LeafIndex, OrgId, ValidatorId } from '../../types/brand.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../types/change.ts';
import { stateDocument } from '../../replica/state-document.ts';
import { blockTimeMs, payloadOf, recordAt } from '../../views/stored-leaf.ts';
import { candidatePolicies } from '../../governance/matching/policy-index.ts';

const { sha256 } = nativeBackend;
/** Maximum number of leaves that are searched for one object: if many people write it at once, there are hundreds of newer leaves. */
const leavesMax = 20_000;
/** Then the search pauses for other work. */
const leavesPerBatch = 200;

export interface RecordSources {
  readonly cluster: ClusterId;
  readonly reader: LedgerReader;
  readonly store: NodeDatabase;
  readonly connected: () => readonly ValidatorId[];
  readonly findBody: (hash: Hash, likely?: readonly ValidatorId[]) => Promise<Uint8Array | undefined>;
  readonly keepBody: (hash: Hash, bytes: Uint8Array, readers: readonly string[]) => Promise<void>;
  readonly bodyOrgs: () => readonly OrgId[];
}

interface Write extends Pick<RecordedChange, 'attributes' | 'owners'> {
  /** Only of a spooled write: when the node received it, by its own clock. */
  readonly receivedMs?: number;
}

const writesOf = (payload: Payload): readonly Write[] =>
  payload.kind === 'spooled-record'
    ? payload.entries.flatMap((entry) => ('gap' in entry ? [] : [entry]))
    : changesOf(payload).map((attributes) => ({ attributes, owners: [] }));

export interface LoggedWrite extends Write {
  readonly leaf: number;
  readonly timeMs: number;
  /** Otherwise one node has recorded it, without its content. */
  readonly isAdmitted: boolean;
}

/** The changes that the log admitted for an object of the cluster, with their bodies. */
export class RecordReader {
  readonly #deps: RecordSources;
  /** The attestations that were read and used an approval. */
  readonly #approved = new WeakSet<ChangeAttestation>();

  constructor(sources: RecordSources) {
    this.#deps = sources;
  }

  /** Newest first; ends with null if there are too many to search. */
  async *of(name: ObjectName): AsyncGenerator<AdmittedRecord | null, void> {
    yield* this.#at(name);
    for (const other of generatedPlaces(name))
      for await (const record of this.#at(other)) if (record?.attestation.attributes.generatedName) yield record;
  }

  async *#at(name: ObjectName): AsyncGenerator<AdmittedRecord | null, void> {
    const { cluster, reader, store } = this.#deps;
    const key = objectKey(sha256, { cluster, ...name } as ChangeAttributes);
    let leaf = stateDocument(reader, key)?.leaf ?? null;
    const wanted = auditKey.object({ cluster, ...name });
    for (let i = 1; leaf !== null; i += 1) {
      if (i > leavesMax) {
        yield null;
        return;
      }
      if (i % leavesPerBatch === 0) await new Promise(setImmediate);
      const read = recordAt(store, leaf);
      if (read === undefined) return;
      const { height, result, prev } = read;
      const payload = payloadOf(read);
      if (payload.kind === 'mutation' && result.decision === 'ADMITTED') {
        const others = result.witnesses.flatMap((witness) => recordAt(store, witness) ?? []).map(payloadOf);
        const nodes = others.flatMap((other) => (other.kind === 'mutation' ? [other.node] : []));
        if (result.proposal !== null) this.#approved.add(payload.attestation);
        const basis = basisOfResult(result);
        const mayBeLate = payload.height !== undefined;
        yield {
          leaf: leaf as LeafIndex,
          height,
          get timeMs() {
            return blockTimeMs(store, store.state(height)?.logSize ?? 0);
          },
          mayBeLate,
          isUnvoted: basis.kind !== 'baseline' && reviewedAs(basis) === undefined,
          attestation: payload.attestation,
          nodes: [payload.node, ...nodes],
        };
      }
      leaf = previousLeaf(payload, prev, 'object', wanted);
    }
  }

  /** The writes in the leaves about an object or its namespace, newest first, down to the leaf `from`; ends with null if there are too many. */
  async *writes(by: 'object' | 'namespace', name: ObjectName, from = 0): AsyncGenerator<LoggedWrite | null, void> {
    const { cluster, store } = this.#deps;
    const key = by === 'object' ? auditKey.object({ cluster, ...name }) : auditKey.namespace(cluster, name.namespace);
    const leaves = store.index(by, key, { from, limit: leavesMax });
    for (const [i, leaf] of leaves.entries()) {
      if (i % leavesPerBatch === 0) await new Promise(setImmediate);
      const read = recordAt(store, leaf);
      if (read === undefined || !['ADMITTED', 'RECORDED'].includes(read.result.decision)) continue;
      const timeMs = blockTimeMs(store, store.state(read.height)?.logSize ?? 0) ?? 0;
      for (const write of writesOf(payloadOf(read)).toReversed())
        if (write.attributes.namespace === name.namespace)
          yield { ...write, leaf, timeMs, isAdmitted: read.result.decision === 'ADMITTED' };
    }
    if (leaves.length === leavesMax) yield null;
  }

  /** Keeps a compared body: the nodes that attested it may be away when it is compared again. */
  async body(record: AdmittedRecord): Promise<BodyAnswer> {
    const { attestation, nodes } = record;
    const { reader, store, findBody, keepBody, bodyOrgs, connected } = this.#deps;
    const { bodyHash } = attestation;
    const here = store.getBody(bodyHash);
    if (here !== undefined && this.#expiresTooSoon(attestation)) await keepBody(bodyHash, here, []);
    if (here !== undefined) return here;
    const isOwed = this.#isOwed(record);
    if (!isOwed && retentionMs(reader.params(), reader.policies(), attestation.attributes) === undefined) return 'gone';
    const bytes = await findBody(bodyHash, nodes);
    if (bytes === undefined && (reader.isErased(bodyHash) || !isOwed)) return 'gone';
    if (bytes === undefined) return nodes.some((node) => connected().includes(node)) ? 'withheld' : 'unreachable';
    try {
      verifyBody(bytes, attestation, sha256);
    } catch {
      // The body does not match the attestation, so there is nothing to compare.
      return 'withheld';
    }
    await keepBody(bodyHash, bytes, bodyOrgs());
    return bytes;
  }

  /** Whether this node has no body of the record, and no other node needs to have one. */
  lacksValues(record: AdmittedRecord): boolean {
    return !this.#deps.store.hasBody(record.attestation.bodyHash) && !this.#isOwed(record);
  }

  /** Whether a policy is about this object now. */
  isConcerned(name: ObjectName): boolean {
    return concernsObject(this.#deps.reader.policies(), editOf({ ...name, cluster: this.#deps.cluster }));
  }

  /** Keeps what an observer saw of a bypass. Any voter may have to ratify it, if the object is governed. */
  keepSnapshot(hash: Hash, bytes: Uint8Array, name: ObjectName): Promise<void> {
    const { keepBody, bodyOrgs } = this.#deps;
    return keepBody(hash, bytes, [...bodyOrgs(), AUDITORS, ...(this.isConcerned(name) ? [VOTERS] : [])]);
  }

  /** The object became governed after this write, and will be compared with it for longer than its body was meant to be kept. */
  #expiresTooSoon({ attributes, bodyHash }: ChangeAttestation): boolean {
    const { reader, store } = this.#deps;
    const params = reader.params();
    const shortMs = ungovernedRetentionMs(params);
    if (shortMs === params.bodyRetentionMs) return false;
    const expiresMs = store.bodyInfo(bodyHash)?.expiresMs ?? Infinity;
    return expiresMs <= Date.now() + shortMs && concernsObject(this.#deps.reader.policies(), attributes);
  }

  /** Whether the nodes that attested the write must still have its body. They keep none if no policy was about the object then. */
  #isOwed({ attestation, height, timeMs = Infinity }: AdmittedRecord): boolean {
    const thenInForce = candidatePolicies(this.#deps.reader.policies(), attestation.attributes).filter(
      ({ sinceHeight = 0 }) => sinceHeight < height,
    );
    const wasGoverned = this.#approved.has(attestation) || concernsObject(thenInForce, attestation.attributes);
    return wasGoverned && timeMs + this.#deps.reader.params().bodyRetentionMs >= Date.now();
  }
}
