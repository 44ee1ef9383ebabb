import { join } from 'node:path';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { voters } from '../../../../src/governance/electors.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import { organisations } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../core/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { descriptorOf } from '../../core/chain/signing-key.ts';
import { awaitsVoteOf, loadProposals, proposalIds } from '../../core/proposals/proposal.ts';
import { keysFolder } from '../../core/terminal/home.ts';
import { descriptorOfKey } from '../../keys/key-files.ts';

/** What only the summary shows. */
export interface Governance {
  readonly specs: readonly PolicySpec[];
  readonly orgs: readonly Organisation[];
  /** Proposals that wait for the user's vote; undefined if the user is not known as a voter. */
  readonly awaitingMe?: number;
}

export async function readGovernance(session: Session): Promise<Governance> {
  const { reader } = session;
  if ((await reader.head()) === undefined) {
    const { policies, orgs, appVersion } = (await reader.genesis()).genesis;
    return { specs: policies.map(({ spec }) => parsePolicySpec(spec, appVersion)), orgs };
  }
  const [policies, orgs] = await Promise.all([policiesInForce(session), organisations(session)]);
  const rules = { specs: policies.map(({ spec }) => spec), orgs };
  const keyIds = ownKeyIds(session);
  const [me] = orgs.flatMap((org) =>
    voters(org).flatMap(({ name, key }) => (keyIds.includes(keyIdOf(key)) ? { org: org.name, member: name } : [])),
  );
  if (me === undefined) return rules;
  const live = await loadProposals(reader, (await proposalIds(reader)).live, false);
  return { ...rules, awaitingMe: live.filter(({ proposal }) => awaitsVoteOf(proposal, me)).length };
}

/** By the descriptor beside the default key, because the key itself would need its passphrase. */
function ownKeyIds({ terminal, home, config }: Session): readonly string[] {
  const named = terminal.env['KUBECTL_CHAIN_KEY'] ?? config.defaultKey;
  try {
    return [named, join(keysFolder(home), named)].map((key) => descriptorOf(descriptorOfKey(key)).keyId);
  } catch (error) {
    if (isChainError(error)) return [];
    throw error;
  }
}
