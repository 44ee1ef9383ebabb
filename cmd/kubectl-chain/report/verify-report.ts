import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { Identity } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';
import { diffsOf, hasContent } from './diffs.ts';
import { diffIn, type Piece } from './page/page.ts';
import type { Row } from './row.ts';

const DIFFS_AT_ONCE = 50;

export type Comparison =
  | { readonly differsAt: number; readonly expected: string; readonly found: string }
  | { readonly differsAt: null; readonly uncheckedDiffs: number };

/**
 * Compares a file, line by line, with the report as the log gives it. Only the diffs of a page depend on who made it and when: each is compared with
 * its content, if this member may still read that. Throws CLI_FILE.
 */
export async function compareReport(
  session: Session,
  identity: Identity | undefined,
  pieces: Iterable<Piece>,
  file: string,
): Promise<Comparison> {
  const input = createReadStream(file, 'utf8');
  const lines = createInterface({ input, crlfDelay: Infinity })[Symbol.asyncIterator]();
  let number = 0;
  const next = async (): Promise<string | undefined> => {
    number += 1;
    const { value } = (await lines.next().catch((cause: NodeJS.ErrnoException) => {
      const reason = cause.code === 'ENOENT' ? 'it does not exist' : cause.message;
      throw new ChainError('CLI_FILE', { file, reason }, { cause });
    })) as { value: string | undefined };
    return value;
  };
  let uncheckedDiffs = 0;
  const stated: { readonly row: Row; readonly diff: readonly string[]; readonly number: number }[] = [];
  const checkDiffs = async (): Promise<Comparison | undefined> => {
    const batch = stated.splice(0);
    const real =
      identity === undefined
        ? []
        : await diffsOf(
            session,
            identity,
            batch.map(({ row }) => row),
          );
    uncheckedDiffs += batch.length - real.filter((diff) => diff !== null).length;
    const at = batch.findIndex(({ diff }, i) => (real[i] ?? null) !== null && !isDeepStrictEqual(diff, real[i]));
    const wrong = batch[at];
    return wrong && { differsAt: wrong.number, expected: real[at]?.join('\n') ?? '', found: wrong.diff.join('\n') };
  };
  try {
    let line = await next();
    for (const piece of pieces) {
      const { text, row } = typeof piece === 'string' ? { text: piece, row: undefined } : piece;
      for (const expected of text.split(/\r?\n/).slice(0, -1)) {
        if (line !== expected) return { differsAt: number, expected, found: line ?? '(the end of the file)' };
        line = await next();
      }
      const diff = row !== undefined && hasContent(row) ? diffIn(line ?? '') : undefined;
      if (row === undefined || diff === undefined) continue;
      stated.push({ row, diff, number });
      line = await next();
      const wrong = stated.length < DIFFS_AT_ONCE ? undefined : await checkDiffs();
      if (wrong !== undefined) return wrong;
    }
    if (line !== undefined) return { differsAt: number, expected: '(the end of the file)', found: line };
    return (await checkDiffs()) ?? { differsAt: null, uncheckedDiffs };
  } finally {
    input.destroy();
  }
}
