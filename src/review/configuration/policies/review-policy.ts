import { nativeBackend } from '../../../crypto/index.ts';
import { isChainError } from '../../../errors/chain-error.ts';
import type { DeployerEntry } from '../../../governance/deployers/entries.ts';
import { canVote } from '../../../governance/electors.ts';
import { parsePolicySpec } from '../../../governance/policy-parse.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../ledger/index.ts';
import { policyDigest } from '../../../ledger/version-hash.ts';
import { KEY, orgKey, policyKey, policyVersionKey } from '../../../execution/state-keys.ts';
import { adopts } from '../../../modules/baselines/adoption.ts';
import type { Organisation } from '../../../types/chain.ts';
import { clusterRecords, organisations } from '../../chain/state-documents.ts';
import { when, withRemarks, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { withStandIns } from '../../who-can/stand-in-review.ts';
import { againstStandard } from './against-standard.ts';
import { baselineNotes } from './baseline-notes.ts';
import { governsAll, MUTATORS } from './namespace-policy.ts';
import { isOutsideNamespaces } from '../../coverage/selectors.ts';
import { uncovered } from './policy-weakenings.ts';
import { votesText } from './required-votes.ts';
import { nearestStandard } from './standard-spec.ts';
import { concerns, INDIRECT_TEXT, MUTATORS_TEXT } from './cluster-wide.ts';
import { handover } from './handover.ts';
import { lowerCapWarnings, passkeyWarnings } from './passkey-notes.ts';
import { zoneNotes } from './zone-notes.ts';
import { withApprovers } from '../committee/review-team.ts';
import { controllerLines, inOneLine } from '../../coverage/powers.ts';
import { deployerLines, deployerNames, placedDeployers, placeText } from '../../coverage/deployers.ts';
import { keptHelmSecrets } from './kept-helm-secrets.ts';
import { reasonText } from '../../../governance/reasons/required.ts';

/** Undefined for a spec that this version cannot read. `policies`: those in force, with the changes of the whole proposal. */
export async function reviewPolicy(
  context: ReviewContext,
  change: ChangeOf<'policy-put' | 'policy-delete'>,
  policies: ReadonlyMap<string, PolicySpec>,
): Promise<PartialReview | undefined> {
  const { name, replaces } = change;
  const [after] = change.type === 'policy-put' ? canonical(change.spec) : [];
  if (change.type === 'policy-put' && after === undefined) return undefined;
  const orgs = (await context.document(KEY.orgs)) ?? [];
  const isSole = orgs.length === 1;
  const clusters = context.isPending ? await clusterRecords(context.sources.reader) : [];
  const zone = after && zoneNotes(clusters, after);
  const baseline = after?.baseline === undefined ? [] : await baselineNotes(context, name, after);
  const inForce = (await context.document(policyKey(name)))?.spec;
  const electorate = (await organisations(context.sources)).filter(canVote);
  const committee = context.isPending ? electorate : undefined;
  let replaced: PolicySpec | undefined;
  const review = await compare<PolicySpec>(context, change, {
    inForce,
    after,
    hash: (spec) => policyDigest(nativeBackend.sha256, name, spec),
    shown: (spec) => ({ ...spec, exclude: spec.exclude.map(inOneLine) }),
    async *candidates() {
      yield* canonical((await context.document(policyVersionKey(replaces ?? '')))?.spec);
      const { genesis } = await context.sources.reader.genesis();
      for (const first of genesis.policies) if (first.name === name) yield* canonical(first.spec);
      for await (const [earlier] of context.earlierChanges())
        if (earlier.type === 'policy-put' && earlier.name === name) yield* canonical(earlier.spec);
    },
    effects: (before) => {
      replaced = before;
      // Otherwise the weakenings name the new ones.
      const isFirst = before === undefined || before.mode === 'warn';
      const controllers = isFirst ? controllerLines(after?.exclude ?? []) : [];
      const [had, has] = [before ? placedDeployers(before) : [], after ? placedDeployers(after) : []];
      const handed = after && handover(before, after, policies, electorate);
      const notes = [
        ...(handed?.notes ?? []),
        ...controllers,
        ...reasonNotes(before, after),
        ...(isFirst ? deployerLines(has) : []),
        ...(after ? endedRights(had, has) : []),
        ...(zone?.notes ?? []),
        ...(adopts(before, after) ? baseline : []),
      ];
      const isOnlyWarning = before === undefined && after?.mode === 'warn';
      if (isOnlyWarning) return { notes: ['this policy only warns, and refuses nothing'] };
      return after === undefined ? {} : { ...zone, notes };
    },
  });
  // Its weakenings name all that a removed policy matched.
  if (after === undefined && replaced !== undefined && replaced.mode !== 'warn' && !review.warnings?.length)
    return { ...review, isDiffOptional: true };
  const exempted = uncovered(after?.exclude ?? [], inForce?.exclude ?? []);
  const staffed = after && context.isPending ? await withApprovers(context, review, { name, spec: after }) : review;
  const showsApprovals = context.isPending && inForce === undefined && after?.require.approvals === 1;
  const brief = after && committee && briefly(committee, name, replaced, after, review.diff ?? []);
  const notes = brief?.notes ?? (isSole && showsApprovals ? await approvalsNotes(context, orgs) : []);
  const leavesMutators = brief !== undefined && ![...policies.values()].some(governsMutators);
  const unguarded = when(leavesMutators, `no policy governs ${MUTATORS_TEXT}, which can rewrite new Pods`);
  const kept =
    after && inForce && context.isPending
      ? await keptHelmSecrets(context.sources, after, lostPlaces(placedDeployers(inForce), placedDeployers(after)))
      : [];
  const ofPasskeys =
    after && committee ? [...passkeyWarnings(after.require, committee), ...lowerCapWarnings(after, policies)] : [];
  const whole = {
    ...withRemarks(staffed, { warnings: [...unguarded, ...ofPasskeys], notes: [...kept, ...notes] }),
    ...(brief && { briefDiff: brief.diff }),
  };
  return withStandIns(context, whole, exempted, after?.clusters ?? []);
}

/** Undefined unless the policy is close to the standard one. That follows from today's members and rules, which say nothing about an ended proposal. */
function briefly(
  orgs: readonly Organisation[],
  name: string,
  before: PolicySpec | undefined,
  after: PolicySpec,
  wholeDiff: readonly string[],
): { readonly diff: readonly string[]; readonly notes: readonly string[] } | undefined {
  const standard = nearestStandard(name, after, orgs);
  if (standard === undefined) return undefined;
  const diff = againstStandard(standard, before, after, wholeDiff, before && nearestStandard(name, before, orgs));
  const start = after.mode === 'warn' ? 'once it is enforced, ' : '';
  return diff && { diff, notes: [`${start}${subjectOf(name, after)} ${votesText(after.require, orgs)}`] };
}

const governsMutators = ({ match }: PolicySpec): boolean => concerns(MUTATORS, match.filter(isOutsideNamespaces));

function subjectOf(name: string, spec: PolicySpec): string {
  if (governsAll(spec, name)) return spec.owner === undefined ? `changes in ${name} need` : `a change in ${name} needs`;
  return `${MUTATORS_TEXT}${spec.indirectChanges ? `, ${INDIRECT_TEXT}` : ''} need`;
}

function reasonNotes(before: PolicySpec | undefined, after: PolicySpec | undefined): readonly string[] {
  const pattern = after?.require.reason;
  if (pattern === undefined || pattern === before?.require.reason) return [];
  return [
    `each change and each request for access needs ${reasonText([pattern])}; break-glass does not`,
    ...when(
      before !== undefined && before.mode !== 'warn',
      'open proposals and unused approvals under this policy end, and must be proposed again with a reason',
    ),
  ];
}

const isKept = (old: DeployerEntry, by: readonly DeployerEntry[]): boolean =>
  uncovered([{ ...old, credentials: ['token'] }], by).length === 0;

/** The former deployers, each with the namespaces in which it is none any more. */
const lostPlaces = (had: readonly DeployerEntry[], has: readonly DeployerEntry[]): readonly DeployerEntry[] =>
  had.flatMap((old) => {
    const namespaces = (old.namespaces ?? []).filter((name) => !isKept({ ...old, namespaces: [name] }, has));
    return namespaces.length === 0 ? [] : { ...old, namespaces };
  });

function endedRights(had: readonly DeployerEntry[], has: readonly DeployerEntry[]): readonly string[] {
  const undoing = has.filter(({ anyCompany }) => anyCompany);
  const lines = had.flatMap((old) => {
    const who = deployerNames([old]).join(', ');
    const [lost] = lostPlaces([old], has);
    if (lost !== undefined) return `${who} is no longer a deployer in ${placeText(lost)}`;
    return when(
      old.anyCompany === true && !isKept(old, undoing),
      `${who} can no longer undo another company's release`,
    );
  });
  return [...new Set(lines)];
}

/** In one company, `approvals: 1` reads like one person. */
async function approvalsNotes(context: ReviewContext, [org = '']: readonly string[]): Promise<readonly string[]> {
  const members = (await context.document(orgKey(org)))?.votesRequired ?? 1;
  return when(members > 1, `"approvals: 1" counts organisations: the approval of ${org} needs ${members} members`);
}

/** The spec as the chain stores it, with every default; nothing if it is invalid. Later rules refuse some specs that earlier ones took. */
export function canonical(spec: unknown): readonly PolicySpec[] {
  for (let version = APP_VERSION_NEWEST; version >= 1; version--) {
    try {
      return [parsePolicySpec(spec, version)];
    } catch (error) {
      if (!isChainError(error)) throw error;
    }
  }
  return [];
}
