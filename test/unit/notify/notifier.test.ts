import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Receiver } from '../../../src/config/receiver.ts';
import type { Condition } from '../../../src/notify/conditions.ts';
import { Notifier } from '../../../src/notify/notifier.ts';
import { ALONE } from '../../../src/notify/turn.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { RELEASE, running as runningShop, V1, V2, type Step } from '../modules/admission/grants/shop.ts';
import { findingBy } from '../modules/findings/findings.ts';
import {
  alone,
  changeOf,
  CLUSTER,
  genesisOf,
  persisted,
  signerOf,
  type TestChain,
} from '../state-machine/test-chain.ts';
import { ReceiverServer } from './receiver.ts';
import { closeAccess, grantAccess, restart } from '../modules/access/grants.ts';

const HOUR_MS = 3_600_000;
/** For so long, the message about a new proposal waits for more changes and for its author's vote. */
const SETTLE_MS = 10_000;
const secret = 'T0pS3cret';

let chain: TestChain;
let server: ReceiverServer;
let local: Map<string, string | Uint8Array>;
let logged: string[];
let isCurrent: boolean;
let connected: number;
let conditions: Condition[];
let running: Notifier[];

beforeEach(async () => {
  // Only the waiting of the notifier: the connections are real.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  chain = alone().ready();
  server = await new ReceiverServer().start();
  conditions = [];
  [local, logged, isCurrent, connected, running] = [new Map(), [], true, 4, []];
});

afterEach(async () => {
  for (const notifier of running) notifier.stop();
  vi.restoreAllMocks();
  vi.useRealTimers();
  await server.close();
});

function start(receiver: Partial<Receiver> = {}): Notifier {
  const log = (message: string, details: object): void => void logged.push(`${message} ${JSON.stringify(details)}`);
  const url = server.url(`/${secret}`);
  const notifier = new Notifier({
    receiver: () => ({ url, format: 'cloudevents', ...receiver }),
    chain: chain.app.genesisHash,
    org: 'alpha' as OrgId,
    reader: chain.app,
    detailsOf: () => undefined,
    local: {
      json: (name) => (local.has(name) ? JSON.parse(String(local.get(name))) : undefined),
      save: (name, value) => void local.set(name, value),
    },
    turn: async () => ALONE,
    isCurrent: () => isCurrent,
    quorum: () => ({ needed: 3, connected }),
    conditions: () => conditions,
    nowMs: () => chain.nowMs,
    posted: () => undefined,
    heldForMs: () => 0,
    info: log,
    warn: log,
  });
  running.push(notifier);
  notifier.start();
  return notifier;
}

/** Lets the notifiers wait quickly until something is so. */
async function until(isSo: () => boolean): Promise<void> {
  const deadline = performance.now() + 10_000;
  while (!isSo()) {
    if (performance.now() > deadline) expect.fail(`heard only ${server.heard.join(', ')}; ${logged.join('; ')}`);
    await turns(1);
  }
}

