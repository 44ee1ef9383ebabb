import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { mustRunPlugin } from '../../../tools/playground/run-plugin.ts';
import { ensurePackages } from '../../install/machine/packages.ts';
import { Load } from '../harness/load.ts';
import { waitFor } from '../harness/wait-for.ts';
import { committee } from './one-committee.ts';

const root = resolve(import.meta.dirname, '../../..');
const page = readFileSync(join(root, 'docs/operate/monitoring.md'), 'utf8');
const printed = (language: string): string => new RegExp(`\`\`\`${language}\n([^]*?)\`\`\``).exec(page)?.[1] ?? '';
const PLUGIN = `process.exitCode = await (await import(${JSON.stringify(join(root, 'cmd/kubectl-chain/node-terminal.ts'))})).runOnTerminal(process.argv.slice(1));`;

async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.kill(signal)) await once(child, 'exit');
}

it(
  'P3: the recipe of the feed gives rsyslog every record once, across kill -9 of the reader and of all nodes',
  { timeout: 300_000 },
  async () => {
    ensurePackages({ '/usr/sbin/rsyslogd': 'rsyslog' });
    const { dir, nodes, founded } = committee;
    const [out, spool, config, authorities] = [
      join(dir, 'feed'),
      join(dir, 'spool'),
      join(dir, 'rsyslog.conf'),
      join(dir, 'feed.crt'),
    ] as const;
    for (const folder of [out, spool]) mkdirSync(folder);
    const env = { HOME: dir, KUBECTL_CHAIN_HOME: join(dir, 'feed-home') };
    writeFileSync(authorities, nodes.map(({ org }) => founded.apiCa(org)).join('\n'));
    await mustRunPlugin(['trust', 'add', 'fault', '--genesis', nodes[0]!.files.genesis, '--ca-bundle', authorities], {
      env,
    });

    let received = '';
    const siem = createServer((socket) =>
      socket
        .setEncoding('utf8')
        .on('data', (text: string) => (received += text))
        .on('error', () => undefined),
    );
    await once(siem.listen(0, '127.0.0.1'), 'listening');
    const here = (text: string): string =>
      text
        .replace('/var/log/kubectl-chain', out)
        .replace('/var/spool/rsyslog', spool)
        .replace('siem.example.com', '127.0.0.1')
        .replace('5170', String((siem.address() as AddressInfo).port));
    writeFileSync(config, here(printed('rsyslog')));
    const args = here(printed('sh')).trim().split(' ').slice(2);
    const startFeed = () =>
      spawn(process.execPath, ['--input-type=module', '-e', PLUGIN, '--', ...args], { env, stdio: 'ignore' });
    const collector = spawn('/usr/sbin/rsyslogd', ['-n', '-f', config, '-i', join(dir, 'rsyslog.pid')], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    let feed = startFeed();
    const load = new Load(committee, 'feed', 2);
    load.pauseMs = 200;
    onTestFinished(async () => {
      await Promise.all([load.stop(), end(feed, 'SIGKILL'), end(collector, 'SIGKILL')]);
      siem.close();
    });
    const flows = async (): Promise<void> => {
      await load.progress(2, 60_000);
      const name = `"name":"${load.allowed.at(-1)?.name}"`;
      await waitFor(`a line with ${name}`, async () => received.includes(name) || undefined, 60_000);
    };

    await flows();
    await end(feed, 'SIGKILL');
    feed = startFeed();
    await flows();
    await Promise.all(nodes.map((node) => node.kill()));
    await Promise.all(nodes.map((node) => node.start()));
    await Promise.all(nodes.map((node) => node.ready()));
    await flows();
    await load.stop();

    const { stdout } = await mustRunPlugin(['feed'], { env });
    await waitFor('the last line', async () => received.length >= stdout.length || undefined, 60_000);
    expect(received.slice(0, stdout.length)).toBe(stdout);
    expect(load.allowed.filter(({ name }) => !stdout.includes(`"name":"${name}"`))).toEqual([]);
  },
);
