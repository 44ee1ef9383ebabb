import { problemLine } from '../../../../src/client/problems/problem.ts';
import { plainText, type Text } from '../../../../src/text/sentence.ts';
import { answer, tell } from '../../core/terminal/tell.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { storeLastVerified } from '../../core/chain/last-verified.ts';
import { isUnavailable } from '../../core/chain/tolerant-reader.ts';
import { isSameAddress } from '../../core/chain/published-nodes.ts';
import { durationOption, openSession, type Session } from '../../core/chain/session.ts';
import { emergencyLines, plannedBrakeLines, ticketLines } from '../../emergency/emergencies.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isForPerson, isTable, printList, printOne, type Column, type View } from '../../core/output/print.ts';
import { releaseView } from '../../optional/releases/releases.ts';
import { checkHealth, type Health } from './chain-health.ts';
import type { StatusJson } from './status-json.ts';
import { unaskedRow } from './committee-health.ts';
import { unreachableGapLine } from './gaps.ts';
import { readGovernance, type Governance } from './governance.ts';
import { namespaceOfNodes, type KnownNodes } from './node-pods.ts';
import { needsSignature, remedyFitter, rightsIn, type Fit } from './remedies.ts';
import { leadingLines, liarLine, STANDING_REMEDIES, summary } from './summary.ts';
import { nodeView } from './node-json.ts';
import { nodeReplicaView } from './replica-health.ts';
import { replicaView } from './store-health.ts';
import { volumeView } from './volume-json.ts';
import { votingView } from './voting-times.ts';
import { knownGate, knownNodes, kubeOf, soleNodeDown, STORE_WAY_OUT, wayOut, whileNoQuorum } from './way-out.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { lastVerifiedFile } from '../../core/terminal/home.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface StatusOptions extends ListOptions {
  readonly waitFor?: string;
  readonly timeout?: string;
}

const POLL_EVERY_MS = 500;
const WATCH_EVERY_MS = 2_000;
const TIMEOUT_DEFAULT_MS = 60_000;

const SEE_ABOVE = 'See above for the cause, and what to do.';
/** In place of the usual remedy, which points to this command. */
const CHECK_ENDPOINTS =
  'If the nodes are running, check the endpoints of this chain (`kubectl chain trust list`) and the network.';

const view: View<StatusJson> = {
  kind: 'Status',
  name: ({ chain }) => `chain/${chain}`,
  columns: [
    { header: 'CHAIN', cell: ({ chain }) => chain },
    { header: 'HEALTH', cell: ({ health }) => health },
    { header: 'HEIGHT', cell: ({ height }) => String(height ?? 0) },
    {
      header: 'AGE',
      cell: ({ time }, nowMs) => (time === null ? '' : humanDuration(Math.max(0, nowMs - Date.parse(time)))),
    },
    { header: 'FRESH', cell: ({ fresh }) => String(fresh) },
    {
      header: 'UP',
      cell: ({ missing, validators, replicas }) => `${replicas?.signing ?? validators - missing.length}/${validators}`,
    },
    { header: 'QUORUM', cell: ({ quorum }) => String(quorum) },
    { header: 'OPEN', cell: ({ openProposals }) => String(openProposals) },
    { header: 'FINDINGS', cell: ({ findings }) => String(findings.length) },
    { header: 'RULES', cell: ({ appVersion }) => String(appVersion) },
  ],
};

const engineColumn: Column<StatusJson> = { header: 'ENGINE', cell: ({ engine }) => engine.name };

/** Returns the exit code: 3 if no quorum decides. */
export async function status(terminal: Terminal, options: StatusOptions): Promise<number> {
  if (options.waitFor !== undefined && options.waitFor !== 'healthy')
    throw usageError(`--wait-for=${options.waitFor}: must be healthy`);
  const timeoutMs = durationOption('--timeout', options.timeout, TIMEOUT_DEFAULT_MS);
  const deadline = terminal.nowMs() + timeoutMs;
  const mayWait = (): boolean => options.waitFor !== undefined && terminal.nowMs() < deadline;
  const isSummary = isForPerson(terminal, options);
  const check = async () => {
    // A new session each time: a node that lied or was unreachable before may have recovered.
    const session = await openSession(terminal, options);
    const checked = await checkHealth(session, terminal.nowMs())
      .then(async (health) => {
        const { found, isSettling } = health;
        if (mayWait() && (!found.healthy || isSettling)) return undefined;
        const file = lastVerifiedFile(session.home, session.chain.genesisHash);
        if (found.height !== null) await storeLastVerified(session.reader, file, terminal.nowMs());
        if (isSummary) return { health, governance: await readGovernance(session) };
        // A table does not fail for want of its remedies, and reads nothing more if it has none.
        const governance =
          isTable(options) && hasRemedies(health) ? await readGovernance(session).catch(orUndefined) : undefined;
        return { health, governance };
      })
      .catch(async (error: unknown) => {
        // With --wait-for, unreachable nodes are not an error until the timeout.
        if (isUnavailable(error) && mayWait()) return undefined;
        if (isChainError(error, 'CLIENT_UNREACHABLE')) {
          const [gate, nodes] = [await knownGate(session), await knownNodes(session)];
          if (isSummary && nodes?.validators.length === 1) {
            terminal.stderr(await soleNodeDown(session, gate, nodes));
            throw new ChainError(error.code, { ...error.payload, remedy: SEE_ABOVE }, { cause: error });
          }
          terminal.stderr(unreachableLine(session, nodes) + unreachableGapLine(gate));
          terminal.stderr(await wayOut(session, gate));
          throw new ChainError(error.code, { remedy: CHECK_ENDPOINTS, ...error.payload }, { cause: error });
        }
        throw error;
      })
      .finally(() => session.reader.close());
    return checked && { session, ...checked };
  };
  return poll(terminal, WATCH_EVERY_MS, async () => {
    const { session, health, governance } = await poll(terminal, POLL_EVERY_MS, check);
    const { found } = health;
    const lines = isTable(options) ? [...remedyLines(health), ...(isSummary ? STANDING_REMEDIES : [])] : [];
    const fit = await remedyFitter(lines, {
      kube: kubeOf(session),
      namespace: namespaceOfNodes((await knownNodes(session)) ?? { validators: [], clusters: [] }),
      governance,
      isDown: found.health === 'unavailable' && found.store === undefined,
    });
    await (isSummary && governance
      ? printSummary(terminal, summary(health, governance, fit, terminal.nowMs()), found)
      : printForPrograms(terminal, options, health, governance, fit));
    if (isTable(options) && found.health === 'unavailable') terminal.stderr(await outageAdvice(session, found));
    if (options.waitFor !== undefined && !found.healthy)
      throw new ChainError('CLI_WAIT_TIMEOUT', {
        what: 'chain',
        state: found.alarms[0] ?? found.reasons[0] ?? found.health,
        seconds: Math.round(timeoutMs / 1_000),
      });
    if (options.watch !== true) return found.health === 'unavailable' ? exitCode.noQuorum : exitCode.ok;
    return undefined;
  });
}

