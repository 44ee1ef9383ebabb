import { isGated, recreationHint, type VerifiedBody } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { someOf } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { bindingOf, matchedPolicies } from '../../../../src/governance/match.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { ClusterId, Hash } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { BindingMode, ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce, type AttestRules } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import {
  canonicalise,
  canonicaliseWithoutKey,
  reviewRequest,
  type PredictedRequest,
} from '../../core/prediction/canonical.ts';
import { checkEmptyAllocations } from '../../core/prediction/empty-allocations.ts';
import { LAST_APPLIED } from '../../core/prediction/exported.ts';
import { otherRecreationStep } from '../../../../src/review/proposal/recreation-steps.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

/** The own node gets this many objects at the same time. */
const CANONICALISED_AT_ONCE_MAX = 8;
const LINES_MAX = 20;
const ABOVE_REVIEW_MAX = 5;

/** A change that needs votes, with exactly the bytes that are approved. */
export interface GovernedChange {
  readonly request: PredictedRequest;
  readonly change: ProposedChange & { readonly binding: BindingMode };
  readonly body: VerifiedBody;
  /** Digests of the policies that match it. */
  readonly policies: readonly Hash[];
  readonly isRecreated: boolean;
  /** No rollback deletes the object. */
  readonly isKept: boolean;
  /** Lines for the proposer, after the diffs. */
  readonly remarks: readonly string[];
  /** Why the real request may differ. Many changes can share one. */
  readonly warning?: string | undefined;
  /** Set if `change` has only local digests so far. See `withChainDigests`. */
  readonly askNode?: (() => Promise<CanonicalForm>) | undefined;
}

type CanonicalForm = Awaited<ReturnType<typeof canonicalise>>;
type FormedRequest = CanonicalForm & Pick<GovernedChange, 'request' | 'askNode'>;

export const isUnchanged = ({ change, body }: FormedRequest): boolean =>
  change.attributes.operation === 'UPDATE' && body.changes.length === 0;

/** The policies by which the gate decides on a change; none if it needs no votes. */
export const governingPolicies = (
  { namespaces }: ClusterRecord,
  policies: readonly Policy[],
  attributes: ChangeAttributes,
): readonly Policy[] => (isGated(namespaces, attributes) ? matchedPolicies(policies, attributes) : []);

export function canonicalForms(
  session: Session,
  identity: Identity | undefined,
  cluster: ClusterId,
  requests: readonly PredictedRequest[],
  rules: AttestRules,
  canWait: (attributes: ChangeAttributes) => boolean = () => false,
): Promise<readonly FormedRequest[]> {
  return mapConcurrently(requests, CANONICALISED_AT_ONCE_MAX, async (request) => {
    const review = reviewRequest(request);
    const own = { request, ...canonicaliseWithoutKey(cluster, review, rules) };
    // No proposal lists an unchanged object, so it needs no digests of the chain.
    if (identity === undefined || isUnchanged(own)) return own;
    const title = `${request.resource.resource}/${request.name}`;
    const askNode = () => canonicalise(session, identity, cluster, review, title, rules, own);
    return canWait(own.change.attributes) ? { ...own, askNode } : { request, ...(await askNode()) };
  });
}

/** Ungoverned changes as a proposal must list them: with the digests of the chain, and with their bodies stored on the node. */
export function withChainDigests(changes: readonly Omit<GovernedChange, 'request'>[]): Promise<typeof changes> {
  return mapConcurrently(changes, CANONICALISED_AT_ONCE_MAX, async (one) => {
    if (one.askNode === undefined) return one;
    const { change, body } = await one.askNode();
    return ungovernedChange(change, body);
  });
}

