import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import type { Policy, PolicySpec, Selector } from '../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { storedPolicy } from './stored-policy.ts';

/** The standard policy of a namespace under these rules. */
export const governing = (name: string, appVersion = APP_VERSION_NEWEST): Policy => ({
  name,
  spec: parsePolicySpec(storedPolicy(name, { approvals: 2 }, appVersion).spec, appVersion),
  digest: name as Hash,
});

/** That of `shop`, with further entries of `exclude`. */
export function shopExcluding(entries: readonly Selector[], appVersion = APP_VERSION_NEWEST): PolicySpec {
  const { spec } = governing('shop', appVersion);
  return parsePolicySpec({ ...spec, exclude: [...spec.exclude, ...entries] }, appVersion);
}
