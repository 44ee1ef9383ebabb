/** For voters: the controllers that will be refused when they act on the custom resources of a proposal. */
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import { parseExemptions } from '../../../../src/governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { changesOf } from '../../../../src/modules/proposals/details.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { surveyOf } from '../../core/cluster/survey.ts';
import { liveProposals } from '../../core/config/live-proposals.ts';
import { distinct } from '../../core/coverage/selectors.ts';
import { sessionIn } from '../../core/proposals/dependents.ts';
import type { LoadedProposal } from '../../core/proposals/proposal.ts';
import { isBuiltIn } from '../../core/proposals/review/names.ts';
import { orUndefined } from '../../core/terminal/or-undefined.ts';
import { printable } from '../../core/terminal/printable.ts';
import { controllersFor, exemptionCommand, type CustomResource } from './controllers.ts';
import { chainRulesOf, obstacleTo, type Writer } from './of-release.ts';
import { refusalLines, refusedParts } from './refusal.ts';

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
  const session = sessionIn(given, cluster);
  // kubectl would call a default address.
  if (session.context.server === '') return [];
  const [rules, survey] = await Promise.all([
    chainRulesOf({ ...session, options: { ...session.options, clusterName: cluster } }),
    surveyOf(
      new KubeApi(session.terminal, session.options),
      distinct(custom.map(({ namespace }) => namespace).filter(Boolean)),
    ),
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
