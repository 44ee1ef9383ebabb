import { isRepairable } from '../../change/index.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import type { OrgId } from '../../types/brand.ts';
import type { Finding, FindingKind, FoundObject, FindingPayload } from '../../modules/findings/types.ts';
import { keyOfFound } from '../drift/found-objects.ts';
import { problemDefaults, type Detector, type Problem } from '../detectors/detector.ts';
import type { DetectorHealth, WatchProgress } from '../health.ts';
import type { Turns } from '../turns.ts';
import { episodesOf, type Episode } from './episodes.ts';
import type { WitnessedFindings } from './witnessed-findings.ts';

/** A report that is not on the log after this time is sent again. */
const retryMs = 5_000;
/** Objects of one report, and the characters of their names and contents: a transaction holds 60,000 bytes. */
const objectsMax = 50;
const objectCharsMax = 25_000;

export type FindingReportDraft = Omit<
  FindingPayload,
  'v' | 'alg' | 'chain' | 'notAfterMs' | 'node' | 'kind' | 'cluster'
>;

interface Deps {
  readonly org: OrgId;
  readonly detectors: readonly Detector[];
  /** The latest finding of a kind and subject, open or closed. */
  readonly latest: (kind: FindingKind, subject: string) => Finding | undefined;
  readonly open: () => readonly Finding[];
  /** Closed findings of that kind and subject, as far back as a slow observer may still see their objects. */
  readonly closed: (kind: FindingKind, subject: string) => Iterable<Finding>;
  /** Among this many organisations, at least one is honest. */
  readonly needed: () => number;
  /** What keeps the replicas of one company from repeating or contradicting each other. */
  readonly replicas?: { readonly turns: Turns; readonly witnessed: WitnessedFindings };
  /**
   * Signs and submits; true if it is on the log. May take long, because a report whose finding was closed meanwhile is
   * dropped without an answer.
   */
  readonly publish: (report: FindingReportDraft) => Promise<boolean>;
  /** A report is on the log: when it was sent, and the objects that it names for the first time. */
  readonly reported?: (kind: FindingKind, objects: readonly FoundObject[], sentMs: number) => void;
  readonly health: Pick<DetectorHealth, 'update' | 'failed'>;
  /** Milliseconds of the clock that detectors go by. */
  readonly now: () => number;
  /** Comparable with block times. */
  readonly wallClock: () => number;
}

/**
 * Keeps the findings on the chain in step with what this observer sees. It reports what is new, adds to what is open,
 * confirms what others reported if it sees that too, and reports a repair once it no longer does.
 */
