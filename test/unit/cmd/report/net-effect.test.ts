import { expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { ALPHA, company, newcomer, newestProposal } from '../../modules/committee/company.ts';
import {
  freeze,
  memberOf,
  newKey,
  removal,
  rotate,
  votesRequired,
  withRoles,
} from '../../modules/committee/member-keys.ts';
import { CLUSTER_WIDE, committee, FOUNDERS, owned, PAY, teamOfAlpha } from '../../modules/committee/two-teams.ts';
import { CLUSTER, sha256, signerOf, type TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited, gated } from './quarter.ts';

cleanUp();

const DAY_MS = 86_400_000;
const inNamespaces = (namespaces: readonly string[], require = {}) => ({
  clusters: ['*'],
  match: namespaces.map((name) => ({ namespaces: [name] })),
  require: { approvals: 1, ...require },
});

function founded(people: readonly string[], require = {}): Audited {
  const policies = [{ name: 'web', spec: inNamespaces(['web', 'blog'], require) }];
  const { genesis } = company(people, { policies });
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => ({ ...one, roles: ['member', 'operator'] as const })),
  }));
  return new Audited(...gated({ ...genesis, orgs }));
}

/** Dan is in the committee, and team pay owns its namespace. */
async function withTeam(): Promise<Audited> {
  const audited = founded([...FOUNDERS, 'dan', ...PAY]);
  const { chain } = audited;
  const seats = [committee(chain, ...FOUNDERS, 'dan'), teamOfAlpha(chain, 'pay', ...PAY)];
  await judge(audited, [...seats, CLUSTER_WIDE, owned(chain, 'pay')]);
  return audited;
}

interface Said {
  readonly weakenings: readonly string[];
  readonly warnings: readonly string[];
}

/** Passes the vote. Returns what its voters read, and what the report lists as weakened. */
async function judge(audited: Audited, config: readonly ConfigChange[]) {
  const { chain, world } = audited;
  expect(chain.advance(60_000).configure('alpha', config, 'ann')).toBe('DONE OK');
  const id = newestProposal(chain);
  const { review } = JSON.parse((await world.run('show', `proposal/${id}`, '-o=json')).out) as { review: Said[] };
  for (const member of ['ann', 'bob']) chain.vote('alpha', id, { member });
  audited.later(chain.state(id) === 'APPROVED' ? DAY_MS + 1 : 60_000);
  expect(chain.state(id)).toBe('EXECUTED');
  const rows = (await audited.report()).rows.filter(
    ({ type, proposal }) => type === 'configuration' && proposal === id,
  );
  return {
    weakenings: review.flatMap(({ weakenings }) => weakenings),
    warnings: review.flatMap(({ warnings }) => warnings),
    weakened: rows.filter(({ exception }) => exception === 'weakened'),
    notes: rows.flatMap(({ notes }) => notes),
  };
}

const mappingOf = (name: string, member = name) => ({ cluster: CLUSTER, user: `${name}@alpha`, org: ALPHA, member });

const unmap = (name: string): ConfigChange => ({
  type: 'binding-delete',
  cluster: CLUSTER,
  user: `${name}@alpha`,
  replaces: versionHash(sha256, mappingOf(name)),
});

const remap = (name: string, member: string): ConfigChange => ({
  type: 'binding-put',
  binding: mappingOf(name, member),
  replaces: versionHash(sha256, mappingOf(name)),
});

const mapAgain = (name: string, member = name): ConfigChange => ({
  type: 'binding-put',
  binding: mappingOf(name, member),
  replaces: null,
});

const leave = (chain: TestChain, name: string): ConfigChange[] => [unmap(name), removal(chain, 'alpha', name)];

const added = (name: string, member: ReturnType<typeof memberOf>): ConfigChange => ({
  type: 'member-put',
  org: ALPHA,
  member: { name, key: member.key, roles: member.roles },
  replaces: null,
});

const digestOf = (chain: TestChain, name: string) => chain.policies().find((policy) => policy.name === name)!.digest;

const putPolicy = (chain: TestChain, name: string, spec: unknown): ConfigChange => ({
  type: 'policy-put',
  name,
  spec,
  replaces: chain.policies().find((policy) => policy.name === name)?.digest ?? null,
});

