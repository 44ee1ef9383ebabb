import type { SigningOptions } from '../output/options.ts';
import { printOutcome } from '../output/outcome.ts';
import { signAndSubmit, type Identity } from './identity.ts';
import type { Session } from './session.ts';

/** Signs what the user has confirmed, and prints `NAME OUTCOME`. Scripts also get the signer, the record, and the proposal that it is about. */
export async function submitAndPrint(
  session: Session,
  identity: Identity,
  options: SigningOptions,
  content: Parameters<typeof signAndSubmit>[2],
  name: string,
  outcome: string,
): Promise<void> {
  const { index } = await signAndSubmit(session, identity, content);
  await printOutcome(session.terminal, options, name, outcome, {
    ...('proposal' in content && { proposal: content.proposal }),
    org: identity.org,
    member: identity.member.name,
    record: index,
  });
}
