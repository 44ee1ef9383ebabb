import type { LoggedRecord } from '../../../src/client/log-range.ts';
import type { ChainReader } from '../../../src/client/reader.ts';
import { matchesAnyGlob } from '../../../src/governance/pattern.ts';
import type { OpenFindings } from '../../../src/modules/findings/finding.ts';
import { findingKey, openFindingsKey } from '../../../src/modules/findings/state-keys.ts';
import type { Finding, FindingPayload } from '../../../src/modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../../src/schema/limits.ts';
import { documentOf } from '../chain/state-documents.ts';
import { scopeText } from '../cluster/scope.ts';
import { counted } from '../config/change-review.ts';
import { resourceCell } from '../records/record.ts';
import { newRow, timeText, type Row } from './row.ts';
import { coversCluster, isInPeriod, overlapsPeriod, type Scope } from './scope.ts';

const FINDINGS_PER_REQUEST = 50;

/** The exceptions that one record shows, and that are not changes. They are about whole clusters, so `--namespace` hides none. */
export function eventsIn(
  { index: record, leaf, transaction: { payload } }: LoggedRecord,
  timeMs: number,
  scope: Scope,
): readonly Row[] {
  if (leaf.result.decision !== 'DONE') return [];
  const event = (isMeant: boolean, fields: Partial<Row>): readonly Row[] => {
    const author = 'node' in payload ? `node ${payload.node}` : `${payload.org}/${payload.member}`;
    return isMeant ? [newRow('event', timeMs, { record, author, ...fields })] : [];
  };
  switch (payload.kind) {
    case 'brake': {
      const { clusters, match, reason, forMs } = payload;
      const isMeant = scope.cluster === null || matchesAnyGlob(clusters, scope.cluster);
      return event(isMeant && overlapsPeriod(scope, timeMs, timeMs + forMs), {
        exception: 'brake',
        cluster: clusters.join(','),
        object: `brake on ${scopeText(match)}`,
        reason,
        notes: [`engaged until ${timeText(timeMs + forMs)}`],
      });
    }
    case 'breakglass': {
      if (payload.open === null) return [];
      const { cluster, match, incident, forMs, uses } = payload.open;
      return event(coversCluster(scope, cluster) && overlapsPeriod(scope, timeMs, timeMs + forMs), {
        exception: 'break-glass',
        cluster,
        object: `break-glass opened for ${scopeText(match)}`,
        reason: incident,
        notes: [`for at most ${counted(uses, 'change')}, until ${timeText(timeMs + forMs)} at the latest`],
      });
    }
    case 'key-freeze':
      return event(isInPeriod(scope, timeMs), {
        exception: 'frozen-key',
        object: `the key of ${payload.org}/${payload.who} was frozen`,
      });
    case 'evidence':
      return event(isInPeriod(scope, timeMs), {
        exception: 'finding',
        object: `validator ${payload.validator} signed two conflicting votes`,
      });
    default:
      return [];
  }
}

/** Findings that were open at any time in the period. */
export class Findings {
  /** Objects that the reports in the log name. The state also has those of later reports. */
  readonly #objects = new Map<string, Set<string>>();

  add({ cluster, finding, subject, episode, objects }: FindingPayload): void {
    const key = JSON.stringify([cluster, finding, subject, episode]);
    const named = this.#objects.get(key) ?? new Set();
    this.#objects.set(key, named);
    for (const { group, resource, namespace, name, reason } of objects) {
      const object = `${resourceCell({ group, resource, subresource: '' })}/${name}`;
      if (named.size < FINDING_OBJECTS_MAX)
        named.add(`${object}${namespace === '' ? '' : ` in ${namespace}`}: ${reason}`);
    }
  }

  /** The state keeps every finding, and their ids have no gaps. */
  async *rows(reader: ChainReader, cluster: string, scope: Scope): AsyncGenerator<Row> {
    const list = openFindingsKey(cluster);
    const last = documentOf<OpenFindings>((await reader.state([list])).values, list)?.last ?? 0;
    for (let first = 1; first <= last; first += FINDINGS_PER_REQUEST) {
      const length = Math.min(FINDINGS_PER_REQUEST, last - first + 1);
      const keys = Array.from({ length }, (_, i) => findingKey(cluster, first + i));
      const { values } = await reader.state(keys);
      for (const finding of keys.flatMap((key) => documentOf<Finding>(values, key) ?? [])) {
        const isKnown = finding.openedMs <= scope.head.header.timeMs;
        if (isKnown && overlapsPeriod(scope, finding.openedMs, finding.closedMs ?? Infinity))
          yield this.#rowOf(finding, scope.head.header.timeMs);
      }
    }
  }

  #rowOf(finding: Finding, knownMs: number): Row {
    const { id, cluster, kind, subject, episode, state, detail, openedMs, openedLeaf, confirmedMs, closedMs } = finding;
    const isConfirmed = confirmedMs !== null && confirmedMs <= knownMs;
    const isClosed = closedMs !== null && closedMs <= knownMs;
    return newRow('event', openedMs, {
      exception: 'finding',
      record: openedLeaf,
      cluster,
      object: `finding/${id}: ${kind} ${subject}`,
      reason: detail,
      notes: [
        isClosed ? `${state.toLowerCase()} on ${timeText(closedMs)}` : 'still open',
        isConfirmed ? 'confirmed by enough observers' : 'not confirmed by enough observers',
        ...(this.#objects.get(JSON.stringify([cluster, kind, subject, episode])) ?? []),
      ],
    });
  }
}
