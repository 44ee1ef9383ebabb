import { isChainError } from '../../../../../src/errors/chain-error.ts';
import { identityOf, memberWithKey, type Identity } from '../../../core/chain/identity.ts';
import type { Session } from '../../../core/chain/session.ts';
import { hasKey, signingKey } from '../../../core/chain/signing-key.ts';
import type { AuditOptions } from '../audit-query.ts';

/** The member who reads the contents of changes, or why there is none. */
export interface ContentReader {
  readonly identity?: Identity;
  readonly note?: string;
}

const LOCKED = 'values are hidden because your key is locked; use --diff to unlock it';
const LOCKED_FOR_SCRIPTS =
  'values are hidden because your key is locked; this format needs a key that opens without a question, such as with --passphrase-file';

/**
 * A glance at the history never asks for a passphrase or a touch, and never fails for the key. Nor does output for
 * scripts. `--diff` does, and so does `--key` on a terminal.
 */
export async function contentReader(session: Session, options: AuditOptions, isLog: boolean): Promise<ContentReader> {
  const { terminal, home, config } = session;
  // A job may send its output to people who must not read the values, so it gets them only if it names a key.
  if (options.key === undefined && !isLog) return {};
  if (options.key !== undefined && isLog) return { identity: await identityOf(session, options) };
  if (!hasKey(terminal, config.defaultKey, options))
    return { note: `only members can read ${options.diff ? 'diffs' : 'values'}; use --key to show them` };
  if (options.diff === true) return { identity: await identityOf(session, options) };
  const locked = isLog ? LOCKED : LOCKED_FOR_SCRIPTS;
  try {
    const key = await signingKey({ ...terminal, isInteractive: false }, home, config.defaultKey, options);
    const isHardware = key.algorithms[0] === 'sshsig';
    return isHardware ? { note: locked } : { identity: await memberWithKey(session, key) };
  } catch (error) {
    if (!isChainError(error)) throw error;
    return { note: error.code === 'CLI_PASSPHRASE' ? locked : `values are hidden: ${error.message}` };
  }
}
