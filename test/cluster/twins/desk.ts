/** The author's files and commands for one case in one namespace. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse, stringify } from 'yaml';
import { isList, isObject, without } from '../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../src/types/json.ts';
import { COMPANY } from '../../../tools/playground/organisations.ts';
import { runCommand, type CommandResult } from '../../../tools/playground/run-command.ts';
import { READS_KUBERC_VARIABLE } from '../harness/newest-features.ts';
import type { Case, Fields, FileStep, Step } from './cases.ts';
import { KINDS, type Field } from './kinds.ts';
import { WAIT_MS, type Twins } from './twins.ts';

/** A step whose files are written. */
export interface Command {
  readonly program: 'kubectl' | 'helm' | 'helm4';
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly user: string;
}

/** For `kubectl edit`. */
const EDITOR = `sed -i -e 's/image: web.*/image: web:edited/' -e 's/^  tea: .*/  tea: edited/'`;
const SHOWN_LINES_MAX = 12;

export class Desk {
  /** What was done, as a shell would show it. */
  readonly transcript: string[] = [];
  readonly #twins: Twins;
  readonly #case: Case;
  readonly #namespace: string;
  readonly #dir: string;
  #statusWrites = 0;
  #written: { readonly file: string; readonly documents: readonly Json[] } = { file: '', documents: [] };

  constructor(twins: Twins, one: Case, namespace: string) {
    this.#twins = twins;
    this.#case = one;
    this.#namespace = namespace;
    this.#dir = join(twins.dir, namespace, one.name);
  }

