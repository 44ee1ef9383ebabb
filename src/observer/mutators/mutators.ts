import {
  at,
  MUTATOR_GROUP,
  MUTATOR_RESOURCES,
  mutatorObject,
  type AttestContext,
  type MutatorObject,
  type ObjectPair,
  isGovernedMutator,
  workloadNamespaces,
  isObject,
  listAt,
} from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { readObject } from '../../kube/consistent-read.ts';
import type { FoundObject } from '../../modules/findings/types.ts';
import type { ObserverStatus } from '../../types/observing.ts';
import type { DetectorContext } from '../context.ts';
import type { Attribution } from '../drift/attribution.ts';
import type { MutatedObject } from '../drift/template-match.ts';
import { uidOf, type WatchedObject } from '../drift/tracked-object.ts';
import { DormantChanges } from './dormant.ts';
import { excuseOf } from './excuse.ts';
import { MutatorHistory, type Edition } from './history.ts';
import { MutatorWatch } from './mutator-watch.ts';
import { Verdicts, workloadHash, type Verdict } from './verdicts.ts';

const NAMESPACES = { group: '', version: 'v1', resource: 'namespaces', kind: 'Namespace', namespaced: false };
const followEveryMs = 1_000;
/** While a mutator is dormant, each check reads the governed namespaces. */
const wakeEveryMs = 10_000;
/** Keeps the status small. For younger Pods, `verify` finds the mutators in the cluster. */
const reportedMax = 200;

/** Decides whether a mutator excuses an object that differs from the template of its owner. */
export class Mutators {
  readonly verdicts: Verdicts;
  readonly dormant: DormantChanges;
  readonly #context: DetectorContext;
  readonly #rules: () => AttestContext | undefined;
  readonly #attribution: () => Pick<Attribution, 'hasReached' | 'reject'>;
  readonly #history: MutatorHistory;
  readonly #watch: MutatorWatch;
  #followedMs = -Infinity;
  #wokenMs = -Infinity;

