import type { FindingJson } from '../../../../src/review/ratification/findings.ts';
import { ageOf } from '../../../../src/text/durations.ts';
import type { View } from '../../core/output/print.ts';

export const findingView: View<FindingJson> = {
  kind: 'Finding',
  name: ({ id }) => `finding/${id}`,
  columns: [
    { header: 'ID', cell: ({ id }) => String(id) },
    { header: 'AGE', cell: ({ opened }, nowMs) => ageOf(opened, nowMs) },
    { header: 'CLUSTER', cell: ({ cluster }) => cluster },
    { header: 'TYPE', cell: ({ type }) => type },
    { header: 'SUBJECT', cell: ({ subject }) => subject },
    { header: 'STATE', cell: ({ state }) => state },
    {
      header: 'OBSERVERS',
      cell: ({ observers }) => observers.map(({ org, holds }) => (holds ? org : `${org}(repaired)`)).join(','),
    },
    { header: 'OBJECTS', cell: ({ objectCount }) => String(objectCount) },
    { header: 'DETAIL', cell: ({ detail }) => detail },
  ],
};
