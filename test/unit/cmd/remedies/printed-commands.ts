/** Finds the commands that messages print, in the string literals of a source file. */
import { stripTypeScriptTypes } from 'node:module';
import { parseAst } from 'vitest/node';

/** Stands for an interpolated expression. */
export const UNKNOWN = '§';

interface SyntaxNode {
  readonly type?: string;
  readonly value?: unknown;
  readonly quasis?: readonly { readonly value: { readonly cooked: string | null } }[];
}

function literalsIn(tree: unknown): readonly string[] {
  if (typeof tree !== 'object' || tree === null) return [];
  const { type, value, quasis } = tree as SyntaxNode;
  if (type === 'Literal') return typeof value === 'string' ? [value] : [];
  const own = quasis === undefined ? [] : [quasis.map((part) => part.value.cooked).join(UNKNOWN)];
  return [...own, ...Object.values(tree).flatMap(literalsIn)];
}

/** A command ends where a reader stops copying: at a backtick, at punctuation, or at a gap before a comment. */
const COMMAND = /kubectl chain ((?:'[^'\n]*'|"[^"\n]*"|(?![,.:](?:\s|$)| [(|>&#]| {2})[^`;)\n"])+)/g;

/** The arguments of each `kubectl chain` command in a text. */
export function commandsIn(text: string): readonly (readonly string[])[] {
  return [...text.matchAll(COMMAND)].map(([, line = '']) =>
    (line.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? []).map((word) => word.replace(/^(['"])(.*)\1$/, '$2')),
  );
}

export const commandsInSource = (source: string): readonly (readonly string[])[] =>
  literalsIn(parseAst(stripTypeScriptTypes(source))).flatMap(commandsIn);
