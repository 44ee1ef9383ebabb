import { canonicalJson, parseJson } from '../../src/codec/index.ts';
import { ticketReply, type TicketReply } from '../../src/codec/ticket-request.ts';
import type { ChainError } from '../../src/errors/chain-error.ts';
import { REPEAT_MS, repeatKeyOf } from '../../src/modules/emergency/repeated-reviews.ts';
import { READY_MS, ticketName } from '../../src/modules/emergency/tickets.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import type { SubmitOutcome } from '../../src/replica/pool/submitter.ts';
import { stateDocument } from '../../src/replica/state-document.ts';
import type { ClusterId, OrgId } from '../../src/types/brand.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../src/types/change.ts';
import type { TicketRequest, TicketUse } from '../../src/modules/emergency/types.ts';
import type { MutationPayload } from '../../src/modules/admission/types.ts';
import { TICKETS_KEY } from '../../src/modules/emergency/state-keys.ts';

/** Soon after a quorum is back: until then, a tool could undo the change with an earlier approval. */
const recordEveryMs = 100;
/** After the chain refused a record. */
const retryAfterMs = 5_000;
/** Local values of this node: `ticket/<ticket>/<uid of the first review>`. */
const prefix = 'ticket/';

/** What a node has admitted with a ticket. */
type Used = Required<Pick<MutationPayload, 'attestation' | 'ticket'>>;

interface Last extends Used {
  /** Of its local value. */
  readonly name: string;
  /** Until then, another request of the same change belongs to it. */
  readonly untilMs: number;
}

interface Deps {
  readonly cluster: ClusterId;
  readonly org: OrgId;
  readonly reader: Pick<LedgerReader, 'ticketsFor' | 'ticketProblem' | 'stateGet'>;
  readonly local: {
    get(name: string): Uint8Array | undefined;
    /** Durable when resolved. */
    put(name: string, value: Uint8Array): Promise<void>;
    delete(name: string): Promise<void>;
    names(prefix: string): readonly string[];
  };
  /** Null if a transaction may get a decision now. */
  readonly notReadyReason: () => ChainError | null;
  readonly submit: (content: Used & { readonly kind: 'mutation' }) => Promise<SubmitOutcome>;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/**
 * Admits changes with tickets while the chain has no quorum. A ticket is durably spent before the answer, and each use goes to the log when there is a
 * quorum again.
 */
export class TicketService {
  readonly #deps: Deps;
  /** By user. */
  readonly #ready = new Map<string, TicketUse>();
  /** The last use by each user, until it is sent to the log. */
  readonly #last = new Map<string, Last>();
  /** Names of the local values that are not in the log yet, also of those that are being written. */
  readonly #kept: Set<string>;
  #timer: NodeJS.Timeout | undefined;
  #isRecording = false;
  #retryMs = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#kept = new Set(deps.local.names(prefix));
    if (this.#kept.size > 0) this.#begin();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Tells a user which tickets this node has, or makes one ready for the next change. */
  answer(user: string, use: TicketUse | null): string {
    const { org, now, notReadyReason } = this.#deps;
    const reply = (word: TicketReply['word'], text: string): string => ticketReply({ org, timeMs: now(), word, text });
    if (notReadyReason()?.code !== 'NO_QUORUM')
      return reply('refuses', 'the chain has a quorum, so use kubectl chain breakglass open instead');
    if (use === null) return reply('has', this.unused(user).join(' '));
    const problem = this.#problem(user, use);
    if (problem !== undefined) return reply('refuses', problem);
    this.#ready.set(user, use);
    return reply('ready', ticketName(use));
  }

  /** Names of the tickets of the user that this node can still spend. */
  unused(user: string): readonly string[] {
    return this.#deps.reader.ticketsFor(this.#request(user)).filter((ticket) => !this.#isSpent(ticket));
  }

  /** Whether the next change of the user may be admitted by a ticket. */
  isReady(user: string): boolean {
    return this.#isFresh(this.#ready.get(user)) || this.#lastOf(user) !== undefined;
  }

  #lastOf(user: string): Last | undefined {
    const last = this.#last.get(user);
    return last !== undefined && this.#deps.now() <= last.untilMs ? last : undefined;
  }

  #isRepeat(first: ChangeAttestation, again: ChangeAttestation): boolean {
    const key = repeatKeyOf(again);
    return key !== undefined && key === repeatKeyOf(first);
  }

