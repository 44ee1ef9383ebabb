import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { verifyBody, type Attested } from '../../../src/change/body.ts';
import { verifyBundle } from '../../../src/client/bundle.ts';
import { canonicalJson } from '../../../src/codec/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { verifier } from './verifier.ts';

const examples = resolve(import.meta.dirname, '../evidence');
const page = readFileSync(resolve(import.meta.dirname, '../../../docs/reference/evidence.md'), 'utf8');
/** The values of the page's example, by the text before them. */
const documented = new Map([...page.matchAll(/^\| (.+?) \| `([^`]+)` \|$/gm)].map(([, name = '', value = '']) => [name, value]));
const genesis = documented.get('genesis hash') as Hash;

type Found = Readonly<Record<string, string | number>>;

describe('a verifier that was written from docs/reference/evidence.md alone', { timeout: 300_000 }, () => {
  let program: string;
  beforeAll(() => {
    program = verifier();
  }, 300_000);
  const verdicts = (...folders: readonly string[]): readonly Found[] =>
    execFileSync(program, [genesis, ...folders]).toString().trimEnd().split('\n').map((line) => JSON.parse(line) as Found); // prettier-ignore

  test('finds the values of the page in its example, and a DSSE tool accepts the statement', () => {
    const [change = {}, file = {}, absent = {}] = verdicts(...['change', 'file', 'absent'].map((name) => join(examples, name)));
    expect(change).toMatchObject({ outcome: 'MATCH', decision: 'ADMITTED', dsse: 'valid' });
    expect(file).toMatchObject({ outcome: 'MATCH', subject: 'contract.pdf', dsse: 'valid' });
    expect(absent).toMatchObject({ outcome: 'NOT_LOGGED' });
    const rows = { origin: 'origin', 'key id of `alpha`': 'keyId', 'root hash of the log': 'root', 'hash of the leaf': 'leafHash', 'subject of the statement': 'subject', 'key of the signer': 'signer', 'state root': 'stateRoot', 'time of the record': 'timeMs' }; // prettier-ignore
    for (const [row, field] of Object.entries(rows)) expect([row, documented.get(row)]).toEqual([row, String(change[field])]);
  });

  test.each(['change', 'file', 'absent'])('agrees with kubectl chain about the example `%s`', (name) => {
    const folder = join(examples, name);
    const files = new Map(readdirSync(folder).map((file) => [file, new Uint8Array(readFileSync(join(folder, file)))]));
    const { record, atMs } = verifyBundle(files, genesis);
    const [found = {}] = verdicts(folder);
    expect([record?.index ?? -1, record?.timeMs ?? atMs, record?.signer ?? undefined]).toEqual([found['index'], found['timeMs'], found['signer']]); // prettier-ignore
  });

  test('accepts the examples of approvals, and derives every commitment and digest of the contents', () => {
    const hash = /`([0-9a-f]{64})`/.exec(readFileSync(resolve(import.meta.dirname, '../../../docs/reference/evidence-approvals.md'), 'utf8'))?.[1] ?? '';
    const found = execFileSync(program, [hash, join(examples, 'approved'), join(examples, 'period')]).toString().trimEnd().split('\n');
    expect(found.map((line) => JSON.parse(line) as Found)).toMatchObject([{ outcome: 'MATCH', approval: { approvers: ['beta/bob', 'gamma/ann'] } }, { outcome: 'MATCH' }]);
    const contents = join(examples, 'contents.json');
    const cases = JSON.parse(readFileSync(contents, 'utf8')) as { name: string; body: unknown; attestation: Attested }[];
    expect(execFileSync(program, [contents]).toString()).toBe(cases.map(({ name }) => `${name}: <nil>\n`).join(''));
    for (const { body, attestation } of cases) verifyBody(canonicalJson(body), attestation, nativeBackend.sha256);
  });

  test('refuses every changed file', () => {
    const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-bundle-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    // Repeats what the proofs say, for other tools.
    const names = readdirSync(join(examples, 'change')).filter((name) => name !== 'tlog-policy');
    for (const name of names) {
      cpSync(join(examples, 'change'), join(folder, name), { recursive: true });
      const bytes = readFileSync(join(folder, name, name));
      const middle = Math.floor(bytes.length / 2);
      bytes[middle] = (bytes[middle] ?? 0) ^ 1;
      writeFileSync(join(folder, name, name), bytes);
    }
    const all = verdicts(...names.map((name) => join(folder, name)));
    const accepted = names.filter((_name, i) => all[i]?.['outcome'] !== 'TAMPERED' && all[i]?.['dsse'] === 'valid');
    expect(accepted).toEqual([]);
  });
});
