import { textAt } from '../../change/index.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ExpectedHooks, SeenHook } from '../../modules/findings/types.ts';
import type { JsonObject } from '../../types/json.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';

interface Deps {
  readonly http: KubeHttp;
  readonly org: OrgId;
  /** Entries for webhooks that the chain does not expect yet; none while the configuration is not known. */
  readonly unknown: () => readonly SeenHook[];
  readonly expectedGate: () => ExpectedHooks | undefined;
  readonly publish: (hooks: readonly SeenHook[], throughVersion: string) => Promise<void>;
}

/**
 * Reports, once, the webhooks that this observer sees and the chain does not expect yet. They are expected once enough
 * observers have reported the same.
 */
export class NewHookReporter {
  readonly #deps: Deps;
  #reported = '';

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** One at a time. */
  async check(): Promise<void> {
    const { http, org, expectedGate, publish } = this.#deps;
    const unknown = this.#deps.unknown();
    const seen = JSON.stringify(unknown);
    if (unknown.length === 0 || seen === this.#reported) return;
    const version = await clusterVersion(http);
    if (version === undefined) return;
    await publish(unknown, version);
    const mine = expectedGate()?.seen.find((other) => other.org === org)?.hooks;
    const isAdopted = unknown.every(({ name, hash }) =>
      expectedGate()?.hooks.some((hook) => hook.name === name && hook.hash === hash),
    );
    if (isAdopted || JSON.stringify(mine) === seen) this.#reported = seen;
  }
}

/** The newest resourceVersion of the cluster; undefined if it is no number. */
export async function clusterVersion(http: Pick<KubeHttp, 'get'>): Promise<string | undefined> {
  const list = (await http.get('/api/v1/namespaces?limit=1')) as JsonObject | undefined;
  const version = textAt(list, 'metadata', 'resourceVersion');
  return /^[1-9]\d*$/.test(version) ? version : undefined;
}
