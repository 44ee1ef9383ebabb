import { plainText } from '../../text/sentence.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { configSentence as sentence, type PresentConfig } from '../config-title.ts';
import type { Wording } from './wording.ts';

export { changedSettings, type PresentConfig } from '../config-title.ts';

export const configSentence = (change: ConfigChange, wording: Wording, present: PresentConfig): string =>
  plainText(sentence(change, wording, present));
