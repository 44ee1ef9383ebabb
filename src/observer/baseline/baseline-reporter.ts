import type { AttestContext } from '../../change/index.ts';
import { canonicalJson } from '../../codec/index.ts';
import { basisOfResult, reviewedAs } from '../../governance/basis.ts';
import { isEnforcedIn } from '../../governance/match.ts';
import { policyDigest } from '../../ledger/version-hash.ts';
import { enforcedAdoptions, proposedAdoptions, type AdoptingPolicy } from '../../modules/baselines/adoption.ts';
import { baselineProgress, hasFinished, isClosed } from '../../modules/baselines/baseline-report.ts';
import {
  BASELINE_OBJECTS_MAX,
  REPORT_OBJECTS_MAX,
  type BaselineReportPayload,
  type ObserverProgress,
} from '../../modules/baselines/types.ts';
import { committedDocuments } from '../../replica/state-document.ts';
import type { NodePayload } from '../../types/payload-base.ts';
import type { DetectorContext } from '../context.ts';
import type { Attribution } from '../drift/attribution.ts';
import type { ObjectName } from '../drift/tracked-object.ts';
import { RecordReader, type RecordSources } from '../log/record-reader.ts';
import { recordAt } from '../../views/stored-leaf.ts';
import { takeSnapshot, type ListedObject, type Snapshot } from './snapshot.ts';

/** Base64 and the envelope bring this near the limit of a transaction. */
const reportBytesMax = 40_000;
/** After these times, a resource that cannot be listed, or an object that cannot be judged, no longer delays the others. */
const listWaitMs = 8_000;
const judgeWaitMs = 180_000;
const retryMs = 5_000;

export type BaselineReport = Omit<BaselineReportPayload, keyof NodePayload | 'kind' | 'cluster'>;

interface Deps extends RecordSources {
  readonly attribution: Pick<Attribution, 'hasReached' | 'problems'>;
  readonly attestContext: () => AttestContext | undefined;
  readonly isCurrent: () => boolean;
  readonly caughtUp: () => Promise<boolean>;
  /** Rejects unless it is on the log. */
  readonly publishBaseline: (report: BaselineReport) => Promise<void>;
}

/**
 * Lists the objects of a policy when its proposal opens, and attests them once it is enforced. The list is in the node's database and the position in it
 * is on the chain, so neither a restart nor a compaction of etcd changes what is attested.
 */
export class BaselineReporter {
  readonly #context: DetectorContext;
  readonly #deps: Deps;
  readonly #snapshots: DetectorContext['local'];
  readonly #records: RecordReader;
  /** By snapshot: since when its next step waits. */
  readonly #waitingSinceMs = new Map<string, number>();
  #listAfterMs = 0;

  constructor(context: DetectorContext, deps: Deps) {
    this.#context = context;
    this.#deps = deps;
    this.#snapshots = context.local.within('baseline/');
    this.#records = new RecordReader(deps);
  }

