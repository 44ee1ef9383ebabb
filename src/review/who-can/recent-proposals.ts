/** Which proposals can still give a right in a namespace. The state proves the list, so no node can leave one out. */
import { MUTATOR_GROUP } from '../../change/index.ts';
import type { ChainReader } from '../../client/reader.ts';
import { titledChange } from '../../codec/change-title.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { isClusterScoped } from '../../governance/match.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { Policy } from '../../governance/policy.ts';
import { isLive } from '../../governance/transitions.ts';
import { rolloutOf } from '../../modules/admission/grants/rollout.ts';
import { keepsSecondSteps } from '../../modules/admission/recreation.ts';
import { ENDED_KEY, proposalKey } from '../../modules/proposals/state-keys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { documentsBy, evaluateOnState, readDocument } from '../chain/state-documents.ts';
import { proposalIds } from '../proposal/proposal.ts';
import { placeKey, type Approvals, type Place } from './approval-rights.ts';

const PAGE = 100;

/** Ended proposals leave the state roughly in the order of their ids. */
export async function proposalsInState(reader: ChainReader): Promise<readonly Proposal[]> {
  const [{ last, live }, ended] = await Promise.all([proposalIds(reader), readDocument(reader, ENDED_KEY)]);
  const found = new Map(await documentsBy(reader, live, proposalKey));
  // The first request covers as many ids as the state has proposals, which is usually all of them.
  let size = Math.max(PAGE, live.length + (ended === undefined ? 0 : ended.tail - ended.head));
  for (let newest = last; newest > 0; newest -= size, size = PAGE) {
    const ids = Array.from({ length: Math.min(size, newest) }, (_, i) => newest - i);
    const page = await documentsBy(reader, ids, proposalKey);
    if (page.size === 0) break;
    for (const [id, proposal] of page) found.set(id, proposal);
  }
  return [...found.values()];
}

/**
 * `unknown`: those whose body is needed. `changed`: the objects that the others have changed in the namespace, besides `objects`.
 * The title, the policies and the grants decide that, because nodes and voters compare them with the body. A proposer only states the targets.
 */
export async function sortedOut(
  reader: ChainReader,
  proposals: readonly Proposal[],
  { namespace, policies, objects }: Pick<Approvals, 'namespace' | 'objects'> & { readonly policies: readonly Policy[] },
): Promise<{ readonly unknown: readonly Proposal[]; readonly changed: readonly Place[] }> {
  const known = new Set(objects.map(placeKey));
  const elsewhere = new Set(policies.filter((one) => !mayMatchIn(one, namespace)).map(({ digest }) => digest));
  const isElsewhere = ({ requirements }: Proposal): boolean =>
    requirements.length > 0 && requirements.every(({ policyDigest }) => elsewhere.has(policyDigest));
  const candidates = proposals
    .map((proposal) => ({ proposal, sole: soleObject(proposal) }))
    .filter(({ proposal, sole }) => {
      if (proposal.grants?.helm?.namespace === namespace) return true;
      if (sole === undefined) return !isElsewhere(proposal);
      return sole.namespace === namespace && (mayBeApplied(proposal) || !known.has(placeKey(sole)));
    });
  const inUse = await evaluateOnState(reader, (docs) => candidates.filter(({ proposal }) => mayAdmit(docs, proposal)));
  const [unknown, changed]: [Proposal[], Place[]] = [[], []];
  for (const { proposal, sole } of inUse) {
    if (sole === undefined || mayBeApplied(proposal) || proposal.grants?.helm !== undefined) unknown.push(proposal);
    else changed.push(sole);
  }
  return { unknown, changed };
}

/** The policy of a namespace may also name the cluster's mutators. */
const mayMatchIn = ({ spec }: Policy, namespace: string): boolean =>
  spec.match.some((entry) => {
    const isForMutators = isClusterScoped(entry) && entry.resources?.every(({ group }) => group === MUTATOR_GROUP);
    return isForMutators !== true && matchesAnyGlob(entry.namespaces ?? ['*'], namespace);
  });

/** Undefined if the proposal may be about several objects. */
function soleObject({ changeCount, grants, title }: Proposal): (Place & { readonly namespace: string }) | undefined {
  const change = changeCount === 1 && grants?.followUps === undefined ? titledChange(title) : undefined;
  // For the API server, a Namespace is in itself.
  return change?.group === '' && change.resource === 'namespaces' ? { ...change, namespace: change.name } : change;
}

const mayBeApplied = (proposal: Proposal): boolean =>
  (proposal.state === 'APPROVED' && isLive(proposal)) || (keepsSecondSteps(proposal) && proposal.executed > 0);

/** Most have ended days ago. */
const mayAdmit = (docs: ReadDocuments, proposal: Proposal): boolean =>
  mayBeApplied(proposal) || rolloutOf(docs, proposal.id) !== undefined;
