import { MUTATOR_GROUP, MUTATOR_RESOURCES, textAt } from '../../change/index.ts';
import { listAt } from '../../change/json.ts';
import { pathOf } from '../../codec/object-path.ts';
import { Reflector } from '../../kube/reflector.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { DetectorContext } from '../context.ts';
import { uidOf } from '../drift/tracked-object.ts';
import type { MutatorHistory } from './history.ts';

const GOVERNED = 'mutators/governed';

/**
 * Writes every version of every mutator into the history, whether or not a policy governs them. Polling would miss one that exists only while a Pod
 * is made.
 */
export class MutatorWatch {
  readonly #context: DetectorContext;
  readonly #history: MutatorHistory;
  readonly #governed: () => readonly string[];
  readonly #watches = new Map<string, { readonly path: string; readonly reflector: Reflector }>();
  /** The history has everything up to this version; undefined while it may be behind, after a start or an interruption. */
  #readTo: bigint | undefined;
  #reading: Promise<void> | undefined;

  /** `governed`: patterns of the namespaces whose workloads need votes now. */
  constructor(context: DetectorContext, history: MutatorHistory, governed: () => readonly string[]) {
    this.#context = context;
    this.#history = history;
    this.#governed = governed;
  }

  get isCurrent(): boolean {
    return this.#readTo !== undefined;
  }

  /** Watches the versions that the API server serves now, and stores how far they were read. */
  follow(): void {
    for (const resource of MUTATOR_RESOURCES) {
      const served = this.#context.watches().kindOf(MUTATOR_GROUP, resource);
      const [path, watch] = [served && pathOf(served, '', ''), this.#watches.get(resource)];
      if (watch?.reflector.isSynced === true) this.#keep(positionKey(resource), watch.reflector.version);
      if (path === watch?.path) continue;
      watch?.reflector.stop();
      this.#watches.delete(resource);
      if (path !== undefined) this.#start(resource, path);
    }
    if (this.isCurrent) this.#keep(GOVERNED, JSON.stringify(this.#governed()));
    // The next call tries again, and the objects that wait for this make the observer late.
    else this.hasRead(0n).catch(() => undefined);
  }

  stop(): void {
    for (const { reflector } of this.#watches.values()) reflector.stop();
  }

  /** Whether the history has all mutators up to this version of the cluster. Throws CLUSTER_REQUEST. */
  async hasRead(version: bigint): Promise<boolean> {
    if ((this.#readTo ?? -1n) < version)
      await (this.#reading ??= this.#compareWithLists().finally(() => (this.#reading = undefined)));
    return (this.#readTo ?? -1n) >= version;
  }

  /** A quiet watch does not tell how far it is, but a consistent list does. */
  async #compareWithLists(): Promise<void> {
    const watches = [...this.#watches.values()];
    if (watches.some(({ reflector }) => !reflector.isSynced)) return;
    let oldest: bigint | undefined;
    for (const { path, reflector } of watches) {
      const list = await this.#context.http.get(path);
      const read = revisionOf(reflector.version) ?? -1n;
      if (listAt(list, 'items').some((item) => versionOf(item) > read)) return;
      oldest ??= versionOf(list);
    }
    this.#readTo = oldest;
  }

  #start(resource: string, path: string): void {
    const { http, local } = this.#context;
    const reflector: Reflector = new Reflector(path, {
      http,
      from: local.text(positionKey(resource)),
      onList: (items, version) => {
        const listed = new Set(items.map(uidOf));
        for (const { uid, resource: of } of this.#history.present)
          if (of === resource && !listed.has(uid)) this.#history.ended(uid, version, Date.now());
        for (const item of items) this.#saw(resource, item);
      },
      onEvent: (type, object) => {
        if (type === 'DELETED') this.#history.ended(uidOf(object), reflector.version, Date.now());
        else this.#saw(resource, object);
        this.#keep(positionKey(resource), reflector.version);
      },
      onState: () => (this.#readTo = undefined),
    });
    this.#readTo = undefined;
    this.#watches.set(resource, { path, reflector });
    reflector.start();
  }

  /** What this observer sees late may be older than a policy that began during its absence, unless the others have found it. */
  #saw(resource: string, object: JsonObject): void {
    const { local, findings } = this.#context;
    const isFound = findings
      .open()
      .some(({ objects }) => objects.some(({ uid, by }) => uid === uidOf(object) && by.length >= findings.needed()));
    const governed = this.isCurrent || isFound ? this.#governed() : (local.json<readonly string[]>(GOVERNED) ?? []);
    this.#history.saw(resource, object, governed, Date.now());
  }

  #keep(name: string, text: string): void {
    if (this.#context.local.text(name) !== text) this.#context.local.save(name, text);
  }
}

const positionKey = (resource: string): string => `mutators/position/${resource}`;
const versionOf = (object: Json | undefined): bigint => revisionOf(textAt(object, 'metadata', 'resourceVersion')) ?? 0n;
