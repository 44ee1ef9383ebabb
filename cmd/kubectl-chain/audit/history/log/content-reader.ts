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

/** A glance at the history never asks for a passphrase or a touch, and never fails for the key. Nor does output for scripts. `--diff` and `--key` do. */
export async function contentReader(session: Session, options: AuditOptions, isLog: boolean): Promise<ContentReader> {
  const { terminal, home, config } = session;
  if (options.key !== undefined && isLog) return { identity: await identityOf(session, options) };
  if (!hasKey(terminal, config.defaultKey, options))
    return { note: `only members can read ${options.diff ? 'diffs' : 'values'}; use --key to show them` };
  if (options.diff === true) return { identity: await identityOf(session, options) };
  try {
    const key = await signingKey({ ...terminal, isInteractive: false }, home, config.defaultKey, options);
    const isHardware = key.algorithms[0] === 'sshsig';
    return isHardware ? { note: LOCKED } : { identity: await memberWithKey(session, key) };
  } catch (error) {
    if (!isChainError(error)) throw error;
    return { note: error.code === 'CLI_PASSPHRASE' ? LOCKED : `values are hidden: ${error.message}` };
  }
}