  constructor(
    context: DetectorContext,
    rules: () => AttestContext | undefined,
    attribution: () => Pick<Attribution, 'hasReached' | 'reject'>,
  ) {
    this.#context = context;
    this.#rules = rules;
    this.#attribution = attribution;
    this.#history = new MutatorHistory(context.local);
    this.verdicts = new Verdicts(context.local);
    this.dormant = new DormantChanges({
      local: context.local,
      editions: () => this.#history.editions,
      readNamespace: (name) => readObject(context.http, NAMESPACES, { namespace: '', name }),
      listNamespaces: async () => listAt(await context.http.get('/api/v1/namespaces'), 'items').filter(isObject),
    });
    this.#watch = new MutatorWatch(context, this.#history, () => {
      const known = rules();
      return known === undefined || context.findings.hooks().length === 0 ? [] : workloadNamespaces(known);
    });
  }

  /** The caller must repeat this while the node observes. */
  follow(): void {
    const { now, watches } = this.#context;
    if (now() - this.#followedMs < followEveryMs) return;
    this.#followedMs = now();
    this.#watch.follow();
    if (!watches().coverage.isComplete) return;
    this.#applyRatifications();
    for (const verdict of this.verdicts.all())
      if (this.#stateOf(verdict) === 'forgotten') this.verdicts.forget(verdict.uid);
  }

  stop(): void {
    this.#watch.stop();
  }

  /** Undefined while the other mutators are not read that far. Throws CLUSTER_REQUEST. */
  async isDormant(resource: string, sides: ObjectPair, version: bigint): Promise<boolean | undefined> {
    const rules = this.#rules();
    if (rules === undefined || !(await this.#watch.hasRead(version))) return undefined;
    return this.dormant.tolerate(resource, [sides.old, sides.new], rules);
  }

  /** The caller must repeat this while the node observes. Throws CLUSTER_REQUEST. */
  async reportWoken(): Promise<void> {
    if (this.#watch.isCurrent && this.#context.now() - this.#wokenMs >= wakeEveryMs) await this.#wake();
  }

  async #wake(): Promise<void> {
    const { now, findings } = this.#context;
    this.#wokenMs = now();
    for (const [uid, version] of await this.dormant.woken())
      if (version <= (findings.acceptedThrough(uid) ?? 0n)) await this.dormant.forget(uid);
      else {
        this.#attribution().reject(uid, version, this.dormant.lastAccepted(uid));
        await this.#history.revoke(uid);
      }
  }

  /** Attribution has no problem with this version. For a governed mutator, this means that it is approved or adopted. */
  judgedSound({ resource: { resource }, object }: WatchedObject): void {
    if (!MUTATOR_RESOURCES.includes(resource)) return;
    this.dormant.follow(object);
    this.#approveIfGoverned(mutatorObject(resource, object, nativeBackend.sha256));
  }

  /** Undefined while a mutator is not read or not judged yet. Throws CLUSTER_REQUEST. */
  async isExcused(mutated: MutatedObject): Promise<boolean | undefined> {
    const {
      name: { group, resource, namespace },
      version: { resourceVersion, isNew },
    } = mutated;
    const uid = uidOf(mutated.object);
    const judged = {
      uid,
      group,
      resource,
      namespace,
      version: String(resourceVersion),
      workload: workloadHash(mutated),
    };
    const decide = (isExcused: boolean, suspects: readonly Edition[] = []): boolean => {
      this.verdicts.save({ ...judged, isExcused, suspects: suspects.map(({ hash }) => hash) });
      return isExcused;
    };
    this.#applyRatifications();
    if (this.verdicts.excuses(judged.workload)) return decide(true);
    // Today's mutators say less about an older object than what was found at its creation.
    if (!isNew && this.verdicts.unexcusedAt(uid) !== undefined) return false;
    if (!isNew && this.#isConfirmed(uid)) return decide(false);
    if (!(await this.#watch.hasRead(resourceVersion))) return undefined;
    // A dormant mutator must not excuse what it has done since the last check.
    await this.#wake();
    const live = await readObject(this.#context.http, NAMESPACES, { namespace: '', name: namespace });
    const { isExcused, suspects } = excuseOf(this.#history, mutated, at(live, 'metadata', 'labels'));
    const isJudged = suspects.every((edition) => this.#attribution().hasReached(asFound(edition)));
    return isJudged ? decide(isExcused, suspects) : undefined;
  }

  /** The unapproved mutators that may have changed these objects. */
  suspectsOf(objects: readonly FoundObject[]): readonly FoundObject[] {
    const hashes = new Set(objects.flatMap(({ uid }) => this.verdicts.get(uid)?.suspects ?? []));
    return [...hashes]
      .flatMap((hash) => this.#history.editions.findLast((one) => one.hash === hash) ?? [])
      .map(asFound);
  }

  status(): Pick<ObserverStatus, 'mutators'> {
    if (!this.#watch.isCurrent) return {};
    const uids = (isExcused: boolean): readonly string[] =>
      this.verdicts
        .all()
        .filter((one) => one.isExcused === isExcused)
        .slice(0, reportedMax)
        .map(({ uid }) => uid);
    const objects = this.#history.present.map((one) => ({
      hash: one.hash,
      unapprovedIn: this.#history.unapprovedIn(one),
    }));
    return { mutators: { objects, excused: uids(true), unexcused: uids(false) } };
  }

  /** A ratification accepts the objects of its finding that still exist, with their suspects. Other ungoverned mutators were not part of the vote. */
  #applyRatifications(): void {
    const through = ({ uid }: Edition | Verdict): bigint => this.#context.findings.acceptedThrough(uid) ?? 0n;
    const editions = this.#history.present.filter(
      (edition) => BigInt(edition.sinceVersion) <= through(edition) && this.#history.unapprovedIn(edition).length > 0,
    );
    for (const edition of editions) this.#approveIfGoverned(edition);
    for (const verdict of this.verdicts.all()) {
      if (verdict.isExcused || BigInt(verdict.version) > through(verdict) || this.#stateOf(verdict) !== 'exists')
        continue;
      for (const { hash } of editions) if (verdict.suspects.includes(hash)) this.#history.approve(hash);
      this.verdicts.save({ ...verdict, isExcused: true, suspects: [] });
    }
  }

  #approveIfGoverned(object: MutatorObject): void {
    const rules = this.#rules();
    // A gate for some namespaces compares nothing outside of them, whatever its policies match.
    const isCompared = this.#context.findings.namespaces() === undefined;
    if (isCompared && rules !== undefined && isGovernedMutator(rules, object)) this.#history.approve(object.hash);
  }

  #isConfirmed(uid: string): boolean {
    const { findings } = this.#context;
    const objects = findings.open().flatMap((finding) => finding.objects);
    return objects.some((one) => one.uid === uid && one.reason === 'unjustified' && one.by.length >= findings.needed());
  }

  /** A watch remembers a deleted object for some minutes. Without a watch nothing is known. */
  #stateOf({ group, resource, namespace, uid, version }: Verdict): 'exists' | 'forgotten' | undefined {
    const watches = this.#context.watches();
    const asked =
      namespace === undefined
        ? watches.allOf({ group, resource })
        : [watches.closest({ group, version: 'v1', resource, namespace })];
    const seen = asked.map((watch) => watch?.history.current(uid)).find((one) => one?.kind === 'version');
    if (seen !== undefined) return seen.content === null ? undefined : 'exists';
    const isRead = asked.every((watch) => BigInt(watch?.position?.resourceVersion ?? 0) >= BigInt(version));
    return asked.length > 0 && isRead ? 'forgotten' : undefined;
  }
}

function asFound({ resource, name, uid, sinceVersion }: Edition): FoundObject {
  return {
    group: MUTATOR_GROUP,
    resource,
    namespace: '',
    name,
    uid,
    resourceVersion: sinceVersion,
    reason: 'no-record',
  };
}
