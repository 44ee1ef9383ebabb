/** The tables of the code and of the manual in one form: a line for each entry, as `verify --tables` prints them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LIST_KEYS } from '../../../src/change/canonical/built-in-resources.ts';
import { TOOL_HOOK_ANNOTATIONS } from '../../../src/change/canonical/recreated-objects.ts';
import * as tables from '../../../src/change/canonical/result-tables.ts';
import type { Path } from '../../../src/change/canonical/result-tables.ts';
import { JOB_UID_PLACES } from '../../../src/change/canonical/server-made.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';

export const repositoryFile = (path: string): string => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');
export const PAGE = repositoryFile('docs/reference/evidence-contents.md');

const exported = { ...tables };
const unread = new Set(Object.keys(exported));
function table<Name extends keyof typeof tables>(name: Name): (typeof tables)[Name] {
  unread.delete(name);
  return exported[name];
}

interface Removal {
  readonly of: string;
  readonly since: number;
  readonly path: Path;
  readonly setBy: 'cluster' | 'injector' | 'tool';
}

const { results, reviewedBases, rights } = SINCE_VERSION;
const rows = (of: string, since: number, paths: readonly Path[], setBy: Removal['setBy']): readonly Removal[] => paths.map((path) => ({ of, since, path, setBy }));

/** The code has the other columns as conditions. `contents.test.ts` checks that it behaves as they say. */
export const REMOVALS: readonly Removal[] = [
  ...rows('all', results, table('ASSIGNED_ANNOTATIONS'), 'cluster'),
  ...rows('all', results, [...table('TOOL_ANNOTATIONS'), table('RESTARTED')], 'tool'),
  ...rows('all', reviewedBases, [table('ARGO_INSTALLATION')], 'tool'),
  ...rows('all but selected resources', results, table('TOOL_LABELS'), 'tool'),
  ...rows('hooks', reviewedBases, table('DELETION_MARKS'), 'tool'),
  ...rows('token Secrets', rights, table('OF_TOKEN'), 'cluster'),
  ...Object.entries(table('ASSIGNED')).flatMap(([of, paths]) => rows(of, results, paths, 'cluster')),
  ...Object.entries(table('CA_BUNDLES')).flatMap(([of, paths]) => rows(of, results, paths, 'injector')),
];

const dotted = (path: Path): string => path.join('.');

export const LISTS = {
  'hook annotations': TOOL_HOOK_ANNOTATIONS,
  'hook finalizers': table('HOOK_FINALIZERS'),
  'balancer finalizer': [table('BALANCER')],
  'selected resources': table('SELECTED'),
  'Job maps': [...new Set(JOB_UID_PLACES.map((place) => dotted(place.slice(0, -1))))],
  'Job labels': [...new Set(JOB_UID_PLACES.map((place) => place.at(-1)!))],
  'metadata maps': table('METADATA_MAPS').map(dotted),
  'template counter': [table('TEMPLATE_COUNTER')],
  'unseen fields': table('LEFT_OUT').map(dotted),
  'unordered lists': table('UNORDERED'),
  'recreatable resources': table('RECREATABLE'),
} satisfies Record<string, readonly string[]>;

/** What `result-tables.ts` exports, and none of the above has. */
export const UNREAD: readonly string[] = [...unread];

const line = (...cells: readonly (string | number | undefined)[]): string => cells.join(' | ');
export const lineOf = ({ of, since, path, setBy }: Removal): string => line(of, since, dotted(path.slice(0, -1)), path.at(-1), setBy);

export const ENTRIES_OF_CODE: readonly string[] = [
  ...Object.entries(LIST_KEYS).map(([field, keys]) => line(field, keys.map((names) => names.join(' ')).join('; '))),
  ...REMOVALS.map(lineOf),
  ...Object.entries(LISTS).flatMap(([name, entries]) => entries.map((entry) => line(name, entry))),
].toSorted();

/** The cells of the page's table that has this heading. */
function rowsBelow(heading: string): readonly (readonly string[])[] {
  const text = PAGE.split('\n\n').find((paragraph) => paragraph.startsWith(`${heading}\n`)) ?? '';
  return text.trimEnd().split('\n').slice(2).map((row) => row.slice(2, -2).split(' | '));
}

export const quoted = (text = ''): readonly string[] => [...text.matchAll(/`([^`]+)`/g)].map(([, word = '']) => word);
const plain = (cell = ''): string => quoted(cell)[0] ?? cell.replaceAll('*', '');

export const ENTRIES_OF_PAGE: readonly string[] = [
  ...rowsBelow('| field | element key |').flatMap(([fields, keys = '']) =>
    quoted(fields).map((field) => line(field, keys.split(';').map((names) => quoted(names).join(' ')).join('; '))),
  ),
  ...rowsBelow('| of | from rules | in | remove | set by |').flatMap(([of, since, parent, keys, setBy]) =>
    quoted(keys).map((key) => line(plain(of), since, plain(parent), key, setBy)),
  ),
  ...rowsBelow('| list | entries |').flatMap(([name, entries]) => quoted(entries).map((entry) => line(name, entry))),
].toSorted();
