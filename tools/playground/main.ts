/** `npm run playground -- COMMAND --dir D`: starts a real API server with a chain, which keeps running. */
import { parseArgs } from 'node:util';
import { REPLICA_COUNTS } from '../../src/governance/replicas.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../src/ledger/index.ts';
import { FAIL_CLOSED_MODES } from '../../src/types/chain.ts';
import { findOnPath } from '../control-plane/found-binary.ts';
import { attachPlayground, startPlayground, stopPlayground } from './playground.ts';
import { mustRun } from './run-command.ts';
import { PROFILES, type Profile } from './organisations.ts';
import { CONTROL_PLANES, ENGINES, isRunning, STORES, type ControlPlane } from './state.ts';

const USAGE = `usage: npm run playground -- COMMAND --dir D
  up      --company [--control-plane api|full]   start what \`kubectl chain init\` installs: three members, one node, shop governed
          [--replicas 1|4|7]   run the node as replicas, behind one address for the webhook and one for the API
          [--page]   also start the page on which members vote with a passkey
  up      [--orgs 4] [--control-plane api|full] [--profile witnessed|single]   start several organisations, with a node each
          [--store etcd|chain] [--import FILE]   chain: no etcd, the API server uses node 0; FILE: from \`chain-node store import\`
          [--engine embedded|cometbft]   cometbft: the members vote for the move, and each node runs one
          [--fail-closed all|governed]   governed: without the chain, only what a policy can reach is refused
          [--secret-paths]   the nodes know the API server by secret paths, as after \`init\`, and not by its certificate
  up      [--download]   download an older Kubernetes with a conda client instead of compiling it; the default without Go
  down                      stop everything and keep the data; \`up\` continues with it
  status                    print one JSON object; exit 1 if anything is down
  kill    --node K          kill -9
  stop    --node K          SIGTERM, and wait until it has stopped
  start   --node K          start it again, and wait until it is ready
  pause | resume --node K   SIGSTOP, SIGCONT
D is the folder of the playground, K the index of a node in D/env.json.`;

class UsageError extends Error {}

