import { LAST_APPLIED_PATH } from '../../../src/change/index.ts';
import { recordOf } from '../../../src/client/answer.ts';
import type { LoggedRecord } from '../../../src/client/log-range.ts';
import type { ChainReader } from '../../../src/client/reader.ts';
import { matchedPolicies, warningPolicies } from '../../../src/governance/match.ts';
import type { MutationPayload } from '../../../src/modules/admission/types.ts';
import { ticketName } from '../../../src/modules/emergency/tickets.ts';
import type { TicketUse } from '../../../src/modules/emergency/types.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../../src/types/change.ts';
import type { TxResult } from '../../../src/types/transaction.ts';
import { when } from '../config/change-review.ts';
import { amendmentText, resourceCell } from '../records/record.ts';
import { undecidedText, UndecidedWrites, type UndecidedWrite } from '../records/undecided-writes.ts';
import { approversOf, authorOf, proposalsById, votesBefore } from './approvals.ts';
import type { Decisions } from './decisions.ts';
import { newRow, timeText, type Row } from './row.ts';
import { coversCluster, type Scope } from './scope.ts';

/** Rows wait until there are so many, so that one request gets the proposals of all. */
const WAITING_MAX = 2_000;

/** A row before the reports of the observers, which come later in the log. */
export interface Change {
  readonly row: Row;
  /** The chain waited in vain for a report about a change of its proposal. */
  readonly isUncertain?: boolean;
}

/** Makes a row of each change in the records of the period. */
export class Changes {
  refused = 0;
  controlPlaneWrites = 0;
  readonly #reader: ChainReader;
  readonly #scope: Scope;
  readonly #decisions: Decisions;
  readonly #emit: (change: Change) => void;
  /** Each hook's node records the use of a ticket, possibly days apart. */
  readonly #ticketUses = new Set<string>();
  readonly #undecided = new UndecidedWrites();
  #waiting: Row[] = [];

  constructor(reader: ChainReader, scope: Scope, decisions: Decisions, emit: (change: Change) => void) {
    this.#reader = reader;
    this.#scope = scope;
    this.#decisions = decisions;
    this.#emit = emit;
  }

  /** A change with a ticket belongs to the period of its first record, which is the one that its ratification names. Call this before `add`. */
  async recallTicketUses(before: number): Promise<void> {
    const earlier = [...this.#decisions.emergencyUses].flatMap(([index, { incident }]) =>
      index < before && incident.startsWith('ticket ') ? [index] : [],
    );
    for (const leaf of await this.#reader.leaves(earlier)) {
      const { payload } = recordOf(leaf).transaction;
      if (payload.kind === 'mutation' && payload.ticket !== undefined)
        this.#ticketUses.add(useKey(payload.ticket, payload.attestation));
    }
  }

