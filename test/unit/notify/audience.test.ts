/** What the chat of a team hears in a company with one node. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { receiverSchema, type Receiver } from '../../../src/config/receiver.ts';
import { USUAL_RESOURCES } from '../../../src/governance/emergency.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { detailsOf, encodeDetails } from '../../../src/modules/proposals/details.ts';
import type { Condition } from '../../../src/notify/conditions.ts';
import { Notifier } from '../../../src/notify/notifier.ts';
import { ALONE } from '../../../src/notify/turn.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { standardSpec } from '../../../src/review/configuration/policies/standard-spec.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal } from '../modules/committee/company.ts';
import { freeze } from '../modules/committee/member-keys.ts';
import { DONE, proposed, withPage } from '../modules/committee/passkeys/company.ts';
import { ORIGIN, phoneOf, type Page } from '../modules/committee/passkeys/page.ts';
import { stepInForPay } from '../modules/committee/step-ins.ts';
import { ballots, changeIn, FOUNDERS, PAY, SHOP, teamOfAlpha, twoTeams } from '../modules/committee/two-teams.ts';
import { HOUR_MS, planOf, weeklyPlanOf } from '../modules/emergency/acts.ts';
import { findingBy } from '../modules/findings/findings.ts';
import { changeOf, CLUSTER, sha256, type TestChain } from '../state-machine/test-chain.ts';
import { ReceiverServer } from './receiver.ts';

let chain: TestChain;
let server: ReceiverServer;
let receiver: Receiver;
let notifier: Notifier;
let conditions: Condition[];
let rounds: number;
let details: Map<number, Uint8Array>;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  chain = company();
  server = await new ReceiverServer().start();
  [conditions, rounds, details] = [[], 0, new Map()];
});

afterEach(async () => {
  notifier.stop();
  vi.useRealTimers();
  await server.close();
});

const configure = (fields: object): void => void (receiver = receiverSchema.parse({ url: server.url(), ...fields }));

async function start(fields: object, local = new Map<string, string>()): Promise<Map<string, string>> {
  configure(fields);
  notifier = new Notifier({
    receiver: () => receiver,
    chain: chain.app.genesisHash,
    org: ALPHA,
    reader: chain.app,
    detailsOf: ({ id }) => details.get(id),
    local: {
      json: (name) => JSON.parse(local.get(name) ?? 'null') ?? undefined,
      save: (name, value) => void local.set(name, value),
    },
    turn: async () => ((rounds += 1), ALONE),
    isCurrent: () => true,
    quorum: () => ({ needed: 1, connected: 1 }),
    conditions: () => conditions,
    nowMs: () => chain.nowMs,
    posted: () => undefined,
    heldForMs: () => 0,
    info: () => undefined,
    warn: (_message, why) => expect.fail(JSON.stringify(why)),
  });
  notifier.start();
  await news();
  return local;
}

/** The bodies that the next whole round posts. */
async function news(): Promise<ReceiverServer['received'][number]['body'][]> {
  for (const last = rounds + 2; rounds < last; await new Promise((resolve) => setImmediate(resolve)))
    vi.advanceTimersByTime(500);
  return server.received.splice(0).map(({ body }) => body);
}

const texts = async (): Promise<string[]> => (await news()).map((body) => body.text ?? body.data.text);
const types = async (): Promise<string[]> => (await news()).map(({ type }) => type.replace('dev.kubectl-chain.', ''));

/** Ann proposes it, and votes for it. */
function signed(...config: ConfigChange[]): number {
  expect(decideBy(chain, ['ann'], ...config)).toBe('OPEN');
  return newestProposal(chain);
}

const govern = (name: string): ConfigChange => ({
  type: 'policy-put',
  name,
  spec: standardSpec(name, [chain.app.organisation(ALPHA)!]),
  replaces: null,
});

const by = (member: string) => ({ org: ALPHA, member, nonce: `n${chain.blocks.length}` });

function breakGlass(namespace: string, incident = 'INC-7'): void {
  const match = [{ resources: USUAL_RESOURCES, namespaces: [namespace] }];
  chain.run({
    kind: 'breakglass',
    ...by('bob'),
    open: { cluster: CLUSTER, match, incident, forMs: HOUR_MS, uses: 20 },
  });
}