async function turns(count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) {
    vi.advanceTimersByTime(100);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Long enough for several polls. */
const quiet = (): Promise<void> => turns(300);

/** A refused change, with its vote begun. */
function asked(content: string, user = 'ann@beta'): number {
  const id = chain.review(changeOf(content, { user })).result.proposal ?? 0;
  chain.held(id);
  chain.advance(SETTLE_MS);
  return id;
}

test('a controller that loops falls silent, and its last proposal is announced once it stands', async () => {
  start();
  await quiet();
  for (let attempt = 1; attempt <= 6; attempt += 1) {
    asked(`at ${attempt}`, 'system:serviceaccount:ops:sync');
    chain.advance(2 * SETTLE_MS);
    await quiet();
    if (attempt <= 2) await until(() => server.received.length === 2 * attempt - 1);
  }
  const ofFirstTwo = [1, 2].flatMap((id) => [`proposal/${id}/waiting`, `proposal/${id}/superseded`]);
  const heard = () => server.received.map(({ body }) => (body as { id: string }).id.split('/').slice(2).join('/'));
  await until(() => heard().length >= ofFirstTwo.length);
  expect(heard()).toEqual(ofFirstTwo);
  chain.advance(2 ** 5 * SETTLE_MS);
  await until(() => heard().length > ofFirstTwo.length);
  expect(heard()).toEqual([...ofFirstTwo, 'proposal/6/waiting']);
});

test('an organisation hears that a proposal waits for its vote, and what became of it, each once', async () => {
  start();
  await quiet();
  const id = asked('v2');
  await until(() => server.received.length === 1);
  const chainId = chain.app.genesisHash.slice(0, 16);
  expect(server.received[0]).toEqual({
    path: `/${secret}`,
    contentType: 'application/cloudevents+json',
    body: {
      specversion: '1.0',
      id: `${chainId}/alpha/proposal/${id}/waiting`,
      source: `kubectl-chain/${chainId}/alpha`,
      type: 'dev.kubectl-chain.proposal.waiting',
      subject: `proposal/${id}`,
      datacontenttype: 'application/json',
      data: {
        text: expect.stringMatching(
          /^proposal\/1 \(requested by user ann\[at\]beta\) is waiting for the vote of alpha until [-\d :]+ UTC: change deployment prod-web\/web. Votes: 0 of 2; waiting for 2 of alpha \(ann or bob\), .*. Run: kubectl chain approve proposal\/1$/,
        ) as string,
        id,
        title: 'UPDATE deployments.apps prod-web/web',
        summary: 'UPDATE deployments.apps prod-web/web in cluster prod',
        reason: '',
        changes: 1,
        author: 'ann@beta',
        cluster: 'prod',
        deadline: new Date(chain.proposal(id).deadlineVotingMs ?? 0).toISOString(),
        votes: [{ policy: 'production', approvals: 2, approvedBy: 0, missingOrgs: [] }],
        progress: '0 of 2; waiting for 2 of alpha (ann or bob), delta (ann or bob) and gamma (ann or bob)',
        command: `kubectl chain approve proposal/${id}`,
      },
    },
  });
  chain.vote('alpha', id);
  await quiet();
  expect(server.heard).toEqual(['proposal/1/waiting']);
  chain.vote('gamma', id);
  await until(() => server.received.length === 2);
  await quiet();
  expect(server.heard).toEqual(['proposal/1/waiting', 'proposal/1/approved']);
});

test('it is notified of rejections, of votes and approvals that lapse soon or have lapsed, and of findings', async () => {
  start();
  await quiet();
  asked('v2');
  asked('v3');
  await until(() => server.received.length === 2);
  for (const org of ['alpha', 'gamma', 'delta']) chain.vote(org, 1, { choice: 'reject', reason: 'too early' });
  const { votingMs, executionMs } = chain.proposal(2);
  chain.advance(votingMs * 0.8);
  await until(() => server.received.length === 4);
  for (const org of ['alpha', 'gamma']) chain.vote(org, 2);
  await until(() => server.received.length === 5);
  chain.advance(executionMs * 0.8);
  await until(() => server.received.length === 6);
  chain.advance(executionMs).block();
  await until(() => server.received.length === 7);
  chain.run(findingBy('alpha'));
  await until(() => server.received.length === 8);
  for (const [node, sequence] of [['beta', 1], ['alpha', 2], ['beta', 2]] as const) chain.run(findingBy(node, { sequence, holds: sequence === 1 })); // prettier-ignore
  await until(() => server.received.length === 9);
  await quiet();
  expect(server.heard).toEqual([
    'proposal/1/waiting',
    'proposal/2/waiting',
    'proposal/1/rejected',
    'proposal/2/lapsing',
    'proposal/2/approved',
    'proposal/2/unused',
    'proposal/2/lapsed',
    'finding/prod/1/open',
    'finding/prod/1/closed',
  ]);
  expect(server.received[2]?.body.data.text).toMatch(/ was rejected: .* wrote: "too early"\. Run: /);
});

test('it hears of an access and of each use, also of one just before the end', async () => {
  chain = alone().ready();
  const id = grantAccess(chain);
  start();
  await until(() => server.received.length === 1);
  const uses = ['web', 'api'].map((name) => chain.review(restart({ name })).leaf);
  closeAccess(chain, id);
  await until(() => server.received.length === 4);
  await quiet();
  expect(server.heard.toSorted()).toEqual(
    ['open', ...uses.map((leaf) => `${leaf}/used`), 'closed'].map((event) => `access/alpha/${id}/${event}`).toSorted(),
  );
});

test('it hears when a brake begins and ends, what break-glass is used for and what became of it, and of frozen keys', async () => {
  const genesis = genesisOf();
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => (one.name === 'ann' ? { ...one, roles: ['member', 'emergency'] as const } : one)),
  }));
  chain = alone({ ...genesis, orgs }).ready();
  const beta = { org: 'beta' as OrgId, member: 'ann', nonce: 'n1' };
  const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
  start();
  await quiet();
  const hears = async (count: number): Promise<void> => until(() => server.received.length === count);
  chain.run({ kind: 'brake', ...beta, clusters: ['*'], match: [{}], reason: 'odd images', forMs: HOUR_MS / 2 });
  await hears(1);
  await quiet();
  // A restart while it is in effect changes nothing.
  running.pop()?.stop();
  start();
  const open = { cluster: CLUSTER, match, incident: 'INC-7', forMs: HOUR_MS, uses: 2 };
  chain.run({ kind: 'breakglass', ...beta, open });
  await hears(2);
  chain.review(changeOf('v2', { user: 'ann@beta' }));
  await hears(3);
  chain.advance(HOUR_MS / 2).block();
  await hears(4);
  chain.run({ kind: 'breakglass', ...beta, nonce: 'n2', open: null });
  chain.advance(SETTLE_MS);
  await hears(6);
  for (const org of ['alpha', 'gamma', 'delta']) chain.vote(org, 1);
  await hears(8);
  const key = signerOf('ann of beta').publicKey;
  chain.run({ kind: 'key-freeze', org: beta.org, member: 'ann', who: 'ann', key });
  await hears(9);
  await quiet();
  const numbered = server.heard.map((id) => id.replace(/^(brake|breakglass)\/beta\/\d+/, '$1/beta'));
  expect(numbered.slice(0, 4)).toEqual(['brake/beta/open', 'breakglass/beta/open', 'breakglass/beta/used', 'brake/beta/closed']); // prettier-ignore
  expect(numbered.slice(4, 6).sort()).toEqual(['breakglass/beta/undecided', 'proposal/1/waiting']);
  expect(numbered.slice(6, 8).sort()).toEqual(['breakglass/beta/closed', 'proposal/1/approved']);
  expect(numbered.slice(8)).toEqual([`key/beta/${key.slice(0, 16)}/frozen`]);
  const texts = server.received.map(({ body }) => body.data.text);
  expect(texts.find((text) => text.startsWith('proposal/1 by beta/ann is waiting'))).toContain('Reason: "INC-7"');
  expect(texts[0]).toMatch(
    /^beta\/ann pulled the brake for "odd images": approved changes to everything are refused until \d\d:\d\d UTC\. Run: kubectl chain status$/,
  );
  expect(texts[3]).toMatch(/^the brake of beta\/ann has ended/);
  expect(texts.find((text) => text.includes('must now review'))).toMatch(
    /^beta\/ann changed something without votes \(INC-7, records \d+\) in prod-web\. .*approve proposal\/1$/,
  );
});

