import type { Policy } from '../../governance/policy.ts';
import { KEY, policyKey } from '../../execution/state-keys.ts';
import { appVersionInForce } from './app-version.ts';
import { listedDocuments } from './state-documents.ts';
import type { ChainAccess } from '../sources.ts';

/** All policies in force, proven. */
export function policiesInForce({ reader }: Pick<ChainAccess, 'reader'>): Promise<readonly Policy[]> {
  return listedDocuments(reader, KEY.policies, policyKey);
}

/** What the attributes of a change depend on, besides its request. */
export interface AttestRules {
  readonly policies: readonly Policy[];
  readonly appVersion: number;
}

export async function attestRulesInForce(chain: ChainAccess): Promise<AttestRules> {
  return { policies: await policiesInForce(chain), appVersion: await appVersionInForce(chain.reader) };
}
