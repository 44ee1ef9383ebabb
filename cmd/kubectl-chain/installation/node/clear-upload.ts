/** An archive holds the node's private keys, so an upload is encrypted unless a setting asks for clear text. The chart's `upload.yaml` has the same rule. */
import { recipientsOf } from './objects/upload.ts';
import { refuse } from './refuse.ts';
import type { NodeValues } from './values.ts';

export const CLEAR_UPLOAD = "Backups are uploaded unencrypted, although they hold the node's private keys.";

/** The two ways to decide, as arguments of `node set`. */
export const ENCRYPT_UPLOAD = "'backup.recipients=[AGE_KEY]'";
export const ACCEPT_CLEAR_UPLOAD = 'backup.upload.clearText=true';

export const uploadsInClearUnasked = (values: NodeValues): boolean =>
  values.backup.upload.to !== '' && recipientsOf(values).length === 0 && !values.backup.upload.clearText;

/** A node that already uploads in clear text may go on, to the same place, because it would otherwise lose its backups. Throws CLI_NODE. */
export function refuseNewClearUpload(values: NodeValues, before: NodeValues): void {
  const isAsBefore = uploadsInClearUnasked(before) && before.backup.upload.to === values.backup.upload.to;
  if (uploadsInClearUnasked(values) && !isAsBefore)
    refuse(
      "backups would be uploaded unencrypted, and they hold the node's private keys",
      `Nothing was changed. Create a key with \`age-keygen -o backup.key\`, and set its public half: ${ENCRYPT_UPLOAD}\nTo upload in clear text anyway, set ${ACCEPT_CLEAR_UPLOAD}`,
    );
}
