import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import type { TLSSocket } from 'node:tls';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import {
  BACKUP_AUDIENCE,
  BACKUP_PATHS,
  BACKUP_TIME_HEADER,
  serverProofBytes,
  uploadSettingsId,
} from '../../client/backup-job.ts';
import { toBase64 } from '../../codec/index.ts';
import type { NodeConfig } from '../../config/config.ts';
import { readSigningKey } from '../../config/identity.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { AccountTokens } from '../../kube/account-tokens.ts';
import { readServiceAccount, serviceAccountFolder } from '../../kube/kubeconfig.ts';
import type { Signer } from '../../ports/crypto.ts';
import type { NodeMetrics } from '../../replica/metrics.ts';
import type { NodeCore } from '../core.ts';
import { accessTo } from '../observer-service.ts';
import { isWorthBackingUp } from '../scheduled-backups.ts';
import type { LastBackups } from './last-backups.ts';

/** The Job never starts at exactly the same second, and must not skip a run for that. */
const EARLY_MAX_MS = 600_000;

/**
 * The Job has no key of the chain. It shows its ServiceAccount's token instead, but only after the node has proven who it is. For that it needs the
 * changes of the validators, which hold their names, addresses and public keys, and no record.
 */
export const BACKUP_JOB_ROUTES = [...Object.values(BACKUP_PATHS), '/v1/handovers'];

type Schedule = NonNullable<NodeConfig['backup']>;

/** Gives a new archive to the Job that uploads it, once in each interval. An archive has the node's keys, so the Job must show its token. */
export class BackupJobRoutes {
  readonly #core: NodeCore;
  readonly #schedule: Schedule;
  readonly #last: LastBackups;
  readonly #signer: Signer;
  #tokens: AccountTokens | undefined;
  #isWriting = false;

  constructor(core: NodeCore, schedule: Schedule, last: LastBackups, metrics: Pick<NodeMetrics, 'backupOverdue'>) {
    this.#core = core;
    this.#schedule = schedule;
    this.#last = last;
    this.#signer = readSigningKey('mesh', core.config.peer.key, null);
    const startedMs = core.now();
    const dueMs = (): number => (last.known.backupMs ?? startedMs) + schedule.everyMs;
    metrics.backupOverdue.onScrape((gauge) => gauge.set(Math.max(0, core.now() - dueMs()) / 1_000));
  }

  readonly register = async (app: FastifyInstance): Promise<void> => {
    const { AccountTokens } = await import('../../kube/account-tokens.ts');
    const { cluster } = this.#core.config;
    const access = () => (cluster === undefined ? readServiceAccount(process.env) : accessTo(cluster));
    this.#tokens = new AccountTokens(access, this.#core.now);
    app.get(BACKUP_PATHS.server, async (request) => this.#proof(request));
    app.post(BACKUP_PATHS.fetch, async (request, reply) => this.#fetch(request, reply));
    app.post(BACKUP_PATHS.report, async (request) => this.#report(request));
  };

  /** For the certificate of this very connection, which a renewal may have replaced since. */
  #proof(request: FastifyRequest): { readonly signature: string } {
    const { fingerprint256 = '' } = (request.socket as TLSSocket).getX509Certificate() ?? {};
    return { signature: toBase64(this.#signer.sign(serverProofBytes(this.#core.genesis.hash, fingerprint256))) };
  }

  /** Throws BACKUP_JOB_TOKEN, CLUSTER_KUBECONFIG, CLUSTER_REQUEST. */
  async #authenticate({ headers }: FastifyRequest): Promise<void> {
    const account = this.#schedule.job?.serviceAccount ?? '';
    const inNamespace = account.includes('/')
      ? account.replace('/', ':')
      : `${readFileSync(`${serviceAccountFolder}/namespace`, 'utf8').trim()}:${account}`;
    const token = headers.authorization?.replace(/^Bearer /, '') ?? '';
    const user = `system:serviceaccount:${inNamespace}`;
    const reason = await (this.#tokens as AccountTokens).problem(token, user, BACKUP_AUDIENCE);
    if (reason !== undefined) throw new ChainError('BACKUP_JOB_TOKEN', { reason });
  }

  async #fetch(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    await this.#authenticate(request);
    const { everyMs } = this.#schedule;
    // With `unless`, the Job wants no archive if it has recently reported one under that id.
    const { settings, unless } = request.query as { settings?: string; unless?: string };
    // While the pods are replaced, one of them might not encrypt to the new recipients.
    if (settings !== uploadSettingsId(this.#schedule)) throw notNow('its backup settings differ from those of the Job');
    await this.#last.exchange();
    const [{ upload }, timeMs] = [this.#last.known, this.#core.now()];
    const earlyMs = Math.min(EARLY_MAX_MS, everyMs / 2);
    if (upload !== null && upload.settings === unless && timeMs < upload.timeMs + everyMs - earlyMs)
      return reply.code(204).header(BACKUP_TIME_HEADER, upload.timeMs).send();
    if (!isWorthBackingUp(this.#core.host)) throw notNow('it does not have the newest blocks');
    if (this.#isWriting) throw notNow('it is writing another backup');
    this.#isWriting = true;
    try {
      await this.#write(reply, timeMs);
      this.#core.info("sent a backup, which holds the node's private keys, to its Job", { to: request.ip });
    } catch (error) {
      const reason = (error as Error).message;
      this.#core.warn('the scheduled backup failed', { reason });
      if (!reply.sent) throw notNow(`its backup failed: ${reason}`);
      // The Job must not take the part that it has got for the whole.
      reply.raw.destroy();
    } finally {
      this.#isWriting = false;
    }
    return reply;
  }

  /** In a process of its own, because LMDB forbids opening a database twice in one process. */
  async #write(reply: FastifyReply, timeMs: number): Promise<void> {
    const response: ServerResponse = reply.raw;
    if (response.destroyed) throw new Error('the Job closed the connection');
    const command = [process.argv[1] ?? '', 'backup', `--config=${this.#core.config.file}`, '--archive=-'];
    const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'pipe'] });
    response.once('close', () => {
      child.kill();
      // Output that nobody reads would keep it from closing.
      child.stdout.destroy();
    });
    // Until the first byte, a failure can still be told to the Job.
    child.stdout.once('data', () => {
      reply.hijack();
      response.writeHead(200, { 'content-type': 'application/octet-stream', [BACKUP_TIME_HEADER]: timeMs });
    });
    child.stdout.pipe(response, { end: false });
    const [said, [code, signal]] = await Promise.all([text(child.stderr), once(child, 'close')]);
    if (code !== 0) throw new Error(signal === null ? said.trim() : `it was ended by ${String(signal)}`);
    await finished(response.end());
  }

  async #report(request: FastifyRequest): Promise<object> {
    await this.#authenticate(request);
    const { settings = '', time = '' } = request.query as { settings?: string; time?: string };
    if (!/^[0-9a-f]{64}$/.test(settings) || !/^\d{1,15}$/.test(time))
      throw new ChainError('API_BAD_PARAMETER', {
        name: 'settings or time',
        problem: 'must be the same as in the fetch step',
      });
    await this.#last.uploaded({ timeMs: Number(time), settings });
    return {};
  }
}

const notNow = (reason: string): ChainError => new ChainError('NODE_NOT_READY', { reason });