test('a receiver that was away hears the latest of everything, and of no vote that is over', async () => {
  start();
  await quiet();
  server.answer = (response) => response.writeHead(503).end();
  const first = asked('v2');
  await until(() => server.received.length >= 3);
  chain.advance(HOUR_MS);
  for (const org of ['alpha', 'gamma']) chain.vote(org, first);
  asked('v3');
  server.received.length = 0;
  server.answer = (response) => response.writeHead(200).end();
  await until(() => server.received.length === 2);
  await quiet();
  expect([...server.heard].sort()).toEqual([`proposal/${first}/approved`, 'proposal/2/waiting']);
  expect(logged).toEqual([
    'notification failed; retrying {"format":"cloudevents","reason":"HTTP 503"}',
    'notifications to a receiver succeed again {"format":"cloudevents"}',
  ]);
});

test('one refused event does not hold back the others', async () => {
  start();
  server.answer = (response, { body }) => response.writeHead(body.subject === 'proposal/1' ? 400 : 200).end();
  asked('v2');
  asked('v3');
  await until(() => server.received.length === 5);
  expect(server.heard.filter((id) => id === 'proposal/2/waiting')).toHaveLength(1);
});

test('one message that cannot be written does not hold back the others, nor end the node', async () => {
  asked('v2');
  asked('v3');
  const countsOf = chain.app.countsOf.bind(chain.app);
  vi.spyOn(chain.app, 'countsOf').mockImplementation((proposal) => {
    if (proposal.id === 1) throw new TypeError(secret);
    return countsOf(proposal);
  });
  start();
  await until(() => server.received.length === 1);
  expect(server.heard).toEqual(['proposal/2/waiting']);
  expect(logged).toEqual(['notification failed; retrying {"format":"cloudevents","reason":"TypeError"}']);
});

