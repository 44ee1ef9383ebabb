import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runChainNode } from '../fault/harness/node-run.ts';
import { StoredState } from './state.ts';

test.each([
  ['a943ee48', 'alpha'],
  ['fb6b2fdd', 'alpha'],
  ['fb6b2fdd-company', 'acme'],
])('P9: the signed and encrypted backup in %s restores the data and the keys', (release, org) =>
  StoredState.use(release, async ({ folder }) => {
    const node = join(folder, 'orgs', org);
    const run = (...words: readonly string[]) => runChainNode([...words, `--config=${join(node, 'node.yaml')}`]);
    const secrets = ['node/keys/vote.pem', 'node/tls/peer.key', 'data/cluster-keys/main.key'];
    const contents = async () => ({
      report: JSON.parse((await run('fsck', '-o', 'json')).stdout) as unknown,
      secrets: secrets.map((name) => readFileSync(join(node, name), 'hex')),
    });
    const before = await contents();
    expect(before.report).toMatchObject({ ok: true });
    for (const lost of ['data', ...secrets]) rmSync(join(node, lost), { recursive: true, force: true });

    const stored = join(import.meta.dirname, release);
    const restore = ['restore', `--from=${join(stored, 'backup.tar.gz.age')}`];
    expect((await run(...restore)).stderr).toContain('BACKUP_ENCRYPTED');
    const { code, stderr } = await run(...restore, `--identity=${join(stored, 'backup.identity')}`);
    expect(code, stderr).toBe(0);
    expect(await contents()).toEqual(before);
  }),
);
