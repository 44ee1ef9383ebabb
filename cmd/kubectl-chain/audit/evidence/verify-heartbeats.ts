/** `verify --heartbeats`: whether the log still has everything that its validators once signed. */
import { describeLoss } from '../../../../src/client/data-loss.ts';
import { memoryLastSeen } from '../../../../src/client/last-seen.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { counted } from '../../../../src/codec/english.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { originOf, verifyCheckpoint, type CertifiedHead } from '../../../../src/ledger/index.ts';
import { LOSSES_KEY } from '../../../../src/modules/gaps/state-keys.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import { openSession } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { savedHeartbeats, type SavedHeartbeat } from './saved-heartbeats.ts';
import type { Verdict, Verification } from './verification.ts';

/** Proofs that are requested at once. */
const PROOFS_MAX = 16;

/** A tree that a quorum has signed. */
interface Signed {
  readonly size: number;
  readonly root: Hash;
  readonly timeMs: number;
  readonly file: string;
}

export async function verifyHeartbeats(
  terminal: Terminal,
  paths: readonly string[],
  options: GlobalOptions,
): Promise<Verification> {
  const saved = await savedHeartbeats(terminal, paths);
  // Without what this machine has seen before, which would refuse a shortened log before the heartbeats can say what it lacks.
  const { reader } = await openSession(terminal, options, memoryLastSeen());
  try {
    return { subject: 'heartbeats', record: null, ...(await verdictOn(reader, saved)) };
  } finally {
    reader.close();
  }
}

async function verdictOn(reader: ChainReader, saved: readonly SavedHeartbeat[]): Promise<Verdict> {
  const { genesis, hash } = await reader.genesis();
  const origin = originOf(genesis.chainName, hash);
  const [foreign] = saved.filter((one) => one.origin !== origin);
  if (foreign !== undefined && saved.every((one) => one.origin !== origin))
    return {
      outcome: 'NOT_LOGGED',
      reason: `the heartbeats belong to ${foreign.origin}, not to ${origin}: choose their chain with --chain, unless a new chain has replaced it`,
    };
  const { isFresh, reason: whyOld } = await reader.freshness();
  const head = await reader.head();
  const sets = (await reader.validatorSets()).map(({ validators }) => validators).toReversed();
  const opened = saved.map((one) => (one.origin === origin ? signedIn(one, sets) : undefined));
  const signed = opened.filter((one) => one !== undefined).toSorted((a, b) => a.timeMs - b.timeMs);
  const unusable = saved.filter((_, i) => opened[i] === undefined);

  const missing = await missingFrom(reader, head, signed);
  const size = head?.state.logSize ?? 0;
  const [first] = missing;
  if (first === undefined) return withoutMissing(signed, unusable, size);
  const isCut = missing.every((one) => one.size > size);
  const named = `the heartbeat of ${timeOf(first.timeMs)} in ${first.file}`;
  const shorter = `it has ${size} entries, but ${named} shows ${first.size}`;
  if (isCut && !isFresh)
    return { outcome: 'STALE', reason: `the log was truncated, or this copy is out of date: ${shorter}; ${whyOld}` };
  const what = first.size > size ? shorter : `its first ${first.size} entries do not match ${named}`;
  const kept = signed.findLast(({ timeMs, size: keptSize }) => timeMs <= first.timeMs && keptSize < first.size);
  const parts = [
    `the log was ${isCut ? 'truncated' : 'rewritten'}: ${what}`,
    `it contradicts ${missing.length} of ${counted(signed.length, 'heartbeat')}`,
    ...(kept === undefined ? [] : [`it is intact up to ${timeOf(kept.timeMs)} (${kept.size} entries)`]),
    ...(head === undefined ? [] : await lossesAt(reader, missing)),
  ];
  return { outcome: 'TAMPERED', reason: parts.join('; ') };
}

function withoutMissing(signed: readonly Signed[], unusable: readonly SavedHeartbeat[], size: number): Verdict {
  const [oldest, newest] = [signed[0], signed.at(-1)];
  const proven =
    oldest &&
    newest &&
    `the log is consistent with ${counted(signed.length, 'heartbeat')} from ${timeOf(oldest.timeMs)} to ${timeOf(newest.timeMs)}: ${newest.size} of its ${size} entries are unchanged`;
  if (unusable[0] === undefined) return { outcome: 'VALID', reason: proven ?? '' };
  // Never passed over: a rewritten log may have dropped the keys that signed them.
  const unproven = `${counted(unusable.length, 'heartbeat')} could not be checked, the first in ${unusable[0].file}: such a heartbeat is incomplete, edited, from a different chain, or signed with keys that this log does not have`;
  return { outcome: 'UNPROVEN', reason: [unproven, proven].filter(Boolean).join('; ') };
}

/** Any set counts, because a rewritten log may change its validators at another place. */
function signedIn({ note, origin, file }: SavedHeartbeat, sets: readonly (readonly Validator[])[]): Signed | undefined {
  for (const validators of sets) {
    try {
      const { checkpoint, times } = verifyCheckpoint(note ?? '', origin, validators, nativeBackend);
      return { ...checkpoint, timeMs: Math.min(...times.map(({ timeSeconds }) => timeSeconds)) * 1_000, file };
    } catch (error) {
      if (!isChainError(error)) throw error;
    }
  }
  return undefined;
}

/** Each tree needs its own proof: the newest says nothing about a log that was rewritten before it. */
async function missingFrom(
  reader: ChainReader,
  head: CertifiedHead | undefined,
  signed: readonly Signed[],
): Promise<readonly Signed[]> {
  if (head === undefined) return signed.filter(({ size }) => size > 0);
  const keyOf = ({ size, root }: Signed): string => `${size} ${root}`;
  const trees = [...new Map(signed.map((one) => [keyOf(one), one])).values()];
  const areKept = await mapConcurrently(trees, PROOFS_MAX, (tree) => reader.continues(tree, head));
  const missing = new Set(trees.filter((_, i) => !areKept[i]).map(keyOf));
  return signed.filter((one) => missing.has(keyOf(one)));
}

/** A restore explains a loss, but does not excuse it: whoever runs the node states it. */
async function lossesAt(reader: ChainReader, missing: readonly Signed[]): Promise<readonly string[]> {
  const losses = (await readDocument(reader, LOSSES_KEY)) ?? [];
  return losses
    .filter(({ sinceMs, untilMs }) => missing.some(({ timeMs }) => timeMs + 1_000 > sinceMs && timeMs <= untilMs))
    .map((loss) => `the log says that ${describeLoss(loss)}`);
}
