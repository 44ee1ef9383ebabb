import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { parseDocument } from '../../../../src/execution/documents.ts';
import { TEAMS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { Team } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { sha256, type TestChain } from '../../state-machine/test-chain.ts';

export const ONE_OF_EACH = { approvers: [{ teams: ['database'] }, { teams: ['security'] }] };

export function teamOf(chain: TestChain, name: string): Team | undefined {
  const bytes = chain.app.stateGet(TEAMS_KEY);
  return bytes && parseDocument<readonly Team[]>(bytes).find((one) => one.name === name);
}

export function team(chain: TestChain, name: string, ...members: readonly string[]): ConfigChange {
  const before = teamOf(chain, name);
  return { type: 'team-put', name, members: members.toSorted(), replaces: before ? versionHash(sha256, before) : null };
}

export const teamRemoval = (chain: TestChain, name: string): ConfigChange => ({
  type: 'team-delete',
  name,
  replaces: versionHash(sha256, teamOf(chain, name)!),
});

/** Another requirement for the first policy. */
export function requiring(chain: TestChain, require: object): ConfigChange {
  const { name, spec, digest } = chain.policies()[0]!;
  return { type: 'policy-put', name, spec: { ...spec, require }, replaces: digest };
}
