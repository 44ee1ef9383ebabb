/** A watch shows only what exists. This file compares in the other direction: it looks in the cluster for each object that should exist. */
import { at, DEFINITIONS, isGated, listAt } from '../../change/index.ts';
import { toHex, utf8Encode } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import { readObject, readRevision } from '../../kube/consistent-read.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { Finding } from '../../modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import { backgroundSlicer } from '../../time-slicer.ts';
import { blockTimeMs } from '../../views/stored-leaf.ts';
import type { DetectorContext } from '../context.ts';
import { LoggedObjects } from './logged-objects.ts';
import { RecordReader, type RecordSources } from '../log/record-reader.ts';
import { clusterVersion } from '../report/new-hook-reporter.ts';
import { hasRead, type ResourceWatch } from '../watch/resource-watch.ts';
import type { Attribution } from '../drift/attribution.ts';
import { unlessForbidden } from '../drift/deletion.ts';
import type { KnownObject, KnownObjects } from './known-objects.ts';
import { missingObject, UNKNOWN_UID } from './missing-object.ts';
import { nameKey } from '../drift/tracked-object.ts';

const POSITION_NAME = 'known-through';
/** A watch that seems to work may lag by half of this. So the position stays at least this far behind the log. */
const ADVANCE_EVERY_MS = 60_000;

/** When this observer last knew all governed objects. */
interface Position {
  /** Of the objects that the log names from this leaf on, it may never have seen some. */
  readonly leaf: number;
  readonly atMs: number;
}

interface Deps {
  readonly log: RecordSources;
  readonly logSize: () => number;
  readonly known: KnownObjects;
  readonly attribution: Pick<Attribution, 'watchChanges' | 'followedNames' | 'knows' | 'hasSeenGo' | 'missing'>;
}

/** `later`: the cluster cannot tell yet. `unknown`: it may never be able to. */
type Presence =
  'exists' | 'ungoverned' | 'later' | 'unknown' | { readonly resource: ApiResource; readonly goneAt: bigint };

/** Runs at the start, and whenever a watch may have missed something. What it does not find, attribution judges as a deletion. */
export class AbsenceCheck {
  readonly #context: DetectorContext;
  readonly #deps: Deps;
  readonly #records: RecordReader;
  #position: Position;
  #logged: LoggedObjects | undefined;
  /** The value of `watchChanges` at the start of the last complete check. */
  #checked: number | undefined;
  /** How far each watch must have read before an object counts as missing from it. */
  readonly #through = new Map<ResourceWatch, bigint | undefined>();
  #throughOf: number | undefined;
  #mark: { readonly leaf: number; readonly atMs: number; readonly accepted: bigint | undefined } | undefined;
  #isWorking = false;
  #defect = '';

  constructor(context: DetectorContext, deps: Deps) {
    this.#context = context;
    this.#deps = deps;
    this.#records = new RecordReader(deps.log);
    this.#position = context.local.json<Position>(POSITION_NAME) ?? { leaf: 0, atMs: Infinity };
  }

  /** Whether every missing object has been handed to attribution. */
  get isComplete(): boolean {
    return this.#checked === this.#deps.attribution.watchChanges;
  }

  /** Why the last check failed; otherwise empty. */
  get defect(): string {
    return this.#defect;
  }

