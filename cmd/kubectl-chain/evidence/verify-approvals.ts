import { createReadStream, existsSync, opendirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  APPROVALS_FOLDER,
  approvalFileOf,
  openApprovalFile,
  type ApprovalFile,
  type SignedLog,
  type Subject,
} from '../../../src/client/approvals/approval-file.ts';
import { approvalOf, type ProvenApproval } from '../../../src/client/approvals/approval.ts';
import { checkLeaves, PERIOD, type Period } from '../../../src/client/approvals/period.ts';
import { at, wrong } from '../../../src/client/bundle.ts';
import { configTitle } from '../../../src/client/config-title.ts';
import { blocksIn, type RawLeaf } from '../../../src/client/log-range.ts';
import { actorOf } from '../../../src/ledger/audit-index.ts';
import { LEAF_BYTES_MAX, subjectNameOf, type LoadedGenesis } from '../../../src/ledger/index.ts';
import { ticketName } from '../../../src/modules/emergency/tickets.ts';
import { periodOf } from '../audit/audit-filters.ts';
import { counted } from '../config/change-review.ts';
import { jsonText } from '../output/json.ts';
import { isTable, type OutputOptions } from '../output/print.ts';
import { isSystemFile } from '../terminal/files.ts';
import { UndecidedWrites } from '../records/undecided-writes.ts';
import { printable } from '../terminal/printable.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { approvalText } from './approval-text.ts';
import type { PeriodOptions } from './export-period.ts';
import type { Verification } from './verification.ts';

/** The changes of a proposal are mostly near each other in the log. */
const filesKept = 16;

/** The approvals in the folder of an export. */
export class Approvals {
  readonly #folder: string;
  readonly #genesis: LoadedGenesis;
  readonly #log: SignedLog;
  readonly #open = new Map<string, ApprovalFile>();
  readonly #used = new Set<string>();

  constructor(folder: string, { genesis, log }: Pick<Period, 'genesis' | 'log'>) {
    this.#folder = folder;
    this.#genesis = genesis;
    this.#log = log;
  }

