#!/usr/bin/env node
/** The node of one organisation: its keys, the genesis, the running node, the failover of a webhook, and the maintenance of its data. */
import { Argument, Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { isChainError } from '../src/errors/chain-error.ts';
import { isLossReason, LOSS_REASON_RULE } from '../src/modules/gaps/types.ts';
import type { JobOptions } from '../src/operate/backup-job.ts';
import type { ArchiveOptions } from '../src/operate/backup/backup.ts';
import type { RestoreOptions } from '../src/operate/backup/restore.ts';
import { refuseRepeatedFlags } from './kubectl-chain/core/terminal/repeated-flags.ts';
import type { OrgId } from '../src/types/brand.ts';
import { version } from '../src/version.ts';
import type { FailoverFlags } from '../webhook/failover/config.ts';
import { addStoreCommands } from './chain-node-store.ts';

function count(text: string): number {
  if (!/^[1-9]\d{0,2}$/.test(text)) throw new InvalidArgumentError('must be a whole number from 1 to 999');
  return Number(text);
}

function height(text: string): number {
  if (!/^(0|[1-9]\d{0,14})$/.test(text)) throw new InvalidArgumentError('must be a block height');
  return Number(text);
}

function lossReason(text: string): string {
  if (!isLossReason(text)) throw new InvalidArgumentError(LOSS_REASON_RULE);
  return text;
}

function address(text: string, portMin: number): string {
  const port = Number(/^(?:\[[0-9a-fA-F:.]+\]|[\w.-]+):(\d{1,5})$/.exec(text)?.[1]);
  if (!(port >= portMin && port <= 65_535 && URL.canParse(`https://${text}`)))
    throw new InvalidArgumentError('must be host:port, such as 10.0.0.1:7003 or [::]:443');
  return text;
}

function httpsUrl(text: string): URL {
  const url = URL.parse(text);
  if (url?.protocol !== 'https:') throw new InvalidArgumentError('must be an address like https://HOST:PORT');
  return url;
}

const program = new Command('chain-node')
  .description('Run the node of one organisation, and manage its keys and data')
  .version(version)
  .exitOverride()
  .showHelpAfterError('See `chain-node --help`.');

program
  .command('keygen')
  .description("generate the keys, certificates and descriptor of an organisation's node")
  .requiredOption('--org <name>', 'name of the organisation, an RFC 1123 label')
  .requiredOption('--dir <directory>', 'directory to write to; existing keys are never overwritten')
  .requiredOption('--peer-address <host:port>', 'peer address at which the other validators reach this node')
  .requiredOption('--api-url <url>', "URL at which members reach the node's API")
  .option('--host <name...>', 'additional host names and IP addresses for the certificates', [])
  .option('--member <file...>', 'member descriptors that `kubectl chain keys generate` wrote', [])
  .option('--votes-required <n>', 'how many members must vote for the organisation to approve', count, 1)
  .option('--passphrase-file <file>', 'encrypt the keys with the passphrase in the first line of this file')
  .option('--once', 'if the keys already exist, keep them, apply the other options, and print the descriptor')
  .addOption(
    new Option(
      '--wait-for-copy <replicas>',
      'which replicas wait for a copy of a running replica instead of generating keys: all, or further (all but the first)',
    )
      .choices(['all', 'further'])
      .implies({ once: true }),
  )
  .action(async (options: Record<string, never>) => {
    const [{ keygen }, { keygenOnce, untilCopied }, { readSecret }] = await Promise.all([
      import('../src/operate/keygen.ts'),
      import('../src/operate/keygen-once.ts'),
      import('../src/config/files.ts'),
    ]);
    const o = options as unknown as {
      org: OrgId;
      dir: string;
      peerAddress: string;
      apiUrl: string;
      host: string[];
      member: string[];
      votesRequired: number;
      passphraseFile?: string;
      once?: true;
      waitForCopy?: 'all' | 'further';
    };
    const wanted = {
      org: o.org,
      dir: o.dir,
      peerAddress: o.peerAddress,
      apiUrl: o.apiUrl,
      hosts: [...o.host, ...(URL.canParse(o.apiUrl) ? [new URL(o.apiUrl).hostname.replace(/^\[|\]$/g, '')] : [])],
      memberFiles: o.member,
      votesRequired: o.votesRequired,
      passphrase: o.passphraseFile === undefined ? null : readSecret('passphrase file', o.passphraseFile),
    };
    if (o.waitForCopy !== undefined) await untilCopied(o.dir, o.waitForCopy);
    if (o.once) process.stdout.write(await keygenOnce(wanted));
    else
      console.log(
        `generated the keys of ${o.org}; send ${(await keygen(wanted)).descriptorFile} to the other organisations`,
      );
  });

program
  .command('genesis')
  .description("create the genesis file from the plan and the organisations' descriptors")
  .requiredOption('--plan <file>', 'GenesisPlan file that all organisations agreed on')
  .requiredOption('--descriptor <file...>', 'descriptor.json of every organisation')
  .requiredOption('--out <file>', 'genesis file to write')
  .action(async (options: { plan: string; descriptor: string[]; out: string }) => {
    const { describeGenesis, makeGenesis, writeGenesis } = await import('../src/operate/genesis-command.ts');
    const genesis = await makeGenesis(options.plan, options.descriptor, (text) => console.error(`warning: ${text}`));
    await writeGenesis(options.out, genesis);
    console.log(describeGenesis(genesis));
  });

program
  .command('start')
  .description('run the node')
  .requiredOption('--config <file>', 'NodeConfig file')
  .option('--wait-for-genesis', 'wait until the genesis file exists')
  .action(async (options: { config: string; waitForGenesis?: true }) => {
    (await import('../src/heap.ts')).holdYoungGeneration();
    const [{ readNodeConfig }, { useCompileCache }] = await Promise.all([
      import('../src/config/config.ts'),
      import('../src/node/compile-cache.ts'),
    ]);
    const config = readNodeConfig(options.config);
    useCompileCache(config.dataDir);
    const { runNode } = await import('../src/node/run.ts');
    await runNode(config, options.waitForGenesis);
  });

program
  .command('failover')
  .description('run the failover proxy of a webhook: forward each connection to a ready node')
  .option('--listen <host:port>', 'address to listen on for calls from the API servers', (text) => address(text, 0))
  .option(
    '--node <host:port...>',
    'webhook addresses of the nodes, in order of preference; each host must be in the certificate of its node',
    (text, before?: string[]) => [...(before ?? []), address(text, 1)],
  )
  .option('--webhook-ca <file...>', 'CA certificates (PEM) or descriptors of the nodes; SIGHUP reads them again')
  .addOption(
    new Option(
      '--config <file>',
      'read the settings from this file instead of flags; it can also set timeouts and limits',
    ).conflicts(['listen', 'node', 'webhookCa']),
  )
  .addHelpText(
    'after',
    '\nExample:\n  chain-node failover --listen 0.0.0.0:443 --node chain.alpha.example:7003 chain.beta.example:7003 --webhook-ca descriptors.json',
  )
  .action(async (options: FailoverFlags & { config?: string }, command: Command) => {
    const { config, listen, node, webhookCa } = options;
    const flags = { '--listen': listen, '--node': node, '--webhook-ca': webhookCa };
    const missing = Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [flag] : []));
    if (config === undefined && missing.length > 0)
      command.error(`error: missing ${missing.join(', ')} (or use --config)`);
    const [{ optionsFromFile, optionsFromFlags }, { runFailover }] = await Promise.all([
      import('../webhook/failover/config.ts'),
      import('../webhook/failover/run.ts'),
    ]);
    await runFailover(() => (config === undefined ? optionsFromFlags(options) : optionsFromFile(config)));
  });

