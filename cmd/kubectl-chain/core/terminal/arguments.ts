import type { Command, Option } from 'commander';
import { repeatedFlagText } from './repeated-flags.ts';

/** The arguments are invalid. This class has no error code, so that help need not load the codes. */
export class UsageProblem extends Error {}

/** `--kuberc` means the same as the variable KUBERC, which every kubectl that we start needs before the arguments are parsed. */
export function withKubercFlag<T extends object>(env: T, args: readonly string[]): T {
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  const i = own.findLastIndex((argument) => /^--kuberc(=|$)/.test(argument));
  const file = own[i] === '--kuberc' ? own[i + 1] : own[i]?.slice('--kuberc='.length);
  return file ? { ...env, KUBERC: file } : env;
}

/**
 * kubectl writes `-o=json`, `-n=foo` and `--watch=false`; commander reads the first two as `=json` and `=foo` and refuses the third.
 * Rewrites them to `-o json`, `-n foo`, and nothing, or `--no-watch` if there is such a flag. The flags are those of the command that the arguments name. Throws UsageProblem.
 */
export function kubectlArguments(args: readonly string[], program: Command): string[] {
  const result: string[] = [];
  let command = program;
  const options: Option[] = [...program.options];
  const switches = new Map<Option, string>();
  for (let i = 0; i < args.length; i += 1) {
    const argument = args[i] ?? '';
    if (argument === '--') return [...result, ...args.slice(i)];
    if (!argument.startsWith('-') || argument === '-') {
      const next = command.commands.find((sub) => sub.name() === argument || sub.aliases().includes(argument));
      if (next !== undefined) {
        command = next;
        options.unshift(...next.options);
      }
      result.push(argument);
      continue;
    }
    const [, name = argument, value] = /^(--?[^=]+)=(.*)$/s.exec(argument) ?? [];
    const option = options.find((candidate) => candidate.short === name || candidate.long === name);
    if (option === undefined) {
      result.push(argument);
      continue;
    }
    const takesValue = option.required || option.optional;
    if (!takesValue) {
      // Commander never sees `=false`, so it could not tell that `--yes --yes=false` contradicts itself.
      const state = value ?? 'true';
      if ((switches.get(option) ?? state) !== state) throw new UsageProblem(repeatedFlagText(`--${option.name()}`));
      switches.set(option, state);
    }
    if (value === undefined) {
      result.push(argument);
      // The next argument is its value, whatever it looks like.
      if (option.required && i + 1 < args.length) result.push(args[(i += 1)] ?? '');
    } else if (takesValue) {
      result.push(...(name.startsWith('--') ? [argument] : [name, value]));
    } else if (value === 'true') {
      result.push(name);
    } else if (value !== 'false') {
      throw new UsageProblem(`${name}=${value}: must be true or false`);
    } else {
      const negated = `--no-${option.name()}`;
      if (!option.negate && options.some(({ long }) => long === negated)) result.push(negated);
    }
  }
  return result;
}
