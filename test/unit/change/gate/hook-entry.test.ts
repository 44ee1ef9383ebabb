import { describe, expect, test } from 'vitest';
import {
  clusterOperators,
  hookClientHash,
  hookEntryHash,
  hookEntryProblems,
  isAsVoted,
  isHookEntry,
  RECORD_HOOK,
  webhookConfiguration,
  withoutOperators,
} from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { EDITIONS } from '../../../../src/change/exclusions/exclusion-list.ts';
import { hookEntryName } from '../../../../src/change/gate/hook-entry.ts';
import { RECORD_ENTRY } from '../../../../src/change/gate/webhook-configuration.ts';

const made = (): JsonObject => {
  const configuration = webhookConfiguration({
    name: 'kubectl-chain',
    hooks: [{ name: 'east', url: 'https://east.example/admit', caBundle: 'AAAA' }],
  }) as unknown as { webhooks: readonly JsonObject[] };
  // The entry as the API server shows it, with defaults.
  return { ...configuration.webhooks[0], namespaceSelector: {}, objectSelector: {} };
};

test('the generated entry, with any address and authority, is not narrower', () => {
  expect(hookEntryProblems(made(), 'east', undefined)).toEqual([]);
});

test.each<[string, JsonObject]>([
  ['failurePolicy', { failurePolicy: 'Ignore' }],
  ['matchConditions', { matchConditions: [] }],
  ['matchPolicy', { matchPolicy: 'Exact' }],
  ['namespaceSelector', { namespaceSelector: { matchLabels: { a: 'b' } } }],
  ['objectSelector', { objectSelector: { matchExpressions: [{ key: 'a', operator: 'Exists' }] } }],
  ['rules', { rules: [] }],
  ['sideEffects', { sideEffects: 'None' }],
  ['timeoutSeconds', { timeoutSeconds: 1 }],
  ['later', { later: true }],
])('a changed %s is named, and the entry counts as different', (field, change) => {
  const entry = { ...made(), ...change };
  expect(hookEntryProblems(entry, 'east', undefined)).toEqual([field]);
  expect(hookEntryHash(entry, nativeBackend.sha256)).not.toBe(hookEntryHash(made(), nativeBackend.sha256));
});

test('a gate for chosen namespaces selects exactly these; a wider or narrower selector, or none, is a finding', () => {
  const exclusions = { namespaces: ['shop', 'bank'] };
  const hook = { name: 'east', url: 'https://east.example/admit', caBundle: 'AAAA' };
  const { webhooks } = webhookConfiguration({ name: 'x', hooks: [hook], record: hook, exclusions }) as { webhooks: readonly JsonObject[] };
  const selecting = (...values: string[]) => ({ matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }] });
  for (const [i, name] of ['east', RECORD_HOOK].entries()) {
    const entry = webhooks[i]!;
    expect(entry).toMatchObject({ rules: [{ scope: 'Namespaced' }], namespaceSelector: selecting('bank', 'shop') });
    expect(hookEntryProblems({ ...entry, objectSelector: {} }, name, { namespaces: ['bank', 'shop'] })).toEqual([]);
    for (const namespaceSelector of [{}, selecting('bank'), selecting('bank', 'shop', 'x')])
      expect(hookEntryProblems({ ...entry, namespaceSelector }, name, exclusions)).toEqual(['namespaceSelector']);
    expect(hookEntryProblems(entry, name, {})).toEqual(['namespaceSelector', 'rules']);
  }
  expect(hookEntryProblems(made(), 'east', exclusions)).toEqual(['namespaceSelector', 'rules']);
}); // prettier-ignore

test('another address or authority is another entry', () => {
  const entry = { ...made(), clientConfig: { url: 'https://west.example/admit', caBundle: 'AAAA' } };
  expect(hookEntryHash(entry, nativeBackend.sha256)).not.toBe(hookEntryHash(made(), nativeBackend.sha256));
});

test('a vote announces a Service by its url', () => {
  const { sha256 } = nativeBackend;
  const service = { namespace: 'chain', name: 'gate', path: '/admit' };
  const announced = hookClientHash({ url: 'https://gate.chain.svc:443/admit', caBundle: 'AAAA' }, sha256);
  expect(hookClientHash({ service, caBundle: 'AAAA' }, sha256)).toBe(announced);
  expect(hookClientHash({ service: { ...service, port: 443 }, caBundle: 'AAAA' }, sha256)).toBe(announced);
  expect(hookClientHash({ service: { ...service, port: 444 }, caBundle: 'AAAA' }, sha256)).not.toBe(announced);
  expect(hookClientHash({ service, caBundle: 'BBBB' }, sha256)).not.toBe(announced);
});

