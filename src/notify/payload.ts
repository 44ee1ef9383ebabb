import { chat } from '../text/markdown.ts';
import { textAt } from '../change/json.ts';
import { chatNameProblem, mentionInText } from '../config/chat-name.ts';
import type { Receiver } from '../config/receiver.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { Organisation } from '../types/chain.ts';
import type { Message } from './notice.ts';

export interface Event extends Omit<Message, 'text'> {
  /** As a chat shows it. */
  readonly text: string;
  readonly key: string;
  readonly eventType: string;
  /** Tells a reminder from the event that it repeats, which receivers would drop as a duplicate. */
  readonly occurrence?: string;
}

/** What a node finds out by itself, and is not in the state. */
export interface LocalEvent extends Event {
  /** Called once the receiver has accepted it. */
  readonly accepted: () => void;
  readonly namespaces?: readonly string[];
}

interface Source {
  readonly chain: Hash;
  readonly org: OrgId;
}

export interface Payload {
  readonly contentType: string;
  readonly body: string;
}

interface Mention {
  readonly member: string;
  readonly chatName: string;
}

export function payloadOf(
  { format, chatNames }: Pick<Receiver, 'format' | 'chatNames'>,
  event: Event & Source,
): Payload {
  const mentions = mentionsOf(event, chatNames);
  switch (format) {
    case 'cloudevents':
      return { ...json(cloudEvent(event, mentions)), contentType: 'application/cloudevents+json' };
    case 'json':
    case 'heartbeat':
      return json(cloudEvent(event, mentions));
    case 'text':
      // They come first, so that the command at the end can be copied.
      return json({
        text: [...mentions.flatMap(({ chatName }) => mentionInText(chatName) ?? []), event.text].join(' '),
      });
    case 'teams':
      return json(teamsMessage(event, mentions));
  }
}

/** Adds the chat names that the chain has for the node's own organisation, if they suit the format. The receiver's own names win. */
export function withVotedNames(
  { format, chatNames }: Pick<Receiver, 'format' | 'chatNames'>,
  own: Organisation | undefined,
): Pick<Receiver, 'format' | 'chatNames'> {
  const voted = (own?.members ?? []).flatMap(({ name, chat }) =>
    chat === undefined || name.includes('/') || chatNameProblem(format, chat) !== undefined
      ? []
      : [[name, chat] as const],
  );
  return { format, chatNames: { ...Object.fromEntries(voted), ...chatNames } };
}

/** A name without an organisation is that of a member of this node's own. */
function mentionsOf({ awaited = [], org: own }: Event & Source, chatNames: Receiver['chatNames']): readonly Mention[] {
  const known = new Map(Object.entries(chatNames ?? {}));
  const mentions = awaited.flatMap(({ org, member }) => {
    const chatName =
      known.get(`${org}/${member}`) ?? (org === own && !member.includes('/') ? known.get(member) : undefined);
    return chatName === undefined ? [] : [{ member: org === own ? member : `${org}/${member}`, chatName }];
  });
  return [...new Map(mentions.map((mention) => [mention.chatName, mention])).values()];
}

function json(value: object): Payload {
  return { contentType: 'application/json', body: JSON.stringify(value) };
}

function cloudEvent(event: Event & Source, mentions: readonly Mention[]): object {
  const { chain, org, key, eventType, occurrence, text, data } = event;
  return {
    specversion: '1.0',
    id: `${chain.slice(0, 16)}/${org}/${key}/${eventType}${occurrence === undefined ? '' : `/${occurrence}`}`,
    source: `kubectl-chain/${chain.slice(0, 16)}/${org}`,
    type: `dev.kubectl-chain.${key.split('/', 1)[0]}.${eventType}`,
    subject: key,
    datacontenttype: 'application/json',
    data: { text, ...data, ...(mentions.length > 0 && { mentions }) },
  };
}

/**
 * For the trigger "When a Teams webhook request is received". Unlike a TextBlock, a RichTextBlock is not read as Markdown. Mentions need a TextBlock,
 * so they have one of their own, which contains nothing but the names of members.
 */
function teamsMessage({ text, data }: Event, mentions: readonly Mention[]): object {
  const entities = mentions.map(({ member, chatName }) => ({
    type: 'mention',
    text: `<at>${chat(member)}</at>`,
    mentioned: { id: chatName, name: chat(member) },
  }));
  const called = { type: 'TextBlock', text: entities.map((entity) => entity.text).join(', '), wrap: true };
  const actions = [
    { type: 'Action.OpenUrl', title: 'Review and vote', url: textAt(data, 'votingUrl') },
    { type: 'Action.OpenUrl', title: 'Open the source', url: textAt(data, 'source', 'url') },
  ].filter(({ url }) => url !== '');
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [...(entities.length > 0 ? [called] : []), { type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] }],
    ...(entities.length > 0 && { msteams: { entities } }),
    ...(actions.length > 0 && { actions }),
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}
