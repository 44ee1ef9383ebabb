import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import { ensurePackage } from '../../../tools/control-plane/conda.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';

const NOBODY = 65_534;

const settings = (port: number): string => `
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = http://127.0.0.1:${port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Error
`;

/** A real Gitea on the loopback interface, with a token for each user. */
export class Gitea {
  readonly url: string;
  readonly tokens: Readonly<Record<string, string>>;
  readonly #dir: string;
  readonly #server: ChildProcess;

  private constructor(url: string, tokens: Gitea['tokens'], dir: string, server: ChildProcess) {
    [this.url, this.tokens, this.#dir, this.#server] = [url, tokens, dir, server];
  }

  static async start(users: readonly string[]): Promise<Gitea> {
    const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-gitea-'));
    const [program, config] = [join(dir, 'gitea'), join(dir, 'app.ini')];
    const [port = 0] = await freePorts(1);
    copyFileSync(join(await ensurePackage('gitea', '1.25.5'), 'bin', 'gitea'), program);
    writeFileSync(config, settings(port));
    // Gitea is not meant to run as root.
    const account = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;
    if (account) for (const path of [dir, config]) chownSync(path, NOBODY, NOBODY);
    const options = { ...account, cwd: dir, env: { PATH: process.env['PATH'], HOME: dir, GITEA_WORK_DIR: dir } };
    const run = (...args: string[]): string => {
      const { status, stdout, stderr } = spawnSync(program, [...args, '-c', config], { ...options, encoding: 'utf8' });
      if (status !== 0) throw new Error(`gitea ${args.join(' ')}: ${stdout}${stderr}`);
      return stdout;
    };
    run('migrate');
    const tokens = users.map((name) => {
      const flags = ['--username', name, '--email', `${name}@example.org`, '--must-change-password=false'];
      const created = run('admin', 'user', 'create', ...flags, '--random-password', '--access-token');
      return [name, /[0-9a-f]{40}/.exec(created)?.[0] ?? ''] as const;
    });
    const server = spawn(program, ['web', '-c', config], { ...options, stdio: 'ignore' });
    const gitea = new Gitea(`http://127.0.0.1:${port}`, Object.fromEntries(tokens), dir, server);
    process.once('exit', () => server.kill('SIGKILL'));
    await vi.waitFor(() => fetch(`${gitea.url}/api/healthz`), { timeout: 60_000, interval: 200 });
    return gitea;
  }

  request(user: string, method: string, path: string, body?: object): Promise<Response> {
    const headers = { authorization: `token ${this.tokens[user]}`, 'content-type': 'application/json' };
    return fetch(`${this.url}/api/v1/${path}`, { method, headers, body: body ? JSON.stringify(body) : null });
  }

  /** @throws Error unless it succeeds. */
  async call<T>(...request: Parameters<Gitea['request']>): Promise<T> {
    const response = await this.request(...request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${request[1]} ${request[2]}: ${response.status} ${text}`);
    return (text.startsWith('{') || text.startsWith('[') ? JSON.parse(text) : text) as T;
  }

  async stop(): Promise<void> {
    if (this.#server.kill('SIGKILL')) await once(this.#server, 'exit');
    rmSync(this.#dir, { recursive: true, force: true });
  }
}