test('after a crash nothing is lost: what was not stored comes again with the same id', async () => {
  start();
  await quiet();
  const before = new Map(local);
  asked('v2');
  await until(() => server.received.length === 1);
  await quiet();
  running.pop()?.stop();
  // The node was killed between the answer and the write, and the vote goes on.
  const after = local;
  local = new Map(before);
  start();
  await until(() => server.received.length === 2);
  expect(server.received[1]?.body.id).toBe(server.received[0]?.body.id);
  running.pop()?.stop();
  local = after;
  start();
  await quiet();
  expect(server.received).toHaveLength(2);
});

test('what ended before the first answer of a new receiver is told after a crash', async () => {
  asked('v2');
  server.answer = (response) => response.writeHead(500).end();
  start();
  await until(() => server.received.length === 1);
  running.pop()?.stop();
  for (const org of ['alpha', 'gamma', 'delta']) chain.vote(org, 1, { choice: 'reject' });
  server.answer = (response) => response.writeHead(200).end();
  start();
  await until(() => server.received.length === 2);
  expect(server.heard).toEqual(['proposal/1/waiting', 'proposal/1/rejected']);
});

test('a new receiver hears neither of the past nor of what its organisation may not vote on', async () => {
  asked('v2');
  for (const org of ['alpha', 'gamma', 'delta']) chain.vote(org, 1, { choice: 'reject' });
  asked('v3');
  asked('v4', 'ann@alpha');
  start();
  await until(() => server.received.length === 1);
  await quiet();
  expect(server.heard).toEqual(['proposal/2/waiting']);
});

test('a node that is behind asks for no vote', async () => {
  isCurrent = false;
  asked('v2');
  start();
  await quiet();
  expect(server.received).toEqual([]);
  isCurrent = true;
  await until(() => server.received.length === 1);
});

test('a name of an object calls nobody in a chat, and is no link', async () => {
  chain.held(chain.review(changeOf('v2', { name: '<!channel>@all[x](y)' })).result.proposal ?? 0);
  chain.advance(SETTLE_MS);
  start({ format: 'text' });
  await until(() => server.received.length === 1);
  expect(server.received[0]?.body.text).toContain(": change deployment prod-web/'‹!channel›[at]all[x] (y)'. Votes");
});

