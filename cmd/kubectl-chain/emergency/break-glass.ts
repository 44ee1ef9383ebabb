import { scopeProblem } from '../../../src/governance/emergency.ts';
import { freshNonce, identityOf, signAndSubmit } from '../core/chain/identity.ts';
import { clusterNameOf, durationOption, withSession } from '../core/chain/session.ts';
import { submitAndPrint } from '../core/chain/submit-and-print.ts';
import { scopesOf, scopeText } from '../core/cluster/scope.ts';
import { humanDuration } from '../core/output/age.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { confirm } from '../core/terminal/confirm.ts';
import { countOption } from '../core/terminal/count-option.ts';
import { printable } from '../core/terminal/printable.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../core/terminal/usage-error.ts';
import { boundUsers, incidentOption } from './incident.ts';

const hourMs = 3_600_000;
const usesMax = 20;
const usesDefault = 3;

export interface BreakGlassOptions extends SigningOptions {
  readonly namespace?: readonly string[];
  readonly incident?: string;
  readonly for?: string;
  readonly uses?: string;
}

/** The signer may make some changes without votes. The committee votes on them afterwards. */
export async function openBreakGlass(
  terminal: Terminal,
  words: readonly string[],
  options: BreakGlassOptions,
): Promise<void> {
  const match = scopesOf(words, options.namespace);
  const problem = scopeProblem(match);
  if (problem !== undefined) throw usageError(`break-glass: ${problem}`);
  const incident = incidentOption('--incident', options.incident);
  const forMs = durationOption('--for', options.for, hourMs);
  if (forMs < 1 || forMs > hourMs) throw usageError(`--for ${options.for}: at most 1h`);
  const uses = countOption('--uses', options.uses, usesMax) ?? usesDefault;
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { org, member } = identity;
    const cluster = await clusterNameOf(session);
    const users = await boundUsers(session, cluster, identity);
    const what = `up to ${uses} changes of ${scopeText(match)} on cluster ${cluster} without votes for ${humanDuration(forMs)}`;
    const who = `${org}/${member.name} (Kubernetes user ${users.map(printable).join(', ')})`;
    if (options.dryRun === true)
      return printOutcome(terminal, options, 'breakglass', `would allow ${who} ${what} (dry run)`);
    await confirm(terminal, options, `allow ${who} ${what}`);
    const open = { cluster, match, incident, forMs, uses };
    const { index } = await signAndSubmit(session, identity, { kind: 'breakglass', nonce: freshNonce(), open });
    terminal.stderr(
      `run your commands now as ${users.map(printable).join(' or ')}; when done: kubectl chain breakglass close\n`,
    );
    await printOutcome(terminal, options, `breakglass/${index}`, 'opened', {
      org,
      member: member.name,
      users,
      record: index,
    });
  });
}

/** Anybody of the organisation may end it. */
export async function closeBreakGlass(terminal: Terminal, options: SigningOptions): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { org, member } = identity;
    if (options.dryRun === true)
      return printOutcome(terminal, options, `breakglass/${org}`, `would be closed as ${org}/${member.name} (dry run)`);
    await confirm(terminal, options, `close the break-glass of ${org} as ${org}/${member.name}`);
    const content = { kind: 'breakglass', nonce: freshNonce(), open: null } as const;
    await submitAndPrint(session, identity, options, content, `breakglass/${org}`, 'closed');
  });
}
