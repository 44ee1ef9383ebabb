/** The subcommands of `chain-node store`. Each loads its code only when it runs. */
import { isIP } from 'node:net';
import { type Command, InvalidArgumentError, Option } from 'commander';

function revision(text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new InvalidArgumentError('must be an etcd revision');
  return Number(text);
}

function hostName(text: string, before: readonly string[] = []): string[] {
  if (isIP(text) === 0 && !/^[a-z\d]([a-z\d.-]*[a-z\d])?$/i.test(text))
    throw new InvalidArgumentError('must be a host name or an IP address, without a port');
  return [...before, text];
}

interface EtcdFlags {
  readonly etcd?: string;
  readonly etcdCafile?: string;
  readonly etcdCertfile?: string;
  readonly etcdKeyfile?: string;
}

const withEtcdFiles = (command: Command): Command =>
  command
    .option('--etcd-cafile <file>', 'CA certificate of the etcd server')
    .option('--etcd-certfile <file>', 'client certificate for the etcd server')
    .option('--etcd-keyfile <file>', 'key of the client certificate');

const etcdOf = (endpoint: string, flags: EtcdFlags) => ({
  endpoint,
  caFile: flags.etcdCafile,
  certFile: flags.etcdCertfile,
  keyFile: flags.etcdKeyfile,
});

/** The first signal lets a copy clean up; a second one ends the process. */
function progress() {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupted.abort());
  return { say: console.error, signal: interrupted.signal };
}

export function addStoreCommands(store: Command): void {
  store
    .command('setup')
    .description(
      "create the certificates for the organisation's API servers if they are missing, and print their flags",
    )
    .requiredOption('--config <file>', 'NodeConfig file with a section `store`')
    .option(
      '--host <name...>',
      'names and IP addresses under which API servers on other machines reach the node',
      hostName,
    )
    .action(async ({ config: file, host = [] }: { config: string; host?: string[] }) => {
      const [{ readNodeConfig }, { accessTo, apiServerFlags, makeStoreCertificates }] = await Promise.all([
        import('../src/config/config.ts'),
        import('../src/etcd/transfer/setup.ts'),
      ]);
      const config = readNodeConfig(file);
      const done = (await makeStoreCertificates(config, host)) ? 'created the certificates' : 'the certificates exist';
      console.error(`${done}; start kube-apiserver with these flags, and without --encryption-provider-config:`);
      console.log(apiServerFlags(accessTo(config, host[0])).join('\n'));
    });

  withEtcdFiles(
    store
      .command('import')
      .description('read the etcd of a stopped cluster into the file that the store starts from, and print its hash')
      .requiredOption('--out <file>', 'output file, which must not exist; it contains all Secrets')
      .requiredOption('--etcd <url>', 'etcd endpoint to read from; nothing is written to it')
      .option(
        '--revision <n>',
        'read at this etcd revision; to get the same hash as another organisation, use the revision that its import printed',
        revision,
      ),
  ).action(async (options: EtcdFlags & { etcd: string; out: string; revision?: number }) => {
    const { importFromEtcd } = await import('../src/etcd/transfer/commands.ts');
    const summary = await importFromEtcd(etcdOf(options.etcd, options), options.out, progress(), options.revision);
    console.log(JSON.stringify(summary));
    console.error(
      `wrote ${options.out}, which contains all Secrets. Give it to each node as store.importFile, then run: kubectl chain propose store --import-sha256 ${summary.sha256}`,
    );
  });

  withEtcdFiles(
    store
      .command('export')
      .description(
        "copy the cluster's objects from the running node into a file or an empty etcd; works even without a quorum",
      )
      .option('--config <file>', 'NodeConfig file')
      .addOption(
        new Option('--from <file>', 'read from this earlier export instead of the node').conflicts(['config', 'out']),
      )
      .addOption(
        new Option('--out <file>', 'output file, which must not exist; it contains all Secrets').conflicts('etcd'),
      )
      .option(
        '--etcd <url>',
        "write to this etcd instead of a file; it must be empty, and its revision must not be lower than the store's",
      ),
  ).action(async (options: EtcdFlags & { config?: string; from?: string; out?: string }, command: Command) => {
    const [{ readNodeConfig }, { accessTo }, { exportToEtcd, exportToFile }] = await Promise.all([
      import('../src/config/config.ts'),
      import('../src/etcd/transfer/setup.ts'),
      import('../src/etcd/transfer/commands.ts'),
    ]);
    const node = () => accessTo(readNodeConfig(options.config ?? command.error('error: missing --config (or --from)')));
    if (options.out !== undefined)
      return console.log(JSON.stringify(await exportToFile(node(), options.out, progress())));
    const target = etcdOf(options.etcd ?? command.error('error: missing --out or --etcd'), options);
    console.log(JSON.stringify({ keys: await exportToEtcd(options.from ?? node(), target, progress()) }));
  });
}
