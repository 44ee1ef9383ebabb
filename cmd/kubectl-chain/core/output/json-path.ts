import { ChainError } from '../../../../src/errors/chain-error.ts';
import { jsonText } from './json.ts';

type Step =
  | { readonly kind: 'field' | 'quoted'; readonly name: string }
  | { readonly kind: 'all' | 'descend' }
  | {
      readonly kind: 'slice';
      readonly from: number | undefined;
      readonly to: number | undefined;
      readonly every: number;
    }
  | { readonly kind: 'union'; readonly members: readonly Step[] }
  | { readonly kind: 'filter'; readonly path: readonly Step[]; readonly operator: string; readonly value: unknown };

type Part =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'path'; readonly steps: readonly Step[] }
  | { readonly kind: 'range'; readonly steps: readonly Step[]; readonly body: readonly Part[] };

/** kubectl's JSONPath (kubernetes.io/docs/reference/kubectl/jsonpath): text, {.path}, {range}...{end}, ["quoted"], unions, filters. `shown` is applied to each value. */
export function jsonPath(template: string, shown = (text: string): string => text): (data: unknown) => string {
  const parts = new Parser(template).template(false);
  return (data) => render(parts, data, shown);
}

/** Values at a path such as `.metadata.name` or `{.id}`. */
export function valuesAt(path: string): (data: unknown) => readonly unknown[] {
  const inner = /^\{(.*)\}$/s.exec(path)?.[1] ?? path;
  const steps = new Parser(inner).path(inner.startsWith('.') || inner.startsWith('[') ? inner : `.${inner}`);
  return (data) => select(steps, [data]);
}

export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : jsonText(value);
}

function render(parts: readonly Part[], data: unknown, shown: (text: string) => string): string {
  return parts
    .map((part) => {
      if (part.kind === 'text') return part.text;
      const values = select(part.steps, [data]);
      if (part.kind === 'path') return values.map(textOf).map(shown).join(' ');
      return values.map((value) => render(part.body, value, shown)).join('');
    })
    .join('');
}

function select(steps: readonly Step[], values: readonly unknown[]): readonly unknown[] {
  return steps.reduce<readonly unknown[]>(
    // As in kubectl: all values of the first member of a union come before those of the second.
    (found, step) =>
      step.kind === 'union'
        ? step.members.flatMap((member) => select([member], found))
        : found.flatMap((value) => follow(step, value)),
    values,
  );
}

function follow(step: Exclude<Step, { kind: 'union' }>, value: unknown): readonly unknown[] {
  switch (step.kind) {
    case 'field':
      return isRecord(value) && Object.hasOwn(value, step.name) ? [value[step.name]] : [];
    case 'quoted': {
      // For kubectl, ['metadata.name'] is a path.
      const names = isRecord(value) && Object.hasOwn(value, step.name) ? [step.name] : step.name.split('.');
      return select(
        names.map((name) => ({ kind: 'field', name })),
        [value],
      );
    }
    case 'descend':
      return [value, ...children(value).flatMap((child) => follow(step, child))];
    case 'all':
      return children(value);
    case 'slice':
      return Array.isArray(value) ? value.slice(step.from, step.to).filter((_, i) => i % step.every === 0) : [];
    case 'filter':
      return children(value).filter((child) => passes(step, child));
  }
}

function passes({ path, operator, value }: Extract<Step, { kind: 'filter' }>, child: unknown): boolean {
  const found = select(path, [child]);
  if (operator === '') return found.length > 0;
  return found.some((candidate) => {
    const [a, b] = [candidate as number, value as number];
    switch (operator) {
      case '==':
        return a === b;
      case '!=':
        return a !== b;
      case '<':
        return a < b;
      case '<=':
        return a <= b;
      case '>':
        return a > b;
      default:
        return a >= b;
    }
  });
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return value !== null && typeof value === 'object' && !Array.isArray(value);
}

function children(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  return isRecord(value) ? Object.values(value) : [];
}

