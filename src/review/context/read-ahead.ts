/**
 * A review reads the state in many steps, each of which would wait for the one before. These functions request at once what the steps will need, so
 * that they find it in the reader's cache. They never fail: the step that needs a value says why it is missing.
 */
import type { ChainReader } from '../../client/reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { objectKey } from '../../modules/admission/state-keys.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import { proposalKey, targetsKey } from '../../modules/proposals/state-keys.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { documentsBy } from '../chain/state-documents.ts';
import { proposalIds, type LoadedProposal } from '../proposal/proposal.ts';
import { OtherProposals } from './other-proposals.ts';
import { outdatedChanges } from './outdated.ts';

const { sha256 } = nativeBackend;

async function ahead(reader: ChainReader, reads: () => readonly Promise<unknown>[]): Promise<void> {
  if (reader.readsOnce) await Promise.all(reads().map((read) => read.catch(orUndefined)));
}

/** What the review of this proposal, or of a draft, is compared with. */
export const readContextAhead = (reader: ChainReader, id?: number): Promise<void> =>
  ahead(reader, () => [policiesInForce({ reader }), readRivals(reader, id), new OtherProposals(reader).contestedIds()]);

async function readRivals(reader: ChainReader, id: number | undefined): Promise<void> {
  const { live } = await proposalIds(reader);
  if (id !== undefined && !live.includes(id)) return;
  await Promise.all([documentsBy(reader, live, proposalKey), documentsBy(reader, live, targetsKey)]);
}

/** What the state says about the objects of an open proposal. */
export function readObjectsAhead(reader: ChainReader, loaded: LoadedProposal): Promise<void> {
  const { details, proposal } = loaded;
  return ahead(reader, () => {
    const changes = details === undefined || proposal.state !== 'OPEN' ? [] : changesOf(details, sha256);
    return [
      outdatedChanges(reader, loaded),
      documentsBy(reader, changes, ({ attributes }) => objectKey(sha256, attributes)),
    ];
  });
}
