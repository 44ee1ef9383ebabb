/** No command drops a repeated flag: it uses every value, or it refuses the flag by its name. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { Command, Option } from 'commander';
import { describe, expect, test } from 'vitest';
import { parseHelmCommand } from '../../../../cmd/kubectl-chain/change/changes/helm/command-line.ts';
import { kubectlArguments } from '../../../../cmd/kubectl-chain/core/terminal/arguments.ts';
import { repeatedFlagText } from '../../../../cmd/kubectl-chain/core/terminal/repeated-flags.ts';
import { buildProgram } from '../../../../cmd/kubectl-chain/program.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';

cleanUp();

const written = { out: '', err: '' };
const newProgram = (): Command => buildProgram(terminalOf(newWorld(), written), async () => undefined);
const everyCommand = (command: Command): Command[] => [command, ...command.commands.flatMap(everyCommand)];
const pathOf = (command: Command): string[] => (command.parent ? [...pathOf(command.parent), command.name()] : []);

/** The error for these flags of one command, or else the values of its flags. Nothing is run. */
function parse(program: Command, path: readonly string[], flags: readonly string[]): string | Record<string, unknown> {
  const command = everyCommand(program).find((one) => pathOf(one).join() === path.join())!;
  written.err = '';
  try {
    const words = kubectlArguments([...path, ...flags], program);
    // As in a real run, each command takes its own flags, and leaves the others to its subcommand.
    const levels = everyCommand(program).filter((one) => pathOf(one).every((name, i) => name === path[i]));
    levels.reduce((rest, level) => level.parseOptions(rest).unknown, words);
    return command.optsWithGlobals();
  } catch (error) {
    return written.err || String(error);
  }
}

describe('every flag of every command of the plugin', () => {
  const all = everyCommand(newProgram()).flatMap((command) =>
    command.options.map((option) => ({ path: pathOf(command), option, own: command.options })),
  );
  /** A program remembers what it has parsed, so we need a new one only if it has seen this flag. */
  function failures(cases: typeof all, check: (program: Command, one: (typeof all)[number]) => boolean): string[] {
    expect(cases.length).toBeGreaterThan(3);
    let [program, seen] = [newProgram(), new Set<string>()];
    return cases.flatMap((one) => {
      const key = `${one.path[0]} ${one.option.attributeName()}`;
      if (seen.has(key)) [program, seen] = [newProgram(), new Set()];
      seen.add(key);
      return check(program, one) ? [] : `${one.path.join(' ')} ${one.option.flags}`;
    });
  }
  const valuesFor = (option: Option): readonly string[] => option.argChoices ?? ['first=1', 'second=2'];
  const withValue = all.filter(({ option }) => option.required || option.optional);

  test('keeps both of two values, or is refused by its name', () => {
    const dropping = failures(withValue, (program, { path, option }) => {
      const [first = '', second = ''] = valuesFor(option);
      const result = parse(program, path, [option.short ?? `${option.long}`, first, `${option.long}=${second}`]);
      if (typeof result === 'string') return result.includes(repeatedFlagText(`${option.long}`));
      return String(result[option.attributeName()]) === `${first},${second}`;
    });
    expect(dropping).toEqual([]);
  });

  test('accepts the same value twice', () => {
    const refusing = failures(withValue, (program, { path, option }) => {
      const word = `${option.long}=${valuesFor(option)[0]}`;
      return typeof parse(program, path, [word, word]) !== 'string';
    });
    expect(refusing).toEqual([]);
  });

  test('can be repeated if its help says so', () => {
    const repeatable = withValue.filter(({ option }) => option.description.includes('repeat for several'));
    const refusing = failures(repeatable, (program, { path, option }) => {
      const words = valuesFor(option).map((value) => `${option.long}=${value}`);
      return typeof parse(program, path, words) !== 'string';
    });
    expect(refusing).toEqual([]);
  });

  test.each(['before', 'after'])('is refused %s its opposite', (order) => {
    const dropping = failures(all, (program, { path, option, own }) => {
      const negated = own.find((one) => one.long === `--no-${option.name()}`)?.long;
      const opposite = negated ?? (option.required ? undefined : `${option.long}=false`);
      if (opposite === undefined) return true;
      const words = [option.required ? `${option.long}=a` : `${option.long}`, opposite];
      const result = parse(program, path, order === 'before' ? words : words.toReversed());
      return typeof result === 'string' && result.includes(option.name());
    });
    expect(dropping).toEqual([]);
  });
});

test.each([
  ['propose brake --from 2027-01-01 --until 2027-01-03 --from 2027-01-08 --until 2027-01-10', '--from'],
  ['--context prod status --context staging', '--context'],
  ['status --context prod --context=', '--context'],
  ['audit -nshop --namespace pay', '--namespace'],
  ['members -o json sync -o yaml', '--output'],
  ['audit --cluster-name depot --cluster-name shop', '--cluster-name'],
  ['install --hook a=https://192.0.2.1/ --hook a=https://192.0.2.2/', '--hook a=...'],
  ['propose member --votes-required 2 --votes-required 3', '--votes-required'],
  ['status --token hunter2 --token hunter3', '--token'],
])('%s is refused before it does anything, and its values are not shown', async (line, flag) => {
  const { code, out, err } = await newWorld().run(...line.split(' '));
  expect([code, out, err.split('\n')[0]]).toEqual([1, '', `error: ${repeatedFlagText(flag)}`]);
});

test.each([
  'status --context= --context prod',
  'audit --cluster-name depot --cluster-name depot',
  'propose govern shop --cluster-name depot --cluster-name shop',
])('%s drops nothing, so it is accepted', async (line) => {
  const { err } = await newWorld().run(...line.split(' '));
  expect(err).not.toContain(repeatedFlagText(''));
});

test("Helm's flags may be repeated only if Helm combines them", () => {
  const helm = (flags: string) => () => parseHelmCommand(`upgrade web ./chart ${flags}`.split(' '));
  expect(helm('-n shop --namespace=pay')).toThrow(repeatedFlagText('--namespace'));
  expect(helm('--atomic --atomic=false')).toThrow(repeatedFlagText('--atomic'));
  expect(helm('-n shop -n=shop -f a -f b --set a=1 --set b=2 --set-json c=1 --set-json d=2')).not.toThrow();
});

test.each(['start --config a --config b', 'store export --config a --config=b'])('chain-node refuses %s', (line) => {
  const program = join(import.meta.dirname, '../../../../cmd/chain-node.ts');
  const { status, stderr } = spawnSync(process.execPath, [program, ...line.split(' ')], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([1, expect.stringContaining(repeatedFlagText('--config'))]);
});
