import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { PLAN_IDS } from '../../../src/broker/catalogue.ts';
import { orgKey } from '../../../src/execution/state-keys.ts';
import type { Organisation } from '../../../src/types/chain.ts';
import { basic, IDS, IDS_QUERY, type Credentials } from '../harness/broker.ts';
import { broker, committee, governing, loggedFiles, sha256 } from './one-broker.ts';

const READ = { ...IDS, plan_id: PLAN_IDS.read };
const withParameters = (parameters: object): object => ({ ...IDS, parameters });
const B = 'i/service_bindings';

type Row = readonly [
  status: number,
  what: string,
  request: string,
  body?: object | string | undefined,
  expected?: object,
  headers?: Record<string, string | undefined>,
];

const described = (text: string): object => ({ description: expect.stringContaining(text) });

/** In this order. The codes that need a slow chain (202, 422 AsyncRequired and ConcurrencyError) are in crashes.ts. */
const ROWS: readonly Row[] = [
  [200, 'the catalogue', 'GET /v2/catalog', undefined, { services: [{ name: 'evidence', plans: [{ name: 'notarise' }, { name: 'read' }] }] }],
  [200, 'an older minor version', 'GET /v2/catalog', undefined, {}, { 'x-broker-api-version': '2.13' }],
  [401, 'no credentials', 'GET /v2/catalog', undefined, {}, { authorization: undefined }],
  [401, 'a wrong password', 'PUT i', IDS, {}, { authorization: basic({ username: 'platform', password: 'wrong' }) }],
  [400, 'no version', 'GET /v2/catalog', undefined, described('X-Broker-API-Version'), { 'x-broker-api-version': undefined }],
  [412, 'another major version', 'GET /v2/catalog', undefined, described('2.17'), { 'x-broker-api-version': '3.0' }],
  [404, 'an unknown route', 'POST i', IDS],
  [400, 'a malformed URL', 'GET %zz'],
  [400, 'no JSON', 'PUT i', '{"service_id', described('must be JSON')],
  [400, 'no object', 'PUT i', '[]'],
  [413, 'a large body', 'PUT i', { ...IDS, context: 'x'.repeat(70_000) }, described('65536 bytes')],
  [400, 'an unknown service', 'PUT i', { ...IDS, service_id: 'other' }, described('service_id')],
  [400, 'an unknown plan', 'PUT i', { ...IDS, plan_id: 'other' }, described('plan_id')],
  [400, 'a misspelt parameter', 'PUT i', withParameters({ quota: 1 }), described('name, daily_quota, namespaces')],
  [400, 'no quota', 'PUT i', withParameters({ daily_quota: 0 }), described('parameters.daily_quota')],
  [400, 'a pattern as a namespace', 'PUT i', withParameters({ namespaces: ['prod-*'] }), described('parameters.namespaces.0')],
  [400, 'an id with a colon', 'PUT i:app', IDS, described('instance_id')],
  [400, 'a long id', `PUT ${'i'.repeat(129)}`, IDS, described('1 to 128')],
  [400, 'accepts_incomplete without a boolean', 'PUT i?accepts_incomplete=maybe', IDS],
  [422, 'maintenance_info', 'PUT i', { ...IDS, maintenance_info: { version: '1.0.0' } }, { error: 'MaintenanceInfoConflict' }],
  [404, 'an instance that all this has not created', 'GET i'],
  [404, 'its last operation', 'GET i/last_operation'],
  [400, 'its update', 'PATCH i', IDS],
  [400, 'its binding', `PUT ${B}/b`, IDS],
  [410, 'its deletion', `DELETE i${IDS_QUERY}`],
  [201, 'a new instance, with unknown fields', 'PUT i', { ...IDS, context: { platform: 'kubernetes' }, x_vendor: 1 }],
  [200, 'the same, with a default written out', 'PUT i', withParameters({ daily_quota: 1_000 })],
  [409, 'the same id with other parameters', 'PUT i', withParameters({ daily_quota: 5 })],
  [409, 'the same id with another plan', 'PUT i', READ],
  [200, 'its last operation', 'GET i/last_operation', undefined, { state: 'succeeded' }],
  [200, 'an update', 'PATCH i', withParameters({ namespaces: ['dev'] })],
  [200, 'an update of another parameter', 'PATCH i', { service_id: IDS.service_id, parameters: { daily_quota: 5 } }],
  [422, 'an update of the plan', 'PATCH i', READ],
  [400, 'an update to an unknown plan', 'PATCH i', { ...IDS, plan_id: 'other' }],
  [200, 'the instance', 'GET i', undefined, { ...IDS, parameters: { name: 'i', daily_quota: 5, namespaces: ['dev'] } }],
  [400, 'a binding without a plan', `PUT ${B}/b`, { service_id: IDS.service_id }, described('plan_id')],
  [400, 'a binding of another plan', `PUT ${B}/b`, READ],
  [400, 'a binding with a wrong duration', `PUT ${B}/b`, withParameters({ expires_in: 'a year' }), described('expires_in')],
  [400, 'a rotation of an unknown binding', `PUT ${B}/b`, { predecessor_binding_id: 'a' }, described('predecessor_binding_id')],
  [404, 'a binding that all this has not created', `GET ${B}/b`],
  [404, 'its last operation', `GET ${B}/b/last_operation`],
  [201, 'a new binding', `PUT ${B}/b`, IDS, { credentials: { type: 'kubectl-chain', provider: 'alpha', username: 'b' } }],
  [200, 'the same', `PUT ${B}/b`, IDS, { credentials: { username: 'b' } }],
  [409, 'the same id with other parameters', `PUT ${B}/b`, withParameters({ expires_in: '1h' })],
  [409, 'the same id with another plan', `PUT ${B}/b`, READ],
  [200, 'its last operation', `GET ${B}/b/last_operation`, undefined, { state: 'succeeded' }],
  [201, 'a rotation', `PUT ${B}/c`, { predecessor_binding_id: 'b' }],
  [400, 'a deletion without the ids of the catalogue', `DELETE ${B}/b`],
  [200, 'the deletion of the binding', `DELETE ${B}/b${IDS_QUERY}`],
  [410, 'the same again', `DELETE ${B}/b${IDS_QUERY}`],
  [200, 'the rotation again, without its predecessor', `PUT ${B}/c`, { predecessor_binding_id: 'b' }],
  [200, 'the deletion of the instance', `DELETE i${IDS_QUERY}`],
  [410, 'the binding that went with it', `DELETE ${B}/c${IDS_QUERY}`],
]; // prettier-ignore

