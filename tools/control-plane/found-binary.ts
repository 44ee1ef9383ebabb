import { execFile } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import type { BinaryName } from './binaries.ts';

/** Binaries from other sources. */

const run = promisify(execFile);
/** They answer within a second; a busy machine may take longer. */
const ANSWER_TIMEOUT_MS = 60_000;
const QUESTIONS: { readonly [Name in BinaryName]?: readonly string[] } = {
  kubectl: ['version', '--client'],
  cometbft: ['version'],
  helm: ['version'],
  helm4: ['version'],
  krew: ['version'],
};
/** Each is checked once, unless the check failed. */
const runnable = new Map<string, Promise<unknown>>();

/** @throws Error with a solution unless the binary can print its version here. */
export async function requireRunnable(name: BinaryName, file: string): Promise<void> {
  const answer = runnable.get(file) ?? run(file, QUESTIONS[name] ?? ['--version'], { timeout: ANSWER_TIMEOUT_MS });
  runnable.set(file, answer);
  try {
    await answer;
  } catch (error) {
    runnable.delete(file);
    const { stderr = '', message } = error as Error & { readonly stderr?: string };
    const reason = stderr.trim().split('\n').at(-1) || message;
    throw new Error(
      `${file}, which KUBEBUILDER_ASSETS names, cannot run: ${reason}\nReplace it with one for this machine, or remove it: then it is built automatically`,
      { cause: error },
    );
  }
}

/** The kubectl on the PATH, if its minor version is that of `version`. */
export async function findKubectl(version: string): Promise<string | undefined> {
  const file = findOnPath('kubectl');
  if (file === undefined) return undefined;
  try {
    const { stdout } = await run(file, ['version', '--client', '-o', 'json'], { timeout: ANSWER_TIMEOUT_MS });
    const { clientVersion } = JSON.parse(stdout) as { readonly clientVersion?: { readonly gitVersion?: string } };
    const minorOf = (text = ''): string | undefined => /^v?(\d+\.\d+)\./.exec(text)?.[1];
    return minorOf(clientVersion?.gitVersion) === minorOf(version) ? file : undefined;
  } catch {
    // If it cannot run, another one is built.
    return undefined;
  }
}

export function findOnPath(name: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  return folders.map((folder) => join(folder, name)).find(isExecutable);
}

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
