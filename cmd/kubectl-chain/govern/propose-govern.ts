import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import { organisations } from '../chain/identity.ts';
import { proposeConfig } from '../config/propose-config.ts';
import type { SigningOptions } from '../output/options.ts';
import { namespacePolicy } from '../policies/namespace-policy.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { requiredVotes } from './required-votes.ts';

export function proposeGovern(
  terminal: Terminal,
  namespaces: readonly string[],
  options: SigningOptions,
): Promise<void> {
  return proposeConfig(terminal, options, async (session) => {
    const require = requiredVotes(await organisations(session));
    return namespaces.map((name) => {
      const spec = parsePolicySpec(namespacePolicy(name, require).spec, APP_VERSION_NEWEST);
      return { type: 'policy-put', name, spec, replaces: null };
    });
  });
}