test('a proposal is announced once, with the vote of its author, and mentions only those who are awaited', async () => {
  await start({ format: 'text', chatNames: { ann: 'U1', bob: '@bob', 'alpha/cat': 'users/3', dan: 'U4' } });
  chain.configure('alpha', [newcomer('dan')], 'ann');
  expect(await texts()).toEqual([]);
  chain.vote('alpha', 1, { member: 'ann' });
  expect(await texts()).toEqual([
    expect.stringMatching(
      /^@bob <users\/3> proposal\/1 by ann is waiting for votes until [-\d :]+ UTC: add member dan\..* Votes: 1 of 2: ann; waiting for bob or cat\. Run: kubectl chain approve proposal\/1$/,
    ),
  ]);
  chain.advance(60_000);
  expect(await texts()).toEqual([]);
  chain.vote('alpha', 1, { member: 'bob' });
  expect(await texts()).toEqual([expect.stringMatching(/^proposal\/1 by ann is approved: add member dan\./)]);
});

test('a proposal that nobody signs is announced after ten seconds', async () => {
  await start({});
  chain.configure('alpha', [newcomer('dan')], 'ann');
  chain.advance(10_000);
  expect(await texts()).toEqual([expect.stringContaining('Votes: 0 of 2')]);
});

test('a vote about a member says what changes for that member', async () => {
  await start({});
  const bob = chain.app.organisation(ALPHA)!.members.find(({ name }) => name === 'bob')!;
  const member = { ...bob, roles: bob.roles.filter((role) => role !== 'emergency') };
  signed({ type: 'member-put', org: ALPHA, member, replaces: versionHash(sha256, bob) });
  expect(await texts()).toEqual([expect.stringContaining(': change member bob, who loses the role emergency.')]);
});

test('Teams gets a mention as an entity of the card', async () => {
  await start({ format: 'teams', chatNames: { ann: 'ann@acme.example', bob: 'bob@acme.example' } });
  signed(newcomer('dan'));
  const entities = [{ type: 'mention', text: '<at>bob</at>', mentioned: { id: 'bob@acme.example', name: 'bob' } }];
  const body = [{ type: 'TextBlock', text: '<at>bob</at>' }, { type: 'RichTextBlock' }];
  expect(await news()).toMatchObject([{ attachments: [{ content: { body, msteams: { entities } } }] }]);
});

test('a team hears of break-glass in its namespace, and of its end even after a restart, but not of that elsewhere', async () => {
  const local = await start({ namespaces: ['shop'] });
  const close = () => chain.run({ kind: 'breakglass', ...by('bob'), open: null });
  breakGlass('cart');
  expect(await texts()).toEqual([]);
  close();
  expect(await texts()).toEqual([]);
  breakGlass('shop');
  expect(await texts()).toEqual([
    expect.stringMatching(
      /^bob opened break-glass in shop for INC-7: 20 changes without votes, until [-\d :]+ UTC\. Run: kubectl chain status$/,
    ),
  ]);
  notifier.stop();
  await start({ namespaces: ['shop'] }, local);
  close();
  expect(await texts()).toEqual([expect.stringMatching(/^the break-glass of bob in shop for INC-7 is over/)]);
});

test('a team hears of what concerns the whole cluster, but of the node only if it asks for that', async () => {
  await start({ namespaces: ['shop-*'] });
  conditions = [{ subject: 'volume/data', state: 'filling', text: 'the volume fills', remedy: 'Grow it' }];
  chain.run({ kind: 'brake', ...by('bob'), clusters: ['*'], match: [{}], reason: 'odd', forMs: HOUR_MS });
  chain.run(findingBy('alpha', { finding: 'webhook', subject: 'gate', objects: [], objectCount: 0 }));
  signed(newcomer('dan'));
  expect((await types()).toSorted()).toEqual(['brake.open', 'finding.open', 'proposal.waiting']);
  configure({ namespaces: ['shop-*'], events: ['volume', 'proposal.approved'] });
  chain.vote('alpha', 1, { member: 'bob' });
  chain.advance(24 * HOUR_MS);
  expect(await types()).toEqual(['volume.filling', 'proposal.approved']);
});

