import { versionActivatedBy } from '../../../client/upgrade-marks.ts';
import { allOf } from '../../../codec/english.ts';
import { APP_VERSION_NEWEST } from '../../../ledger/app-version.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../types/rules.ts';
import { turnsReceiptsOn } from '../../../modules/committee/params.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { rulesOf } from '../../chain/app-version.ts';
import { conditionWarnings } from '../../chain/condition-warnings.ts';
import { organisations } from '../../chain/state-documents.ts';
import { policiesInForce } from '../../chain/policies-in-force.ts';
import { when, type PartialReview } from '../change-review.ts';
import type { ChainAccess } from '../../sources.ts';
import { command, say, type Text } from '../../../text/sentence.ts';
import type { Remark } from '../../remark.ts';

const RECEIPTS =
  "this turns receipts on, permanently. For a change that no policy matches, the API server's audit log then has the annotation `transaction` instead of `height` and `leaf`. Check any scripts that read these annotations.";

const SKIPPED_RELEASES = [
  say`this chain has older rules than the last release, and the vote ends rights that they gave. Before you vote, read "Before you upgrade" in the changelog for each release that you skip.`,
  say`Only deployers and appliers can then roll back or correct drift. A pipeline or GitOps controller that is neither may be refused, until you run: ${command('kubectl chain propose govern NAMESPACE --deployer USER')}`,
  say`An approval that has not been used yet may need a new vote.`,
  say`After the vote, a cluster-admin must update the gate and replace its secret: ${command('kubectl chain install')}`,
];

/** The first rules stored these roles without giving them any effect, so voters may have forgotten who has them. */
const POWERS = {
  operator: 'stop approved changes, and freeze the keys of colleagues',
  emergency: 'change objects without votes (break-glass)',
};

const remarks = (level: Remark['level'], kind: string, texts: readonly Text[]): readonly Remark[] =>
  texts.map((text) => ({ kind, level, text }));

/** What voters must know if these changes activate a version of the rules, or receipts. */
export async function upgradeRemarks(chain: ChainAccess, changes: readonly ConfigChange[]): Promise<readonly Remark[]> {
  const named = changes.flatMap((change) => (change.type === 'tombstone' && versionActivatedBy(change.body)) || []);
  const asksForReceipts = changes.some(turnsReceiptsOn);
  if (named.length === 0 && !asksForReceipts) return [];
  const rules = await rulesOf(chain.reader);
  const [from, to] = [rules.version, rules.versionAfter(changes)];
  const waiting = named.filter((version) => version > to);
  const skips = from < APP_VERSION_OLDEST_SERVED && to > from;
  const upgrade = `the chain goes from version ${from} to version ${to} of its rules, and cannot go back`;
  const later = `version ${waiting.join(', ')} comes into force without another vote as soon as the versions before it do`;
  return [
    ...remarks('note', 'upgrade', when(to > from, upgrade)),
    ...remarks('note', 'later-upgrade', when(waiting.length > 0, later)),
    ...remarks('warning', 'skipped-releases', skips ? [...SKIPPED_RELEASES, ...(await roleWarnings(chain))] : []),
    ...remarks('note', 'receipts', when(asksForReceipts && !rules.hasReceipts, RECEIPTS)),
    ...remarks('warning', 'policy-condition', conditionWarnings(to > from ? await policiesInForce(chain) : [])),
  ];
}

async function roleWarnings(chain: ChainAccess): Promise<readonly string[]> {
  const people = (await organisations(chain)).flatMap(({ name: org, members }) =>
    members.map(({ name, roles }) => ({ who: `${org}/${name}`, roles })),
  );
  return Object.entries(POWERS).flatMap(([role, power]) => {
    const named = people.filter(({ roles }) => roles.some((one) => one === role)).map(({ who }) => who);
    return when(named.length > 0, `With the role ${role}, ${allOf(named)} may then ${power}.`);
  });
}

/** What each version after that of the last release adds; `src/ledger/app-version.ts` defines them. */
export const ADDS: Readonly<Record<number, string>> = {
  12: "a vote can name a committee, which then decides on the configuration; a team can own namespaces, and the committee can step in for it; a key with the role directory can freeze leavers; a policy can let members vote with a passkey on a voting page; a planned brake can recur every week; a chain can have 512 policies instead of 64; the deletion of a Pod with a shorter grace period needs its own vote; somebody who is neither a deployer nor the applier keeps Helm's Secrets only until the rollback deadline; the log hides the values of a Pod that look like passwords; a vote can name namespaces in which nodes keep the values of ungoverned writes, for auditors; a report can call an outage harmless, because every observer looks for deleted objects",
};

export const reviewUpgrade = (version: number): PartialReview => ({
  notes: when(ADDS[version] !== undefined, `version ${version} adds ${ADDS[version]}`),
  warnings: when(
    version > APP_VERSION_NEWEST,
    `this release does not know version ${version}; a node that does not know it stops when it comes into force`,
  ),
});
