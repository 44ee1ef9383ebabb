import { hanging, screen } from '../../../../src/text/terminal.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import {
  configPolicyDefault,
  foundingCommittee,
  PARAMS_OF_NEW_CHAIN,
} from '../../../../src/operate/genesis-command.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ClusterRecord, HookGroup } from '../../../../src/types/chain.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { hookGroups } from '../../configuration/committee/genesis-plan.ts';
import { standInReview } from '../../../../src/review/who-can/stand-in-review.ts';
import type { GovernOptions } from '../../configuration/govern/dialogue.ts';
import { planPolicies } from '../../configuration/govern/plan-policies.ts';
import { CLUSTER_WIDE } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { isOpenShift } from '../node/plan.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { surveyOf } from '../../../../src/review/cluster/survey.ts';
import { readFacts } from '../../../../src/review/who-can/facts.ts';
import { bypassLines } from '../../../../src/review/who-can/summary.ts';
import { describeCompany } from './company-terms.ts';
import { refuse, type Founder, type Terms } from './exchange.ts';
import { isBrief, joinedGenesis, type GateFields, type GatePlanOptions } from './gate-plan.ts';
import { clusterName, namespaceOf } from './layout.ts';
import { peopleWarnings, planRecoveryUsers, planUserBindings, type PeopleOptions } from './people.ts';
import { describeTerms } from './terms.ts';

type Options = GatePlanOptions & GovernOptions & PeopleOptions;

/** Decides and prints what `init` will write, before it asks or creates anything. */
export async function planTerms(
  terminal: Terminal,
  founders: readonly Founder[],
  gate: GateFields,
  options: Options,
  replicas?: readonly string[],
): Promise<Terms> {
  const kube = new KubeApi(terminal, options);
  const orgs = founders.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = orgs.map(({ name }) => name);
  const bindings = planUserBindings(terminal, orgs, options);
  const cluster = {
    name: clusterName as ClusterId,
    uid: '',
    hooks: hookGroups(names) as readonly HookGroup[],
    observers: names,
    ...gate,
    ...planRecoveryUsers(terminal, gate, { orgs, bindings }, options),
  };
  // A repeated `init` must make the same genesis, even if an earlier release created the chain.
  const joined = joinedGenesis(terminal, options);
  const appVersion = joined?.appVersion ?? APP_VERSION_NEWEST;
  const terms = {
    appVersion,
    orgs: orgs.map((org) => ({ ...org, ...foundingCommittee(org.members, appVersion) })),
    clusters: [cluster],
    bindings,
    policies: await governing(terminal, { orgs, bindings }, cluster, options),
    configPolicy: configPolicyDefault,
    params: joined?.params ?? PARAMS_OF_NEW_CHAIN,
    ...(replicas && { replicas }),
    namespace: namespaceOf(options),
    podsRewritten: await isOpenShift(kube),
  };
  terminal.stderr(
    isBrief(orgs, options)
      ? await companyScreen(terminal, terms, cluster, options)
      : `\nchain ${options.name}\n${describeTerms(terms)}`,
  );
  return terms;
}

async function companyScreen(
  terminal: Terminal,
  terms: Terms,
  cluster: ClusterRecord,
  options: Options,
): Promise<string> {
  const { govern = [] } = options;
  const kube = new KubeApi(terminal, options);
  kube.readOnce();
  const policies = terms.policies.map(({ name, spec }) => ({ name, spec: parsePolicySpec(spec, terms.appVersion) }));
  const facts =
    govern.length === 0 ? undefined : await readFacts(kube, { cluster, policies }, terms, await surveyOf(kube, govern));
  return [
    `\nThe new chain ${options.name} (--full shows all details):\n`,
    describeCompany(terms, [['Bypass', ...(facts === undefined ? [] : bypassLines(facts, govern))]]),
    screen(peopleWarnings(terms).flatMap((line) => hanging('! ', line))),
  ].join('');
}

async function governing(
  terminal: Terminal,
  people: Pick<Terms, 'orgs' | 'bindings'>,
  cluster: ClusterRecord,
  options: Options,
): Promise<Terms['policies']> {
  const { orgs } = people;
  const namespaces = [...new Set(options.govern)];
  if (namespaces.length === 0) return [];
  const joined = joinedGenesis(terminal, options);
  if (joined === undefined) {
    if (orgs.flatMap(({ members }) => members).filter(({ roles }) => roles.includes('member')).length < 2)
      refuse(
        '--govern needs at least two members who can vote',
        'Add a colleague with `prepare --member`, or add the request of another organisation.',
      );
    const drafts = namespaces.map((name) => ({ name, spec: standardSpec(name, orgs) }));
    const policies = await planPolicies(terminal, options, {
      drafts,
      orgs,
      cluster,
      others: [],
      inForce: [],
      people,
      isBrief: isBrief(orgs, options),
    });
    const exempt = policies.flatMap(({ spec }) => spec.exclude);
    const { warnings, notes, unchecked } = await standInReview(new KubeApi(terminal, options), exempt);
    for (const text of warnings) warn(terminal, text);
    if (!isBrief(orgs, options)) tell(terminal, ...notes, ...unchecked.map(({ text }) => text));
    return policies;
  }
  // A repeated `init` must make the same genesis, whatever runs in these namespaces by now.
  const kept = joined.policies.filter(({ name }) => namespaces.includes(name));
  const isSameMode = kept.every(
    ({ spec }) => ((spec as GovernOptions).mode ?? 'enforce') === (options.mode ?? 'enforce'),
  );
  const command = `\`kubectl chain propose govern ${namespaces.join(' ')}\``;
  const hasReason =
    options.requireReason === undefined ||
    kept.every(({ spec }) => parsePolicySpec(spec, APP_VERSION_NEWEST).require.reason === options.requireReason);
  if (kept.length < namespaces.length || !isSameMode || !hasReason)
    refuse(`the chain ${options.name} was created with different policies`, `Changing them needs a vote: ${command}.`);
  terminal.stderr(`note: the chain already exists, so its policies stay as they are. To change them, run ${command}\n`);
  return joined.policies.filter((policy) => kept.includes(policy) || policy.name === CLUSTER_WIDE);
}
