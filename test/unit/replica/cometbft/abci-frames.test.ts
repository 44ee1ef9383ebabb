import { describe, expect, it } from 'vitest';
import { Frames } from '../../../../src/replica/cometbft/abci-server.ts';

describe('the frames of ABCI', () => {
  const messages = [Buffer.alloc(0), Buffer.alloc(127, 1), Buffer.alloc(128, 2), Buffer.alloc(16_384, 3)];
  const lengths = [[0], [0x7f], [0x80, 1], [0x80, 0x80, 1]];
  const stream = Buffer.concat(messages.flatMap((message, i) => [Buffer.from(lengths[i] ?? []), message]));

  it.each([1, 2, 3, 129, 1_000, stream.length])('are the same if the stream arrives in parts of %i bytes', (size) => {
    const frames = new Frames();
    const found: Buffer[] = [];
    for (let at = 0; at < stream.length; at += size) found.push(...frames.add(stream.subarray(at, at + size)));
    expect(found.map((frame) => frame.toString('hex'))).toEqual(messages.map((each) => each.toString('hex')));
  });
});