test('a proposal about the configuration names its author and what it changes', async () => {
  const put = (user: string) =>
    ({
      type: 'binding-put',
      binding: { cluster: CLUSTER, user, org: 'beta' as OrgId, member: null },
      replaces: null,
    }) as const;
  chain.run({
    ...({ kind: 'proposal', org: 'beta' as OrgId, member: 'ann', nonce: 'n1', reason: 'new people' } as const),
    ...({ cluster: '', details: '', title: '', digests: [], policies: [] } as const),
    config: ['one', 'https://two.example', 'three', 'four', 'five'].map(put),
  });
  chain.advance(SETTLE_MS);
  start();
  await until(() => server.received.length === 1);
  expect(server.received[0]?.body.data).toMatchObject({ author: 'beta/ann', changes: 5 });
  expect(server.received[0]?.body.data.text).toContain(
    ': map user one to beta, map user https[:]//two[.]example to beta, map user three to beta and 2 more. Reason: "new people". Votes: 0 of 3;',
  );
});

test('the format json is the same event as plain JSON, and Teams gets an Adaptive Card without Markdown', async () => {
  asked('v2');
  for (const format of ['cloudevents', 'json', 'teams'] as const) start({ url: server.url(`/${format}`), format });
  await until(() => server.received.length === 3);
  const [event, json, teams] = server.received.toSorted((a, b) => a.path.localeCompare(b.path));
  expect(json).toEqual({ path: '/json', contentType: 'application/json', body: event?.body });
  const body = [{ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text: event?.body.data.text }] }];
  const card = { contentType: 'application/vnd.microsoft.card.adaptive', content: { type: 'AdaptiveCard', body } };
  expect(teams).toMatchObject({ contentType: 'application/json', body: { type: 'message', attachments: [card] } });
});

/** The node reaches this many validators for a while. */
async function reaches(count: number, forMs: number): Promise<void> {
  connected = count;
  await quiet();
  chain.advance(forMs);
  await quiet();
}

test('each loss of the quorum and its end are told once, also by a node that is behind or restarts', async () => {
  isCurrent = false;
  start();
  await reaches(2, 5_000);
  await reaches(3, 60_000);
  expect(server.heard).toEqual([]);
  await reaches(2, 10_000);
  await until(() => server.received.length === 1);
  running.pop()?.stop();
  start();
  await reaches(1, 60_000);
  await reaches(3, 5_000);
  await reaches(2, 60_000);
  expect(server.received).toHaveLength(1);
  await reaches(3, 10_000);
  await until(() => server.received.length === 2);
  await reaches(2, 10_000);
  await until(() => server.received.length === 3);
  const [lost, restored, again] = server.received.map(({ body }) => body);
  expect(lost).toMatchObject({ type: 'dev.kubectl-chain.quorum.lost', data: { connected: 2, needed: 3 } });
  expect(restored).toMatchObject({ type: 'dev.kubectl-chain.quorum.restored', subject: lost?.subject });
  expect(again?.type).toBe(lost?.type);
  expect(again?.id).not.toBe(lost?.id);
});

test('a refused event about the quorum comes again, and holds back no other', async () => {
  server.answer = (response, { body }) => response.writeHead(body.subject.startsWith('quorum') ? 500 : 200).end();
  start();
  await reaches(2, 10_000);
  asked('v2');
  await until(() => server.heard.includes('proposal/1/waiting') && server.received.length > 2);
  expect(new Set(server.heard).size).toBe(2);
});

test('a redirect is not followed, and shows the address to nobody', async () => {
  server.answer = (response) => response.writeHead(302, { location: server.url('/elsewhere') }).end();
  asked('v2');
  start();
  await until(() => server.received.length === 3);
  expect(new Set(server.received.map(({ path }) => path))).toEqual(new Set([`/${secret}`]));
  expect(logged.join()).toContain('HTTP 302');
  expect(logged.join()).not.toContain(secret);
});

