import { recordOf, type VerifiedLeaf, type VerifiedRecord } from '../../client/answer.ts';
import { proposalsOf } from '../../client/approvals/ratification.ts';
import type { ChainReader } from '../../client/reader.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { recordAt } from '../configuration/record-review.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { isOpposed, OBJECTION_MS, objectionsTo } from '../context/objections.ts';
import { proposalIds } from '../proposal/proposal.ts';
import { uncheckedIf, type PartialReview } from '../configuration/change-review.ts';

const PROPOSALS_PER_REQUEST = 100;
const PROPOSALS_MAX = 1_000;

/** Warnings for those who ratify these records: who had voted against their changes. A failed search must not keep anybody from voting. */
export async function overriddenVotes(context: ReviewContext, uses: readonly number[]): Promise<PartialReview> {
  const { reader } = context.sources;
  const record = async (index: number): Promise<VerifiedRecord> =>
    recordOf((await reader.leaves([index]))[0] as VerifiedLeaf);
  const warnings: string[] = [];
  let opposed: Opposed | undefined;
  try {
    for (const index of uses) {
      const use = await recordAt(context.sources, index);
      if (use === undefined) continue;
      const timeMs = (await reader.times([use])).get(use.leaf.height) as number;
      // A proposal may have been open for some days before its rejection.
      opposed ??= await opposedSince(
        reader,
        context.proposal?.id ?? (await proposalIds(reader)).last,
        timeMs - 2 * OBJECTION_MS,
      );
      warnings.push(
        ...(await objectionsTo({ record }, use, timeMs, opposed.found)).map((line) => `record ${index}: ${line}`),
      );
    }
  } catch (error) {
    if (!isChainError(error)) throw error;
    const text = `cannot tell whether voters had rejected these changes: ${error.message}`;
    return { warnings, unchecked: [{ kind: 'overridden-votes', level: 'unchecked', text }] };
  }
  const limit = `only the last ${PROPOSALS_MAX} proposals were searched for votes against these changes`;
  return { warnings, unchecked: uncheckedIf(opposed?.isCut === true, 'overridden-votes', limit) };
}

interface Opposed {
  readonly found: readonly Proposal[];
  readonly isCut: boolean;
}

async function opposedSince(reader: ChainReader, lastId: number, sinceMs: number): Promise<Opposed> {
  const found: Proposal[] = [];
  for (let last = lastId; last > Math.max(0, lastId - PROPOSALS_MAX); last -= PROPOSALS_PER_REQUEST) {
    const page = await proposalsOf(
      reader,
      Array.from({ length: Math.min(last, PROPOSALS_PER_REQUEST) }, (_, i) => last - i),
    );
    found.push(...page.filter(isOpposed));
    if (page.some(({ openedMs }) => openedMs < sinceMs)) return { found, isCut: false };
  }
  return { found, isCut: lastId > PROPOSALS_MAX };
}