const deleteWeb = (chain: TestChain): ConfigChange => ({
  type: 'policy-delete',
  name: 'web',
  replaces: digestOf(chain, 'web'),
});

function renamedTeam(chain: TestChain, ...members: readonly string[]): ConfigChange[] {
  const replaces = versionHash(sha256, { name: 'pay', members: PAY.map((name) => `alpha/${name}`) });
  return [
    teamOfAlpha(chain, 'billing', ...members),
    owned(chain, 'pay', 'billing'),
    { type: 'team-delete', name: 'pay', replaces },
  ];
}

const EXEMPT = { users: ['system:serviceaccount:web:bot'], namespaces: ['web'] };

const HARMLESS: Readonly<Record<string, (chain: TestChain) => readonly ConfigChange[]>> = {
  'a leaver from a team, with the mapping': (chain) => leave(chain, 'kim'),
  'a leaver from the committee': (chain) => [committee(chain, ...FOUNDERS), ...leave(chain, 'dan')],
  'a file of people with two leavers, and two new colleagues in a team': (chain) => [
    newcomer('lee'),
    newcomer('max'),
    teamOfAlpha(chain, 'pay', 'ian', 'joy', 'lee', 'max'),
    ...leave(chain, 'kim'),
    ...leave(chain, 'dan'),
  ],
  'a role that is given and taken again': (chain) => {
    const before = memberOf(chain, 'alpha', 'kim');
    const member = { ...before, roles: ['member', 'emergency'] as const };
    return [
      { type: 'member-put', org: ALPHA, member, replaces: versionHash(sha256, before) },
      { type: 'member-put', org: ALPHA, member: before, replaces: versionHash(sha256, member) },
    ];
  },
  'a threshold that is lowered and raised again': (chain) => [
    votesRequired(chain, 'alpha', 1),
    { type: 'votes-required-put', org: ALPHA, from: 1, votesRequired: 2 },
  ],
  'an exemption that is added and removed again': () => [
    { type: 'exemption-put', policy: 'web', added: [EXEMPT], removed: [] },
    { type: 'exemption-put', policy: 'web', added: [], removed: [EXEMPT] },
  ],
  'a renamed policy': (chain) => [putPolicy(chain, 'sites', inNamespaces(['web', 'blog'])), deleteWeb(chain)],
  'a namespace that moves to a policy of its own': (chain) => [
    putPolicy(chain, 'web', inNamespaces(['web'])),
    putPolicy(chain, 'blog', inNamespaces(['blog'])),
  ],
  'a renamed team': (chain) => renamedTeam(chain, ...PAY),
  'a renamed member': (chain) => [
    unmap('kim'),
    removal(chain, 'alpha', 'kim'),
    added('kimberly', memberOf(chain, 'alpha', 'kim')),
    mapAgain('kim', 'kimberly'),
    {
      type: 'team-put',
      name: 'pay',
      members: ['alpha/ian', 'alpha/joy', 'alpha/kimberly'],
      replaces: versionHash(sha256, { name: 'pay', members: ['alpha/ian', 'alpha/joy'] }),
    },
  ],
};

test.each(Object.entries(HARMLESS))(
  'neither the review nor the report calls this a weakening: %s',
  async (_, config) => {
    const audited = await withTeam();
    expect(await judge(audited, config(audited.chain))).toMatchObject({ weakenings: [], weakened: [] });
  },
);

