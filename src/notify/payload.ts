import { textAt } from '../change/json.ts';
import type { Receiver } from '../config/receiver.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { Message } from './notices.ts';

export interface Event extends Message {
  readonly key: string;
  readonly eventType: string;
  /** Tells a reminder from the event that it repeats, which receivers would drop as a duplicate. */
  readonly occurrence?: string;
}

/** What a node finds out by itself, and is not in the state. */
export interface LocalEvent extends Event {
  /** Called once the receiver has accepted it. */
  readonly accepted: () => void;
}

interface Source {
  readonly chain: Hash;
  readonly org: OrgId;
}

export interface Payload {
  readonly contentType: string;
  readonly body: string;
}

export function payloadOf(format: Receiver['format'], event: Event & Source): Payload {
  switch (format) {
    case 'cloudevents':
      return { ...json(cloudEvent(event)), contentType: 'application/cloudevents+json' };
    case 'json':
    case 'heartbeat':
      return json(cloudEvent(event));
    case 'text':
      return json({ text: event.text });
    case 'teams':
      return json(teamsMessage(event));
  }
}

function json(value: object): Payload {
  return { contentType: 'application/json', body: JSON.stringify(value) };
}

function cloudEvent({ chain, org, key, eventType, occurrence, text, data }: Event & Source): object {
  return {
    specversion: '1.0',
    id: `${chain.slice(0, 16)}/${org}/${key}/${eventType}${occurrence === undefined ? '' : `/${occurrence}`}`,
    source: `kubectl-chain/${chain.slice(0, 16)}/${org}`,
    type: `dev.kubectl-chain.${key.split('/', 1)[0]}.${eventType}`,
    subject: key,
    datacontenttype: 'application/json',
    data: { text, ...data },
  };
}

/** For the trigger "When a Teams webhook request is received". Unlike a TextBlock, a RichTextBlock is not read as Markdown. */
function teamsMessage({ text, data }: Message): object {
  const url = textAt(data, 'source', 'url');
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [{ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] }],
    ...(url !== '' && { actions: [{ type: 'Action.OpenUrl', title: 'Open the source', url }] }),
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}
