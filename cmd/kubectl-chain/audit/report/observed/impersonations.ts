import type { Finding } from '../../../../../src/modules/findings/types.ts';
import type { ChangeAttributes } from '../../../../../src/types/change.ts';
import { UNKNOWN_AUTHOR, type Row } from '../row.ts';
import type { Scope } from '../scope.ts';

/** An observer reads the audit log within seconds, or when it is back. */
const REPORTED_WITHIN_MS = 3_600_000;

/** A finding names a user and objects, but no records. So every write of such an object under that name is in doubt, until the finding is closed. */
export class Impersonations {
  readonly #findings: readonly Finding[];
  readonly #knownMs: number;

  constructor(findings: readonly Finding[], { head, usesLaterReports }: Scope) {
    this.#findings = findings.filter(({ kind }) => kind === 'impersonation');
    this.#knownMs = usesLaterReports === true ? Infinity : head.header.timeMs;
  }

  mark(row: Row, { cluster, user, group, resource, namespace, name }: ChangeAttributes): Row {
    const timeMs = Date.parse(row.time);
    const finding = this.#findings.find(
      (one) =>
        one.cluster === cluster &&
        one.subject === user &&
        timeMs <= (one.closedMs ?? Infinity) &&
        one.objects.some(
          ({ reportedMs = one.openedMs, ...object }) =>
            reportedMs <= this.#knownMs &&
            timeMs >= reportedMs - REPORTED_WITHIN_MS &&
            object.group === group &&
            object.resource === resource &&
            object.namespace === namespace &&
            // A request to create an object may have no name in the audit log.
            [name, ''].includes(object.name),
        ),
    );
    if (finding === undefined) return row;
    return {
      ...row,
      exception: row.exception ?? 'finding',
      author: row.basis === 'approval' ? row.author : UNKNOWN_AUTHOR,
      notes: [
        `somebody else wrote this object under the name ${user}, perhaps with this request: finding/${finding.id}`,
        ...row.notes,
      ],
    };
  }
}