async function outageAdvice(session: Session, found: StatusJson): Promise<string> {
  if (found.store !== undefined) return STORE_WAY_OUT;
  const gate = await knownGate(session);
  return found.replicas === undefined ? wayOut(session, gate, found) : whileNoQuorum(gate, found);
}

const remedyLines = ({ found, problems }: Health): readonly Text[] => [
  ...problems.map(problemLine),
  ...ticketLines(found),
];

const hasRemedies = (health: Health): boolean =>
  [health.found.brakes, health.found.breakGlass, health.found.access].some(({ length }) => length > 0) ||
  rightsIn(remedyLines(health)).some(needsSignature);

/** If no node answers, only what this machine has stored says whose they are. */
function unreachableLine({ reader }: Session, nodes: KnownNodes | undefined): string {
  const validators = nodes?.validators ?? [];
  const asked = validators.filter(({ apiUrl }) => reader.endpoints.some((url) => isSameAddress(url, apiUrl)));
  return asked.length === 0 ? '' : `warning: missing: ${asked.map(({ org }) => org).join(', ')} (no node answers)\n`;
}

async function printSection<T extends object>(
  terminal: Terminal,
  options: StatusOptions,
  of: View<T>,
  rows: readonly T[],
): Promise<void> {
  if (rows.length === 0) return;
  terminal.stdout('\n');
  await printList(terminal, options, of, rows);
}

async function printSummary(terminal: Terminal, lines: readonly string[], found: StatusJson): Promise<void> {
  answer(terminal, ...lines);
  if (found.store !== undefined) await printSection(terminal, {}, replicaView(found.store), found.store.replicas);
  await printSection(terminal, {}, releaseView, found.releases);
}

async function printForPrograms(
  terminal: Terminal,
  options: StatusOptions,
  health: Health,
  governance: Governance | undefined,
  fit: Fit,
): Promise<void> {
  const { found, problems } = health;
  // A program may read these lines, so their times stay in UTC.
  const write = (prefix: string, lines: readonly Text[]): void =>
    tell(terminal, ...lines.map((line) => prefix + plainText(line)));
  if (isTable(options)) write('', emergencyLines(found, governance ?? { orgs: [], me: undefined }));
  write('warning: ', isTable(options) ? leadingLines(health).map(fit) : found.liars.map(liarLine));
  if (!isTable(options)) return printOne(terminal, options, view, found);
  const columns = [...view.columns, ...(found.engine.name === 'embedded' ? [] : [engineColumn])];
  await printOne(terminal, options, { ...view, columns }, found);
  await printSection(terminal, options, nodeView, [...found.nodes, ...found.unasked.map(unaskedRow)]);
  await printSection(terminal, options, nodeReplicaView, found.replicas?.items ?? []);
  const owners = found.replicas?.items.map(({ id, pod, volume }) => ({ org: pod ?? id, volume })) ?? found.nodes;
  const volumes = owners.flatMap(({ org, volume }) => (volume === null ? [] : [{ org, ...volume }]));
  await printSection(terminal, options, volumeView, volumes);
  if (found.store !== undefined) await printSection(terminal, options, replicaView(found.store), found.store.replicas);
  if (found.voting.some(({ asked }) => asked > 0)) await printSection(terminal, options, votingView, found.voting);
  await printSection(terminal, options, releaseView, found.releases);
  write('note: ', [...plannedBrakeLines(found), ...ticketLines(found).map(fit)]);
  const warnings = problems.filter(({ severity }) => severity !== 'alarm');
  write('warning: ', warnings.map(problemLine).map(fit));
}
