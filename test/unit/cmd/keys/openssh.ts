import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { ensurePackages } from '../../../install/machine/packages.ts';

const SIGN_REQUEST = 13;
const FAILURE = Uint8Array.of(0, 0, 0, 1, 5);

/** The agent of OpenSSH with a FIDO token in software, behind a proxy that counts signatures and, like a card, refuses long messages. */
export async function startToken(folder: string) {
  ensurePackages({
    '/usr/bin/ssh-agent': 'openssh-client',
    '/usr/bin/gcc': 'gcc',
    '/usr/include/stdlib.h': 'libc6-dev',
    '/usr/include/openssl/evp.h': 'libssl-dev',
    '/usr/bin/jq': 'jq',
  });
  const at = (name: string): string => join(realpathSync(folder), name);
  const env = { SSH_AUTH_SOCK: at('agent'), SSH_SK_PROVIDER: at('token.so') };
  const source = join(import.meta.dirname, 'software-token.c');
  execFileSync('/usr/bin/gcc', ['-shared', '-fPIC', '-o', env.SSH_SK_PROVIDER, source, '-lcrypto']);
  const agent = spawn('/usr/bin/ssh-agent', ['-D', '-a', env.SSH_AUTH_SOCK, '-P', env.SSH_SK_PROVIDER], {
    env: {},
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let keys = 0;
  const token = {
    socket: at('card'),
    messageBytesMax: 255,
    signatures: 0,
    refusals: 0,
    /** Generates a key, adds it to the agent, and returns its `.pub` file. */
    newKey(type: string, ...options: readonly string[]): string {
      const file = at(`key-${(keys += 1)}`);
      execFileSync('/usr/bin/ssh-keygen', ['-q', '-t', type, '-N', '', '-f', file, ...options], { env, stdio: 'pipe' });
      execFileSync('/usr/bin/ssh-add', [file], { env, stdio: 'pipe' });
      return `${file}.pub`;
    },
  };
  const proxy = createServer((client) => {
    let request = Buffer.alloc(0);
    client.on('data', (chunk: Buffer) => {
      request = Buffer.concat([request, chunk]);
      if (request.length < 4 || request.length < 4 + request.readUInt32BE()) return;
      if (request[4] === SIGN_REQUEST) {
        const isTooLong = request.readUInt32BE(9 + request.readUInt32BE(5)) > token.messageBytesMax;
        token[isTooLong ? 'refusals' : 'signatures'] += 1;
        if (isTooLong) return void client.write(FAILURE);
      }
      const upstream = connect(env.SSH_AUTH_SOCK);
      client.on('close', () => upstream.destroy());
      upstream.pipe(client);
      upstream.write(request);
    });
  });
  afterAll(() => {
    proxy.close();
    agent.kill();
  });
  // The agent prints its address when it listens.
  await Promise.all([once(agent.stdout, 'data'), once(proxy.listen(token.socket), 'listening')]);
  return token;
}
