import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Verification } from '../../../cmd/kubectl-chain/audit/evidence/verification.ts';
import { call } from '../harness/objects.ts';
import { plugin } from './client.ts';
import { BUILT_IN_KINDS, typeOf } from './kinds/catalogue.ts';
import { EXEMPT_USER, WAIT_MS, type Run, type Subject } from './run.ts';

/** The record of a controller's write reaches the log after the write, and a rollout replaces its Pods one by one. */
const SETTLING_MS = WAIT_MS / 2;
const POLL_MS = 5_000;

/** `kubectl chain verify` must not accuse an object that only honest acts have written. */
export async function checkVerify(run: Run, { kind, name, namespace }: Subject): Promise<void> {
  const { journal } = run;
  const scope = kind.namespaced ? [`--namespace=${namespace}`] : [];
  const args = ['verify', `${typeOf(kind)}/${name}`, ...scope, '--output=json'];
  for (let deadline: number | undefined; ; await sleep(POLL_MS)) {
    const { stdout, stderr } = await plugin(run, args);
    if (stdout === '') return journal.fail(`verify fails: ${kind.resource}`, name, stderr);
    const { outcome, reason } = JSON.parse(stdout) as Verification;
    journal.note(name, `verify: ${outcome}`, reason);
    if (outcome !== 'DRIFT' && outcome !== 'TAMPERED') {
      if (deadline !== undefined) journal.count('verifiedLate');
      return journal.count(`verified ${outcome}`);
    }
    deadline ??= performance.now() + SETTLING_MS;
    if (performance.now() > deadline) return journal.fail(`${outcome}: ${kind.resource}`, name, reason);
  }
}

/** The store judges by the last ten seconds of an owner (docs/reference/policy.md#templates). A starved controller can be further behind. */
const STALE_MS = { min: 10_000, max: 60_000 };
/** A controller retries with a fresh cache, so only a wrong refusal is repeated. */
const STALE_REFUSALS_MAX = 2;

/** The store must refuse `uninstall`. */
const GATE_KEY = '/registry/validatingwebhookconfigurations/kubectl-chain';

interface Refusal {
  readonly time: number;
  readonly reason: string;
}

/** Controllers show a refusal to nobody, but the API server's node logs it. Returns those that a stale cache explains. */
export function checkStoreRefusals({ playground, journal, expectedRefusals, writtenAtMs }: Run): readonly Refusal[] {
  const expected = new Set(expectedRefusals);
  const stale: (Refusal & { readonly owner: string })[] = [];
  const lines = readFileSync(playground.state.nodes[0]?.logFile ?? '', 'utf8')
    .split('\n')
    .slice(0, -1);
  for (const line of lines.filter((one) => one.includes('a write to the store was denied'))) {
    const { time, reason } = JSON.parse(line) as Refusal;
    const [, key = '', folder = '', name = ''] = /(\/registry\/([^/]+)\S*\/(\S+)):/.exec(reason) ?? [];
    if (key === GATE_KEY || expected.delete(key)) continue;
    const [owner = '', writes = []] = writtenAtMs.entries().find(([subject]) => name.includes(subject)) ?? [];
    const hasChanged = writes.some((atMs) => time - atMs > STALE_MS.min && time - atMs < STALE_MS.max);
    const earlier = stale.filter((one) => one.owner === owner && time - one.time < STALE_MS.max);
    if (hasChanged && earlier.length < STALE_REFUSALS_MAX) stale.push({ time, reason, owner });
    else journal.fail(`the store refuses: ${folder}`, name, line);
  }
  return stale;
}

interface Discovery {
  readonly metadata: { readonly name?: string };
  readonly versions: readonly {
    readonly version: string;
    readonly resources?: readonly { readonly resource: string; readonly verbs: readonly string[] }[];
  }[];
}

/** Every built-in resource that the API server stores was written under a policy, and the catalogue has all its versions. */
export async function checkCoverage({ playground, journal, written }: Run): Promise<void> {
  const headers = { accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList' };
  const lists = await Promise.all(['/api', '/apis'].map((path) => call(playground, EXEMPT_USER, path, { headers })));
  for (const { metadata, versions } of lists.flatMap(({ object }) => object['items'] as Discovery[])) {
    const { name: group = '' } = metadata;
    if (group.includes('.') && !group.endsWith('.k8s.io')) continue;
    for (const { version, resources = [] } of versions)
      for (const { resource } of resources.filter(({ verbs }) => verbs.includes('watch'))) {
        const type = typeOf({ group, resource });
        const isKnown = BUILT_IN_KINDS.some((kind) => typeOf(kind) === type && kind.versions.includes(version));
        if (isKnown && written.has(type)) journal.count('builtInResources');
        else journal.fail(`not covered: ${type}`, version, isKnown ? 'no write succeeded' : 'add it to kinds/');
      }
  }
}
