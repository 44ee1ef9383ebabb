/** The ways on that a message before the vote can name. The author follows them, and the result must still be the twin's. */
import type { Command } from './desk.ts';

export interface Attempt {
  readonly command: Command;
  /** For `propose change`, beside those of the command. */
  readonly flags: readonly string[];
  /** The names of the fields that the author has removed from the file. */
  readonly removed: readonly string[];
}

const DEPLOYER = 'alice';

/** If no object changes, only a deployer may still write kubectl's annotation or Helm's revision. Undefined if the output does not say so. */
export const askingDeployer = (attempt: Attempt, shown: string): Attempt | undefined =>
  attempt.command.user !== DEPLOYER && shown.includes('only a deployer may')
    ? { ...attempt, command: { ...attempt.command, user: DEPLOYER } }
    : undefined;

/** What the author does after reading this output. Undefined if it names no other way. */
export function advised(attempt: Attempt, shown: string): Attempt | undefined {
  const { command, flags, removed } = attempt;
  if (command.user !== DEPLOYER && /Run Helm as .*a deployer/.test(shown))
    return { ...attempt, command: { ...command, user: DEPLOYER } };

  const unwanted =
    /^warning: the files contain (.*), which can make .*; remove this metadata from the files/m.exec(shown) ??
    /^error: .* for an empty (.*)\. Leave the field out/m.exec(shown);
  const names = unwanted?.[1]?.split(/, | and /).map((field) => field.replace('metadata.', '')) ?? [];
  if (names.some((name) => !removed.includes(name))) return { ...attempt, removed: [...removed, ...names] };

  // Without flags, the plugin guesses the tool. An author who will run a plain `kubectl apply` corrects that.
  const flag = /^warning: .* to propose that instead, add (--server-side(?:=false)?)\b/m.exec(shown)?.[1];
  if (command.program === 'kubectl' && flags.length === 0 && flag !== undefined) return { ...attempt, flags: [flag] };
  return undefined;
}
