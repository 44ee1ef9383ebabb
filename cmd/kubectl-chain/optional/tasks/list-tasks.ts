import { toHex, utf8Decode } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { TASKS_MAX } from '../../../../src/schema/limits.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { withReadSession, type Session } from '../../core/chain/session.ts';
import type { KeyOptions, ListOptions } from '../../core/output/options.ts';
import { printList } from '../../core/output/print.ts';
import { requestBody } from '../../../../src/review/records/bodies.ts';
import { newestTasks, NO_RESULT, taskView } from './tasks.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { multiline } from '../../../../src/text/terminal.ts';

interface TasksOptions extends ListOptions, KeyOptions {
  /** Print only the text that the clusters computed. */
  readonly value?: boolean;
}

export async function tasks(terminal: Terminal, word: string | undefined, options: TasksOptions): Promise<void> {
  if (options.value === true && word === undefined) throw usageError('--value needs the number of a task');
  await withReadSession(terminal, options, async (session) => {
    const all = await newestTasks(session.reader);
    if (all.length === TASKS_MAX) terminal.stderr(`note: the chain keeps only the newest ${TASKS_MAX} tasks\n`);
    if (word === undefined) return printList(terminal, options, taskView, all);
    const found = all.find(({ task }) => [String(task), `task/${task}`].includes(word));
    if (found === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `task ${word}` });
    if (options.value !== true) return printList(terminal, options, taskView, [found]);
    if (found.state !== 'counted')
      throw new ChainError('CLI_NO_RESULT', { task: found.task, reason: NO_RESULT[found.state] });
    const text = await valueOf(session, found.result as Hash, options);
    terminal.stdout(terminal.isStdoutTerminal ? `${multiline(text)}\n` : text);
  });
}

/** Asks the nodes for the text, and accepts only the one with this hash. */
async function valueOf(session: Session, hash: Hash, options: KeyOptions): Promise<string> {
  return requestBody(session, await identityOf(session, options), hash, (bytes) => {
    if (toHex(nativeBackend.sha256(bytes)) !== hash) throw new ChainError('CHANGE_BODY_MISMATCH', { part: 'hash' });
    return utf8Decode(bytes);
  });
}
