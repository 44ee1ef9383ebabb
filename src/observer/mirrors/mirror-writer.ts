import type { CustomObjectsApi } from '@kubernetes/client-node';
import { at, jsonEqual, textAt } from '../../change/index.ts';
import {
  MIRROR_GROUP,
  MIRROR_PATH,
  MIRROR_RESOURCES,
  MIRROR_VERSION,
  type MirrorResource,
} from '../../change/mirror-resources.ts';
import { Informer } from '../../kube/informer.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { ClusterId, OrgId } from '../../types/brand.ts';
import type { JsonObject } from '../../types/json.ts';
import type { Turns } from '../turns.ts';
import { mirrorsOf, type Mirror, type MirrorReader } from './mirror-objects.ts';

const PASS_EVERY_MS = 1_000;
const WRITES_PER_PASS_MAX = 20;
/** How long an observer leaves a difference to each one before it in the cluster's record. */
const TURN_MS = 5_000;
/** Pause before the same write is repeated, and between two looks for the definitions. */
const RETRY_MS = 5_000;
const WRITE_TIMEOUT_MS = 10_000;

interface Deps {
  readonly cluster: ClusterId;
  readonly org: OrgId;
  readonly turns: Pick<Turns, 'waitMs'>;
  readonly reader: MirrorReader & Pick<LedgerReader, 'cluster'> & Pick<Application, 'info'>;
  readonly http: Pick<KubeHttp, 'get' | 'watch' | 'sendRaw'>;
  /** False if other nodes may have a newer state, which this one would overwrite. */
  readonly isCurrent: () => boolean;
  readonly warn: (message: string, details: object) => void;
}

interface Difference {
  readonly resource: MirrorResource;
  readonly name: string;
  readonly wanted: Mirror | undefined;
  readonly found: JsonObject | undefined;
}

/**
 * Keeps the mirrors equal to the state, if their definitions are installed. Observers need no election: each waits for those before it, so the first
 * one that works does all writes.
 */
export class MirrorWriter {
  readonly #deps: Deps;
  readonly #informers = new Map<MirrorResource, Informer>();
  /** When this observer may make each write, by its content. */
  #dueMs = new Map<string, number>();
  #wanted: { readonly height: number; readonly mirrors: ReturnType<typeof mirrorsOf> } | undefined;
  #api: CustomObjectsApi | undefined;
  #timer: NodeJS.Timeout | undefined;
  #lookedMs = -Infinity;
  #problem = '';
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  start(): void {
    if (this.#isStopped) return;
    this.#timer = setTimeout(() => {
      void this.#pass()
        .catch((error: unknown) => this.#report(error))
        .then(() => this.start());
    }, PASS_EVERY_MS);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#follow([]);
  }

