/** Two teams have an incident in the same night. Bob is on call for pay, Carol for shop, and Alice is in both teams. */
import { expect, test } from 'vitest';
import { allFindings } from '../harness/findings.ts';
import { withCompany } from '../harness/with-playground.ts';

const LONG = { timeout: 300_000 };

const world = withCompany({ company: { onCall: ['bob', 'carol'] } });

const kubectl = async (user: string, line: string): Promise<string> =>
  (await world.playground.kubectl(user, line.split(' '))).shown;
const sign = async (member: string, line: string): Promise<string> =>
  (await world.playground.chain(member, [...line.split(' '), `--context=${member}`, '--yes'])).shown;
const status = async (): Promise<object> =>
  JSON.parse((await world.playground.chain(null, ['status', '-o=json'])).stdout) as object;

function numberIn(text: string, pattern: RegExp): number {
  expect(text).toMatch(pattern);
  return Number(pattern.exec(text)?.[1]);
}

async function decide(line: string): Promise<void> {
  const id = numberIn(await sign('alice', `propose ${line}`), /proposal\/(\d+) proposed/);
  await world.committee.approve(id, ['bob', 'carol'], 'EXECUTED');
}

async function giveNamespacesToTeams(): Promise<void> {
  const { playground } = world;
  await playground.cluster.request('/api/v1/namespaces', { method: 'POST', body: { metadata: { name: 'pay' } } });
  const binding = 'create rolebinding all -n pay --clusterrole=cluster-admin --user=bob --user=carol';
  expect(await kubectl('alice', binding)).toContain('created');
  await decide('team pay --add alice,bob');
  await decide('team shop --add alice,carol');
  for (const team of ['pay', 'shop']) await decide(`govern ${team} --team ${team}`);
  await playground.chain(null, ['install', '--context=alice']);
  await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=90s']);
}

test('two teams use break-glass at once, and a rejected night blocks only its own team', LONG, async () => {
  await giveNamespacesToTeams();
  expect(await kubectl('bob', 'create configmap fix -n pay')).toContain('breakglass open -n pay --incident ID');
  expect(await sign('carol', 'breakglass open -n pay --incident PAY-1')).toContain('Ask bob');
  expect(await sign('bob', 'breakglass open -n pay --incident PAY-1')).toMatch(/breakglass\/\d+ opened/);
  const shop = numberIn(await sign('carol', 'breakglass open -n shop --incident SHOP-1'), /breakglass\/(\d+) opened/);
  expect(await kubectl('bob', 'create configmap fix -n pay')).toContain('admitted by break-glass');
  expect(await kubectl('carol', 'create configmap fix -n shop')).toContain('admitted by break-glass');
  expect(await kubectl('carol', 'create configmap hers -n pay')).toContain('Only team pay can use break-glass here');
  expect(await status()).toMatchObject({ breakGlass: [{ team: 'pay' }, { team: 'shop' }] });

  const ofPay = numberIn(await sign('bob', 'breakglass close'), /approve (\d+)/);
  const ofShop = numberIn(await sign('carol', 'breakglass close'), /approve (\d+)/);
  expect(await sign('alice', `reject ${ofShop} --reason=unnecessary`)).toContain(`proposal/${ofShop}`);
  expect(await sign('carol', 'breakglass open -n shop --incident SHOP-2')).toContain(`not accepted breakglass/${shop}`);
  expect(await sign('bob', 'breakglass open -n pay --incident PAY-2')).toMatch(/breakglass\/\d+ opened/);
  expect(await sign('alice', `approve ${ofPay}`)).toContain('bob has already made these changes');
  expect(await status()).toMatchObject({ ratifications: [{ team: 'shop', overdue: true }] });

  const undo = numberIn(await sign('carol', `propose change --undo breakglass/${shop}`), /proposal\/(\d+) proposed/);
  await world.committee.approve(undo, ['alice', 'carol']);
  expect(await kubectl('carol', 'delete configmap fix -n shop')).toContain('deleted');
  const again = numberIn(await sign('carol', `propose ratify breakglass/${shop}`), /proposal\/(\d+) proposed/);
  await world.committee.approve(again, ['alice'], 'EXECUTED');
  expect(await status()).toMatchObject({ ratifications: [] });
  expect(await allFindings(world.committee.reader)).toEqual([]);
});
