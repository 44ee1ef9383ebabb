import { amendmentKey } from '../../../../src/modules/amendments/state-keys.ts';
import type { Amendment } from '../../../../src/modules/amendments/types.ts';
import { REASON_MAX } from '../../../../src/schema/limits.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { recordByIndex, recordIndex } from '../../core/records/record-reference.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

type AmendmentOptions = SigningOptions & { readonly [A in Amendment['action']]?: string };

/** Proposes what `audit` and `show` say beside a record. The record itself stays as it is. */
export function proposeAmendment(terminal: Terminal, word: string, options: AmendmentOptions): Promise<void> {
  const given = (['annotate', 'correct', 'retract'] as const).flatMap((action) => {
    const text = options[action];
    return text === undefined ? [] : [{ action, text: text.trim() }];
  });
  const [amendment, ...others] = given;
  if (amendment === undefined || others.length > 0)
    throw usageError('use exactly one of --annotate, --correct and --retract');
  const { action, text } = amendment;
  if (text === '' || text.length > REASON_MAX)
    throw usageError(`--${action}: give a text of at most ${REASON_MAX} characters`);
  const record = recordIndex(word);
  return proposeConfig(terminal, options, async (session) => {
    await recordByIndex(session, record);
    const before = await readDocument(session.reader, amendmentKey(record));
    if (before?.action === action && before.text === text) return [];
    const replaces = before === undefined ? null : versionOf(before);
    return [{ type: 'amendment-put', record, action, text, replaces }];
  });
}
