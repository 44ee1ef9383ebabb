import type { LoggedRecord, LogRange } from '../../../../src/client/log-range.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { ownerOf } from '../../../../src/governance/teams/owners.ts';
import { INCIDENT_MS_MAX } from '../../../../src/schema/limits.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { version } from '../../../../src/version.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { accessReview, type AccessReview } from './access-review/access-review.ts';
import { absentGates } from './gate/absent-gates.ts';
import type { Change } from './admissions.ts';
import { Changes } from './changes.ts';
import { replicaId } from '../../../../src/governance/replicas.ts';
import type { VotedPolicy } from './configuration.ts';
import { countsOf, type Counts } from './counts.ts';
import { dataLosses } from './observed/data-losses.ts';
import { Decisions } from './decisions.ts';
import { EarlyEnds } from './early-ends.ts';
import { isOfOtherCluster, suspendedPolicies, unenforcedTimes, type UnenforcedTime } from './gate/enforcement.ts';
import { eventsIn, opposedBy, oppositionOf } from './events.ts';
import { Findings } from './observed/findings.ts';
import { Observers } from './observed/observers.ts';
import { HANDLED, judgedGap } from './gate/gap-effects.ts';
import { openGates, scopePeriods } from './gate/open-gates.ts';
import { openZoneGaps } from './gate/open-zones.ts';
import {
  committeeTerms,
  ownerTerms,
  passkeyTerms,
  type CommitteeTerm,
  type OwnerTerm,
  type PasskeyTerm,
} from './owners.ts';
import { checkTeam, coversPlace, placesOf } from './places.ts';
import { isActElsewhere, isVoteElsewhere } from './other-scopes.ts';
import type { Progress } from './progress.ts';
import { recordingGaps } from './observed/recording-gaps.ts';
import { EXCEPTIONS, isUngoverned, newRow, timeText, type Exception, type Row } from './row.ts';
import { coversCluster, isInPeriod, overlapsPeriod, type Scope } from './scope.ts';
import type { BlockPart, Shortcuts, Source } from './source/source.ts';
import { verdictOf, type Verdict } from './verdict.ts';
import { Spool } from './spool.ts';
import { Brakes } from './brakes/brakes.ts';

/** The log is read this much beyond both ends of the period: a brake lasts at most an hour, and observers report within minutes. */
const MARGIN_MS = 3_600_000;

/** The first line of `-o jsonl`; fields may be added, never removed. */
export interface Summary extends Counts {
  readonly verdict: Verdict;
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
  /** The leaves of the period, and the log in which they were proven; `root` is empty offline. */
  readonly log: LogRange & { readonly height: number; readonly size: number; readonly root: string };
  /** Votes that retracted a record. */
  readonly retractions: number;
  /** In force at the end of the period. */
  readonly policies: readonly VotedPolicy[];
  /** The parts of the period in which no policy refused anything that the report covers. */
  readonly unenforced: readonly UnenforcedTime[];
  readonly refused: number;
  readonly controlPlaneWrites: number;
  /** Of the plugin. */
  readonly version: string;
  /** Empty while every voter was in the committee, because none was named. */
  readonly committees: readonly CommitteeTerm[];
  readonly owners: readonly OwnerTerm[];
  /** Empty if no policy allowed passkeys in the period. */
  readonly passkeys: readonly PasskeyTerm[];
  readonly access: AccessReview;
  /** Null unless the report is limited to the namespaces of a team. */
  readonly team: string | null;
}

/** The account of a period, from nodes or from an export. Its rows are on disk, so memory does not grow with their number. */
export class Report {
  readonly scope: Scope;
  readonly #source: Source;
  readonly decisions: Decisions;
  readonly #spools = new Map<Exception | null, Spool<Row>>();
  /** Observers must report on these. */
  readonly #approved = new Spool<Change>();
  readonly #findings = new Findings();
  readonly #problems: string[] = [];
  readonly #observers = new Map<string, Observers>();
  /** Rows that are not changes of a cluster: people and incidents cause them, so there are few. */
  readonly #others: Row[] = [];
  readonly #ends: EarlyEnds;
  readonly #brakes: Brakes;
  /** Connections to the chain's own nodes, by `referenceOf`. They are no changes. */
  reads: ReadonlySet<string> = new Set();
  #summary: Summary | undefined;

