import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CheckedManifests, checkStream } from '../../../../cmd/kubectl-chain/core/cluster/manifests/source.ts';
import { documentsOf } from '../../../../cmd/kubectl-chain/core/terminal/files.ts';
import type { Terminal } from '../../../../cmd/kubectl-chain/core/terminal/terminal.ts';

const MIB = 1024 * 1024;
const EXPANDS = 'YAML aliases expand to more than the limit';

type Files = Readonly<Record<string, string | Buffer>>;

function folderWith(files: Files): string {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-manifests-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

/** Its aliases add 5 MB, so the budget has room for one, but not for two. */
const HALF = `a: &a ${'x'.repeat(100_000)}\nb: [${'*a,'.repeat(50)}]\n`;
const BOMB = `${HALF}c: [${'*a,'.repeat(50)}]\n`;
const INLINE = `|\n${BOMB.replaceAll(/^(?=.)/gm, '      ')}`;
const checkText = (text: string) => new CheckedManifests().check({ filename: ['-'] }, text);
const checkKustomization = (files: Files) => new CheckedManifests().check({ kustomize: folderWith(files) });

test('the documents, files and sources of a command share one budget for aliases', async () => {
  expect(() => checkText(`${HALF}---\n${HALF}`)).toThrow(`standard input:5: ${EXPANDS}`);
  expect(() => checkStream(`---\n${HALF}---\n# Source: web/b.yaml\n${HALF}`)).toThrow(`web/b.yaml: ${EXPANDS}`);
  const folder = folderWith({ 'a.yaml': HALF, 'b.yaml': HALF });
  expect(() => new CheckedManifests().check({ filename: [folder] })).toThrow(`b.yaml:2: ${EXPANDS}`);
  await expect(documentsOf({} as Terminal, [folder], 'policy')).rejects.toThrow(/b.yaml:2:\d+: YAML aliases expand/);
  const manifests = new CheckedManifests();
  manifests.check({ filename: ['-'] }, HALF);
  expect(() => manifests.check({ filename: [join(folder, 'a.yaml')] })).toThrow(EXPANDS);
});

test.each([
  ['a syntax that only kubectl accepts', `${BOMB}d:\n  e: [\n1]\n`],
  ['more tokens than our parser reads', `${'#\n'.repeat(200_001)}${BOMB}`],
  ['a line break that only kubectl knows', BOMB.replace('\nc:', '\n#\x85c:')],
  ['lines that begin like JSON', `{a: &a ${'x'.repeat(100_000)}, b: [ # }\n{c: [${'*a,'.repeat(100)}]}]}`],
])('aliases are also limited in a document with %s', { timeout: 60_000 }, (_name, text) => {
  expect(() => checkText(text)).toThrow('YAML aliases');
});

test.each([
  ['aliases and repeated keys', 'a: &a {b: 1}\nc: *a\nc: {<<: *a}\n'],
  ['a few aliases, and a syntax that only kubectl accepts', 'a: &a {b: 1}\nc: *a\nd:\n  e: [\n*a]\n'],
  ['a script that looks like aliases', `a: |\n  sleep 1 &x\n${'  ls *x\n'.repeat(100)}`],
  ['a large list', `kind: List\nitems:\n- ${'x'.repeat(13 * MIB)}\n`],
  ['many objects in JSON', `{"a": "${'x'.repeat(MIB)}"}\n`.repeat(13)],
])('P9: a manifest with %s is left to kubectl', (_name, text) => {
  expect(() => checkText(text)).not.toThrow();
});

test.each<[string, string, string, Files?]>([
  ['a resource', 'resources: [bomb.yaml]', 'bomb.yaml:3'],
  ['a field in capitals', 'Resources: [bomb.yaml]', 'bomb.yaml:3'],
  ['a base', 'bases: [base]', 'base/b.yaml:3', { 'base/Kustomization': 'resources: [b.yaml]', 'base/b.yaml': BOMB }],
  ['a component', 'components: [c]', 'c/kustomization.yml:3', { 'c/kustomization.yml': BOMB }],
  ['a patch', 'patches: [{path: bomb.yaml}]', 'bomb.yaml:3'],
  ['a patch in the older field', 'patchesStrategicMerge: [bomb.yaml]', 'bomb.yaml:3'],
  ['an inline patch', `patches:\n  - patch: ${INLINE}`, 'kustomization.yaml:5'],
  ['a replacement', 'replacements: [{path: bomb.yaml}]', 'bomb.yaml:3'],
  ['the patch of a transformer', 'transformers: [t/t.yaml]', 'bomb.yaml:3', { 't/t.yaml': 'path: bomb.yaml' }],
  [
    'a base that is used twice',
    'resources: [one, two]',
    'base/half.yaml:2',
    {
      'one/kustomization.yaml': 'resources: [../base]',
      'two/kustomization.yaml': 'resources: [../base]',
      'base/kustomization.yaml': 'resources: [half.yaml]',
      'base/half.yaml': HALF,
    },
  ],
])('the aliases of a kustomization are limited in %s', (_name, text, place, more = {}) => {
  const files = { 'kustomization.yaml': text, 'bomb.yaml': BOMB, ...more };
  expect(() => checkKustomization(files)).toThrow(`${place}: ${EXPANDS}`);
});

test('data files, remote bases, missing files and cycles are left to kustomize', () => {
  const text = `resources: [., missing.yaml, 'https://git.example/base']\nconfigMapGenerator: [{name: a, files: [bomb.yaml]}]`;
  expect(() => checkKustomization({ 'kustomization.yaml': text, 'bomb.yaml': BOMB })).not.toThrow();
});

test('a file in UTF-16 is refused if kustomize would silently drop its later documents', () => {
  const check = (text: string) =>
    checkKustomization({
      'kustomization.yaml': 'resources: [a.yaml]',
      'a.yaml': Buffer.from(`\ufeff${text}`, 'utf16le'),
    });
  expect(() => check('# x\r\n---\r\na: 1\r\n')).not.toThrow();
  expect(() => check('a: 1\r\n---\r\nb: 2\r\n')).toThrow('a.yaml: kustomize reads only the first document');
});

test('a manifest in a code page of Windows is refused, unless only its comments would change', () => {
  const check = (content: string | Buffer) =>
    new CheckedManifests().check({ filename: [folderWith({ 'a.yaml': content })] });
  expect(() => check(Buffer.from('a: 1\nb: café\n', 'latin1'))).toThrow('a.yaml:2: this line contains invalid');
  expect(() => check(Buffer.from('a: 1 # café\n', 'latin1'))).not.toThrow();
  expect(() => check('a: \ufffd\n')).not.toThrow();
});
