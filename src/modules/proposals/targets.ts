import { canonicalText } from '../../codec/index.ts';
import { domainHashHex } from '../../ledger/domain-hash.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { reviewedChanges } from '../admission/results/reviewed-base.ts';
import { objectHash } from './review-hashes.ts';
import { targetsKey } from './state-keys.ts';
import type { DetailedChange, ProposalDetails, Target } from './types.ts';

/** The hash that kustomize appends to a name. */
export const CONTENT_SUFFIX = /-[2456789bcdfghkmt]{10}$/;

const isGenerated = ({ operation, group, resource, name }: DetailedChange): boolean =>
  operation === 'CREATE' && group === '' && ['configmaps', 'secrets'].includes(resource) && CONTENT_SUFFIX.test(name);

export function targetsOf({ cluster, changes }: ProposalDetails, sha256: Sha256): readonly Target[] {
  return changes.map((one, change) => ({
    change,
    object: objectHash(sha256, { cluster, ...one }),
    namespace: one.namespace,
    needs: preconditionOf(one, sha256),
    ...(isGenerated(one) && { generated: true as const }),
  }));
}

function preconditionOf(change: DetailedChange, sha256: Sha256): Target['needs'] {
  const { binding, operation, subresource } = change;
  if (binding === 'result') return 'base';
  if (subresource === '' && operation === 'CREATE') return 'absence';
  if (subresource === '' && binding === 'strict') return 'state';
  return operation === 'UPDATE' ? pathsHash(sha256, change) : 'existence';
}

export const pathsHash = (
  sha256: Sha256,
  { subresource, paths }: Pick<ChangeAttributes, 'subresource' | 'paths'>,
): Hash => domainHashHex(sha256, 'paths', canonicalText([subresource, paths]));

export function addTargets(x: Execution, proposal: number, added: readonly Target[]): void {
  if (x.appVersion < SINCE_VERSION.deadProposals || added.length === 0) return;
  x.docs.put(targetsKey(proposal), [...(x.docs.get(targetsKey(proposal)) ?? []), ...added]);
}

/** If the proposer stated none, the reviews still name the objects of updates and deletions. */
export function targetsOfProposal(docs: ReadDocuments, proposal: number): readonly Target[] {
  return (
    docs.get(targetsKey(proposal)) ??
    reviewedChanges(docs, proposal).map((review) => ({ ...review, namespace: '', needs: 'base' }))
  );
}
