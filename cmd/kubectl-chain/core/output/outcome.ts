import { apiVersion, formatOf, hasRows, isForPerson, printDocument } from './print.ts';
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
  const shown = isForPerson(terminal, options) ? names.map((one) => withoutOnlyOrg(terminal, one)) : names;
  answer(terminal, ...shown.map((one) => one + suffix));
}

/** In one company, `brake/acme` becomes `brake`, and `key/acme/bob` becomes `key/bob`. */
function withoutOnlyOrg({ known }: Terminal, name: string): string {
  const [org, other] = known?.orgs ?? [];
  const [kind = '', owner, ...rest] = name.split('/');
  const isOwn = other === undefined && owner === org?.name && ['brake', 'breakglass', 'key'].includes(kind);
  return isOwn ? [kind, ...rest].join('/') : name;
}
