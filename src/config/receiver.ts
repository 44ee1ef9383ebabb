import { createHash, X509Certificate } from 'node:crypto';
import { basename } from 'node:path';
import * as z from 'zod';
import { ChainError } from '../errors/chain-error.ts';
import { millisecondsSchema } from '../files/duration.ts';
import { firstLineOf } from '../files/text.ts';
import { chatNameProblem } from './chat-name.ts';
import { FORMATS } from './chat-services.ts';
import { readText } from './files.ts';
import { eventsSchema, isAboutNode, namespacesSchema, teamsSchema } from './receiver-filter.ts';

const safeAddress = 'an https:// address; http:// is only allowed for 127.0.0.1, [::1] and localhost';

/** Plain HTTP would show an address that is a secret, and what the committee decides, to the network. */
export function isSafeAddress(text: string): boolean {
  const url = URL.parse(text);
  const isHere = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(url?.hostname ?? '');
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && isHere);
}

export const receiverSchema = z
  .strictObject({
    url: z.string().refine(isSafeAddress, `must be ${safeAddress}`).optional(),
    urlFile: z.string().min(1).optional(),
    /** Default: that of the chat to which the URL belongs, or else `cloudevents`. */
    format: z.enum(FORMATS).optional(),
    /** The time between two heartbeats. */
    everyMs: millisecondsSchema(z.int().min(1_000).max(86_400_000)).optional(),
    /** Authorities of the receiver's certificate, instead of those of the system. */
    caFile: z.string().min(1).optional(),
    /** Only events that concern one of these namespaces, or the whole cluster. */
    namespaces: namespacesSchema.optional(),
    /** The same for these teams, and the namespaces that they own. With `namespaces`, an event must fit one of the two. */
    teams: teamsSchema.optional(),
    /** Only these kinds or types of event. */
    events: eventsSchema.optional(),
    /** By `NAME` or `ORG/NAME` of a member: how this chat mentions that person. */
    chatNames: z.record(z.string(), z.string()).optional(),
  })
  .refine(({ url, urlFile }) => (url === undefined) !== (urlFile === undefined), 'give exactly one of url and urlFile')
  .refine(({ format, everyMs }) => everyMs === undefined || format === 'heartbeat', 'everyMs needs format: heartbeat')
  .superRefine(({ format, namespaces, teams, events, chatNames }, context) => {
    const fail = (message: string, ...path: string[]): void => context.addIssue({ code: 'custom', message, path });
    for (const [field, value] of Object.entries({ namespaces, teams, events, chatNames }))
      if (format === 'heartbeat' && value !== undefined)
        fail('a receiver of heartbeats gets no events, so it cannot filter them', field);
    if ((namespaces ?? teams) !== undefined && events?.every(isAboutNode) === true)
      fail(
        'none of the chosen events has a namespace; leave this out, or add other events',
        namespaces ? 'namespaces' : 'teams',
      );
    for (const [member, chatName] of Object.entries(chatNames ?? {})) {
      const problem = chatNameProblem(format ?? 'cloudevents', chatName);
      if (problem !== undefined) fail(problem, 'chatNames', member);
    }
  });

export type Receiver = z.infer<typeof receiverSchema>;

/** What tells one receiver from another. Stored progress is named after it. */
export const targetOf = ({ url, urlFile, format = 'cloudevents' }: Receiver): string => `${format} ${urlFile ?? url}`;

/** A node serves only the first of the receivers with one address and format, so it would ignore the filter of another. */
export const receiversSchema = z
  .array(receiverSchema)
  .max(10)
  .superRefine((receivers, context) => {
    const choices = ({ namespaces, teams, events, chatNames }: Receiver): string =>
      JSON.stringify([namespaces, teams, events, chatNames]);
    const index = receivers.findIndex((one, i) =>
      receivers.slice(0, i).some((other) => targetOf(other) === targetOf(one) && choices(other) !== choices(one)),
    );
    const message =
      'an earlier receiver has the same address and format; merge the two, or give this receiver its own urlFile';
    if (index >= 0) context.addIssue({ code: 'custom', message, path: [index] });
  });

/**
 * A file beside the configuration file. When its first line changes, the node sends a test message to the receivers that the further lines name, or to
 * all. So only somebody who may configure the node can ask for one.
 */
export const TEST_REQUEST_FILE = 'notify-test';

/** How much of `addressHash` a status shows. */
export const FINGERPRINT_LENGTH = 4;

export const receiverName = ({ urlFile }: Pick<Receiver, 'urlFile'>, index: number): string =>
  urlFile === undefined ? `receiver-${index + 1}` : basename(urlFile);

export const addressHash = ({ url, ca = '' }: ReturnType<typeof addressOf>): string =>
  createHash('sha256').update(`${url}\n${ca}`).digest('hex');

/** Reads the files of a receiver. Throws NODE_FILE_UNREADABLE, NODE_RECEIVER_UNUSABLE; neither contains the address. */
export function addressOf(
  { url = '', urlFile, caFile }: Receiver,
  read = readText,
): { readonly url: string; readonly ca?: string } {
  const address = urlFile === undefined ? url : firstLineOf(read('address file', urlFile)).trim();
  if (!isSafeAddress(address))
    throw new ChainError('NODE_RECEIVER_UNUSABLE', {
      file: urlFile ?? 'url',
      problem: `it must contain ${safeAddress}`,
    });
  if (caFile === undefined) return { url: address };
  const ca = read('CA file', caFile);
  try {
    new X509Certificate(ca);
  } catch (cause) {
    throw new ChainError('NODE_RECEIVER_UNUSABLE', { file: caFile, problem: 'it contains no certificate' }, { cause });
  }
  return { url: address, ca };
}
