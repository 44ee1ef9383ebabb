import { parseArgs } from 'node:util';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import type { KubectlOptions } from '../../../core/output/options.ts';
import { repeatedFlagText } from '../../../core/terminal/repeated-flags.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';

// Values on Helm's command line may be secret, so no message repeats them.

export interface HelmFlag {
  readonly name: string;
  readonly value?: string | undefined;
}

export interface HelmCommand {
  readonly verb: 'install' | 'upgrade';
  readonly release: string;
  readonly chart: string;
  readonly flags: readonly HelmFlag[];
  /** Values for `--values=-`. */
  readonly stdin?: string;
}

/** The flags of Helm 3 and 4 whose value may be the next word. */
const WITH_VALUE = [
  'burst-limit', 'ca-file', 'cert-file', 'color', 'colour', 'content-cache', 'description', 'history-max', 'key-file', 'keyring', 'kube-apiserver',
  'kube-as-group', 'kube-as-user', 'kube-ca-file', 'kube-context', 'kube-tls-server-name', 'kube-token', 'kubeconfig', 'name-template', 'password',
  'post-renderer', 'post-renderer-args', 'qps', 'registry-config', 'repo', 'repository-cache', 'repository-config', 'set', 'set-file', 'set-json',
  'set-literal', 'set-string', 'timeout', 'username', 'version',
]; // prettier-ignore
const SHORT = {
  'generate-name': { short: 'g', type: 'boolean' },
  help: { short: 'h', type: 'boolean' },
  install: { short: 'i', type: 'boolean' },
  labels: { short: 'l', type: 'string' },
  namespace: { short: 'n', type: 'string' },
  output: { short: 'o', type: 'string' },
  values: { short: 'f', type: 'string' },
} as const;

/** Helm combines the values of these. Of any other flag that is repeated, it keeps only the last. */
const REPEATABLE = /^(?:set(?:-\w+)?|values|labels|kube-as-group|post-renderer-args)$/;

const REFUSED_FLAGS = new Map([
  ['dry-run', 'put it before --helm'],
  ['generate-name', 'give the release a name'],
  ['name-template', 'give the release a name'],
  ['hide-secret', 'the review hides the values of Secrets anyway'],
  ['help', 'run Helm directly to see its help'],
]);
const OTHER_VERBS = new Map([
  ['uninstall', 'use kubectl chain propose delete --applied-by helm/RELEASE'],
  [
    'rollback',
    'run it directly: the approval of a release covers its rollback. After the deadline, propose an upgrade to the earlier chart',
  ],
  ['test', 'run it directly: the approval of a release covers its tests'],
]);

export const helmUsage = (problem: string): ChainError => usageError(`--helm: ${problem}`);

/** Throws CLI_USAGE. */
export function parseHelmCommand(words: readonly string[]): HelmCommand {
  // For `install`, it is a switch.
  const valued = [...WITH_VALUE, ...(words.includes('upgrade') ? ['server-side'] : [])];
  const options: Record<string, { readonly type: 'string' | 'boolean' }> = {
    ...Object.fromEntries(valued.map((name) => [name, { type: 'string' }] as const)),
    ...SHORT,
  };
  const args = words.slice(words[0] === 'helm' ? 1 : 0);
  const { tokens, positionals } = parseArgs({ args, options, strict: false, tokens: true });
  const [verb = '', release = '', chart = '', ...more] = positionals;
  if (OTHER_VERBS.has(verb)) throw helmUsage(`for helm ${verb}, ${OTHER_VERBS.get(verb)}`);
  if (verb !== 'install' && verb !== 'upgrade')
    throw helmUsage('expected install or upgrade, as in --helm -- upgrade --install web ./chart');
  const flags = tokens.flatMap((token): readonly HelmFlag[] => {
    if (token.kind !== 'option') return [];
    const { name, rawName, value, inlineValue } = token;
    if (REFUSED_FLAGS.has(name)) throw helmUsage(`leave out Helm's --${name}; ${REFUSED_FLAGS.get(name)}`);
    if (value === undefined && options[name]?.type === 'string') throw helmUsage(`${rawName} needs a value`);
    return [{ name, value: inlineValue === true && !rawName.startsWith('--') ? value.replace(/^=/, '') : value }];
  });
  if (release === '' || chart === '' || more.length > 0)
    throw helmUsage(`expected ${verb} RELEASE CHART and Helm's flags; flags for kubectl-chain go before --helm`);
  if (!/^[a-z0-9](?:[a-z0-9.-]{0,51}[a-z0-9])?$/.test(release))
    throw helmUsage('a release name must consist of at most 53 lower-case letters, digits, dashes and dots');
  const command: HelmCommand = { verb, release, chart, flags };
  const repeated = flags.find(({ name }) => !REPEATABLE.test(name) && new Set(valuesOf(command, name)).size > 1);
  if (repeated !== undefined) throw helmUsage(repeatedFlagText(`--${repeated.name}`));
  return command;
}

