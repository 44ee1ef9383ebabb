import type { Policy } from '../../../../src/governance/policy.ts';
import { KEY, policyKey } from '../../../../src/execution/state-keys.ts';
import { appVersionInForce } from './app-version.ts';
import type { Session } from './session.ts';
import { listedDocuments } from './state-documents.ts';

/** All policies in force, proven. */
export function policiesInForce({ reader }: Pick<Session, 'reader'>): Promise<readonly Policy[]> {
  return listedDocuments(reader, KEY.policies, policyKey);
}

/** What the attributes of a change depend on, besides its request. */
export interface AttestRules {
  readonly policies: readonly Policy[];
  readonly appVersion: number;
}

export async function attestRulesInForce(session: Session): Promise<AttestRules> {
  return { policies: await policiesInForce(session), appVersion: await appVersionInForce(session.reader) };
}
