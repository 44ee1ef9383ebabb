import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  configFile,
  parseHomeConfig,
  readHomeConfig,
  writeHomeConfig,
} from '../../../../cmd/kubectl-chain/core/terminal/home.ts';
import { expectCode } from '../../codec/expect-code.ts';

const config = (endpoints: string): string => `chains:
  - name: prod
    genesisHash: "${'ab'.repeat(32)}"
    endpoints: ${endpoints}
    caBundle: all.crt
`;

test('an endpoint may have its own authority, others use the common one; written configurations can be read again', () => {
  const home = mkdtempSync(join(tmpdir(), 'kubectl-chain-home-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const text = config('["https://a.example:7001", {url: "https://b.example:7001", caBundle: b.crt}]');
  const read = parseHomeConfig('config.yaml', text);
  expect(read.chains[0]).toMatchObject({
    endpoints: ['https://a.example:7001', 'https://b.example:7001'],
    caBundle: 'all.crt',
    caBundles: { 'https://b.example:7001': 'b.crt' },
  });
  writeHomeConfig(home, read);
  expect(readHomeConfig(home)).toEqual(read);
  expect(configFile(home)).toContain(home);
  const plain = parseHomeConfig('config.yaml', config('["https://a.example:7001"]'));
  expect(plain.chains[0]).not.toHaveProperty('caBundles');
});

test.each([
  ['{url: "http://b.example", caBundle: b.crt}', 'must be an https URL'],
  ['{url: "https://b.example", ca: b.crt}', 'ca'],
  ['"http://b.example"', 'chains[0].endpoints[0]: must be an https URL'],
  ['7', ''],
])('%s is an error with its position', (endpoint, problem) => {
  const payload = expectCode('CLI_CONFIG', () => parseHomeConfig('config.yaml', config(`[${endpoint}]`)));
  expect(payload).toMatchObject({ line: 4 });
  expect(payload['problem']).toContain(problem);
});

test('a key without a value counts as absent', () => {
  expect(parseHomeConfig('config.yaml', 'chains:\ndefaultKey:\n')).toEqual({ chains: [], defaultKey: '' });
  expect(parseHomeConfig('config.yaml', `${config('')}    cluster:\n`).chains).toStrictEqual([
    { name: 'prod', genesisHash: 'ab'.repeat(32), endpoints: [], caBundle: 'all.crt', kubeContexts: [] },
  ]);
});

test.each([
  ['chains[1].name: another chain already has this name', 6, config('[]') + config('[]').replace('chains:\n', '')],
  ['chains[0].genesisHash: must be 64 lowercase hexadecimal digits', 3, config('[]').replace('abab', 'ABAB')],
  ['chains[0].genesisHash: a required field is missing', 2, 'chains:\n  - name: prod\n'],
])('an error names its field and line: %s', (problem, line, text) => {
  expect(expectCode('CLI_CONFIG', () => parseHomeConfig('config.yaml', text))).toMatchObject({ line, problem });
});
