import type { Committee } from './committee.ts';
import { allFindings } from './findings.ts';

/** Observers have compared a write of this age, including writes for which they first had to wait. */
export const COMPARED_MS = 5_000;

/** Everything is governed, so everything is watched and compared; only this namespace needs votes. */
export const EVERYTHING = {
  clusters: ['*'],
  match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], resources: [{ group: '*', resource: '*' }], namespaces: ['vault'] }],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'diff',
  deadlines: { voting: '24h', execution: '1h' },
}; // prettier-ignore

/** A line for each object of each finding, open or closed. */
export async function foundBy({ reader }: Committee): Promise<readonly string[]> {
  return (await allFindings(reader)).flatMap(({ kind, subject, detail, objects }) =>
    objects.length === 0
      ? [`${kind} ${subject} ${detail}`]
      : objects.map(({ group, resource, name, reason }) => `${kind} ${group}/${resource} ${name} ${reason}`),
  );
}
