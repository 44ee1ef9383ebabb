import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { orgKey } from '../../../src/execution/state-keys.ts';
import { issueServerCertificate, type CertificatePem } from '../../../src/pki/certificates.ts';
import type { Organisation } from '../../../src/types/chain.ts';
import { basic, IDS, type Credentials } from '../harness/broker.ts';
import { runChainNode } from '../harness/node-run.ts';
import { broker, committee, governing, loggedFiles, MEMBER, sha256 } from './one-broker.ts';

const inFolder = (...path: string[]): string => join(broker.dir, ...path);

describe('the broker', () => {
  test('refuses to start with a wrong configuration, a weak password, or the folder of a running broker', async () => {
    writeFileSync(inFolder('weak'), 'secret\n');
    const cases = [
      [{ url: 'http://broker.example' }, /broker\.yaml:\d+:\d+: url: must be https:/],
      [{ platform: { passwordFile: 'weak' } }, /at least 16 characters/],
      [{}, /STORE_IN_USE/],
    ] as const;
    for (const [changes, message] of cases)
      expect(await runChainNode(['broker', '--config', broker.configure(changes)])).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(message),
      });
  });

  test('accepts the old password of the platform no longer than its file has it', async () => {
    const status = async (password: string): Promise<number> => {
      writeFileSync(inFolder('platform.password'), password);
      return (await broker.platform('GET', '/v2/catalog')).status;
    };
    expect([await status('another long password'), await status(''), await status(broker.platformPassword)]).toEqual([
      401, 401, 200,
    ]);
  });

  test('closes the connections of one address above its limit, and still answers others', async () => {
    const target = { host: '127.0.0.1', port: Number(new URL(broker.url).port), localAddress: '127.0.0.2' };
    const sockets = Array.from({ length: 129 }, () => createConnection(target).on('error', () => undefined));
    onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
    const closed = (): number => sockets.filter(({ destroyed }) => destroyed).length;
    // The others would be closed after ten seconds without a handshake.
    await expect.poll(closed, { timeout: 8_000 }).toBe(1);
    expect((await broker.platform('GET', '/v2/catalog')).status).toBe(200);
  });

  test('serves a renewed certificate without a restart, and ends cleanly', async () => {
    const authority = JSON.parse(readFileSync(inFolder('data', 'authority.json'), 'utf8')) as CertificatePem;
    const issue = async (): Promise<string> => {
      const names = { commonName: 'given', dnsNames: [], ipAddresses: ['127.0.0.1'], days: 1 };
      const { privateKeyPem, certificatePem } = await issueServerCertificate(authority, names);
      writeFileSync(inFolder('tls.key'), privateKeyPem);
      writeFileSync(inFolder('tls.crt'), certificatePem);
      return new X509Certificate(certificatePem).serialNumber;
    };
    const served = (): Promise<string> =>
      new Promise((resolve, reject) => {
        const target = { host: '127.0.0.1', port: Number(new URL(broker.url).port), ca: authority.certificatePem };
        const socket = connect(target, () => {
          resolve(socket.getPeerCertificate().serialNumber);
          socket.destroy();
        }).on('error', reject);
      });
    const first = await issue();
    await broker.start({ tls: { key: 'tls.key', certificate: 'tls.crt' } });
    expect(await served()).toBe(first);
    const second = await issue();
    await expect.poll(served, { timeout: 20_000, interval: 250 }).toBe(second);
    broker.run.signal('SIGTERM');
    expect(await broker.run.exited).toEqual({ code: 0, signal: null });
    await broker.start();
  });

  test('P5: has no password in a log, a metric, a message or a file, wherever a caller puts it', async () => {
    const credentials = await broker.bound('canary');
    const { password } = credentials;
    const passwords = [password, broker.platformPassword];
    for (const secret of passwords) {
      for (const path of [
        `files/${secret}`,
        secret,
        `%zz${secret}`,
        `records?${secret}=1`,
        `records?namespace=${secret}`,
      ])
        await broker.application(credentials, 'GET', path);
      for (const body of [`${secret}}`, { [secret]: 1 }, { name: 'a', size: secret }])
        await broker.application(credentials, 'PUT', `files/${sha256('canary')}`, body);
      await broker.application({ username: secret, password: secret }, 'GET', 'records');
      await broker.platform('PUT', 'canary', { ...IDS, plan_id: secret });
      await broker.platform('PUT', 'canary', { ...IDS, parameters: { [secret]: 1 } });
      await broker.platform('PUT', 'canary', IDS, { 'content-type': secret });
      await broker.platform('GET', secret, undefined, { 'x-broker-api-version': secret });
      await broker.platform('GET', secret);
    }
    expect((await broker.application(credentials, 'POST', `files?name=${password}`, 'canary')).status).toBe(400);
    expect((await broker.application(credentials, 'POST', 'files?name=control', 'canary')).status).toBe(201);

    const files = readdirSync(inFolder('data'), { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
    const places = {
      // Each with a text that must be found there.
      chain: [JSON.stringify(await loggedFiles('')), 'canary:app:control'],
      log: [broker.run.logText, 'granted=canary:app'],
      metrics: [await broker.metrics(), 'route="POST /v1/files",status="201"'],
      answers: [broker.said.join(), 'canary:app:control'],
      folder: [files.map((one) => readFileSync(join(one.parentPath, one.name), 'utf8')).join(), '"canary"'],
    };
    const secrets = [...passwords, password.slice(32), basic(credentials).slice(6)];
    for (const [place, [text = '', control = '']] of Object.entries(places))
      expect([text.includes(control), secrets.filter((one) => text.includes(one))], place).toEqual([true, []]);
  });

  test('says why it cannot sign', async () => {
    const credentials: Credentials = await broker.bound('frozen');
    const refusal = async (): Promise<unknown> =>
      (await broker.application(credentials, 'POST', 'files?name=a', 'unsigned')).json['message'];
    await broker.start({ member: { ...MEMBER, name: 'alice' } });
    expect(await refusal()).toContain('a different key');
    expect((await broker.application(credentials, 'GET', `files/${sha256('unsigned')}`)).status).toBe(404);

    const [alice] = (await governing.document<Organisation>(orgKey('alpha'))).members;
    await governing.act('alpha', { kind: 'key-freeze', who: 'broker', key: alice!.key });
    await committee.agreed();
    await broker.start();
    expect(await refusal()).toContain('the broker cannot sign as alpha/broker: every node refuses its key');
    expect(broker.run.logText).toMatch(/the key \w+ is frozen/);
  });
});
