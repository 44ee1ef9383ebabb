/** What `contextOf` is asked about, and the one form in which its parts see a proposal or a draft. */
import { nativeBackend } from '../../crypto/index.ts';
import { isLive } from '../../governance/transitions.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { HelmTerms } from '../../types/grant.ts';
import type { CheckedBase } from '../bases/checked-base.ts';
import type { Content } from '../objects/content-review.ts';
import type { LoadedProposal } from '../proposal/proposal.ts';
import type { Granting } from '../rights/held.ts';

export type ReadChange = Pick<Content, 'change' | 'body'>;

export interface Subject {
  /** Absent for a draft. */
  readonly loaded?: LoadedProposal | undefined;
  /** The changes, and then the follow-ups, each of which has a grant. */
  readonly contents?: readonly Content[] | undefined;
  readonly bases?: readonly CheckedBase[] | undefined;
  /** The changes that `outdatedChanges` finds, if the review has asked it already. */
  readonly outdated?: readonly ChangeAttributes[] | undefined;
  /** The terms of a draft. An author without a key has none. */
  readonly draft?: Granting | undefined;
  /** The proposals that a draft would end. */
  readonly replaces?: readonly number[] | undefined;
  /** The changes of a draft for the configuration. */
  readonly config?: readonly ConfigChange[] | undefined;
}

export interface Focus {
  /** Undefined for a draft. */
  readonly proposal: Proposal | undefined;
  readonly isLive: boolean;
  /** Empty for the configuration. */
  readonly cluster: string;
  /** Of a live proposal, only those that have not been applied yet. */
  readonly changes: readonly ReadChange[];
  readonly config: readonly ConfigChange[];
  readonly helm: HelmTerms | undefined;
  /** The proposal and the other parts of its release. */
  readonly own: readonly number[];
  readonly replaces: readonly number[];
}

export function focusOf({ loaded, contents = [], draft, replaces = [], config = [] }: Subject): Focus {
  const proposal = loaded?.proposal;
  const isWaiting = proposal === undefined || isLive(proposal);
  const proposed = loaded?.details && changesOf(loaded.details, nativeBackend.sha256);
  const all =
    proposed?.map((change, i) => ({ change, body: contents[i]?.body })) ??
    contents.filter(({ grant }) => grant === undefined);
  return {
    proposal,
    isLive: isWaiting,
    cluster: proposal?.cluster ?? all[0]?.change.attributes.cluster ?? '',
    changes: all.filter((_, i) => !isWaiting || loaded?.uses[i] === undefined),
    config: proposal?.config ?? config,
    helm: (proposal ?? draft)?.grants?.helm,
    own: proposal === undefined ? [] : (proposal.release?.proposals ?? [proposal.id]),
    replaces: proposal?.release?.replaces ?? replaces,
  };
}
