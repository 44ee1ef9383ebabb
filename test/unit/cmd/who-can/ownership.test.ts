/** What `who-can`, `status` and `check` say in a company with a committee and two teams. */
import { describe, expect, test } from 'vitest';
import { committeeLayers } from '../../../../cmd/kubectl-chain/installation/gate/people/committee-layer.ts';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { teamsOf } from '../../../../src/modules/committee/teams.ts';
import { committedDocuments } from '../../../../src/replica/state-document.ts';
import type { Ownership } from '../../../../src/review/who-can/ownership.ts';
import type { Answer } from '../../../../src/review/who-can/search.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { ALPHA, company, decideBy, newcomer } from '../../modules/committee/company.ts';
import { freeze, withRoles } from '../../modules/committee/member-keys.ts';
import { stepInForPay } from '../../modules/committee/step-ins.ts';
import {
  CLUSTER_WIDE,
  committee,
  FOUNDERS,
  owned,
  PAY,
  SHOP,
  teamOfAlpha,
  twoTeams,
} from '../../modules/committee/two-teams.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

const HOUR_MS = 3_600_000;
const ids = (...names: readonly string[]): readonly string[] => names.map((name) => `alpha/${name}`);

function decide(chain: TestChain, ...config: readonly ConfigChange[]): void {
  expect(decideBy(chain, FOUNDERS, ...config)).toBe('EXECUTED');
}

function policy(name: string, spec: object): ConfigChange {
  return { type: 'policy-put', name, spec: { clusters: ['*'], ...spec }, replaces: null };
}

/** The cluster has no objects and no RBAC. */
async function run(chain: TestChain, ...args: readonly string[]) {
  const { world } = new Audited(chain);
  world.kubectl = (words) => ({ code: 0, stdout: Buffer.from(words.includes('--raw') ? '{}' : ''), stderr: '' });
  const ran = await world.run(...args);
  expect(ran.code, ran.err).toBe(0);
  return ran;
}

async function whoCan(chain: TestChain, namespace = 'pay') {
  const { out } = await run(chain, 'who-can', namespace, '-o=json');
  const found = JSON.parse(out) as { items: Answer[]; owner: Ownership | null; committee: string[] };
  const onCall = found.items.filter(({ way }) => way === 'break-glass').map(({ subject }) => subject);
  return { ...found, onCall: onCall.map((subject) => subject.replace(/^User |@alpha$/g, '')) };
}

describe('who-can', () => {
  test('names the owner, and gives the members of another team nothing', async () => {
    const chain = twoTeams();
    decide(chain, withRoles(chain, 'alpha', 'kim', ['member']));
    const { owner, committee: seated, onCall } = await whoCan(chain);
    expect([seated, onCall]).toEqual([ids(...FOUNDERS), ['ian', 'joy']]);
    expect(owner).toMatchObject({
      team: 'pay',
      members: ids(...PAY),
      approvers: ids(...PAY),
      breakGlass: ids('ian', 'joy'),
      brake: ids(...FOUNDERS, ...PAY),
      readers: ids(...FOUNDERS, ...PAY),
      operators: ids(...FOUNDERS),
      stepIn: null,
      outsiders: ['Group system:masters'],
    });
    const { out } = await run(chain, 'who-can', 'pay');
    expect(out).toMatch(/\n\nOwner +team pay: ian, joy and kim\nApproval +two members of team pay/);
    expect(out).not.toMatch(/\b(sam|sue)\b/);
    expect((await run(chain, 'who-can', 'pay', '--no-headers')).out).not.toContain('Owner');
  });

  test.each(['ann', 'ci', 'ian', 'sam'])('lists %s for the brake only if the chain agrees', async (member) => {
    const chain = twoTeams();
    const isListed = (await whoCan(chain)).owner?.brake.includes(`alpha/${member}`);
    const brake = {
      kind: 'brake',
      org: ALPHA,
      member,
      clusters: ['*'],
      reason: 'odd',
      forMs: HOUR_MS,
    } as const;
    const verdicts = [{}, { team: 'pay' }].map((own, i) =>
      chain.verdict({ ...brake, nonce: `n${i}`, match: [{ namespaces: ['pay'] }], ...own }),
    );
    expect(verdicts.includes('DONE OK')).toBe(isListed);
  });

  test('lists everybody on call for a namespace without an owner', async () => {
    const { owner, onCall } = await whoCan(twoTeams(), 'tools');
    expect([owner, onCall]).toEqual([null, [...FOUNDERS, ...PAY, ...SHOP]]);
  });

  test('counts the committee as members of the team for as long as it has stepped in', async () => {
    const chain = twoTeams();
    const proposal = stepInForPay(chain, HOUR_MS);
    const { owner, onCall } = await whoCan(chain);
    expect(owner).toMatchObject({ members: ids(...PAY), approvers: ids(...FOUNDERS, ...PAY), stepIn: { proposal } });
    expect([onCall, (await whoCan(chain, 'shop')).onCall]).toEqual([[...FOUNDERS, ...PAY], SHOP]);
    chain.advance(HOUR_MS).block();
    expect(await whoCan(chain)).toMatchObject({ owner: { stepIn: null }, onCall: PAY });
  });

  test('shows that a policy of the whole company opens the contents to every voter', async () => {
    const chain = twoTeams();
    decide(chain, policy('all', { match: [{ namespaces: ['*'] }], require: { approvals: 1 } }));
    expect((await whoCan(chain)).owner?.readers).toEqual(ids(...FOUNDERS, ...PAY, ...SHOP));
  });

  test('says that a pipeline and one of the committee are enough only while it has stepped in for a lone approver', async () => {
    const chain = twoTeams();
    decide(
      chain,
      policy('tools', { match: [{ namespaces: ['tools'] }], require: { approvers: [{ teams: ['pay'] }] } }),
    );
    const enough = async (namespace: string) =>
      /one vote is enough \((.*?)\)/.exec((await run(chain, 'who-can', namespace)).err.replaceAll(/\s+/g, ' '))?.[1];
    expect([await enough('pay'), await enough('tools')]).toEqual([undefined, ids(...PAY).join(', ')]);
    stepInForPay(chain, HOUR_MS);
    expect([await enough('pay'), await enough('tools')]).toEqual([undefined, expect.stringContaining('alpha/ann')]);
  });
});

