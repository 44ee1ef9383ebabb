import type { Mutator, MutatorObject } from '../../../../src/change/index.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { MutatorStatus } from '../../../../src/types/observing.ts';
import type { ClusterReport } from './observer-reports.ts';

/** What the observers of a cluster agree on about its mutators. As in `assessObservers`, only the nodes that were asked count. */
export class MutatorReports {
  /** Organisations whose nodes are configured not to compare templates. */
  readonly trusting: readonly string[];
  /** Enough of them say that the API server itself rewrites Pods. */
  readonly arePodsRewritten: boolean;
  readonly #statuses: readonly MutatorStatus[];
  readonly #needed: number;

  /** `needed`: the observers that confirm a finding. */
  constructor(reports: readonly ClusterReport[], needed: number) {
    const byOrg = [...new Map(reports.map((report) => [report.org, report])).values()];
    this.#needed = Math.max(1, Math.min(needed, byOrg.length));
    this.#statuses = byOrg.flatMap(({ observing }) => observing?.mutators ?? []);
    this.trusting = byOrg.filter(({ observing }) => observing?.templatesCompared === false).map(({ org }) => org);
    this.arePodsRewritten = this.trusting.length >= this.#needed;
  }

  /** Whether enough observers report on mutators. */
  get areKnown(): boolean {
    return this.#statuses.length >= this.#needed;
  }

  /** Patterns of the namespaces for which too few observers call it approved or adopted. */
  unapprovedIn(mutator: Mutator<MutatorObject>): readonly string[] {
    const patterns = new Set(this.#statuses.flatMap((status) => patternsOf(status, mutator)));
    return [...patterns].filter((pattern) => !this.isAccepted(mutator, pattern)).sort();
  }

  isAccepted(mutator: Mutator<MutatorObject>, namespace: string): boolean {
    return this.#agree((status) => !matchesAnyGlob(patternsOf(status, mutator), namespace));
  }

  /** Their verdict on an object that differs from its template; undefined if they report none. */
  isExcused(uid: string): boolean | undefined {
    if (this.#agree(({ unexcused }) => unexcused.includes(uid))) return false;
    return this.#agree(({ excused }) => excused.includes(uid)) ? true : undefined;
  }

  #agree(holds: (status: MutatorStatus) => boolean): boolean {
    return this.#statuses.filter(holds).length >= this.#needed;
  }
}

/** An observer has accepted nothing that it has not seen. */
function patternsOf(status: MutatorStatus, { objects }: Mutator<MutatorObject>): readonly string[] {
  return objects.flatMap(({ hash }) => status.objects.find((one) => one.hash === hash)?.unapprovedIn ?? ['*']);
}
