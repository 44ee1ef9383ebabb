/** Asks the node for a test message through its ConfigMap, and waits until its status has the outcome. */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { fault } from '../../../../../src/client/problems/problem.ts';
import {
  addressHash,
  FINGERPRINT_LENGTH,
  receiverName,
  TEST_REQUEST_FILE,
  type Receiver,
} from '../../../../../src/config/receiver.ts';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import {
  acceptedText,
  configProblemText,
  problemText,
  receiverReports,
  type ReceiverReport,
} from '../../../core/chain/receiver-statuses.ts';
import { withUnconfirmedSession } from '../../../core/chain/session.ts';
import { poll } from '../../../core/terminal/poll.ts';
import { namesInFlags, type ReceiverFlags } from '../receivers/flags.ts';
import { addressInPod, receiversOf } from '../receivers/pod-files.ts';
import { refreshFiles, writeUnlessGoverned } from '../receivers/refresh.ts';
import type { NodeValues } from '../values.ts';
import type { Outcome, Trial, TrialContext } from './trial.ts';

/** The kubelet updates the files of a pod within about 90 seconds, even if nothing hurries it. */
const FILES_TIMEOUT_MS = 120_000;
const REMEDY = 'See "If nothing arrives" in docs/operate/monitoring.md.';

interface Target {
  readonly name: string;
  readonly receiver: Receiver;
}

interface Expected extends Target {
  /** Undefined if this user cannot read the receiver's files. */
  readonly fingerprint: string | undefined;
}

function receiverTrial(isHeartbeat: boolean): Trial {
  /** After `node set`, the receivers that it has left alone get no message. If it has changed none, all do. */
  const targetsOf = (values: NodeValues, before?: NodeValues, flags: object = {}): readonly Target[] => {
    const [now, earlier] = [receiversOf(values), receiversOf(before ?? values)];
    const named = namesInFlags(flags as ReceiverFlags);
    const hasNewSecret = before !== undefined && before.notify.secret !== values.notify.secret;
    const isForAll = hasNewSecret || (named.length === 0 && isDeepStrictEqual(now, earlier));
    return now
      .map((receiver, index) => ({ name: receiverName(receiver, index), receiver }))
      .filter(({ receiver }) => (receiver.format === 'heartbeat') === isHeartbeat)
      .filter(
        ({ name, receiver }) =>
          isForAll || named.includes(name) || !earlier.some((one) => isDeepStrictEqual(one, receiver)),
      );
  };
  return {
    isSetUp: (values) => targetsOf(values).length > 0,
    isAffected: (before, values, options) => targetsOf(values, before, options).length > 0,
    run: (context) =>
      tryReceivers(context, targetsOf(context.node.values, context.before, context.options), isHeartbeat),
  };
}

export const notificationsTrial = receiverTrial(false);
export const heartbeatTrial = receiverTrial(true);

const failed = (text: string, remedy = REMEDY): Outcome => ({ result: fault('receiver-failed', text, remedy) });

async function tryReceivers(context: TrialContext, targets: readonly Target[], isHeartbeat: boolean): Promise<Outcome> {
  const { terminal, kube, node, options, before, timeoutMs } = context;
  const expected: Expected[] = [];
  for (const target of targets) {
    try {
      const address = await addressInPod(kube, node, target.receiver);
      expected.push({ ...target, fingerprint: address && addressHash(address).slice(0, FINGERPRINT_LENGTH) });
    } catch (error) {
      if (!isChainError(error, 'CLI_NODE')) throw error;
      return failed(`The receiver "${target.name}" fails: ${error.message}.`);
    }
  }
  /** `node set` has done its job even if it cannot try, as it did before there were trials. */
  const untried = (reason: string, remedy: string): Outcome =>
    before === undefined ? failed(`${reason}.`, remedy) : { result: `Not tried: ${reason}. ${remedy}` };

  const id = randomUUID();
  const data = { [TEST_REQUEST_FILE]: [id, ...targets.map(({ name }) => name), ''].join('\n') };
  const patch = ['patch', `configmap/${node.name}`, '--type=merge', `--patch=${JSON.stringify({ data })}`];
  const refusal = await writeUnlessGoverned(kube, [...patch, `--namespace=${node.namespace}`]);
  if (refusal !== undefined)
    return untried(
      `requesting a test message means changing the ConfigMap ${node.name}, which you cannot do (${refusal})`,
      'The node tests a new receiver by itself; see `kubectl chain check`.',
    );
  await refreshFiles(kube, node);

  try {
    return await poll(terminal, 1_000, async ({ elapsedMs }) => {
      // In a new session each time, because a reader avoids a node that was unreachable.
      const reports = await withUnconfirmedSession(terminal, options, ({ reader }) =>
        receiverReports(reader, node.values.org),
      );
      const known = reports.filter((report) => report !== undefined);
      const results = expected.map((one) => resultOf(one, known, id));
      const isLate = elapsedMs() > Math.min(timeoutMs, FILES_TIMEOUT_MS);
      if (!isLate && results.some(({ isFinal }) => !isFinal)) return undefined;
      const problems = new Set(results.flatMap(({ problem }) => problem ?? []));
      if (problems.size > 0) return failed([...problems].join(' '));
      return { result: acceptedText(isHeartbeat ? 'heartbeat' : 'test message', results) };
    });
  } catch (error) {
    if (!isChainError(error, 'CLIENT_NO_TRUST')) throw error;
    return untried(
      'the node was asked for a test message, but this machine does not trust its chain, and cannot read the outcome',
      'A member can see it with `kubectl chain check`.',
    );
  }
}

/** Until the kubelet has updated both volumes, the node may report an earlier URL, or a missing file. So only the outcome of this test is final. */
function resultOf(
  { name, receiver, fingerprint }: Expected,
  reports: readonly ReceiverReport[],
  id: string,
): {
  readonly name: string;
  readonly isFinal: boolean;
  readonly isQueued?: boolean;
  readonly problem: string | undefined;
} {
  const own = reports
    .flatMap(({ items }) => items)
    .filter((one) => one.name === name && one.format === (receiver.format ?? one.format));
  const current = own.filter((one) => one.fingerprint !== null && (fingerprint ?? one.fingerprint) === one.fingerprint);
  const tested = current.find((one) => one.testId === id && (one.acceptedMs ?? one.problem) !== null);
  if (tested !== undefined && !current.some(({ isTesting }) => isTesting)) {
    const isQueued = tested.isQueued === true && tested.format !== 'heartbeat';
    return { name, isFinal: true, isQueued, problem: tested.problem === null ? undefined : problemText(tested) };
  }
  const configProblem = reports.find((report) => report.configProblem !== null)?.configProblem;
  const problem =
    (configProblem ? configProblemText(configProblem) : undefined) ??
    [...current, ...own.filter((one) => one.fingerprint === null)].map(problemText).find(Boolean) ??
    (reports.length === 0 ? 'The node does not answer.' : `The node has not sent a message to "${name}" in time.`);
  return { name, isFinal: false, problem };
}
