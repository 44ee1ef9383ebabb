import type { LoggedRecord } from '../../../../../src/client/log-range.ts';
import { timeOf } from '../../../../../src/client/time-text.ts';
import { counted } from '../../../../../src/codec/english.ts';
import { basisOf } from '../../../../../src/governance/basis.ts';
import { matchesAnyGlob } from '../../../../../src/governance/pattern.ts';
import { BRAKE_PASS } from '../../../../../src/governance/requirement.ts';
import { isInReach } from '../../../../../src/modules/emergency/team-brakes.ts';
import type { Brake } from '../../../../../src/modules/emergency/types.ts';
import { scopeText } from '../../../../../src/review/cluster/scope.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import type { Configuration } from '../configuration.ts';
import { isOfOtherTeams } from '../other-scopes.ts';
import { BASIS_TEXT, newRow, referenceOf, timeText, type Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { engagedPeriods, plannedPeriods, type PlannedPeriod } from './periods.ts';

/** The row of a brake names so many changes. Each change names its brakes, so a search finds the others. */
const NAMED_MAX = 20;

interface Held extends Pick<Brake, 'clusters' | 'match' | 'team'> {
  /** `brake/12` for a planned brake, and `record 58` for one that a member engaged. */
  readonly name: string;
  readonly periods: readonly (readonly [sinceMs: number, untilMs: number])[];
  readonly named: string[];
  count: number;
}

/** The brakes of a period, and the governed changes in their scope that got in while they held. */
export class Brakes {
  readonly #scope: Scope;
  readonly #votes: Configuration['changes'];
  readonly #planned: readonly PlannedPeriod[];
  readonly #held: Held[];
  /** By the record of a change, until its row is made. */
  readonly #during = new Map<number, readonly Held[]>();

  constructor(scope: Scope, configuration: Configuration) {
    const { changes } = configuration;
    this.#scope = scope;
    this.#votes = changes;
    this.#planned = plannedPeriods(changes).filter((brake) => !isOfOtherTeams(scope, configuration, brake, brake));
    this.#held = this.#planned.map((brake) => {
      return { ...brake, name: `brake/${brake.id}`, named: [], count: 0 };
    });
  }

  /** Call this for each record, in the order of the log. */
  add(record: LoggedRecord, timeMs: number): void {
    const { payload } = record.transaction;
    if (payload.kind === 'brake' && record.leaf.result.decision === 'DONE') {
      const periods = engagedPeriods(this.#votes, payload, timeMs);
      this.#held.push({ ...payload, name: `record ${record.index}`, periods, named: [], count: 0 });
    }
    if (payload.kind !== 'mutation' || ['none', 'free'].includes(basisOf(record).kind)) return;
    const holding = this.#held.filter(
      (brake) =>
        brake.periods.some(([sinceMs, untilMs]) => sinceMs <= timeMs && timeMs < untilMs) &&
        isInReach(brake, payload.attestation.attributes),
    );
    if (holding.length > 0) this.#during.set(record.index, holding);
  }

  /** The row of a change, with the brakes that it passed. Call this once for each. */
  marked(row: Row): Row {
    const holding = this.#during.get(row.record ?? -1);
    if (holding === undefined || row.basis === '') return row;
    this.#during.delete(row.record ?? -1);
    const isVoted = row.basis === 'approval' && row.policies.includes(BRAKE_PASS);
    const why = isVoted ? `let through by the vote on proposal/${row.proposal}` : BASIS_TEXT[row.basis];
    for (const brake of holding) {
      brake.count += 1;
      if (brake.named.length < NAMED_MAX)
        brake.named.push(
          `${row.object}${row.namespace && ` in ${row.namespace}`} (record ${referenceOf(row)}): ${why}`,
        );
    }
    const brakes = holding.map(({ name }) => name);
    return { ...row, brakes, notes: [...row.notes, `got in during a brake (${brakes.join(', ')}): ${why}`] };
  }

  /** One for each planned brake that held in the period. */
  plannedRows(): readonly Row[] {
    const scope = this.#scope;
    return this.#planned
      .filter(({ periods }) => periods.some((period) => overlapsPeriod(scope, ...period)))
      .filter(({ clusters }) => scope.cluster === null || matchesAnyGlob(clusters, scope.cluster))
      .map(({ id, clusters, match, reason, sinceMs, untilMs, vote, notes }) =>
        newRow('event', sinceMs, {
          exception: 'brake',
          until: timeOf(untilMs),
          cluster: clusters.join(','),
          object: `planned brake/${id} on ${scopeText(match)}`,
          author: vote.author,
          approvers: vote.approvers,
          reason,
          proposal: id,
          notes: [
            `planned by a vote on ${timeText(Date.parse(vote.time))}, and in force until ${timeText(untilMs)}`,
            ...notes,
          ],
        }),
      );
  }

  /** The row of a brake, with what passed during it; any other row as it is. Call this after all changes were marked. */
  withPassed(row: Row): Row {
    if (row.exception !== 'brake' || row.type !== 'event') return row;
    const name = row.record === null ? `brake/${row.proposal}` : `record ${row.record}`;
    const { count = 0, named = [] } = this.#held.find((one) => one.name === name) ?? {};
    const notes = [
      `${count === 0 ? 'no governed change' : counted(count, 'governed change')} of this report got in during it`,
      ...named,
      ...when(count > named.length, `and ${count - named.length} more, whose rows name ${name}`),
    ];
    return { ...row, notes: [...row.notes, ...notes] };
  }
}
