import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { sha256, signerOf, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { company, decideBy } from './company.ts';
import { memberOf } from './member-keys.ts';

/** The name of the job's key. */
export const DIRECTORY = 'sync';

export const directoryKey = (org = 'alpha', name = DIRECTORY): ConfigChange => ({
  type: 'member-put',
  org: org as OrgId,
  member: { name, key: signerOf(`${name} of ${org}`).publicKey, roles: ['directory'] },
  replaces: null,
});

/** The verdict on a report that freezes these members. */
export const sync = (chain: TestChain, leavers: readonly string[], org = 'alpha', member = DIRECTORY): string =>
  chain.verdict({ kind: 'directory-report', org: org as OrgId, member, listed: 40, leavers });

export const thaw = (chain: TestChain, name: string, org = 'alpha'): ConfigChange => ({
  type: 'member-thaw',
  org: org as OrgId,
  name,
  replaces: versionHash(sha256, memberOf(chain, org, name)),
});

/** Alpha alone, with these people and the key of the directory. */
export function withDirectory(people: readonly string[], options: ChainOptions = {}): TestChain {
  const chain = company(people, options);
  decideBy(chain, people.slice(0, 3), directoryKey());
  chain.advance(options.configPolicy?.delayMs ?? 0).block();
  return chain;
}
