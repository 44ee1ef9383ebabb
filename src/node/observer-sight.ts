import { OBSERVER_HEARTBEAT_MS } from '../modules/admission/observation.ts';
import { observerKey } from '../modules/admission/state-keys.ts';
import { expectedHooksKey } from '../modules/findings/state-keys.ts';
import { RELEASES_KEY } from '../modules/proposals/state-keys.ts';
import type { ComparisonStatus } from '../observer/gaps/comparison.ts';
import type { ConsensusHost } from '../replica/host.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { ClusterId, OrgId } from '../types/brand.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import type { ObserverPeers } from './replicas/observer-peers.ts';

interface Deps {
  readonly cluster: ClusterId;
  readonly org: OrgId;
  readonly app: ConsensusHost['app'];
  readonly peers: ObserverPeers;
  /** Undefined if this node does not observe, or has just started. */
  readonly sees: () => boolean | undefined;
  readonly comparison: () => ComparisonStatus | undefined;
  readonly publish: (sees: boolean) => Promise<unknown>;
}

/**
 * Reports on the log whether an observer sees its cluster, when this changes and as a heartbeat. While the cluster has a release, others want
 * to know whether its state is current. Otherwise only a blindness, its end, and the comparison after a gap are news.
 */
export class SightReporter {
  readonly #deps: Deps;
  #isReporting = false;
  /** Reports count a comparison only under rules 12. So after the vote for these, the one that followed the upgrade is told again. */
  #hasToldUnderOlderRules = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async report(): Promise<void> {
    const { cluster, org, app, peers, comparison, publish } = this.#deps;
    const hasRelease = (stateDocument(app, RELEASES_KEY) ?? []).some((part) => part.cluster === cluster);
    const sees = this.#deps.sees();
    if (sees === undefined || !peers.turns.isFirst) return;
    const isBlind = !sees && !(await peers.views(cluster)).some((view) => view?.sees === true);
    const reported = stateDocument(app, observerKey(cluster, org))?.sight;
    // Readers take the first such report after a gap for the end of the comparison.
    if (!isBlind && comparison()?.isDone === false) return;
    const hasCompared = sees && this.hasUntoldComparison();
    const isNews = isBlind ? this.#mustTellBlindness() : reported?.sees === false || hasCompared;
    if (!hasRelease && !isNews) return;
    const isCurrent = reported?.sees === !isBlind && Date.now() - reported.atMs < OBSERVER_HEARTBEAT_MS;
    if (this.#isReporting || (isCurrent && !hasCompared)) return;
    this.#isReporting = true;
    this.#hasToldUnderOlderRules = app.info().appVersion < SINCE_VERSION.stricterFindings;
    await publish(!isBlind).finally(() => (this.#isReporting = false));
  }

  /** Whether the observer has compared everything since the last gap, and the log does not say so yet. */
  hasUntoldComparison(): boolean {
    const { cluster, org, app } = this.#deps;
    const comparison = this.#deps.comparison();
    // The clock of the observer that came back may be ahead.
    if (comparison?.isDone !== true || comparison.returnedMs > Date.now()) return false;
    if (this.#hasToldUnderOlderRules && app.info().appVersion >= SINCE_VERSION.stricterFindings) return true;
    return (stateDocument(app, observerKey(cluster, org))?.sight?.atMs ?? 0) < comparison.returnedMs;
  }

  /** A gate could be removed unnoticed now. Reports show that time anyway if it is before the first gate, or a gap of an open zone. */
  #mustTellBlindness(): boolean {
    const { cluster, app } = this.#deps;
    return app.cluster(cluster)?.failClosed !== 'governed' && app.stateGet(expectedHooksKey(cluster)) !== undefined;
  }
}
