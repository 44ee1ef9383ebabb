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

const signedWith = { header: 'SIGNED-WITH', cell: ({ passkey }: RecordJson): string => (passkey ? 'passkey' : '') };

/** A list with a ballot of a passkey has one more column. It comes last, so that it moves no column that a script reads. */
export const recordViewOf = (records: readonly RecordJson[]): View<RecordJson> =>
  records.some(({ passkey }) => passkey) ? { ...recordView, columns: [...recordView.columns, signedWith] } : recordView;

function persistedCell({ type, decision, persisted, persistedBy, notPersistedBy }: RecordJson): string {
  if (type !== 'mutation' || decision !== 'ADMITTED') return '';
  if (persisted === null) return '<unknown>';
  return persisted ? `yes (${persistedBy.length})` : `no (${notPersistedBy.length})`;
}
