import { ChainError } from '../../../src/errors/chain-error.ts';
import { BRAKES_KEY } from '../../../src/modules/emergency/state-keys.ts';
import { asEngagedBy, checkMayEngage } from '../../../src/modules/emergency/team-brakes.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { freshNonce, identityOf, signerOf, type Signing } from '../core/chain/identity.ts';
import { clusterNameOf, durationOption, withSession } from '../core/chain/session.ts';
import { evaluateOnState, readDocument } from '../../../src/review/chain/state-documents.ts';
import { submitAndPrint } from '../core/chain/submit-and-print.ts';
import { scopesOf, scopeText } from '../../../src/review/cluster/scope.ts';
import { versionOf } from '../../../src/review/configuration/comparison.ts';
import { proposeConfig } from '../core/config/propose-config.ts';
import { humanDuration } from '../../../src/text/durations.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { signerBeforePassphrase } from '../core/proposals/who-votes.ts';
import { confirm } from '../core/terminal/confirm.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { brakeNumber } from '../../../src/review/context/planned-brakes.ts';
import { checkStopsSomething } from './brake-problems.ts';
import { endBrake, followBrake, planBrake, readPlannedBrake, skipPeriods, type PlanOptions } from './plan-brake.ts';
import { plainly } from '../core/terminal/tell.ts';

const hourMs = 3_600_000;

export interface BrakeOptions extends SigningOptions {
  readonly namespace?: readonly string[];
  readonly allClusters?: boolean;
  readonly for?: string;
}

/** Stops changes, even approved ones. It needs no vote, and ends by itself. */
export async function brake(terminal: Terminal, words: readonly string[], options: BrakeOptions): Promise<void> {
  const match = scopesOf(words, options.namespace);
  const forMs = durationOption('--for', options.for, hourMs);
  if (forMs < 1 || forMs > hourMs)
    throw usageError(
      `--for ${options.for}: without a vote, changes can be stopped for at most 1h; a vote can extend it: kubectl chain propose brake --extend ORG`,
    );
  const reason = reasonOf(options);
  await withSession(terminal, options, async (session) => {
    const clusters = options.allClusters === true ? ['*'] : [await clusterNameOf(session)];
    const checkedReach = (signer: Signing) =>
      evaluateOnState(session.reader, (docs) => {
        const reach = asEngagedBy(docs, signerOf(signer), { clusters, match });
        checkMayEngage(docs, signerOf(signer), reach);
        checkStopsSomething(docs, reach, 'engaged');
        return reach;
      });
    const presumed = await signerBeforePassphrase(session, options);
    if (presumed !== undefined) await checkedReach(presumed);
    const identity = await identityOf(session, options);
    const reach = await checkedReach(identity);
    const who = `${identity.org}/${identity.member.name}`;
    const where = options.allClusters === true ? 'all clusters' : `cluster ${clusters.join()}`;
    const what = `approved changes of ${scopeText(match)} on ${where} for ${humanDuration(forMs)}`;
    if (options.dryRun === true)
      return printOutcome(terminal, options, 'brake', `would stop ${what} as ${who} (dry run)`);
    await confirm(terminal, options, `stop ${what} as ${who}`);
    const content = { kind: 'brake', nonce: freshNonce(), ...reach, reason, forMs } as const;
    await submitAndPrint(session, identity, options, content, `brake/${identity.org}`, 'engaged');
  });
}

/** Throws CLI_USAGE. */
function reasonOf(options: SigningOptions): string {
  const reason = (options.reason ?? '').trim();
  if (reason === '' || reason.length > 500 || /\p{Cc}/u.test(reason))
    throw usageError(
      'tell the other members why you stop changes, in one line of at most 500 characters: --reason TEXT',
    );
  return reason;
}

export interface BrakeVoteOptions extends PlanOptions {
  readonly namespace?: readonly string[];
  readonly release?: string;
  readonly extend?: string;
  readonly skip?: string;
  readonly on?: string;
}

/** Only a vote plans a brake, or moves the end of a brake. It takes effect with the last vote that is needed. */
export function proposeBrake(terminal: Terminal, words: readonly string[], options: BrakeVoteOptions): Promise<void> {
  const { release, extend, skip, on, from, until, weekly, timeZone, namespace } = options;
  const [name, ...others] = [release, extend, skip].filter((one) => one !== undefined);
  if (on !== undefined && skip === undefined) throw usageError('--on works only with --skip');
  if (name === undefined && (from ?? until ?? options.for ?? weekly ?? namespace) !== undefined)
    return planBrake(terminal, scopesOf(words, namespace), () => reasonOf(options), options);
  if (name === undefined || others.length > 0)
    throw usageError(
      'to plan a brake, use --from TIME --until TIME or --weekly RULE, with --reason TEXT; to change an existing brake, use one of --release ORG, --extend ORG with --for DURATION, and --skip ID',
    );
  if ((from ?? weekly ?? timeZone ?? namespace ?? options.allClusters ?? words[0]) !== undefined)
    throw usageError(
      '--from, --weekly, --time-zone, --namespace, --all-clusters and resource types are only for planning a brake; leave them out with --release, --extend and --skip',
    );
  if (skip !== undefined) {
    const id = brakeNumber(skip);
    if (id === undefined || (until ?? options.for) !== undefined)
      throw usageError('--skip takes the number of a weekly brake, and no other time than --on DAY');
    return proposeConfig(terminal, options, async (session) =>
      skipPeriods(await readPlannedBrake(session, id), on, terminal.nowMs()),
    );
  }
  if (until !== undefined && options.for !== undefined) throw usageError('use either --until or --for');
  if (release !== undefined && options.for !== undefined)
    throw usageError('--for works with --extend, but not with --release');
  const moreMs = durationOption('--for', options.for, hourMs);
  return proposeConfig(terminal, options, async (session): Promise<readonly ConfigChange[]> => {
    const { reader } = session;
    const nowMs = terminal.nowMs();
    const named = ((await readDocument(reader, BRAKES_KEY)) ?? []).filter(
      ({ org, member, team }) =>
        [org, `${org}/${member}`, team].includes(name) || plainly(terminal, `${org}/${member}`) === name,
    );
    const id = named.length === 0 ? brakeNumber(name) : undefined;
    if (id !== undefined) {
      const planned = await readPlannedBrake(session, id);
      return [extend === undefined ? endBrake(planned, until, nowMs) : await followBrake(session, planned, options)];
    }
    if (until !== undefined)
      throw usageError('--until works only for a planned brake; specify that brake by its number');
    const engaged = named.filter(({ untilMs }) => nowMs < untilMs);
    // During the pause after a brake, only a vote can engage it again.
    const paused = extend === undefined ? [] : named.filter(({ againMs }) => nowMs < againMs).slice(-1);
    const moved = engaged.length > 0 ? engaged : paused;
    if (moved.length === 0) throw new ChainError('CLI_NOT_FOUND', { what: `a brake of ${name} that has not ended` });
    return moved.map((one) => {
      const untilMs = release === undefined ? Math.max(nowMs, one.untilMs) + moreMs : 0;
      return { type: 'brake-set', org: one.org, untilMs, replaces: versionOf(one) };
    });
  });
}
