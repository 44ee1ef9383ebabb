/** An archive holds the node's private keys, so an upload is encrypted unless a setting asks for clear text. The chart's `upload.yaml` has the same rule. */
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { Json } from '../../../../src/types/json.ts';

export const CLEAR_UPLOAD = "Backups are uploaded unencrypted, although they hold the node's private keys.";

/** The two ways to decide, as arguments of `node set`. */
export const ENCRYPT_UPLOAD = "'backup.recipients=[AGE_KEY]'";
export const ACCEPT_CLEAR_UPLOAD = 'backup.upload.clearText=true';

/** Takes the values of the chart. The setting `config` overrides the others. */
export function uploadsInClearUnasked(given: unknown): boolean {
  const values = given as Json;
  const isOverridden = at(values, 'config', 'backup', 'recipients') !== undefined;
  const recipients = listAt(isOverridden ? at(values, 'config') : values, 'backup', 'recipients');
  const upload = at(values, 'backup', 'upload');
  return textAt(upload, 'to') !== '' && recipients.length === 0 && at(upload, 'clearText') !== true;
}
