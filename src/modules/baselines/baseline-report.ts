import { canonicalText } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isEnforcedIn } from '../../governance/match.ts';
import { domainHashHex } from '../../ledger/domain-hash.ts';
import { activePolicies, observerNode, observersNeeded } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { putExpiring } from '../../execution/expiry.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import { readProposal } from '../proposals/proposals.ts';
import { adoptedHistory } from './adopted-history.ts';
import { enforcedAdoptions, proposedAdoptions, type AdoptingPolicy } from './adoption.ts';
import { attestedKey, baselineKey, type Attested } from './state-keys.ts';
import type { Adoption, BaselineObject, BaselineProgress, BaselineReportPayload, ObserverProgress } from './types.ts';
import { resultKey } from '../admission/results/history.ts';

/** How long an attestation waits for those of observers that are down. */
const ATTESTED_LIFE_MS = 30 * 86_400_000;

/** Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_AN_OBSERVER, LEDGER_BASELINE_REPORT. */
export function executeBaselineReport(x: Execution, report: BaselineReportPayload): Outcome {
  const { policy, proposal, revision, listed, handled } = report;
  const { cluster, org } = observerNode(x.docs, x.validators, report.cluster, report.node);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_BASELINE_REPORT', { policy, reason });
  const adoption = [
    ...enforcedAdoptions(x.docs, activePolicies(x)),
    ...proposedAdoptions(x.docs, readProposal(x.docs, proposal), x.appVersion),
  ].find((one) => one.policy === policy && one.proposal === proposal && isEnforcedIn(one.spec, cluster.name));
  if (adoption === undefined) throw refuse(`proposal ${proposal} adopts nothing in this cluster`);
  if (handled > 0 && !adoption.isEnforced) throw refuse('the policy is not enforced yet');
  const progress = baselineProgress(x.docs, cluster.name, adoption);
  if (isClosed(progress, observersNeeded(x.validators.length, cluster))) return done();
  const last = progress.observers.find((one) => one.org === org);
  if (!continues(report, last)) throw refuse('it does not continue the last report of its organisation');
  let { adopted } = progress;
  for (const object of report.objects) if (attest(x, cluster, org, adoption, object)) adopted += 1;
  const observers = [...progress.observers.filter((one) => one !== last), { org, revision, listed, handled }];
  x.docs.put(baselineKey(cluster.name, adoption), { observers, adopted });
  return done();
}

export function baselineProgress(
  docs: ReadDocuments,
  cluster: string,
  adoption: Omit<Adoption, 'leaf'>,
): BaselineProgress {
  return docs.get(baselineKey(cluster, adoption)) ?? { observers: [], adopted: 0 };
}

export const hasFinished = ({ listed, handled }: ObserverProgress): boolean => handled === listed;

/** Of 2f+1 observers that have finished, f+1 are honest. A later one could only help a liar. */
export const isClosed = ({ observers }: BaselineProgress, needed: number): boolean =>
  observers.filter(hasFinished).length >= 2 * needed - 1;

/** The revision that voters saw cannot be restated. */
function continues(
  { revision, listed, handled, objects }: BaselineReportPayload,
  last: ObserverProgress | undefined,
): boolean {
  const isSameList =
    last === undefined || (last.revision === revision && last.listed === listed && last.handled < handled);
  return isSameList && handled <= listed && objects.length <= handled - (last?.handled ?? 0);
}

/** True if this attestation adopts the object. */
function attest(
  x: Execution,
  cluster: ClusterRecord,
  org: OrgId,
  adoption: AdoptingPolicy,
  object: BaselineObject,
): boolean {
  const { sha256 } = x.chain;
  const placed = { ...object, cluster: cluster.name };
  const history = adoptedHistory(x, adoption, placed);
  if (history === undefined) return false;
  const key = attestedKey(domainHashHex(sha256, 'baseline', canonicalText([adoption.proposal, placed])));
  const others = x.docs.get(key)?.orgs.filter((one) => one !== org && cluster.observers.includes(one)) ?? [];
  const attested: Attested = { orgs: [...others, org], untilMs: x.timeMs + ATTESTED_LIFE_MS };
  if (attested.orgs.length < observersNeeded(x.validators.length, cluster)) {
    putExpiring(x, key, attested);
    return false;
  }
  x.docs.delete(key);
  x.docs.put(resultKey(sha256, placed), history);
  return true;
}
