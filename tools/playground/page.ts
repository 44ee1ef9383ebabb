/** The voting page of a company, set up with the commands and the file that the manual gives for a host. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { decide } from './engine.ts';
import { writeEnv } from './env.ts';
import type { Playground } from './handle.ts';
import { startProgram, waitForProgram } from './node-process.ts';
import { COMPANY } from './organisations.ts';
import { PortReservation } from './ports.ts';
import { succeeded } from './run-command.ts';
import { isRunning, updateState, type PageState } from './state.ts';

const READY_TIMEOUT_MS = 60_000;
const PROBE_TIMEOUT_MS = 2_000;

/** Starts the page unless it runs. The first time, the members vote for it. No policy allows passkeys yet. Returns its URL. */
export async function startPage(playground: Playground): Promise<string> {
  const { layout, cluster, state: before } = playground;
  if (before.isCompany !== true) throw new Error('only the playground of one company has a voting page');
  const ports = new PortReservation();
  const page = before.page ?? (await register(playground, ports).finally(() => ports.releaseAll()));
  const state = await updateState(layout, async (current) =>
    isRunning(current.page)
      ? current
      : { ...current, page: { ...page, process: await startProgram(page, current.detached) } },
  );
  assert(state.page);
  const isReady = async (): Promise<boolean> => {
    const answer = await fetch(`${page.url}/healthz`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
    const health = (await answer.json()) as { readonly state: string };
    // A test may have frozen or removed the page since the vote.
    if (health.state === 'ready' || (before.page !== undefined && health.state !== 'no-node')) return true;
    throw new Error(`its state is ${health.state}`);
  };
  await waitForProgram('the voting page', state.page, isReady, READY_TIMEOUT_MS);
  writeEnv(layout, cluster, state);
  return page.url;
}

async function register(playground: Playground, ports: PortReservation): Promise<PageState> {
  const { layout } = playground;
  const { dir, key, descriptor, config, log } = layout.page;
  const [port] = await ports.take(1);
  // Browsers allow passkeys without TLS on localhost.
  const url = `http://localhost:${port}`;
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { mode: 0o700 });
  const generate = ['keys', 'generate', 'page', `--org=${COMPANY.name}`, '--role=page', `--out=${key}`];
  succeeded(generate, await playground.chain(null, generate));
  const settings = {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'PageConfig',
    listen: `127.0.0.1:${port}`,
    genesisFile: `../${playground.state.chainName}.invitation.json`,
    member: { org: COMPANY.name, key, passphraseFile: layout.passphraseFile },
  };
  writeFileSync(config, stringify(settings));
  await decide(playground, 'page', url, `--filename=${descriptor}`);
  return { url, args: [layout.chainNode, 'page', '--config', config], logFile: log };
}