const OPTIONS = {
  dir: { type: 'string' },
  node: { type: 'string' },
  company: { type: 'boolean' },
  replicas: { type: 'string' },
  page: { type: 'boolean' },
  orgs: { type: 'string' },
  profile: { type: 'string' },
  'control-plane': { type: 'string' },
  store: { type: 'string' },
  engine: { type: 'string' },
  'fail-closed': { type: 'string' },
  import: { type: 'string' },
  // Every new chain has receipts, but scripts still pass this flag.
  receipts: { type: 'boolean' },
  'secret-paths': { type: 'boolean' },
  download: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

const COMMITTEE_FLAGS = ['orgs', 'profile', 'store', 'import', 'engine', 'fail-closed', 'secret-paths'] as const;

type Values = { [K in keyof typeof OPTIONS]?: string | boolean };

function oneOf<T extends string>(name: string, value: unknown, allowed: readonly T[]): T | undefined {
  if (value === undefined) return undefined;
  const found = allowed.find((word) => word === value);
  if (found === undefined) throw new UsageError(`--${name} must be one of ${allowed.join(', ')}`);
  return found;
}

function wholeNumber(name: string, value: unknown, max: number): number {
  if (typeof value !== 'string' || !/^\d{1,3}$/.test(value) || Number(value) > max) {
    throw new UsageError(`--${name} must be a whole number up to ${max}`);
  }
  return Number(value);
}

async function up(dir: string, values: Values): Promise<void> {
  const conflict = COMMITTEE_FLAGS.find((flag) => values[flag] !== undefined);
  if (values.company === true && conflict !== undefined)
    throw new UsageError(
      `--company cannot be combined with --${conflict}: it takes the defaults of \`kubectl chain init\``,
    );
  const replicas = oneOf('replicas', values.replicas, REPLICA_COUNTS.map(String));
  if (replicas !== undefined && values.company !== true) throw new UsageError('--replicas needs --company');
  if (values.page === true && values.company !== true) throw new UsageError('--page needs --company');
  const profile = oneOf<Profile>('profile', values.profile, PROFILES);
  const controlPlane = oneOf<ControlPlane>('control-plane', values['control-plane'], CONTROL_PLANES);
  const store = oneOf('store', values.store, STORES);
  if (values.import !== undefined && store !== 'chain') throw new UsageError('--import needs --store chain');
  const engine = oneOf('engine', values.engine, ENGINES);
  const failClosed = oneOf('fail-closed', values['fail-closed'], FAIL_CLOSED_MODES);
  if (failClosed === 'governed' && store === 'chain') throw new UsageError('--fail-closed governed needs --store etcd');
  if (Number(values.orgs) > EMBEDDED_VALIDATORS_MAX)
    throw new UsageError(
      `--orgs: a chain is founded with at most ${EMBEDDED_VALIDATORS_MAX}, and the playground lets no more join; npm run soak -- committee does`,
    );
  const startedMs = performance.now();
  const onProgress = (line: string) => {
    process.stderr.write(`${((performance.now() - startedMs) / 1000).toFixed(1).padStart(6)} s  ${line}\n`);
  };
  const interrupted = new AbortController();
  const starting = startPlayground({
    dir,
    detached: true,
    onProgress,
    run: mustRun,
    // The download is an older Kubernetes, and scripts rely on the playground's version.
    cluster: { mayDownload: values.download === true || findOnPath('go') === undefined },
    signal: interrupted.signal,
    ...(values.company === true ? { company: {} } : {}),
    page: values.page === true,
    ...(replicas === undefined ? {} : { replicas: Number(replicas) }),
    ...(values.orgs === undefined ? {} : { orgs: wholeNumber('orgs', values.orgs, EMBEDDED_VALIDATORS_MAX) }),
    ...(values['secret-paths'] === true ? { secretPaths: true } : {}),
    ...(store === undefined ? {} : { store }),
    ...(failClosed === undefined ? {} : { failClosed }),
    ...(engine === undefined ? {} : { engine }),
    ...(typeof values.import === 'string' ? { importFile: values.import } : {}),
    ...(profile === undefined ? {} : { profile }),
    ...(controlPlane === undefined ? {} : { controlPlane }),
  });
  const abandon = async (signal: string, code: number): Promise<void> => {
    onProgress(`${signal}: stopping everything`);
    interrupted.abort(new Error(signal));
    // Once to end the current wait, and once more for anything that was started meanwhile.
    await stopPlayground(dir);
    await starting.catch(() => undefined);
    await stopPlayground(dir);
    process.exit(code);
  };
  const signals = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;
  for (const [signal, code] of Object.entries(signals)) process.once(signal, () => void abandon(signal, code));
  const playground = await starting.catch((error: unknown) => {
    // Then the exit code is that of the signal.
    if (interrupted.signal.aborted) return new Promise<never>(() => {});
    throw error;
  });
  onProgress('ready');
  const { layout, cluster, state } = playground;
  const aboutPage = [
    `The voting page is at ${state.page?.url}. To allow passkeys in shop, and to add Bob's:`,
    '  kubectl chain propose govern shop --passkeys 1 --context alice --key alice   # then approve it as alice and bob',
    '  kubectl chain keys passkey --context bob --key bob                           # open its link on this machine',
    '',
  ];
  // The manual passes standard output to `eval`, where nobody sees it.
  if (state.page !== undefined) process.stderr.write(aboutPage.join('\n'));
  process.stdout.write(
    [
      `export PATH=${layout.binDir}:$PATH`,
      `export KUBECONFIG=${cluster.kubeconfig}`,
      `export KUBECTL_CHAIN_HOME=${layout.chainHome}`,
      `export KUBECTL_CHAIN_PASSPHRASE_FILE=${layout.passphraseFile}`,
      `# everything else is in ${layout.envFile}`,
      '',
    ].join('\n'),
  );
}

async function status(dir: string): Promise<void> {
  const { state, cluster } = await attachPlayground(dir);
  const nodes = state.nodes.map((node) => ({
    org: node.org,
    replica: node.replica,
    pid: node.process?.pid ?? -1,
    running: isRunning(node),
  }));
  const hooks = state.hooks.map((hook) => ({
    name: hook.name,
    pid: hook.process?.pid ?? -1,
    running: isRunning(hook),
  }));
  const controlPlane = cluster.processes.map(({ name, pid, running }) => ({ name, pid, running }));
  const page = state.page && { pid: state.page.process?.pid ?? -1, running: isRunning(state.page) };
  const running = [...nodes, ...hooks, ...controlPlane, ...(page ? [page] : [])].every((program) => program.running);
  process.stdout.write(`${JSON.stringify({ ready: state.ready, running, nodes, hooks, page, controlPlane })}\n`);
  if (!running) process.exitCode = 1;
}

async function run(command: string, dir: string, values: Values): Promise<void> {
  if (command === 'up') return up(dir, values);
  if (command === 'down') return stopPlayground(dir);
  if (command === 'status') return status(dir);
  const isNodeCommand = ['kill', 'stop', 'start', 'pause', 'resume'].includes(command);
  if (!isNodeCommand) throw new UsageError(`unknown command "${command}"`);
  const playground = await attachPlayground(dir);
  const index = wholeNumber('node', values.node, playground.state.nodes.length - 1);
  if (command === 'kill') await playground.kill(index);
  if (command === 'stop') await playground.stopNode(index);
  if (command === 'start') await playground.startNode(index);
  if (command === 'pause') playground.pause(index);
  if (command === 'resume') playground.resume(index);
}

try {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const [command] = positionals;
  if (values.help === true) process.stdout.write(`${USAGE}\n`);
  else {
    if (command === undefined || positionals.length > 1) throw new UsageError('specify one command');
    if (values.dir === undefined) throw new UsageError('missing flag: --dir');
    await run(command, values.dir, values);
  }
} catch (error) {
  const isUsage = error instanceof UsageError || (error instanceof TypeError && 'code' in error);
  process.stderr.write(
    `error: ${error instanceof Error ? error.message : String(error)}\n${isUsage ? `${USAGE}\n` : ''}`,
  );
  process.exitCode = isUsage ? 2 : 1;
}
