import { expect } from 'vitest';
import { deriveClusterKeys, type AttestContext } from '../../../../src/change/index.ts';
import type { KubeHttp } from '../../../../src/kube/kube-http.ts';
import { MemoryBudget } from '../../../../src/observer/watch/memory-budget.ts';
import { DetectorHealth } from '../../../../src/observer/health.ts';
import { PersistenceTracker, type PendingDecision } from '../../../../src/observer/persistence/persistence-tracker.ts';
import { Turns } from '../../../../src/observer/turns.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { ObservedResult } from '../../../../src/modules/admission/types.ts';

const { sha256, hmacSha256 } = nativeBackend;
export const context: AttestContext = {
  cluster: 'prod' as ClusterId,
  keys: deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256),
  sha256,
  hmacSha256,
  appVersion: APP_VERSION_NEWEST,
};

/** An API server with one resource; the test controls its lists, objects and events. */
export class FakeApi {
  items: JsonObject[] = [];
  revision = '10';
  announce: (event: Json) => void = () => undefined;
  end: (error: Error | null) => void = () => undefined;
  readonly #resource: string;
  readonly #kind: string;

  constructor(resource: string, kind: string) {
    this.#resource = resource;
    this.#kind = kind;
  }

  async get(path: string): Promise<Json | undefined> {
    if (path === '/apis') return { groups: [] };
    if (path === '/api/v1')
      return {
        resources: [{ name: this.#resource, kind: this.#kind, namespaced: true, verbs: ['list', 'watch'] }],
      };
    if (/[?]limit=|fieldSelector=/.test(path))
      return { metadata: { resourceVersion: this.revision }, items: this.items };
    return undefined;
  }

  watch(_path: string, handlers: { onEvent: (event: Json) => void; onEnd: (error: Error | null) => void }): () => void {
    this.announce = handlers.onEvent;
    this.end = handlers.onEnd;
    return () => undefined;
  }
}

export function observe(
  api: FakeApi,
  pending: () => readonly PendingDecision[],
  isReplica = false,
): { said: ObservedResult[]; reports: () => number; stop: () => void; isComplete: () => boolean } {
  const batches: (readonly ObservedResult[])[] = [];
  const said: ObservedResult[] = [];
  const observer = new PersistenceTracker({
    http: api as unknown as KubeHttp,
    attestContext: () => context,
    memory: new MemoryBudget(2 ** 30),
    governing: () => () => ['*'],
    pending,
    turns: new Turns({ isShared: () => isReplica, place: () => 0, now: () => performance.now() }),
    publish: async (results) => {
      batches.push(results);
      said.push(...results);
    },
    health: new DetectorHealth(['approvals'], { now: () => performance.now(), warn: () => undefined }),
    now: () => Date.now(),
    warn: () => undefined,
  });
  const isComplete = (): boolean => observer.watches.coverage.isComplete;
  expect(isComplete()).toBe(false);
  observer.start();
  return { said, reports: () => batches.length, stop: () => observer.stop(), isComplete };
}
