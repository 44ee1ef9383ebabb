/** Writes to the cluster as data, so that a command can try all of them before it makes the first. */
import { stringify } from 'yaml';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { asList } from '../../../../src/review/cluster/objects.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { poll } from '../terminal/poll.ts';
import type { Terminal } from '../terminal/terminal.ts';

export const FIELD_MANAGER = 'kubectl-chain';
/** A client-side apply would store the whole object in an annotation, which is too small. */
export const APPLY = ['apply', '--server-side', '--force-conflicts', `--field-manager=${FIELD_MANAGER}`];
const RETRY_MS = 1_000;
const ATTEMPTS_MAX = 15;

export interface Write {
  readonly args: readonly string[];
  readonly stdin?: string;
}

/** kubectl and the API server read YAML 1.1, in which a namespace `no` without quotes is a boolean. */
export const documents = (manifests: readonly object[]): string =>
  manifests.map((manifest) => stringify(manifest, { compat: 'yaml-1.1', aliasDuplicateObjects: false })).join('---\n');

export const applying = (...manifests: readonly object[]): Write => ({
  args: [...APPLY, '--filename=-'],
  stdin: documents(manifests),
});

export const deleting = (...args: readonly string[]): Write => ({
  args: ['delete', '--timeout=60s', '--ignore-not-found', ...args],
});

/** Returns the output of kubectl. Throws CLI_KUBECTL. */
export const write = async (kube: KubeApi, { args, stdin }: Write): Promise<string> =>
  utf8Decode(await kube.run(args, stdin));

export async function applyAll(kube: KubeApi, items: readonly object[]): Promise<void> {
  await kube.run([...APPLY, '--filename=-'], JSON.stringify(asList(items)));
}

/** The message of kubectl if the write fails. */
export function refusalOf(attempt: Promise<unknown>): Promise<string | undefined> {
  return attempt.then(
    () => undefined,
    (error: unknown) => {
      if (isChainError(error, 'CLI_KUBECTL')) return error.payload.reason;
      throw error;
    },
  );
}

/** Whether a write needs votes, or a brake stops it. This is a dry run, because the refusal of a real request would open a proposal. Throws CLI_KUBECTL. */
export async function isHeld(kube: KubeApi, { args, stdin }: Write): Promise<boolean> {
  const warnings = await kube.warnings([...args, '--dry-run=server'], stdin);
  return warnings.some((line) => /kubectl-chain: .* (needs \d+ approvals? \(|is stopped: )/.test(line));
}

/** What the chain would do with a write. Other obstacles appear when it is made. */
export async function gateVerdict(kube: KubeApi, what: Write): Promise<'free' | 'held' | 'hook-down'> {
  try {
    return (await isHeld(kube, what)) ? 'held' : 'free';
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return failedWith(error, 'gate-hook-down', 'WEBHOOK_NOT_CONFIRMED') ? 'hook-down' : 'free';
  }
}

/** The API server still enforces a deleted or replaced policy or webhook for a moment, and has its name in the refusal. */
export async function writeOnceLifted(terminal: Terminal, kube: KubeApi, name: string, what: Write): Promise<string> {
  return poll(terminal, RETRY_MS, async ({ attempt }) => {
    try {
      return await write(kube, what);
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error as Error).message.includes(name)) throw error;
      return undefined;
    }
  });
}
