import { versionActivatedBy } from '../../client/upgrade-marks.ts';
import { configChangeSchema } from '../../ledger/payload-schemas.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { reviewAmendment, reviewErasure } from './others/review-erasure.ts';
import { reviewUserBinding, reviewCluster } from './clusters/review-cluster.ts';
import { reviewMember, reviewVotesRequired } from './committee/review-member.ts';
import { separatingChange, separationRemarks } from './deployers/review-companies.ts';
import { reviewCommittee } from './committee/review-committee.ts';
import { reviewPeople } from './committee/review-people.ts';
import { reviewReplicas } from './committee/review-replicas.ts';
import { reviewJoin, reviewRemoval, reviewReplacement } from './committee/review-validator.ts';
import {
  missingIn,
  withRemarks,
  yamlDiff,
  type ChangeOf,
  type ChangeReview,
  type PartialReview,
} from './change-review.ts';
import { ReviewContext } from './review-context.ts';
import { reviewBrake, reviewTickets } from './emergencies/review-emergency.ts';
import { reviewEngine } from './others/review-engine.ts';
import { reviewBreakGlass } from '../ratification/review-break-glass.ts';
import { reviewFinding } from '../ratification/review-finding.ts';
import { reviewExemption } from './policies/review-exemption.ts';
import { reviewHook } from './clusters/review-hook.ts';
import { reviewCorrection, reviewTariff } from './others/review-tariff.ts';
import { reviewConfigPolicy, reviewParams } from './others/review-params.ts';
import { reviewUpgrade } from './others/review-upgrade.ts';
import { reviewPolicyWithHoles } from './policies/review-coverage.ts';
import { reviewStore } from './others/review-store.ts';
import { reviewAccess } from './emergencies/review-access.ts';
import { reviewThaw } from './committee/review-thaw.ts';
import { reviewStepIn } from './committee/review-step-in.ts';
import { reviewTeam } from './committee/review-team.ts';
import { reviewBrakeEnd, reviewBrakePlan } from './emergencies/review-planned-brake.ts';
import type { Sources } from '../sources.ts';
import { configNaming, configSentence, UNREADABLE_CHANGE } from '../../client/config-title.ts';
import { withoutOrg, type Staffed } from '../../client/sentences/naming.ts';
import type { Organisation } from '../../types/chain.ts';
import { readStaff } from '../chain/staff.ts';
import { clusterRecords, organisations } from '../chain/state-documents.ts';
import { netEffects } from './net-effect/net-effect.ts';
import { CLUSTER_WIDE } from './policies/cluster-wide.ts';

/** Undefined if it cannot be decoded. `all`: the changes of the same proposal. */
type ChangeView<C> = (
  context: ReviewContext,
  change: C,
  all: readonly ConfigChange[],
) => PartialReview | Promise<PartialReview | undefined>;

/** What each kind of configuration change does; `configSentence` names it. There is no default: a new kind does not compile without its line. */
const CHANGE_VIEWS: { readonly [T in ConfigChange['type']]: ChangeView<ChangeOf<T>> } = {
  'policy-put': reviewPolicyWithHoles,
  'policy-delete': reviewPolicyWithHoles,
  'exemption-put': reviewExemption,
  'cluster-put': reviewCluster,
  'binding-put': reviewUserBinding,
  'binding-delete': reviewUserBinding,
  'guard-put': reviewHook,
  'member-put': reviewMember,
  'member-delete': reviewMember,
  'member-thaw': reviewThaw,
  'votes-required-put': reviewVotesRequired,
  'team-put': reviewTeam,
  'team-delete': reviewTeam,
  'committee-put': reviewCommittee,
  'step-in': reviewStepIn,
  'params-put': reviewParams,
  'config-policy-put': reviewConfigPolicy,
  'validator-join': reviewJoin,
  'validator-replace': reviewReplacement,
  'validator-remove': reviewRemoval,
  'replicas-put': reviewReplicas,
  // An upgrade is signed as the erasure of a reserved hash.
  tombstone: (context, change) => {
    const version = versionActivatedBy(change.body);
    return version === undefined ? reviewErasure(context, change.body) : reviewUpgrade(version);
  },
  'finding-ratify': reviewFinding,
  'amendment-put': reviewAmendment,
  'tariff-put': reviewTariff,
  'correction-put': reviewCorrection,
  'store-put': (_context, change) => reviewStore(change),
  'engine-set': reviewEngine,
  'access-grant': reviewAccess,
  'brake-set': reviewBrake,
  'brake-plan': reviewBrakePlan,
  'brake-end': reviewBrakeEnd,
  'breakglass-ratify': reviewBreakGlass,
  'tickets-put': (_context, change) => reviewTickets(change),
};

