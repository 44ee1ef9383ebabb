import { chat } from '../text/markdown.ts';
import { textAt } from '../change/json.ts';
import { chatNameProblem, discordUserIn, mentionInText } from '../config/chat-name.ts';
import type { Format } from '../config/chat-services.ts';
import type { Receiver } from '../config/receiver.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { Organisation } from '../types/chain.ts';
import type { Message } from './notice.ts';

/** Discord refuses a longer message. */
const DISCORD_LENGTH_MAX = 2_000;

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

interface Style extends Pick<Receiver, 'chatNames'> {
  readonly format: Format;
}

export function payloadOf({ format, chatNames }: Style, event: Event & Source): Payload {
  // The configuration cannot check the names against a format that comes from the URL.
  const mentions = mentionsOf(event, chatNames).filter(({ chatName }) => !chatNameProblem(format, chatName));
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
    case 'discord':
      return json(discordMessage(event, mentions));
  }
}

/** Adds the chat names that the chain has for the node's own organisation. The receiver's own names win. */
export function withVotedNames({ format, chatNames }: Style, own: Organisation | undefined): Style {
  const voted = (own?.members ?? []).flatMap(({ name, chat }) =>
    chat === undefined || name.includes('/') ? [] : [[name, chat] as const],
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

/** A long message loses its middle, so that the mentions and the command remain. Discord notifies only those whom `allowed_mentions` names. */
function discordMessage({ text }: Event, mentions: readonly Mention[]): object {
  const whole = [...mentions.map(({ chatName }) => chatName), text].join(' ');
  return {
    content: whole.length > DISCORD_LENGTH_MAX ? withoutMiddle(whole, DISCORD_LENGTH_MAX) : whole,
    allowed_mentions: { parse: [], users: mentions.flatMap(({ chatName }) => discordUserIn(chatName) ?? []) },
  };
}

/** A code span is kept or dropped whole, because other people's text is harmless only inside it. */
function withoutMiddle(text: string, lengthMax: number): string {
  const gap = '...';
  const pieces = text.match(/(?:`[^`]*`|\S)+/g) ?? [];
  const fitting = (all: readonly string[]): readonly string[] => {
    let length = gap.length;
    return all.filter((piece) => (length += piece.length + 1) <= lengthMax / 2);
  };
  return [...fitting(pieces), gap, ...fitting(pieces.toReversed()).toReversed()].join(' ');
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
