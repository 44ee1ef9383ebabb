import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CometRpc } from '../../../../src/replica/cometbft/rpc.ts';

/** Hangs up on the first two requests. With `ends`, it stops listening at the first. */
async function hangingUp({ ends }: { readonly ends: boolean }): Promise<CometRpc> {
  const dir = mkdtempSync(join(tmpdir(), 'kc-'));
  const socket = join(dir, 'rpc');
  let requests = 0;
  const server = createServer((request, response) => {
    requests += 1;
    if (ends) server.close();
    if (requests <= 2) request.socket.destroy();
    else response.end(JSON.stringify({ result: { requests } }));
  });
  await once(server.listen(socket), 'listening');
  const rpc = new CometRpc(socket);
  onTestFinished(() => {
    rpc.close();
    server.close();
    rmSync(dir, { recursive: true });
  });
  return rpc;
}

describe('a call of CometBFT', () => {
  it('is repeated while a running process hangs up', async () => {
    const rpc = await hangingUp({ ends: false });
    expect(await rpc.call('status')).toEqual({ requests: 3 });
  });

  it('fails when the process has ended', async () => {
    const rpc = await hangingUp({ ends: true });
    await expect(rpc.call('status')).rejects.toThrow(/^connect /);
  });
});