  async run(): Promise<void> {
    const { org, findings, watches } = this.#context;
    if (this.#isWorking || !findings.isObserver(org) || !watches().isPlanned) return;
    if (findings.acceptedThrough() === undefined) return;
    this.#isWorking = true;
    try {
      if (!this.isComplete) await this.#check();
      if (this.isComplete && watches().coverage.isComplete) this.#advance();
      this.#defect = '';
    } catch (error) {
      this.#defect = (error as Error).message;
    } finally {
      this.#isWorking = false;
    }
  }

  async #check(): Promise<void> {
    const { attribution, known } = this.#deps;
    const changes = attribution.watchChanges;
    if (this.#throughOf !== changes) this.#through.clear();
    this.#throughOf = changes;
    const findings = this.#context.findings.all().filter(({ kind }) => kind === 'unattributed');
    const acceptedMs = this.#acceptedMs(findings);
    const kinds = new Map<string, Promise<Presence>>();
    const missing = { records: this.#records, known, findings, needed: this.#context.findings.needed() };
    let isComplete = true;
    for await (const object of this.#expected(acceptedMs)) {
      const presence = await this.#presence(object, kinds);
      isComplete &&= presence !== 'later';
      if (presence === 'ungoverned' && !attribution.knows(object.uid)) known.forget(object.uid);
      if (typeof presence === 'string') continue;
      const isAccepted = object.resourceVersion !== '' && this.#position.atMs < acceptedMs;
      const found = isAccepted ? undefined : await missingObject(missing, presence.resource, object);
      if (found?.uid !== object.uid) known.forget(object.uid);
      if (found === undefined) continue;
      // This process may end before the finding is on the log.
      if (known.get(found.uid) === undefined) known.save({ ...object, uid: found.uid });
      attribution.missing(presence.resource, found, presence.goneAt);
    }
    if (isComplete) this.#checked = changes;
  }

  /** The objects that this observer or the log knows, without those that a working watch shows. */
  async *#expected(acceptedMs: number): AsyncGenerator<KnownObject, void> {
    const { log, logSize, known, attribution } = this.#deps;
    const { findings, policies } = this.#context;
    this.#logged ??= new LoggedObjects({ ...log, policies, needed: () => findings.needed() }, this.#position.leaf);
    const logged = await this.#logged.readTo(logSize());
    const names = attribution.followedNames();
    const yieldIfDue = backgroundSlicer();
    for (const uid of known.uids()) {
      await yieldIfDue();
      const object = known.get(uid);
      if (object === undefined) continue;
      names.add(nameKey(object));
      yield object;
    }
    for (const object of logged) if (object.uid !== '') names.add(nameKey(object));
    for (const { height, ...object } of logged) {
      await yieldIfDue();
      const { uid } = object;
      const isKnown =
        uid === '' ? names.has(nameKey(object)) : known.get(uid) !== undefined || attribution.hasSeenGo(uid);
      if (isKnown || (blockTimeMs(log.store, log.store.state(height)?.logSize ?? 0) ?? 0) < acceptedMs) continue;
      const unknown = (): string => UNKNOWN_UID + toHex(nativeBackend.sha256(utf8Encode(nameKey(object)))).slice(0, 24);
      yield { ...object, uid: uid || unknown(), resourceVersion: '', ownerReferences: [] };
    }
  }

  /** When voters last accepted the cluster as it was, including deletions that no finding lists. */
  #acceptedMs(findings: readonly Finding[]): number {
    const full = findings.filter(({ state, objects }) => state === 'RATIFIED' && objects.length >= FINDING_OBJECTS_MAX);
    return Math.max(this.#context.findings.expectedGate()?.sinceMs ?? 0, ...full.map(({ closedMs }) => closedMs ?? 0));
  }

  async #presence(object: KnownObject, kinds: Map<string, Promise<Presence>>): Promise<Presence> {
    const { http, findings, watches, governedIn } = this.#context;
    const { attribution } = this.#deps;
    const { group, resource, namespace, uid } = object;
    const served = watches().kindOf(group, resource);
    const kind = served ?? { group, resource, version: '', kind: '', namespaced: namespace !== '' };
    const gated = findings.namespaces();
    const isWatchable = gated === undefined || (kind.namespaced && isGated(gated, object));
    if (!isWatchable || !matchesAnyGlob(governedIn(kind), namespace || object.name)) return 'ungoverned';
    if (served === undefined) {
      const presence = kinds.get(`${resource}.${group}`) ?? this.#presenceOfKind(kind);
      kinds.set(`${resource}.${group}`, presence);
      return presence;
    }
    const watch = watches().closest({ ...served, namespace });
    if (watch?.hasListed(namespace || object.name) !== true) return 'later';
    if (attribution.knows(uid)) return 'exists';
    // A watch that resumes shows the past first.
    if (!this.#through.has(watch)) this.#through.set(watch, await readRevision(http, watch.resource, object));
    const goneAt = this.#through.get(watch) ?? 0n;
    if (!hasRead(watch, goneAt)) return 'later';
    // The log may have named it after the watch had come that far.
    const live = await readObject(http, watch.resource, object);
    const isThere = live !== undefined && (uid.startsWith(UNKNOWN_UID) || at(live, 'metadata', 'uid') === uid);
    return isThere || attribution.knows(uid) ? 'exists' : { resource: watch.resource, goneAt };
  }

  /** For a kind that the API server does not list. Its objects are gone only if it was a CRD, and that is gone. */
  async #presenceOfKind(kind: ApiResource): Promise<Presence> {
    const { http } = this.#context;
    const { group, resource } = kind;
    if (!group.includes('.')) return 'unknown';
    const name = { namespace: '', name: `${resource}.${group}` };
    const definition = await readObject(http, DEFINITIONS, name).then((one) => one ?? null, unlessForbidden);
    if (definition === undefined) return 'unknown';
    // An API server that has just started does not list all kinds yet.
    if (definition !== null)
      return listAt(definition, 'spec', 'versions').some((one) => at(one, 'served') === true) ? 'later' : 'unknown';
    if (await this.#isServedByOthers(group)) return 'unknown';
    return { resource: kind, goneAt: BigInt((await clusterVersion(http)) ?? 0) };
  }

  /** Whether Kubernetes itself or an aggregated API server has the group, which may lose a kind in an upgrade, or be away. */
  async #isServedByOthers(group: string): Promise<boolean> {
    const list = await this.#context.http.get('/apis/apiregistration.k8s.io/v1/apiservices');
    return listAt(list, 'items').some(
      (one) =>
        at(one, 'spec', 'group') === group &&
        at(one, 'metadata', 'labels', 'kube-aggregator.kubernetes.io/automanaged') !== 'true',
    );
  }

  #advance(): void {
    const { local, findings, now } = this.#context;
    const [last, accepted] = [this.#mark, findings.acceptedThrough()];
    const isDue = last !== undefined && now() - last.atMs >= ADVANCE_EVERY_MS;
    if (!isDue && last?.accepted === accepted) return;
    this.#mark =
      isDue || last === undefined ? { leaf: this.#deps.logSize(), atMs: now(), accepted } : { ...last, accepted };
    if (isDue) this.#logged = undefined;
    this.#position = { leaf: isDue ? last.leaf : this.#position.leaf, atMs: Date.now() };
    local.save(POSITION_NAME, JSON.stringify(this.#position));
  }
}
