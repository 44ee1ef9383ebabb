import { setTimeout as sleep } from 'node:timers/promises';
import Fastify from 'fastify';
import { pino, type Logger } from 'pino';
import { credentialOf } from '../client/read-pass.ts';
import { readSecret } from '../config/files.ts';
import { readSigningKey } from '../config/identity.ts';
import { bindAddress, listening } from '../config/listen.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { ProcessLock } from '../db/lmdb/process-lock.ts';
import type { Signer } from '../ports/crypto.ts';
import { readNodeAccess, type NodeAccess } from '../service/node-access.ts';
import { readBrokerConfig, type BrokerConfig } from './config.ts';
import { makeFolder } from './data-folder.ts';
import { Grants } from './grants.ts';
import { InstanceLimits } from './limits.ts';
import { brokerMetrics, type BrokerMetrics } from './metrics.ts';
import { Nodes } from './nodes.ts';
import { Notary } from './notary.ts';
import { createServer } from './server.ts';
import { serverCertificate } from './tls.ts';

/** The broker does not slow down wrong guesses, because that would also delay a revocation. */
const PLATFORM_PASSWORD_CHARS_MIN = 16;
const RECORD_RETRY_MS = 1_000;
/** At most one line in this time about the same failure of the same node. */
const WARN_EVERY_MS = 60_000;
/** Open requests may end in this time. Everything that was answered is durable. */
const STOP_TIMEOUT_MS = 12_000;

/** The certificate that clients must trust, as PEM. Creates the broker's own authority if it has none yet. */
export async function brokerAuthority(configFile: string): Promise<string> {
  const config = readBrokerConfig(configFile);
  makeFolder(config.dataDir);
  return (await serverCertificate(config, pino({ enabled: false }))).authority() ?? '';
}

/** Runs until SIGTERM or SIGINT. Starts also if no node answers. Throws a coded error if it cannot start. */
export async function runBroker(configFile: string): Promise<void> {
  const config = readBrokerConfig(configFile);
  const { dataDir, member, url } = config;
  const log = pino({ level: config.log.level, base: { org: member.org } });
  const access = readNodeAccess(config);
  const { genesis } = access;
  const passphrase = member.passphraseFile === undefined ? null : readSecret('passphrase file', member.passphraseFile);
  const signer = readSigningKey('member', member.key, passphrase);
  platformPassword(config);
  /** Read at each request, so that a leaked one stops working when its file is replaced. */
  const password = (): string | undefined => {
    try {
      return platformPassword(config);
    } catch (error) {
      log.error(
        { reason: (error as Error).message },
        'cannot use the platform password, so all requests from the platform are refused',
      );
      return undefined;
    }
  };
  const platform = { ...config.platform, password };

  makeFolder(dataDir);
  const lock = await ProcessLock.take(dataDir);
  process.once('exit', () => lock.release());
  const grants = new Grants(dataDir, genesis.hash);
  const metrics = brokerMetrics(grants);
  const nodes = nodesOf(config, access, signer, metrics, log);
  const notary = new Notary(nodes, { chain: genesis.hash, org: member.org, name: member.name, signer });
  const certificate = await serverCertificate(config, log);
  let obstacle = '';
  const server = await createServer({
    ...{ grants, nodes, notary, platform, certificate, metrics, log },
    limits: new InstanceLimits(dataDir),
    obstacle: () => obstacle,
    // The entries of servicebinding.io.
    commonCredentials: () => ({
      type: 'kubectl-chain',
      provider: member.org,
      uri: url,
      certificates: certificate.authority(),
      genesis: genesis.hash,
    }),
  });

  if (config.metrics !== undefined) {
    const { registry } = metrics;
    const app = Fastify().get('/metrics', async (_request, reply) =>
      reply.type(registry.contentType).send(await registry.metrics()),
    );
    await listening('metrics', config.metrics.listen, app.listen(bindAddress(config.metrics.listen)));
    app.server.unref();
  }
  await listening('broker', config.listen, server.listen(bindAddress(config.listen)));
  for (const signal of ['SIGTERM', 'SIGINT'])
    process.on(signal, () => {
      log.info({ signal }, 'stopping');
      void Promise.race([server.close(), sleep(STOP_TIMEOUT_MS)]).finally(() => process.exit(0));
    });
  log.info({ url, genesis: genesis.hash }, 'the broker is listening');
  void recordForever(grants, notary, log, (reason) => {
    obstacle = reason;
  });
}

/** Notarises the documents of grants and revocations, in their order. */
async function recordForever(
  grants: Grants,
  notary: Notary,
  log: Logger,
  onObstacle: (reason: string) => void,
): Promise<never> {
  for (;;) {
    const [document] = grants.unrecorded;
    if (document === undefined) {
      await grants.changed();
      continue;
    }
    try {
      const { record } = await notary.notarise(document);
      grants.recorded(document.sha256);
      onObstacle('');
      log.info({ document: document.name, sha256: document.sha256, record: record.record }, 'recorded');
    } catch (error) {
      onObstacle(isChainError(error, 'BROKER_KEY') ? `${error.message}. ${error.remedy}` : '');
      log.warn(
        { document: document.name, reason: (error as Error).message },
        'a grant or revocation could not be recorded on the chain yet',
      );
      await sleep(RECORD_RETRY_MS);
    }
  }
}

function nodesOf(
  { nodes: { maxAgeMs, waitMs }, member }: BrokerConfig,
  access: NodeAccess,
  signer: Signer,
  metrics: BrokerMetrics,
  log: Logger,
): Nodes {
  const warnedMs = new Map<string, number>();
  return new Nodes({
    ...access,
    member: `${member.org}/${member.name}`,
    credential: credentialOf(access.genesis.hash, signer),
    maxAgeMs,
    waitMs,
    onFailure: (endpoint, error) => {
      const code = isChainError(error) ? error.code : 'CLIENT_ANSWER_FORM';
      metrics.nodeFailures.inc({ endpoint, code });
      const key = `${endpoint} ${code}`;
      if (performance.now() - (warnedMs.get(key) ?? -Infinity) < WARN_EVERY_MS) return;
      warnedMs.set(key, performance.now());
      log.warn({ endpoint, code, reason: error.message }, 'a node did not return a verifiable response');
    },
  });
}

function platformPassword({ platform: { passwordFile: file } }: BrokerConfig): string {
  const what = 'password of the platform';
  const password = readSecret(what, file);
  if (password.length >= PLATFORM_PASSWORD_CHARS_MIN) return password;
  const reason = `it must have at least ${PLATFORM_PASSWORD_CHARS_MIN} characters; make one with \`openssl rand -hex 24\``;
  throw new ChainError('NODE_FILE_UNREADABLE', { what, file, reason });
}
