import { parsePolicySpec } from '../../../governance/policy-parse.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../ledger/index.ts';
import { namespacePolicy } from './namespace-policy.ts';
import { requiredVotes, type Electorate } from './required-votes.ts';

/** The policy of a namespace before anybody has edited it. */
export const standardSpec = (namespace: string, orgs: Electorate): PolicySpec =>
  parsePolicySpec(namespacePolicy(namespace, requiredVotes(orgs)).spec, APP_VERSION_NEWEST);