program
  .command('broker')
  .description('run the service broker, through which applications notarise files and read history')
  .requiredOption('--config <file>', 'BrokerConfig file')
  .option('--print-ca', "print the CA certificate that the broker's clients must trust, and exit")
  .action(async (options: { config: string; printCa?: true }) => {
    const { brokerAuthority, runBroker } = await import('../src/broker/run.ts');
    if (options.printCa) process.stdout.write(await brokerAuthority(options.config));
    else await runBroker(options.config);
  });

program
  .command('page')
  .description('run the voting page, on which members review proposals and vote with a passkey')
  .requiredOption('--config <file>', 'PageConfig file')
  .action(async (options: { config: string }) => {
    const { runPage } = await import('../src/page/run.ts');
    await runPage(options.config);
  });

program
  .command('sentry')
  .description('run a sentry: a CometBFT node without chain keys that shields a validator')
  .requiredOption('--config <file>', 'SentryConfig file')
  .option('--print-id', "print the sentry's node id, which its validator needs in engine.sentries, and exit")
  .action(async (options: { config: string; printId?: true }) => {
    const { runSentry, sentryId } = await import('../src/sentry/run.ts');
    if (options.printId) console.log(sentryId(options.config));
    else await runSentry(options.config);
  });

program
  .command('export-vote-key')
  .description('export the vote key for a CometBFT remote signer, such as tmkms')
  .requiredOption('--config <file>', 'NodeConfig file')
  .requiredOption('--out <directory>', 'directory to write to; existing keys are never overwritten')
  .action(async (options: { config: string; out: string }) => {
    const { exportVoteKey } = await import('../src/operate/export-vote-key.ts');
    console.log(exportVoteKey(options.config, options.out));
  });

