/** The author's own `kubectl apply` and `kubectl delete` use the defaults in the `kuberc`, so a prediction of them must use these too. */
import { utf8Decode } from '../../../../src/codec/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { readIfExists } from '../../core/terminal/home.ts';
import { defaultsFor, kubercFile } from '../../core/terminal/kuberc.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

type Command = 'apply' | 'delete';
type Value = string | boolean | readonly string[];
type Reader = (text: string, before: Value | undefined) => Value;

const text: Reader = (value) => value;
/** As Go's strconv.ParseBool. */
const boolean: Reader = (value) => /^(1|t|true)$/i.test(value);
const list: Reader = (value, before) => [...(Array.isArray(before) ? before : []), value];
const cascade: Reader = (value) => ({ true: 'background', false: 'orphan' })[value] ?? value;

/** The flags of kubectl that a prediction follows. Our options have the same names. */
const FOLLOWED: Readonly<Record<Command, Readonly<Record<string, Reader>>>> = {
  apply: {
    'server-side': boolean,
    'force-conflicts': boolean,
    'field-manager': text,
    validate: text,
    overwrite: boolean,
    prune: boolean,
    all: boolean,
    selector: text,
    'prune-allowlist': list,
    cascade,
    namespace: text,
    recursive: boolean,
  },
  delete: { cascade, 'grace-period': text, namespace: text, recursive: boolean },
};

/** These do not change what kubectl writes. `apply --force` recreates an object with an immutable field, which is proposed anyway or needs --recreate. */
const WITHOUT_EFFECT = new Set([
  'output', 'template', 'allow-missing-template-keys', 'show-managed-fields', 'dry-run', 'openapi-patch', 'interactive', 'ignore-not-found',
  'wait', 'timeout', 'request-timeout', 'cache-dir', 'disable-compression', 'warnings-as-errors', 'v', 'apply force',
]); // prettier-ignore

/** The first kubectl that reads a `kuberc` unless it is turned off. The one before reads it only with KUBECTL_KUBERC=true. */
const READ_SINCE_MINOR = 34;

const optionOf = (flag: string): string => flag.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

/** The options that the `kuberc` sets for the command, without those that are `given`. Says which these are. Throws CLI_FILE. */
export async function kubercDefaults<T extends object>(
  terminal: Terminal,
  command: Command,
  given: T,
): Promise<Partial<T>> {
  const file = kubercFile(terminal.env);
  if (file === undefined) return {};
  const content = readIfExists(file);
  const isNamed = Boolean(terminal.env['KUBERC']);
  const flags = defaultsFor(command, content ?? '').filter(
    ([name]) =>
      !WITHOUT_EFFECT.has(name) &&
      !WITHOUT_EFFECT.has(`${command} ${name}`) &&
      (given as Readonly<Record<string, unknown>>)[optionOf(name)] === undefined,
  );
  const isMissing = content === undefined && isNamed;
  if ((flags.length === 0 && !isMissing) || !(await readsKuberc(terminal))) return {};
  if (isMissing) throw new ChainError('CLI_FILE', { file, reason: 'this kuberc does not exist' });
  const options: Record<string, Value> = {};
  const [followed, others]: [string[], string[]] = [[], []];
  for (const [name, value] of flags) {
    const read = Object.hasOwn(FOLLOWED[command], name) ? FOLLOWED[command][name] : undefined;
    if (read === undefined) {
      // Without its value, which may be a token.
      others.push(`--${name}`);
      continue;
    }
    // For kubectl, a negative grace period means that of the object.
    if (name === 'grace-period' && value.startsWith('-')) continue;
    options[optionOf(name)] = read(value, options[optionOf(name)]);
    followed.push(options[optionOf(name)] === true ? `--${name}` : `--${name}=${value}`);
  }
  if (followed.length > 0) tell(terminal, `note: your kuberc adds ${followed.join(' ')} to kubectl ${command}`);
  if (others.length > 0)
    warn(
      terminal,
      `your kuberc sets ${others.join(', ')} for kubectl ${command}, which this command ignores; after the vote, run kubectl with KUBERC=off and the same flags as here`,
    );
  return options as Partial<T>;
}

async function readsKuberc(terminal: Terminal): Promise<boolean> {
  const { stdout } = await terminal.kubectl(['version', '--client', '--output=json'], undefined, false);
  const minor = Number(/"minor": "(\d+)/.exec(utf8Decode(stdout))?.[1] ?? READ_SINCE_MINOR);
  const isTurnedOn = terminal.env['KUBECTL_KUBERC']?.toLowerCase() === 'true';
  return minor >= READ_SINCE_MINOR - (isTurnedOn ? 1 : 0);
}
