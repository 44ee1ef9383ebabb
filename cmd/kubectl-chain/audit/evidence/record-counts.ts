import type { ProvenApproval } from '../../../../src/client/approvals/approval.ts';
import type { LoggedRecord } from '../../../../src/client/log-range.ts';
import { counted } from '../../../../src/codec/english.ts';
import { basisOf, isWarned } from '../../../../src/governance/basis.ts';
import { ticketName } from '../../../../src/modules/emergency/tickets.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { UndecidedWrites } from '../../../../src/review/records/undecided-writes.ts';

const NONE = { records: 0, changes: 0, approved: 0, withoutVotes: 0, emergencies: 0, access: 0, unproven: 0, warned: 0, adopted: 0, helmStorage: 0, undecided: 0, findingReports: 0 }; // prettier-ignore

/** The records of a period by what their signed ballots prove. Exports without an account have these numbers too. */
export class RecordCounts {
  readonly #counts = { ...NONE };
  readonly #retries: ReadonlySet<number>;
  readonly #reads: ReadonlySet<string>;
  /** A change with a ticket is in the cluster from its first record on, even if no other node ever records it. */
  readonly #ticketsNotAdmitted = new Set<string>();
  readonly #undecided = new UndecidedWrites();

  /** Neither is a change of its own. `reads`: as in `Report`. */
  constructor(retries: ReadonlySet<number>, reads: ReadonlySet<string>) {
    this.#retries = retries;
    this.#reads = reads;
  }

  add(record: LoggedRecord, approval: ProvenApproval | undefined): void {
    const [counts, { decision }, { payload }] = [this.#counts, record.leaf.result, record.transaction];
    counts.records += 1;
    counts.undecided += this.#undecided
      .add(record)
      .filter(({ admitted, index, entry }) => admitted === undefined && !this.#reads.has(`${index}.${entry}`)).length;
    if (approval?.status === 'UNPROVEN') counts.unproven += 1;
    if (payload.kind === 'finding' && payload.holds && decision === 'DONE') counts.findingReports += 1;
    if (decision === 'ADMITTED' && !this.#retries.has(record.index) && !this.#reads.has(String(record.index))) {
      counts.changes += 1;
      for (const count of countsOf(record, approval?.status !== 'UNPROVEN')) counts[count] += 1;
    }
    if (payload.kind !== 'mutation' || payload.ticket === undefined) return;
    const use = `${ticketName(payload.ticket)} ${payload.attestation.digest.strict}`;
    if (decision === 'ADMITTED') this.#ticketsNotAdmitted.delete(use);
    else this.#ticketsNotAdmitted.add(decision === 'WAITING' ? use : String(record.index));
  }

  get numbers(): typeof NONE & { readonly ticketsNotAdmitted: number } {
    return { ...this.#counts, ticketsNotAdmitted: this.#ticketsNotAdmitted.size };
  }

  get text(): string {
    const {
      changes,
      approved,
      access,
      emergencies,
      withoutVotes,
      warned,
      adopted,
      helmStorage,
      ticketsNotAdmitted,
      undecided,
      unproven,
    } = this.numbers;
    const baselines = adopted === 0 ? '' : ` (${adopted} led to an adopted baseline)`;
    const accessed = access === 0 ? '' : `, ${access} under an approved access`;
    const storage = helmStorage === 0 ? '' : `, ${helmStorage} to Helm's Secrets by an approved deployer`;
    const warnings = warned === 0 ? '' : `, ${warned} only warned about`;
    return [
      `of ${counted(changes, 'admitted change')}, ${approved} approved${storage}${accessed}, ${emergencies} in an emergency, ${withoutVotes} needed no votes${baselines}${warnings}`,
      ...when(
        ticketsNotAdmitted > 0,
        `${counted(ticketsNotAdmitted, 'more change')} made with a ticket, but not admitted by the chain`,
      ),
      ...when(undecided > 0, `${counted(undecided, 'more change')} admitted without a quorum`),
      ...when(unproven > 0, `${unproven} unproven`),
    ].join('; ');
  }
}

function countsOf(record: LoggedRecord, isProven: boolean): readonly (keyof typeof NONE)[] {
  switch (basisOf(record).kind) {
    case 'none':
      return [];
    case 'free':
      return [isWarned(record.leaf.result) ? 'warned' : 'withoutVotes'];
    case 'baseline':
      return ['adopted', 'withoutVotes'];
    case 'approval':
    case 'repetition':
    case 'restoration':
    case 'reversal':
    case 'hook':
    case 'session':
      return isProven ? ['approved'] : [];
    case 'helm-storage':
      return isProven ? ['helmStorage'] : [];
    case 'access':
      return isProven ? ['access'] : [];
    case 'break-glass':
    case 'ticket':
      return ['emergencies'];
  }
}
