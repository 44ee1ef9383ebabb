/** The voting page over HTTP, with a real node and passkeys in software. Each test continues where the one before ended. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { passkeyCode } from '../../src/client/passkey-link.ts';
import { keyIdOf } from '../../src/crypto/index.ts';
import type { OrgId } from '../../src/types/brand.ts';
import { passkeySigner } from '../unit/crypto/passkey-signer.ts';
import { waitFor } from './harness/wait-for.ts';
import { dataIn, type Browser } from './page/browser.ts';
import { Company, ORIGIN } from './page/company.ts';

const SECRET = 'the-launch-is-on-friday';
const org = 'alpha' as OrgId;
const OK = { status: 200 };
const LOCKED = { status: 200, screen: 'locked' };
const STALE = { status: 409, code: 'PAGE_STALE' };

let company: Company;
let [nobody, bob, carol, erin, dave] = [] as unknown as [Browser, Browser, Browser, Browser, Browser];
/** An open proposal that contains SECRET, and on which nobody votes. */
let open: number;

const votesOn = async (id: number) => (await company.proposal(id)).votes;
const comment = (proposal: number, text: string) =>
  company.act('frank', { kind: 'comment', proposal, text, nonce: crypto.randomUUID() });

beforeAll(async () => {
  company = await Company.found();
  await company.start();
  const browser = (name: string): Browser => company.browser(name);
  [nobody, bob, carol] = [browser('nobody'), browser('bob'), browser('carol')];
  [erin, dave] = [browser('erin'), browser('dave')];
  open = await company.refusedChange('plans', `${SECRET} <script>alert(1)</script>`);
}, 180_000);

afterAll(() => company?.close());

test('the page is healthy before its vote, says what is missing, and notices the vote', async () => {
  await company.pageIs('unregistered');
  expect(await nobody.get('/')).toMatchObject({ status: 503, text: expect.stringContaining('propose page') });
  expect(company.pageLog).toContain('propose page');
  expect((await nobody.get('/.well-known/kubectl-chain')).json).toEqual({
    chain: company.committee.founded.genesisHash,
    org,
    keyId: keyIdOf(company.signer('page').publicKey),
  });
  await company.registerPage();
  await company.pageIs('ready');
});

describe('enrolment', () => {
  test('a link offers one passkey, which is logged in once the terminal has confirmed it', async () => {
    const link = company.link('bob');
    expect(await bob.post('/enrol/open', { link })).toMatchObject({ screen: 'enrol' });
    const enrolled = await bob.enrol(link);
    expect(enrolled.text).toContain(passkeyCode(bob.passkey.publicKey));
    expect(enrolled.headers.get('set-cookie')).toMatch(/^__Host-.*; Path=\/; HttpOnly; SameSite=Lax; Secure$/);
    expect(await bob.get('/')).toMatchObject(LOCKED);
    expect(await bob.login()).toMatchObject({ code: 'PAGE_LOGIN_REFUSED' });
    await company.confirm(bob);

    const thief = company.browser('bob', 'of a thief');
    const again = await thief.post('/enrol/open', { link });
    expect(again).toMatchObject({ status: 403, screen: 'failure' });
    expect(again.text).not.toContain(passkeyCode(bob.passkey.publicKey));
    expect(await thief.enrol(link)).toMatchObject({ code: 'PAGE_LINK' });
    for (const one of [carol, erin]) await company.enrol(one);
  });

  test('a link that is cut off, expired or signed by somebody else is refused', async () => {
    const forged = company.link('frank', 'frank', [], 600_000, company.signer('erin'));
    for (const link of [company.link('frank').slice(0, -9), company.link('frank', 'frank', [], -1_000), forged])
      expect(await company.browser('frank').enrol(link)).toMatchObject({ code: 'PAGE_LINK' });
  });

  test('a passkey that fails its trial signature is not added, and the link still works', async () => {
    const link = company.link('frank');
    const frank = company.browser('frank');
    const unverified = Object.assign(company.browser('frank'), {
      passkey: passkeySigner('frank', ORIGIN, { flags: 0x01 }),
    });
    expect(await unverified.enrol(link)).toMatchObject({ code: 'PAGE_SIGNATURE' });
    expect(await frank.post('/enrol/open', { link })).toMatchObject({ screen: 'enrol' });
  });

  test('somebody without a terminal joins by a link and one vote, which no passkey can cast', async () => {
    const link = company.link('alice', 'dave', ['dev']);
    const { text } = await dave.enrol(link);
    expect(text).toContain(passkeyCode(dave.passkey.publicKey));
    const id = Number(/proposal\/(\d+)/.exec(text)?.[1]);
    expect(await dave.login()).toMatchObject({ code: 'PAGE_LOGIN_REFUSED' });
    expect(await company.browser('dave', 'of a thief').enrol(link)).toMatchObject({ code: 'PAGE_LINK' });

    const alice = company.browser('alice');
    await company.enrol(alice);
    expect((await alice.get('/')).text).toMatch(new RegExp(`/proposals/${id}".*terminal`, 's'));
    const review = await alice.get(`/proposals/${id}`);
    expect(review.screen).toBe('review');
    expect(review.text).not.toContain(passkeyCode(dave.passkey.publicKey));
    expect((await alice.vote(id)).status).not.toBe(200);

    await company.pass(id);
    await waitFor('dave can log in', async () => (await dave.login()).status === 200 || undefined);
    expect((await dave.get(`/proposals/${open}`)).text).toContain(SECRET);
    expect(await nobody.post('/enrol/open', { link })).toMatchObject({ screen: 'failure' });
  });
});

