/** Kills at a chosen call between a node and its CometBFT. It listens on their socket, so the node runs as it is. */
import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { Request, Response } from 'cosmjs-types/tendermint/abci/types';
import { Frames } from '../../src/replica/cometbft/abci-server.ts';
import type { Fault } from './wrap.ts';

/** All calls that CometBFT makes in our configuration, except Flush. */
export const ABCI_CALLS = [
  'info',
  'initChain',
  'query',
  'checkTx',
  'prepareProposal',
  'processProposal',
  'finalizeBlock',
  'commit',
] as const;
/** `before` the node sees the request; `after` it has written the answer. */
export const MOMENTS = ['before', 'after'] as const;
export const VICTIMS = ['node', 'cometbft', 'both'] as const;

export type AbciCall = (typeof ABCI_CALLS)[number];
export type KillPoint = `kill ${(typeof VICTIMS)[number]} ${(typeof MOMENTS)[number]} ${AbciCall}`;

/** Kills once for each trigger, and resets the trigger first. */
export const killsAtAbciCall: Fault = (ports, { isTriggered, resetTrigger }) => {
  let cometbft: ChildProcess | undefined;
  // The node has no other child.
  subscribe('child_process', (message) => (cometbft = (message as { process: ChildProcess }).process));
  const at = (moment: (typeof MOMENTS)[number], message: Request | Response): void => {
    const call = ABCI_CALLS.find((name) => message[name] !== undefined);
    const victim = call && VICTIMS.find((each) => isTriggered(`kill ${each} ${moment} ${call}`));
    if (victim === undefined) return;
    resetTrigger();
    if (victim !== 'node') cometbft?.kill('SIGKILL');
    if (victim !== 'cometbft') process.kill(process.pid, 'SIGKILL');
  };
  subscribe('net.server.socket', (message) => {
    const { socket } = message as { socket: Socket };
    const isTcp = socket.localPort !== undefined;
    if (isTcp) return;
    const [requests, answers] = [new Frames(), new Frames()];
    socket.prependListener('data', (chunk: Buffer) => {
      for (const frame of requests.add(chunk)) at('before', Request.decode(frame));
    });
    const write = socket.write.bind(socket);
    socket.write = (chunk: Uint8Array) => {
      const isFlushed = write(chunk);
      for (const frame of answers.add(Buffer.from(chunk))) at('after', Response.decode(frame));
      return isFlushed;
    };
  });
  return ports;
};
