import { apiVersion, formatOf, printDocument } from './print.ts';
import { printable } from '../terminal/printable.ts';
import type { Terminal } from '../terminal/terminal.ts';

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
  const document = { apiVersion, kind: 'Outcome', name, outcome, ...fields };
  switch (format.kind) {
    case 'name':
      return terminal.stdout(names.map((one) => `${printable(one)}\n`).join(''));
    case 'json':
    case 'yaml':
    case 'jsonpath':
      return printDocument(terminal, format, document);
    default:
      return terminal.stdout(names.map((one) => `${printable(one)} ${outcome}\n`).join(''));
  }
}
