/** `node backup`: chooses where the archive comes from, and verifies and encrypts it on its way to a file or to standard output. */
import { createWriteStream, existsSync, openSync, rmSync } from 'node:fs';
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { inline } from '../../../../../src/text/terminal.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import { describeBackup, keysNotice } from '../../../../../src/files/backup-archive.ts';
import { encrypted, encrypterFor } from '../../../../../src/files/backup-encryption.ts';
import { renameDurably } from '../../../../../src/files/durable-file.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { fromClaim } from './from-claim.ts';
import { fromNode } from './from-node.ts';
import { readPodBackup } from './pod-backup.ts';
import type { BackupOptions, Source } from './source.ts';

/** A file appears only when all of it has arrived and is verified. For `-`, only the exit code tells. */
export async function backUp(terminal: Terminal, file: string, options: BackupOptions): Promise<void> {
  const { fromClaim: claim, recipient } = options;
  if (claim === undefined && options.archive !== undefined) throw usageError('--archive needs --from-claim');
  if (claim !== undefined && options.fromVolume !== undefined)
    throw usageError('give either --from-claim or --from-volume');
  encrypterFor(recipient ?? []);
  const stdout = file === '-' && !terminal.isStdoutTerminal ? terminal.stdoutStream?.() : undefined;
  if (file === '-' && stdout === undefined)
    throw usageError('a backup is binary, and contains private keys: redirect standard output, or name a file');
  if (file !== '-' && existsSync(file))
    throw new ChainError('CLI_FILE', { file, reason: 'it already exists, and a backup never overwrites a file' });
  // Other commands exit with 0 when their pipe closes. A backup must fail, and remove its helper pod.
  stdout?.removeAllListeners('error').on('error', () => undefined);
  const kube = new KubeApi(terminal, options);
  const save = async (source: Source): Promise<void> => {
    if (source.encryptedFile !== undefined && recipient !== undefined)
      throw usageError('--recipient: this scheduled backup is already encrypted');
    const recipients = source.encryptedFile === undefined ? (recipient ?? source.recipients) : [];
    const copyTo = (out: Writable) => transfer(source, recipients, out, file);
    if (stdout === undefined) terminal.stdout(`backed up ${await toNewFile(file, copyTo)} to ${file}\n`);
    else terminal.stderr(`backed up ${await copyTo(stdout)} to standard output\n`);
    terminal.stderr(`${keysNotice(source.encryptedFile !== undefined || recipients.length > 0)}\n`);
  };
  await (claim === undefined
    ? fromNode(terminal, kube, options, save)
    : fromClaim(terminal, kube, claim, options, save));
}

const fileError = (file: string, cause: unknown): ChainError =>
  new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });

async function toNewFile<T>(file: string, write: (out: Writable) => Promise<T>): Promise<T> {
  const partial = `${file}.${process.pid}.partial`;
  try {
    const result = await write(createWriteStream(partial, { fd: openSync(partial, 'wx', 0o600), flush: true }));
    renameDurably(partial, file);
    return result;
  } catch (error) {
    throw isChainError(error) ? error : fileError(file, error);
  } finally {
    rmSync(partial, { force: true });
  }
}

/** Returns what the backup has, in words. */
async function transfer(source: Source, recipients: readonly string[], out: Writable, file: string): Promise<string> {
  const [arriving, checked, kept] = [new PassThrough(), new PassThrough(), new PassThrough()];
  for (const branch of [checked, kept]) arriving.pipe(branch);
  const output = await encrypted(kept, recipients);
  // A branch that fails leaves the pipe. The other one goes on, so that kubectl can say why it has ended.
  const [sent, written, verified] = await Promise.allSettled([
    source.send(arriving).finally(() => arriving.end()),
    pipeline(output, out).finally(() => arriving.unpipe(kept).resume()),
    verify(source, checked).finally(() => arriving.unpipe(checked).resume()),
  ]);
  if (sent.status === 'rejected') throw sent.reason;
  if (written.status === 'rejected') throw fileError(file, written.reason);
  if (verified.status === 'rejected') throw verified.reason;
  return verified.value;
}

async function verify({ encryptedFile }: Source, input: Readable): Promise<string> {
  if (encryptedFile === undefined) return describeBackup((await readPodBackup('from the pod', input)).manifest);
  const { name, size } = encryptedFile;
  const arrived = await input.reduce((sum: number, chunk: Buffer) => sum + chunk.length, 0);
  if (arrived === size) return inline(name);
  throw new ChainError('BACKUP_DAMAGED', { file: name, reason: `only ${arrived} of ${size} bytes arrived` });
}