  async prepare(step: Step): Promise<Command> {
    const { name, kind } = this.#case;
    if (step.tool === 'by hand') {
      const args = step.args.map((arg) => (arg === 'NAME' ? name : arg));
      return this.#kubectl(args, args[0] === 'edit' ? { KUBE_EDITOR: EDITOR } : {});
    }
    if (step.tool === 'status') {
      const patch = JSON.stringify({ status: KINDS[kind].status?.(++this.#statusWrites) });
      const flags = ['--subresource=status', '--type=merge', '--field-manager=controller', `--patch=${patch}`];
      return this.#kubectl(['patch', ...this.#objectNames(), ...flags]);
    }
    const { tool, flags = [], kuberc } = step;
    const documents = await this.#documents(step);
    if (tool === 'helm' || tool === 'helm4') {
      this.#write('chart/Chart.yaml', [{ apiVersion: 'v2', name: 'web', version: '1.0.0' }]);
      this.#write('chart/templates/objects.yaml', documents);
      const args = ['upgrade', '--install', name, join(this.#dir, 'chart'), '-n', this.#namespace, ...flags];
      return { program: tool, args, env: {}, user: this.#case.author };
    }
    const args = [tool, '-f', this.#write('objects.yaml', documents), ...flags];
    if (kuberc === undefined) return this.#kubectl(args);
    const file = this.#write('kuberc', [preferences(kuberc)]);
    return this.#kubectl(READS_KUBERC_VARIABLE ? args : [...args, `--kuberc=${file}`], { KUBERC: file });
  }

  async run({ program, args, env, user }: Command): Promise<CommandResult> {
    const { cluster } = this.#twins.world.playground;
    const [binary, context] =
      program === 'kubectl'
        ? [cluster.kubectl, '--context']
        : [join(this.#twins.dir, program, 'helm'), '--kube-context'];
    this.#noteCommand(user, env, [program, ...args]);
    const options = { env: this.#environment(program, env), timeoutMs: WAIT_MS };
    return this.#noteEnd(await runCommand(binary, [...args, `${context}=${user}`], options));
  }

  async play(step: Step): Promise<CommandResult> {
    return this.run(await this.prepare(step));
  }

  /** `propose change` for the same files and flags as the command. */
  async propose(
    { program, args, env, user }: Command,
    flags: readonly string[],
    onOutput?: (text: string) => void,
  ): Promise<CommandResult> {
    const { playground } = this.#twins.world;
    const source = program === 'kubectl' ? args.slice(1) : ['--helm', '--', ...args];
    const words = ['propose', 'change', '--yes', ...flags, ...source];
    this.#noteCommand(user, env, [
      'kubectl',
      'chain',
      ...words,
      ...(program === 'helm4' ? ['#', 'with', 'helm4'] : []),
    ]);
    const key = playground.layout.org(COMPANY.name).memberKey(user);
    const result = await playground.chain(null, [`--context=${user}`, ...words], {
      env: { ...this.#environment(program, env), KUBECTL_CHAIN_KEY: key },
      timeoutMs: 2 * WAIT_MS,
      ...(onOutput && { onOutput }),
    });
    return this.#noteEnd(result);
  }

  /** Edits the file or chart that was written last. */
  removeFields(names: readonly string[]): void {
    const cleaned = (json: Json): Json => {
      if (isList(json)) return json.map(cleaned);
      if (!isObject(json)) return json;
      return Object.fromEntries(Object.entries(without(json, names)).map(([key, inner]) => [key, cleaned(inner)]));
    };
    this.#write(this.#written.file, this.#written.documents.map(cleaned));
  }

  #environment(program: Command['program'], own: Command['env']): Command['env'] {
    const { env, dir } = this.#twins.world.playground;
    const path = `${join(this.#twins.dir, program === 'helm4' ? 'helm4' : 'helm')}:${env['PATH']}`;
    return { ...env, PATH: path, HOME: dir, KUBERC: '', ...own };
  }

  #kubectl(args: readonly string[], env: Command['env'] = {}): Command {
    return { program: 'kubectl', args: [...args, '-n', this.#namespace], env, user: this.#case.author };
  }

  #objectNames(): readonly string[] {
    const { kind, name } = this.#case;
    return KINDS[kind].collections.map((path) => `${path.split('/').at(-1)}/${name}`);
  }

  async #documents({ fields, isExported }: FileStep): Promise<readonly Json[]> {
    const { kind, name } = this.#case;
    const edited = (objects: readonly Json[]) => withFields(objects, KINDS[kind].fields, fields);
    if (isExported !== true) return edited(KINDS[kind].objects(name));
    const { code, stdout } = await this.run(this.#kubectl(['get', ...this.#objectNames(), '-o', 'yaml']));
    if (code !== 0) return edited(KINDS[kind].objects(name));
    return withItems(parse(stdout) as JsonObject, edited);
  }

  #write(file: string, documents: readonly Json[]): string {
    this.#written = { file, documents };
    const path = join(this.#dir, file);
    mkdirSync(dirname(path), { recursive: true });
    const yaml = documents.map((one) => stringify(one, { aliasDuplicateObjects: false, version: '1.1' }));
    writeFileSync(path, yaml.join('---\n'));
    const lines = documents.map((one) => quoted(JSON.stringify(one))).join(' --- ');
    this.transcript.push(`$ printf '%s\\n' ${lines} > ${file}`);
    return path;
  }

  #noteCommand(user: string, env: Command['env'], words: readonly string[]): void {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${quoted(value)}`);
    this.transcript.push(`${user}$ ${[...variables, ...words.map(quoted)].join(' ').replaceAll(this.#dir, '.')}`);
  }

  #noteEnd(result: CommandResult): CommandResult {
    const lines = result.shown.trimEnd().split('\n');
    const shown = result.code === 0 ? lines.filter((line) => /^warning/i.test(line)) : lines.slice(-SHOWN_LINES_MAX);
    this.transcript.push(...shown.map((line) => `    ${line.slice(0, 400)}`));
    if (result.code !== 0) this.transcript.push(`    (exit code ${result.code})`);
    return result;
  }
}

const quoted = (word: string): string => (/^[\w#./:=,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

function preferences(flags: readonly string[]): JsonObject {
  const options = flags.map((flag) => {
    const [name = '', value = 'true'] = flag.slice('--'.length).split('=');
    return { name, default: value };
  });
  return { apiVersion: 'kubectl.config.k8s.io/v1beta1', kind: 'Preference', defaults: [{ command: 'apply', options }] };
}

/** kubectl exports several objects as a List. */
function withItems(exported: JsonObject, edit: (objects: readonly Json[]) => readonly Json[]): readonly Json[] {
  const { items } = exported;
  return isList(items) ? [{ ...exported, items: edit(items) }] : edit([exported]);
}

function withFields(objects: readonly Json[], known: Readonly<Record<string, Field>>, fields: Fields): readonly Json[] {
  let result: Json | undefined = objects;
  for (const [name, value] of Object.entries(fields)) {
    const field = known[name];
    if (field === undefined) throw new Error(`the kind has no field ${name}`);
    result = withValue(result, field.path, value);
  }
  return result as readonly Json[];
}

function withValue(json: Json | undefined, [key, ...rest]: Field['path'], value: Json | undefined): Json | undefined {
  if (key === undefined) return value;
  if (isList(json)) return json.map((item, i) => (i === key ? (withValue(item, rest, value) ?? null) : item));
  const { [key]: old, ...others } = isObject(json) ? json : ({} as JsonObject);
  const inner = withValue(old, rest, value);
  return inner === undefined ? others : { ...others, [key]: inner };
}
