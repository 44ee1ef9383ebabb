/** What the plugin and the chats say about the page on which passkeys vote. */
import { counted } from '../../codec/english.ts';
import { shellWord } from '../../errors/shell-word.ts';
import { isPage, pageOf, passkeyCap } from '../../governance/members/passkeys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { Organisation } from '../../types/chain.ts';
import { proposalUrl } from '../passkey-link.ts';

/** Where this organisation's members vote on the proposal. Undefined unless their passkeys may do so now. */
export function votingUrl(proposal: Proposal, org: Organisation | undefined): string | undefined {
  if (org === undefined || proposal.state !== 'OPEN' || !proposal.electors.includes(org.name)) return undefined;
  const page = passkeyCap(proposal) > 0 ? pageOf(org) : undefined;
  return page && proposalUrl(page.url, proposal.id);
}

export const capText = (cap: number): string => `at most ${counted(cap, 'approval')} may come from a passkey`;

/** The switch for a hijacked page. It needs the role `operator`. */
export const freezePageCommand = ({ members }: Organisation): string =>
  `kubectl chain keys freeze ${shellWord(members.find(isPage)?.name ?? 'page')}`;