  /** Runs `use` with the report, and then removes its files. */
  static async with<T>(
    source: Source,
    scope: Scope,
    progress: Progress,
    use: (report: Report) => Promise<T>,
  ): Promise<T> {
    const make = async (shortcuts?: Shortcuts): Promise<T> => {
      const decisions = new Decisions(source, shortcuts?.unusualProposals);
      const report = new Report(source, scope, await decisions.read(scope.head.header.timeMs, progress));
      try {
        await report.#collect(progress, shortcuts).finally(() => progress.clear());
        // A node could make a governed change look lost, by leaving out of an excerpt the report that it was stored.
        const isLost = (row: Row): boolean => row.stored === 'no' && row.secondPerson !== undefined;
        if (shortcuts === undefined || !report.rows().some(isLost)) return await use(report);
      } finally {
        for (const file of [report.#approved, ...report.#spools.values(), ...report.#observers.values()]) file.close();
      }
      return make();
    };
    return make(scope.namespace === null && scope.team === null ? undefined : source.shortcuts);
  }

  private constructor(source: Source, scope: Scope, decisions: Decisions) {
    this.#source = source;
    this.scope = scope;
    this.decisions = decisions;
    this.#ends = new EarlyEnds(decisions);
    this.#brakes = new Brakes(scope, decisions.configuration);
  }

  get summary(): Summary {
    return this.#summary as Summary;
  }

  /** The exceptions by kind, then all other rows. */
  *rows(): Generator<Row> {
    for (const exception of [...EXCEPTIONS, null]) yield* this.rowsOf(exception);
  }

  /** The rows that people read: ungoverned writes would bury the changes, so they are listed only on request. */
  listedRows(): Iterable<Row> {
    return this.rows().filter((row) => this.scope.withControlPlane || !isUngoverned(row));
  }

  /** Oldest first. */
  *rowsOf(exception: Exception | null): Generator<Row> {
    const others = this.#others
      .filter((row) => row.exception === exception)
      .map((row) => this.#brakes.withPassed(this.#ends.applyTo(this.decisions.amended(this.#withTeam(row)))))
      .filter(({ until }) => until === undefined || until === null || Date.parse(until) >= this.scope.sinceMs)
      .toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time))
      .toReversed();
    for (const row of this.#spools.get(exception) ?? []) {
      while (others.length > 0 && (others.at(-1) as Row).time <= row.time) yield others.pop() as Row;
      yield this.#withHandling(this.#withStored(row));
    }
    yield* others.toReversed();
  }

  #withTeam(row: Row): Row {
    if (row.namespace === '') return row;
    const team = ownerOf(this.decisions.configuration.policies.allAt(Date.parse(row.time)), row.cluster, row.namespace);
    return team === undefined ? row : { ...row, team };
  }