describe('an entry that an earlier version installed (P9)', () => {
  const { sha256 } = nativeBackend;
  const address = { url: 'https://east.example/admit', caBundle: 'AAAA' };
  const options = { name: 'x', hooks: [{ name: 'east', ...address }], record: { name: 'record', ...address } };
  const installed = (edition: number, ...nodeAgents: string[]): readonly JsonObject[] => {
    const exclusions = { edition, nodeAgents };
    return (webhookConfiguration({ ...options, exclusions }) as { webhooks: readonly JsonObject[] }).webhooks;
  };
  const hooks = [
    ['east', 0, ['950c9d7d2c00f0b5f976d091113d5edbcc7dc75c78245a27bfb70b5630b484e2', '0c80a67f0c033a9c713f9493ac608c3eddb86b928a29e49f42b808af1e662fa2']],
    [RECORD_HOOK, 1, ['fb3f1eece9de4f7b043b1cb49a114b72bd5cf693989a543e0f5063d17fdfdf67', 'fb96014f2f7a4391a6fecd756cfccebf0bd5a3167636954251ee412358216b84']],
  ] as const; // prettier-ignore

  test.each(hooks)('is generated identically by this version: %s', (_hook, i, hashes) => {
    expect([1, 2].map((edition) => hookEntryHash(installed(edition)[i]!, sha256))).toEqual(hashes);
  });

  const operators = [
    { user: 'cni', operations: ['UPDATE'], group: '', resources: ['nodes'], names: ['a'], reason: 'r' },
    { user: 'a', operations: ['CREATE'], group: 'x.io', resources: ['b', 'b/status'], namespaces: ['c'], reason: 'r' },
  ] as const;
  const additions = { nodeAgents: ['kwok', 'agent'], namespaces: ['shop'] };

  test.each([
    [1, '5bca1d2a2536845f76992cbf51b36ba34edb73dc258e5b0392deb7625751db8b'],
    [2, 'fbbfdaa0df625b654afb6d5801fb9de7d5446f86f668a487d40d0abead3459ff'],
    [3, '64499d81509ecc4a943878a6c49ad7abf93edb113e3d47028f06516f893f6bb2'],
    [4, '5e06db1ab03a9f77d94176853ceb96f48d60401e636a9c38ee98cc0f29ce277d'],
    [5, '662bab73003abcad3a3f62eb4645b7b8986bd6b5166cf1191552082452f920d2'],
  ])('of edition %i is generated as it was released, with all additions of an installation', (edition, hash) => {
    const configuration = webhookConfiguration({ ...options, exclusions: { ...additions, edition, operators } });
    expect(hookEntryHash(configuration, sha256)).toBe(hash);
  });

  test.each(hooks)('is correct, and stays the same entry after an installation of any other edition: %s', (hook, i) => {
    for (const settings of [{}, additions]) {
      const entries = EDITIONS.map((edition) => {
        const { webhooks = [] } = webhookConfiguration({ ...options, exclusions: { ...settings, edition, operators } });
        expect(isAsVoted(webhooks[i]!, clusterOperators(operators))).toBe(true);
        return withoutOperators(webhooks[i]!, operators).entry;
      });
      const hashes = new Set(entries.map((entry) => hookEntryHash(entry, sha256)));
      expect(hashes.size).toBe(EDITIONS.length);
      for (const entry of entries) {
        expect(hookEntryProblems(entry, hook, settings)).toEqual([]);
        for (const hash of hashes) expect(isHookEntry(entry, hook, hash, sha256)).toBe(true);
      }
    }
  });

  test.each(hooks.flatMap(([hook, i]) => [3, 5, 6].map((edition) => [hook, edition, i] as const)))('is different if anything else was changed in between (P4): %s, edition %i', (hook, edition, i) => {
    const expected = hookEntryHash(installed(1)[i]!, sha256);
    const after = installed(edition)[i]!;
    const conditions = after['matchConditions'] as JsonObject[];
    const lax = conditions.map((condition, k) => (k === conditions.length - 1 ? { ...condition, expression: `${condition['expression'] as string} && false` } : condition));
    for (const other of [installed(edition, 'mallory')[i]!, { ...after, matchConditions: lax }, { ...after, matchConditions: [...conditions, { name: 'x', expression: 'false' }] }, { ...after, clientConfig: { ...address, caBundle: 'BBBB' } }, { ...after, matchConditions: conditions.slice(1) }])
      expect(isHookEntry(other, hook, expected, sha256)).toBe(false);
  }); // prettier-ignore
});

test('the entry that only records may be made stricter, and changed in no other way', () => {
  const { sha256 } = nativeBackend;
  const entry = { name: hookEntryName(RECORD_HOOK), failurePolicy: 'Ignore', timeoutSeconds: 5 };
  const isSame = (changes: JsonObject): boolean =>
    isHookEntry({ ...entry, ...changes }, RECORD_HOOK, hookEntryHash(entry, sha256), sha256);
  expect(entry.name).toBe(RECORD_ENTRY);
  expect([isSame({}), isSame({ failurePolicy: 'Fail' }), isSame({ failurePolicy: 'Fail', timeoutSeconds: 1 })]).toEqual(
    [true, true, false],
  );
});

test('in the entry that only records, Fail is accepted for no other field than failurePolicy', () => {
  expect(hookEntryProblems({ sideEffects: 'Fail' }, RECORD_HOOK, undefined)).toContain('sideEffects');
});
