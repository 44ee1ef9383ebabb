import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, withClusterContext, withReadSession, type Session } from '../chain/session.ts';
import { evaluateOnState, registeredClusters, userBindings } from '../../../../src/review/chain/state-documents.ts';
import { readStaff } from '../../../../src/review/chain/staff.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { checkNamespace } from '../../../../src/review/cluster/resource-types.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { coveredNamespaces } from '../../../../src/review/coverage/holes.ts';
import { overlaps } from '../../../../src/review/coverage/requests.ts';
import type { ListOptions } from '../output/options.ts';
import { isTable, printList, type View } from '../output/print.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { presentFacts } from '../../../../src/review/who-can/facts.ts';
import { readApprovalRights } from '../../../../src/review/who-can/read-approvals.ts';
import { grantedWays, rightRows } from '../../../../src/review/who-can/right-rows.ts';
import { rightsTable } from './rights-table.ts';
import { pageAnswers } from '../../../../src/review/who-can/page-owners.ts';
import { pageLines } from './page-lines.ts';
import { abilitiesOf } from '../../../../src/review/who-can/abilities.ts';
import { whoCanChange, type Answer } from '../../../../src/review/who-can/search.ts';
import { SHARED_KEYS_UNSEEN, sharedVoterWarnings } from '../../../../src/review/who-can/shared-voters.ts';
import { NEVER_SEEN, unreadLines } from '../../../../src/review/who-can/summary.ts';
import { pipelineWarnings } from '../../../../src/review/who-can/with-pipeline.ts';
import { ownKeyIds } from '../chain/own-keys.ts';
import { policiesIn } from '../../../../src/governance/matching/policy-index.ts';
import { committeeIds, withStepIns } from '../../../../src/governance/teams/roster.ts';
import { stepInsOf } from '../../../../src/modules/committee/teams.ts';
import { ownershipOf } from '../../../../src/review/who-can/ownership.ts';
import { ownershipLines } from './ownership-lines.ts';
import { answer, tell } from '../terminal/tell.ts';

const view: View<Answer> = {
  kind: 'Way',
  name: ({ subject }) => subject.replace(/^\w+ /, (kind) => `${kind.trim().toLowerCase()}/`),
  columns: [
    { header: 'SUBJECT', cell: ({ subject }) => subject },
    { header: 'WAY', cell: ({ how }) => how },
    { header: 'REMEDY', cell: ({ remedy }) => remedy },
    { header: 'OTHER WAYS', cell: ({ otherWays }) => otherWays.join(','), isWide: true },
  ],
};

export async function whoCan(terminal: Terminal, [word]: readonly string[], options: ListOptions): Promise<void> {
  checkNamespace(word ?? options.namespace);
  await withReadSession(terminal, options, async (opened) => {
    const session = withClusterContext(opened);
    const namespace = word ?? options.namespace ?? session.context.namespace;
    const rules = { cluster: await clusterOf(session), policies: await policiesInForce(session) };
    const kube = new KubeApi(terminal, { requestTimeout: '30s', ...session.options });
    const [facts, { rights, ...read }] = await Promise.all([
      presentFacts(session, kube, rules, [namespace]),
      readApprovalRights(session, kube, rules, namespace),
    ]);
    const [unread, rows] = [[...facts.unread, ...read.unread], rightRows(rights)];
    const answers = whoCanChange(facts, namespace, grantedWays(rights));
    const [staff, stepIns] = [await readStaff(session), await evaluateOnState(session.reader, stepInsOf)];
    const company = { ...staff, policies: rules.policies, stepIns, bindings: facts.people.bindings };
    const owner = ownershipOf(company, { cluster: rules.cluster.name, namespace }, answers) ?? null;
    const committee = committeeIds(staff.orgs);
    const pages = pageAnswers(facts, abilitiesOf(facts), namespace);
    await printList(terminal, options, view, answers, { namespace, unread, rights: rows, committee, owner, pages });
    // Scripts that read the rows take each for somebody who can act alone.
    const isForPerson = isTable(options) && options.headers !== false;
    if (isForPerson && rows.length > 0) terminal.stdout(`\n${rightsTable(rows)}`);
    if (isForPerson && owner !== null) answer(terminal, '', ...ownershipLines(owner, committee, staff.orgs.length > 1));
    if (isForPerson) for (const page of pages) answer(terminal, '', ...pageLines(page));
    const covered = coveredNamespaces(rules);
    const { orgs, shared } = await votersOf(session);
    const policies = policiesIn(rules.policies, namespace).filter(
      (policy) => overlaps(namespace, coveredNamespaces({ ...rules, policies: [policy] })).length > 0,
    );
    const withPipeline = pipelineWarnings({ ...staff, teams: withStepIns(staff.teams, stepIns, staff.orgs), policies });
    const remarks = [
      ...[...shared, ...withPipeline].map((line) => `warning: ${line}`),
      ...when(
        overlaps(namespace, covered).length === 0,
        `warning: no enforced policy covers the workloads of ${namespace}${didYouMean(namespace, covered)}`,
      ),
      ...unreadLines({ unread }).map((line) => `warning: ${line}`),
      `note: this command cannot show ${NEVER_SEEN}`,
      ...when(orgs > 1, `note: nor can it show ${SHARED_KEYS_UNSEEN}`),
      'note: this list omits the control plane, and the writes that need no votes in a governed namespace: evictions, Leases and Events',
    ];
    tell(terminal, ...remarks);
  });
}

/** A user belongs to one member in each cluster, so only the clusters together can show that it stands for several organisations. */
async function votersOf(session: Session): Promise<{ readonly orgs: number; readonly shared: readonly string[] }> {
  const { terminal, reader } = session;
  const orgs = await organisations(session);
  const clusters = orgs.length > 1 ? await registeredClusters(reader) : [];
  const bindings = await Promise.all(clusters.map((cluster) => userBindings(reader, cluster)));
  return { orgs: orgs.length, shared: await sharedVoterWarnings(() => ownKeyIds(terminal), orgs, bindings.flat()) };
}