/** The changes that have an effect, by whether they need a vote. Without an identity, their digests are not those of the chain. */
export async function classifyChanges(
  session: Session,
  identity: Identity | undefined,
  cluster: ClusterRecord,
  requests: readonly PredictedRequest[],
  {
    apply = false,
    hasGeneratedValues = false,
  }: { readonly apply?: boolean; readonly hasGeneratedValues?: boolean } = {},
): Promise<Record<'governed' | 'ungoverned', readonly GovernedChange[]>> {
  const rules = await attestRulesInForce(session);
  const policiesOf = (attributes: ChangeAttributes) => governingPolicies(cluster, rules.policies, attributes);
  // Definitions are most of an operator's chart, and no review needs their digests. The node gets them only once the author wants to propose.
  const canWait = (one: ChangeAttributes): boolean =>
    one.group === 'apiextensions.k8s.io' && policiesOf(one).length === 0;
  const formed = await canonicalForms(session, identity, cluster.name, requests, rules, canWait);
  const random: string[] = [];
  const [unchanged, ungoverned, found]: [string[], GovernedChange[], GovernedChange[]] = [[], [], []];
  const passing = new Map<string, string[]>();
  const idle = new Map<string, string[]>();
  const steps = formed.map(({ change }) => change.attributes).filter((one) => policiesOf(one).length > 0);
  const isIdle = formed.every((one) => one.request.isOnlyInSync ?? isUnchanged(one));
  for (const one of formed) {
    const { request, change, body, askNode } = one;
    const { attributes } = change;
    const { recreates, warning, idleWarning, randomPaths = [] } = request;
    const matched = policiesOf(attributes);
    if (isIdle && request.isOnlyInSync) continue;
    if (idleWarning !== undefined && matched.length > 0)
      idle.set(idleWarning, [...(idle.get(idleWarning) ?? []), shortTitle(change)]);
    if (isUnchanged(one)) unchanged.push(shortTitle(change));
    else if (matched.length === 0) ungoverned.push({ request, askNode, ...ungovernedChange(change, body) });
    else {
      checkEmptyAllocations(request, body.whole.new);
      found.push({
        request,
        change: { ...change, binding: bindingOf(matched, attributes, change.digest.result !== undefined) },
        body,
        policies: matched.map(({ digest }) => digest),
        isRecreated: recreates !== undefined,
        isKept: request.isKept === true,
        remarks:
          recreates === undefined ? growthNotes(request, apply) : recreationNotes(steps, change, recreates, apply),
        warning,
      });
      const bound = randomPaths.filter((path) => change.commitment.ignored?.includes(path) !== true);
      if (bound.length > 0) random.push(`${shortTitle(change)} (${bound.join(', ')})`);
      const { old: oldObject, new: object } = body.whole;
      const why = recreationHint({ ...attributes, object, oldObject });
      // An approved result lets a hook run again.
      const isRepeatable = change.commitment.passing === true && found.at(-1)?.change.binding === 'result';
      if (why !== undefined && !isRepeatable) passing.set(why, [...(passing.get(why) ?? []), shortTitle(change)]);
    }
  }
  // A hook that needs no vote may share a generated value, such as a CA, with objects that keep the voted one.
  if (hasGeneratedValues && found.length > 0)
    for (const { change, request } of ungoverned)
      if (request.randomPaths !== undefined) random.push(`${shortTitle(change)} (${request.randomPaths.join(', ')})`);
  if (random.length > 0) throw new ChainError('CLI_RANDOM_VALUE', { values: random.join(', ') });
  for (const [why, titles] of passing) tell(session.terminal, `note: ${titles.join(', ')}: ${why}`);
  if (found.length > 0 && unchanged.length > ABOVE_REVIEW_MAX)
    session.terminal.stderr(`${unchanged.length} objects are unchanged\n`);
  else printTitles(session.terminal, unchanged, 'unchanged');
  for (const [text, titles] of idle) warn(session.terminal, `${someOf(titles, 1)}: ${text}`);
  if (isIdle && !formed.every(isUnchanged))
    session.terminal.stderr(
      'note: Argo CD will not start a sync; to propose its hooks for a manual sync, leave out --previous\n',
    );
  const unchangedGoverned = formed.filter((one) => isUnchanged(one) && policiesOf(one.change.attributes).length > 0);
  if (found.length > 0 && !apply) warnOfAnnotations(session.terminal, unchangedGoverned);
  printUngoverned(session.terminal, ungoverned, apply, found.length > 0);
  return { governed: found, ungoverned };
}

