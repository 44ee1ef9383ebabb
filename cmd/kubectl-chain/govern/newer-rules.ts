import { shortUser } from '../../../src/governance/accounts.ts';
import { usersIn } from '../../../src/governance/exemptions.ts';
import type { PolicySpec, Selector } from '../../../src/governance/policy.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { when } from '../config/change-review.ts';
import { freeWrites, isByAccountName, predatesAddOns } from '../policies/namespace-policy.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { say } from './dialogue.ts';

/** Offers a policy of earlier rules what the standard one has gained since. The review shows it like any other edit. */
export function withNewerRules(terminal: Terminal, name: string, spec: PolicySpec, appVersion: number): PolicySpec {
  if (appVersion < SINCE_VERSION.addOns || !predatesAddOns(spec)) return spec;
  const added = freeWrites(name, appVersion).filter(({ since }) => since === SINCE_VERSION.addOns);
  const accounts = usersIn(spec.exclude.filter(isByAccountName)).map(shortUser);
  say(terminal, [
    `warning: policy ${name} is older than the chain's rules, so this proposal also does the following; --keep-rules leaves it out:`,
    ...added.map(({ title }) => `  - it frees ${title}`),
    ...when(
      accounts.length > 0,
      `  - impersonation no longer gives this policy's exemptions of ${accounts.join(', ')}`,
    ),
    'note: after the vote, run `kubectl chain install`, so that status is also reported while the chain is down',
  ]);
  const withToken = (entry: Selector): Selector =>
    isByAccountName(entry) ? { ...entry, credentials: ['token'] } : entry;
  return { ...spec, exclude: [...spec.exclude.map(withToken), ...added.map(({ selector }) => selector)] };
}
