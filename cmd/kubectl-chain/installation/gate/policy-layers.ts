import { toPropose, warning } from '../../../../src/client/problems/problem.ts';
import { command, joined, plainText, say, type Text } from '../../../../src/text/sentence.ts';
import { counted, someOf } from '../../../../src/codec/english.ts';
import { at } from '../../../../src/change/json.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { Session } from '../../core/chain/session.ts';
import { readStaff } from '../../../../src/review/chain/staff.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { BEYOND_POLICIES, holeLines, isEvictionFree } from '../../../../src/review/coverage/hole-lines.ts';
import { coveredNamespaces, isCircumvented } from '../../../../src/review/coverage/holes.ts';
import { listedIn, workloadsIn } from '../../core/coverage/listing.ts';
import type { Rules } from '../../../../src/review/coverage/requests.ts';
import { waysIn } from '../../core/coverage/ways-in.ts';
import { openToEditors } from '../../configuration/policies/open-to-editors.ts';
import { checkNames } from '../../configuration/policies/served-resources.ts';
import { nameOf, namespaceOf } from '../../../../src/review/cluster/objects.ts';
import { selects } from '../../core/prediction/mutating-webhooks.ts';
import { pipelineWarnings, WITH_PIPELINE } from '../../../../src/review/who-can/with-pipeline.ts';
import { committeeLayers } from './people/committee-layer.ts';
import { withProblems, type Layer } from './layer.ts';

/** Whether the policies protect what they seem to protect. */
export async function policyLayers(
  session: Session,
  kube: KubeApi,
  rules: Rules & { readonly policies: readonly Policy[] },
): Promise<readonly Layer[]> {
  const { policies } = rules;
  const covered = coveredNamespaces(rules);
  const staff = { ...(await readStaff(session)), policies };
  const layers = await Promise.all([
    namesLayer(session, policies),
    workloadsLayer(kube, rules, covered),
    ...(covered.length === 0 ? [] : [waysInLayer(kube, rules, covered)]),
  ]);
  return [...layers, ...secondPersonLayers(pipelineWarnings(staff)), ...committeeLayers(staff)];
}

function secondPersonLayers(warnings: readonly Text[]): readonly Layer[] {
  if (warnings.length === 0) return [];
  const layer = { layer: 'second person', required: false, notCovered: 'who is behind the key of a voter' };
  const problems = warnings.map((text) => warning('pipeline-is-enough', text));
  return [{ ...layer, ...withProblems(problems), summary: `${WITH_PIPELINE} are enough` }];
}

async function namesLayer(session: Session, policies: readonly Policy[]): Promise<Layer> {
  const { problemsOf, unchecked } = await checkNames(
    session,
    policies.map(({ spec }) => spec),
  );
  const warnings = [
    ...new Set(policies.flatMap(({ name, spec }) => problemsOf(spec).map(({ reason }) => `policy ${name}: ${reason}`))),
  ];
  const layer = {
    layer: 'policy names',
    next: command('kubectl chain policies'),
    required: false,
    notCovered: 'names of objects and fields, and of users that are not ServiceAccounts',
  };
  const found = [...warnings, ...unchecked].join(' | ');
  if (warnings.length > 0)
    return {
      ...layer,
      state: 'missing',
      summary: `${counted(warnings.length, 'name')} without a match`,
      found,
      problems: warnings.map((text) => warning('unknown-name', text)),
    };
  if (unchecked.length > 0)
    return { ...layer, state: 'unknown', summary: 'cannot be compared with the cluster', found };
  return { ...layer, state: 'ok', found: 'their namespaces, resources and ServiceAccounts exist' };
}

async function workloadsLayer(kube: KubeApi, rules: Rules, covered: readonly string[]): Promise<Layer> {
  const layer = { layer: 'workloads', notCovered: BEYOND_POLICIES };
  if (covered.length === 0) {
    const summary = 'no enforced policy covers a workload';
    return {
      ...layer,
      state: 'missing',
      required: false,
      summary,
      found: say`${summary}: ${toPropose('govern NAMESPACE', 'run')}`,
    };
  }
  const { warnings: holes, notes: general } = holeLines(rules, covered);
  const problems = [...holes, ...openToEditors(rules)].map((text) => warning('policy-hole', text));
  const exposed = await withoutBudget(
    kube,
    covered.filter((name) => isEvictionFree(rules, name, 'drain')),
  );
  const notes = [
    ...general,
    ...when(
      exposed.length > 0,
      `evictions can stop all pods of ${someOf([...new Set(exposed)])}: add a PodDisruptionBudget`,
    ),
  ];
  const told = { ...layer, problems, notes, notCovered: plainText(joined(notes, ' | ')) };
  if (problems.length === 0)
    return {
      ...told,
      state: 'ok',
      required: true,
      summary: 'changing them needs votes',
      found: `changing the workloads in ${covered.join(', ')} needs votes`,
    };
  const required = covered.some((name) => isCircumvented(rules, name));
  const summary = required ? 'one person can change what runs' : 'one person can still affect them';
  return { ...told, ...withProblems(problems), required, summary };
}

async function withoutBudget(kube: KubeApi, namespaces: readonly string[]): Promise<readonly string[]> {
  const workloads = namespaces.length === 0 ? [] : ((await workloadsIn(kube, namespaces)) ?? []);
  const budgets =
    workloads.length === 0 ? [] : await listedIn(kube, '/apis/policy/v1', 'poddisruptionbudgets', namespaces);
  return workloads
    .filter((workload) =>
      budgets?.every((budget) => {
        const selector = at(budget, 'spec', 'selector');
        const isBeside = selector !== undefined && namespaceOf(budget) === namespaceOf(workload);
        return !(isBeside && selects(selector, at(workload, 'spec', 'template') ?? {}));
      }),
    )
    .map((workload) => `${namespaceOf(workload)}/${nameOf(workload)}`);
}

async function waysInLayer(kube: KubeApi, rules: Rules, covered: readonly string[]): Promise<Layer> {
  const ways = await waysIn(kube, rules, covered);
  const layer = {
    layer: 'ways in',
    required: false,
    notCovered:
      'permissions and tokens that already exist; client certificates; the configuration of exempt controllers, mutating webhooks and mutating admission policies; a validating webhook, which can keep Pods from being replaced',
  };
  if (ways.length === 0) return { ...layer, state: 'ok', found: 'the known ways in from outside need votes' };
  const [only = '*'] = covered.length === 1 ? covered : [];
  const govern = `kubectl chain propose govern ${only.includes('*') ? 'NAMESPACE' : only}`;
  const notes = ways.map(
    ({ name, title, cost, match }) =>
      `${title}; ${match.length === 0 ? cost : `to require votes: ${govern} --cover ${name}`}`,
  );
  const summary = `open from outside: ${someOf([...new Set(ways.map(({ name }) => name))])}`;
  return { ...layer, state: 'missing', summary, found: notes.join(' | '), notes };
}
