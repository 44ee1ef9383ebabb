/** Errors in manifests name the file and its real line. The plugin finds them by the words of kubectl and the API server, so both are real here. */
import { expect, test } from 'vitest';
import { Pipeline, TIMEOUT_MS } from './harness/pipeline.ts';
import { withCompany } from './harness/with-playground.ts';

const world = withCompany();
const step = { timeout: TIMEOUT_MS };

const configMap = (name: string): string =>
  `---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n  key: value\n`;
/** The lines 1 to 14. Only our own parser would refuse its repeated key. */
const VALID = configMap('a').replace('data:\n  key: value', 'data: {key: 1a,\n  key: 2a}') + configMap('b');
const broken = (from: string, to: string): string => VALID + configMap('c').replace(from, to);
const TAB = broken('  key', '\tkey');
const JSON_OBJECT = '{"apiVersion": "v1", "kind": "ConfigMap",\n "metadata": {"name": "é"}}\n';

async function refusal(flags: string, files: Readonly<Record<string, string>>): Promise<string> {
  const pipeline = new Pipeline(world, 'alice');
  for (const [name, text] of Object.entries(files)) pipeline.write(name, text);
  const { code, shown } = await pipeline.run(`kubectl chain propose change -n shop --dry-run ${flags}`);
  expect(code, shown).toBe(1);
  return shown;
}

test.each([
  ['a tab', TAB, /:21: .*Tabs are not allowed/],
  ['a tab, with the line endings of Windows', `\ufeff${TAB.replaceAll('\n', '\r\n')}`, /:21: .*Tabs/],
  ['a wrong indentation', broken('name: c', 'name: c: d'), /:19: /],
  ['an alias without an anchor', broken('value', '*value'), /:21: .*alias without an anchor/],
  ['a template', broken('value', '{{ .Values.a }}'), /:21: .*render it first/],
  ['a missing kind', broken('kind: ConfigMap\n', ''), /:16: .*it has no kind/],
  ['a list as a name', broken('name: c', 'name: [c]'), /:19: .*cannot unmarshal array/],
  ['a fault in a stream of JSON', JSON_OBJECT.repeat(2) + JSON_OBJECT.replace('}}', '} 1}'), /:6: .*invalid character/],
  ['a field that the API server does not know', broken('\ndata', '\ndate'), /:20: .*unknown field "date"/s],
  ['a number that the API server refuses', broken('value', '7'), /:21: .*cannot unmarshal number/s],
  ['a name that the API server refuses', broken('name: c', 'name: C_'), /:19: .*is invalid/s],
])('%s is reported at its line in a later document', step, async (_name, text, said) => {
  expect(await refusal('-f all.yaml', { 'all.yaml': text })).toMatch(new RegExp(`error: all.yaml${said.source}`, 's'));
});

test.each([
  ['standard input', '-f - < app/b/all.yaml', 'standard input:21: '],
  ['a directory', '-R -f app', 'app/b/all.yaml:21: '],
  ['a kustomization', '-k overlay', 'app/b/all.yaml:21: '],
])('a fault in %s is reported at its line', step, async (_name, flags, place) => {
  const files = {
    'app/a/all.yaml': configMap('d'),
    'app/b/all.yaml': TAB.replace('key: 2a', 'other: 2a'),
    'app/Kustomization': 'resources: [a/all.yaml, b/all.yaml]\n',
    'overlay/kustomization.yaml': 'resources: [../app]\n',
  };
  expect(await refusal(flags, files)).toContain(`error: ${place}`);
});

test('an unknown field of a kustomization is reported at its line', step, async () => {
  const files = { 'app/kustomization.yaml': 'namePrefix: a\nresource: [all.yaml]\n' };
  expect(await refusal('-k app', files)).toContain('error: app/kustomization.yaml:2: ');
});
