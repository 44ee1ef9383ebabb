import { configTitle } from '../../../../src/client/config-title.ts';
import { versionActivatedBy } from '../../../../src/client/upgrade-marks.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { turnsReceiptsOn } from '../../../../src/modules/committee/params.ts';
import type { MemberRole } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { rulesOf } from '../../core/chain/app-version.ts';
import { conditionWarnings } from '../../core/chain/condition-warnings.ts';
import { organisations } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../core/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { when, type ChangeOf, type PartialReview } from '../../core/config/change-review.ts';
import type { ReviewContext } from '../../core/config/review-context.ts';
import { printable } from '../../core/terminal/printable.ts';
import { earlierLeaverWarnings } from '../deployers/leavers.ts';

const RECEIPTS = `note: this turns receipts on, permanently. For a change that no policy matches, the API server's audit log then has the annotation \`transaction\` instead of \`height\` and \`leaf\`. Check any scripts that read these annotations: see docs/operate/upgrade.md
`;

/** `admission/legacy/carried-over.ts` has the rules. */
const RIGHTS = `note: for approvals that have already been used, the following changes:
  - editors may no longer apply them again. For 30 days, any controller with its own token may correct
    their drift; after that only the policy's deployers may, until the object's next approval
  - a period for retries or rollbacks that has begun continues, unless the approval lists no grants
  - the user of the last release can still write Helm's release Secret, until that member leaves
note: a deployer that impersonates, or has no ServiceAccount token, must be named to roll back or
  correct drift: kubectl chain propose govern NAMESPACE --deployer USER, or --applier in a proposal.
  An impersonated ServiceAccount needs --deployer, with --allow USER=impersonation
note: unused approvals of DaemonSets and of token Secrets need a new vote
`;

/** What version 11 takes away on every chain. `deployers/review-companies.ts` has the rest. */
const ENDING_RIGHTS = [
  'once a change is stored, editors can no longer send it again; deployers still can',
  'a retry or a drift correction can no longer recreate a missing custom resource, unless it comes from a deployer that is a controller or a pipeline',
  'an approved change that does not touch the replica count, such as a restart, can no longer reset it to an earlier value',
  "a deployer whose member has left can no longer write Helm's release Secrets",
  'when a namespace becomes governed again, its earlier approvals, baselines and Helm releases no longer give any rights',
  "a controller that is not a named deployer or applier can no longer delete a release's new Secret once its content has changed",
];

const POWERS_BEGAN = 4;

/** Roles without an effect before that version of the rules, and what they allow since. */
const POWERS: { readonly [R in MemberRole]?: string } = {
  operator: 'stop approved changes, and freeze the keys of colleagues',
  emergency: 'change objects without votes (break-glass)',
};

/** What voters must know if these changes activate a version of the rules, or receipts; empty if there is nothing. */
export async function upgradeNote(session: Session, changes: readonly ConfigChange[]): Promise<string> {
  const named = changes.flatMap((change) => (change.type === 'tombstone' && versionActivatedBy(change.body)) || []);
  const asksForReceipts = changes.some(turnsReceiptsOn);
  if (named.length === 0 && !asksForReceipts) return '';
  const rules = await rulesOf(session.reader);
  const [from, to] = [rules.version, rules.versionAfter(changes)];
  const getsReceipts = !rules.hasReceipts && (asksForReceipts || to === SINCE_VERSION.epochs);
  const waiting = named.filter((version) => version > to);
  return [
    to > from ? `note: the chain goes from version ${from} to version ${to} of its rules, and cannot go back\n` : '',
    waiting.length > 0
      ? `note: version ${waiting.join(', ')} comes into force without another vote as soon as the versions before it do\n`
      : '',
    from < POWERS_BEGAN && to >= POWERS_BEGAN ? await powersNote(session) : '',
    from < SINCE_VERSION.rights && to >= SINCE_VERSION.rights ? RIGHTS : '',
    getsReceipts ? RECEIPTS : '',
    ...conditionWarnings(to > from ? await policiesInForce(session) : [], from).map(
      (line) => `warning: ${printable(line)}\n`,
    ),
  ].join('');
}

/** Who gets power by version 4. */
async function powersNote(session: Session): Promise<string> {
  const people = (await organisations(session)).flatMap(({ name: org, members }) =>
    members.map(({ name, roles }) => ({ who: `${org}/${name}`, roles })),
  );
  return Object.entries(POWERS)
    .map(([role, power]) => {
      const named = people.filter(({ roles }) => roles.some((one) => one === role)).map(({ who }) => who);
      return named.length === 0 ? '' : `note: from this version on, ${printable(named.join(', '))} may ${power}\n`;
    })
    .join('');
}

