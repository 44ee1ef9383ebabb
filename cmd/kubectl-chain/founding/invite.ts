import { existsSync } from 'node:fs';
import { joinerKey } from '../../../src/modules/committee/state-keys.ts';
import { LIVE_PROPOSALS_KEY } from '../../../src/modules/proposals/state-keys.ts';
import type { Joiner } from '../../../src/types/chain.ts';
import { validatorsNow } from '../chain/committee-nodes.ts';
import { withSession, type Session } from '../chain/session.ts';
import { documentOf } from '../chain/state-documents.ts';
import { proposeConfig } from '../config/propose-config.ts';
import type { SigningOptions } from '../output/options.ts';
import { loadProposals } from '../proposals/proposal.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { checkReachable, invitationText, readInvitation, readRequest, refuse, type Request } from './exchange.ts';
import { acceptedFile, writePublicly } from './layout.ts';

/** Proposes the organisation of a request, unless somebody has done so, and writes its invitation. */
export async function invite(terminal: Terminal, requestFile: string, options: SigningOptions): Promise<void> {
  const request = readRequest(requestFile);
  const { org, validator } = request.node;
  const { founders, isProposed } = await withSession(terminal, options, async (session) => {
    const file = acceptedFile(session.home, session.chain.genesisHash);
    if (!existsSync(file))
      refuse(
        `you have not joined ${session.chain.name} with an invitation`,
        'Run `kubectl chain join` with yours. If the chain was founded by hand, see docs/operate.md#join-a-running-chain.',
      );
    const known = (await validatorsNow(session)).find((other) => other.org === org);
    if (known !== undefined && known.voteKey !== validator.voteKey)
      refuse(`the committee already has an organisation ${org}`, 'Ask for a request with another name.');
    return { founders: readInvitation(file), isProposed: known !== undefined || (await isUnderWay(session, request)) };
  });
  checkReachable([request], founders.nodes);
  if (isProposed) terminal.stderr(`note: ${org} is already proposed or admitted\n`);
  else
    await proposeConfig(terminal, options, async () => [
      { type: 'validator-join', descriptor: request.line, replaces: null },
    ]);
  if (options.dryRun === true) return;
  const others = founders.content.descriptors.filter((_, i) => founders.nodes[i]?.org !== org);
  const file = `${org}.invitation.json`;
  writePublicly(file, invitationText({ ...founders.content, descriptors: [...others, request.line] }));
  terminal.stderr(`fingerprint: ${readInvitation(file).fingerprint}

Next, the committee votes (\`kubectl chain proposals\`), and you send ${file} to ${org}. They run:
  kubectl chain join ${file}
`);
}

async function isUnderWay({ reader }: Session, { node, line }: Request): Promise<boolean> {
  const { values } = await reader.state([joinerKey(node.org), LIVE_PROPOSALS_KEY]);
  if (documentOf<Joiner>(values, joinerKey(node.org))?.validator.voteKey === node.validator.voteKey) return true;
  const live = await loadProposals(reader, documentOf<number[]>(values, LIVE_PROPOSALS_KEY) ?? [], false);
  const changes = live.flatMap(({ proposal }) => proposal.config);
  return changes.some((change) => change.type === 'validator-join' && change.descriptor === line);
}
