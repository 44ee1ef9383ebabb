/** What a node says about its receivers of notifications and heartbeats, in words that `status`, `check` and the trials share. */
import * as z from 'zod';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { companyStatuses, everyStatus } from './replica-statuses.ts';

const receiverStatus = z.object({
  name: z.string(),
  format: z.string(),
  fingerprint: z.string().nullable(),
  acceptedMs: z.int().min(0).max(8e15).nullable(),
  isQueued: z.boolean().optional(),
  problem: z.string().nullable(),
  everyMs: z.number().optional(),
  withheld: z.string().optional(),
  isTesting: z.boolean(),
  testId: z.string().nullable(),
});

const report = z.object({ items: z.array(receiverStatus), configProblem: z.string().nullable() });

export type ReportedReceiver = z.infer<typeof receiverStatus>;
export type ReceiverReport = z.infer<typeof report>;

/** One for the node of `org`, or for each of its replicas that answers. It is undefined if the answer has no valid report. */
export async function receiverReports(
  reader: ChainReader,
  org: string,
): Promise<readonly (ReceiverReport | undefined)[]> {
  const own = everyStatus(await companyStatuses(reader)).filter((status) => status['org'] === org);
  return own.map(receiverReportIn);
}

export const receiverReportIn = (status: JsonObject) => report.safeParse(status['receivers']).data;

const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
  [/^HTTPS_PROXY: /, 'the proxy setting in the environment of the node is not a URL'],
  [/^proxy: /, 'the proxy did not connect the node to it'],
  [/^(ENOTFOUND|EAI_)/, 'the node cannot find its host name in DNS'],
  [/^(ECONNREFUSED|E(HOST|NET)UNREACH|ETIMEDOUT|no answer)/, 'the node cannot reach it, and may need a proxy'],
  [/^(ECONNRESET|EPIPE)/, 'the connection was closed without an answer'],
  [/^(?!cannot ).*(CERT|UNABLE_TO_)/, 'the node does not trust its TLS certificate'],
  [/^(EPROTO|ERR_SSL|ERR_TLS)/, 'the TLS handshake failed'],
  [/^HTTP 3/, 'it answers with a redirect, which the node does not follow'],
  [/^HTTP (40[134]|410)/, 'it refuses this URL'],
  [/^HTTP (400|415|422)/, 'it refuses the message, and may need another format'],
  [/^HTTP 429/, 'it limits the number of messages, so the node waits before it sends the rest'],
  [/^HTTP /, 'it answers with an error'],
];

/** Undefined if nothing is known to be wrong. */
export function problemText({ name, problem, withheld }: ReportedReceiver): string | undefined {
  if (problem === null) return withheld && `The node sends no heartbeat to "${name}": ${withheld}.`;
  const [, explanation] = EXPLANATIONS.find(([pattern]) => pattern.test(problem)) ?? [];
  return `The receiver "${name}" fails: ${explanation === undefined ? problem : `${explanation} (${problem})`}.`;
}

export const configProblemText = (problem: string): string =>
  `The node keeps its earlier receivers, because it cannot use its configuration: ${problem}.`;

/** `what`: the kind of message. A receiver that answers 202 may drop it afterwards, as Teams does if its workflow fails. */
export function acceptedText(what: string, receivers: readonly Pick<ReportedReceiver, 'name' | 'isQueued'>[]): string {
  const { queued = [], accepted = [] } = Object.groupBy(receivers, ({ isQueued }) =>
    isQueued ? 'queued' : 'accepted',
  );
  return [
    accepted.length > 0 && `A ${what} was accepted by ${quotedNames(accepted)}.`,
    queued.length > 0 &&
      `A ${what} was queued by ${quotedNames(queued)} (HTTP 202), which does not show that it was posted. Look for it there.`,
  ]
    .filter(Boolean)
    .join(' ');
}

export const quotedNames = (receivers: readonly { readonly name: string }[]): string =>
  allOf(receivers.map(({ name }) => `"${name}"`));
