import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { PLAN_IDS } from '../../../src/broker/catalogue.ts';
import { NODE, ROOT } from '../../../tools/playground/paths.ts';
import { shippedPrograms } from '../../../tools/playground/programs.ts';
import { runCommand } from '../../../tools/playground/run-command.ts';
import { expectAsPrinted, scriptOf } from '../../transcript.ts';
import { basic, IDS, IDS_QUERY, type Answer, type Credentials } from '../harness/broker.ts';
import { podReview } from '../harness/review.ts';
import { broker, committee, loggedNames, notariseAs, sha256 } from './one-broker.ts';

const HASH = sha256('stated');
const named = (name: string): string => `POST files?name=${encodeURIComponent(name)}`;
const says = (text: string): object => ({ message: expect.stringContaining(text) });

/** In this order. 503 is in crashes.ts. */
const ROWS: readonly (readonly [status: number, what: string, request: string, body?: object | string | undefined, expected?: object])[] = [
  [404, 'a file that nobody has notarised', `GET files/${HASH}`, undefined, { code: 'BROKER_NOT_NOTARISED' }],
  [404, 'its bundle', `GET files/${HASH}/bundle`],
  [404, 'an unknown route', 'GET nothing', undefined, { code: 'BROKER_NOT_FOUND' }],
  [400, 'a hash in capitals', `PUT files/${HASH.toUpperCase()}`, { name: 'a', size: 1 }, says('64 lowercase')],
  [400, 'no size', `PUT files/${HASH}`, { name: 'a' }, says('size')],
  [400, 'a size beyond exact integers', `PUT files/${HASH}`, { name: 'a', size: 2 ** 53 }, says('size')],
  [400, 'half a character in a name', `PUT files/${HASH}`, { name: '\ud800', size: 1 }, says('name')],
  [413, 'content instead of JSON', `PUT files/${HASH}`, 'x'.repeat(65_537), says('65536 bytes')],
  [400, 'no name', 'POST files', 'content', says('name')],
  [400, 'two names', 'POST files?name=a&name=b', 'content'],
  [400, 'a long name', named('n'.repeat(251)), 'content', says('1 to 250')],
  [400, 'a name with a folder', named('../a'), 'content'],
  [400, 'a name that moves the cursor', named('a\u001b[2K'), 'content'],
  [400, 'a name that turns text around', named('a\u202efdp.exe'), 'content'],
  [400, 'an empty file', named('empty'), '', says('must not be empty')],
  [201, 'a hash', `PUT files/${HASH}`, { name: 'März 1.pdf', size: 6 }, { name: 'shop:app:März 1.pdf', sha256: HASH, org: 'alpha', member: 'broker' }],
  [200, 'the same content under another name', named('other'), 'stated', { name: 'shop:app:März 1.pdf', size: 6 }],
  [201, 'a megabyte of content', named('large'), 'x'.repeat(2 ** 20), { sha256: sha256('x'.repeat(2 ** 20)), size: 2 ** 20 }],
  [200, 'a notarised file', `GET files/${HASH}`, undefined, { records: [{ org: 'alpha', record: expect.any(Number) }] }],
  [400, 'records of nothing', 'GET records'],
  [400, 'a name without a resource', 'GET records?namespace=dev&name=a'],
  [400, 'a misspelt filter', 'GET records?namespace=dev&nmae=a', undefined, says('may have only')],
  [400, 'too many records', 'GET records?namespace=dev&limit=1001', undefined, says('1 to 1000')],
  [400, 'an unknown cluster', 'GET records?namespace=dev&cluster=other', undefined, says('must be one of main')],
  [403, 'another namespace', 'GET records?namespace=prod'],
  [403, 'an object outside of namespaces', 'GET records?resource=nodes&name=a'],
  [200, 'an object without records', 'GET records?namespace=dev&resource=deployments.apps&name=none', undefined, { records: [], complete: true, unknown: expect.stringContaining('never seen this object') }],
  [400, 'a resource in the singular', 'GET records?namespace=dev&resource=configmap&name=a', undefined, says('write configmaps')],
  [400, 'a resource without its group', 'GET records?namespace=dev&resource=deployments&name=a', undefined, says('write deployments.apps')],
]; // prettier-ignore

