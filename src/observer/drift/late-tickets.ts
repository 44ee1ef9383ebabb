import type { ObjectName } from './tracked-object.ts';
import { isAbout } from '../../governance/match.ts';
import { quorumOf } from '../../math/quorum.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { ClusterId, ValidatorId } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { TICKETS_KEY } from '../../modules/emergency/state-keys.ts';

/** Nodes record within seconds what they admitted with tickets. One that went away has this long to return. */
const returnMs = 600_000;
/** How long an observer needs to see what was stored while there was no quorum. */
const seenLateMs = 60_000;

interface Deps {
  readonly cluster: ClusterId;
  readonly reader: Pick<LedgerReader, 'stateGet' | 'validators'>;
  readonly connected: () => readonly ValidatorId[];
  readonly now: () => number;
}

/** Knows which objects may have a record that is not in the log yet, because a ticket admitted their change while there was no quorum. */
export class LateTickets {
  readonly #deps: Deps;
  /** The last time without a quorum, or when this observer began: it does not know what was before. */
  #noQuorumMs: number;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#noQuorumMs = deps.now();
  }

  /** Call this often. */
  check(): void {
    const { reader, connected, now } = this.#deps;
    if (connected().length + 1 < quorumOf(reader.validators().length)) this.#noQuorumMs = now();
  }

  /** For a version that was seen at this time. */
  mayCover(name: ObjectName, seenMs: number): boolean {
    const { cluster, reader, now } = this.#deps;
    if (seenMs > this.#noQuorumMs + seenLateMs || now() > this.#noQuorumMs + returnMs) return false;
    const change = { ...name, cluster, operation: 'UPDATE', subresource: '', paths: [], groups: [], user: '' };
    const issued = stateDocument(reader, TICKETS_KEY) ?? [];
    return issued.some(
      (one) =>
        one.cluster === cluster &&
        isAbout({ clusters: ['*'], match: one.match, exclude: [] }, change as unknown as ChangeAttributes),
    );
  }
}