export const flagWords = (flags: readonly HelmFlag[]): readonly string[] =>
  flags.map(({ name, value }) => (value === undefined ? `--${name}` : `--${name}=${value}`));

export const withoutFlags = (command: HelmCommand, names: readonly string[]): HelmCommand => ({
  ...command,
  flags: command.flags.filter(({ name }) => !names.includes(name)),
});

const valuesOf = ({ flags }: HelmCommand, wanted: string): readonly string[] =>
  flags.flatMap(({ name, value = 'true' }) => (name === wanted ? [value] : []));

export const isOn = (command: HelmCommand, name: string, byDefault = false): boolean =>
  !/^(?:0|f|false)$/i.test(valuesOf(command, name).at(-1) ?? String(byDefault));

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** Undefined if the command sets none. Throws CLI_USAGE. */
export function timeoutMsOf(command: HelmCommand): number | undefined {
  const text = valuesOf(command, 'timeout').at(-1) ?? '0';
  if (text === '0') return undefined;
  const parts = [...text.matchAll(/(\d{1,6}(?:\.\d+)?)(ms|s|m|h)/g)];
  if (text === '' || parts.map(([whole]) => whole).join('') !== text)
    throw helmUsage('--timeout must be a duration such as 90s or 10m');
  return Math.ceil(parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (UNITS_MS[unit] ?? 0), 0));
}

type Connection = KubectlOptions & { readonly namespace?: string };

/** Our option, Helm's flag and Helm's variable. */
const CONNECTION = [
  ['namespace', 'namespace', 'HELM_NAMESPACE'],
  ['kubeconfig', 'kubeconfig', 'KUBECONFIG'],
  ['context', 'kube-context', 'HELM_KUBECONTEXT'],
  ['server', 'kube-apiserver', 'HELM_KUBEAPISERVER'],
  ['token', 'kube-token', 'HELM_KUBETOKEN'],
  ['as', 'kube-as-user', 'HELM_KUBEASUSER'],
  ['asGroup', 'kube-as-group', 'HELM_KUBEASGROUPS'],
  ['certificateAuthority', 'kube-ca-file', 'HELM_KUBECAFILE'],
  ['tlsServerName', 'kube-tls-server-name', 'HELM_KUBETLS_SERVER_NAME'],
  ['insecureSkipTlsVerify', 'kube-insecure-skip-tls-verify', 'HELM_KUBEINSECURE_SKIP_TLS_VERIFY'],
] as const;
const ONLY_KUBECTL = [
  'cluster',
  'user',
  'username',
  'password',
  'clientCertificate',
  'clientKey',
  'asUid',
  'asUserExtra',
] as const;

export const flagOf = (option: string): string =>
  `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

/** The options with the cluster, user and namespace that Helm will use. Throws CLI_USAGE if they name others. */
export function withHelmConnection<T extends Connection>(options: T, command: HelmCommand, env: Terminal['env']): T {
  const unknown = ONLY_KUBECTL.find((option) => options[option] !== undefined);
  if (unknown !== undefined)
    throw helmUsage(`Helm has no equivalent of ${flagOf(unknown)}; use a kube context instead`);
  if (!/^(?:secrets?)?$/.test(env['HELM_DRIVER'] ?? ''))
    throw helmUsage(
      'only releases stored in Secrets are supported; with another HELM_DRIVER, use -f, --applied-by and --previous instead',
    );
  const ofHelm = CONNECTION.flatMap(([option, flag, variable]): readonly [string, unknown][] => {
    const given = valuesOf(command, flag)
      .slice(option === 'asGroup' ? 0 : -1)
      .join(',');
    // kubectl reads KUBECONFIG itself, and it may list several files.
    const value = given || (option === 'kubeconfig' ? '' : (env[variable] ?? ''));
    if (value === '') return [];
    if (String(options[option] ?? value) !== value)
      throw helmUsage(`${flagOf(option)} differs from Helm's ${given === '' ? variable : `--${flag}`}; give only one`);
    if (option === 'insecureSkipTlsVerify') return [[option, value === 'true']];
    return [[option, option === 'asGroup' ? value.split(',') : value]];
  });
  return { ...options, ...Object.fromEntries(ofHelm) };
}

/** The other direction. */
export const helmEnvironment = (options: Connection): Terminal['env'] =>
  Object.fromEntries(
    CONNECTION.flatMap(([option, , variable]) =>
      options[option] === undefined ? [] : [[variable, String(options[option])]],
    ),
  );
