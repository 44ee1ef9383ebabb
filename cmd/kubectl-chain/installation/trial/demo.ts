import { isChainError } from '../../../../src/errors/chain-error.ts';
import { audit } from '../../audit/history/audit.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { keyName, organisations, ownOrganisation, refuse, type Trial } from './layout.ts';
import { vote } from '../../change/votes/vote.ts';

const DECIDES_WITHIN_MS = 60_000;
const AGAIN_MS = 1_000;

/** Shows a change that needs two votes, with each command as a user would type it. */
export async function runDemo(
  terminal: Terminal,
  kube: KubeApi,
  trial: Trial,
  namespace: string,
  options: GlobalOptions,
): Promise<void> {
  const echo = (command: string): void => terminal.stdout(`\n$ ${command}\n`);
  const create = ['create', 'deployment', 'web', '--image=nginx', `--namespace=${namespace}`];
  const typed = `kubectl create deployment web --image=nginx -n ${namespace}`;
  echo(typed);
  const refusal = await kubectlOutput(terminal, kube, create, (text) => proposalIn(text) !== undefined);
  terminal.stdout(`${refusal}\n`);
  const proposal = proposalIn(refusal);
  if (proposal === undefined)
    refuse(
      'the change was not refused, although it has no votes',
      'See `kubectl chain status` and `kubectl chain proposals`.',
    );
  const voters = organisations.filter((org) => org !== ownOrganisation).slice(0, 2);
  for (const org of voters) {
    const key = keyName(trial, org);
    echo(`kubectl chain approve ${proposal} --key ${key}`);
    await vote(terminal, [proposal], { ...options, approve: true, key, yes: true, pager: false });
  }
  echo(typed);
  terminal.stdout(await kubectlOutput(terminal, kube, create));
  echo(`kubectl chain audit deployment/web -n ${namespace}`);
  await audit(terminal, ['deployment/web'], { ...options, namespace });
}

const proposalIn = (refusal: string): string | undefined => /proposal\/(\d+)/.exec(refusal)?.[1];

/**
 * The output of kubectl, or the `expected` refusal. Some seconds after its creation, a committee may be unable to decide for a moment: after any
 * other refusal, this tries again for a minute.
 */
async function kubectlOutput(
  terminal: Terminal,
  kube: KubeApi,
  args: readonly string[],
  expected: (refusal: string) => boolean = () => false,
): Promise<string> {
  return poll(terminal, AGAIN_MS, async ({ elapsedMs }) => {
    try {
      return Buffer.from(await kube.run(args)).toString('utf8');
    } catch (error) {
      if (!isChainError(error, 'CLI_KUBECTL')) throw error;
      if (expected(error.payload.reason)) return error.payload.reason;
      if (elapsedMs() > DECIDES_WITHIN_MS) throw error;
      return undefined;
    }
  });
}
