/** One node of the store with its etcd API, as a process. Its input has one line, a `NodePlan`; it ends with its input. A liar prints "lied" once, and "refused" for its own writes. */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StoreRefusal } from '../../../../src/etcd/ports.ts';
import { realWorld, type StoreWorld } from '../../../../src/etcd/replica/options.ts';
import { startStore, type StorePlan } from '../../../unit/etcd/stores.ts';
import { FORBIDDEN, serve, type Endpoint } from './endpoint.ts';

export interface NodePlan {
  readonly plan: StorePlan;
  readonly index: number;
  readonly endpoint: Endpoint;
  /** Where to dial each validator. */
  readonly addresses: Readonly<Record<string, string>>;
  readonly defect?: 'lies' | 'reads-own-copy' | undefined;
}

/** A reply to a reader's question: this byte, the question's id, and a height of 8 bytes. */
const REPLY = 1;

/** Mostly it tells readers that nothing has happened, which would let a stale node answer. Sometimes it names a height that nobody will reach. */
const lying: StoreWorld = {
  ...realWorld,
  createMesh: (options) => {
    const mesh = realWorld.createMesh(options);
    const send = mesh.send.bind(mesh);
    let replies = 0;
    mesh.send = (to, channel, frame) => {
      if (channel !== 'control' || frame[0] !== REPLY) return send(to, channel, frame);
      if (++replies === 1) console.log('lied');
      const height = Buffer.alloc(8);
      height.writeBigUInt64BE(replies % 50 === 0 ? 1n << 40n : 0n);
      send(to, channel, Buffer.concat([frame.subarray(0, -8), height]));
    };
    return mesh;
  },
};

const input = createInterface(process.stdin).once('close', () => process.exit());
const [line] = (await once(input, 'line')) as [string];
const { plan, index, endpoint, addresses, defect } = JSON.parse(line) as NodePlan;
const store = await startStore(plan, index, {
  createCheck:
    () =>
    ({ key }) =>
      key === FORBIDDEN && defect !== 'lies' ? { ok: false, reason: 'no record' } : { ok: true, record: null },
  change: (options) => ({
    ...options,
    peer: { ...options.peer, addressOf: ({ id }) => addresses[id]! },
    world: defect === 'lies' ? lying : realWorld,
  }),
});
if (defect === 'reads-own-copy') store.barrier = async () => {};
await serve(store, endpoint);
// The liar signs anything, so its own check lets this through.
if (defect === 'lies')
  for (; ; await sleep(500))
    await store
      .write({ key: FORBIDDEN, compare: null, value: Buffer.from('x'), lease: 0 })
      .catch(({ reason }: StoreRefusal) => reason === 'denied' && console.log('refused'));