describe('the Open Service Broker API', () => {
  test.for(ROWS)('answers %i to %s', async ([status, , request, body, expected = {}, headers]) => {
    const [method = '', path = ''] = request.split(' ');
    const answer = await broker.platform(method, path, body, headers);
    const error = status < 400 ? {} : { error: expect.stringMatching(/^[A-Za-z]+$/), description: expect.any(String) };
    expect(answer).toMatchObject({ status, json: { ...error, ...expected } });
    expect(answer.headers['content-type']).toMatch(/^application\/json/);
  });

  test('needs only a member without roles', async () => {
    const { members } = await governing.document<Organisation>(orgKey('alpha'));
    expect(members.find(({ name }) => name === 'broker')?.roles).toEqual([]);
  });

  test('gives a binding the same password each time, and keeps both of a rotation valid until they expire', async () => {
    const first = await broker.bound('rotating');
    const at = 'rotating/service_bindings';
    const { json } = await broker.platform('GET', `${at}/app`);
    const time = expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\dZ$/);
    expect(json).toMatchObject({
      credentials: { ...first, uri: broker.url, genesis: committee.founded.genesisHash },
      metadata: { expires_at: time, renew_before: time },
    });
    const rotated = async (id: string, more: object = {}): Promise<Credentials> =>
      (await broker.created(`${at}/${id}`, { predecessor_binding_id: 'app', ...more })).json[
        'credentials'
      ] as Credentials;
    const [second, brief] = [await rotated('next'), await rotated('brief', { parameters: { expires_in: '1s' } })];
    const status = async (credentials: Credentials): Promise<number> =>
      (await broker.application(credentials, 'GET', 'files/no-hash')).status;
    await expect.poll(() => status(brief), { timeout: 20_000, interval: 200 }).toBe(401);
    expect([await status(first), await status(second)]).toEqual([400, 400]);
    expect(second.password).not.toBe(first.password);
    expect((await broker.platform('PUT', `${at}/late`, { predecessor_binding_id: 'brief' })).status).toBe(400);
  });

  test('gives a binding that is made again another password', async () => {
    const before = await broker.bound('again');
    await broker.platform('DELETE', `again${IDS_QUERY}`);
    await broker.bound('again');
    expect((await broker.application(before, 'GET', 'files/no-hash')).status).toBe(401);
  });

  test('notarises each grant and revocation in order, with the identity that the platform claims', async () => {
    const identity = `kubernetes ${Buffer.from('{"username":"duke"}').toString('base64')}`;
    await broker.bound('audited');
    await broker.platform('PATCH', 'audited', withParameters({ daily_quota: 7 }));
    const headers = { 'x-broker-api-originating-identity': identity, 'x-broker-api-request-identity': 'r-1' };
    const deleted = await broker.platform('DELETE', `audited${IDS_QUERY}`, undefined, headers);
    expect(deleted.headers['x-broker-api-request-identity']).toBe('r-1');
    const files = await loggedFiles('=audited');
    const names = ['granted=audited', 'granted=audited:app', 'updated=audited', 'revoked=audited'];
    expect(files.map(({ name }) => name)).toEqual(names);
    const documents = files.map((file) => readFileSync(join(broker.dir, 'data', 'documents', `${file.sha256}.json`)));
    expect(documents.map(sha256)).toEqual(files.map((file) => file.sha256));
    expect(JSON.parse(String(documents.at(-1)))).toMatchObject({ bindings: ['app'], claimedIdentity: identity });
  });
});
