/** `propose member --apply`: proposes, votes, waits for the others, and then lets the cluster's RBAC follow. Each step is skipped if it is done. */
import type { Person } from '../../../../src/governance/author.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { ReviewContext } from '../../../../src/review/configuration/review-context.ts';
import { followVotes } from '../../core/installed-gate/follow-votes.ts';
import { loadProposal } from '../../../../src/review/proposal/proposal.ts';
import { applyConfig, type ApplyOptions } from './apply-config.ts';
import type { MemberRequest } from './member-changes.ts';
import { updateNodeAccess } from './node-access.ts';
import { userMappings } from './user-mappings.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';

export async function applyMembers(
  session: Session,
  identity: Identity,
  { removed, kubeUser }: MemberRequest,
  config: readonly ConfigChange[],
  options: ApplyOptions,
): Promise<void> {
  const cluster = await clusterNameOf(session);
  if (config.length > 0) await applyConfig(session, identity, config, options);
  else {
    session.terminal.stderr('note: the chain already has these members\n');
    await followVotes(session);
  }
  const mappings = (await userMappings(session)).filter((one) => one.cluster === cluster);
  const removals = await Promise.all(removed.map((person) => earlierRemoval(session, person)));
  const unmapped = [...config, ...removals.flat()].flatMap((change) =>
    change.type === 'binding-delete' && change.cluster === cluster ? [change.user] : [],
  );
  await updateNodeAccess(session, {
    granted: kubeUser === undefined ? [] : [kubeUser],
    revoked: [...new Set(unmapped)].filter((user) => !mappings.some((one) => one.user === user)),
  });
}

/** The changes of the newest executed proposal that removed this member; none if there is none. Only they still name his Kubernetes users. */
export async function earlierRemoval(session: Session, { org, member }: Person): Promise<readonly ConfigChange[]> {
  const history = new ReviewContext(sourcesOf(session), undefined);
  for await (const [change, id] of history.earlierChanges()) {
    if (change.type !== 'member-delete' || change.org !== org || change.name !== member) continue;
    const { proposal } = await loadProposal(session.reader, id, false);
    if (proposal.state === 'EXECUTED') return proposal.config;
  }
  return [];
}
