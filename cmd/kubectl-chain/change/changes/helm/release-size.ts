/** Helm stores each revision, with all files of its chart, in one Secret. Its dry run does not check whether they fit. */
import { gzipSync } from 'node:zlib';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { sizeText } from '../../../../../src/files/limits.ts';
import { warn } from '../../../core/terminal/tell.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';

const SECRET_BYTES_MAX = 1024 * 1024;
/** Go's gzip does not give quite the same size as ours. */
const TOLERANCE_BYTES = SECRET_BYTES_MAX / 50;
const REMEDY =
  'List the files that the release does not need in .helmignore, install large CRDs separately, or split the chart.';

/** `revision`: the JSON that Helm will store, or a part of it. Throws CLI_HELM_WOULD_FAIL. */
export function checkReleaseSize(terminal: Terminal, revision: string): void {
  if (revision.length < SECRET_BYTES_MAX / 4) return;
  const bytes = gzipSync(revision, { level: 9 }).toString('base64').length;
  const problems = `the release takes about ${sizeText(bytes)} when compressed, and Helm must store it in a Secret of at most 1 MiB`;
  if (bytes > SECRET_BYTES_MAX + TOLERANCE_BYTES)
    throw new ChainError('CLI_HELM_WOULD_FAIL', { problems, remedy: REMEDY });
  if (bytes > SECRET_BYTES_MAX - TOLERANCE_BYTES) warn(terminal, `Helm may fail: ${problems}. ${REMEDY}`);
}
