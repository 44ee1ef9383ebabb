import { readFileSync } from 'node:fs';
import type { VerifiedRecord } from '../../../src/client/answer.ts';
import type { RecordList } from '../../../src/client/log-reader.ts';
import { credentialOf } from '../../../src/client/read-pass.ts';
import { ChainReader } from '../../../src/client/reader.ts';
import { httpsTransport, type Credential, type Transport } from '../../../src/client/transport.ts';
import { memoryLastSeen } from '../../../src/client/last-seen.ts';
import { blockIdOf, decodeHeadJson } from '../../../src/ledger/index.ts';
import { decodePrivateKeyPem, nativeBackend } from '../../../src/crypto/index.ts';
import type { NodeStatus } from '../../../src/ports/api-backend.ts';
import type { Hash } from '../../../src/types/brand.ts';
import type { ChangeAttestation } from '../../../src/types/change.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { SpooledRecordPayload } from '../../../src/modules/admission/types.ts';
import { organisations } from '../../../tools/playground/organisations.ts';
import type { Founded, Member } from './founding.ts';

export interface BlockOutcome {
  readonly height: number;
  readonly timeMs: number;
  readonly blockId: string;
  readonly logRoot: string;
  readonly stateRoot: string;
}

/** A verified record of the log: certified head, inclusion, signature of the submitter. */
export interface LogRecord {
  readonly index: number;
  readonly height: number;
  readonly kind: string;
  /** Validator or organisation that signed it. */
  readonly by: string;
  /** Object of a mutation; empty for others. */
  readonly name: string;
  readonly decision: string;
  /** Validator that evidence convicts; empty for other kinds. */
  readonly accused: string;
  readonly witnesses: readonly number[];
}

/** For a page of 500 proven records, read from four nodes at once on a busy machine. */
const READ_TIMEOUT_MS = 20_000;
const PAGE = 500;

/** Proves the key of the first organisation's person, for the nodes that need one. */
export function readCredential({ layout, genesisHash }: Founded): Credential {
  const { name = '', person = '' } = organisations(1)[0] ?? {};
  const signer = decodePrivateKeyPem(readFileSync(layout.org(name).memberKey(person), 'utf8'), null);
  return credentialOf(genesisHash as Hash, signer);
}

/** Reads the log of one node, and trusts only the genesis hash. */
export class NodeReader {
  readonly #endpoint: string;
  readonly #transport: Transport;
  readonly #reader: ChainReader;

  constructor(founded: Founded, member: Member) {
    this.#endpoint = `https://127.0.0.1:${member.ports.api}`;
    this.#transport = httpsTransport({
      caBundle: founded.apiCa(member.org),
      credential: readCredential(founded),
      timeoutMs: READ_TIMEOUT_MS,
    });
    this.#reader = new ChainReader({
      genesisHash: founded.genesisHash as Hash,
      endpoints: [this.#endpoint],
      transport: this.#transport,
      lastSeen: memoryLastSeen(),
      nowMs: () => Date.now(),
      maxAgeMs: 60_000,
    });
  }

  /** The status that the node reports, without proof. */
  async status(): Promise<NodeStatus> {
    return (await this.#json('/v1/status')) as NodeStatus;
  }

  /** Certified by a quorum; null if there is no block yet. Never older than the last one that this reader saw. */
  async head(): Promise<BlockOutcome | null> {
    const head = await this.#reader.head();
    return head === undefined ? null : outcomeOf(head);
  }

  /** Outcomes of all blocks from `from` on. */
  async blocks(from = 1): Promise<readonly BlockOutcome[]> {
    const blocks: BlockOutcome[] = [];
    for (;;) {
      const { items } = (await this.#json(`/v1/blocks?from=${from + blocks.length}&limit=${PAGE}`)) as {
        items: JsonObject[];
      };
      blocks.push(...items.map(({ txCount: _txCount, ...head }) => outcomeOf(decodeHeadJson(head))));
      if (items.length < PAGE) return blocks;
    }
  }

  /** Indexes of the validators whose precommits certify each block from `from` on. Another node may have the precommits of another quorum. */
  async signers(from: number): Promise<readonly (readonly number[])[]> {
    const { items } = (await this.#json(`/v1/blocks?from=${from}&limit=${PAGE}`)) as { items: JsonObject[] };
    return items.map(({ txCount: _txCount, ...head }) =>
      decodeHeadJson(head).certificate.signatures.map(({ validator }) => validator),
    );
  }

  /** All records, or those of a filter, from the block `from` on; oldest first. */
  async records(filter: Readonly<Record<string, string>> = {}, from = 0): Promise<readonly LogRecord[]> {
    const found: LogRecord[] = [];
    let before: number | null = null;
    do {
      const page = await this.#reader.records({
        ...filter,
        limit: String(PAGE),
        ...(before === null ? {} : { before: String(before) }),
      });
      const wanted = page.records.filter(({ leaf }) => leaf.height >= from);
      found.push(...wanted.map(logRecordOf));
      before = wanted.length < page.records.length ? null : page.next;
    } while (before !== null);
    return found.reverse();
  }

  /** Records of the record hooks, oldest first. */
  async spooled(): Promise<readonly SpooledRecordPayload[]> {
    const found: SpooledRecordPayload[] = [];
    let before: number | null = null;
    do {
      const page: RecordList = await this.#reader.records({
        kind: 'spooled-record',
        limit: String(PAGE),
        ...(before === null ? {} : { before: String(before) }),
      });
      for (const { transaction } of page.records)
        if (transaction.payload.kind === 'spooled-record') found.push(transaction.payload);
      before = page.next;
    } while (before !== null);
    return found.reverse();
  }

  /** The newest attestation of a mutation in the log. @throws Error if there is none. */
  async newestAttestation(): Promise<ChangeAttestation> {
    const { records } = await this.#reader.records({ kind: 'mutation', limit: '1' });
    const payload = records[0]?.transaction.payload;
    if (payload?.kind !== 'mutation') throw new Error('the log has no mutation');
    return payload.attestation;
  }

  /** Nodes whose answers were invalid; there must be none. */
  get liars(): ChainReader['liars'] {
    return this.#reader.liars;
  }

  close(): void {
    this.#transport.close();
  }

  async #json(path: string): Promise<unknown> {
    const { status, body } = await this.#transport.get(this.#endpoint, path);
    const text = new TextDecoder().decode(body);
    if (status !== 200) throw new Error(`${path}: ${status} ${text}`);
    return JSON.parse(text);
  }
}

function logRecordOf({ index, leaf, transaction }: VerifiedRecord): LogRecord {
  const { payload } = transaction;
  return {
    index,
    height: leaf.height,
    kind: payload.kind,
    by: 'node' in payload ? payload.node : payload.org,
    name: payload.kind === 'mutation' ? payload.attestation.attributes.name : '',
    decision: leaf.result.decision,
    accused: payload.kind === 'evidence' ? payload.validator : '',
    witnesses: leaf.result.witnesses ?? [],
  };
}

function outcomeOf({ header, state }: ReturnType<typeof decodeHeadJson>): BlockOutcome {
  return {
    height: header.height,
    timeMs: header.timeMs,
    blockId: blockIdOf(header, nativeBackend.sha256),
    logRoot: state.logRoot,
    stateRoot: state.stateRoot,
  };
}
