import type { JsonObject } from '../../types/json.ts';
import type { Subject } from '../cluster/rbac.ts';
import type { ObjectChange } from '../objects/object-change.ts';
import { objectFacts } from '../risks/object-facts.ts';
import { oldVersions } from './role-states.ts';

/** The ServiceAccounts that the workloads of a proposal name. `newly`: by a workload that is new, or had another account. */
export function usedAccounts(changes: readonly ObjectChange[]): Record<'all' | 'newly', readonly Subject[]> {
  const found = changes.flatMap((change) => {
    const { place, body, role } = change;
    const accountsIn = (object: JsonObject | null | undefined): readonly string[] =>
      (object ? objectFacts(place.resource, object) : []).flatMap(({ kind, value }) =>
        kind === 'service-account' && value !== 'default' ? value : [],
      );
    if (place.namespace === '' || role === 'revert') return [];
    return accountsIn(body?.whole.new).map((name) => ({
      subject: `ServiceAccount ${place.namespace}:${name}`,
      // Voters have seen the account of a hook or Job that they know.
      isNew: (change.precedent ? [change.precedent.body.whole.old] : oldVersions(change)).some(
        (old) => !accountsIn(old).includes(name),
      ),
    }));
  });
  const subjects = (some: typeof found): readonly Subject[] => [...new Set(some.map(({ subject }) => subject))];
  return { all: subjects(found), newly: subjects(found.filter(({ isNew }) => isNew)) };
}
