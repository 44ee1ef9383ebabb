import { lineDiff } from './line-diff.ts';

/** A field, an element of a list or a line of a text, with the lines of the diff that show it. */
export interface DiffNode {
  /** Name of the field; empty for anything else. */
  readonly name: string;
  /** Positions of its own lines in `DiffTree.lines`. */
  readonly own: number[];
  readonly children: DiffNode[];
}

export interface DiffTree {
  readonly lines: readonly string[];
  readonly root: DiffNode;
}

/** Lines of unchanged text around a change inside a multi-line value. */
const CONTEXT_LINES = 2;
/** Structure is looked for only in the beginning of a line. This limits the depth of the tree, whatever a text contains. */
const STRUCTURE_CHARS_MAX = 400;
/** The name of a field in YAML, plain or quoted. */
const FIELD = /^("(?:[^"\\]|\\.)*"|[^\s"][^\s]*):(?: |$)/;

/** The structure of the lines of `renderDiff`: the paths after `@@`, and the YAML below them. */
export function diffTree(diff: readonly string[]): DiffTree {
  const root = nodeOf('');
  const lines: string[] = [];
  const byPath = new Map<string, DiffNode>();
  for (const { header, body } of hunksOf(diff)) {
    let node = root;
    let path = '';
    // A header without a path is the title of a whole object.
    const names = header?.startsWith('@@ /') === true ? header.slice('@@ '.length).split('/') : [];
    for (const name of names) {
      path += `/${name}`;
      const child = name === '' ? node : (byPath.get(path) ?? childOf(node, name));
      byPath.set(path, child);
      node = child;
    }
    if (header !== undefined) node.own.push(lines.push(header) - 1);
    const shown = withoutUnchanged(body);
    // Old and new lines are counted apart, so that a long old value cannot hide the new one.
    const sides = Map.groupBy(
      shown.map((line) => lines.push(line) - 1),
      (at) => lines[at]?.charAt(0),
    );
    for (const side of sides.values()) addYaml(childOf(node, ''), side, lines);
  }
  return { lines, root };
}

const nodeOf = (name: string): DiffNode => ({ name, own: [], children: [] });

function childOf(parent: DiffNode, name: string): DiffNode {
  const child = nodeOf(name);
  parent.children.push(child);
  return child;
}

function hunksOf(diff: readonly string[]): readonly { readonly header?: string; readonly body: string[] }[] {
  const hunks: { readonly header?: string; readonly body: string[] }[] = [{ body: [] }];
  for (const line of diff) {
    if (line.startsWith('@@ ')) hunks.push({ header: line, body: [] });
    else hunks.at(-1)?.body.push(line);
  }
  return hunks;
}

/** `renderDiff` replaces all lines between the first and the last edit of a text. Those that did not change would hide the edits between them. */
function withoutUnchanged(body: readonly string[]): readonly string[] {
  const without = (sign: string): readonly string[] =>
    body.filter((line) => !line.startsWith(sign)).map((line) => line.slice(2));
  if (!['-', '+'].every((sign) => body.some((line) => line.startsWith(sign)))) return body;
  const lines = lineDiff(without('+'), without('-'));
  // In an element of a list, such as a rule of a Role, the unchanged fields say what the changed one means.
  if (body[0]?.startsWith('- - ') === true) return lines;
  const isShown = (at: number): boolean =>
    lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some((line) => !line.startsWith(' '));
  return lines.flatMap((line, at) => (isShown(at) ? [line] : isShown(at - 1) ? ['  ...'] : []));
}

function addYaml(top: DiffNode, positions: readonly number[], lines: readonly string[]): void {
  const open = [{ node: top, depth: -1, isText: false }];
  const parentAt = (depth: number): (typeof open)[number] => {
    while ((open.at(-1)?.depth ?? -1) >= depth) open.pop();
    return open.at(-1) as (typeof open)[number];
  };
  for (const at of positions) {
    const line = (lines[at] ?? '').slice(2, STRUCTURE_CHARS_MAX);
    let depth = /^ */.exec(line)?.[0].length ?? 0;
    const last = open.at(-1);
    if (last?.isText === true && depth > last.depth) {
      childOf(last.node, '').own.push(at);
      continue;
    }
    // The dash of an element is as far left as the name of its list.
    for (; line.startsWith('- ', depth); depth += 2) {
      const element = childOf(parentAt(depth + 1).node, '');
      element.own.push(at);
      open.push({ node: element, depth: depth + 1, isText: false });
    }
    const node = childOf(parentAt(depth).node, FIELD.exec(line.slice(depth))?.[1] ?? '');
    node.own.push(at);
    open.push({ node, depth, isText: line.endsWith(': |') });
  }
}
