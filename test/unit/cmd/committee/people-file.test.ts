import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { payloadOf, withVotedNames } from '../../../../src/notify/payload.ts';
import type { FakeTransport } from '../../client/fake-node.ts';
import { signerOf } from '../../state-machine/test-chain.ts';
import { CLUSTER_WIDE } from '../../modules/committee/two-teams.ts';
import { cleanUp } from '../fake-terminal.ts';
import { company } from './company.ts';

cleanUp();

interface Listed {
  name: string;
  key: string;
  user?: string | string[];
  chat?: string;
  roles?: string[];
}

interface People {
  committee?: string[];
  teams: Record<string, string[]>;
  people: Listed[];
}

const keyOf = (name: string): string => signerOf(`${name} of alpha`).publicKey;
const person = (name: string): Listed => ({ name, key: keyOf(name), user: `${name}@alpha.example` });

async function withFile(options: Parameters<typeof company>[0] = {}) {
  const alpha = company(options);
  const path = join(alpha.world.home, 'people.yaml');
  const exported = async (): Promise<string> => (await alpha.world.run('members', 'export', '--org=alpha')).out;
  const people = parse(await exported()) as People;
  /** The words after `propose`. */
  const saved = (text = stringify(people)): string[] => {
    writeFileSync(path, text);
    return ['people', '-f', path];
  };
  const check = (text?: string) => alpha.world.run('propose', ...saved(text), '--check');
  const add = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const name = `person-${String(i).padStart(3, '0')}`;
      people.people.push({ ...person(name), chat: `U${String(i).padStart(9, '0')}` });
      (people.teams[`team-${i % Math.ceil(count / 7)}`] ??= []).push(name);
    }
  };
  const drop = (name: string): void => {
    people.people = people.people.filter((one) => one.name !== name);
    for (const list of [people.committee ?? [], ...Object.values(people.teams)])
      if (list.includes(name)) list.splice(list.indexOf(name), 1);
  };
  return { ...alpha, people, exported, saved, check, add, drop };
}

test('forty people take one proposal, whose review leads with who joins, who leaves and who gains what', async () => {
  const { chain, world, people, add, drop, saved, check, decide, exported } = await withFile();
  add(38);
  drop('eve');
  people.committee?.push('person-001');
  people.people[1]?.roles?.push('emergency');
  const differences = await check();
  expect([differences.code, differences.out]).toEqual([1, expect.stringContaining('1 person leaves: eve')]);

  const review = await decide(...saved());
  await expect(review).toMatchFileSnapshot('forty-people.txt');
  expect(chain.app.organisation(chain.genesis.orgs[0]!.name)).toMatchObject({
    committee: ['ann', 'bob', 'person-001'],
    members: { length: 40 },
  });
  expect(await check()).toMatchObject({ code: 0, out: 'the chain matches the file\n' });
  expect((await check(await exported())).code).toBe(0);
  expect((await world.run('show', 'proposal/1')).out).toMatch(/38 new members[^]*remove member eve/);
});

test('a file that is too large for one proposal takes two, and removes nobody before all have joined', async () => {
  const { chain, add, drop, saved, check, decide } = await withFile();
  add(197);
  drop('eve');
  expect(await decide(...saved())).toMatch(/do not fit into this proposal[^]*repeat this command after the vote/);
  expect(chain.app.organisation(chain.genesis.orgs[0]!.name)?.committee).toContain('eve');
  expect(await decide(...saved())).not.toContain('do not fit');
  expect((await check()).code).toBe(0);
});

test('thirty leavers take no more requests than three, and only the keys of those who join are examined', async () => {
  const { world, people, add, drop, saved, decide, propose, check } = await withFile();
  add(30);
  await decide(...saved());
  const { asked } = world.transport as FakeTransport;
  async function requestsFor(leavers: number): Promise<number> {
    for (let i = 0; i < leavers; i++) drop(`person-${String(i).padStart(3, '0')}`);
    const before = asked.length;
    const { out, err } = await propose(...saved(), '--dry-run');
    expect(out + err).toContain(`${leavers} people leave`);
    return asked.length - before;
  }
  const few = await requestsFor(3);
  expect(await requestsFor(30)).toBeLessThanOrEqual(few);

  const examined = vi.spyOn(nativeBackend, 'isRegistrableKey');
  onTestFinished(() => examined.mockRestore());
  const timesExamined = (key: string): number => examined.mock.calls.filter(([one]) => one === key).length;
  people.people.push(person('ian'));
  await world.run('members', 'export', '--org=alpha');
  const forGenesis = timesExamined(keyOf('bob'));
  examined.mockClear();
  await check();
  expect([timesExamined(keyOf('bob')), timesExamined(keyOf('ian'))]).toEqual([forGenesis, 1]);
});