/** What each version of the rules adds; `src/ledger/app-version.ts` defines them. */
export const ADDS: Readonly<Record<number, string>> = {
  2: 'policies that only warn, and gates for selected namespaces',
  3: 'approvals that cover the resulting object, however it is written',
  4: 'the brake, break-glass, frozen keys, policies with conditions, amendments and notarised files',
  5: 'releases for several clusters, tasks, and tickets for changes without a quorum',
  6: 'receipts: a change that no policy matches no longer waits until it is in the log',
  7: 'approvals that cover only what their voters saw; only a signature counts as consent; comments; the role proposer',
  8: 'baselines for a first rollback; exemptions that leave approvals valid and can name owners; policies for types of Secrets and for evictions; policies for a namespace no longer cover kubelet metrics or cluster-scoped CRDs; gates that fail closed only for writes that a policy could match, and votes that add namespaces to a gate; proposals close when they can no longer apply, only a member can reopen a rejected change, an approved connection or token is valid only for the reviewed user, and a recreation cannot expire half-way; a mutating webhook or policy that is added later must be approved before its changes to Pods are accepted; policies that enforce templates in the store; access for an incident; teams, and policies that name approvers; each gate stays as it is until a further vote',
  9: "an approval lists what it allows, and can have a time window and an applier; a proposal can name its source, Helm releases from two sources can both be approved, and a proposer can give up an unused approval; under every policy, only deployers roll back, a release is rolled back as a whole, and a Job that is not a Helm hook runs only once; policies can allow status updates and harmless changes to mutators without votes, and limit evictions to drains; exemptions can copy a controller's RBAC, and refuse its impersonation; members cannot obstruct a vote about themselves or ratify their own changes, so keys that a member froze may vote on that member's removal, and decide it unless a colleague objects within 7 days, and no vote can leave too few keys to vote with; a port-forward to a node's own pod is not recorded, unless a policy covers it; a vote can let members on call change governed objects while the node is down; a vote can shorten how long the contents of ungoverned writes are kept; otherwise each policy stays as it is until a further vote",
  10: "an approval gives three rights (apply, roll back, correct drift); only deployers correct drift; a rollback has a single deadline; voters can stop an approval that has begun; break-glass allows up to 50 changes within 4h, and does not cover token Secrets or Helm's Secrets; a ratification with an approval and no rejection stays open; in one organisation, each member has a brake",
  11: "shorter rights after an approval, and none for a member who has left; a rollback with kubectl rollout undo; the author of an approved throwaway Pod or debug container may attach to it, and delete that Pod; a member can withdraw the proposal that a refused request opened; the policy field deployers; a policy can require a reason; a vote can plan a brake; the removal of an exemption can wait for an uninstall; a further vote can give the only company of a chain four or seven replicas; errors of the API server no longer show the gate's secret, which the deciding vote or `kubectl chain install` replaces",
  12: "the deletion of a Pod with a shorter grace period needs its own vote; somebody who is neither a deployer nor the applier keeps Helm's Secrets only until the rollback deadline; the log hides the values of a Pod that look like passwords; a vote can name namespaces in which nodes keep the values of ungoverned writes, for auditors; a report can call an outage harmless, because every observer looks for deleted objects",
};

export async function reviewUpgrade(
  { isPending, session }: ReviewContext,
  change: ChangeOf<'tombstone'>,
  version: number,
  all: readonly ConfigChange[],
): Promise<PartialReview> {
  const endsRights = version === SINCE_VERSION.fewerRights;
  const isPassed = all.some((one) => one.type === 'tombstone' && versionActivatedBy(one.body) === version + 1);
  // Only a chain that runs under this version gets receipts without asking for them.
  const adds =
    version === SINCE_VERSION.epochs && isPassed
      ? 'nothing, because the chain goes straight on to the next version'
      : ADDS[version];
  return {
    title: configTitle(change),
    notes: [...when(adds !== undefined, `version ${version} adds ${adds}`), ...(endsRights ? ENDING_RIGHTS : [])],
    warnings:
      endsRights && isPending
        ? await earlierLeaverWarnings(session)
        : when(
            version > APP_VERSION_NEWEST,
            `this release does not know version ${version}; a node that does not know it stops when it comes into force`,
          ),
  };
}
