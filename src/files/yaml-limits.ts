import { Composer, CST, isAlias, isMap, isScalar, isSeq, Lexer, Parser, type Document, type Node } from 'yaml';
import {
  DEPTH_MAX,
  DOCUMENT_CHARS_MAX,
  DOCUMENTS_MAX,
  OBJECT_BYTES_MAX,
  sizeText,
  TOKENS_MAX,
  TOO_DEEP,
} from './limits.ts';

/** Creates the error for an offset in the text. */
export type RefusalAt = (offset: number, problem: string) => Error;

const TOO_LONG = `it is larger than the limit of ${sizeText(DOCUMENT_CHARS_MAX)}`;
const LONG_STRING = `a quoted string is longer than the limit of ${sizeText(OBJECT_BYTES_MAX)}: no object of that size can be stored`;
const TOO_MANY_TOKENS = `it has more than the limit of ${TOKENS_MAX} YAML tokens: split it`;
const TOO_MANY_ALIASES = `YAML aliases expand to more than the limit of ${TOKENS_MAX} values or ${sizeText(DOCUMENT_CHARS_MAX)}, which all documents of a command share`;

/** The documents of a text, with their syntax errors. Repeated keys are not among these: the library needs quadratic time to find them. */
export function parseLimited(yaml: string, onLine: (offset: number) => void, refusal: RefusalAt): readonly Document[] {
  // A file that is no YAML has an error at each token, and their stacks would take a gigabyte.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return [...new Composer({ uniqueKeys: false, merge: true }).compose(syntaxOf(yaml, onLine, refusal))];
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Limits are checked while the syntax tree grows, because all later steps are recursive. */
function* syntaxOf(yaml: string, onLine: (offset: number) => void, refusal: RefusalAt): Generator<CST.Token> {
  if (yaml.length > DOCUMENT_CHARS_MAX) throw refusal(0, TOO_LONG);
  const parser = new Parser(onLine);
  let [tokens, documents] = [0, 0];
  let previous = '';
  onLine(0);
  for (const token of new Lexer().lex(yaml)) {
    // The lexer announces plain and block scalars, which may begin with any character.
    const isDoubleQuoted = token.startsWith('"') && previous !== CST.SCALAR;
    previous = token;
    if (isDoubleQuoted && isLongString(token)) throw refusal(parser.offset, LONG_STRING);
    for (const found of parser.next(isDoubleQuoted ? cheaplyQuoted(token) : token)) {
      yield found;
      // Only the first error is shown.
      if (found.type === 'error') return yield* parser.end();
    }
    // The stack also has the document and the current scalar.
    if (parser.stack.length > DEPTH_MAX + 2) throw refusal(parser.offset, TOO_DEEP);
    // A collection needs more memory than a scalar.
    tokens += token === '[' || token === '{' ? 2 : 1;
    if (tokens > TOKENS_MAX) throw refusal(parser.offset, TOO_MANY_TOKENS);
    if (token === '---') documents += 1;
    if (documents > DOCUMENTS_MAX)
      throw refusal(parser.offset, `it has more than the limit of ${DOCUMENTS_MAX} documents`);
  }
  yield* parser.end();
}

/** By the length of its value: an escape is one character, and the white space at a line break is left out. */
function isLongString(quoted: string): boolean {
  let length = quoted.length - 2;
  if (length <= OBJECT_BYTES_MAX) return false;
  for (const [part, escape] of quoted.matchAll(/\\?\r?\n\s*|(\\(?:x..|u.{4}|U.{8}|.))/g))
    length -= escape === undefined ? part.length : part.length - 1;
  return length > OBJECT_BYTES_MAX;
}

/** The library needs about 50 bytes of memory for each character between double quotes. Without escapes, single quotes mean the same. */
function cheaplyQuoted(quoted: string): string {
  return /^"[^"'\\\r\n]*"$/.test(quoted) ? `'${quoted.slice(1, -1)}'` : quoted;
}

/** Counts what aliases add to the documents of one command. A limit for each document would let many small ones exhaust the memory together. */
export class AliasBudget {
  #values = TOKENS_MAX;
  #chars = DOCUMENT_CHARS_MAX;

  /** False if this exceeds the budget. */
  spend(values: number, chars: number): boolean {
    this.#values -= values;
    this.#chars -= chars;
    return this.#values >= 0 && this.#chars >= 0;
  }
}

/** Checks nesting and aliases of a document that kubectl will parse. Most are cleared without the slow parser. */
export function checkExpansion(text: string, budget: AliasBudget, refusal: RefusalAt): void {
  // For kubectl, these characters also end a line, and so a comment.
  const yaml = text.replaceAll(/\r(?!\n)|[\x85\u2028\u2029]/g, '\n');
  const bound = expansionBound(yaml);
  if (bound === 0 && !mayBeTooDeep(yaml)) return;
  // kubectl reads some documents that this parser does not. They may pass only if even the worst case fits the budget.
  const passOrRefuse = (offset: number, problem: string): void => {
    if (!budget.spend(bound / 2, bound)) throw refusal(offset, `its YAML aliases cannot be checked: ${problem}`);
  };
  const tooLarge = new Error();
  const refuse: RefusalAt = (offset, problem) =>
    [TOO_LONG, TOO_MANY_TOKENS].includes(problem)
      ? Object.assign(tooLarge, { message: problem })
      : refusal(offset, problem);
  try {
    const documents = parseLimited(yaml, () => undefined, refuse);
    const [error] = documents.flatMap(({ errors }) => errors);
    if (error !== undefined) passOrRefuse(error.pos[0], error.message);
    else for (const document of documents) resolveAliases(document, budget, refusal);
  } catch (error) {
    if (error !== tooLarge) throw error;
    passOrRefuse(0, tooLarge.message);
  }
}

/** How many characters aliases can add at most, whatever the syntax means: an alias repeats no more than everything since its anchor. */
function expansionBound(yaml: string): number {
  const anchors = new Map<string, number>();
  let added = 0;
  for (const { 1: sign, 2: name = '', index } of yaml.matchAll(/(?<![\w&*])([&*])([\w-]+)/g)) {
    if (sign === '&' && !anchors.has(name)) anchors.set(name, index + added);
    if (sign === '*') added += index + added - (anchors.get(name) ?? index + added);
    if (added > DOCUMENT_CHARS_MAX) break;
  }
  return added;
}

/** Each level needs a bracket or a column. */
function mayBeTooDeep(yaml: string): boolean {
  let open = 0;
  for (const [bracket] of yaml.matchAll(/[[\]{}]/g)) {
    open = '[{'.includes(bracket) ? open + 1 : Math.max(0, open - 1);
    if (open > DEPTH_MAX) return true;
  }
  return new RegExp(`^[ ?-]{${DEPTH_MAX}}`, 'm').test(yaml);
}

/** A node with its size when all aliases are written out. */
interface Measured {
  readonly node: unknown;
  readonly values: number;
  readonly chars: number;
  readonly depth: number;
}

/** Replaces each alias by its node. The library needs quadratic time for this, and limits the number of aliases instead of their size. */
export function resolveAliases(document: Document, budget: AliasBudget, refusal: RefusalAt): void {
  /** Null while the node is being read. */
  const anchors = new Map<string, Measured | null>();
  const refuse = (node: unknown, problem: string): Error => refusal((node as Node | null)?.range?.[0] ?? 0, problem);

  const resolve = (node: unknown): Measured => {
    if (isAlias(node)) {
      const found = anchors.get(node.source);
      if (found === null) throw refuse(node, `the alias *${node.source} is inside its own anchor`);
      if (found === undefined)
        throw refuse(
          node,
          `*${node.source} is a YAML alias without an anchor: if you mean a string, write "*${node.source}"`,
        );
      if (!budget.spend(found.values, found.chars)) throw refuse(node, TOO_MANY_ALIASES);
      return found;
    }
    const anchor = (node as { readonly anchor?: string } | null)?.anchor;
    if (anchor !== undefined) anchors.set(anchor, null);
    const measured = measure(node);
    if (measured.depth > DEPTH_MAX) throw refuse(node, TOO_DEEP);
    // A child may have taken the name since.
    if (anchor !== undefined && anchors.get(anchor) === null) anchors.set(anchor, measured);
    return measured;
  };

  const measure = (node: unknown): Measured => {
    const sum = { node, values: 1, chars: 0, depth: 0 };
    const add = (child: unknown): unknown => {
      const found = resolve(child);
      sum.values += found.values;
      sum.chars += found.chars;
      sum.depth = Math.max(sum.depth, found.depth + 1);
      return found.node;
    };
    if (isScalar(node)) sum.chars = node.source?.length ?? 0;
    if (isSeq(node)) node.items = node.items.map(add);
    if (isMap(node)) for (const pair of node.items) [pair.key, pair.value] = [add(pair.key), add(pair.value)];
    return sum;
  };

  resolve(document.contents);
}