  async #pass(): Promise<void> {
    const { reader, cluster, org, turns, isCurrent } = this.#deps;
    const turn = reader.cluster(cluster)?.observers.indexOf(org) ?? -1;
    const waitMs = turn * TURN_MS + turns.waitMs;
    if (turn < 0 || waitMs === Infinity) return this.#follow([]);
    if (!MIRROR_RESOURCES.every((resource) => this.#informers.get(resource)?.isSynced)) await this.#discover();
    const differences = new Map(isCurrent() ? this.#differences().map((each) => [keyOf(each), each]) : []);
    const nowMs = performance.now();
    this.#dueMs = new Map([...differences.keys()].map((key) => [key, this.#dueMs.get(key) ?? nowMs + waitMs]));
    const due = [...differences].filter(([key]) => (this.#dueMs.get(key) ?? 0) <= nowMs);
    for (const [key, difference] of due.slice(0, WRITES_PER_PASS_MAX)) {
      if (this.#isStopped) return;
      this.#dueMs.set(key, nowMs + RETRY_MS + waitMs);
      await this.#write(difference).catch(ignoreConflict);
    }
  }

  /** Everybody may read the list of served resources. */
  async #discover(): Promise<void> {
    if (performance.now() - this.#lookedMs < RETRY_MS) return;
    this.#lookedMs = performance.now();
    // The observer's own checks report an API server that does not answer.
    const served = await this.#deps.http.get(MIRROR_PATH).catch(() => null);
    if (served === null || this.#isStopped) return;
    const names = ((at(served, 'resources') ?? []) as JsonObject[]).map((resource) => textAt(resource, 'name'));
    this.#follow(MIRROR_RESOURCES.filter((resource) => names.includes(resource)));
  }

  #follow(resources: readonly MirrorResource[]): void {
    for (const [resource, informer] of this.#informers) {
      if (resources.includes(resource)) continue;
      informer.stop();
      this.#informers.delete(resource);
    }
    for (const resource of resources.filter((each) => !this.#informers.has(each))) {
      const informer = new Informer(`${MIRROR_PATH}/${resource}`, { ...this.#deps, onChange: () => undefined });
      this.#informers.set(resource, informer);
      informer.start();
    }
  }

  /** Deletions come first, so that the number of objects stays bounded. */
  #differences(): readonly Difference[] {
    const synced = [...this.#informers].filter(([, informer]) => informer.isSynced);
    if (synced.length === 0) return [];
    const { reader, cluster } = this.#deps;
    const { height } = reader.info();
    if (this.#wanted?.height !== height) this.#wanted = { height, mirrors: mirrorsOf(reader, cluster) };
    const { mirrors } = this.#wanted;
    return synced.flatMap(([resource, { objects }]) => {
      const found = new Map(objects.map((object) => [textAt(object, 'metadata', 'name'), object]));
      const wanted = new Map(mirrors[resource].map((mirror) => [mirror.metadata.name, mirror]));
      return [...[...found.keys()].filter((name) => !wanted.has(name)), ...wanted.keys()]
        .map((name) => ({ resource, name, wanted: wanted.get(name), found: found.get(name) }))
        .filter((difference) => !isSettled(difference));
    });
  }

  async #write({ resource: plural, name, wanted, found }: Difference): Promise<void> {
    const { customObjects } = await import('../../kube/client-node.ts');
    this.#api ??= customObjects((request) => this.#deps.http.sendRaw(request, WRITE_TIMEOUT_MS));
    const where = { group: MIRROR_GROUP, version: MIRROR_VERSION, plural };
    const fieldManager = 'kubectl-chain';
    if (wanted === undefined) await this.#api.deleteClusterCustomObject({ ...where, name });
    else if (found === undefined) await this.#api.createClusterCustomObject({ ...where, fieldManager, body: wanted });
    else {
      const metadata = { ...wanted.metadata, resourceVersion: textAt(found, 'metadata', 'resourceVersion') };
      await this.#api.replaceClusterCustomObject({ ...where, name, fieldManager, body: { ...wanted, metadata } });
    }
    this.#problem = '';
  }

  /** Once for each reason. Mirrors protect nothing, so the node's health does not depend on them. */
  #report(error: unknown): void {
    const { code, message } = error as Error & { readonly code?: number | string };
    const problem = String(code ?? message);
    if (problem !== this.#problem) this.#deps.warn('a mirror could not be written', { reason: message });
    this.#problem = problem;
  }
}

const keyOf = ({ resource, name, wanted }: Difference): string => JSON.stringify([resource, name, wanted?.status]);

/** Labels and annotations that others have added may stay: a mutating webhook would add them again at each write. */
function isSettled({ wanted, found }: Difference): boolean {
  if (found === undefined) return false;
  if (wanted === undefined) return textAt(found, 'metadata', 'deletionTimestamp') !== '';
  const hasAll = (part: 'labels' | 'annotations'): boolean =>
    Object.entries(wanted.metadata[part]).every(([key, text]) => textAt(found, 'metadata', part, key) === text);
  return jsonEqual(found['status'], wanted.status) && hasAll('labels') && hasAll('annotations');
}

/** Another observer was faster. */
function ignoreConflict(error: { readonly code?: unknown }): void {
  if (error.code !== 404 && error.code !== 409) throw error;
}