test('status shows a step-in while it runs', async () => {
  const chain = twoTeams();
  const status = async () => JSON.parse((await run(chain, 'status', '-o=json')).out) as StatusJson;
  const proposal = stepInForPay(chain, HOUR_MS);
  const { stepIns, problems } = await status();
  expect(stepIns).toEqual([{ team: 'pay', proposal, until: expect.any(String) }]);
  expect(problems).toContainEqual(expect.objectContaining({ kind: 'step-in', severity: 'warning' }));
  stepInForPay(chain, 0);
  expect((await status()).stepIns).toBeUndefined();
});

describe('check', () => {
  function warnings(chain: TestChain): readonly string[] {
    const teams = teamsOf(committedDocuments(chain.app));
    const layers = committeeLayers({ orgs: [chain.app.organisation(ALPHA)!], teams, policies: chain.policies() });
    return layers.flatMap(({ problems = [] }) => problems.map(({ kind }) => kind));
  }

  test('is silent about two founders who are the whole company, and asks for a spare once there is a third voter', () => {
    const chain = company(['ann', 'bob']);
    expect(warnings(chain)).toEqual([]);
    expect(decideBy(chain, ['ann', 'bob'], committee(chain, 'ann', 'bob'))).toBe('EXECUTED');
    expect(warnings(chain)).toEqual([]);
    expect(decideBy(chain, ['ann', 'bob'], newcomer('cat'))).toBe('EXECUTED');
    expect(warnings(chain)).toEqual(['committee-without-spare']);
  });

  test('asks for a committee once a team owns a namespace', () => {
    const chain = company([...FOUNDERS, ...PAY]);
    decide(chain, teamOfAlpha(chain, 'pay', ...PAY), CLUSTER_WIDE);
    expect(warnings(chain)).toEqual([]);
    decide(chain, owned(chain, 'pay'));
    expect(warnings(chain)).toEqual(['no-committee']);
    decide(chain, committee(chain, ...FOUNDERS));
    expect(warnings(chain)).toEqual([]);
  });

  test('warns of a team with one usable key', () => {
    const chain = twoTeams();
    expect(warnings(chain)).toEqual([]);
    for (const name of ['kim', 'sue']) freeze(chain, 'alpha', name);
    expect(warnings(chain)).toEqual(['team-too-small']);
  });

  test('warns if one member of the committee can change every team', () => {
    expect(warnings(twoTeams({ votesRequired: 1 }))).toContain('committee-of-one-vote');
  });
});