/** Otherwise the author would learn only after the vote that `kubectl apply` ends with an error. */
function warnOfAnnotations(terminal: Terminal, unchanged: readonly FormedRequest[]): void {
  const annotationOf = (object: JsonObject | null): string => textAt(object, 'metadata', 'annotations', LAST_APPLIED);
  const annotated = unchanged.filter(
    ({ request: { mayBeClientSide, manifest, old, object } }) =>
      mayBeClientSide ?? (manifest !== undefined && annotationOf(old) !== annotationOf(object)),
  );
  if (annotated.length === 0) return;
  const titles = annotated.map(({ change }) => shortTitle(change));
  warn(
    terminal,
    `${someOf(titles, 1)}: kubectl apply would change only the last-applied-configuration, which only a deployer may do. If you are not one, it will make the approved changes, and then end with an error; to avoid that, run this command with --apply`,
  );
}

/** With --apply the author confirms these too, so each deletion is named. A long list of the others would push the warnings and the review down. */
function printUngoverned(
  terminal: Terminal,
  changes: readonly GovernedChange[],
  isApplied: boolean,
  hasReview: boolean,
): void {
  const { deletions = [], others = [] } = Object.groupBy(changes, ({ change }) =>
    change.attributes.operation === 'DELETE' ? 'deletions' : 'others',
  );
  const isCounted = hasReview && others.length > ABOVE_REVIEW_MAX;
  const titles = (isCounted ? deletions : changes).map(({ change }) =>
    isApplied ? changeTitle(change.attributes) : shortTitle(change),
  );
  printTitles(terminal, titles, 'needs no vote', isApplied ? Infinity : LINES_MAX);
  if (isCounted) terminal.stderr(`${others.length} new or changed objects need no vote\n`);
}

/** In the form of the governed ones. Nothing approves it, so its approval scope means nothing. */
export const ungovernedChange = (change: ProposedChange, body: VerifiedBody): Omit<GovernedChange, 'request'> => ({
  change: { ...change, binding: 'diff' },
  body,
  policies: [],
  isRecreated: false,
  isKept: false,
  remarks: [],
});

/** `steps`: the changes that need votes. `kubectl replace --force` first deletes all objects of its files, and creates none if one deletion is refused. */
function recreationNotes(
  steps: readonly ChangeAttributes[],
  change: ProposedChange,
  why: string,
  isApplied: boolean,
): readonly string[] {
  const { attributes } = change;
  const isWhole = otherRecreationStep(steps, attributes) >= 0;
  if (isWhole && attributes.operation === 'CREATE') return [];
  const cascade = attributes.options.includes('"Orphan"') ? ' --cascade=orphan' : '';
  // Only the author has the values of a Secret.
  const byChain = isWhole && attributes.resource !== 'secrets' ? ', or kubectl chain apply ID' : '';
  return [
    `note: ${shortTitle(change)} will be deleted and created again, and will not exist in between (${why})`,
    ...(isApplied
      ? []
      : [
          `note: wait for the approval, then recreate it: run kubectl replace --force${cascade} on a file with only this object${byChain}`,
        ]),
  ];
}

/** Neither `kubectl apply` nor Helm nor a GitOps tool would send this change. */
function growthNotes({ name, namespace, growsTo, manifest }: PredictedRequest, isApplied: boolean): readonly string[] {
  if (growsTo === undefined) return [];
  const patch = `kubectl patch pvc ${name} -n ${namespace} '${manifest?.command.at(-1)}'`;
  const how = isApplied ? '' : `; after the approval, run kubectl chain apply ID, or ${patch}`;
  return [`note: the claim ${name} will grow to ${growsTo}, and can never shrink again${how}`];
}

export function printTitles(terminal: Terminal, titles: readonly string[], what: string, max = LINES_MAX): void {
  const named = titles.slice(0, max).map((title) => `${title} ${what}`);
  const more = titles.length - named.length;
  tell(terminal, ...named, ...(more > 0 ? [`${more} more: ${what}`] : []));
}

export const shortTitle = ({ attributes: { resource, name } }: ProposedChange): string => `${resource}/${name}`;