  #isFresh(use: TicketUse | undefined): use is TicketUse {
    return use !== undefined && this.#deps.now() <= use.timeMs + READY_MS;
  }

  /**
   * Uses the ticket that the user has made ready. Resolves when this is durable, with the reason if the ticket does not admit the change, and with
   * undefined if no ticket is ready.
   */
  async spend(
    attestation: ChangeAttestation,
    keepBody: () => Promise<void>,
  ): Promise<{ readonly ticket: string; readonly problem: string | null } | undefined> {
    const { attributes, admissionUid } = attestation;
    const { user } = attributes;
    const last = this.#lastOf(user);
    if (last !== undefined && this.#isRepeat(last.attestation, attestation))
      return this.#repeat(last, attestation, keepBody);
    const use = this.#ready.get(user);
    if (!this.#isFresh(use)) return undefined;
    const ticket = ticketName(use);
    const problem = this.#problem(user, use, attributes);
    if (problem !== undefined) return { ticket, problem };
    // Before anything else can run: another request of the user must not get it too.
    this.#ready.delete(user);
    const name = `${prefix}${ticket}/${admissionUid}`;
    this.#kept.add(name);
    // This change may undo that of another person, whose next request is then a new change.
    for (const [other, { attestation: before }] of this.#last)
      if (before.attributes.uid === attributes.uid) this.#last.delete(other);
    this.#last.set(user, { name, attestation, ticket: use, untilMs: this.#deps.now() + REPEAT_MS });
    await keepBody();
    await this.#deps.local.put(name, canonicalJson({ attestation, ticket: use } satisfies Used));
    this.#deps.warn('a change was admitted without a quorum', { ticket, user });
    this.#begin();
    return { ticket, problem: null };
  }

  /**
   * The API server reviews the same change again on a new version of the object: after a conflict, or for the second step of a forced deletion. It is one
   * change, so it has one record: that of the latest request.
   */
  async #repeat(
    last: Last,
    attestation: ChangeAttestation,
    keepBody: () => Promise<void>,
  ): Promise<{ readonly ticket: string; readonly problem: string | null } | undefined> {
    await keepBody();
    // It is on its way to the log.
    if (this.#last.get(attestation.attributes.user)?.name !== last.name) return undefined;
    const { name, ticket } = last;
    this.#last.set(attestation.attributes.user, { ...last, attestation });
    await this.#deps.local.put(name, canonicalJson({ attestation, ticket } satisfies Used));
    this.#begin();
    return { ticket: ticketName(ticket), problem: null };
  }

  #request(user: string): TicketRequest {
    const { cluster, org, now } = this.#deps;
    return { cluster, user, org, nowMs: now() };
  }

  #problem(user: string, use: TicketUse, change?: ChangeAttributes): string | undefined {
    if (this.#isSpent(ticketName(use))) return 'it has already been used';
    return this.#deps.reader.ticketProblem(this.#request(user), use, change);
  }

  #isSpent(ticket: string): boolean {
    return [...this.#kept].some((name) => name.startsWith(`${prefix}${ticket}/`));
  }

  #begin(): void {
    this.#timer ??= setInterval(() => void this.#record(), recordEveryMs);
  }

  /** Puts everything that was admitted into the log, and forgets it when it is there. */
  async #record(): Promise<void> {
    if (this.#isRecording || this.#deps.now() < this.#retryMs) return;
    this.#isRecording = true;
    try {
      for (const name of this.#kept) if (this.#deps.notReadyReason() === null) await this.#recordOne(name);
    } catch (error) {
      this.#retryMs = this.#deps.now() + retryAfterMs;
      this.#deps.warn('the use of a ticket could not be recorded', { reason: (error as Error).message });
    } finally {
      this.#isRecording = false;
    }
    if (this.#kept.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #recordOne(name: string): Promise<void> {
    const { local, submit, warn } = this.#deps;
    const bytes = local.get(name);
    // It is still being written, or could not be written: then it may still be on the disk.
    if (bytes === undefined) return;
    const used = parseJson(bytes) as unknown as Used;
    this.#last.delete(used.attestation.attributes.user);
    if (!this.#isRecorded(used)) {
      const outcome = await submit({ kind: 'mutation', ...used });
      if (outcome.kind === 'rejected') {
        this.#retryMs = this.#deps.now() + retryAfterMs;
        warn('the chain refused the use of a ticket', { code: outcome.code, reason: outcome.message });
      }
    }
    if (!this.#isRecorded(used)) return;
    await local.delete(name);
    this.#kept.delete(name);
  }

  #isRecorded({ ticket, attestation }: Used): boolean {
    const issued = stateDocument(this.#deps.reader, TICKETS_KEY) ?? [];
    const spent = issued.find(({ id }) => id === ticket.id)?.spent ?? [];
    return spent.some(({ org, uid }) => org === this.#deps.org && uid === attestation.admissionUid);
  }
}
