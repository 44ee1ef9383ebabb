import { STOP_ENDS, STOP_LEAVES } from '../../../../src/governance/progress/stop.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { executionOf } from '../../../../src/review/proposal/proposal-json.ts';

/** Shown before a member signs a ballot or a withdrawal that may stop an approval. */
export function stopNote(proposal: Proposal, command: 'reject' | 'withdraw'): readonly string[] {
  const { id, release } = proposal;
  const others = release?.proposals.filter((other) => other !== id) ?? [];
  const when = command === 'reject' ? 'If it loses its approval, it stops' : 'This stops it';
  return [
    `note: proposal/${id} is in use (${executionOf(proposal)}). ${when} for good.`,
    `  Ends:    ${STOP_ENDS}`,
    `  Remains: ${STOP_LEAVES}`,
    ...others.map(
      (other) => `  Its release continues in another cluster. To stop that too: kubectl chain ${command} ${other}`,
    ),
  ];
}
