import type { ChainReader } from '../../client/reader.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { someOf } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { isSuperseded, objectStateOf } from '../../modules/admission/results/reviewed-base.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import { digestKey } from '../../modules/proposals/state-keys.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import type { LoadedProposal } from '../proposal/proposal.ts';
import type { CheckedBase } from '../bases/checked-base.ts';
import { named, say } from '../../text/sentence.ts';
import type { Remark } from '../remark.ts';
import { whoCameFirst } from './race.ts';
import type { Subject } from './subject.ts';

const { sha256 } = nativeBackend;

interface Outdated {
  readonly changes: readonly ChangeAttributes[];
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
  if (all.length === 0) return { changes: [], isAll: false };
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
    changes: outdated.map(({ attributes }) => attributes),
    isAll: outdated.length === all.length,
  };
}

export async function outdatedRemarks(reader: ChainReader, { loaded, bases, outdated }: Subject): Promise<Remark[]> {
  if (loaded === undefined) return [];
  const changes = outdated ?? (await outdatedChanges(reader, loaded, bases)).changes;
  if (changes.length === 0) return [];
  const { text: why = say`the object has changed since it was proposed`, ...winner } =
    (await whoCameFirst(reader, [loaded.proposal], changes)) ?? {};
  const text = say`an approval does not count for ${named(someOf(changes.map(changeTitle)))}: ${why}. Its author must propose it again`;
  return [{ kind: 'outdated-change', level: 'warning', text, ...winner }];
}
