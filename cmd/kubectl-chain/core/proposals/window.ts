import type { ChainReader } from '../../../../src/client/reader.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { describeRestriction } from '../../../../src/governance/progress/restriction.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import type { Session } from '../chain/session.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { zonedTime } from '../../../../src/text/zoned-time.ts';
import { pollUntil } from '../terminal/poll.ts';
import { inline } from '../../../../src/text/terminal.ts';

/** A job that starts on time by its own clock waits this long for the chain. */
const CLOCK_AHEAD_MAX_MS = 60_000;

/** Whether the terms have a window or an applier. */
export const isRestricted = ({ notBeforeMs, notAfterMs, applier }: Terms = {}): boolean =>
  (notBeforeMs ?? notAfterMs ?? applier) !== undefined;

/** Empty for terms that are not restricted. */
export const restrictionText = (terms: Terms | undefined): string => describeRestriction(terms, zonedTime, inline);

/**
 * When the window of an approval opens; undefined if nothing is left to wait for. The gate goes by the time of blocks, not by this machine's clock,
 * and an idle chain makes a block at that moment.
 */
export async function pendingOpeningMs(reader: ChainReader, { unused, grants }: Proposal): Promise<number | undefined> {
  if (unused !== 'READY' || grants?.notBeforeMs === undefined) return undefined;
  return ((await reader.head())?.header.timeMs ?? 0) < grants.notBeforeMs ? grants.notBeforeMs : undefined;
}

export const openingText = (opensMs: number): string => `its time window opens ${zonedTime(opensMs)}`;

/** Throws GOVERNANCE_WINDOW_NOT_OPEN. */
export async function checkWindowOpen({ terminal, reader }: Session, proposal: Proposal): Promise<void> {
  const opensMs = proposal.grants?.notBeforeMs ?? 0;
  const isOpen = async (): Promise<boolean> => (await pendingOpeningMs(reader, proposal)) === undefined;
  if (await (terminal.nowMs() < opensMs ? isOpen() : pollUntil(terminal, CLOCK_AHEAD_MAX_MS, isOpen))) return;
  throw new ChainError('GOVERNANCE_WINDOW_NOT_OPEN', { proposal: proposal.id, opens: zonedTime(opensMs) });
}

/** Throws CLI_OTHER_APPLIER. */
export async function checkApplier(kube: KubeApi, { applier }: Terms = {}): Promise<void> {
  if (applier === undefined) return;
  const { username } = await kube.whoAmI();
  if (username !== applier)
    throw new ChainError('CLI_OTHER_APPLIER', { applier: inline(applier), user: inline(username) });
}
