/** What the nodes know about an export that its files cannot show. */
import { amendmentsOf } from '../../../../src/client/amendments.ts';
import type { Period } from '../../../../src/client/approvals/period.ts';
import { BUNDLE, wrong, type Proven, type ProvenRecord } from '../../../../src/client/bundle.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { AMENDED_KEY, amendmentKey } from '../../../../src/modules/amendments/state-keys.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { tell } from '../../core/terminal/tell.ts';

/** An export proves itself, so unreachable nodes cause only a note. */
export function ifReachable<T>(
  terminal: Terminal,
  options: GlobalOptions,
  ask: (session: Session) => Promise<T>,
): Promise<T | undefined> {
  return withSession(terminal, options, ask).catch((error: unknown) => {
    if (!isChainError(error, 'CLIENT_UNREACHABLE')) throw error;
    tell(
      terminal,
      `note: cannot ask the nodes about later amendments: ${error.message}; use --offline to skip this check`,
    );
    return undefined;
  });
}

/**
 * The record's amendment entry; undefined if the state of the nodes is too old to tell, or older than the bundle's (`atMs`). Throws CLIENT_BUNDLE if
 * their log has another record there.
 */
export async function currentAmendment(
  { reader, freshness }: Session,
  { index, transaction }: ProvenRecord,
  atMs: number,
): Promise<Proven['values'] | undefined> {
  const [leaf] = await reader.leaves([index]);
  if (leaf?.decoded.kind !== 'transaction' || Buffer.compare(leaf.decoded.tx, transaction.bytes) !== 0)
    throw wrong(BUNDLE.record, "the nodes' log has a different record at this index");
  const { isFresh } = await freshness();
  const { head, values } = await reader.state([amendmentKey(index)]);
  const isAmended = values.get(amendmentKey(index)) !== undefined;
  return (isFresh || isAmended) && head.header.timeMs >= atMs ? values : undefined;
}

export async function retractedIn({ reader }: Session, { first, last }: Period): Promise<readonly number[]> {
  const amended = (await readDocument(reader, AMENDED_KEY)) ?? [];
  const exported = amended.filter((index) => index >= first.index && index <= last.index);
  return [...(await amendmentsOf(reader, exported))].flatMap(([index, { action }]) =>
    action === 'retract' ? [index] : [],
  );
}
