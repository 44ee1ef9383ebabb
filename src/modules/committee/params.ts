import type { Execution } from '../../execution/execution.ts';
import type { ConfigChanges, ConfigChange } from '../../types/config-change.ts';
import type { ChainParams } from '../../types/chain.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { KEY } from '../../execution/state-keys.ts';
import { checkReplaces, versionAt, invalidConfig } from '../../execution/config-refusal.ts';
import { paramsOutOfRange, configPolicyOutOfRange, type OutOfRange } from '../../ledger/params-range.ts';
import { ChainError } from '../../errors/chain-error.ts';

export function putParams(x: Execution, { params, replaces }: ConfigChanges['params-put']): void {
  const before = x.docs.get(KEY.params);
  checkReplaces('params-put', 'params', versionAt(x, before), replaces);
  checkRange(paramsOutOfRange(params));
  // Without an epoch, observers would no longer look for the records of changes that receipts allowed.
  if (before?.receipts === true && params.receipts !== true)
    throw invalidConfig('params-put', 'receipts cannot be turned off again');
  x.docs.put(KEY.params, params);
}

export function putConfigPolicy(x: Execution, change: ConfigChanges['config-policy-put']): void {
  checkReplaces(change.type, 'config-policy', versionAt(x, x.docs.get(KEY.configPolicy)), change.replaces);
  checkRange(configPolicyOutOfRange(change.configPolicy));
  x.docs.put(KEY.configPolicy, change.configPolicy);
}

/** The first version of the rules that knows all these parameters. */
export function versionOfParams({ receipts, ungovernedBodyRetentionMs, valuesKeptIn }: ChainParams): number {
  if (valuesKeptIn !== undefined) return SINCE_VERSION.keptValues;
  if (ungovernedBodyRetentionMs !== undefined) return SINCE_VERSION.ungovernedRetention;
  return receipts === true ? SINCE_VERSION.optionalReceipts : 1;
}

export function turnsReceiptsOn(change: ConfigChange): boolean {
  return change.type === 'params-put' && change.params.receipts === true;
}

function checkRange(found: OutOfRange | undefined): void {
  if (found === undefined) return;
  throw new ChainError('GOVERNANCE_PARAMS', {
    name: found.field,
    value: found.value,
    min: found.floor,
    max: found.cap,
  });
}
