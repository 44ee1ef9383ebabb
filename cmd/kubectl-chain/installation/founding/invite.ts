import { existsSync } from 'node:fs';
import { joinerKey } from '../../../../src/modules/committee/state-keys.ts';
import { LIVE_PROPOSALS_KEY } from '../../../../src/modules/proposals/state-keys.ts';
import { acceptedFile } from '../../core/chain/node-descriptors.ts';
import { refuseWithReplicas } from '../../../../src/review/chain/replicas.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { loadProposals } from '../../../../src/review/proposal/proposal.ts';
import { writePublicly } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import {
  checkReachable,
  invitationText,
  readInvitation,
  readRequest,
  refuse,
  type Invitation,
  type Request,
} from './exchange.ts';

/** Throws CLI_FOUNDING. */
export function acceptedInvitation({ home, chain }: Session): Invitation {
  const file = acceptedFile(home, chain.genesisHash);
  if (!existsSync(file))
    refuse(
      `you have not joined ${chain.name} with an invitation`,
      'Run `kubectl chain join` with your invitation. If the chain was created manually, see docs/install/manual.md#join-a-running-chain.',
    );
  return readInvitation(file);
}

/** Proposes the organisations of these requests in one vote, unless somebody has done so, and writes their invitations. */
export async function invite(terminal: Terminal, files: readonly string[], options: SigningOptions): Promise<void> {
  const requests = files.map(readRequest);
  const orgs: readonly string[] = requests.map(({ node }) => node.org);
  const twice = orgs.find((org, i) => orgs.indexOf(org) !== i);
  if (twice !== undefined) refuse(`there are two requests from ${twice}`, 'Pass only the newest one.');
  const fresh: Request[] = [];
  const { content, nodes } = await withSession(terminal, options, async (session) => {
    const invitation = acceptedInvitation(session);
    const validators = await session.validators();
    await refuseWithReplicas(session.reader, 'admit another company, because yours would hold most of the validators');
    for (const request of requests) {
      const { org, validator } = request.node;
      const known = validators.find((other) => other.org === org);
      if (known !== undefined && known.voteKey !== validator.voteKey)
        refuse(
          `the chain already has an organisation named ${org}`,
          'Ask the new company to run `kubectl chain prepare` with a different name, and to send you the new request file.',
        );
      if (known === undefined && !(await isUnderWay(session, request))) fresh.push(request);
      else terminal.stderr(`note: ${org} has already been proposed or admitted\n`);
    }
    return invitation;
  });
  checkReachable(requests, nodes);
  if (fresh.length > 0)
    await proposeConfig(terminal, options, async () =>
      fresh.map(({ line }) => ({ type: 'validator-join', descriptor: line, replaces: null })),
    );
  if (options.dryRun === true) return;
  const others = content.descriptors.filter((_, i) => !orgs.includes(nodes[i]?.org ?? ''));
  const text = invitationText({ ...content, descriptors: [...others, ...requests.map(({ line }) => line)] });
  const written = orgs.map((org) => `${org}.invitation.json`);
  for (const file of written) writePublicly(file, text);
  const hosts = files.filter((_, i) => requests[i]?.sealingKey !== undefined);
  terminal.stderr(`fingerprint: ${readInvitation(written[0] ?? '').fingerprint}

Next, the committee votes (\`kubectl chain proposals\`), and you send the invitation to ${orgs.join(', ')}. They run:
${written.map((file) => `  kubectl chain join ${file}`).join('\n')}
To let them observe the cluster and serve its webhooks too, a member who administers the cluster then runs:
  kubectl chain enlist ${[...orgs, ...(hosts.length === 0 ? [] : ['--request', ...hosts])].join(' ')}
`);
}

async function isUnderWay({ reader }: Session, { node, line }: Request): Promise<boolean> {
  const { values } = await reader.state([joinerKey(node.org), LIVE_PROPOSALS_KEY]);
  if (documentOf(values, joinerKey(node.org))?.validator.voteKey === node.validator.voteKey) return true;
  const live = await loadProposals(reader, documentOf(values, LIVE_PROPOSALS_KEY) ?? [], false);
  const changes = live.flatMap(({ proposal }) => proposal.config);
  return changes.some((change) => change.type === 'validator-join' && change.descriptor === line);
}