test('every mistake is reported at once with its line, and no key is needed for that', async () => {
  const { chain, world, saved, descriptor } = await withFile();
  const pipeline = relative(world.home, await descriptor('ci', '--role=proposer'));
  const lines = [
    ['committee: [ann]', 'would have 1 member'],
    ['team: {}', 'unknown field team'],
    ['teams:'],
    ['  pay: [ann, zoe]', 'zoe is not listed under people'],
    ['  Shop: [ann]', 'the name of a team'],
    ['  web: [ann, ann]', 'ann is already in line 6'],
    ['  build: [robot]', 'robot needs the role member'],
    ['people:'],
    [`  - {name: ann, key: ${keyOf('ann')}, user: ann@alpha}`],
    [`  - {name: bob, key: ${keyOf('thief')}}`, 'bob has another key on this chain'],
    [`  - {name: ann, key: ${keyOf('ann')}}`, 'the name ann is already in line 9', 'this key is already in line 9'],
    [`  - {name: ian, key: ${keyOf('ian')}, user: ann@alpha}`, 'the user ann@alpha is already in line 9'],
    [`  - {name: joy, key: ${keyOf('joy')}, role: [member]}`, 'unknown field role'],
    [`  - {name: kim, key: ${keyOf('kim')}, roles: [admin]}`, 'unknown role admin'],
    [`  - {name: lee, key: ${keyOf('lee')}, chat: '@everyone'}`, 'chat must name one person'],
    [`  - {name: max, key: ${keyOf('max')}, user: 'ops/*'}`, 'a wildcard cannot identify a person'],
    [`  - {name: eva, key: ${keyOf('eve')}}`, 'a member cannot be renamed'],
    [`  - {name: nil, key: '${'0'.repeat(64)}'}`, 'not a valid public key'],
    ['  - {name: ned, key: keys/ned.json}', 'it does not exist'],
    ['  - {name: oda}', 'key is missing'],
    ['  - pam', 'expected the fields name, key'],
    [`  - {name: robot, key: ${pipeline}, roles: [proposer]}`, 'the descriptor of ci, not of robot'],
    [`  - {name: ci, key: ${pipeline}}`, 'the descriptor asks for [proposer]', 'this key is already in line 22'],
  ];
  const { code, err } = await world.run('propose', ...saved(lines.map(([line]) => line).join('\n')));
  const reported = [...err.matchAll(/people\.yaml:(\d+):\d+: (.*)/g)].map(([, line, text]) => [Number(line), text]);
  expect(reported).toEqual(
    lines.flatMap(([, ...problems], i) => problems.map((words) => [i + 1, expect.stringContaining(words)])),
  );
  expect([code, chain.app.liveProposals()]).toEqual([1, []]);
});

test.each(['people: []', '- ann', 'teams: {}', 'org: gamma\npeople: [{name: ann}]'])(
  'the file %j removes nobody',
  async (text) => {
    const { saved, propose } = await withFile();
    expect((await propose(...saved(text))).err).toMatch(/people\.yaml:1:1: [^]*CLI_MISTAKES/);
  },
);

