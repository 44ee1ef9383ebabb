/** A namespace in which something runs goes to a team. */
import { expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { openFindings } from '../harness/findings.ts';
import { asAdmin } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';

const PRICES = JSON.stringify({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'prices', namespace: 'shop' },
  data: { tea: '3' },
});
const WIDGETS = {
  metadata: { name: 'widgets.shop.example' },
  spec: {
    group: 'shop.example',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
};

const world = withCompany({
  company: {},
  beforeInstall: async (playground) => {
    await asAdmin(playground, 'POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', WIDGETS);
  },
});

const kubectl = async (user: string, line: string, stdin = ''): Promise<string> =>
  (await world.playground.kubectl(user, ['--namespace=shop', ...line.split(' ')], { stdin })).shown;
const run = async (line: string, stdin = ''): Promise<string> =>
  (await world.playground.chain('alice', [...line.split(' '), '--context=alice'], { stdin })).shown;
/** For the commands that take no key. */
const read = async (line: string): Promise<string> =>
  (await world.playground.chain(null, [...line.split(' '), '--context=alice'])).shown;

async function decide(line: string): Promise<string> {
  const shown = await run(`propose ${line} --yes`);
  await world.committee.approve(proposalIn(shown), ['alice', 'bob'], 'EXECUTED');
  return shown;
}

test('P1 drift is still corrected after the handover, and CRDs need the committee', { timeout: 600_000 }, async () => {
  await world.playground.chain(null, ['status', '--wait-for=healthy', '--timeout=90s']);
  await world.committee.approve(proposalIn(await run('propose change -f=- --yes', PRICES)), ['alice', 'bob']);
  expect(await kubectl('alice', 'apply -f=-', PRICES)).toContain('configmap/prices created');
  await decide('exemption --actor mallory --resource configmaps -n shop');
  const since = new Date().toISOString();
  await decide('team pay --add bob,carol');
  expect(await decide('govern shop --team pay')).not.toContain('Weakenings');

  expect(await kubectl('mallory', 'patch configmap prices -p={"data":{"tea":"4"}}')).toContain('patched');
  expect(await kubectl('alice', 'apply -f=-', PRICES)).toContain('configmap/prices configured');

  const refusal = await kubectl('alice', 'delete crd widgets.shop.example');
  expect(refusal).toContain('GOVERNANCE_VOTES_REQUIRED');
  const shown = JSON.parse(await run(`show proposal/${proposalIn(refusal)} -o=json`)) as object;
  expect(JSON.stringify(shown).match(/"policy":"[^"]*"/g)).toContain('"policy":"cluster-wide"');
  expect(JSON.stringify(shown)).not.toContain('"policy":"shop"');
  expect(await openFindings(world.committee.reader)).toEqual([]);

  expect(await read('who-can shop')).toMatch(/^Owner +team pay: bob and carol$/m);
  const layers = await read('check -o=name');
  expect(layers).toMatch(/^layer\//m);
  expect(layers).not.toMatch(/layer\/(committee|teams)/);
  const report = await run(`report --since=${since} -o=jsonl`);
  expect(report).toContain('"level":"green"');
  expect(report).toMatch(/"committees":\[\{"org":"acme".*"owners":\[\{"team":"pay"/);
});
