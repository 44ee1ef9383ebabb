/** Commander keeps only the last value of a repeated flag. All our programs refuse that instead, because the user meant both. */
import type { Command } from 'commander';
import { collectPairs } from './flags.ts';

/** It shows no values, because they may be secret and the logs of pipelines keep them. */
export const repeatedFlagText = (flag: string): string =>
  `${flag} was given more than once, with different values. Give it once, or run the command once for each value`;

/** Call this once all subcommands and flags are defined. A flag may be repeated if it makes a list, or has the same value. */
export function refuseRepeatedFlags(command: Command): Command {
  const given = new Map<string, { readonly flag: string; readonly value: string | undefined }>();
  for (const option of command.options)
    command.on(`option:${option.name()}`, (value: string | undefined) => {
      const flag = `--${option.name()}`;
      const attribute = option.attributeName();
      const opposite = given.get(attribute)?.flag ?? flag;
      if (opposite !== flag)
        command.error(`error: ${opposite} and ${flag} contradict each other. Give only one of them`);
      const isPair = option.parseArg === collectPairs;
      const name = isPair ? (/^[^=]*=/.exec(value ?? '')?.[0] ?? '') : '';
      const earlier = given.get(attribute + name)?.value;
      // Commander's own listener has run by now. An empty value counts as absent, so a later one drops nothing.
      const isList = !isPair && Array.isArray(command.getOptionValue(attribute));
      if (!isList && earlier && earlier !== value)
        command.error(`error: ${repeatedFlagText(name === '' ? flag : `${flag} ${name}...`)}`);
      given.set(attribute + name, { flag, value });
    });
  for (const subcommand of command.commands) refuseRepeatedFlags(subcommand);
  return command;
}
