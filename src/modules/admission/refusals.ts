import type { RefusalsPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { hookNode, metaOf } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { refusalsKey } from './state-keys.ts';
import { readProposal } from '../proposals/proposals.ts';
import { SINCE_VERSION } from '../../types/rules.ts';

/** A little less than the hour that a node measures, because its clock and that of the chain differ. */
const BETWEEN_MIN_MS = 3_540_000;

/**
 * How often a node refused repeated changes that have an open or rejected proposal. This has no other effect. Each node may report
 * once an hour, so that it cannot fill the log. Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_A_HOOK, LEDGER_REFUSALS.
 */
export function executeRefusals(x: Execution, payload: RefusalsPayload): Outcome {
  const { node, sinceMs, untilMs, proposals } = payload;
  const { cluster } = hookNode(x.docs, x.validators, payload.cluster, node);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_REFUSALS', { node, reason });
  if (untilMs <= sinceMs) throw refuse('its end is before its start');
  const key = refusalsKey(cluster.name, node);
  const last = x.docs.get(key);
  if (last !== undefined && sinceMs < last.untilMs) throw refuse('this hour is already counted');
  if (last !== undefined && x.timeMs < last.timeMs + BETWEEN_MIN_MS)
    throw refuse('the last summary is less than an hour old');
  // A rejection may stand until its proposal leaves the state, and the summary comes up to an hour later.
  const isRetired = (id: number): boolean =>
    x.appVersion >= SINCE_VERSION.deadProposals &&
    id <= metaOf(x.docs).proposals &&
    readProposal(x.docs, id) === undefined;
  const unknown = proposals.find(
    ({ proposal }) => readProposal(x.docs, proposal)?.cluster !== cluster.name && !isRetired(proposal),
  );
  if (unknown !== undefined) throw refuse(`proposal ${unknown.proposal} does not belong to this cluster`);
  x.docs.put(key, { untilMs, timeMs: x.timeMs });
  return done();
}
