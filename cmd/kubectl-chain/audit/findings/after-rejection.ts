import { findingKey } from '../../../../src/modules/findings/state-keys.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Session } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';

/** The state and the next step of a ratification that voters have rejected; undefined for any other proposal. */
export async function afterRejectedRatification(
  { reader }: Session,
  { state, config }: Proposal,
): Promise<string | undefined> {
  if (state !== 'REJECTED') return undefined;
  const wayBack = (flags: string): string =>
    `is rejected, but its changes are still in the cluster. To undo them: kubectl chain propose change ${flags} --apply`;
  const [first] = config;
  if (first?.type === 'breakglass-ratify') return wayBack(`--undo breakglass/${first.id}`);
  if (first?.type !== 'finding-ratify') return undefined;
  const flags: string[] = [];
  for (const change of config) {
    if (change.type !== first.type || change.cluster !== first.cluster) continue;
    const finding = await readDocument(reader, findingKey(change.cluster, change.finding));
    if (finding?.snapshots !== undefined) flags.push(`--undo finding/${finding.id}`);
  }
  if (flags.length === 0)
    return 'is rejected, so the finding stays open. To see what needs to be fixed: kubectl chain status';
  // Each cluster numbers its own findings.
  return wayBack(`${flags.join(' ')} --cluster-name ${first.cluster}`);
}