test('a file that is out of date thaws nobody, and its voters learn that a leaver would return', async () => {
  const { chain, people, saved, check, decide, propose, descriptor, world } = await withFile();
  people.people.push({ name: 'dave', key: relative(world.home, await descriptor('dave')) });
  await decide(...saved());
  await decide('member', '--delete=dave');
  expect((await propose(...saved(), '--apply', '--dry-run')).err).toContain(
    'dave was a member before, and would return',
  );
  expect(chain.app.liveProposals()).toEqual([]);

  people.people.pop();
  const org = chain.genesis.orgs[0]!.name;
  chain.run({ kind: 'key-freeze', org, member: 'ann', who: 'eve', key: signerOf('ann of alpha').publicKey });
  expect((await check()).code).toBe(0);
  people.people[2]?.roles?.push('emergency');
  expect((await propose(...saved())).err).toMatch(/people\.yaml:\d+:\d+: the key of eve is frozen/);
});

test('a file that only drops one person is a vote about that person, unless it leaves a team unable to approve', async () => {
  const { chain, people, add, drop, saved, decide, propose, approve } = await withFile();
  add(3);
  await decide(...saved());
  const spec = { clusters: ['prod'], match: [{ namespaces: ['pay'] }], owner: 'team-0' };
  chain.configure(chain.genesis.orgs[0]!.name, [
    { type: 'policy-put', name: 'pay', spec, replaces: null },
    CLUSTER_WIDE,
  ]);
  approve(2);
  drop('person-000');
  await propose(...saved());
  expect(chain.proposal(3).requirements).toMatchObject([{ about: 'alpha/person-000' }]);

  drop('person-001');
  expect((await propose(...saved())).err).toMatch(
    /yaml:\d+:3: too few people[^]*policy pay[^]*propose member --delete/,
  );
  people.teams = {};
  expect((await propose(...saved())).err).toContain('team team-0 is missing, but policy pay needs it');
});

test("between companies, the file leaves the others' people, users and seats in teams alone", async () => {
  const { world, people, saved, check, decide, propose } = await withFile({ orgs: ['alpha', 'beta'] });
  await decide('team', 'shared', '--add=alpha/ann,beta/bob');
  await decide('team', 'theirs', '--add=beta/ann');
  const theirs = async (): Promise<string> => (await world.run('members', 'export', '--org=beta')).out;
  const before = await theirs();
  people.people.push({ ...person('dave'), user: 'ann@beta' });
  expect((await propose(...saved())).err).toContain('the user ann@beta belongs to beta');
  people.people[3] = person('dave');
  await decide(...saved());
  expect([await theirs(), (await check()).code]).toEqual([before, 0]);
  expect((await world.run('members', '--teams')).out).toMatch(/shared +beta\/bob .*\ntheirs +beta\/ann /);
});

test('notifications use the chat name of the file, which the commands for one person keep', async () => {
  const { chain, people, saved, decide, descriptor } = await withFile();
  const dave = await descriptor('dave');
  people.people.push({ name: 'dave', key: dave, chat: 'U024BE7LH' });
  people.people[1]!.chat = 'bob@alpha.example';
  await decide(...saved());
  await decide('member', '-f', dave, '--role=member,auditor');
  const org = chain.genesis.orgs[0]!.name;
  const awaited = ['bob', 'dave'].map((member) => ({ org, member }));
  const text = (chatNames: Record<string, string>): string =>
    payloadOf(withVotedNames({ format: 'text', chatNames }, chain.app.organisation(org)), {
      text: 'vote',
      awaited,
      org,
    } as never).body;
  expect(text({})).toBe('{"text":"<@U024BE7LH> vote"}');
  expect(text({ dave: '@dave' })).toBe('{"text":"@dave vote"}');

  delete people.people[1]!.chat;
  await decide(...saved());
  expect(chain.app.organisation(org)?.members[1]).not.toHaveProperty('chat');
});

test('on rules 11 the file works without a committee and chat names, in proposals of 64 changes', async () => {
  const { chain, people, add, saved, check, decide, propose } = await withFile({ appVersion: 11 });
  add(40);
  expect((await propose(...saved())).err).toContain('chat needs version 12 of the chain rules');
  const org = chain.genesis.orgs[0]!.name;
  const member = { name: 'zoe', key: signerOf('zoe').publicKey, roles: [], chat: 'U1' };
  expect(chain.configure(org, [{ type: 'member-put', org, member, replaces: null }])).toContain('RULES');
  for (const one of people.people) delete one.chat;
  await decide(...saved());
  await decide(...saved());
  expect((await check()).code).toBe(0);
});
