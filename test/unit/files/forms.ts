import { parse } from 'yaml';

/** The formats in which people, shells, Windows and other tools save a text. All must be read like the text itself. */
export type Forms = Readonly<Record<string, (text: string) => string | Uint8Array>>;

export const textForms: Forms = {
  'UTF-8 with a mark, CRLF': (text) => `\ufeff${crlf(text)}`,
  "UTF-16 with a mark, CRLF, as PowerShell's > writes it": (text) => Buffer.from(`\ufeff${crlf(text)}`, 'utf16le'),
  'UTF-16, big end first': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
};

/** For YAML or JSON. */
export const documentForms: Forms = {
  ...textForms,
  'comments, tabs and empty documents': (text) => `# x\n---\n# y\n---\n${text.trimEnd()}\t\n\t\n---\n`,
  'a list in JSON, indented with tabs': (text) =>
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [parse(text) as unknown] }, null, '\t'),
};

const crlf = (text: string): string => text.replaceAll('\n', '\r\n');
