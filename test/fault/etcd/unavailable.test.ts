import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { WriteCheck } from '../../../src/etcd/ports.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { startStores } from '../../unit/etcd/stores.ts';
import { EtcdClient } from './harness/client.ts';
import { Certificates, serve } from './harness/endpoint.ts';

const notReady: WriteCheck = () => Promise.reject(new ChainError('NODE_NOT_READY', { reason: 'it lacks a body' }));

test('if no peer can check a write, the client gets the text of etcd, and the log has the reason once', async () => {
  const { stores, stop } = await startStores({
    change: (options, index) =>
      index === 0 ? options : { ...options, main: { ...options.main, createCheck: () => notReady } },
  });
  onTestFinished(stop);
  using certificates = await new Certificates().issue();
  const endpoint = certificates.endpoint((await freePorts(1))[0]!);
  const logged: unknown[] = [];
  const log = pino({ level: 'warn' }, { write: (line) => logged.push(JSON.parse(line)) });
  const server = await serve(stores[0]!, endpoint, undefined, log);
  onTestFinished(() => server.stop());
  await stores[0]!.barrier();

  using client = new EtcdClient(endpoint);
  for (const key of ['a', 'b'])
    await expect(client.put(key, '')).rejects.toMatchObject({ details: 'etcdserver: no leader' });
  expect(logged).toMatchObject([
    { msg: 'the store is unavailable', reason: expect.stringContaining('it lacks a body') },
  ]);
});
