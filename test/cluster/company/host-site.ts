/** A control plane without a kubelet, and the shells of three colleagues and of a host that has no kubeconfig. */
import {
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { startCluster, type Cluster } from '../../../tools/control-plane/cluster.ts';
import { freePortRange } from '../../../tools/control-plane/ports.ts';
import { NODE } from '../../../tools/playground/paths.ts';
import { shippedPrograms } from '../../../tools/playground/programs.ts';
import { runCommand } from '../../../tools/playground/run-command.ts';
import type { People } from '../../install/people.ts';

const START_TIMEOUT_MS = 300_000;
const COMMAND_TIMEOUT_MS = 120_000;
/** What the page lets them send to each other. */
const MAIL = ['*/*.{request,invitation}.json', '*/home/keys/*.descriptor.json'];

const userOf = (who: string): string => `${who}@acme.example`;

export function withHostSite(): Pick<People, 'run'> {
  let dir = '';
  let cluster: Cluster | undefined;
  let address = '';

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-host-'));
    const editors = ['bob', 'carol'].map((who) => ({ name: userOf(who), groups: [] }));
    const users = [{ name: userOf('alice'), groups: [], role: 'cluster-admin' }, ...editors];
    // The controller manager fills the observer's token.
    cluster = await startCluster({ dir: join(dir, 'cluster'), components: ['controller-manager'], users });
    await cluster.request('/api/v1/namespaces', { method: 'POST', body: { metadata: { name: 'shop' } } });
    for (const { name } of editors) await cluster.grantRole({ user: name, role: 'edit', namespace: 'shop' });
    address = `127.0.0.1:${await freePortRange(4)}`;
    writeFileSync(join(dir, 'passphrase'), 'correct horse\n');
    mkdirSync(join(dir, 'bin'));
    symlinkSync(cluster.kubectl, join(dir, 'bin', 'kubectl'));
    for (const name of ['kubectl-chain', 'chain-node']) {
      const program = join(await shippedPrograms(), name, `${name}.mjs`);
      writeFileSync(join(dir, 'bin', name), `#!/bin/sh\nexec '${NODE}' '${program}' "$@"\n`, { mode: 0o755 });
    }
  }, START_TIMEOUT_MS);

  afterAll(async () => {
    const pidFile = join(dir, 'host', 'node.pid');
    if (existsSync(pidFile)) process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGKILL');
    await cluster?.stop();
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  });

  return {
    async run(who, command) {
      const cwd = join(dir, who);
      mkdirSync(cwd, { recursive: true });
      for (const file of globSync(MAIL, { cwd: dir }))
        if (!existsSync(join(cwd, basename(file)))) copyFileSync(join(dir, file), join(cwd, basename(file)));
      const context = join(cwd, 'context');
      writeFileSync(context, who === 'host' ? '' : `current-context: ${userOf(who)}\n`);
      const env = {
        PATH: `${join(dir, 'bin')}:${process.env['PATH']}`,
        HOME: cwd,
        KUBECONFIG: who === 'host' ? context : `${context}:${cluster?.kubeconfig}`,
        KUBECTL_CHAIN_HOME: join(cwd, 'home'),
        KUBECTL_CHAIN_PASSPHRASE_FILE: join(dir, 'passphrase'),
      };
      const line = `exec 2>&1; cd '${cwd}'; ${command.replace('chain.acme.example', address)}`;
      const { code, stdout } = await runCommand('bash', ['-c', line], { env, timeoutMs: COMMAND_TIMEOUT_MS });
      return { code: code ?? -1, out: stdout };
    },
  };
}
