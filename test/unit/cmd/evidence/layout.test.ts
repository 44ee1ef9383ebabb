import { appendFileSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { writeFolder } from '../../../../cmd/kubectl-chain/core/terminal/files.ts';
import { cleanUp, newWorld, type World } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

async function expectAccountChecked(world: World, folder: string, genesis: string, account: string): Promise<void> {
  const verdict = async (): Promise<unknown> =>
    JSON.parse((await world.run('verify', '--bundle', folder, '--offline', '--genesis', genesis, '-o=json')).out);
  expect(await verdict()).toMatchObject({ outcome: 'MATCH', account: { provenComplete: true } });
  appendFileSync(join(folder, account), '{}\n');
  expect(await verdict()).toMatchObject({ outcome: 'TAMPERED' });
}

test.each([7, 11])('P9 a period of rules %i is exported in layout 3, and its account is checked', async (rules) => {
  const audited = Audited.found({ appVersion: rules });
  const { world, chain } = audited;
  audited.approved();
  const folder = mkdtempSync(join(world.home, 'export-'));
  const { out } = await world.run('export', '--since=2001-01-01', '--out', folder, '-o=json');
  expect(JSON.parse(out)).toMatchObject({ layout: 3, rules });
  expect(readdirSync(folder).join(' ')).toBe(
    'account.jsonl approvals first.tlog-proof genesis.json last.tlog-proof log.jsonl',
  );
  await expectAccountChecked(world, folder, chain.app.genesisHash, 'account.jsonl');
});

// Releases 0.4 to 0.6 wrote such exports. Those of earlier releases are in test/released.
test('P9 a stored period in layout 2 verifies, and its hidden account is checked', async () => {
  const stored = brotliDecompressSync(readFileSync(join(import.meta.dirname, 'layout-2.json.br'))).toString();
  const { genesis, files } = JSON.parse(stored) as { genesis: string; files: Record<string, string> };
  const world = newWorld();
  const folder = join(world.home, 'export');
  for (const [name, text] of Object.entries(files))
    writeFolder(join(folder, dirname(name)), new Map([[basename(name), Buffer.from(text)]]));
  await expectAccountChecked(world, folder, genesis, '.account.jsonl');
});
