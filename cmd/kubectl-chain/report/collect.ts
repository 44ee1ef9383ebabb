import { blocksIn, type LogRange } from '../../../src/client/log-range.ts';
import type { ChainReader } from '../../../src/client/reader.ts';
import { version } from '../../../src/version.ts';
import { when } from '../config/change-review.ts';
import { Changes, type Change } from './changes.ts';
import { readDecisions, type Decisions } from './decisions.ts';
import { eventsIn, Findings } from './events.ts';
import { Observers } from './observers.ts';
import { openZoneGaps } from './open-zones.ts';
import type { Progress } from './progress.ts';
import { recordingGaps } from './recording-gaps.ts';
import { EXCEPTIONS, newRow, timeOf, timeText, type Exception, type Row } from './row.ts';
import { coversCluster, isInPeriod, type Scope } from './scope.ts';
import { Spool } from './spool.ts';

/** The log is read this much beyond both ends of the period: a brake or break-glass lasts at most an hour, and observers report within minutes. */
const MARGIN_MS = 3_600_000;

/** The first line of `-o jsonl`; fields may be added, never removed. */
export interface Summary {
  readonly chain: string;
  readonly genesis: string;
  readonly since: string;
  readonly until: string;
  readonly asOf: string;
  readonly clusters: readonly string[];
  /** Clusters whose gate covers only these namespaces. */
  readonly gates: Readonly<Record<string, readonly string[]>>;
  /** Clusters that had an open zone in the period: the log may lack writes of that zone. */
  readonly openZones: readonly string[];
  /** Null for all. */
  readonly namespace: string | null;
  /** Of the log, not of the clusters. */
  readonly provenComplete: boolean;
  /** Why it is not. */
  readonly problems: readonly string[];
  /** The leaves of the period, and the log in which they were proven. */
  readonly log: LogRange & { readonly height: number; readonly size: number; readonly root: string };
  readonly changes: number;
  /** Of the changes, those that had the votes of a proposal. */
  readonly approved: number;
  /** Of the changes, those that are exceptions. */
  readonly exceptional: number;
  readonly notStored: number;
  readonly configurationChanges: number;
  readonly refused: number;
  readonly controlPlaneWrites: number;
  /** Rows of each kind. */
  readonly exceptions: Readonly<Record<Exception, number>>;
  /** Of the plugin. */
  readonly version: string;
}

/** The rows of a period. They are on disk, so memory does not grow with their number. */
export class Report {
  readonly scope: Scope;
  readonly #reader: ChainReader;
  readonly #decisions: Decisions;
  readonly #spools = new Map<Exception | null, Spool<Change>>();
  readonly #observers = new Map<string, Observers>();
  /** Rows that are not changes of a cluster: people and incidents cause them, so there are few. */
  readonly #others: Row[];
  #summary: Summary | undefined;

  /** Runs `use` with the report, and then removes its files. */
  static async with<T>(
    reader: ChainReader,
    scope: Scope,
    progress: Progress,
    use: (report: Report) => Promise<T>,
  ): Promise<T> {
    const report = new Report(reader, scope, await readDecisions(reader, scope, progress));
    try {
      await report.#collect(progress).finally(() => progress.clear());
      return await use(report);
    } finally {
      for (const file of [...report.#spools.values(), ...report.#observers.values()]) file.close();
    }
  }

  private constructor(reader: ChainReader, scope: Scope, decisions: Decisions) {
    this.#reader = reader;
    this.scope = scope;
    this.#decisions = decisions;
    this.#others = [...decisions.configuration.rows];
  }

  get summary(): Summary {
    return this.#summary as Summary;
  }

  /** The exceptions by kind, then all other rows. */
  *rows(): Generator<Row> {
    for (const exception of [...EXCEPTIONS, null]) yield* this.rowsOf(exception);
  }

  /** Oldest first. */
  *rowsOf(exception: Exception | null): Generator<Row> {
    const others = this.#others
      .filter((row) => row.exception === exception)
      .toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time))
      .toReversed();
    for (const { row } of this.#spools.get(exception) ?? []) {
      while (others.length > 0 && (others.at(-1) as Row).time <= row.time) yield others.pop() as Row;
      yield this.#withStored(row);
    }
    yield* others.toReversed();
  }

