/** `propose govern --passkeys`. */
import { usageError } from '../../../../src/errors/usage-error.ts';
import { fewestApprovals } from '../../../../src/governance/approvers.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';

/** Undefined without the flag. Throws CLI_USAGE. */
export function passkeysOption(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d{1,2}$/.test(text))
    throw usageError(`--passkeys ${text}: give how many approvals may come from passkeys, such as 1, or 0 for none`);
  return Number(text);
}

/** Without a cap, the policy keeps its own. With 0 it keeps `signedAuthor`, because nothing says whether it had that before. */
export function withPasskeys(spec: PolicySpec, cap = spec.require.passkeys ?? 0): PolicySpec {
  const { passkeys: _passkeys, ...votes } = spec.require;
  if (cap === 0) return { ...spec, require: votes };
  // The chain requires this, so that one forged ballot can never approve a change that nobody has signed.
  const needsAuthor = fewestApprovals(votes) < 2;
  return { ...spec, require: { ...votes, passkeys: cap, ...(needsAuthor && { signedAuthor: true }) } };
}
