import { referenceText, resourceCell, shownDecision, type RecordJson } from '../../../../src/review/records/record.ts';
import { ageOf } from '../../../../src/text/durations.ts';
import type { View } from '../output/print.ts';

export const recordView: View<RecordJson> = {
  kind: 'Record',
  name: (record) => `record/${referenceText(record)}`,
  columns: [
    { header: 'INDEX', cell: referenceText },
    { header: 'AGE', cell: ({ time }, nowMs) => ageOf(time, nowMs) },
    { header: 'ACTOR', cell: ({ actor }) => actor },
    { header: 'ORG', cell: ({ org }) => org },
    { header: 'OPERATION', cell: ({ operation }) => operation },
    { header: 'RESOURCE', cell: resourceCell },
    { header: 'NAMESPACE', cell: ({ namespace }) => namespace },
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'DECISION', cell: shownDecision },
    { header: 'PROPOSAL', cell: ({ proposal }) => (proposal === null ? '' : String(proposal)) },
    { header: 'WITNESSES', cell: ({ witnesses }) => witnesses.map(({ org }) => org).join(',') },
    { header: 'PERSISTED', cell: persistedCell },
    { header: 'CODE', cell: ({ code }) => code, isWide: true },
    { header: 'CLUSTER', cell: ({ cluster }) => cluster, isWide: true },
    { header: 'HEIGHT', cell: ({ height }) => String(height), isWide: true },
    { header: 'DIGEST', cell: ({ digest }) => digest.slice(0, 16), isWide: true },
    {
      header: 'GRANT',
      cell: ({ grant }) => (grant === undefined ? '' : `${grant.proposal}/${grant.name}`),
      isWide: true,
    },
    { header: 'STATED-SOURCE', cell: ({ source }) => source?.url ?? '', isWide: true },
  ],
};

function persistedCell({ type, decision, persisted, persistedBy, notPersistedBy }: RecordJson): string {
  if (type !== 'mutation' || decision !== 'ADMITTED') return '';
  if (persisted === null) return '<unknown>';
  return persisted ? `yes (${persistedBy.length})` : `no (${notPersistedBy.length})`;
}