program
  .command('rotate-key')
  .description('replace the transaction or checkpoint key; the running node registers the new key on the chain')
  .requiredOption('--config <file>', 'NodeConfig file')
  .addOption(new Option('--purpose <purpose>', 'key to replace').choices(['tx', 'checkpoint']).makeOptionMandatory())
  .action(async (options: { config: string; purpose: string }) => {
    const { makeNextKey } = await import('../src/operate/next-key.ts');
    console.log(await makeNextKey(options.config, options.purpose as 'tx'));
  });

program
  .command('certificates')
  .description('renew the API or webhook certificate, or rotate its CA in three steps, without a restart')
  .addArgument(
    new Argument('<step>', 'what to do').choices([
      'renew',
      'prepare-authority',
      'switch-authority',
      'retire-authority',
    ]),
  )
  .requiredOption('--dir <directory>', 'directory that keygen wrote')
  .addOption(
    new Option('--purpose <purpose>', 'certificate to change').choices(['api', 'webhook']).makeOptionMandatory(),
  )
  .action(async (step: string, options: { dir: string; purpose: string }) => {
    const { rotateCertificates } = await import('../src/operate/certificates-command.ts');
    const { pem, hint } = await rotateCertificates(options.dir, options.purpose as 'api', step as 'renew');
    // The certificates go to a file, so the hint must not be among them.
    if (pem === undefined) return console.log(hint);
    process.stdout.write(pem);
    console.error(hint);
  });

program
  .command('fsck')
  .description('check the data directory of a stopped node; exits with 1 if it finds a problem')
  .option('--config <file>', 'NodeConfig file')
  .option('--data-dir <directory>', 'data directory; needs --genesis')
  .option('--genesis <file>', 'genesis file')
  .option(
    '--require-history',
    'fail if blocks are missing from the history, because the later blocks then cannot be re-executed',
  )
  .option('-o, --output <format>', 'text or json', 'text')
  .action(
    async (options: {
      config?: string;
      dataDir?: string;
      genesis?: string;
      requireHistory?: boolean;
      output: string;
    }) => {
      const { runFsck } = await import('../src/operate/fsck.ts');
      process.exitCode = await runFsck(options);
    },
  );

program
  .command('repair')
  .description('rebuild the corrupt database of a stopped node, fetching missing blocks from its peers')
  .requiredOption('--config <file>', 'NodeConfig file')
  .option('-o, --output <format>', 'text or json', 'text')
  .action(async (options: { config: string; output: string }) => {
    const { runRepair } = await import('../src/operate/repair.ts');
    process.exitCode = await runRepair(options);
  });