  /** Observers also find a governed write that a node let in during an outage, and then the vote on their finding settles it. */
  #withHandling(row: Row): Row {
    const isSettledBy = ({ effect, cluster, namespace, object, time }: Row): boolean =>
      effect === HANDLED &&
      cluster === row.cluster &&
      namespace === row.namespace &&
      object === row.object &&
      Math.abs(Date.parse(time) - Date.parse(row.time)) <= MARGIN_MS;
    const isGoverned = row.exception === 'no-quorum' && row.secondPerson === false;
    return isGoverned && this.#others.some(isSettledBy) ? { ...row, effect: HANDLED } : row;
  }

  #withStored(row: Row): Row {
    const observers = this.#observers.get(row.cluster);
    if (row.stored === '' || observers === undefined) return row;
    const { needed } = this.decisions.configuration.observersAt(row.cluster, Date.parse(row.time));
    const stored = observers.stored(row, needed);
    // Its first note says that the user rolled the object back.
    if (stored === 'no' && row.otherCompany) return { ...row, stored, notes: [...row.notes, 'it was never stored'] };
    return stored === row.stored ? row : { ...row, stored };
  }

  async #collect(progress: Progress, shortcuts: Shortcuts | undefined): Promise<void> {
    const [source, scope, { configuration }] = [this.#source, this.scope, this.decisions];
    checkTeam(scope, configuration);
    const sizeAt = (ms: number): Promise<number> => source.sizeAt(Math.min(ms, scope.head.header.timeMs));
    const period = { from: await sizeAt(scope.sinceMs - 1), to: await sizeAt(scope.untilMs) };
    const marginFrom = await sizeAt(scope.sinceMs - MARGIN_MS);
    // Only a break-glass is sought before the margin. Under earlier rules it is shorter, and exports lack those leaves.
    const hasIncidents = scope.head.header.appVersion >= SINCE_VERSION.incidents;
    const from = hasIncidents ? await sizeAt(scope.sinceMs - INCIDENT_MS_MAX) : marginFrom;
    const read = { from, to: await sizeAt(scope.untilMs + MARGIN_MS) };
    const clusters = configuration.clusters.allAt(scope.untilMs).filter(({ name }) => coversCluster(scope, name));
    // A cluster that was added after the period had no gate in it.
    const names = scope.cluster === null ? clusters.map(({ name }) => name) : [scope.cluster];
    for (const name of names) {
      const duty = {
        sinceMs: Math.max(scope.sinceMs - MARGIN_MS, this.decisions.releasedMs(name, scope.untilMs)),
        hasRelease: (timeMs: number) => this.decisions.releasedMs(name, timeMs) < Infinity,
        needed: configuration.observersAt(name, scope.untilMs).needed,
      };
      this.#observers.set(name, new Observers(name, scope, period.from, duty));
    }
    const changes = new Changes(source, scope, this.decisions, (change) => this.#keep(change));
    await changes.recallEmergencies(period.from);
    const add = async ({ block, records }: BlockPart): Promise<void> => {
      for (const record of records) {
        if (record.index < marginFrom && record.transaction.payload.kind !== 'breakglass') continue;
        this.#brakes.add(record, block.timeMs);
        if (record.leaf.result.decision === 'DONE') await this.#addEvents(record, block);
        else await changes.add(record, block.timeMs);
      }
    };
    const excerpt = await shortcuts?.excerpt(placesOf(scope, configuration), read);
    this.decisions.expect(excerpt?.proposals ?? []);
    for await (const block of source.blocks({ from, to: excerpt?.from ?? read.to })) {
      await add(block);
      progress.show('the log', block.index + 1 - from, read.to - from);
    }
    for (const part of excerpt?.blocks ?? []) await add(part);
    await changes.addLateTickets(period.to);
    this.#others.push(...changes.finish(), ...this.#brakes.plannedRows());
    this.reads = changes.reads;
    const retractions = this.#addVotes();
    const openZones = await this.#addBlindTimes();
    const problems = this.#addProblems();
    const { genesis, hash } = await source.genesis();
    const { header, state } = scope.head;
    const [since, until] = [timeOf(scope.sinceMs), timeOf(scope.untilMs)];
    const unenforced = unenforcedTimes(configuration, scope);
    this.#summary = {
      chain: genesis.chainName,
      genesis: hash,
      since,
      until,
      asOf: timeOf(scope.asOfMs),
      clusters: names,
      gates: Object.fromEntries(clusters.flatMap(({ name, namespaces }) => (namespaces ? [[name, namespaces]] : []))),
      openZones,
      namespace: scope.namespace,
      provenComplete: problems.length === 0,
      problems,
      log: { ...period, height: header.height, size: state.logSize, root: state.logRoot },
      ...countsOf(this.rows()),
      retractions,
      policies: configuration.policies
        .allAt(scope.untilMs)
        .filter(({ spec }) => scope.cluster === null || matchesAnyGlob(spec.clusters, scope.cluster)),
      unenforced,
      verdict: verdictOf(this.rows(), { since, until, clusters: names, unenforced }, scope),
      refused: changes.refused,
      controlPlaneWrites: changes.controlPlaneWrites,
      version,
      committees: committeeTerms(configuration, scope),
      owners: ownerTerms(configuration, scope),
      passkeys: passkeyTerms(configuration, scope),
      access: await accessReview(source, scope, configuration),
      team: scope.team,
    };
  }

  #keep(change: Change): void {
    const row = this.#brakes.marked(this.#withTeam(change.row));
    const spool = this.#spools.get(row.exception) ?? new Spool();
    this.#spools.set(row.exception, spool);
    spool.add(row);
    if (row.proposal !== null) this.#approved.add(change);
  }

  async #addEvents(record: LoggedRecord, { timeMs, appVersion }: BlockPart['block']): Promise<void> {
    const { payload } = record.transaction;
    if (!isActElsewhere(this.scope, this.decisions.configuration, payload, timeMs))
      this.#others.push(...eventsIn(record, timeMs, this.scope));
    this.#ends.add(record, timeMs);
    if (payload.kind === 'observation') {
      // Replicas are one observer, and any of them may report for it.
      const node = replicaId(
        this.decisions.configuration.validatorsAt(timeMs).find(({ id }) => id === payload.node)?.org ?? payload.node,
        0,
      );
      this.#observers.get(payload.cluster)?.add({ ...payload, node }, record.index, timeMs, appVersion);
    }
    if (payload.kind === 'finding') this.#findings.add(payload, timeMs);
    const opposed = opposedBy(record);
    if (opposed !== undefined) this.#addIfCovered(oppositionOf(record, timeMs, await this.decisions.proposal(opposed)));
  }

  /** A row about a proposal; without a cluster or namespace, it may be about any. */
  #addIfCovered(row: Row): void {
    const [{ scope }, { cluster, namespace }, timeMs] = [this, row, Date.parse(row.time)];
    if (!isInPeriod(scope, timeMs) || timeMs > scope.head.header.timeMs) return;
    if (cluster !== '' && !coversCluster(scope, cluster)) return;
    if (namespace === '' || coversPlace(scope, this.decisions.configuration, row, timeMs)) this.#others.push(row);
  }

  /** Returns the number of retractions. */
  #addVotes(): number {
    for (const lapse of this.decisions.lapses.values()) this.#addIfCovered(lapse);
    const votes = this.decisions.configuration.changes.filter(({ row: { time, until } }) =>
      // An access or a brake from before the period may still hold in it.
      overlapsPeriod(this.scope, Date.parse(time), Date.parse(until ?? time)),
    );
    const { committees } = this.decisions.configuration;
    for (const { change, row } of votes.filter(
      (vote) => !isVoteElsewhere(this.scope, this.decisions.configuration, vote),
    ))
      this.#others.push(change.type === 'step-in' ? committees.withRealEnd(row, change.team) : row);
    return votes.filter(({ change }) => change.type === 'amendment-put' && change.action === 'retract').length;
  }

  /** The times in which the gate was open or bypassed, or nobody watched it. Returns the clusters with an open zone. */
  async #addBlindTimes(): Promise<readonly string[]> {
    const [source, scope, decisions] = [this.#source, this.scope, this.decisions];
    const { configuration } = decisions;
    for (const change of this.#approved) this.#observers.get(change.row.cluster)?.expectReport(change);
    const openZones: string[] = [];
    const unrecorded = await recordingGaps(source, scope);
    const lost = await dataLosses(source, scope);
    const findings = await this.#findings.rows(source, scope, decisions);
    const handled = new Set<string>();
    const blind: Row[] = [];
    for (const [cluster, observers] of this.#observers) {
      const gaps = await openZoneGaps(source, scope, cluster, configuration);
      if (gaps !== undefined) openZones.push(cluster);
      const [absent, periods] = [
        await absentGates(source, scope, cluster, decisions),
        await scopePeriods(source, cluster),
      ];
      const holes = [...absent.rows, ...lost.rows];
      const evidence = { cluster, scope, decisions, observers, reports: this.#findings, periods, holes };
      const judged = (gaps ?? []).map((gap) => judgedGap(gap, evidence));
      for (const id of judged.flatMap((gap) => gap.handled)) handled.add(`${cluster} ${id}`);
      const outages = judged.map(({ covered }) => covered).filter((span) => span !== undefined);
      blind.push(...observers.gaps(outages), ...judged.map(({ row }) => row));
      blind.push(...absent.rows, ...(await openGates(source, scope, cluster, configuration)));
      this.#problems.push(...absent.problems);
    }
    this.#others.push(...[...blind, ...unrecorded.rows].filter((row) => !isOfOtherCluster(row, configuration, scope)));
    for (const row of findings)
      this.#others.push(handled.has(`${row.cluster} ${row.finding}`) ? { ...row, effect: HANDLED } : row);
    this.#others.push(...suspendedPolicies(configuration, scope));
    this.#others.push(...lost.rows);
    this.#problems.push(...unrecorded.problems, ...lost.problems);
    return openZones;
  }

  #addProblems(): readonly string[] {
    const [{ untilMs, asOfMs }, missing] = [this.scope, [...this.decisions.missing]];
    const named = `${missing.slice(0, 10).join(', ')}${missing.length > 10 ? ` and ${missing.length - 10} more` : ''}`;
    const { namespace, isNamespaceUnseen } = this.scope;
    const { policies } = this.decisions.configuration;
    const isInPolicy = policies.names
      .flatMap((name) => policies.of(name).filter(({ fromMs }) => fromMs <= untilMs))
      .some(({ value }) => value?.spec.match.some(({ namespaces }) => namespaces?.includes(namespace ?? '')));
    const problems = [
      ...when(
        isNamespaceUnseen === true && !isInPolicy,
        `the log has never seen a namespace ${namespace}: check the spelling`,
      ),
      ...this.#problems,
      ...when(
        untilMs > asOfMs,
        `the log is proven only until ${timeText(asOfMs)}: no quorum confirmed that it has no later records`,
      ),
      ...when(
        missing.length > 0,
        `these proposals are not available, so approvers and changes of policies may be missing: ${named}`,
      ),
    ];
    const fields = { exception: 'incomplete', unresolved: true, object: 'this report is not proven complete' } as const;
    for (const problem of problems) this.#others.push(newRow('event', asOfMs, { ...fields, notes: [problem] }));
    return problems;
  }
}
