/** This file starts `chain-node page`. The page is a client of the chain, which proves everything that it shows, and checks every ballot itself. */
import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { readSecret } from '../config/files.ts';
import { readSeed } from '../config/identity.ts';
import { bindAddress, listening } from '../config/listen.ts';
import { givenCertificate } from '../service/certificate.ts';
import { readNodeAccess } from '../service/node-access.ts';
import { PageChain } from './chain.ts';
import { readPageConfig } from './config.ts';
import { createServer } from './server.ts';

/** Open requests may end in this time. */
const STOP_TIMEOUT_MS = 5_000;

/** Runs until SIGTERM, SIGINT or a restore of the chain. It also starts without a node, and before a vote has registered it. Throws a coded error if it cannot start. */
export async function runPage(configFile: string): Promise<void> {
  const config = readPageConfig(configFile);
  const { listen, tls, member, nodes } = config;
  const { org } = member;
  const log = pino({ level: config.log.level, base: { org } });
  const { genesis, ...access } = readNodeAccess(config);
  const passphrase = member.passphraseFile === undefined ? null : readSecret('passphrase file', member.passphraseFile);
  const seed = readSeed('page', member.key, passphrase);
  const chain = new PageChain(
    { ...nodes, ...access, chain: genesis.hash, genesisBytes: genesis.bytes, org, seed },
    log,
  );
  const server = createServer(chain, log, tls && givenCertificate('page', tls, log));
  await listening('page', listen, server.listen(bindAddress(listen)));
  const stop = (code: number): void =>
    void Promise.race([server.close(), sleep(STOP_TIMEOUT_MS)]).finally(() => process.exit(code));
  for (const signal of ['SIGTERM', 'SIGINT'])
    process.on(signal, () => {
      log.info({ signal }, 'stopping');
      stop(0);
    });
  log.info({ listen, genesis: genesis.hash }, 'the page is listening');
  // Its readers and threads would refuse the restored chain for ever. Kubernetes or systemd starts a process that remembers nothing.
  void chain.watch().then(({ message }) => {
    log.error({ reason: message }, 'stopping, because the chain was restored; start the page again');
    stop(1);
  });
}
