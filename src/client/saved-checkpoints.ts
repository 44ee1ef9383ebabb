/** Finds the checkpoints of heartbeats in whatever their receiver has made of them: JSON, JSON inside JSON, CSV, HTML, a web server's log, or bare notes. */

/** A line break after any number of escapings, or as it is. */
const BREAK = String.raw`(?:\\+r|\r)?(?:\\+n|\n)[ \t]*`;
const ORIGIN = String.raw`kubectl-chain\.dev/[\w.-]+/[0-9a-f]{16}`;
const BASE64 = String.raw`[A-Za-z0-9+/]+=*`;
/** The dash of a signature line is not ASCII, and comes back in many forms. */
const SIGNATURE = String.raw`\S{1,40} (${ORIGIN}/[\w.-]+) (${BASE64})`;
const NOTE = new RegExp(
  String.raw`(${ORIGIN})(?![/\w])(?:${BREAK}(\d+)${BREAK}(${BASE64})${BREAK}((?:${BREAK}${SIGNATURE})+))?`,
  'g',
);
/** ASCII characters as JSON (`\/`, `\u002B`), nginx (`\x5C`) and HTML (`&#43;`, `&#x2F;`) escape them. */
const ESCAPE = /\\+\/|\\+(?:u00|x)([0-7][0-9a-f])|&#x([0-7]?[0-9a-f]);|&#(\d\d);/gi;

export interface SavedCheckpoint {
  readonly origin: string;
  /** As the validators signed it; undefined if it is cut off or garbled. */
  readonly note: string | undefined;
}

export function* savedCheckpoints(text: string): Generator<SavedCheckpoint> {
  // Twice, because the backslash of an escape may be escaped itself.
  for (const [, origin = '', size, root, signatures] of unescaped(unescaped(text)).matchAll(NOTE)) {
    const lines = [...(signatures ?? '').matchAll(new RegExp(SIGNATURE, 'g'))].map(
      ([, name, signature]) => `— ${name} ${signature}\n`,
    );
    yield { origin, note: lines.length === 0 ? undefined : `${origin}\n${size}\n${root}\n\n${lines.join('')}` };
  }
}

function unescaped(text: string): string {
  return text.replaceAll(ESCAPE, (_, hex?: string, entity?: string, decimal?: string) => {
    const code = hex ?? entity;
    if (code !== undefined) return String.fromCodePoint(Number.parseInt(code, 16));
    return decimal === undefined ? '/' : String.fromCodePoint(Number(decimal));
  });
}
