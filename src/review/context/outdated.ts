import type { ChainReader } from '../../client/reader.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { isSuperseded, objectStateOf } from '../../modules/admission/results/reviewed-base.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import { digestKey } from '../../modules/proposals/state-keys.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import type { LoadedProposal } from '../proposal/proposal.ts';
import type { CheckedBase } from '../bases/checked-base.ts';
import { printable } from '../../text/printable.ts';

const { sha256 } = nativeBackend;

interface Outdated {
  readonly titles: readonly string[];
  /** Nothing else is in the proposal. */
  readonly isAll: boolean;
}

/** The changes of an open proposal whose object has changed since: an approval does not count for them. */
export async function outdatedChanges(
  reader: Pick<ChainReader, 'state'>,
  { proposal, details }: Pick<LoadedProposal, 'proposal' | 'details'>,
  bases: readonly CheckedBase[] = [],
): Promise<Outdated> {
  const all = details === undefined || proposal.state !== 'OPEN' ? [] : changesOf(details, sha256);
  if (all.length === 0) return { titles: [], isAll: false };
  const outdated = await evaluateOnState(reader, (docs) =>
    all.filter(({ attributes, commitment, digest, binding }, index) => {
      if (binding !== 'result' || digest.result === undefined) return false;
      const latest = docs.get(digestKey(attributes.cluster, digest.result));
      const held = { proposal, index, leaf: latest?.leaf ?? proposal.openedLeaf };
      // A release gets the approvals of others for the same changes when it is approved.
      const isTaken = latest !== undefined && latest.proposal !== proposal.id && proposal.release === undefined;
      return (
        isSuperseded(objectStateOf(docs, sha256, attributes), held, false, commitment.replicas) ||
        isTaken ||
        bases[index]?.isReplaced === true
      );
    }),
  );
  return {
    titles: outdated.map(({ attributes }) => changeTitle(attributes)),
    isAll: outdated.length === all.length,
  };
}

/** A warning for voters; empty if there is none. */
export const outdatedNote = ({ titles }: Outdated): string =>
  titles.length === 0
    ? ''
    : printable(
        `warning: an approval does not count for ${titles.join(', ')}: the object has changed since it was proposed`,
      ) + '\npropose the change again, or rerun the original command, whose refusal opens a new proposal\n';