/** One review for each change, or a summary in place of many that are about people. Without a proposal, they are about to be proposed. */
export async function reviewConfig(
  sources: Sources,
  changes: readonly ConfigChange[],
  proposal?: Proposal,
): Promise<readonly ChangeReview[]> {
  const context = new ReviewContext(sources, proposal);
  // A later version may have added a kind or a field, which must not be dropped.
  const readable = changes.filter((change) => configChangeSchema.safeParse(change).success);
  const separating = context.isPending ? await separatingChange(sources, readable) : undefined;
  const orgs = await organisations(sources);
  const naming = configNaming(proposal?.electors ?? orgs.map(({ name }) => name), readable);
  const joining = readable.flatMap((change) => (change.type === 'member-put' ? [change.member] : []));
  const company = naming.namesOrgs
    ? []
    : orgs.map(({ name, members }) => ({ name, members: [...members, ...joining] }));
  const summary = readable.length === changes.length ? await reviewPeople(context, changes) : undefined;
  const described = new Map<ConfigChange, PartialReview | undefined>();
  for (const change of missingIn(summary?.covered ?? [], changes)) {
    const view = CHANGE_VIEWS[change.type] as ChangeView<ConfigChange>;
    described.set(change, readable.includes(change) ? await view(context, change, changes) : undefined);
  }
  const effects = await effectsOf(context, orgs, changes);
  const reviews: ChangeReview[] = [];
  if (summary !== undefined) {
    const net = summary.covered.flatMap((change) => effects.get(change)?.weakenings ?? []);
    reviews.push(withPlainNames({ ...summary.review, weakenings: [...net, ...summary.review.weakenings] }, company));
  }
  for (const [change, own] of described) {
    const remarks = change === separating ? await separationRemarks(sources) : {};
    const whole = own ?? undecoded(change);
    const { known, ...parts } = { ...whole, ...[whole, remarks].reduce(withRemarks, effects.get(change) ?? {}) };
    const title = own === undefined ? UNREADABLE_CHANGE : configSentence(change, naming, known);
    const review = { title, weakenings: [], warnings: [], unchecked: [], notes: [], diff: [], records: [], ...parts };
    reviews.push(ABOUT_PEOPLE.test(change.type) ? withPlainNames(review, company) : review);
  }
  return reviews;
}

/** Once a proposal has ended, today's teams and policies say nothing about its effect. Only `cluster-wide` is assumed to have been there. */
async function effectsOf(
  { sources, steps, isPending }: ReviewContext,
  orgs: readonly Organisation[],
  changes: readonly ConfigChange[],
): Promise<ReadonlyMap<ConfigChange, PartialReview>> {
  if (steps.length === 0) return new Map();
  const inOrder = steps.toSorted((a, b) => changes.indexOf(a.change) - changes.indexOf(b.change));
  const { teams, policies } = await readStaff(sources);
  if (isPending) return netEffects({ orgs, teams, policies, clusters: await clusterRecords(sources.reader) }, inOrder);
  const lasting = policies.filter(({ name }) => name === CLUSTER_WIDE);
  return netEffects({ orgs, teams: [], policies: lasting, clusters: [], isOutdated: true }, inOrder);
}

/** The remarks on these kinds name no Kubernetes objects, which could be taken for people. */
const ABOUT_PEOPLE = /^(member|team|committee|binding|access)-|^brake-set$/;

function withPlainNames(review: ChangeReview, orgs: readonly Staffed[]): ChangeReview {
  const plain = (texts: readonly string[]): readonly string[] => texts.map((text) => withoutOrg(text, orgs));
  return {
    ...review,
    weakenings: plain(review.weakenings),
    warnings: plain(review.warnings),
    notes: plain(review.notes),
    diff: review.diff.map((line) => (/^[-+ ] (members?|by): /.test(line) ? withoutOrg(line, orgs) : line)),
  };
}

const undecoded = (change: ConfigChange): PartialReview => ({
  unchecked: [
    {
      kind: 'unreadable-change',
      level: 'unchecked',
      text: 'this release of kubectl-chain cannot read this change, so it is shown as it is signed',
    },
  ],
  diff: yamlDiff(undefined, change),
});