describe('reading', () => {
  test('without a login, every proposal has the same screen, and every name the same refusal', async () => {
    const screens = await Promise.all(['/', `/proposals/${open}`, '/proposals/999'].map(nobody.get));
    expect(screens).toMatchObject([LOCKED, LOCKED, LOCKED]);
    expect(new Set(screens.map(({ text }) => text)).size).toBe(1);
    for (const path of ['/version', `/proposals/${open}/version`, '/proposals/999/version'])
      expect(await nobody.get(path)).toMatchObject({ status: 401, code: 'PAGE_LOGIN_NEEDED' });
    const names = ['bob', 'frank', 'mallory'];
    const logins = await Promise.all(names.map((name) => company.browser(name, 'of a stranger').login()));
    const links = names.map((name) => company.link(name, name, [], 600_000, company.signer('erin')));
    const opened = await Promise.all(links.map((link) => nobody.post('/enrol/open', { link })));
    for (const answers of [logins, opened]) {
      expect(answers[0]?.status).toBe(403);
      expect(new Set(answers.map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
    }
  });

  test('every answer forbids caches, frames and foreign scripts', async () => {
    for (const path of ['/', `/proposals/${open}`, '/nothing', '/%zz', '/version']) {
      const { headers } = await bob.get(path);
      expect(headers.get('cache-control'), path).toBe('no-store');
      expect(headers.get('content-security-policy')).toMatch(/default-src 'none'.*frame-ancestors 'none'/);
    }
    expect(await bob.get('/proposals/999')).toMatchObject({ status: 404, screen: 'failure' });
  });

  test('a voter sees the contents as text, and a member of another team does not see them', async () => {
    expect((await bob.get('/')).text).toContain(`/proposals/${open}"`);
    const { text } = await bob.get(`/proposals/${open}`);
    expect(text).toContain(SECRET);
    expect(text).not.toContain('<script>alert');
    expect((await erin.get('/')).text).not.toContain(`/proposals/${open}"`);
    for (const path of [`/proposals/${open}`, `/proposals/${open}?full`]) {
      const foreign = await erin.get(path);
      expect(foreign.screen).toBe('review');
      expect(foreign.text).not.toContain(SECRET);
    }
    expect(await erin.challenge(open, 'approve', '', await bob.get(`/proposals/${open}`))).toMatchObject(STALE);
  });

  test('a login works once and only from the origin of the page, and a logout ends it', async () => {
    const laptop = company.browser('bob');
    const body = laptop.touch(await laptop.post('/login/challenge', {}));
    expect(await laptop.post('/login', body, 'https://evil.example')).toMatchObject({ code: 'PAGE_ORIGIN' });
    expect(await laptop.post('/login', body)).toMatchObject(OK);
    expect(await nobody.post('/login', body)).toMatchObject({ code: 'PAGE_TICKET' });
    expect(await laptop.get('/')).toMatchObject({ screen: 'waiting' });
    await laptop.post('/logout', {});
    expect(await laptop.get('/')).toMatchObject(LOCKED);
  });
});

describe('ballots', () => {
  test('a passkey gives one of two approvals, the cap refuses a second one, and a terminal gives it', async () => {
    const id = await company.refusedChange('web');
    const early = carol.touch(await carol.challenge(id));
    expect(await bob.vote(id)).toMatchObject(OK);
    expect(await votesOn(id)).toMatchObject([{ member: 'bob', choice: 'approve', passkey: true }]);
    const result = await bob.get(`/proposals/${id}?voted`);
    expect(result).toMatchObject({ screen: 'result', text: expect.stringContaining(`/proposals/${open}"`) });
    expect(await carol.post(`/proposals/${id}/ballot`, early)).toMatchObject(STALE);
    expect((await carol.get(`/proposals/${id}`)).text).toContain('no more approvals by passkey');
    await company.approve('frank', id);
    expect(await company.proposal(id)).toMatchObject({ state: 'APPROVED' });
  });

  test('the result and the review say that a rejection has ended an unused approval', async () => {
    const id = await company.refusedChange('revoked');
    await bob.vote(id);
    await company.approve('frank', id);
    expect((await bob.get(`/proposals/${id}?voted`)).text).toContain('is approved');
    const rejection = bob.touch(await bob.challenge(id, 'reject', 'wrong image'));
    expect(await bob.post(`/proposals/${id}/ballot`, rejection)).toMatchObject(OK);
    expect(await company.proposal(id)).toMatchObject({ state: 'APPROVED', unused: 'REVOKED' });
    for (const path of [`/proposals/${id}?voted`, `/proposals/${id}`]) {
      const { text } = await bob.get(path);
      expect(text).toContain('has lost its approval');
      expect(text).not.toMatch(/proposal is (<b>)?approved|GOVERNANCE_/);
    }
  });

  test('an approval is stale after any change, while comments cannot prevent a rejection', async () => {
    const id = await company.refusedChange('cache');
    const review = await bob.get(`/proposals/${id}`);
    const version = async () => (await bob.get(`/proposals/${id}/version`)).json['version'];
    expect(await version()).toBe(dataIn(review, 'version'));
    const approval = bob.touch(await bob.challenge(id, 'approve', '', review));
    await comment(id, 'wait, this breaks the checkout');
    expect(await version()).not.toBe(dataIn(review, 'version'));
    expect(await bob.post(`/proposals/${id}/ballot`, approval)).toMatchObject(STALE);
    expect(await bob.challenge(id, 'approve', '', review)).toMatchObject(STALE);
    for (const reason of [' ', 'x'.repeat(2_001)])
      expect(await bob.challenge(id, 'reject', reason, review)).toMatchObject({ code: 'PAGE_REASON' });
    const reason = '不要'.repeat(1_000);
    const rejection = bob.touch(await bob.challenge(id, 'reject', reason, review));
    expect(await bob.post(`/proposals/${id}/ballot`, rejection)).toMatchObject(OK);
    expect(await votesOn(id)).toMatchObject([{ member: 'bob', choice: 'reject', reason }]);
  });

  test('no ballot is signed for terms that another change has replaced, and the list follows too', async () => {
    const before = (await carol.get('/version')).json['version'];
    const id = await company.refusedChange('first-part', 'hello', 'helm');
    expect((await carol.get('/version')).json['version']).not.toBe(before);
    const review = await carol.get(`/proposals/${id}`);
    const rejection = carol.touch(await carol.challenge(id, 'reject', 'too early', review));
    expect(await company.refusedChange('second-part', 'hello', 'helm')).toBe(id);
    expect(await carol.post(`/proposals/${id}/ballot`, rejection)).toMatchObject(STALE);
    for (const choice of ['approve', 'reject'])
      expect(await carol.challenge(id, choice, 'too early', review)).toMatchObject(STALE);
  });

  test('a cookie never votes, nor does a signature that is altered, for a login, or for another host', async () => {
    const challenge = await bob.challenge(open);
    const { ticket, assertion } = bob.touch(challenge);
    const [text = '', mac] = (ticket ?? '').split('.');
    const altered = Buffer.from(Buffer.from(text, 'base64url').toString().replace('approve', 'reject'));
    const at = (origin: string) => passkeySigner('bob telephone', origin, { host: 'vote.alpha.example' });
    const attempts = [
      [{ ticket }, 'PAGE_BAD_REQUEST'],
      [{ ticket: bob.cookie.split('=')[1], assertion }, 'PAGE_TICKET'],
      [{ ticket: `${altered.toString('base64url')}.${mac}`, assertion }, 'PAGE_TICKET'],
      [{ ticket: (await bob.challenge(open, 'reject', 'no')).json['ticket'], assertion }, 'PAGE_SIGNATURE'],
      [{ ...bob.touch(await bob.post('/login/challenge', {})), ticket }, 'PAGE_SIGNATURE'],
      [bob.touch(challenge, carol.passkey), 'PAGE_SIGNATURE'],
      [bob.touch(challenge, at('https://evil.vote.alpha.example')), 'PAGE_SIGNATURE'],
      [bob.touch(challenge, at(`${ORIGIN}:8443`)), 'PAGE_SIGNATURE'],
    ] as const;
    for (const [body, code] of attempts)
      expect(await bob.post(`/proposals/${open}/ballot`, body)).toMatchObject({ code });
    expect(await carol.post(`/proposals/${open}/ballot`, { ticket, assertion })).toMatchObject({ code: 'PAGE_TICKET' });
    expect(await votesOn(open)).toEqual([]);
  });

  test('a ballot that is sent again does not replace a later one', async () => {
    const id = await company.refusedChange('queue');
    const [approval, rejection] = [await bob.challenge(id), await bob.challenge(id, 'reject', 'not today')];
    expect(await bob.post(`/proposals/${id}/ballot`, bob.touch(approval))).toMatchObject(OK);
    expect(await bob.post(`/proposals/${id}/ballot`, bob.touch(rejection))).toMatchObject(STALE);
    expect(await bob.vote(id, 'reject', 'I have changed my mind')).toMatchObject(OK);
    expect(await bob.post(`/proposals/${id}/ballot`, bob.touch(approval))).toMatchObject(STALE);
    expect(await votesOn(id)).toMatchObject([{ choice: 'reject', sequence: 2 }]);
  });

  test('a page that lies gets one approval out of any number of touches, and none about people', async () => {
    const stolen = async ({ name, passkey }: Browser, proposal: number, changes: object = {}, signer = passkey) => {
      const { termsHash } = await company.proposal(proposal);
      const ballot = {
        alg: 'passkey',
        kind: 'ballot',
        proposal,
        sequence: 1,
        choice: 'approve',
        reason: '',
        termsHash,
      };
      return company.act(name, { ...ballot, ...changes }, signer);
    };
    const refusal = { code: 'CLIENT_REFUSED' };
    const id = await company.refusedChange('backdoor');
    const elsewhere = passkeySigner('bob telephone', `${ORIGIN}:8443`);
    await expect(stolen(bob, id, {}, elsewhere)).rejects.toMatchObject(refusal);
    await expect(stolen(bob, id, { sequence: 2 ** 50 })).rejects.toMatchObject(refusal);
    expect(await stolen(bob, id)).toMatchObject({ decision: 'DONE' });
    for (const other of [carol, dave])
      await expect(stolen(other, id)).rejects.toMatchObject({ payload: { code: 'GOVERNANCE_PASSKEY_CAP' } });
    await expect(company.approve('page', id)).rejects.toMatchObject(refusal);
    expect(await company.proposal(id)).toMatchObject({ state: 'OPEN', votes: [{ member: 'bob' }] });

    const replaces = await company.versionOf('erin');
    const removal = await company.propose([{ type: 'member-delete', org, name: 'erin', replaces: replaces as never }]);
    await expect(stolen(company.browser('alice'), removal)).rejects.toMatchObject({
      payload: { code: 'GOVERNANCE_PASSKEY_BALLOT' },
    });
    await company.act('alice', { kind: 'withdrawal', proposal: removal });
  });
});

describe('load', () => {
  test('an anonymous flood from the same address reaches no node, and keeps no member out', async () => {
    const stranger = company.browser('bob', 'of a stranger');
    const login = stranger.touch(await stranger.post('/login/challenge', {}));
    const link = company.link('bob', 'bob', [], 600_000, company.signer('erin'));
    const round = () =>
      Promise.all([
        stranger.post('/login', login),
        stranger.post('/enrol/open', { link }),
        stranger.get(`/proposals/${open}`),
        stranger.get(`/proposals/${open}/version`),
      ]);
    const flood = async (rounds: number): Promise<void> => {
      for (let i = 0; i < rounds; i += 1)
        expect((await round()).map(({ status }) => status)).toEqual([403, 403, 200, 401]);
    };
    const [bytes, log, startMs] = [company.bytesToNode, company.pageLog, performance.now()];
    await Promise.all(Array.from({ length: 16 }, () => flood(15)));
    // The page itself asks the node once a second, which takes about a kilobyte.
    expect(company.bytesToNode - bytes).toBeLessThan(4_000 + 2 * (performance.now() - startMs));
    expect(company.pageLog).toBe(log);

    const flooding = Promise.all(Array.from({ length: 16 }, () => flood(15)));
    const laptop = company.browser('bob');
    expect(await laptop.login()).toMatchObject(OK);
    expect((await laptop.get(`/proposals/${open}`)).text).toContain(SECRET);
    await flooding;
  });

  test('idle connections make room for a member', async () => {
    const sockets = [];
    for (let i = 0; i < 2_100; i += 1) {
      const socket = connect(company.port, '127.0.0.1').on('error', () => undefined);
      onTestFinished(() => void socket.destroy());
      await once(socket.resume(), 'connect');
      sockets.push(socket);
    }
    const [oldest] = sockets;
    await expect.poll(() => oldest?.destroyed).toBe(true);
    expect(oldest?.bytesRead).toBe(0);
    expect(await company.browser('carol').login()).toMatchObject(OK);
  });

  test("one member's flood uses up only that member's limit", async () => {
    const answers = await Promise.all(Array.from({ length: 100 }, () => erin.get('/version')));
    expect(answers.map(({ code }) => code)).toContain('PAGE_BUSY');
    expect(await carol.get('/version')).toMatchObject(OK);
  });

  test('a review that hangs delays no other proposal, and is ended so that the next reader gets a thread', async () => {
    const large = await company.refusedChange(
      'large',
      Array.from({ length: 10_000 }, (_, i) => `line ${i}`).join('\n'),
    );
    await company.startPage();
    await company.pageIs('ready');
    // These open all connections of the main thread, so that the next one is that of a review.
    await Promise.all([bob, carol, dave].flatMap(({ get }) => [get('/version'), get(`/proposals/${open}/version`)]));
    const { promise, resolve } = Promise.withResolvers<void>();
    company.holdNext = promise;
    onTestFinished(() => resolve());
    let answered = 0;
    const waiting = [bob, dave].map(({ get }) => get(`/proposals/${large}?full`).finally(() => (answered += 1)));
    await waitFor('a thread connects', async () => company.holdNext === undefined || undefined);
    expect((await carol.get(`/proposals/${open}`)).text).toContain(SECRET);
    expect(answered).toBe(0);
    const [ended, next] = (await Promise.all(waiting)).toSorted((a, b) => b.status - a.status);
    expect(ended).toMatchObject({ status: 503, text: expect.stringContaining('kubectl chain vote') });
    expect(next).toMatchObject({ screen: 'review', text: expect.stringContaining('line 9999') });
  });
});

describe('the end of a passkey, and of the page', () => {
  test('without its node the page shows nothing, and afterwards the same cookie works', async () => {
    const node = company.committee.node(org);
    await node.stop();
    const failed = await bob.get(`/proposals/${open}`);
    expect(failed).toMatchObject({ status: 503, screen: 'failure' });
    expect(failed.text).not.toContain('127.0.0.1');
    await company.pageIs('no-node');
    await node.start({ needsKeys: true });
    await node.ready();
    await company.pageIs('ready');
    expect((await bob.get(`/proposals/${open}`)).text).toContain(SECRET);
  });

  test('after a restore has lost blocks that the page has seen, it ends, and works once it is started again', async () => {
    const node = company.committee.node(org);
    const archive = `${company.committee.dir}/node.tgz`;
    const whileStopped = async (command: string, ...flags: string[]): Promise<void> => {
      await node.stop();
      expect(await node.command(command, ...flags)).toMatchObject({ code: 0 });
      await node.start({ needsKeys: true });
      await node.ready();
    };
    await whileStopped('backup', '--archive', archive);
    await company.committee.change('lost');
    expect((await bob.get(`/proposals/${open}`)).text).toContain(SECRET);
    await whileStopped('restore', '--from', archive, '--accept-data-loss=drill');
    await expect.poll(() => company.isPageRunning, { timeout: 20_000 }).toBe(false);
    expect(company.pageLog).toContain('drill');
    await company.startPage();
    await company.pageIs('ready');
    expect((await bob.get(`/proposals/${open}`)).text).toContain(SECRET);
  });

  test('a lost telephone can neither read nor log in, and a new one can', async () => {
    await company.act('carol', { kind: 'passkey-remove' });
    expect(await carol.get(`/proposals/${open}`)).toMatchObject(LOCKED);
    expect(await carol.login()).toMatchObject({ code: 'PAGE_LOGIN_REFUSED' });
    const replacement = company.browser('carol', 'new telephone');
    await company.enrol(replacement);
    expect((await replacement.get(`/proposals/${open}`)).text).toContain(SECRET);
    expect(await carol.get(`/proposals/${open}`)).toMatchObject(LOCKED);
  });

  test("a leaver's cookie and links end with the vote", async () => {
    const link = company.link('erin');
    await company
      .plugin('alice', 'propose member --delete erin --yes')
      .then(({ stdout }) => company.pass(Number(/proposal\/(\d+)/.exec(stdout)?.[1])));
    await waitFor('her limit recovers', async () => (await erin.get('/')).status !== 429 || undefined);
    expect(await erin.get('/')).toMatchObject(LOCKED);
    expect(await erin.login()).toMatchObject({ code: 'PAGE_LOGIN_REFUSED' });
    expect(await erin.enrol(link)).toMatchObject({ code: 'PAGE_LINK' });
  });

  test('after a vote for a new host name, everybody enrols again, and the page needs no restart', async () => {
    const moved = 'https://approve.alpha.example';
    await company.registerPage(moved);
    expect(await bob.get('/')).toMatchObject(LOCKED);
    expect(await bob.post('/login/challenge', {})).toMatchObject({ json: { message: expect.stringContaining(moved) } });
    bob = company.browser('bob', 'telephone', moved);
    await company.enrol(bob);
    expect(await bob.vote(await company.refusedChange('moved'))).toMatchObject(OK);
    const again = await company.browser('dave', 'telephone', moved).enrol(company.link('alice', 'dave'));
    expect(again).toMatchObject({ screen: 'enrolled' });
  });

  test('a frozen page shows nothing, and passes on no ballot', async () => {
    const body = bob.touch(await bob.challenge(open));
    await company.act('alice', { kind: 'key-freeze', who: 'page', key: company.signer('alice').publicKey });
    expect(await bob.post(`/proposals/${open}/ballot`, body)).toMatchObject({ code: 'PAGE_NOT_REGISTERED' });
    expect(await bob.get(`/proposals/${open}`)).toMatchObject({ status: 503, screen: 'failure' });
    await company.pageIs('unregistered');
  });

  test('on a host, the page ends TLS itself', async () => {
    const tls = `${company.committee.node(org).files.nodeDir}/tls/api`;
    await company.startPage({ tls: { key: `${tls}.key`, certificate: `${tls}.crt` } });
    const request = get(`https://127.0.0.1:${company.port}/healthz`, {
      ca: readFileSync(`${tls}-ca.crt`),
      agent: false,
    });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    expect(response.resume().statusCode).toBe(200);
  });
});
