import { isDeepStrictEqual } from 'node:util';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { matchesAnyGlob } from '../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import { POLICIES_MAX, type Policy, type Selector } from '../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import type { Session } from '../chain/session.ts';
import { inventoryOf, type Inventory } from '../cluster/inventory.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { kubeContext } from '../cluster/kubeconfig.ts';
import { missingIn, when } from '../config/change-review.ts';
import { COVERS, waysIn } from '../coverage/ways-in.ts';
import { exemptionsFor, programLines, programsIn } from '../exemptions/programs.ts';
import { surveyOf, type Survey } from '../exemptions/survey.ts';
import type { SigningOptions } from '../output/options.ts';
import { printable } from '../terminal/printable.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { refuse, warnOfDrivers, warnOfMissing } from './namespaces.ts';
import { votesText, type Electorate } from './required-votes.ts';
import { withTemplates, type TemplateMode } from './store-templates.ts';
import { freeLines, inventoryLines, warnModeLines } from './summary.ts';

export interface GovernOptions extends SigningOptions {
  readonly mode?: 'enforce' | 'warn';
  readonly exempt?: readonly string[];
  readonly cover?: readonly string[];
  readonly templates?: TemplateMode;
}

/** A policy that has the name of its namespace. */
export type Named = Pick<Policy, 'name' | 'spec'>;

interface Plan {
  readonly drafts: readonly Named[];
  readonly orgs: Electorate;
  /** The cluster of the kube context. */
  readonly cluster: ClusterRecord;
  /** The policies that stay in force beside the drafts. */
  readonly others: readonly Named[];
  /** The cluster that is in the store, if there is one. */
  readonly storeCluster?: string | undefined;
  /** The drafts that continue a policy in force. */
  readonly continued?: readonly string[];
  /** Absent before the chain exists. */
  readonly session?: Session;
}

/** Each is a run of kubectl that holds a whole namespace in memory. */
const LISTED_AT_ONCE = 2;

const say = (terminal: Terminal, lines: readonly string[]): void =>
  terminal.stderr(lines.map((line) => `${printable(line)}\n`).join(''));

/** Inspects the cluster, says what the policies will do there, and returns them with the user's choices. */
export async function planPolicies(terminal: Terminal, options: GovernOptions, plan: Plan): Promise<readonly Named[]> {
  const [unknown] = missingIn([...COVERS, 'all'], options.cover ?? []);
  if (unknown !== undefined)
    refuse(`--cover ${unknown}: there is no such way in`, `Give ${COVERS.join(', ')}, or all.`);
  if (plan.drafts.length + plan.others.length > POLICIES_MAX)
    refuse(
      `a chain has at most ${POLICIES_MAX} policies`,
      'Add the namespaces to an existing policy: `kubectl chain propose policy`.',
    );
  const kube = new KubeApi(terminal, { requestTimeout: '30s', ...options });
  const namespaces = plan.drafts.map(({ name }) => name);
  let policies: readonly Named[] = plan.drafts.map(({ name, spec: { mode: _mode, ...spec } }) => ({ name, spec }));
  const inventories = await inventoriesOf(terminal, kube, namespaces, options);
  if (inventories !== undefined) {
    await warnOfMissing(terminal, kube, namespaces);
    await warnOfDrivers(terminal, kube, namespaces);
    say(terminal, inventories.flatMap(inventoryLines));
  }
  say(terminal, [
    ...policies.map(({ name, spec }) => `Everything in ${name} needs ${votesText(spec.require, plan.orgs)}.`),
    ...when(
      plan.cluster.namespaces === undefined,
      "So do the cluster's mutating webhooks and admission policies: a change of one without votes is a finding.",
    ),
    ...freeLines(policies),
  ]);
  policies = policies.map(({ name, spec: draft }, i) => {
    const { spec, lines } = withTemplates(name, draft, {
      flag: options.templates,
      isInStore: plan.storeCluster !== undefined && matchesAnyGlob(draft.clusters, plan.storeCluster),
      isNew: plan.continued?.includes(name) !== true,
      governsMutators: plan.cluster.namespaces === undefined,
      inventory: inventories?.[i],
    });
    say(terminal, lines);
    return { name, spec };
  });
  if (inventories !== undefined) {
    const surveys: Survey[] = [];
    for (const inventory of inventories) surveys.push(await surveyOf(kube, inventory, plan.session));
    policies = await withExemptions(terminal, policies, surveys, options);
    policies = await withCovers(terminal, kube, { ...plan, drafts: policies }, options);
  }
  if (options.mode !== 'warn') return policies;
  say(terminal, warnModeLines(namespaces));
  return policies.map(({ name, spec }) => ({ name, spec: { ...spec, mode: 'warn' } }));
}

