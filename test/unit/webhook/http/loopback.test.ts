import type { TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import { refuseCaller } from '../../../../webhook/http/caller.ts';

const rule = { commonName: undefined, pathSecret: 'secret' };
const inPod = { ...rule, refusesLoopback: true };
const arrivingAt = (localAddress: string): TLSSocket => ({ localAddress }) as TLSSocket;

test.each(['127.0.0.1', '127.8.0.2', '::ffff:127.0.0.1', '::1'])(
  'P1 only a webhook in a pod refuses a call to %s, even with the right path',
  (address) => {
    expect(refuseCaller(arrivingAt(address), 'secret', inPod)).toBe('loopback');
    expect(refuseCaller(arrivingAt(address), 'secret', rule)).toBeUndefined();
  },
);

test.each(['10.127.0.1', '::ffff:10.0.0.127', '2001:db8::1'])(
  'a call to the pod at %s is judged by its path',
  (address) => {
    expect(refuseCaller(arrivingAt(address), 'secret', inPod)).toBeUndefined();
    expect(refuseCaller(arrivingAt(address), 'other', inPod)).toBe('wrong-path');
  },
);
