import { plainWording, type Wording } from '../client/sentences/wording.ts';
import { KEY } from '../execution/state-keys.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument } from '../replica/state-document.ts';
import { chat } from '../text/markdown.ts';
import { moment } from '../text/sentence.ts';
import { escapeForChat } from './escape.ts';

export const chatTime = (time: string, nowMs: number): string => chat(moment(time), nowMs);

export const excerptForChat = (text: string): string => chat(text.trim());

export function chatWording(reader: Pick<LedgerReader, 'stateGet'>, nowMs: number): Wording {
  const [orgs = [], clusters = []] = [stateDocument(reader, KEY.orgs), stateDocument(reader, KEY.clusters)];
  return {
    ...plainWording(orgs.length, clusters.length),
    name: escapeForChat,
    prose: excerptForChat,
    time: (time) => chatTime(time, nowMs),
  };
}
