/** For voters: the controllers that will be refused when they act on the custom resources of a proposal. */
import { nativeBackend } from '../../crypto/index.ts';
import { shortUser } from '../../governance/accounts.ts';
import { usersIn } from '../../governance/exemptions.ts';
import { parseExemptions } from '../../governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../ledger/index.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { Session } from '../../../cmd/kubectl-chain/core/chain/session.ts';
import { sourcesOf } from '../../../cmd/kubectl-chain/core/proposals/sources.ts';
import { surveyOf } from '../cluster/survey.ts';
import { liveProposals } from '../configuration/live-proposals.ts';
import { distinct } from '../coverage/selectors.ts';
import type { LoadedProposal } from '../proposal/proposal.ts';
import { isBuiltIn } from '../objects/names.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { printable } from '../../text/printable.ts';
import {
  controllersFor,
  exemptionCommand,
  type CustomResource,
} from '../controllers/controllers.ts';
import { chainRulesOf } from '../../../cmd/kubectl-chain/configuration/exemptions/of-release.ts';
import { obstacleTo, type Writer } from '../controllers/writer.ts';
import { refusalLines, refusedParts } from '../controllers/refusal.ts';

/** Empty if the reader cannot see the cluster's RBAC: a voter needs neither kubectl nor an account there. */
export async function controllerNote(session: Session, { proposal, details }: LoadedProposal): Promise<string> {
  if (proposal.state !== 'OPEN' || proposal.kind !== 'change' || details === undefined) return '';
  const custom = changesOf(details, nativeBackend.sha256)
    .map(({ attributes }) => attributes)
    .filter((one) => !isBuiltIn(one) && one.subresource === '' && one.operation !== 'DELETE');
  if (custom.length === 0) return '';
  const lines = await warningsFor(session, proposal, custom).catch(orUndefined);
  return (lines ?? []).map((line) => `${printable(line)}\n`).join('');
}

async function warningsFor(
  given: Session,
  { cluster }: Proposal,
  custom: readonly CustomResource[],
): Promise<readonly string[]> {
  const session = given;
  const kube = sourcesOf(session).clusters?.open(cluster);
  if (kube === undefined) return [];
  const [rules, survey] = await Promise.all([
    chainRulesOf({ ...session, options: { ...session.options, clusterName: cluster } }),
    surveyOf(kube, distinct(custom.map(({ namespace }) => namespace).filter(Boolean))),
  ]);
  const refused = controllersFor({ ...rules, ...survey }, custom).filter(({ namespaces }) => namespaces.length > 0);
  const live = refused.length === 0 ? [] : await liveProposals(session.reader);
  return refused.flatMap((writer) => {
    const parts = refusedParts(writer);
    const name = shortUser(writer.user);
    const pending = live.find((one) => exempts(one, writer));
    if (pending !== undefined)
      return [`note: the controller ${name} cannot act on this change without the exemption in proposal/${pending.id}`];
    const obstacle = obstacleTo(writer.survey, writer, writer.namespaces);
    const rights = parts.flatMap(({ right }) => (right === 'objects' ? [] : right));
    return [
      ...refusalLines(writer, parts),
      obstacle === undefined
        ? `  To exempt it: ${exemptionCommand(name, writer.namespaces, rights)}`
        : `  Do not exempt all of its writes, because ${obstacle}.`,
    ];
  });
}

const exempts = ({ config }: Proposal, { user }: Writer): boolean =>
  config.some(
    (change) =>
      change.type === 'exemption-put' && usersIn(parseExemptions(change, APP_VERSION_NEWEST).added).includes(user),
  );
