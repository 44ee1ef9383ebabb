import { isChainError } from '../../../../src/errors/chain-error.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { POLICIES_MAX, type Policy, type Selector } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import { inventoryOf } from '../../core/cluster/inventory.ts';
import type { Inventory } from '../../../../src/review/cluster/survey.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { missingIn, when } from '../../../../src/review/configuration/change-review.ts';
import { distinct } from '../../../../src/review/coverage/selectors.ts';
import { COVERS, waysIn } from '../../core/coverage/ways-in.ts';
import { surveyOf } from '../../../../src/review/cluster/survey.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { readFacts, type People } from '../../../../src/review/who-can/facts.ts';
import { summaryLines } from '../../../../src/review/who-can/summary.ts';
import { withClusterWide } from './cluster-wide.ts';
import { withControllers } from './choose-controllers.ts';
import { deployerWarnings, forControllers, withDeployers } from './choose-deployers.ts';
import { type GovernOptions, hasApiServer } from './dialogue.ts';
import { refuse, warnOfDrivers, warnOfMissing } from './namespaces.ts';
import { passkeysOption, withPasskeys } from './passkeys.ts';
import { votesText, type Electorate } from '../../../../src/review/configuration/policies/required-votes.ts';
import { withTemplates } from './store-templates.ts';
import { freeLines, inventoryLine, inventoryWarnings, warnModeLines } from './summary.ts';
import { tell, warn } from '../../core/terminal/tell.ts';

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
  /** The policies in force that drafts may continue. */
  readonly continued?: readonly Named[];
  readonly people: People;
  /** All policies in force. Absent under rules 11, which have no policy `cluster-wide`. */
  readonly inForce?: readonly Named[] | undefined;
  /** The caller shows the result, so this prints only choices and warnings. */
  readonly isBrief?: boolean;
}

/** Each is a run of kubectl that holds a whole namespace in memory. */
const LISTED_AT_ONCE = 2;
/** Every cluster has these ways into a namespace. */
const USUAL_WAYS: readonly (typeof COVERS)[number][] = ['accounts', 'rbac'];

/** Inspects the cluster, says what the policies will do there, and returns them with the user's choices, followed by the other policies that change. */
export async function planPolicies(terminal: Terminal, options: GovernOptions, given: Plan): Promise<readonly Named[]> {
  const cap = passkeysOption(options.passkeys);
  const plan = { ...given, drafts: given.drafts.map(({ name, spec }) => ({ name, spec: withPasskeys(spec, cap) })) };
  const [unknown] = missingIn([...COVERS, 'all'], options.cover ?? []);
  if (unknown !== undefined)
    refuse(`--cover ${unknown}: this is not a known way into a namespace`, `Give ${COVERS.join(', ')}, or all.`);
  if (plan.drafts.length + plan.others.length > POLICIES_MAX)
    refuse(
      `a chain has at most ${POLICIES_MAX} policies`,
      'Add the namespaces to an existing policy: `kubectl chain propose policy`.',
    );
  const kube = new KubeApi(terminal, { requestTimeout: '30s', ...options });
  kube.readOnce();
  const { isBrief = false } = plan;
  const explain = (lines: readonly string[]): void => tell(terminal, ...(isBrief ? [] : lines));
  const namespaces = plan.drafts.map(({ name }) => name);
  const inventories = await inventoriesOf(terminal, kube, namespaces, forControllers(options));
  // A policy gets its owner back at the end, when its entries for other places move out of it.
  const unowned = plan.drafts.map(({ name, spec: { owner: _owner, ...spec } }) => ({ name, spec }));
  const isOwned = plan.drafts.some(({ spec }) => spec.owner !== undefined);
  const drafts = await withDeployers(terminal, options, { ...plan, drafts: unowned, isOwned });
  let policies: readonly Named[] = drafts.map(({ name, spec: { mode: _mode, ...spec } }) => ({
    name,
    spec: withReason(spec, options),
  }));
  if (inventories !== undefined) {
    await warnOfMissing(terminal, kube, namespaces);
    await warnOfDrivers(terminal, kube, namespaces);
    explain(inventories.map(inventoryLine));
    tell(terminal, ...inventories.flatMap(inventoryWarnings));
  }
  explain([
    ...when(options.mode === 'warn', 'For now, this only warns. Once you enforce it:'),
    ...plan.drafts.map(
      ({ name, spec: { owner, require } }) =>
        `${owner === undefined ? 'Everything' : 'A change'} in ${name} needs ${votesText(require, plan.orgs)}.`,
    ),
    ...when(
      plan.cluster.namespaces === undefined,
      `${plan.inForce ? 'The committee approves' : 'So do'} the cluster's mutating webhooks and admission policies: changing one without votes is reported as a finding.`,
    ),
    ...freeLines(policies),
  ]);
  policies = policies.map(({ name, spec: draft }, i) => {
    const { spec, lines } = withTemplates(name, draft, {
      flag: options.templates,
      isInStore: plan.storeCluster !== undefined && matchesAnyGlob(draft.clusters, plan.storeCluster),
      isNew: plan.continued?.some((one) => one.name === name) !== true,
      governsMutators: plan.cluster.namespaces === undefined,
      inventory: inventories?.[i],
    });
    tell(terminal, ...lines);
    return { name, spec };
  });
  if (inventories !== undefined) {
    const survey = await surveyOf(kube, namespaces);
    const sites = inventories.map((inventory) => ({ ...survey, inventory }));
    const specs = await withControllers(
      terminal,
      policies.map(({ spec }) => spec),
      sites,
      forControllers(options),
    );
    tell(terminal, ...deployerWarnings(survey, policies, options));
    policies = policies.map(({ name }, i) => ({ name, spec: parsePolicySpec(specs[i], APP_VERSION_NEWEST) }));
    policies = await withCovers(terminal, kube, { ...plan, drafts: policies }, options);
    const final = finished(policies, plan, {});
    const others = plan.others.filter(({ name }) => !final.some((one) => one.name === name));
    const rules = { cluster: plan.cluster, policies: [...others, ...final] };
    if (!isBrief) tell(terminal, ...summaryLines(await readFacts(kube, rules, plan.people, survey), namespaces));
  }
  if (options.mode === 'warn') tell(terminal, ...warnModeLines(namespaces));
  return finished(policies, plan, options);
}