const WEAKENING: readonly (readonly [string, (chain: TestChain) => readonly ConfigChange[], string])[] = [
  ['the mapping of somebody who stays, beside a leaver', (chain) => [unmap('ian'), ...leave(chain, 'kim')], 'ian'],
  ['a mapping that moves to a colleague', () => [remap('ian', 'joy')], 'ian'],
  [
    'an exemption that is added and then narrowed',
    () => [
      { type: 'exemption-put', policy: 'web', added: [{ users: EXEMPT.users }], removed: [] },
      { type: 'exemption-put', policy: 'web', added: [EXEMPT], removed: [{ users: EXEMPT.users }] },
    ],
    'bot',
  ],
  ['break-glass', (chain) => [withRoles(chain, 'alpha', 'kim', ['member', 'operator', 'emergency'])], 'emergency'],
  [
    'break-glass among many new colleagues',
    (chain) => [...['lee', 'max', 'ned'].map(newcomer), withRoles(chain, 'alpha', 'kim', ['member', 'emergency'])],
    'emergency',
  ],
  [
    'a new key with a further role',
    (chain) => {
      const before = memberOf(chain, 'alpha', 'kim');
      const member = { name: 'kim', key: signerOf('next').publicKey, roles: ['member', 'auditor'] as const };
      return [{ type: 'member-put', org: ALPHA, member, replaces: versionHash(sha256, before) }];
    },
    'new key',
  ],
  [
    'a frozen key that is removed and added again',
    (chain) => {
      freeze(chain, 'alpha', 'kim');
      return [...leave(chain, 'kim'), added('kim', memberOf(chain, 'alpha', 'kim')), mapAgain('kim')];
    },
    'frozen',
  ],
  [
    'a colleague who joins the team that owns a namespace',
    (chain) => [teamOfAlpha(chain, 'pay', 'dan', ...PAY)],
    'dan',
  ],
  ['a renamed team that gains a colleague', (chain) => renamedTeam(chain, 'dan', 'ian'), 'pay'],
  [
    'a renamed policy that drops a namespace',
    (chain) => [putPolicy(chain, 'sites', inNamespaces(['web'])), deleteWeb(chain)],
    'blog',
  ],
  [
    'a renamed policy that only warns',
    (chain) => [putPolicy(chain, 'sites', { ...inNamespaces(['web', 'blog']), mode: 'warn' }), deleteWeb(chain)],
    'blog',
  ],
];

test.each(WEAKENING)('the review and the report both list this weakening: %s', async (_, config, word) => {
  const audited = await withTeam();
  const { weakenings, weakened } = await judge(audited, config(audited.chain));
  expect(weakenings.join()).toContain(word);
  expect(weakened).toHaveLength(1);
  expect(weakened[0]?.notes.join().replaceAll('alpha/', '')).toContain(weakenings.join());
});

test.each([
  ['lost', () => 'DONE OK'],
  ['frozen', (chain: TestChain) => freeze(chain, 'alpha', 'kim')],
  ['rotated', (chain: TestChain) => rotate(chain, 'alpha', 'kim', 'between')],
])('voters are warned of the replacement of a %s key, but it is no exception', async (_, prepare) => {
  const audited = await withTeam();
  expect(prepare(audited.chain)).toBe('DONE OK');
  const judged = await judge(audited, [newKey(audited.chain, 'alpha', 'kim', 'next')]);
  expect(judged).toMatchObject({ weakenings: [], weakened: [] });
  for (const said of [judged.warnings, judged.notes]) expect(said.join()).toContain('new key');
});

test('voters are warned of a new auditor, who is no exception', async () => {
  const member = { name: 'lee', key: signerOf('next').publicKey, roles: ['auditor'] as const };
  const judged = await judge(await withTeam(), [{ type: 'member-put', org: ALPHA, member, replaces: null }]);
  expect(judged).toMatchObject({ weakened: [], warnings: [expect.stringContaining('auditor')] });
});

test('a leaver weakens a policy only once so few voters remain that a change needs fewer people', async () => {
  const audited = founded([...FOUNDERS, 'dan'], { excludeAuthor: 'person' });
  expect(await judge(audited, leave(audited.chain, 'dan'))).toMatchObject({ weakenings: [], weakened: [] });
  const { weakenings, weakened } = await judge(audited, leave(audited.chain, 'cat'));
  expect(weakenings).toEqual([expect.stringContaining('2 people instead of 3')]);
  expect(weakened).toMatchObject([{ notes: expect.arrayContaining([...weakenings]) }]);
});

test('the review of an executed removal lists no weakening either', async () => {
  const audited = await withTeam();
  await judge(audited, leave(audited.chain, 'kim'));
  const { out } = await audited.world.run('show', 'proposal/2', '-o=json');
  expect(JSON.parse(out)).toMatchObject({ review: [{ weakenings: [] }, { weakenings: [] }] });
});
