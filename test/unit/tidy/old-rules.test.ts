/** Programs serve only the rules of the last release and newer ones. Older rules are known only where stored data needs them. */
import { expect, test } from 'vitest';
import { APP_VERSION_OLDEST_SERVED, SINCE_VERSION } from '../../../src/types/rules.ts';
import { resolvedImports } from './rules.ts';
import { trackedSources } from './tracked-sources.ts';

/** These execute stored blocks, or compute the transactions that those blocks hold. */
const STATE_MACHINE = /^src\/(?:change|execution|governance|ledger|modules|state-machine)\//;

/** Each reader of stored evidence, and what it reads. */
const READERS: Readonly<Record<string, string>> = {
  'cmd/kubectl-chain/audit/evidence/verify-baseline.ts': 'Baselines that were adopted before rules 12.',
  'cmd/kubectl-chain/audit/evidence/verify-period.ts':
    'Exported periods from before rules 8, which may lack an account.',
  'cmd/kubectl-chain/audit/report/collect.ts': 'Exports from before rules 10, which have a shorter margin.',
  'cmd/kubectl-chain/audit/report/source/export-source.ts': 'Exports of release 0.3 or earlier.',
  'cmd/kubectl-chain/keys/accept-loss.ts': 'The log of a restored chain, which cannot record its loss before rules 8.',
  'src/client/approvals/grant.ts': 'Stored approvals, by the rules of their block.',
  'src/etcd/admission/record-match.ts': 'Stored records, in the normal form of their rules.',
};

/** The files that tell a chain with older rules from a served one, and what they do about it. They know none of those rules. */
const GUARDS: Readonly<Record<string, string>> = {
  'src/review/configuration/deployers/review-companies.ts': 'It tells voters who loses rights by the upgrade.',
  'cmd/kubectl-chain/configuration/parameters/propose-upgrade.ts': 'It proposes only served rules.',
  'src/review/configuration/others/review-upgrade.ts': 'It points voters to the steps of skipped releases.',
  'cmd/kubectl-chain/core/chain/old-rules.ts': 'It refuses most commands.',
  'src/review/rights/load.ts': "It leaves out today's rights, which would be untrue.",
  'cmd/kubectl-chain/installation/status/node-json.ts': 'It warns in `status`.',
  'src/node/hook-service.ts': 'It does not wait for an observer.',
  'src/node/observer-service.ts': 'It starts the observer only after the upgrade.',
  'src/operate/genesis-command.ts': 'It founds chains only on served rules.',
  'src/types/rules.ts': 'It defines the question.',
  'webhook/refusal/answer.ts': 'It names the upgrade in a refusal.',
};

const VERSIONS: Readonly<Record<string, number>> = SINCE_VERSION;
const COMPARED_WITH_NUMBER = /(?:[aA]ppVersion\w*(?:\(\w*\))?\)?|rules(?:\.version)?) (?:[<>]=?|[=!]==) \d+\b/g;
const GUARD = /\bisServed\(|\bAPP_VERSION_OLDEST_SERVED\b/;

/** The places in a source that ask about rules which every served chain has. */
function oldRulesIn(path: string, text: string): string[] {
  const switches = [...text.matchAll(/\bSINCE_VERSION(?:\.(\w+)|\[)|= SINCE_VERSION\b(?!\.)|_SINCE_VERSION = \d/g)]
    .filter(([, name = '']) => (VERSIONS[name] ?? 0) <= APP_VERSION_OLDEST_SERVED)
    .map(([found]) => found);
  const imports = resolvedImports(path, text).filter((file) => file.includes('/legacy/'));
  return [...switches, ...(text.match(COMPARED_WITH_NUMBER) ?? []), ...imports];
}

const programs = [...trackedSources('cmd', 'src', 'webhook')].filter(([path]) => !STATE_MACHINE.test(path));

test('P9: outside the state machine, exactly the listed readers of evidence know older rules', () => {
  const knowing = programs.filter(([path, text]) => oldRulesIn(path, text).length > 0);
  expect(knowing.map(([path]) => path)).toEqual(Object.keys(READERS).sort());
});

test('P9: exactly the listed files ask whether the rules of a chain are served', () => {
  const asking = programs.filter(([, text]) => GUARD.test(text));
  expect(asking.map(([path]) => path)).toEqual(Object.keys(GUARDS).sort());
});

test.each([
  'if (version < SINCE_VERSION.grants) return;',
  'if (version >= SINCE_VERSION.replicas) return;',
  'const { rights } = SINCE_VERSION;',
  'const ACCOUNT_SINCE_VERSION = 8;',
  'if (header.appVersion < 8) return;',
  'if ((await appVersionInForce(reader)) >= 10) return;',
  'if (rules.version === 1) return;',
  "import { GRANTS } from '../modules/admission/legacy/grants.ts';",
])('the check finds the older rules in: %s', (line) => {
  expect(oldRulesIn('src/notify/new.ts', line)).toHaveLength(1);
});

test('the check accepts a switch for rules that a served chain may lack', () => {
  expect(oldRulesIn('src/notify/new.ts', 'const keeps = version >= SINCE_VERSION.keptValues;')).toEqual([]);
});