test('the votes on a policy and their comments go to its team, and a wider filter brings no old events', async () => {
  await start({ namespaces: ['shop'] });
  const [cart, shop] = [signed(govern('cart')), signed(govern('shop'))];
  for (const proposal of [cart, shop]) chain.run({ kind: 'comment', ...by('cat'), proposal, text: 'why?' });
  expect(await texts()).toEqual([
    expect.stringContaining(': add policy shop.'),
    expect.stringMatching(/^cat commented on proposal\/2 by ann, which would add policy shop: "why\?"/),
  ]);
  configure({});
  expect(await types()).toEqual([]);
  chain.vote('alpha', cart, { member: 'bob' });
  expect(await types()).toEqual(['proposal.approved']);
});

test.each([
  [['cart'], false],
  [['cart', 'cart', 'cart', 'shop'], true],
  [['cart', ''], true],
])('a proposal with changes in %j reaches the team of shop: %s', async (namespaces, isHeard) => {
  expect(decideBy(chain, ['ann', 'bob'], govern('prod-web'))).toBe('EXECUTED');
  await start({ namespaces: ['shop'] });
  const id = chain.review(changeOf('v2', { user: 'ann@alpha' })).result.proposal ?? 0;
  const changes = namespaces.map((namespace, i) => ({ ...changeOf(`v${i}`, { namespace }), binding: 'diff' as const }));
  details.set(id, encodeDetails(detailsOf(changes)!));
  chain.advance(10_000);
  expect(await types()).toEqual(isHeard ? ['proposal.waiting'] : []);
});

test('a finding reaches a team as soon as it names one of its objects', async () => {
  await start({ namespaces: ['shop'] });
  const report = (namespace: string, sequence: number) => {
    const object = { group: '', resource: 'configmaps', namespace, name: 'prices', uid: namespace };
    const objects = [{ ...object, resourceVersion: '7', reason: 'no-record' as const }];
    chain.run(
      findingBy('alpha', { finding: 'unattributed', subject: 'objects', objects, objectCount: sequence, sequence }),
    );
  };
  report('cart', 1);
  expect(await texts()).toEqual([]);
  report('shop', 2);
  expect(await texts()).toEqual([
    'finding/1: something changed without a record (configmap cart/prices, configmap shop/prices). To review the change and propose keeping it, run: kubectl chain propose ratify 1',
  ]);
});

test('the start and the end of a planned brake are announced, but not those of a cancelled one', async () => {
  await start({ namespaces: ['shop'], events: ['brake'] });
  for (const namespace of ['shop', 'cart', 'shop'])
    expect(decideBy(chain, ['ann', 'bob'], planOf(chain, HOUR_MS, 2 * HOUR_MS, [namespace]))).toBe('EXECUTED');
  expect(await texts()).toEqual([]);
  expect(decideBy(chain, ['ann', 'bob'], { type: 'brake-end', brake: 3, untilMs: 0 })).toBe('EXECUTED');
  chain.advance(HOUR_MS).block();
  expect(await texts()).toEqual([
    expect.stringMatching(
      /^the planned brake\/1 stops new changes to everything in shop NOW, until .* UTC: "the sale"/,
    ),
  ]);
  chain.advance(HOUR_MS).block();
  expect(await texts()).toEqual([expect.stringMatching(/^the planned brake\/1 for "the sale" has ended/)]);
});

test('a weekly brake is announced once at its first start, and once after its last period', async () => {
  await start({ events: ['brake'] });
  const periods = [1, 3, 5].map((hours) => [hours * HOUR_MS, (hours + 1) * HOUR_MS] as const);
  expect(decideBy(chain, ['ann', 'bob'], weeklyPlanOf(chain, periods, ['shop']))).toBe('EXECUTED');
  const told: string[][] = [];
  while (told.length < 6) {
    chain.advance(HOUR_MS).block();
    told.push(await texts());
  }
  const [first, last] = [
    expect.stringContaining('in 3 periods that do NOT follow'),
    expect.stringContaining('has ended'),
  ];
  expect(told).toEqual([[first], [], [], [], [], [last]]);
});

