/** For voters: the controllers that will be refused when they act on the custom resources of a proposal. */
import { isBuiltIn } from '../../client/sentences/objects.ts';
import { clusterKey } from '../../execution/state-keys.ts';
import { shortUser } from '../../governance/accounts.ts';
import { usersIn } from '../../governance/exemptions.ts';
import { parseExemptions } from '../../governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../ledger/index.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { command, joined, named, say } from '../../text/sentence.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { readDocument } from '../chain/state-documents.ts';
import { ifReadable } from '../cluster/api-status.ts';
import { surveyOf } from '../cluster/survey.ts';
import { controllersFor, exemptionCommand } from '../controllers/controllers.ts';
import { furtherRights, refusalClauses, refusedParts } from '../controllers/refusal.ts';
import { obstacleTo, type Writer } from '../controllers/writer.ts';
import { distinct } from '../coverage/selectors.ts';
import type { Remark } from '../remark.ts';
import { reachableCluster, type Sources } from '../sources.ts';
import type { OtherProposals } from './other-proposals.ts';
import type { Focus } from './subject.ts';

const UNCHECKED: Remark = {
  kind: 'controllers-unchecked',
  level: 'unchecked',
  text: say`cannot see whether the controllers of these custom resources have an exemption`,
};

/** The author of a draft is offered the exemptions instead. */
export async function refusedControllers(sources: Sources, others: OtherProposals, focus: Focus): Promise<Remark[]> {
  const custom = focus.changes
    .map(({ change }) => change.attributes)
    .filter((one) => !isBuiltIn(one) && one.subresource === '' && one.operation !== 'DELETE');
  if (focus.proposal?.state !== 'OPEN' || custom.length === 0) return [];
  const kube = await reachableCluster(sources, focus.cluster);
  if (kube === undefined) return [UNCHECKED];
  const [cluster, policies, survey] = await Promise.all([
    readDocument(sources.reader, clusterKey(focus.cluster)),
    policiesInForce(sources),
    ifReadable(surveyOf(kube, distinct(custom.map(({ namespace }) => namespace).filter(Boolean)))),
  ]);
  if (cluster === undefined || survey === undefined) return [UNCHECKED];
  const controllers = controllersFor({ cluster, policies, ...survey }, custom);
  if (controllers.length === 0 && survey.rbac.unread.length > 0) return [UNCHECKED];
  const live = await others.live();
  return controllers.filter(({ namespaces }) => namespaces.length > 0).map((writer) => remarkOn(writer, live));
}

function remarkOn(writer: Writer, live: readonly Proposal[]): Remark {
  const name = shortUser(writer.user);
  const pending = live.find((one) => exempts(one, writer));
  if (pending !== undefined)
    return {
      kind: 'controller-exemption-pending',
      level: 'note',
      proposal: pending.id,
      text: say`the controller ${named(name)} cannot act on this change without the exemption in proposal/${pending.id}`,
    };
  const parts = refusedParts(writer);
  const obstacle = obstacleTo(writer.survey, writer, writer.namespaces);
  const rights = furtherRights(parts);
  const remedy =
    obstacle === undefined
      ? say`To exempt it: ${command(exemptionCommand(name, writer.namespaces, rights))}`
      : say`Do not exempt all of its writes, because ${obstacle}.`;
  const text = say`${joined(refusalClauses(writer, parts), ' ')}. ${remedy}`;
  return { kind: 'controller-refused', level: 'warning', text };
}

const exempts = ({ config }: Proposal, { user }: Writer): boolean =>
  config.some(
    (change) =>
      change.type === 'exemption-put' && usersIn(parseExemptions(change, APP_VERSION_NEWEST).added).includes(user),
  );
