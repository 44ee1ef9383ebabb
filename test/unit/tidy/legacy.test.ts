import { expect, test } from 'vitest';
import { resolvedImports } from './rules.ts';
import { trackedSources } from './tracked-sources.ts';

/** For each source outside a folder `legacy`, the files of that folder that it imports, and why no new block gets old behaviour from them. */
type Importers = Readonly<Record<string, Readonly<Record<string, string>>>>;

const BEFORE_RIGHTS = 'It is called only if the app version is below SINCE_VERSION.rights.';
const STORED_FIELDS = 'It has only the types of fields that earlier blocks stored.';

const IMPORTERS: Importers = {
  'cmd/kubectl-chain/audit/evidence/verify-baseline.ts': {
    'earlier-deletions.ts': 'It asks whether a stored baseline is from before rules 12.',
  },
  'src/client/approvals/grant.ts': {
    'grants.ts': 'The verifier reads it only for a record from before SINCE_VERSION.rights.',
  },
  'src/modules/admission/approval-status.ts': {
    'grantees.ts': 'It is called only if the app version is below SINCE_VERSION.formerDeployers.',
    'standing.ts': BEFORE_RIGHTS,
    'without-grants.ts': BEFORE_RIGHTS,
  },
  'src/modules/admission/grants/helm.ts': {
    'carried-over.ts': "It says who holds Helm's Secrets by a document from before rules 12.",
  },
  'src/modules/admission/grants/holders.ts': {
    'carried-over.ts': 'It gives rights only for approvals that were used before rules 10.',
  },
  'src/modules/admission/grants/rollout.ts': { 'fields.ts': STORED_FIELDS },
  'src/modules/admission/grants/use.ts': { 'rollout.ts': BEFORE_RIGHTS },
  'src/modules/admission/results/accepted-state.ts': { 'fields.ts': STORED_FIELDS },
  'src/modules/admission/results/record-result.ts': { 'record.ts': BEFORE_RIGHTS },
  'src/modules/admission/results/reviewed-forms.ts': {
    'earlier-deletions.ts': 'It admits something only for proposals from before rules 12.',
  },
  'src/modules/admission/results/transitions.ts': {
    'entries.ts': 'It is called only for the kinds of entries that earlier blocks wrote into a history.',
  },
  'src/state-machine/execute-block.ts': {
    'carried-over.ts': 'It acts only in the first block after an upgrade from before rules 10.',
    'earlier-deletions.ts': 'It acts only in the first block after an upgrade from before rules 12.',
  },
};

const LEGACY_FOLDER = '/legacy/';

function problemsOf(sources: ReadonlyMap<string, string>, importers: Importers): string[] {
  const found = [...sources]
    .filter(([path]) => !path.includes(LEGACY_FOLDER))
    .flatMap(([path, text]) =>
      resolvedImports(path, text)
        .filter((file) => file.includes(LEGACY_FOLDER))
        .map((file) => `${path} imports legacy/${file.split(LEGACY_FOLDER)[1]}`),
    );
  const listed = Object.entries(importers).flatMap(([path, files]) =>
    Object.keys(files).map((file) => `${path} imports legacy/${file}`),
  );
  return [
    ...found.filter((one) => !listed.includes(one)).map((one) => `${one}: use today's rules, or list it with a reason`),
    ...listed.filter((one) => !found.includes(one)).map((one) => `it is no longer true that ${one}: remove the entry`),
  ];
}

test('P9: exactly the listed sources import the code of earlier rules', () => {
  const sources = trackedSources('src', 'webhook', 'cmd', 'tools');
  expect(problemsOf(sources, IMPORTERS)).toEqual([]);
});

test('the check finds a new importer, a new file of a listed importer, and a stale entry', () => {
  const sources = new Map([
    ['src/a/listed.ts', "import { x } from './legacy/x.ts';\nimport { y } from './legacy/y.ts';"],
    ['src/b/new.ts', "export { x } from '../a/legacy/x.ts';"],
    ['src/a/legacy/y.ts', "import { x } from './x.ts';"],
  ]);
  const importers = { 'src/a/listed.ts': { 'x.ts': BEFORE_RIGHTS }, 'src/a/gone.ts': { 'x.ts': BEFORE_RIGHTS } };
  expect(problemsOf(sources, importers)).toEqual([
    expect.stringMatching(/^src\/a\/listed.ts imports legacy\/y.ts/),
    expect.stringMatching(/^src\/b\/new.ts imports legacy\/x.ts/),
    expect.stringMatching(/no longer true that src\/a\/gone.ts imports/),
  ]);
});
