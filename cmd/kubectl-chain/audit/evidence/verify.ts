import { basename } from 'node:path';
import { amendmentsOf } from '../../../../src/client/amendments.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { withClusterContext, withSession, type Session } from '../../core/chain/session.ts';
import { jsonText } from '../../core/output/json.ts';
import type { KeyOptions, ListOptions } from '../../core/output/options.ts';
import { printOne } from '../../core/output/print.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { exitCodeOf, reportFailure } from '../../core/terminal/failure.ts';
import { digestOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { outcomeCode, verificationView, verifyFile, withAmendment, type Verification } from './verification.ts';
import { isPeriod, verifyBundleIn, type BundleOptions } from './verify-bundle.ts';
import { verifyHeartbeats } from './verify-heartbeats.ts';
import { verifyLive } from './verify-object.ts';
import { verifyRecord } from './verify-record.ts';

export interface VerifyOptions extends ListOptions, KeyOptions, BundleOptions {
  readonly record?: string;
  readonly file?: string;
  /** Directory that `export` wrote. */
  readonly bundle?: string;
  readonly heartbeats?: readonly string[];
}

/** Exit code: 0 valid, 1 tampered with, 2 unknown. */
export async function verify(terminal: Terminal, words: readonly string[], options: VerifyOptions): Promise<number> {
  const subject = subjectOf(words, options);
  let found: Verification;
  try {
    found = await verificationOf(terminal, words, subject, options);
  } catch (error) {
    if (!isChainError(error)) throw error;
    const isTooNew = error.code === 'CLIENT_BUNDLE_TOO_NEW';
    if (!isTooNew && exitCodeOf(error) !== exitCode.noVerifiedAnswer) {
      reportFailure(terminal, error, []);
      return isChainError(error, 'CLI_NOT_FOUND') ? exitCode.refused : exitCode.couldNot;
    }
    found = { subject, outcome: isTooNew ? 'TOO_NEW' : 'TAMPERED', record: null, reason: error.message };
  }
  if (options.lines === true || options.rows === true) terminal.stdout(`${jsonText(found)}\n`);
  else await printOne(terminal, options, verificationView, found);
  return outcomeCode[found.outcome];
}

function subjectOf(words: readonly string[], { bundle, record, file, heartbeats }: VerifyOptions): string {
  if (heartbeats !== undefined) return 'heartbeats';
  if (bundle !== undefined) return bundle;
  if (file !== undefined) return `file/${basename(file)}`;
  return record === undefined ? words.join('/') : `record/${record}`;
}

async function verificationOf(
  terminal: Terminal,
  words: readonly string[],
  subject: string,
  options: VerifyOptions,
): Promise<Verification> {
  const { record, file, bundle, heartbeats } = options;
  // With a bundle, --file is the file to compare.
  const given = [words.length > 0, record !== undefined, bundle !== undefined || file !== undefined];
  if ([...given, heartbeats].filter(Boolean).length !== 1)
    throw usageError('specify one of TYPE/NAME, --record INDEX, --file FILE, --bundle DIR and --heartbeats FILE');
  if (
    (options.since ?? options.until ?? options.lines ?? options.rows) !== undefined &&
    (bundle === undefined || !isPeriod(bundle))
  )
    throw usageError(
      '--rows, --since, --until and --lines can only be used with --bundle DIR, and only for the export of a period',
    );
  if (bundle !== undefined) return verifyBundleIn(terminal, bundle, options);
  if (options.offline === true || options.genesis !== undefined)
    throw usageError('--offline and --genesis can only be used with --bundle DIR');
  if (heartbeats !== undefined) return verifyHeartbeats(terminal, heartbeats, options);
  if (record !== undefined && !/^\d{1,15}$/.test(record))
    throw usageError(`--record ${record}: must be the number of a record`);
  const content = file === undefined ? undefined : await digestOf(file);
  const check = (session: Session): Promise<Verification> => {
    if (content !== undefined) return verifyFile(session, content);
    return record === undefined
      ? verifyLive(withClusterContext(session), words, subject, options)
      : verifyRecord(session, Number(record), subject);
  };
  return withSession(terminal, options, async (session) => {
    const found = await check(session);
    if (found.record === null) return found;
    return withAmendment(found, (await amendmentsOf(session.reader, [found.record])).get(found.record));
  });
}