  /** Takes the next step of each unfinished baseline. */
  async check(): Promise<void> {
    const { findings, org, policies } = this.#context;
    const { reader, cluster } = this.#deps;
    const attest = this.#deps.attestContext();
    if (attest === undefined || !this.#deps.isCurrent() || !findings.isObserver(org)) return;
    // Before the gate is installed, anybody may still change anything.
    if (findings.hooks().length === 0) return;
    const docs = committedDocuments(reader);
    const unfinished = [
      ...reader.liveProposals().flatMap((proposal) => proposedAdoptions(docs, proposal, attest.appVersion)),
      ...enforcedAdoptions(docs, policies()),
    ].flatMap((adoption) => {
      const progress = baselineProgress(docs, cluster, adoption);
      const own = progress.observers.find((one) => one.org === org);
      const isOver = isClosed(progress, findings.needed()) || (own !== undefined && hasFinished(own));
      return isOver || !isEnforcedIn(adoption.spec, cluster) ? [] : [{ adoption, own }];
    });
    await this.#forgetAllBut(unfinished.map(({ adoption }) => nameOf(adoption)));
    for (const { adoption, own } of unfinished)
      if (own === undefined) await this.#announce(adoption, attest);
      else if (adoption.isEnforced) await this.#attest(adoption, own);
  }

  async #forgetAllBut(kept: readonly string[]): Promise<void> {
    for (const name of this.#waitingSinceMs.keys()) if (!kept.includes(name)) this.#waitingSinceMs.delete(name);
    for (const name of this.#snapshots.names('')) if (!kept.includes(name)) await this.#snapshots.delete(name);
  }

  async #announce(adoption: AdoptingPolicy, attest: AttestContext): Promise<void> {
    const { now, turns } = this.#context;
    if (!turns.isDue(`baseline ${nameOf(adoption)}`) || now() < this.#listAfterMs) return;
    const snapshot = this.#snapshots.json<Snapshot>(nameOf(adoption)) ?? (await this.#list(adoption, attest));
    await this.#publish(adoption, snapshot, 0, []);
  }

  async #list(adoption: AdoptingPolicy, attest: AttestContext): Promise<Snapshot> {
    const { http, findings, policies, now, warn } = this.#context;
    const { policy, spec } = adoption;
    const adopting = { name: policy, spec, digest: policyDigest(attest.sha256, policy, spec) };
    const context = { ...attest, policies: [...policies().filter(({ name }) => name !== policy), adopting] };
    const onUnreadable = (path: string, error: Error): void => {
      if (this.#waitedMs(adoption) > listWaitMs)
        return warn('left out of the baseline', { policy, path, reason: error.message });
      this.#listAfterMs = now() + retryMs;
      throw error;
    };
    const found = this.#foundObjects();
    const { revision, objects } = await takeSnapshot(
      { http, context, namespaces: findings.record()?.namespaces, onUnreadable },
      spec,
    );
    if (objects.length > BASELINE_OBJECTS_MAX)
      warn('too many objects for a baseline', { policy, objects: objects.length, max: BASELINE_OBJECTS_MAX });
    const snapshot = {
      revision,
      objects: objects.filter((one) => !found.has(titleOf(one))).slice(0, BASELINE_OBJECTS_MAX),
    };
    await this.#snapshots.put(nameOf(adoption), canonicalJson(snapshot));
    this.#waitingSinceMs.delete(nameOf(adoption));
    return snapshot;
  }

  async #attest(adoption: AdoptingPolicy, { revision, listed, handled: from }: ObserverProgress): Promise<void> {
    const snapshot = this.#snapshots.json<Snapshot>(nameOf(adoption));
    // The database was lost or restored. A new list would not be of the revision that voters saw.
    if (snapshot === undefined) return;
    const { turns } = this.#context;
    // Only the replica that announced its list continues, or a copy of it.
    if (turns.isShared && (snapshot.revision !== revision || snapshot.objects.length !== listed)) return;
    if (!turns.isDue(`baseline ${nameOf(adoption)}`)) return;
    const page = pageOf(snapshot.objects, from);
    const judged = page.filter((one) => this.#isJudged(one));
    // While the API server is away, nothing is judged, and nothing may be given up.
    if (
      judged.length < page.length &&
      (this.#context.watches().coverage.synced === 0 || this.#waitedMs(adoption) < judgeWaitMs)
    )
      return;
    if (!(await this.#deps.caughtUp())) return;
    const found = this.#foundObjects();
    const attested: ListedObject[] = [];
    for (const one of judged)
      if (!found.has(titleOf(one)) && !(await this.#hasChanged(one, adoption.leaf))) attested.push(one);
    await this.#publish(adoption, snapshot, from + page.length, attested);
    const objects = page.filter((one) => !attested.includes(one)).map(titleOf);
    if (objects.length > 0) this.#context.warn('left out of the baseline', { policy: adoption.policy, objects });
  }

  #publish(
    { policy, proposal }: AdoptingPolicy,
    { revision, objects: all }: Snapshot,
    handled: number,
    attested: readonly ListedObject[],
  ): Promise<void> {
    const objects = attested.map(({ uid: _uid, resourceVersion: _version, ...object }) => object);
    return this.#deps.publishBaseline({ policy, proposal, revision, listed: all.length, handled, objects });
  }

  #waitedMs(adoption: AdoptingPolicy): number {
    const nowMs = this.#context.now();
    const sinceMs = this.#waitingSinceMs.get(nameOf(adoption)) ?? nowMs;
    this.#waitingSinceMs.set(nameOf(adoption), sinceMs);
    return nowMs - sinceMs;
  }

  /** Whether this observer would have found the listed version by now, if it had bypassed the gate. */
  #isJudged(object: ListedObject): boolean {
    const isWatched =
      this.#context
        .watches()
        .closest({ ...object, version: '' })
        ?.hasListed(object.namespace) === true;
    return isWatched && this.#deps.attribution.hasReached(object);
  }

  /** By name, so that a recreation launders nothing. The word of one other observer does not count. */
  #foundObjects(): ReadonlySet<string> {
    const { findings, org } = this.#context;
    const reported = findings
      .open()
      .flatMap(({ objects }) => objects)
      .filter(({ by }) => by.includes(org) || by.length >= findings.needed());
    return new Set([...reported, ...this.#deps.attribution.problems()].map(titleOf));
  }

  /** Whether a write without votes changed the object after this leaf, or a later release made the listed content. */
  async #hasChanged(object: ListedObject, sinceLeaf: number): Promise<boolean> {
    for await (const record of this.#records.of(object)) {
      if (record === null) return true;
      if (record.leaf <= sinceLeaf) break;
      const { attributes, commitment } = record.attestation;
      const { base, replicas, next: result = commitment.result } = commitment;
      const scales = attributes.subresource === 'scale' || replicas?.asked !== replicas?.was;
      const rewrites = attributes.subresource === '' && (result === undefined || base !== result);
      if (attributes.uid !== object.uid || !(rewrites || (scales && object.replicas !== null))) continue;
      const stored = recordAt(this.#deps.store, record.leaf);
      const isVoted = stored !== undefined && reviewedAs(basisOfResult(stored.result)) !== undefined;
      if (!isVoted || object.forms.some((form) => form === result)) return true;
    }
    return false;
  }
}

const nameOf = ({ policy, proposal }: AdoptingPolicy): string => `${policy}/${proposal}`;

const titleOf = ({ group, resource, namespace, name }: ObjectName): string =>
  `${group}/${resource}/${namespace}/${name}`;

/** The next objects that fit into one transaction. */
function pageOf(objects: readonly ListedObject[], from: number): readonly ListedObject[] {
  let bytes = 0;
  return objects
    .slice(from, from + REPORT_OBJECTS_MAX)
    .filter((one) => (bytes += canonicalJson(one).length) <= reportBytesMax);
}
