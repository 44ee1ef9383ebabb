import { execFileSync, spawnSync } from 'node:child_process';
import { accessSync } from 'node:fs';

/** Programs that a real node needs in addition to those of Kubernetes, and their packages. */
const NEEDED = {
  '/usr/bin/containerd': 'containerd',
  '/usr/sbin/runc': 'runc',
  '/usr/lib/cni/bridge': 'containernetworking-plugins',
  '/usr/sbin/iptables': 'iptables',
  '/usr/sbin/nft': 'nftables',
  '/usr/sbin/conntrack': 'conntrack',
  '/usr/sbin/dnsmasq': 'dnsmasq-base',
  '/usr/bin/prometheus': 'prometheus',
} as const;

function lacking(needed: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(needed).flatMap(([file, name]) => {
    try {
      accessSync(file);
      return [];
    } catch {
      return [name];
    }
  });
}

/** Installs missing programs. @throws Error with a solution if that is not possible. */
export function ensurePackages(needed: Readonly<Record<string, string>> = NEEDED): void {
  const names = lacking(needed);
  if (names.length === 0) return;
  const by = (reason: string): Error => new Error(`this test needs ${names.join(', ')}: ${reason}`);
  if (process.getuid?.() !== 0) throw by('run this as root');
  if (spawnSync('apt-get', ['--version']).status !== 0) throw by('install them; only Debian’s apt-get is known here');
  process.stderr.write(`installing ${names.join(', ')}\n`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  // Test files run side by side, and apt-get fails if another one is running.
  const run = (...args: string[]): unknown =>
    execFileSync('flock', ['/var/lib/apt', 'apt-get', ...args], { env, stdio: ['ignore', 'ignore', 'inherit'] });
  run('update', '--quiet');
  run('install', '--yes', '--no-install-recommends', ...names);
  const still = lacking(needed);
  if (still.length > 0) throw new Error(`${still.join(', ')} did not bring the programs that were expected of them`);
}