test('a receiver that hangs has 10 s, and delays no other receiver', async () => {
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  const limits = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => timeout(ms / 50));
  const other = await new ReceiverServer().start();
  server.answer = () => undefined;
  asked('v2');
  start();
  start({ url: other.url(), format: 'text' });
  await until(() => other.received.length === 1);
  expect(other.received[0]).toMatchObject({ contentType: 'application/json', body: { text: expect.stringMatching(/^proposal\/1 .* is waiting/) as string } }); // prettier-ignore
  await until(() => server.received.length === 2);
  expect(limits).toHaveBeenCalledWith(10_000);
  expect(logged.join()).toContain('no answer within 10000 ms');
  await other.close();
});

test('an answer without end is not read', async () => {
  let written = 0;
  let isClosed = false;
  server.answer = (response) => {
    response.on('close', () => (isClosed = true));
    const more = (): void => {
      if (isClosed) return;
      written += 65_536;
      if (response.write(Buffer.alloc(65_536))) setImmediate(more);
      else response.once('drain', more);
    };
    more();
  };
  asked('v2');
  start();
  await until(() => isClosed);
  await quiet();
  expect(server.heard).toEqual(['proposal/1/waiting']);
  expect(written).toBeLessThan(20_000_000);
});

test('a closed port and a new address in the file need no restart, and no log line names an address', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-notify-'));
  const urlFile = join(dir, 'url');
  const gone = await new ReceiverServer().start();
  writeFileSync(urlFile, gone.url(`/${secret}`));
  await gone.close();
  asked('v2');
  start({ url: undefined, urlFile });
  await until(() => logged.length === 1);
  writeFileSync(urlFile, `http://${secret}.example/`);
  await until(() => logged.length === 2);
  writeFileSync(urlFile, `${server.url(`/${secret}`)}\n`);
  await until(() => server.received.length === 1);
  expect(logged[0]).toContain('ECONNREFUSED');
  expect(logged[1]).toContain('it must contain an https:// address');
  expect(logged.join()).not.toMatch(new RegExp(`${secret}|127.0.0.1:`));
  rmSync(dir, { recursive: true });
});

test('a long comment is not cut inside a character', async () => {
  chain = alone().ready();
  const proposal = asked('v2');
  start();
  await until(() => server.received.length === 1);
  chain.run({ kind: 'comment', org: 'beta' as OrgId, member: 'ann', nonce: 'n', proposal, text: '👩‍💻'.repeat(100) });
  await until(() => server.received.length === 2);
  expect(server.received[1]?.body).toMatchObject({
    data: { text: expect.stringContaining(`"${'👩‍💻'.repeat(65)}..."`) as string },
  });
});

test('a comment is sent once, as text, also on a proposal that has ended', async () => {
  chain = alone().ready();
  const id = asked('v2');
  for (const org of ['alpha', 'gamma']) chain.vote(org, id, { choice: 'reject' });
  start();
  await until(() => local.size > 0);
  const text = 'Wär\'s "so"?\n<!channel> @all [see](https://evil.example) пример.рф';
  chain.run({ kind: 'comment', org: 'beta' as OrgId, member: 'ann', nonce: 'n', proposal: id, text });
  await until(() => server.received.length === 1);
  await quiet();
  expect(server.heard).toEqual(['comment/1/added']);
  expect(server.received[0]?.body).toMatchObject({
    data: {
      proposal: id,
      excerpt: text,
      text: `beta/ann commented on proposal/1 (requested by user ann[at]beta), which would change deployment prod-web/web: \`Wär's "so"? ‹!channel> @\u2060all [see] (https://evil.example) пример.рф\`. Run: kubectl chain show proposal/1`,
    },
  });
});

