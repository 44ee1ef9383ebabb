import { SINCE_VERSION } from '../types/rules.ts';

export type {
  AuthorExclusion,
  Deployer,
  Mutations,
  Policy,
  PolicySpec,
  ResourcePattern,
  Selector,
} from '../types/policy.ts';

/** A write is compared only with the policies of its namespace, but each change of the configuration checks them all. */
export const POLICIES_MAX = 512;
export const policiesMax = (appVersion: number): number =>
  appVersion >= SINCE_VERSION.manyPolicies ? POLICIES_MAX : 64;
/** Reserved: the requirement of a configuration proposal has this name. */
export const CONFIGURATION_POLICY = 'configuration';