export class FindingReporter {
  readonly #deps: Deps;
  readonly #sentMs = new Map<string, number>();
  /** Episodes with a report in progress, and since when. */
  readonly #inFlightMs = new Map<string, number>();
  /** Objects of each open episode that this process has named. */
  readonly #named = new Map<string, Set<string>>();
  /** Open findings that this observer does not see, by id, and since when. */
  readonly #unseenMs = new Map<number, number>();
  /** Problems that are not on the log yet, and since when. */
  readonly #unreportedMs = new Map<string, number>();
  /** When this replica last saw each finding open. */
  readonly #openMs = new Map<string, number>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Checks once. Resolves when all reports have an outcome; the next check need not wait for that. */
  async report(): Promise<void> {
    const open = this.#deps.open();
    for (const id of this.#unseenMs.keys()) if (!open.some((finding) => finding.id === id)) this.#unseenMs.delete(id);
    if (this.#deps.replicas?.turns.isShared === true)
      for (const finding of open) if (finding.objects.length === 0) this.#openMs.set(keyOf(finding), this.#deps.now());
    const sent: Promise<void>[] = [];
    const seen: string[] = [];
    for (const detector of this.#deps.detectors) {
      try {
        this.#deps.health.update(detector.name, detector.progress());
        if (!detector.isReady()) continue;
        const episodes = detector.problems().flatMap((problem) => this.#episodesOf(problem, open));
        seen.push(...episodes.map(titleOf));
        sent.push(
          ...episodes.map((episode) => this.#found(detector, episode)),
          ...this.#unseen(detector, episodes, open),
        );
      } catch (error) {
        // One failing detector must not stop the others.
        this.#deps.health.failed(detector.name, error);
      }
    }
    for (const key of this.#unreportedMs.keys()) if (!seen.includes(key)) this.#unreportedMs.delete(key);
    this.#deps.health.update('reports', this.#progress());
    await Promise.all(sent);
  }

  /** Everything found before this time is on the log. */
  #progress(): WatchProgress {
    const [unreported] = [...this.#unreportedMs].sort((a, b) => a[1] - b[1]);
    if (unreported === undefined) return { throughMs: this.#deps.now(), obstacle: '' };
    return { throughMs: unreported[1], obstacle: `its findings are not in the log yet: ${unreported[0]}` };
  }

  #episodesOf(problem: Problem, open: readonly Finding[]): readonly Episode[] {
    const { org, needed, latest, wallClock } = this.#deps;
    return episodesOf(problem, {
      org,
      needed: needed(),
      open,
      latest: latest(problem.kind, problem.subject),
      nowMs: wallClock(),
    });
  }

  #unseen(detector: Detector, episodes: readonly Episode[], open: readonly Finding[]): readonly Promise<void>[] {
    return open.flatMap((finding) => {
      const { id, kind } = finding;
      if (!detector.kinds.includes(kind) || !isRepairable(kind)) return [];
      if (episodes.some((episode) => episode.finding?.id === id)) {
        this.#unseenMs.delete(id);
        return [];
      }
      const { replicas } = this.#deps;
      if (replicas?.turns.isShared === true && !replicas.witnessed.has(keyOf(finding))) return [];
      const sinceMs = this.#unseenMs.get(id) ?? this.#deps.now();
      this.#unseenMs.set(id, sinceMs);
      return detector.isSettled?.(finding, sinceMs) === false ? [] : [this.#repaired(detector, finding)];
    });
  }

  async #found(detector: Detector, found: Episode): Promise<void> {
    const { number: episode, finding, problem } = found;
    const { kind, subject, value, detail, coverage } = problem;
    const mine = finding?.reports.find(({ org }) => org === this.#deps.org);
    const key = keyOf({ kind, subject, episode });
    const over = this.#alreadyClosed(problem, finding);
    if (over.length > 0) detector.reported(kind, subject, over);
    const objects = problem.objects.filter((object) => !over.includes(object));
    const title = titleOf(found);
    if (over.length > 0 && objects.length === 0) return void this.#unreportedMs.delete(title);
    if (finding === undefined && objects.length === 0 && this.#mayBeOutdated(detector, problem)) return;
    const { replicas } = this.#deps;
    // Also without replicas, which may be added while the finding is open.
    replicas?.witnessed.add(key);
    const named = this.#named.get(key) ?? new Set<string>();
    // Another replica may have named more since the last look.
    for (const object of finding ? namedBy(finding, this.#deps.org) : []) named.add(object);
    this.#named.set(key, named);
    // A replica that looks later, when the log has more records, may give another reason for the same version.
    const listed = new Set(replicas?.turns.isShared === true ? finding?.objects.map(versionOf) : []);
    const unnamed = objects.filter((object) => !named.has(keyOfFound(object)) && !listed.has(versionOf(object)));
    const fresh = bounded(unnamed);
    // Until the next report, the list would look complete to voters. A full list gets a warning in their review.
    const isPartial = fresh.length < unnamed.length && named.size + fresh.length < FINDING_OBJECTS_MAX;
    const throughVersion = isPartial ? '' : comparedThrough(problem);
    const isCovered = throughVersion === '' || mine?.throughVersion !== '';
    const isReported = mine !== undefined && mine.holds && mine.value === value && fresh.length === 0 && isCovered;
    if (isReported) {
      this.#unreportedMs.delete(title);
      detector.reported(kind, subject, problem.objects);
      return;
    }
    if (!this.#unreportedMs.has(title)) this.#unreportedMs.set(title, this.#deps.now());
    const sequence = (mine?.sequence ?? 0) + 1;
    // A webhook may be back before the turn of this replica comes, and would leave no trace. The chain takes only the first of these reports.
    const isUrgent = finding === undefined && objects.length === 0 && replicas?.turns.waitMs !== Infinity;
    if (!isUrgent && replicas?.turns.isDue(`finding ${key} ${sequence}`) === false) return;
    // The log holds every object of an event, but a process counts from its own start.
    const objectCount = isRepairable(kind)
      ? problem.objectCount
      : Math.max(problem.objectCount, named.size + fresh.length, mine?.objectCount ?? 0);
    const draft = {
      finding: kind,
      subject,
      episode,
      sequence,
      holds: true,
      value,
      detail: detail.slice(0, 1_000),
      objects: fresh,
      objectCount,
      throughVersion,
      coverage,
    };
    const sentMs = this.#deps.now();
    if (!(await this.#send(key, draft))) return;
    this.#unreportedMs.delete(title);
    this.#deps.reported?.(kind, fresh, sentMs);
    for (const object of fresh) named.add(keyOfFound(object));
    detector.reported(kind, subject, fresh);
  }

  /** Whether another replica has reported the repair of a problem that this one only sees because it has not heard from the cluster since. */
  #mayBeOutdated(detector: Detector, { kind, subject }: Problem): boolean {
    const last = this.#deps.latest(kind, subject);
    if (last?.state !== 'REPAIRED') return false;
    const openMs = this.#openMs.get(keyOf(last));
    return openMs !== undefined && (detector.progress().throughMs ?? -Infinity) <= openMs;
  }

  /**
   * Objects that belong to closed findings. A slow observer must neither reopen these nor add them to the next finding.
   * A finding that was closed by vote covers the objects that enough organisations named; one that was repaired also
   * covers those that this organisation named.
   */
  #alreadyClosed({ kind, subject, objects }: Problem, open: Finding | undefined): readonly FoundObject[] {
    if (objects.length === 0) return [];
    const needed = this.#deps.needed();
    const over = new Set<string>();
    for (const { state, objects: named } of this.#deps.closed(kind, subject))
      for (const object of named) {
        const isOwn = state === 'REPAIRED' && object.by.includes(this.#deps.org);
        if (object.by.length >= needed || isOwn) over.add(versionOf(object));
      }
    for (const object of open?.objects ?? []) over.delete(versionOf(object));
    return objects.filter((object) => over.has(versionOf(object)));
  }

  async #repaired(detector: Detector, { kind, subject, episode, reports }: Finding): Promise<void> {
    const mine = reports.find(({ org }) => org === this.#deps.org);
    if (mine?.holds === false) return;
    const key = keyOf({ kind, subject, episode });
    if (this.#deps.replicas?.turns.isDue(`repair ${key} ${mine?.sequence}`) === false) return;
    const repaired = { finding: kind, subject, episode, sequence: (mine?.sequence ?? 0) + 1, holds: false, detail: '' };
    const coverage = detector.coverage?.() ?? mine?.coverage ?? null;
    if (await this.#send(key, { ...problemDefaults, ...repaired, coverage })) this.#named.delete(key);
  }

  async #send(key: string, draft: FindingReportDraft): Promise<boolean> {
    const sent = `${key} ${draft.sequence} ${draft.holds}`;
    const nowMs = this.#deps.now();
    const isRecent = (atMs: number | undefined): boolean => atMs !== undefined && nowMs - atMs < retryMs;
    if (isRecent(this.#inFlightMs.get(key)) || isRecent(this.#sentMs.get(sent))) return false;
    this.#inFlightMs.set(key, nowMs);
    this.#sentMs.set(sent, nowMs);
    try {
      const isOnLog = await this.#deps.publish(draft);
      if (isOnLog) this.#sentMs.delete(sent);
      return isOnLog;
    } finally {
      if (this.#inFlightMs.get(key) === nowMs) this.#inFlightMs.delete(key);
    }
  }
}

/** A ratification accepts every object up to this version, so it must not reach one that is not compared yet. */
function comparedThrough({ isComplete, throughVersion, oldestWaiting }: Problem): string {
  if (isComplete === false) return '';
  if (oldestWaiting === undefined || oldestWaiting > BigInt(throughVersion)) return throughVersion;
  return oldestWaiting > 0n ? String(oldestWaiting - 1n) : '';
}

function keyOf({ kind, subject, episode }: Pick<Finding, 'kind' | 'subject' | 'episode'>): string {
  return `${kind} ${subject} ${episode}`;
}

function titleOf({ finding, problem: { kind, subject } }: Episode): string {
  return `${kind} ${subject}${finding === undefined ? '' : ` (finding/${finding.id})`}`;
}

function namedBy({ objects }: Finding, org: OrgId): readonly string[] {
  return objects.flatMap(({ by, ...object }) => (by.includes(org) ? [keyOfFound(object)] : []));
}

/** Observers may not agree on the reason. A deletion is another event, although it names the last version of its object. */
function versionOf({ group, resource, uid, resourceVersion, reason }: FoundObject): string {
  return `${group}/${resource}/${uid}/${resourceVersion}${reason === 'deleted' ? '/deleted' : ''}`;
}

function bounded(objects: readonly FoundObject[]): readonly FoundObject[] {
  let chars = 0;
  const taken: FoundObject[] = [];
  for (const object of objects.slice(0, objectsMax)) {
    chars +=
      object.group.length +
      object.resource.length +
      object.namespace.length +
      object.name.length +
      object.uid.length +
      JSON.stringify([object.content, object.snapshots]).length +
      150;
    if (chars > objectCharsMax && taken.length > 0) break;
    taken.push(object);
  }
  return taken;
}