test('a stop is sent once, also after all changes were applied', async () => {
  chain = alone({ appVersion: SINCE_VERSION.rights }).ready();
  const id = asked('v2');
  for (const org of ['alpha', 'gamma']) chain.vote(org, id);
  const { leaf } = chain.review(changeOf('v2', { user: 'ann@beta' }));
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf)]);
  start();
  await until(() => local.size > 0);
  chain.vote('gamma', id, { choice: 'reject', sequence: 2 });
  await until(() => server.received.length === 1);
  await quiet();
  expect(server.heard).toEqual(['stop/1/added']);
  expect(server.received[0]?.body).toMatchObject({ data: { proposal: id, by: 'gamma/ann' } });
});

test('a condition is told once, also across a restart; then each day, when it gets worse, and when it has ended', async () => {
  const low = { subject: 'volume/data', state: 'low', text: 'the volume is nearly full', remedy: 'Enlarge it' };
  const types = (): string[] => server.received.map(({ body }) => body.type.replace('dev.kubectl-chain.', ''));
  conditions = [low];
  const first = start();
  await until(() => server.received.length === 1);
  expect(server.received[0]?.body).toMatchObject({
    subject: 'volume/data',
    data: { text: 'the volume is nearly full. Enlarge it', remedy: 'Enlarge it' },
  });
  await quiet();
  first.stop();
  // Just after a start, no check has answered.
  conditions = [];
  start();
  await quiet();
  conditions = [{ ...low, text: 'the volume is fuller' }];
  chain.advance(23 * HOUR_MS);
  await quiet();
  expect(types()).toEqual(['volume.low']);
  chain.advance(HOUR_MS);
  await until(() => server.received.length === 2);
  conditions = [{ ...low, state: 'full' }];
  await until(() => server.received.length === 3);
  conditions = [low];
  await quiet();
  conditions = [];
  await quiet();
  chain.advance(HOUR_MS);
  await until(() => server.received.length === 4);
  await quiet();
  expect(types()).toEqual(['volume.low', 'volume.low', 'volume.full', 'volume.resolved']);
  expect(new Set(server.heard).size).toBe(4);
});

test('a condition that the receiver refused comes again with the same id, and a wrong clock does not silence it', async () => {
  conditions = [{ subject: 'backup/last', state: 'old', text: 'no recent backup', remedy: 'Make one' }];
  const { answer } = server;
  server.answer = (response) => response.writeHead(503).end();
  chain.advance(1_000 * HOUR_MS);
  start();
  await until(() => server.received.length === 1);
  server.answer = answer;
  await until(() => server.received.length === 2);
  await quiet();
  expect(server.heard).toEqual([server.heard[0], server.heard[0]]);
  chain.advance(-1_000 * HOUR_MS);
  await until(() => server.received.length === 3);
});

test('a rollback by another company is one message for the whole release, and is taken back if nothing was stored', async () => {
  const shop = runningShop();
  const { web, firewall } = shop;
  const steps: Step[] = [
    [web, V2],
    [firewall, V1],
  ];
  const beta = { user: 'ann@beta', isStored: false };
  shop.release(steps, { ...RELEASE, applier: beta.user });
  chain = shop.chain;
  start();
  await quiet();
  expect(shop.ask(web, V1, beta)).toBe('restore');
  await quiet();
  expect(shop.ask(firewall, null, beta)).toBe('remove');
  chain.advance(5_000);
  await until(() => server.received.length === 1);
  shop.pass(60_000);
  await until(() => server.received.length === 2);
  await quiet();
  const text =
    "ann[at]beta of beta rolled back deployments.apps prod-web/web, networkpolicies[.]networking[.]k8s[.]io prod-web/firewall (deleted) of alpha's proposal/2, as the applier that the proposal names. Run: kubectl chain status";
  expect(server.received.map(({ body }) => body)).toMatchObject([
    { type: 'dev.kubectl-chain.rollback.used', data: { text, proposal: 2, org: 'beta', proposerOrg: 'alpha' } },
    { type: 'dev.kubectl-chain.rollback.unstored', subject: 'rollback/1' },
  ]);
});
