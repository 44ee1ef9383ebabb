/** A real S3 server on the machine, and rclone as a binary and as an image. Both come from conda-forge. */
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensurePackage } from '../../../tools/control-plane/conda.ts';
import type { Machine } from './machine.ts';
import { writeProgramImage } from './program-image.ts';

/** The machine's address, which its pods reach too. */
const HOST = '10.77.0.1';
/** rclone links no library, but is position-independent. */
const LOADER = process.arch === 'x64' ? '/lib64/ld-linux-x86-64.so.2' : '/lib/ld-linux-aarch64.so.1';
const CREDENTIALS = { accessKey: 'carrier', secretKey: 'only-for-this-test' };

export const RCLONE_IMAGE = 'localhost/rclone:1';

export const RCLONE_CONFIG = `[offsite]
type = s3
provider = SeaweedFS
endpoint = http://${HOST}:8333
region = us-east-1
env_auth = false
access_key_id = ${CREDENTIALS.accessKey}
secret_access_key = ${CREDENTIALS.secretKey}
`;

export async function prepareRclone(dir: string): Promise<{ readonly bin: string; readonly image: string }> {
  const [bin, image] = [join(await ensurePackage('rclone', '1.73.3'), 'bin'), join(dir, 'rclone.tar')];
  await writeProgramImage('rclone', join(bin, 'rclone'), image, [LOADER]);
  return { bin, image };
}

/** Does not wait for the server, which ends with the machine. */
export async function startS3(machine: Machine, dir: string): Promise<void> {
  const weed = join(await ensurePackage('seaweedfs', '4.18'), 'bin', 'weed');
  const cwd = join(dir, 's3');
  mkdirSync(cwd);
  const identities = [{ name: 'carrier', credentials: [CREDENTIALS], actions: ['Admin', 'Read', 'List', 'Write'] }];
  writeFileSync(join(cwd, 'identities.json'), JSON.stringify({ identities }));
  const flags = [
    ...[`-ip=${HOST}`, `-ip.bind=${HOST}`, '-master.telemetry=false', '-master.volumeSizeLimitMB=64', '-volume.max=32'],
    ...[`-dir=${cwd}`, `-filer.localSocket=${cwd}/filer.sock`, `-s3.localSocket=${cwd}/s3.sock`],
    ...['-s3', '-s3.config=identities.json', '-s3.port.iceberg=0'],
  ];
  const [command, ...args] = machine.commandLine([weed, `-logdir=${cwd}`, 'server', ...flags], { cwd });
  spawn(command, args, { stdio: 'ignore' });
}
