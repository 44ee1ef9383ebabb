/** The renderer for HTML. Preact escapes every value. On top of that, hidden characters become visible, and no text can reorder its neighbours. */
import htm from 'htm';
import { Fragment, h, type ComponentChildren, type VNode } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { visibleLines, visibleText } from '../codec/visible-text.ts';
import { linesOf, utcMinute, type Part, type Text } from './sentence.ts';

export type Markup = VNode;
/** `false` and `undefined` leave out a child or an attribute. */
export type Content = Markup | Text | number | boolean | undefined | readonly Content[];

/** These elements cannot contain others. */
const TEXT_ONLY = new Set(['title', 'option', 'text']);
/** A place in the page, a web site, or a path on the same host. */
const HARMLESS_TARGET = /^(?:#|https?:\/\/|\/(?:[a-z]|$))/;

/** Only text beyond ASCII can run from right to left. */
const isolated = (child: ComponentChildren): ComponentChildren =>
  Array.isArray(child)
    ? child.map(isolated)
    : typeof child === 'string' && /\P{ASCII}/u.test(child)
      ? h('bdi', null, child)
      : child;

function element(type: string, attributes: Record<string, unknown> | null, ...children: ComponentChildren[]): VNode {
  const href = attributes?.['href'];
  const isRefused = href !== undefined && !(typeof href === 'string' && HARMLESS_TARGET.test(href));
  const kept = isRefused ? { ...attributes, href: undefined } : attributes;
  return h(type, kept, TEXT_ONLY.has(type) ? children : isolated(children));
}

// The package's types describe its CommonJS build, whose default export is one level deeper.
const parse = (htm as unknown as typeof htm.default).bind(element);

function partNode(part: Part): ComponentChildren {
  const time = utcMinute(part);
  if (time !== undefined) return h('time', { datetime: visibleText(part.value) }, time);
  return part.type === 'command' ? h('code', null, isolated(visibleText(part.value))) : visibleText(part.value);
}

function nodeOf(content: Content): ComponentChildren {
  if (typeof content === 'string') return visibleText(content);
  if (typeof content !== 'object') return content;
  if ('parts' in content) return content.parts.map(partNode);
  return 'type' in content ? content : content.map(nodeOf);
}

/**
 * For example: markup`<p class=${kind}>${text}</p>`. Every element must be closed, and white space that contains a line break is dropped next to a tag
 * or a value. The name is not `html`, because Prettier would then move the line breaks.
 */
export const markup = (literals: TemplateStringsArray, ...values: readonly Content[]): Markup =>
  h(Fragment, null, isolated(parse(literals, ...values.map(nodeOf))));

/** What a person wrote, with its own line breaks. */
export const withBreaks = (prose: string): Content => linesOf(prose).map((line, i) => [i > 0 && markup`<br />`, line]);

/** A style sheet or a script of our own, which is not escaped. */
export const ownCode = (type: 'style' | 'script', code: string): Markup =>
  h(type, { dangerouslySetInnerHTML: { __html: code } });

/** Data for a script. Without `<`, nothing in it can end the element or begin a comment. */
export const jsonElement = (json: string, className?: string): Markup =>
  h('script', {
    type: 'application/json',
    class: className,
    dangerouslySetInnerHTML: { __html: json.replaceAll('<', '\\u003c') },
  });

/** For text that a script will set as the `textContent` of an element. */
export const asTextContent = (text: string): string => visibleLines(text);

export const htmlText = (content: Content): string => renderToString(markup`${content}`);
