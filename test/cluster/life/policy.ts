import { deployerEntry } from '../../../src/review/configuration/policies/namespace-policy.ts';
import type { PolicySpec } from '../../../src/governance/policy.ts';
import type { Setting } from '../../life/company.ts';
import type { Timing } from '../../life/world.ts';

export interface PolicyTerms {
  readonly deadlines?: Pick<Timing, 'executionMs' | 'rollbackMs'>;
  /** Without one, the deployers stay as the plugin has written them. */
  readonly setting?: Setting | undefined;
}

/** The standard policy of a namespace, with these terms and this ServiceAccount exempt. */
export function withTerms(spec: PolicySpec, namespace: string, exempt: string, terms: PolicyTerms): object {
  const { deadlines, setting } = terms;
  const users = setting?.namesBob ? ['alice', 'bob'] : ['alice'];
  const isInExclude = setting?.naming === 'exclude';
  const deployers = users.map((user) => ({ user, ...(setting?.naming === 'any company' && { anyCompany: true }) }));
  return {
    ...spec,
    exclude: [
      ...spec.exclude,
      ...(isInExclude ? users.map((user) => deployerEntry(namespace, user)) : []),
      { users: [exempt], namespaces: [namespace], credentials: ['token'] },
    ],
    ...(setting && { deployers: isInExclude ? undefined : deployers }),
    ...(setting?.isShared && { require: { approvals: 2, excludeAuthor: 'none' } }),
    ...(deadlines && {
      deadlines: { execution: `${deadlines.executionMs / 1000}s`, rollback: `${deadlines.rollbackMs / 1000}s` },
    }),
  };
}
