import { apiVersion, formatOf, hasRows, printDocument } from './print.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { plainly, answer } from '../terminal/tell.ts';

/**
 * Prints the result of a command that changed something: `proposal/7 voted`, `proposal/7` with -o name, or an Outcome with -o json. For several
 * objects, it prints one line each; an Outcome has the name of the first.
 */
export async function printOutcome(
  terminal: Terminal,
  options: { readonly output?: string },
  named: string | readonly string[],
  outcome: string,
  fields: object = {},
): Promise<void> {
  const format = formatOf(options.output);
  const names = [named].flat();
  const [name] = names;
  if (!hasRows(format))
    return printDocument(terminal, format, { apiVersion, kind: 'Outcome', name, outcome, ...fields });
  const suffix = format.kind === 'name' ? '' : ` ${plainly(terminal, outcome)}`;
  answer(terminal, ...names.map((one) => one + suffix));
}
