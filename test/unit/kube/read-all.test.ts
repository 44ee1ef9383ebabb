import { once } from 'node:events';
import http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { readAll } from '../../../src/kube/connections.ts';

test('P4: an answer that has arrived whole before it is read is no error, which would cost a watch its replay', async () => {
  const server = http2.createServer((_request, response) => response.end('{}')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const session = http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const stream = session.request({ ':path': '/' });
  await once(stream, 'response');
  await expect.poll(() => stream.closed, { timeout: 20_000 }).toBe(true);
  expect(await readAll(stream, 100, () => undefined)).toEqual(Buffer.from('{}'));
});
