import { isObservedOnly } from '../../change/index.ts';
import type { Finding, FindingCoverage, FoundObject } from '../../modules/findings/types.ts';
import type { AbsenceCheck } from '../vanished/absence-check.ts';
import type { Attribution } from '../drift/attribution.ts';
import type { Coverage } from '../watch/governed-watches.ts';
import type { Detector, Problem } from './detector.ts';
import type { WatchProgress } from '../health.ts';

/**
 * How long to wait for an object that others name. They may be lying, and the watch of an honest API server shows it
 * sooner.
 */
const namedWaitMs = 30_000;
/** While versions are being compared, one after the other, the observer is working. */
const idleAfterMs = 2_000;
/** Longer than a version waits for what another node must send. */
const stuckAfterMs = 180_000;

interface Deps {
  readonly attribution: Pick<
    Attribution,
    'counts' | 'defect' | 'hasJudged' | 'hasReached' | 'reported' | 'problemVersions' | 'isComplete' | 'oldestWaiting'
  >;
  readonly absences: Pick<AbsenceCheck, 'defect'>;
  /** The unapproved mutators that may have changed these objects. */
  readonly suspects: (objects: readonly FoundObject[]) => readonly FoundObject[];
  /** Resources that are followed without a gap, and since when. */
  readonly coverage: () => Coverage;
  /** Observers that must agree. */
  readonly needed: () => number;
  readonly now: () => number;
}

/** Reports what attribution found as one problem, which the reporter divides into incidents. */
export class UnattributedDetector implements Detector {
  readonly name = 'objects';
  readonly kinds = ['unattributed'] as const;
  readonly #deps: Deps;
  #compared = -1;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether all governed resources are watched, and their objects are being compared with the log. */
  progress = (): WatchProgress => {
    const { attribution, absences, coverage, now } = this.#deps;
    const { isComplete, lastContactMs, synced, watched } = coverage();
    if (!isComplete)
      return { throughMs: undefined, obstacle: `${synced} of ${watched} governed resources are watched` };
    if (attribution.defect !== '')
      return { throughMs: undefined, obstacle: `an object cannot be compared with the log: ${attribution.defect}` };
    if (absences.defect !== '')
      return { throughMs: undefined, obstacle: `it cannot look for deleted objects: ${absences.defect}` };
    const { compared } = attribution.counts;
    const isProgressing = compared !== this.#compared || attribution.hasJudged(now() - idleAfterMs);
    this.#compared = compared;
    if (isProgressing && attribution.hasJudged(now() - stuckAfterMs))
      return { throughMs: Math.min(lastContactMs, now()), obstacle: '' };
    return { throughMs: undefined, obstacle: 'an object still waits to be compared with the log' };
  };

  isReady = (): boolean => true;

  isSettled = (finding: Finding, sinceMs: number): boolean => {
    const { attribution, coverage, needed, now } = this.#deps;
    if (!coverage().isComplete || !attribution.hasJudged(sinceMs)) return false;
    const agreed = finding.objects.filter(({ by }) => by.length >= needed());
    // A deleted object does not come back, and an observer that did not see the deletion knows nothing about it. So
    // only a vote closes this.
    if (agreed.some(({ reason }) => reason === 'deleted')) return false;
    const isWithinGrace = now() - sinceMs < namedWaitMs;
    return (isWithinGrace ? finding.objects : agreed).every((object) => attribution.hasReached(object));
  };

  coverage = (): FindingCoverage => ({
    sinceMs: Math.floor(this.#deps.coverage().sinceMs),
    compared: this.#deps.attribution.counts.compared,
  });

  reported = (_kind: string, _subject: string, objects: readonly FoundObject[]): void =>
    this.#deps.attribution.reported(objects);

  problems = (): readonly Problem[] => {
    const { attribution, coverage } = this.#deps;
    const versions = attribution.problemVersions();
    const found = [...versions.keys()];
    if (found.length === 0) return [];
    const uids = new Set(found.map(({ uid }) => uid));
    const suspects = this.#deps.suspects(found).filter(({ uid }) => !uids.has(uid));
    // A finding lists only its first objects, and a ratification accepts the mutators too.
    const objects = [...suspects, ...found];
    const describe = (some: readonly FoundObject[]): Pick<Problem, 'detail' | 'throughVersion'> => {
      const own = some.filter((object) => versions.has(object));
      const names = [
        ...new Set(
          this.#deps
            .suspects(own)
            .filter(({ uid }) => !uids.has(uid))
            .map(({ name }) => name),
        ),
      ].join(', ');
      // A suspect has no version here: it is accepted with the objects that it changed.
      const through = own.map((object) => versions.get(object) ?? 0n).reduce((a, b) => (a > b ? a : b), 0n);
      return {
        detail:
          detailOf(own) + (names === '' ? '' : `; nobody approved the mutator ${names}, which may have changed them`),
        throughVersion: String(through),
      };
    };
    return [
      {
        kind: 'unattributed',
        subject: 'objects',
        value: '',
        ...describe(objects),
        describe,
        objects,
        objectCount: objects.length,
        coverage: this.coverage(),
        isComplete: coverage().isComplete && attribution.isComplete,
        oldestWaiting: attribution.oldestWaiting,
      },
    ];
  };
}

function detailOf(objects: readonly FoundObject[]): string {
  const unjustified = objects.filter(({ reason }) => reason === 'unjustified').length;
  const observed = objects.find(({ group }) => isObservedOnly(group));
  const what = `${objects.length === 1 ? '1 object does' : `${objects.length} objects do`} not match any admitted record`;
  const made =
    unjustified === 0
      ? ''
      : `, ${unjustified} of them ${unjustified === 1 ? 'is' : 'are'} a controller's and unjustified`;
  const unasked =
    observed === undefined
      ? ''
      : `; the API server asks no webhook about ${observed.resource}, so propose their changes before you make them`;
  return `${what}${made}${unasked}`;
}
