/** What the README's installation tells its auditor. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { asAdmin, call } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';

const PODS = '/api/v1/namespaces/chain/pods';
const LONG = { timeout: 240_000 };

const world = withCompany({ company: { onCall: ['bob'], mayRepair: ['bob'] } }, () => healthy());

async function chain(member: string | null, line: string): Promise<string> {
  const { code, stdout, shown } = await world.playground.chain(member, line.split(' '));
  expect(code, shown).toBe(0);
  return stdout;
}

const healthy = async (): Promise<void> => {
  await chain(null, 'status --wait-for healthy --timeout 90s');
};

const create = (name: string) => world.playground.kubectl('bob', ['create', 'configmap', name, '-n', 'shop']);

/** The flags for the time in which `body` runs. */
async function during(body: () => Promise<void>): Promise<string> {
  const since = new Date().toISOString();
  await body();
  return `--since ${since} --until ${new Date().toISOString()}`;
}

/** The first lines and the banner of a period. The table, the page and an export must agree on them. */
async function accountOf(period: string): Promise<{ lines: readonly string[]; banner: string | undefined }> {
  // A block after the period proves its end.
  await asAdmin(world.playground, 'POST', '/api/v1/namespaces/default/configmaps', { metadata: { generateName: 'a' } });
  const [table, page] = [await chain(null, `report ${period}`), await chain(null, `report ${period} -o html`)];
  const folder = mkdtempSync(join(world.playground.layout.dir, 'export-'));
  await chain(null, `export ${period} --out ${folder}`);
  const verdict = await chain(null, `verify --bundle ${folder} --offline ${period} -o jsonpath={.reason}`);
  const [title = '', ...lines] = table.split('\n\n')[0]?.trimEnd().replaceAll('\n  ', ' ').split('\n') ?? [];
  for (const text of [title, lines.join(' ')]) expect(verdict).toContain(text);
  for (const line of lines) expect(page.replaceAll(/<[^>]*>/g, '')).toContain(line.replace(/^- /, ''));
  return { lines, banner: /class="verdict (\w+)"/.exec(page)?.[1] };
}

test('P4: an author and a colleague are two people, and reading the chain is no change', LONG, async () => {
  const { playground, committee } = world;
  const period = await during(async () => {
    for (const name of ['acme-0', 'other-0']) {
      const spec = { containers: [{ name: 'main', image: 'main:1' }] };
      await asAdmin(playground, 'POST', PODS, { metadata: { name }, spec });
      // The API server looks for the Pod's kubelet only after admission.
      const { message } = await call(playground, 'bob', `${PODS}/${name}/portforward`, { method: 'POST' });
      expect(message).toContain('does not have a host assigned');
    }
    await committee.approve(proposalIn((await create('prices')).stderr), ['bob', 'carol']);
    expect(await create('prices')).toMatchObject({ code: 0 });
  });
  expect((await chain(null, 'audit -n chain --operation CONNECT -o jsonpath={.items[*].name}')).trim()).toBe('other-0');
  expect(await accountOf(period)).toEqual({
    lines: ['1 change: 1 by two people.', 'Exceptions: none.', expect.stringMatching(/^Also recorded: /)],
    banner: 'green',
  });
});

test('P6: a period that ends while the member on call repairs without the node is red', LONG, async () => {
  await world.playground.stopNode(0);
  const period = await during(async () => expect(await create('fix')).toMatchObject({ code: 0 }));
  await world.playground.startNode(0);
  await expect.poll(() => chain(null, `report ${period}`), { timeout: 90_000, interval: 2_000 }).toContain('1 gap');
  expect(await accountOf(period)).toMatchObject({
    lines: expect.arrayContaining([expect.stringMatching(/^- 1 gap in the records \(unresolved\)/)]),
    banner: 'red',
  });
});