program
  .command('backup')
  .description('back up a running or stopped node')
  .requiredOption('--config <file>', 'NodeConfig file')
  .option(
    '--archive <file>',
    'write the database, the configuration and the private keys to this new tar.gz file; - for stdout',
  )
  .option('--include <directory...>', 'additional directories to include in the archive; - for stdin')
  .option('--recipient <key...>', 'encrypt the archive to these public age keys (default: backup.recipients)')
  .addOption(new Option('--no-encrypt', 'do not encrypt the archive to backup.recipients').conflicts('recipient'))
  .addOption(
    new Option(
      '--for-replica',
      'write a copy for another replica; the copy is not encrypted and does not count as a backup',
    ).conflicts(['recipient', 'out']),
  )
  .addOption(
    new Option(
      '--out <directory>',
      'copy the database, without keys, to this new directory instead of writing an archive',
    ).conflicts(['archive', 'include', 'recipient']),
  )
  .action(async (options: ArchiveOptions & { archive?: string; out?: string }, command: Command) => {
    const { backUpDatabase, backUpNode } = await import('../src/operate/backup/backup.ts');
    if (options.out !== undefined) await backUpDatabase(options.config, options.out);
    else await backUpNode(options.archive ?? command.error('error: missing --archive or --out'), options);
  });

program
  .command('backup-job')
  .description(
    'run a step of the Job that backs up replicas: fetch an archive if one is due, or report that it was uploaded',
  )
  .addArgument(new Argument('<step>', 'what to do').choices(['fetch', 'report']))
  .requiredOption('--config <file>', 'NodeConfig file with backup.job; the archive goes to backup.dir')
  .requiredOption('--url <url>', 'API address that leads to any ready replica', httpsUrl)
  .requiredOption('--token-file <file>', 'token of the ServiceAccount, for the audience kubectl-chain.dev/backup')
  .option('--upload-id <text>', 'identifies the upload settings; when this value changes, a backup is due immediately')
  .option('--now', 'fetch an archive even if none is due')
  .option('--result-file <file>', 'with report: write the time of the newest uploaded archive to this file')
  .action(async (step: 'fetch' | 'report', options: JobOptions) => {
    const { runBackupJob } = await import('../src/operate/backup-job.ts');
    console.log(await runBackupJob(step, options));
  });

program
  .command('restore')
  .description('restore a stopped node from a backup, or prepare it to start without its write-ahead log')
  .requiredOption('--config <file>', 'NodeConfig file')
  .option(
    '--from <backup>',
    'archive or directory that `backup` wrote; - for stdin (default: the data directory as it is)',
  )
  .option('--identity <file>', 'private age key that decrypts the archive')
  .option(
    '--signer <key>',
    "the node's tlsKey, to verify who signed the backup; needed only if neither the genesis nor the backup's blocks prove that key",
  )
  .option(
    '--accept-data-loss <reason>',
    'accept the loss of blocks that no node has; the reason is recorded in the log',
    lossReason,
  )
  .option('--through <height>', 'highest height at which the node may have signed (default: ask the peers)', height)
  .option(
    '--as-replica',
    'use if another replica is running or was restored first, so that this replica does not record a data loss',
  )
  .option('--store-through <height>', 'like --through, for the store (the etcd replacement)', height)
  .action(async (options: RestoreOptions) => {
    const { runRestore } = await import('../src/operate/backup/restore.ts');
    await runRestore(options);
  });

addStoreCommands(
  program
    .command('store')
    .description('manage the store (the etcd replacement): set it up, import or export a cluster'),
);

try {
  await refuseRepeatedFlags(program).parseAsync();
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode;
  else if (isChainError(error)) {
    console.error(`error: ${error.message} [${error.code}]\n${error.remedy}`);
    process.exitCode = 1;
  } else {
    // An error of the operating system names the file or the address; anything else is a bug.
    console.error(error instanceof Error && 'syscall' in error ? `error: ${error.message}` : error);
    process.exitCode = 1;
  }
}