describe('the API for applications', () => {
  let shop: Credentials;
  const upload = (credentials: Credentials, content: string): Promise<Answer> =>
    broker.application(credentials, 'POST', 'files?name=file', content);

  beforeAll(async () => {
    shop = await broker.bound('shop', { namespaces: ['dev'] });
  });

  test.for(ROWS)('answers %i to %s', async ([status, , request, body, expected = {}]) => {
    const [method = '', path = ''] = request.split(' ');
    const error = status < 400 ? {} : { code: expect.stringMatching(/^BROKER_/), remedy: expect.any(String) };
    expect(await broker.application(shop, method, path, body)).toMatchObject({
      status,
      json: { ...error, ...expected },
    });
  });

  test('takes the password of a binding as Basic or Bearer, and neither password for the other API', async () => {
    const status = async (authorization?: string): Promise<number> =>
      (await broker.send('GET', `/v1/files/${HASH}`, { authorization })).status;
    const wrong = [
      undefined,
      basic({ ...shop, username: 'other' }),
      `Bearer ${shop.password.slice(0, 32)}`,
      `Bearer ${shop.password.slice(0, 32)}${'0'.repeat(64)}`,
      basic({ username: 'platform', password: broker.platformPassword }),
    ];
    expect(await Promise.all(wrong.map(status))).toEqual(wrong.map(() => 401));
    expect(await status(`Bearer ${shop.password}`)).toBe(200);
    expect((await broker.platform('GET', 'shop', undefined, { authorization: basic(shop) })).status).toBe(401);
  });

  test('lets the plan read look up files, but not notarise', async () => {
    const reader = await broker.bound('reader', {}, { ...IDS, plan_id: PLAN_IDS.read });
    expect((await upload(reader, 'by a reader')).status).toBe(403);
    expect((await broker.application(reader, 'GET', `files/${HASH}`)).status).toBe(200);
  });

  test('makes one record of concurrent requests, beside that of another organisation', async () => {
    await notariseAs('gamma', 'theirs', 'shared');
    const answers = await Promise.all(Array.from({ length: 8 }, () => upload(shop, 'shared')));
    expect(answers.map(({ status }) => status).sort((a, b) => b - a)).toEqual([201, ...Array<number>(7).fill(200)]);
    expect(new Set(answers.map(({ json }) => json['record'])).size).toBe(1);
    expect((await broker.application(shop, 'GET', `files/${sha256('shared')}`)).json).toMatchObject({
      records: [{ org: 'gamma', name: 'theirs' }, answers[0]?.json],
    });
  });

  test('has room for the longest ids with the longest name', async () => {
    const id = 'i'.repeat(128);
    await broker.created(id);
    const credentials = (await broker.created(`${id}/service_bindings/${id}`)).json['credentials'] as Credentials;
    const file = { name: 'é'.repeat(250), size: 1 };
    expect((await broker.application(credentials, 'PUT', `files/${sha256('long')}`, file)).status).toBe(201);
  });

  test('lists one line for each change of a namespace or an object, and none of other namespaces', async () => {
    const history = async (query: string): Promise<object> =>
      (await broker.application(shop, 'GET', `records?namespace=dev&${query}`)).json;
    const alpha = committee.node('alpha');
    await committee.mustChange('listed');
    await Promise.all([
      alpha.record(podReview('here')),
      alpha.record(podReview('elsewhere').replaceAll('"dev"', '"prod"')),
    ]);
    const listed = { name: 'listed', resource: 'configmaps', operation: 'CREATE', actor: 'alice' };
    await expect
      .poll(() => history('limit=2'), { timeout: 30_000, interval: 200 })
      .toMatchObject({
        records: expect.arrayContaining([expect.objectContaining(listed), expect.objectContaining({ name: 'here' })]),
      });
    expect(await history('limit=1')).toMatchObject({ records: [{}], complete: false });
    expect(JSON.stringify(await history('limit=1000'))).not.toContain('elsewhere');
    expect(await history('resource=configmaps&name=listed')).toMatchObject({
      records: [{ ...listed, decision: 'ADMITTED', time: expect.stringMatching(/^2/), amendment: null }],
      complete: true,
    });
  });

  test('refuses new files above the quota, but not known ones, until the quota is raised', async () => {
    const small = await broker.bound('small', { daily_quota: 2 });
    const answers = await Promise.all(['q1', 'q2', 'q3', 'q4'].map((content) => upload(small, content)));
    expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([201, 201, 429, 429]);
    expect(answers.find(({ status }) => status === 429)).toMatchObject({
      json: { code: 'BROKER_QUOTA' },
      headers: { 'retry-after': expect.stringMatching(/^\d+$/) },
    });
    expect((await upload(small, 'stated')).status).toBe(200);
    await broker.platform('PATCH', 'small', { ...IDS, parameters: { daily_quota: 3 } });
    expect((await upload(small, 'q5')).status).toBe(201);
    expect(await loggedNames('small:app:')).toHaveLength(3);
  });

  test('refuses large, wrapped and endless bodies before their end', async () => {
    const early = async (request: string, headers: Record<string, string>, start: string): Promise<number> => {
      const [method = '', path = ''] = request.split(' ');
      const { sent, answer } = broker.open(method, `/v1/${path}`, { authorization: basic(shop), ...headers });
      sent.write(start);
      return (await answer.finally(() => sent.destroy())).status;
    };
    expect(await early(named('huge'), { 'content-length': String(256 * 2 ** 20 + 1) }, 'x')).toBe(413);
    expect(await early(`PUT files/${HASH}`, {}, ' '.repeat(70_000))).toBe(413);
    expect(await early(named('form'), { 'content-type': 'multipart/form-data; boundary=x' }, '--x')).toBe(400);
  });

  test('limits the rate of one instance, and not that of the others', async () => {
    const hasty = await broker.bound('hasty');
    let refusal: Answer | undefined;
    for (let sent = 0; sent < 4_000 && refusal === undefined; sent += 8) {
      const answers = Array.from({ length: 8 }, () => broker.application(hasty, 'GET', 'files/no-hash'));
      refusal = (await Promise.all(answers)).find(({ status }) => status === 429);
    }
    expect(refusal).toMatchObject({ json: { code: 'BROKER_TOO_FAST' }, headers: { 'retry-after': '1' } });
    expect((await broker.application(shop, 'GET', `files/${HASH}`)).status).toBe(200);
  });

  test('limits the open requests of an instance, and signs none of them after its revocation', async () => {
    const slow = await broker.bound('slow');
    const uploads = Array.from({ length: 17 }, (_, i) => {
      const opened = broker.open('POST', '/v1/files?name=file', { authorization: basic(slow) });
      opened.sent.write(`slow ${i}`);
      return opened;
    });
    // One is refused only when all others have been accepted.
    expect((await Promise.race(uploads.map(({ answer }) => answer))).status).toBe(429);
    await broker.platform('DELETE', `slow${IDS_QUERY}`);
    for (const { sent } of uploads) sent.end();
    const answers = await Promise.all(uploads.map(({ answer }) => answer));
    expect(answers.filter(({ status }) => status === 401)).toHaveLength(16);
    expect(await loggedNames('slow:app:')).toEqual([]);
  });

  test('does what docs/optional/broker.md shows with curl, and the bundle verifies offline', async () => {
    await committee.mustChange('settings');
    await expect
      .poll(async () => (await broker.application(shop, 'GET', 'records?namespace=dev')).bytes.toString(), {
        timeout: 30_000,
      })
      .toMatch(/"name":"settings"[^}]*ADMITTED/);
    const page = readFileSync(join(ROOT, 'docs/optional/broker.md'), 'utf8');
    const plugin = join(await shippedPrograms(), 'kubectl-chain', 'kubectl-chain.mjs');
    const script = `kubectl() { shift; '${NODE}' '${plugin}' "$@"; }\n${scriptOf(page)}`;
    const { stdout } = await runCommand(
      'sh',
      ['-c', script.replaceAll('https://broker.alpha.example:7004', broker.url)],
      {
        cwd: broker.dir,
        env: { GENESIS: committee.founded.genesisHash, KUBECTL_CHAIN_HOME: join(broker.dir, 'none'), no_proxy: '*' },
        timeoutMs: 120_000,
      },
    );
    expectAsPrinted(page, stdout);
  });
});