class Parser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  template(isInRange: boolean): readonly Part[] {
    const parts: Part[] = [];
    while (this.#at < this.#text.length) {
      const open = this.#text.indexOf('{', this.#at);
      if (open < 0) {
        parts.push({ kind: 'text', text: this.#text.slice(this.#at) });
        this.#at = this.#text.length;
        break;
      }
      if (open > this.#at) parts.push({ kind: 'text', text: this.#text.slice(this.#at, open) });
      const close = this.#closing(open);
      const inner = this.#text.slice(open + 1, close).trim();
      this.#at = close + 1;
      if (inner === 'end') {
        if (!isInRange) throw this.#fail('{end} without {range}');
        return parts;
      }
      const range = /^range\s+(.*)$/s.exec(inner)?.[1];
      if (range !== undefined) parts.push({ kind: 'range', steps: this.path(range), body: this.template(true) });
      else if (/^(["']).*\1$/s.test(inner)) parts.push({ kind: 'text', text: this.#unquote(inner) });
      else parts.push({ kind: 'path', steps: this.path(inner) });
    }
    if (isInRange) throw this.#fail('{range} without {end}');
    return parts;
  }

  path(text: string): readonly Step[] {
    const steps: Step[] = [];
    let rest = text.trim().replace(/^[$@]/, '');
    while (rest !== '') {
      const step = /^(\.\.?)(\*|(?:[^.[\]\\*]|\\.)+)/.exec(rest);
      if (step !== null) {
        const name = (step[2] ?? '').replaceAll(/\\(.)/g, '$1');
        if (step[1] === '..') steps.push({ kind: 'descend' });
        steps.push(name === '*' ? { kind: 'all' } : { kind: 'field', name });
        rest = rest.slice(step[0].length);
        continue;
      }
      const bracket = /^\.?\[((?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\]"'])*)\]/.exec(rest);
      if (bracket !== null) {
        steps.push(this.#bracket((bracket[1] ?? '').trim()));
        rest = rest.slice(bracket[0].length);
        continue;
      }
      if (rest === '.') break;
      throw this.#fail(`"${rest}" is not understood`);
    }
    return steps;
  }

  #bracket(inner: string): Step {
    if (inner === '*') return { kind: 'all' };
    const members = inner.startsWith('?') ? [] : this.#members(inner);
    if (members.length > 1) return { kind: 'union', members: members.map((member) => this.#bracket(member.trim())) };
    if (/^(?:"(?:[^"\\]|\\.)*"|'[^']*')$/s.test(inner)) return { kind: 'quoted', name: this.#unquote(inner) };
    if (/^-?\d+$/.test(inner)) {
      const index = Number(inner);
      return { kind: 'slice', from: index, to: index === -1 ? undefined : index + 1, every: 1 };
    }
    const slice = /^(-?\d*):(-?\d*)(?::([1-9]\d*)?)?$/.exec(inner);
    const bound = (text: string | undefined): number | undefined =>
      text === undefined || text === '' ? undefined : Number(text);
    if (slice !== null)
      return { kind: 'slice', from: bound(slice[1]), to: bound(slice[2]), every: bound(slice[3]) ?? 1 };
    const filter = /^\?\(\s*@(.*?)\s*(?:(==|!=|<=|>=|<|>)\s*(.+?)\s*)?\)$/s.exec(inner);
    if (filter === null) throw this.#fail(`[${inner}] is not understood`);
    const [, path = '', operator = '', literal = ''] = filter;
    return {
      kind: 'filter',
      path: this.path(path),
      operator,
      value: operator === '' ? undefined : this.#literal(literal),
    };
  }

  /** Splits at the commas outside of quotes. */
  #members(inner: string): readonly string[] {
    const members = [''];
    for (const [token] of inner.matchAll(/"(?:[^"\\]|\\.)*"|'[^']*'|./gs)) {
      if (token === ',') members.push('');
      else members[members.length - 1] += token;
    }
    return members;
  }

  #literal(text: string): unknown {
    if (/^(["']).*\1$/s.test(text)) return this.#unquote(text);
    try {
      return JSON.parse(text) as unknown;
    } catch {
      throw this.#fail(`${text} is not a value`);
    }
  }

  /** Position of the brace that closes the one at `open`; ignores braces in quotes. */
  #closing(open: number): number {
    let quote = '';
    for (let i = open + 1; i < this.#text.length; i += 1) {
      const character = this.#text.charAt(i);
      if (quote !== '') {
        if (character === '\\') i += 1;
        else if (character === quote) quote = '';
      } else if (character === '"' || character === "'") quote = character;
      else if (character === '}') return i;
    }
    throw this.#fail('a { is not closed');
  }

  #unquote(text: string): string {
    const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r' };
    return text.slice(1, -1).replaceAll(/\\(.)/g, (_, character: string) => escapes[character] ?? character);
  }

  #fail(problem: string): ChainError {
    return new ChainError('CLI_TEMPLATE', { template: this.#text.slice(0, 200), problem });
  }
}