  add(record: LoggedRecord, timeMs: number): void {
    const [{ index }, { result }, { payload }] = [record, record.leaf, record.transaction];
    for (const write of this.#undecided.add(record))
      if (this.#covers(write.change.attributes)) this.#addUndecided(write, timeMs);
    if (payload.kind === 'mutation' && this.#covers(payload.attestation.attributes))
      this.#addMutation(index, payload, result, timeMs);
    if (payload.kind !== 'spooled-record' || result.decision !== 'RECORDED') return;
    for (const [entry, write] of payload.entries.entries()) {
      if ('gap' in write || 'undecided' in write || !this.#covers(write.attributes)) continue;
      this.controlPlaneWrites += 1;
      if (!this.#scope.withControlPlane) continue;
      const what = write.attributes.paths.includes(LAST_APPLIED_PATH)
        ? "only kubectl's last-applied-configuration"
        : 'the control plane';
      const notes = [`a write of ${what}: recorded without a decision and without its content`];
      this.#waiting.push(newRow('change', timeMs, { ...fieldsOf(write.attributes), record: index, entry, notes }));
    }
  }

  get isFull(): boolean {
    return this.#waiting.length >= WAITING_MAX;
  }

  /** Emits the waiting rows, with what their proposals say. */
  async flush(): Promise<void> {
    const rows = this.#waiting;
    this.#waiting = [];
    const proposals = await proposalsById(this.#reader, [...new Set(rows.flatMap(({ proposal }) => proposal ?? []))]);
    for (const row of rows)
      this.#emit(row.proposal === null ? { row } : await this.#approved(row, proposals.get(row.proposal)));
  }

  async #approved(row: Row, proposal: Proposal | undefined): Promise<Change> {
    if (proposal === undefined)
      return { row: { ...row, author: '', notes: [...row.notes, 'approved, but no node has its proposal any more'] } };
    const approved: Row = {
      ...row,
      author: authorOf(proposal),
      approvers: approversOf(proposal, await votesBefore(this.#reader, proposal, row.record ?? 0)),
      reason: proposal.reason,
      policies: [...new Set([...proposal.requirements.map(({ policy }) => policy), ...row.policies])],
    };
    return { row: approved, isUncertain: proposal.uncertain > 0 };
  }

  #covers({ cluster, namespace }: ChangeAttributes): boolean {
    return coversCluster(this.#scope, cluster) && (this.#scope.namespace ?? namespace) === namespace;
  }

  #addUndecided({ change, code, index, entry, witnesses, admitted }: UndecidedWrite, timeMs: number): void {
    const { attributes, receivedMs } = change;
    const { configuration } = this.#decisions;
    const amendment = configuration.amendments.get(index) ?? null;
    // A write that the chain has admitted too has its row already, and counts once.
    const row = newRow(admitted === undefined ? 'change' : 'event', timeMs, {
      ...fieldsOf(attributes),
      exception: 'no-quorum',
      record: index,
      entry,
      author: configuration.memberAt(attributes.cluster, attributes.user, timeMs) ?? attributes.user,
      policies: matchedPolicies(configuration.policies.allAt(timeMs), attributes).map(({ name }) => name),
      notes: [
        `made at about ${timeText(receivedMs)}, according to the node of ${witnesses[0]?.org}`,
        admitted === undefined ? undecidedText(code) : `admitted before the decision, which is record ${admitted}`,
        ...when(amendment !== null, amendmentText({ amendment })),
      ],
    });
    this.#waiting.push(row);
  }

  #addMutation(index: number, payload: MutationPayload, result: TxResult, timeMs: number): void {
    const { attestation, ticket } = payload;
    const { attributes, bodyHash } = attestation;
    const { decision, code } = result;
    const { configuration, emergencyUses } = this.#decisions;
    // With a ticket, the node admits the change before the chain decides anything.
    const isTicket =
      ticket !== undefined && (decision === 'ADMITTED' || decision === 'WAITING' || code === 'GOVERNANCE_TICKET_TWICE');
    if (isTicket) {
      const key = useKey(ticket, attestation);
      if (this.#ticketUses.has(key) && decision !== 'REFUSED') return;
      this.#ticketUses.add(key);
    } else if (decision !== 'ADMITTED') {
      if (decision === 'REFUSED') this.refused += 1;
      return;
    }
    const isEmergency = isTicket || code === 'GOVERNANCE_BREAK_GLASS';
    const isWarned = code === 'GOVERNANCE_VOTES_NOT_ENFORCED';
    const isAdopted = code === 'GOVERNANCE_BASELINE';
    const use = isEmergency
      ? [index, ...result.witnesses].map((one) => emergencyUses.get(one)).find(Boolean)
      : undefined;
    const policiesOf = isWarned ? warningPolicies : matchedPolicies;
    const policies =
      isEmergency || isWarned || isAdopted ? policiesOf(configuration.policies.allAt(timeMs), attributes) : [];
    const amendment = configuration.amendments.get(index) ?? null;
    const spooled = this.#undecided.spooledIn(payload);
    const erased = configuration.erased.has(bodyHash);
    const row = newRow('change', timeMs, {
      ...fieldsOf(attributes),
      exception: isTicket ? 'ticket' : isEmergency ? 'break-glass' : isWarned ? 'warned' : null,
      record: index,
      author: configuration.memberAt(attributes.cluster, attributes.user, timeMs) ?? attributes.user,
      reason: isTicket
        ? `ticket ${ticketName(ticket)}`
        : isAdopted
          ? 'leads to the adopted baseline'
          : (use?.incident ?? ''),
      policies: policies.map(({ name }) => name),
      proposal: result.proposal,
      stored: 'unknown',
      ratification: use?.ratification ?? null,
      bodyHash,
      erased,
      notes: [
        ...(isTicket ? [`made at about ${timeText(ticket.timeMs)}, while the chain had no quorum`] : []),
        ...when(code === 'GOVERNANCE_TICKET_TWICE', 'a node admitted it with a ticket that was already used'),
        ...when(spooled !== undefined, `the same write as the one without a quorum in record ${spooled}`),
        ...when(erased, 'the committee voted to erase its content'),
        ...when(amendment !== null, amendmentText({ amendment })),
      ],
    });
    this.#waiting.push(row);
  }
}

const useKey = (ticket: TicketUse, { digest }: ChangeAttestation): string => `${ticketName(ticket)} ${digest.strict}`;

function fieldsOf(attributes: ChangeAttributes): Partial<Row> {
  const { cluster, namespace, operation, name, user, paths, subresource } = attributes;
  const object = `${resourceCell({ ...attributes, subresource: '' })}/${name}${subresource === '' ? '' : ` (${subresource})`}`;
  return { cluster, namespace, operation, object, author: user, appliedBy: user, paths };
}
