import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { commitmentOf } from '../../../src/change/canonical/canonical-change.ts';
import { normalForm } from '../../../src/change/canonical/result.ts';
import { verifyBody } from '../../../src/change/index.ts';
import { changeDigests } from '../../../src/codec/change-digest.ts';
import { canonicalJson, fromHex, parseJson, toHex } from '../../../src/codec/index.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { sha256, type Loose, type Plain } from '../../unit/change/reviews.ts';
import { verifier } from '../go/verifier.ts';
import { CASES, job, POD, TOKEN, UID } from './cases.ts';
import { ENTRIES_OF_CODE, LISTS, REMOVALS } from './tables.ts';
import { fileOf, PUBLISHED, vectorOf, VERSIONS, type Vector } from './vectors.ts';

/** The vectors that the verifier refuses, each with its reason. */
function refused(vectors: readonly Vector[]): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-contents-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'vectors.json'), fileOf(vectors.map((one) => ({ ...one, name: `${one.name}, rules ${one.rules}` }))));
  const lines = execFileSync(verifier(), [join(folder, 'vectors.json')]).toString().trimEnd().split('\n');
  expect(lines).toHaveLength(vectors.length);
  return lines.filter((line) => !line.endsWith(': <nil>'));
}

describe('P9 the verifier in Go', { timeout: 300_000 }, () => {
  test('has exactly the entries of the tables in the code', () => {
    expect(execFileSync(verifier(), ['--tables']).toString().trimEnd().split('\n').toSorted()).toEqual(ENTRIES_OF_CODE);
  });

  test('agrees with each published vector', () => {
    expect(refused(parseJson(readFileSync(PUBLISHED)) as unknown as Vector[])).toEqual([]);
  });

  test('agrees with each case under each version of the rules, up to the newest', () => {
    expect(refused(VERSIONS.flatMap((rules) => CASES.map((one) => vectorOf(one, rules))))).toEqual([]);
  });

  test('agrees that the grace period of a running Pod is part of its deletion', () => {
    const forced = vectorOf({ name: 'a forced deletion', of: '/pods', old: { spec: POD }, new: null, request: { options: { gracePeriodSeconds: 0 } } });
    expect(forced.attestation.attributes.gracePeriod).toEqual({ asked: 0, usual: 30 });
    expect(refused([forced])).toEqual([]);
  });

  test('leaves no more out than the code, if each resource has the fields of all others', () => {
    const everything: Plain = structuredClone(job({ 'controller-uid': UID }));
    Object.assign(everything['spec'], POD);
    everything['metadata'].finalizers = [...LISTS['hook finalizers'], ...LISTS['balancer finalizer']];
    for (const { path } of REMOVALS) {
      const parent = path.slice(0, -1).reduce((value: Loose, key, i) => (value[key === '*' ? 0 : key] ??= path[i + 1] === '*' ? [] : {}), everything);
      parent[path.at(-1)!] = 'YQ==';
    }
    const hook: Plain = structuredClone(everything);
    hook['metadata'].annotations['helm.sh/hook'] = 'test';
    const objects = Object.entries({ plain: everything, hook, token: { ...everything, ...TOKEN } });
    const cases = [...new Set(CASES.map(({ of }) => of))].flatMap((of) => objects.map(([name, old]) => ({ name: `${name} of ${of}`, of, old, new: { ...old, note: 'new' } })));
    const vectors = cases.map((one) => vectorOf(one));
    expect(vectors.filter(({ attestation }) => attestation.commitment.result === undefined)).toEqual([]);
    expect(refused(vectors)).toEqual([]);
  });

  const SALT = '00'.repeat(32);
  const commit = (salt: string, value: unknown): Hash => commitmentOf(fromHex(salt), canonicalJson(value), sha256);

  /** What a dishonest node would sign: all hashes fit the changed body and commitment. */
  function forged(name: string, edit: (commitment: Plain, body: Plain) => unknown): Vector {
    const honest = vectorOf(CASES.find((one) => one.name === name)!);
    const [commitment, body]: Loose[] = [structuredClone(honest.attestation.commitment), structuredClone(honest.body)];
    edit(commitment, body);
    const { attributes } = honest.attestation;
    const attestation = { attributes, commitment, digest: changeDigests(sha256, attributes, commitment), bodyHash: toHex(sha256(canonicalJson(body))) as Hash };
    // Without rules, as in a bundle: any normal form may fit.
    return { name, rules: 0, attestation, body };
  }

  test.each<[string, string, (commitment: Plain, body: Plain) => unknown]>([
    ['a result that hides a chosen token', 'a chosen token', (commitment, body) => {
      const result = normalForm(body['change'].new, { group: '', resource: 'secrets' });
      Object.assign(commitment, { base: null, result: commit((body['salts'].result = SALT), { v: 1, result }) });
    }],
    ['a scaling that claims to leave the replicas alone', 'a scaling', (commitment) => (commitment['replicas'].was = 3)],
    ['a restart without its mark', 'a second restart', (commitment) => delete commitment['restart']],
    ['a claim that may be created again', 'a new hook of /persistentvolumeclaims', (commitment) => (commitment['passing'] = true)],
    ['a strict digest that hides a changed status', 'a changed status', (commitment, body) => {
      const { change } = structuredClone(Object.assign(body, { v: 2 }));
      for (const side of ['old', 'new']) delete change[side].status;
      commitment['strict'] = commit(body['salts'].strict, change);
    }],
  ])('refuses %s, as the plugin does', (_what, name, edit) => {
    const lie = forged(name, edit);
    expect(() => verifyBody(canonicalJson(lie.body), lie.attestation, sha256)).toThrow();
    expect(refused([lie])).toHaveLength(1);
    expect(refused([forged(name, () => undefined)])).toEqual([]);
  });
});