describe('in a company with a committee and teams', () => {
  const chatNames = Object.fromEntries([...FOUNDERS, ...PAY, ...SHOP].map((name) => [name, `@${name}`]));
  beforeEach(() => void (chain = twoTeams()));

  /** The type of each event, its teams, and whom it mentions. */
  const heard = async (): Promise<string[]> =>
    (await news()).map(({ type, data: { teams = [], mentions = [] } }) =>
      [type.replace('dev.kubectl-chain.', ''), teams, (mentions as { member: string }[]).map(({ member }) => member)]
        .join(' ')
        .trim(),
    );

  function proposedIn(namespace: string, member: string): void {
    const change = changeIn(namespace, member);
    chain.propose('alpha', [change], { member });
    details.set(newestProposal(chain), encodeDetails(detailsOf([{ ...change, binding: 'diff' }])!));
    ballots(chain, newestProposal(chain), [member]);
  }

  test('a change calls only its team, and a vote on the configuration only the committee', async () => {
    await start({ chatNames });
    proposedIn('pay', 'sam');
    signed(newcomer('dan'));
    expect(await heard()).toEqual(['proposal.waiting pay ian,joy,kim', 'proposal.waiting  bob,cat']);
  });

  test('a receiver that is limited to a team hears of its namespaces, and not of those of another', async () => {
    await start({ teams: ['shop'] });
    proposedIn('pay', 'ian');
    proposedIn('shop', 'sam');
    expect(await texts()).toEqual([expect.stringMatching(/^proposal\/3 by sam is waiting for team shop until /)]);
  });

  test('a team is called when a vote on its members begins, and when it passes', async () => {
    await start({ chatNames });
    const id = signed(teamOfAlpha(chain, 'shop', ...SHOP, 'ian'));
    expect(await heard()).toEqual(['proposal.waiting shop bob,cat,sam,sue']);
    ballots(chain, id, ['bob']);
    expect(await heard()).toEqual(['proposal.approved shop ian,sam,sue']);
  });

  test('a team hears that its policy has ended, although the state no longer says whose it was', async () => {
    await start({ chatNames, teams: ['pay'] });
    const replaces = chain.policies().find(({ name }) => name === 'pay')!.digest;
    chain.configure('alpha', [{ type: 'policy-delete', name: 'pay', replaces }], 'ann');
    expect(await heard()).toEqual([]);
    ballots(chain, newestProposal(chain), FOUNDERS);
    expect(await heard()).toEqual(['proposal.approved pay ian,joy,kim']);
  });

  test('a team is told when a step-in begins and ends, and an extension is no end', async () => {
    await start({ chatNames, events: ['stepin'] });
    for (const forMs of [HOUR_MS, 2 * HOUR_MS]) {
      stepInForPay(chain, forMs);
      expect(await heard()).toEqual(['stepin.open pay ian,joy,kim']);
    }
    chain.advance(2 * HOUR_MS).block();
    expect(await heard()).toEqual(['stepin.closed pay ian,joy,kim']);
  });
});

