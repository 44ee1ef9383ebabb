/** Without a grant, a record names its approval, but not how it was used. That follows from the earlier records of its object, to which each leaf links. */
import type { LoggedRecord } from '../../../../src/client/log-range.ts';
import { basisOfResult, reviewedAs } from '../../../../src/governance/basis.ts';
import { changesOf, previousLeaf } from '../../../../src/ledger/audit-index.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ChangeAttestation, Operation } from '../../../../src/types/change.ts';
import { RETRY_MS, isAllowed, requestOf } from '../history/log/retries.ts';
import type { Source } from './source/source.ts';

/** Histories beyond these limits are read from the source. */
const OBJECTS_MAX = 10_000;
const STEPS_MAX = 8;

/** A deletion, or a change that an approval or a baseline admitted. */
interface Step {
  readonly index: number;
  readonly operation: Operation;
  readonly subresource: string;
  readonly proposal: number | null;
  /** The version of the object that the request saw. */
  readonly base: string;
  readonly isNoOp: boolean;
}

interface Recent {
  /** Newest first: all steps after the record `before`. */
  readonly steps: Step[];
  before: number | null;
}

interface Use {
  readonly basis: 'approval' | 'repetition' | 'rollback';
  /** The last earlier use of the same approval. */
  readonly earlier?: number;
}

export const isNoOp = ({ commitment: { base, result, replicas } }: ChangeAttestation): boolean =>
  base !== undefined && base === result && replicas?.asked === replicas?.was;

export class ObjectHistory {
  readonly #source: Source;
  /** Only of governed objects. */
  readonly #recent = new Map<string, Recent>();
  /** The last write of each object, in this and in the previous interval of `RETRY_MS`. */
  #requests = [new Map<string, { readonly key: string; readonly index: number; readonly timeMs: number } | null>()];
  #intervalMs = 0;

  constructor(source: Source) {
    this.#source = source;
  }

  /** Takes all changes in the order of the log. Returns the previous record of the same request, if this is a retry. */
  add(record: LoggedRecord, timeMs: number): number | undefined {
    const [{ index }, { result, prev }, { payload }] = [record, record.leaf, record.transaction];
    if (timeMs - this.#intervalMs > RETRY_MS)
      [this.#requests, this.#intervalMs] = [[new Map(), ...this.#requests.slice(0, 1)], timeMs];
    let retried: number | undefined;
    // A controller's write of the status undoes no request: it is the usual cause of a conflict.
    const changes = changesOf(payload).filter(
      ({ subresource }) => payload.kind === 'mutation' || subresource !== 'status',
    );
    for (const object of new Set(changes.map(auditKey.object))) {
      if (result.binding === 'result' && !this.#recent.has(object)) {
        if (this.#recent.size >= OBJECTS_MAX) this.#recent.clear();
        this.#recent.set(object, { steps: [], before: prev.object });
      }
      if (!isAllowed(result)) continue;
      this.#addStep(record, object);
      const repeatKey = requestOf(record);
      const key = `${repeatKey} ${result.code} ${result.proposal}`;
      const last = this.#requests.find((requests) => requests.has(object))?.get(object);
      if (last?.key === key && timeMs - last.timeMs <= RETRY_MS) retried = last.index;
      this.#requests[0]?.set(object, repeatKey === undefined ? null : { key, index, timeMs });
    }
    return retried;
  }

  /** For the record that was added last, which this proposal admitted. */
  async useOf(record: LoggedRecord, attestation: ChangeAttestation, { id, openedLeaf }: Proposal): Promise<Use> {
    // Other approval scopes admit a change once.
    if (record.leaf.result.binding !== 'result') return { basis: 'approval' };
    const object = auditKey.object(attestation.attributes);
    const own = stepOf(record, object) as Step;
    let [newer, hasSwitched] = [own, false];
    for await (const step of this.#steps(object, openedLeaf)) {
      // The next request saw the same object, so this one was not stored.
      if (step.index === own.index || (step.base === newer.base && !step.isNoOp)) continue;
      newer = step;
      if (step.subresource !== own.subresource) continue;
      const isDeletion = step.operation === 'DELETE';
      if (step.proposal === id && isDeletion === (own.operation === 'DELETE'))
        return { basis: hasSwitched && !own.isNoOp ? 'rollback' : 'repetition', earlier: step.index };
      hasSwitched ||= step.proposal !== id && !(isDeletion && step.proposal === null);
    }
    return { basis: 'approval' };
  }

  #addStep(record: LoggedRecord, object: string): void {
    const recent = this.#recent.get(object);
    const step = recent && stepOf(record, object);
    if (step !== undefined && recent !== undefined && recent.steps.unshift(step) > STEPS_MAX)
      recent.before = (recent.steps.pop() as Step).index;
  }

  /** Newest first, at least those after this leaf. */
  async *#steps(object: string, after: number): AsyncGenerator<Step> {
    const { steps, before } = this.#recent.get(object) as Recent;
    yield* steps;
    for (let index = before; index !== null && index > after;) {
      const record = await this.#source.record(index, object);
      const step = stepOf(record, object);
      if (step !== undefined) yield step;
      index = previousLeaf(record.transaction.payload, record.leaf.prev, 'object', object);
    }
  }
}

function stepOf({ index, leaf: { result }, transaction: { payload } }: LoggedRecord, object: string): Step | undefined {
  const basis = basisOfResult(result);
  // The use of an access is no release, so the next repetition is no rollback.
  const proposal = reviewedAs(basis) === 'change' ? result.proposal : null;
  if (!isAllowed(result)) return undefined;
  const isCovered = proposal !== null || basis.kind === 'baseline';
  const change = changesOf(payload).findLast(
    (one) => (isCovered || one.operation === 'DELETE') && auditKey.object(one) === object,
  );
  if (change === undefined) return undefined;
  const { operation, subresource, resourceVersion } = change;
  const attestation = payload.kind === 'mutation' ? payload.attestation : undefined;
  const base = `${resourceVersion} ${attestation?.commitment.base}`;
  return { index, operation, subresource, proposal, base, isNoOp: attestation !== undefined && isNoOp(attestation) };
}