function finished(
  policies: readonly Named[],
  { drafts, inForce, orgs }: Plan,
  { mode }: GovernOptions,
): readonly Named[] {
  const planned = policies.map(({ name, spec }, i) => {
    const owner = drafts[i]?.spec.owner;
    return { name, spec: { ...spec, ...(owner !== undefined && { owner }), ...(mode === 'warn' && { mode }) } };
  });
  return inForce === undefined ? planned : withClusterWide(planned, inForce, orgs);
}

/** Without the flag, a policy keeps its pattern. */
function withReason(spec: Named['spec'], { requireReason }: GovernOptions): Named['spec'] {
  if (requireReason === undefined) return spec;
  const { reason: _reason, ...votes } = spec.require;
  return { ...spec, require: requireReason === false ? votes : { ...votes, reason: requireReason } };
}

/** Undefined without an API server: a member needs no access to the cluster in order to propose. */
async function inventoriesOf(
  terminal: Terminal,
  kube: KubeApi,
  namespaces: readonly string[],
  options: GovernOptions,
): Promise<readonly Inventory[] | undefined> {
  const without = (reason: string): undefined => {
    if ((options.exempt ?? options.allow ?? options.cover) !== undefined)
      refuse(`--exempt and --cover need access to the cluster: ${reason}`, 'Choose its kube context with --context.');
    warn(
      terminal,
      `cannot check that ${namespaces.join(', ')} exists, or which controllers would be refused there: ${reason}`,
    );
  };
  if (!hasApiServer(terminal, options)) return without('no kube context names an API server');
  try {
    return await mapConcurrently(namespaces, LISTED_AT_ONCE, (namespace) => inventoryOf(kube, namespace));
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL') && !isChainError(error, 'CLI_KUBECTL_MISSING')) throw error;
    return without(error.message);
  }
}

async function withCovers(
  terminal: Terminal,
  kube: KubeApi,
  { drafts, others, cluster, isBrief }: Plan,
  { cover = [] }: GovernOptions,
): Promise<readonly Named[]> {
  const result: Named[] = [];
  const rules = { cluster, policies: [...others, ...drafts] };
  for (const policy of drafts) {
    const ways = await waysIn(kube, rules, [policy.name]);
    const covered = ways.filter(({ name }) => cover.includes(name) || cover.includes('all'));
    const shown =
      isBrief === true ? ways.filter((way) => covered.includes(way) || !USUAL_WAYS.includes(way.name)) : ways;
    tell(
      terminal,
      ...when(shown.length > 0, `Ways into ${policy.name} from outside:`),
      ...shown.flatMap((way) => [
        `  - ${way.title}`,
        way.match.length === 0
          ? '    this policy cannot cover it'
          : `    ${covered.includes(way) ? 'covered' : `open; with --cover ${way.name}`}: ${way.cost}`,
      ]),
      ...missingIn(['all', ...ways.map(({ name }) => name)], cover).map(
        (name) => `note: --cover ${name} has no effect: no open way of that kind into ${policy.name} was found`,
      ),
    );
    result.push(
      extended(
        policy,
        covered.flatMap(({ match }) => match),
      ),
    );
  }
  return result;
}

/** Without the entries that it has already, so that a repetition changes nothing. */
function extended({ name, spec }: Named, added: readonly Selector[]): Named {
  const { match } = parsePolicySpec({ ...spec, match: [...spec.match, ...added] }, APP_VERSION_NEWEST);
  return { name, spec: { ...spec, match: distinct(match) } };
}
