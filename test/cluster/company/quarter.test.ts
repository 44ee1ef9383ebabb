/** An ordinary quarter, with a restart and a night's repair. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Summary } from '../../../cmd/kubectl-chain/audit/report/collect.ts';
import { asAdmin } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';

const SOON = { timeout: 90_000, interval: 2_000 };

const world = withCompany({ company: { onCall: ['bob'], mayRepair: ['bob'] } }, async () => {
  await chain(null, 'status --wait-for healthy --timeout 90s');
});

async function chain(member: string | null, line: string): Promise<string> {
  const { code, stdout, shown } = await world.playground.chain(member, line.split(' '));
  expect(code, shown).toBe(0);
  return stdout;
}

async function summaryOf(flags: string): Promise<Summary> {
  const { stdout } = await world.playground.chain(null, `report ${flags} -o jsonl`.split(' '));
  return JSON.parse(stdout.split('\n')[0] || '{}') as Summary;
}

test(
  'P6: a restart leaves the report green, and so does a repair once it is ratified',
  { timeout: 400_000 },
  async () => {
    const { playground } = world;
    const since = `--since ${new Date().toISOString()}`;
    await playground.stopNode(0);
    await playground.startNode(0);
    await expect
      .poll(() => summaryOf(`${since} -n shop`), SOON)
      .toMatchObject({ verdict: { level: 'green' }, occurrences: [{ kind: 'gap', count: 1, harmless: 1 }] });

    await playground.stopNode(0);
    expect(await playground.kubectl('bob', ['create', 'configmap', 'fix', '-n', 'shop'])).toMatchObject({ code: 0 });
    await playground.startNode(0);
    await expect
      .poll(async () => (await summaryOf(`${since} -n shop`)).verdict, SOON)
      .toMatchObject({
        level: 'red',
        notes: expect.arrayContaining([expect.stringContaining('nor undone (finding/1)')]) as string[],
      });

    const proposal = (await chain('alice', 'propose ratify 1 --yes -o jsonpath={.proposal}')).trim();
    for (const member of ['alice', 'carol']) await chain(member, `approve ${proposal} --yes`);
    await expect
      .poll(() => summaryOf(`${since} -n shop`), SOON)
      .toMatchObject({
        verdict: { level: 'green' },
        occurrences: [
          { kind: 'finding', harmless: 1 },
          // Without a second round of canaries between them, the two outages are one gap.
          { kind: 'gap' },
        ],
      });

    const period = `${since} --until ${new Date().toISOString()}`;
    // A block after the period proves its end.
    await asAdmin(playground, 'POST', '/api/v1/namespaces/default/configmaps', { metadata: { generateName: 'a' } });
    const folder = mkdtempSync(join(playground.layout.dir, 'export-'));
    await chain(null, `export ${period} --out ${folder}`);
    expect(await chain(null, `verify --bundle ${folder} --offline ${period} -o jsonpath={.reason}`)).toMatch(
      /The controls held in cluster .* \(green\)/,
    );
  },
);