  /** Undefined if no vote belongs to the record. Throws CLIENT_BUNDLE. */
  of(record: Subject): ProvenApproval | undefined {
    const name = approvalFileOf(record);
    if (name === undefined) return undefined;
    const path = join(this.#folder, name);
    if (!existsSync(path)) throw wrong(name, 'it is missing');
    return at(name, () => {
      const file = this.#open.get(name) ?? openApprovalFile(name, readFileSync(path), this.#log);
      if (this.#open.size >= filesKept) this.#open.clear();
      this.#open.set(name, file);
      this.#used.add(name);
      return approvalOf(record, file, this.#genesis);
    });
  }

  /** Throws CLIENT_BUNDLE for a file that no record has needed. */
  async checkAllUsed(): Promise<void> {
    const folder = join(this.#folder, APPROVALS_FOLDER);
    // Archives may drop an empty folder.
    if (!existsSync(folder)) return;
    for await (const { name } of opendirSync(folder))
      if (!isSystemFile(name) && !this.#used.has(`${APPROVALS_FOLDER}/${name}`))
        throw wrong(`${APPROVALS_FOLDER}/${name}`, 'nothing proves this file: remove it from the bundle');
  }
}

/** Prints a line for each record that a vote belongs to: as text before the table, or as JSON with --lines. */
export async function verifyPeriod(
  terminal: Terminal,
  folder: string,
  period: Period,
  options: PeriodOptions & OutputOptions & { readonly lines?: boolean },
): Promise<Verification> {
  const asked = periodOf(options, terminal.nowMs());
  const [sinceMs, untilMs] = [asked.sinceMs ?? period.sinceMs, asked.untilMs ?? period.untilMs];
  const leaves = (): AsyncGenerator<readonly RawLeaf[]> => leavesIn(join(folder, PERIOD.log), period.first.index);
  // Before anything is printed.
  await checkLeaves(period, leaves());
  const approvals = new Approvals(folder, period);
  const counts = { records: 0, changes: 0, approved: 0, withoutVotes: 0, emergencies: 0, unproven: 0 };
  // A change with a ticket is in the cluster from its first record on, even if no other node ever records it.
  const ticketsNotAdmitted = new Set<string>();
  const undecidedWrites = new UndecidedWrites();
  let undecided = 0;
  let adopted = 0;
  for await (const { block, records } of blocksIn(leaves()))
    for (const record of records) {
      const approval = approvals.of(record);
      if (block.timeMs < sinceMs || block.timeMs > untilMs) continue;
      counts.records += 1;
      undecided += undecidedWrites.add(record).filter(({ admitted }) => admitted === undefined).length;
      if (approval?.status === 'UNPROVEN') counts.unproven += 1;
      if (record.leaf.result.decision === 'ADMITTED') {
        counts.changes += 1;
        if (record.leaf.result.code === 'GOVERNANCE_BASELINE') adopted += 1;
        if (approval === undefined) counts.withoutVotes += 1;
        else if (approval.incident !== null) counts.emergencies += 1;
        else if (approval.status !== 'UNPROVEN') counts.approved += 1;
      }
      const { payload } = record.transaction;
      if (payload.kind === 'mutation' && payload.ticket !== undefined) {
        const { decision } = record.leaf.result;
        const use = `${ticketName(payload.ticket)} ${payload.attestation.digest.strict}`;
        if (decision === 'ADMITTED') ticketsNotAdmitted.delete(use);
        else ticketsNotAdmitted.add(decision === 'WAITING' ? use : String(record.index));
      }
      if (approval === undefined) continue;
      const line = {
        record: record.index,
        time: timeText(block.timeMs),
        what: titleOf(record),
        actor: actorOf(record.transaction.payload),
      };
      if (options.lines === true) terminal.stdout(`${jsonText({ ...line, approval })}\n`);
      else if (isTable(options))
        terminal.stdout(
          `${printable(`record/${line.record} ${line.time} ${line.what} by ${line.actor}: ${approvalText(approval)}`)}\n`,
        );
      await terminal.drained?.();
    }
  await approvals.checkAllUsed();
  const [since, until] = [timeText(Math.max(sinceMs, period.sinceMs)), timeText(Math.min(untilMs, period.untilMs))];
  const isOutside = sinceMs > period.untilMs || untilMs < period.sinceMs;
  const isCovered = !isOutside && period.sinceMs <= sinceMs && untilMs <= period.untilMs;
  const unproven = counts.unproven === 0 ? '' : `; ${counts.unproven} unproven`;
  const { size } = ticketsNotAdmitted;
  const tickets = size === 0 ? '' : `; ${counted(size, 'more change')} made with a ticket, without a decision to admit`;
  const baselines = adopted === 0 ? '' : ` (${adopted} led to an adopted baseline)`;
  const spooled = undecided === 0 ? '' : `; ${counted(undecided, 'more change')} admitted without a quorum`;
  return {
    subject: folder,
    record: null,
    outcome: !isCovered ? 'INCOMPLETE' : counts.unproven > 0 ? 'UNPROVEN' : 'MATCH',
    reason: isOutside
      ? `the export covers nothing of the period: it reaches from ${timeText(period.sinceMs)} to ${timeText(period.untilMs)}`
      : `${isCovered ? '' : 'the export covers only a part of the period: '}all ${counted(counts.records, 'record')} from ${since} to ${until}; of ${counted(counts.changes, 'admitted change')}, ${counts.approved} approved, ${counts.emergencies} in an emergency, ${counts.withoutVotes} needed no votes${baselines}${tickets}${spooled}${unproven}`,
    period: {
      chain: period.genesis.hash,
      since,
      until,
      ...counts,
      ticketsNotAdmitted: size,
      ...(adopted > 0 && { adopted }),
      ...(undecided > 0 && { undecided }),
    },
  };
}

const timeText = (ms: number): string => new Date(ms).toISOString();

function titleOf({ transaction: { payload } }: Subject): string {
  if (payload.kind === 'proposal') return payload.config.map(configTitle).join(', ');
  const attributes = payload.kind === 'mutation' ? payload.attestation.attributes : undefined;
  return attributes === undefined ? payload.kind : `${attributes.operation} ${subjectNameOf(attributes)}`;
}

/** Throws CLIENT_BUNDLE. */
async function* leavesIn(file: string, from: number): AsyncGenerator<readonly RawLeaf[]> {
  let [index, rest] = [from, Buffer.alloc(0)];
  for await (const chunk of createReadStream(file)) {
    rest = Buffer.concat([rest, chunk as Buffer]);
    const leaves: RawLeaf[] = [];
    for (let end = rest.indexOf(0x0a); end >= 0; end = rest.indexOf(0x0a), index += 1) {
      leaves.push({ index, bytes: rest.subarray(0, end) });
      rest = rest.subarray(end + 1);
    }
    if (rest.length > LEAF_BYTES_MAX) break;
    yield leaves;
  }
  if (rest.length > 0) throw wrong(PERIOD.log, 'a line does not end');
}