describe('with a voting page', () => {
  let page: Page;
  const chatNames = Object.fromEntries([...PAY, 'dave', 'eve'].map((name) => [name, `@${name}`]));

  beforeEach(() => void ({ chain, page } = withPage()));

  /** The type of each event, and whom it mentions. */
  const heard = async (): Promise<string[]> =>
    (await news()).map(({ type, data: { mentions = [] } }) =>
      [type.replace('dev.kubectl-chain.', ''), ...(mentions as { member: string }[]).map(({ member }) => member)].join(
        ' ',
      ),
    );

  const freezeKeyOf = (who: string): void => expect(freeze(chain, 'alpha', who, 'ann')).toBe(DONE);

  function invite(member: string): void {
    const link = page.link('ann', { member, teams: ['pay'] });
    expect(page.propose([page.invitation(link)])).toBe(DONE);
    ballots(chain, newestProposal(chain), ['ann', 'bob']);
  }

  test.each([
    ['text', (id: number) => `with a passkey at ${ORIGIN}/proposals/${id} or run: kubectl chain approve`],
    ['json', (id: number) => `"votingUrl":"${ORIGIN}/proposals/${id}"`],
    ['cloudevents', (id: number) => `"votingUrl":"${ORIGIN}/proposals/${id}"`],
    ['teams', (id: number) => `"title":"Review and vote","url":"${ORIGIN}/proposals/${id}"`],
  ])('a message in the format %s has the link, only where passkeys may vote', async (format, link) => {
    await start({ format });
    const id = proposed(chain);
    expect(JSON.stringify(await news())).toContain(link(id));
    proposed(chain, 'shop');
    ballots(chain, id, ['joy', 'kim']);
    expect((await news()).map((body) => JSON.stringify(body).includes(ORIGIN))).toEqual([false, false]);
  });

  test('a voter hears once what the passkey has signed, even if that ballot ended the vote', async () => {
    const local = await start({ format: 'text', chatNames, events: ['passkey'] });
    const id = proposed(chain);
    page.vote(id, 'ian');
    expect(await texts()).toEqual([
      expect.stringMatching(
        /^@ian the passkey of ian has approved proposal\/\d+ by ci, which would .*pay.* If ian did not mean that.* kubectl chain keys passkey --lost\. .* kubectl chain keys freeze page$/,
      ),
    ]);
    notifier.stop();
    page.vote(id, 'ian', { choice: 'reject', reason: 'no' });
    page.vote(id, 'joy', { choice: 'reject', reason: 'no' });
    expect(chain.proposal(id).state).toBe('REJECTED');
    const sent: unknown[] = [];
    server.answer = (response, { body }) => (sent.push(body.text?.slice(0, 36)), void response.writeHead(204).end());
    await start({ format: 'text', chatNames, events: ['passkey'] }, local);
    await news();
    expect(sent).toEqual(['@ian the passkey of ian has rejected', '@joy the passkey of joy has rejected']);
  });

  test('a passkey that is added, replaced or ends is announced, but a new receiver hears of no earlier one', async () => {
    const sent: string[] = [];
    server.answer = (response, { body }) => (sent.push(body.type), void response.writeHead(204).end());
    await start({ chatNames });
    expect(sent).toEqual([]);
    page.enrol('kim');
    expect(await heard()).toEqual(['passkey.added kim']);
    page.enrol('kim', phoneOf('second of kim'));
    expect(await heard()).toEqual(['passkey.replaced kim', 'passkey.added kim']);
    page.lose('kim');
    expect(await heard()).toEqual(['passkey.ended kim']);
    freezeKeyOf('page');
    expect((await heard()).sort()).toEqual(['key.frozen', 'passkey.ended ian', 'passkey.ended joy']);
  });

  test('a member without a terminal is mentioned only while a passkey may approve', async () => {
    invite('dave');
    await start({ chatNames, events: ['proposal'] });
    const id = proposed(chain);
    expect(await heard()).toEqual(['proposal.waiting dave ian joy kim']);
    page.vote(id, 'ian');
    chain.advance(chain.proposal(id).votingMs * 0.8).block();
    expect(await heard()).toEqual(['proposal.lapsing joy kim']);
    signed(teamOfAlpha(chain, 'pay', ...PAY, 'dave', 'sam'));
    expect(await heard()).toEqual(['proposal.waiting ian joy kim']);
  });

  test('a team hears of an invitation that would add somebody to it', async () => {
    await start({ format: 'text', teams: ['pay'] });
    page.propose([page.invitation(page.link('ann', { member: 'dave', teams: ['pay'] }))]);
    chain.advance(60_000).block();
    expect(await texts()).toEqual([expect.stringMatching(/^For team pay: proposal\/\d+ by page .*dave.*pay/)]);
  });

  test('each frozen passkey is announced', async () => {
    ['dave', 'eve'].forEach(invite);
    await start({ events: ['key'] });
    for (const member of ['dave', 'eve']) freezeKeyOf(member);
    expect(await types()).toEqual(['key.frozen', 'key.frozen']);
  });
});
