import { isOnStore } from '../../tiers.ts';
import { PREPARER } from './play.ts';

/** Two votes for all changes of the governed half of a row, by anybody except the preparing user. */
export const SUITE_POLICY = {
  clusters: ['*'],
  match: [{ namespaces: ['p-*'] }, { names: ['p-*', '*.p-*'] }],
  exclude: [
    { users: [PREPARER] },
    // Deleting a namespace or a definition counts as deleting everything that a policy without resources would protect in it, except in the free
    // half.
    { names: ['m-*', '*.m-*'] },
    // With etcd nobody can hold these back. The store does, whoever the user is.
    ...(isOnStore ? [{ resources: [{ group: 'admissionregistration.k8s.io', resource: '*' }] }] : []),
  ],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'diff',
  deadlines: { voting: '24h', execution: '1h' },
} as const;