/** Undefined without an API server: a member needs no access to the cluster in order to propose. */
async function inventoriesOf(
  terminal: Terminal,
  kube: KubeApi,
  namespaces: readonly string[],
  options: GovernOptions,
): Promise<readonly Inventory[] | undefined> {
  const without = (reason: string): undefined => {
    if ((options.exempt ?? options.cover) !== undefined)
      refuse(`--exempt and --cover must read the cluster: ${reason}`, 'Choose its kube context with --context.');
    say(terminal, [
      `warning: cannot check that ${namespaces.join(', ')} exists, nor which controllers would stop there: ${reason}`,
    ]);
  };
  if (kubeContext(terminal.env, options).server === '' && terminal.env['KUBERNETES_SERVICE_HOST'] === undefined)
    return without('no kube context names an API server');
  try {
    return await mapConcurrently(namespaces, LISTED_AT_ONCE, (namespace) => inventoryOf(kube, namespace));
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL') && !isChainError(error, 'CLI_KUBECTL_MISSING')) throw error;
    return without(error.message);
  }
}

/** Whoever wrote an object has stated the hints in it, so only a flag or an answer exempts a controller. */
async function withExemptions(
  terminal: Terminal,
  policies: readonly Named[],
  surveys: readonly Survey[],
  { exempt, yes, dryRun }: GovernOptions,
): Promise<readonly Named[]> {
  const chosen = exemptionsFor(surveys, exempt ?? []);
  const asks = terminal.isInteractive && exempt === undefined && yes !== true && dryRun !== true;
  const result: Named[] = [];
  for (const [i, survey] of surveys.entries()) {
    let policy = extended(policies[i] as Named, 'exclude', chosen[i] ?? []);
    say(terminal, programLines(survey, policy.spec.exclude));
    for (const { user, exemption } of asks ? programsIn(survey) : []) {
      const exempted = extended(policy, 'exclude', exemption);
      if (user === undefined || isDeepStrictEqual(exempted, policy)) continue;
      const reply = await terminal.ask(`exempt ${printable(user)} in ${policy.name}, as listed? [y/N] `, false);
      if (/^y(es)?$/i.test(reply.trim())) policy = exempted;
    }
    result.push(policy);
  }
  return result;
}

async function withCovers(
  terminal: Terminal,
  kube: KubeApi,
  { drafts, others, cluster }: Plan,
  { cover = [] }: GovernOptions,
): Promise<readonly Named[]> {
  const result: Named[] = [];
  for (const policy of drafts) {
    const ways = await waysIn(kube, { cluster, policies: [...others, ...drafts] }, [policy.name]);
    const covered = ways.filter(({ name }) => cover.includes(name) || cover.includes('all'));
    say(terminal, [
      ...when(ways.length > 0, `Ways into ${policy.name} from outside:`),
      ...ways.flatMap((way) => [
        `  - ${way.title}`,
        way.match.length === 0
          ? '    this policy cannot cover it'
          : `    ${covered.includes(way) ? 'covered' : `open; with --cover ${way.name}`}: ${way.cost}`,
      ]),
      ...missingIn(['all', ...ways.map(({ name }) => name)], cover).map(
        (name) => `note: --cover ${name} adds nothing: no such way into ${policy.name} was found open`,
      ),
    ]);
    result.push(
      extended(
        policy,
        'match',
        covered.flatMap(({ match }) => match),
      ),
    );
  }
  return result;
}

/** Without the entries that it has already, so that a repetition changes nothing. */
function extended({ name, spec }: Named, part: 'match' | 'exclude', added: readonly Selector[]): Named {
  const all = parsePolicySpec({ ...spec, [part]: [...spec[part], ...added] }, APP_VERSION_NEWEST)[part];
  const distinct = all.filter((one, i) => all.findIndex((other) => isDeepStrictEqual(one, other)) === i);
  return { name, spec: { ...spec, [part]: distinct } };
}
