import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Verification } from '../../../cmd/kubectl-chain/evidence/verification.ts';
import { call } from '../harness/objects.ts';
import { BUILT_IN_KINDS, typeOf } from './kinds/catalogue.ts';
import { AUTHOR, EXEMPT_USER, WAIT_MS, type Run, type Subject } from './run.ts';

/** The record of a controller's write reaches the log after the write, and a rollout replaces its Pods one by one. */
const SETTLING_MS = 8_000;

/** `kubectl chain verify` must not accuse an object that only honest acts have written. */
export async function checkVerify({ playground, journal }: Run, { kind, name, namespace }: Subject): Promise<void> {
  const scope = kind.namespaced ? [`--namespace=${namespace}`] : [];
  const args = ['verify', `${typeOf(kind)}/${name}`, ...scope, `--context=${AUTHOR}`, '--output=json'];
  for (let deadline: number | undefined; ; await sleep(SETTLING_MS / 4)) {
    const { stdout, stderr } = await playground.chain(AUTHOR, args, { timeoutMs: WAIT_MS });
    if (stdout === '') return journal.fail(`verify fails: ${kind.resource}`, name, stderr);
    const { outcome, reason } = JSON.parse(stdout) as Verification;
    if (outcome !== 'DRIFT' && outcome !== 'TAMPERED') {
      journal.note(name, `verify: ${outcome}`, reason);
      if (deadline !== undefined) journal.count('verifiedLate');
      return journal.count(`verified ${outcome}`);
    }
    deadline ??= performance.now() + SETTLING_MS;
    if (performance.now() > deadline) return journal.fail(`${outcome}: ${kind.resource}`, name, reason);
  }
}

/** Controllers show a refusal to nobody, but the API server's node logs it. */
export function checkStoreRefusals({ playground, journal }: Run): void {
  const lines = readFileSync(playground.state.nodes[0]?.logFile ?? '', 'utf8').split('\n');
  for (const line of lines.filter((one) => one.includes('a write to the store was denied'))) {
    const [, folder = '', name = ''] = /\/registry\/([^/]+)\S*\/(\S+):/.exec(line) ?? [];
    // That of `uninstall`.
    if (folder === 'validatingwebhookconfigurations' && name === 'kubectl-chain') continue;
    journal.fail(`the store refuses: ${folder}`, name, line);
  }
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
