import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMessages, encodeMessages, type Message } from '../../../../webhook/confirm/messages.ts';
import { overloadedAnswer } from '../../../../webhook/messages.ts';

const MESSAGES: readonly Message[] = [
  { type: 'offer', id: 'a', hash: 'h', bytes: 900, address: '10.0.0.1' },
  { type: 'claim', question: 'q', id: 'a', trust: 'neighbour' },
  { type: 'was-allowed', question: 'q', id: 'a' },
  {
    type: 'reply',
    question: 'q',
    decided: { answer: overloadedAnswer('WEBHOOK_BUSY'), isUnguessable: false, isDeferred: false },
  },
  { type: 'reply', question: 'q', isAllowed: true },
];

test('messages arrive as they were sent', () => {
  expect(decodeMessages(encodeMessages(MESSAGES))).toEqual(MESSAGES);
});

test('a refusal in a form that this version cannot read does not turn into an allowance', () => {
  const reply = {
    type: 'reply',
    question: 'q',
    decided: { answer: { outcome: 'x', refusal: 'no' }, isUnguessable: true, isDeferred: false },
  };
  expect(decodeMessages(Buffer.from(JSON.stringify([reply])))).toEqual([]);
});

test('damaged bytes give no messages or valid ones, and never an exception', async () => {
  const valid = encodeMessages(MESSAGES);
  const damaged = fc.tuple(fc.nat(valid.length - 1), fc.nat(255)).map(([at, byte]) => valid.with(at, byte));
  await fc.assert(
    fc.property(fc.oneof(damaged, fc.uint8Array()), (bytes) => {
      const messages = decodeMessages(bytes);
      expect(decodeMessages(encodeMessages(messages))).toEqual(messages);
    }),
  );
});
