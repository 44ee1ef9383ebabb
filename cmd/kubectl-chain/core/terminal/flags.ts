import { Option, type Command } from 'commander';

/** For a flag that may be repeated. */
export const collect = (value: string, before: readonly string[] | false = []): readonly string[] => [
  ...(before === false ? [] : before),
  value,
];

/** For a flag of the form NAME=VALUE, which may be repeated for other names. `refuseRepeatedFlags` knows it by this parser. */
export const collectPairs: typeof collect = (value, before) => collect(value, before);

/** The entries of a repeated flag whose values may be lists, as people type them: `a, b`. */
export const listed = (values: readonly string[]): readonly string[] =>
  values.flatMap((value) => value.split(',').map((entry) => entry.trim())).filter((entry) => entry !== '');

export function outputFlags(command: Command): Command {
  return command
    .option(
      '-o, --output <format>',
      'output format: table, wide, json, yaml, name, jsonpath=TEMPLATE or custom-columns=SPEC',
    )
    .option('--no-headers', 'print tables without headers')
    .option('--sort-by <path>', 'sort by the value at this JSONPath');
}

/** Options for text that a person reads before a decision. */
export function reviewFlags(command: Command): Command {
  return command
    .option('--full', 'show everything: all fields of the proposal, and complete diffs')
    .option('--no-pager', 'do not page long output through $PAGER');
}

export function namespaceFlags(command: Command): Command {
  return command
    .option('-n, --namespace <namespace>', 'namespace of the objects to audit')
    .option('-A, --all-namespaces', 'audit objects in all namespaces');
}

export function keyFlags(command: Command): Command {
  return command
    .option(
      '--key <key>',
      'signing key: file, name, or ssh-agent[:COMMENT] (default: $KUBECTL_CHAIN_KEY, or defaultKey in config.yaml)',
    )
    .option('--passphrase-file <file>', 'file whose first line is the passphrase of the key');
}

export function signingFlags(command: Command): Command {
  return keyFlags(command)
    .option('-y, --yes', 'sign without asking for confirmation')
    .option('--dry-run', 'show what would be signed without signing it')
    .option('-o, --output <format>', 'output format: name, json, yaml or jsonpath=TEMPLATE');
}

/** What every subcommand of `propose` has. */
export function proposalFlags(command: Command): Command {
  return reviewFlags(signingFlags(command)).option('--reason <text>', 'reason for the change, shown to the voters');
}

export function fileFlags(command: Command): Command {
  return command.option(
    '-f, --filename <file>',
    'file, directory, or - for standard input; repeat for several',
    collect,
  );
}

/** The sources of objects that kubectl has. */
export function sourceFlags(command: Command): Command {
  return fileFlags(command)
    .option('-k, --kustomize <directory>', 'kustomization directory')
    .option('-R, --recursive', 'process the directory recursively');
}

export function globalOptions(): readonly Option[] {
  return [
    new Option('--kubeconfig <file>', 'path to the kubeconfig file'),
    new Option('--context <name>', 'kubeconfig context to use'),
    new Option('--cluster <name>', 'kubeconfig cluster to use for requests to the API server'),
    new Option('--user <name>', 'kubeconfig user to use for requests to the API server'),
    new Option('--as <user>', 'user to impersonate in requests to the API server'),
    new Option('--as-group <group>', 'group to impersonate in requests to the API server').argParser(collect),
    new Option('--token <token>', 'bearer token for the API server'),
    new Option('-s, --server <url>', 'address of the API server'),
    ...rareKubectlOptions().map((option) => option.hideHelp()),
    new Option('--request-timeout <duration>', 'timeout of one request (default 15s; 0 waits forever)'),
    new Option('--chain <name>', 'trusted chain to use (default: the one for the current kube context)'),
    new Option('--chain-namespace <namespace>', 'namespace in which the nodes of the chain run'),
    new Option('--cluster-name <name>', 'name under which the cluster is registered in the chain').argParser(collect),
    new Option('--endpoint <url>', 'URL of a node to use instead of the configured ones; repeat for several').argParser(
      collect,
    ),
    new Option(
      '--ca-bundle <file>',
      "PEM file with the CA certificates of the nodes' API, or the descriptors of all nodes in one file",
    ),
    new Option(
      '--max-age <duration>',
      'reject answers whose state the nodes signed longer ago than this (default 60s)',
    ),
    new Option('-v, --v <level>', 'log level; at 4 or above, errors include a stack trace'),
  ];
}

/** They work as in kubectl; see `kubectl options`. */
function rareKubectlOptions(): readonly Option[] {
  return [
    new Option('--as-uid <uid>'),
    new Option('--as-user-extra <key=value>').argParser(collect),
    new Option('--username <name>'),
    new Option('--password <password>'),
    new Option('--tls-server-name <name>'),
    new Option('--certificate-authority <file>'),
    new Option('--client-certificate <file>'),
    new Option('--client-key <file>'),
    new Option('--insecure-skip-tls-verify'),
    new Option('--disable-compression'),
    new Option('--cache-dir <directory>'),
    new Option('--kuberc <file>'),
  ];
}