  #withStored(row: Row): Row {
    const observers = this.#observers.get(row.cluster);
    if (row.stored === '' || row.record === null || observers === undefined) return row;
    const { record } = row;
    const sets = this.#reader.provenSets.filter(({ fromHeight }) => fromHeight <= this.scope.head.header.height);
    const cluster = this.#decisions.configuration.clusters.at(row.cluster, Date.parse(row.time));
    return { ...row, stored: observers.stored(record, sets.at(-1)?.validators.length ?? 0, cluster) };
  }

  async #collect(progress: Progress): Promise<void> {
    const [reader, scope, { configuration }] = [this.#reader, this.scope, this.#decisions];
    const sizeAt = async (ms: number): Promise<number> => (await reader.blockAt(scope.head, ms))?.state.logSize ?? 0;
    const period = { from: await sizeAt(scope.sinceMs - 1), to: await sizeAt(scope.untilMs) };
    const read = { from: await sizeAt(scope.sinceMs - MARGIN_MS), to: await sizeAt(scope.untilMs + MARGIN_MS) };
    const clusters = configuration.clusters.allAt(scope.untilMs).filter(({ name }) => coversCluster(scope, name));
    for (const { name } of clusters) this.#observers.set(name, new Observers(name, scope, period.from));
    const findings = new Findings();
    const changes = new Changes(reader, scope, this.#decisions, (change) => {
      const spool = this.#spools.get(change.row.exception) ?? new Spool();
      this.#spools.set(change.row.exception, spool);
      spool.add(change);
    });
    await changes.recallTicketUses(period.from);
    for await (const { index, block, records } of blocksIn(reader.range(scope.head, read))) {
      for (const record of records) {
        const { payload } = record.transaction;
        if (isInPeriod(scope, block.timeMs)) changes.add(record, block.timeMs);
        this.#others.push(...eventsIn(record, block.timeMs, scope));
        if (record.leaf.result.decision !== 'DONE') continue;
        if (payload.kind === 'observation')
          this.#observers.get(payload.cluster)?.add(payload, record.index, block.timeMs);
        if (payload.kind === 'finding') findings.add(payload);
      }
      if (changes.isFull) await changes.flush();
      progress.show('the log', index + 1 - read.from, read.to - read.from);
    }
    await changes.flush();
    for (const spool of this.#spools.values())
      for (const change of spool)
        if (change.row.proposal !== null) this.#observers.get(change.row.cluster)?.expectReport(change);
    for (const [cluster, observers] of this.#observers) {
      this.#others.push(...observers.gaps());
      for await (const row of findings.rows(reader, cluster, scope)) this.#others.push(row);
    }
    this.#others.push(...(await recordingGaps(reader, scope, progress)));
    const openZones = await this.#collectGaps();
    const problems = this.#problems();
    for (const problem of problems) {
      const fields = {
        exception: 'incomplete',
        object: 'this report is not proven complete',
        notes: [problem],
      } as const;
      this.#others.push(newRow('event', scope.asOfMs, fields));
    }
    const { genesis, hash } = await reader.genesis();
    const { header, state } = scope.head;
    this.#summary = {
      chain: genesis.chainName,
      genesis: hash,
      since: timeOf(scope.sinceMs),
      until: timeOf(scope.untilMs),
      asOf: timeOf(scope.asOfMs),
      clusters: clusters.map(({ name }) => name),
      gates: Object.fromEntries(clusters.flatMap(({ name, namespaces }) => (namespaces ? [[name, namespaces]] : []))),
      openZones,
      namespace: scope.namespace,
      provenComplete: problems.length === 0,
      problems,
      log: { ...period, height: header.height, size: state.logSize, root: state.logRoot },
      ...this.#counts(),
      refused: changes.refused,
      controlPlaneWrites: changes.controlPlaneWrites,
      version,
    };
  }

  /** Returns the clusters with an open zone. */
  async #collectGaps(): Promise<readonly string[]> {
    const openZones: string[] = [];
    for (const cluster of this.#observers.keys()) {
      const records = this.#decisions.configuration.clusters.of(cluster);
      const gaps = await openZoneGaps(this.#reader, this.scope, cluster, records);
      if (gaps === undefined) continue;
      openZones.push(cluster);
      this.#others.push(...gaps);
    }
    return openZones;
  }

  #problems(): readonly string[] {
    const [{ untilMs, asOfMs }, { missing }] = [this.scope, this.#decisions];
    const named = `${missing.slice(0, 10).join(', ')}${missing.length > 10 ? ` and ${missing.length - 10} more` : ''}`;
    return [
      ...when(
        untilMs > asOfMs,
        `the log is proven only until ${timeText(asOfMs)}: no quorum confirmed that it has no later records`,
      ),
      ...when(
        missing.length > 0,
        `no node that answered has these proposals, so approvers and changes of policies may be missing: ${named}`,
      ),
    ];
  }

  #counts(): Pick<
    Summary,
    'changes' | 'approved' | 'exceptional' | 'notStored' | 'configurationChanges' | 'exceptions'
  > {
    const counts = { changes: 0, approved: 0, exceptional: 0, notStored: 0, configurationChanges: 0 };
    const exceptions = Object.fromEntries(EXCEPTIONS.map((kind) => [kind, 0])) as Record<Exception, number>;
    for (const { type, exception, proposal, stored } of this.rows()) {
      if (exception !== null) exceptions[exception] += 1;
      if (type === 'configuration') counts.configurationChanges += 1;
      if (type !== 'change') continue;
      counts.changes += 1;
      if (exception !== null) counts.exceptional += 1;
      else if (proposal !== null) counts.approved += 1;
      if (stored === 'no') counts.notStored += 1;
    }
    return { ...counts, exceptions };
  }
}
