import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { verifier } from '../../vectors/go/verifier.ts';
import { createConfigMap, createNamespace, deleteConfigMap, patchConfigMap, proposalOf } from '../harness/objects.ts';
import { twoApprovals } from '../harness/policies.ts';
import { world } from './shared-playground.ts';

const NS = 'exported';
/** Built before the playground starts: beside it, a first compilation can take longer than the test may. */
const VERIFIER = verifier();

test(
  'P9: the verifier that was written from docs/reference/evidence.md verifies approved changes of the newest rules',
  { timeout: 300_000 },
  async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS);
    await committee.enforce(NS, { ...twoApprovals(NS), binding: 'result' });
    const since = new Date().toISOString();
    const changes = [
      () => createConfigMap(playground, 'alice', NS, 'map', { data: { value: '1' } }),
      () => patchConfigMap(playground, 'alice', NS, 'map', { value: '2' }),
      () => deleteConfigMap(playground, 'alice', NS, 'map'),
    ];
    for (const change of changes) {
      await committee.approve(proposalOf(await change()), ['bob', 'carol']);
      expect(await change()).toMatchObject({ message: '' });
    }

    const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-exported-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const audit = ['audit', 'configmap/map', `-n=${NS}`, '--decision=ADMITTED', '-o=jsonpath={.items[*].index}'];
    const { stdout, stderr } = await playground.chain(null, audit);
    const indexes = stdout.trim().split(' ');
    expect(indexes, stderr).toHaveLength(changes.length);
    for (const index of indexes) {
      const out = join(folder, index);
      expect(await playground.chain('alice', ['export', index, `--out=${out}`])).toMatchObject({ code: 0 });
      const verdict: unknown = JSON.parse(execFileSync(VERIFIER, [playground.state.genesisHash, out]).toString());
      expect(verdict).toMatchObject({ outcome: 'MATCH', decision: 'ADMITTED', dsse: 'valid', index: Number(index) });
    }

    const period = join(folder, 'period');
    expect(await playground.chain(null, ['export', `--since=${since}`, `--out=${period}`])).toMatchObject({ code: 0 });
    const verified = await playground.chain(null, ['verify', `--bundle=${period}`, '--offline']);
    for (const index of indexes)
      expect(verified.stdout).toMatch(
        new RegExp(`^record/${index} .*: approved by \\S+ and \\S+, as policy ${NS} required`, 'm'),
      );
    const verdict: unknown = JSON.parse(execFileSync(VERIFIER, [playground.state.genesisHash, period]).toString());
    expect([verified.code, verdict]).toMatchObject([0, { outcome: 'MATCH' }]);
  },
);
