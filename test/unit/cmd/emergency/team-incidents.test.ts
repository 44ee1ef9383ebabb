import { expect, test } from 'vitest';
import { emergenciesOf } from '../../../../src/notify/emergencies.ts';
import { breakGlassLine } from '../../../../webhook/refusal/emergency-line.ts';
import { ALPHA, decideBy } from '../../modules/committee/company.ts';
import { withRoles } from '../../modules/committee/member-keys.ts';
import { ballots, changeIn, FOUNDERS, owned, PAY } from '../../modules/committee/two-teams.ts';
import { onCall, policyOn } from '../../modules/emergency/teams-on-call.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

function night() {
  const calls = onCall();
  const { world, chain } = new Audited(calls.chain);
  const run = async (member: string, line: string) => {
    const { code, out, err } = await world.run(...line.split(' '), '--key', keyFile(world, `${member} of alpha`));
    return { code, out, err: err.replace(/\s+/g, ' ') };
  };
  const hint = (member: string, namespace: string): string => {
    const { attributes } = changeIn(namespace, member);
    return breakGlassLine(attributes, chain.app.senderOf(attributes)).join('\n');
  };
  return { ...calls, world, run, hint };
}

test("the command in a refusal opens the break-glass of the namespace's team, and each team closes its own", async () => {
  const { run, hint, write, opened } = night();
  const follow = (member: string, namespace: string) =>
    run(member, `${hint(member, namespace).split(': kubectl chain ')[1]} --yes`);
  expect((await follow('ian', 'pay')).err).toContain('Afterwards the rest of team pay reviews the whole incident');
  await follow('sam', 'shop');
  expect([write('ian', 'pay'), write('sam', 'shop'), write('ian', 'shop')]).toEqual([true, true, false]);
  const [pay, shop] = opened();
  expect([pay?.team, shop?.team]).toEqual(['pay', 'shop']);

  expect((await run('sam', `breakglass close ${pay?.id}`)).err).toContain('only the team, the committee and operators');
  expect((await run('ann', 'breakglass close')).err).toContain(
    `kubectl chain breakglass close ${shop?.id} # sam of team shop`,
  );
  expect(await run('joy', 'breakglass close --yes')).toMatchObject({
    out: `breakglass/${pay?.id} closed\n`,
    err: expect.stringContaining('kubectl chain approve 3'),
  });
  expect((await run('ian', 'breakglass close --yes')).err).toContain('team pay: it is not open');
  expect(opened()).toEqual([shop]);
  expect((await run('ann', `breakglass close breakglass/${shop?.id} --yes`)).code).toBe(0);
  expect(opened()).toEqual([]);
});

test('somebody who cannot open it learns why before any prompt, and whom to ask', async () => {
  const { chain, run, hint } = night();
  const open = async (member: string, namespaces: string) =>
    (await run(member, `breakglass open ${namespaces} --incident X`)).err;
  expect(await open('sam', '-n pay')).toMatch(/not in that team.*Ask ian, joy or kim.*propose step-in pay/);
  expect(hint('sam', 'pay')).toBe('Only team pay can use break-glass here. In an emergency, ask ian, joy or kim.');
  expect(await open('ian', '-n pay -n shop -n misc')).toContain('(pay: team pay, shop: team shop, misc: no team)');
  expect(await open('ian', 'deployment')).toContain('does not reach the namespaces that teams own');
  expect((await run('ian', 'breakglass close pay')).err).toContain('pay is not the number of a break-glass');

  const guard = policyOn('guard', 'shop', { approvals: 1, committee: true });
  decideBy(chain, FOUNDERS, guard, ...PAY.map((name) => withRoles(chain, 'alpha', name, ['member'])));
  expect(await open('sam', '-n pay')).toContain('Nobody in that team is on call');
  expect(hint('sam', 'pay')).toContain('propose step-in pay');
  expect(hint('sam', 'shop')).toContain('never overrides policy guard');
});

test('an incident can be widened after one of its namespaces has got an owner', async () => {
  const { chain, run, opened } = night();
  await run('sam', 'breakglass open -n misc -n tools --incident X --yes');
  decideBy(chain, FOUNDERS, owned(chain, 'misc', 'pay'));
  expect((await run('sam', 'breakglass open -n data --incident X --yes')).code).toBe(0);
  expect(opened()).toMatchObject([{ match: [{ namespaces: ['tools'] }, { namespaces: ['data'] }] }]);
});

test('status and the notices name the team of each incident, and a rejected one can be put to the vote again', async () => {
  const { chain, world, run, night: incident, open, waiting, all } = night();
  ballots(chain, incident('sam', 'shop'), ['sue'], 'reject');
  incident('joy', 'pay');
  open('ian', 'pay');
  open('ann');
  expect(JSON.parse((await world.run('status', '-o=json')).out)).toMatchObject({
    breakGlass: [{ member: 'ann' }, { member: 'ian', team: 'pay' }],
    ratifications: [
      { team: 'shop', overdue: true },
      { team: 'pay', overdue: false },
    ],
  });
  const { out, err } = await world.run('status');
  expect(`${out} ${err}`.replace(/\s+/g, ' ')).toMatch(
    /ian of team pay opened break-glass.*so team shop cannot open break-glass/,
  );
  expect(`${out} ${err}`.replace(/\s+/g, ' ')).toContain(`breakglass close ${all().open?.id}`);
  const notices = [...emergenciesOf(chain.app, ALPHA, chain.nowMs, () => []).values()];
  expect(notices.map(({ eventType, message }) => [eventType, message().data['team']])).toEqual([
    ['open', undefined],
    ['open', 'pay'],
    ['overdue', 'shop'],
    ['undecided', 'pay'],
  ]);

  const proposed = await run('sam', `propose ratify breakglass/${waiting('shop').id} --yes`);
  expect(proposed.code, proposed.err).toBe(0);
  ballots(chain, 4, ['sue']);
  expect(all().unratified).toMatchObject([{ team: 'pay' }]);
});
