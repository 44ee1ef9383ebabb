/** All that the analysis reads. The API server and the chain state it, never a proposer. */
import { at, listAt, textAt } from '../../change/json.ts';
import { utf8Decode } from '../../codec/index.ts';
import { ACCOUNT_PREFIX } from '../../governance/accounts.ts';
import { TOKEN_SECRET } from '../../governance/rights.ts';
import { actingTeams } from '../../modules/committee/teams.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { ClusterRecord, Member, Organisation, Team, UserBinding } from '../../types/chain.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { GateScopes } from '../../types/zone.ts';
import { gateScopesOf, type ProvenScopes } from '../chain/gate-scopes.ts';
import { evaluateOnState, organisations, userBindings } from '../chain/state-documents.ts';
import { listerOf } from '../cluster/list-of.ts';
import { nameOf } from '../cluster/objects.ts';
import { surveyOf, type Survey } from '../cluster/survey.ts';
import type { Rules } from '../coverage/requests.ts';
import { ADMISSION, CONFIGURATIONS, entriesOf, isGate } from '../cluster/configurations.ts';
import type { ChainAccess } from '../sources.ts';
import type { ClusterReader } from '../cluster/reader.ts';
import { readPages, type PageFacts } from './page-places.ts';

export interface People {
  readonly orgs: readonly {
    readonly name: string;
    readonly members: readonly Pick<Member, 'name' | 'roles' | 'frozen'>[];
  }[];
  readonly bindings: readonly Pick<UserBinding, 'user' | 'org' | 'member'>[];
  /** With the committee in those for which it has stepped in. */
  readonly teams?: readonly Team[];
  /** The same organisations with all that a vote counts. Absent before the chain exists. */
  readonly electorate?: readonly Organisation[];
}

export interface Facts extends Survey {
  readonly rules: Rules;
  readonly people: People;
  /** The labels of each namespace. */
  readonly namespaces: ReadonlyMap<string, Json | undefined>;
  /** Undefined before its installation. */
  readonly gate: JsonObject | undefined;
  /** Absent if the rules are only planned, so that no gate can have them yet. */
  readonly scopes?: GateScopes;
  /** Where the pods that answer the gate run. */
  readonly chainNamespace: string | undefined;
  /** Those of `chainNamespace`. */
  readonly networkPolicies: readonly JsonObject[];
  readonly mutatingWebhooks: readonly Json[];
  /** The names of the Secrets that hold a token, by user. */
  readonly tokenSecrets: ReadonlyMap<string, readonly string[]> | undefined;
  readonly pages?: readonly PageFacts[];
  /** The resources that the user may not list. */
  readonly unread: readonly string[];
}

export async function peopleOf(chain: ChainAccess, cluster: ClusterId): Promise<People> {
  const [bindings, orgs, teams] = await Promise.all([
    userBindings(chain.reader, cluster),
    organisations(chain),
    evaluateOnState(chain.reader, actingTeams),
  ]);
  return { orgs, electorate: orgs, bindings, teams };
}

/** The facts under the rules in force, for these namespaces. */
export async function presentFacts(
  chain: ChainAccess,
  kube: ClusterReader,
  rules: Rules & { readonly cluster: ClusterRecord },
  namespaces: readonly string[],
): Promise<Facts & { readonly scopes: ProvenScopes }> {
  const [people, survey, scopes] = await Promise.all([
    peopleOf(chain, rules.cluster.name),
    surveyOf(kube, namespaces),
    gateScopesOf(chain.reader, rules.cluster),
  ]);
  return { ...(await readFacts(kube, rules, people, survey)), scopes };
}

export async function readFacts(
  kube: ClusterReader,
  rules: Rules,
  people: People,
  { rbac, clusterScoped }: Survey,
): Promise<Facts> {
  const list = listerOf(kube);
  const [namespaces, validating, mutating, secrets] = await Promise.all([
    list('/api/v1/namespaces'),
    list(CONFIGURATIONS),
    list(`${ADMISSION}/mutatingwebhookconfigurations`),
    tokenSecretsOf(kube),
  ]);
  const gate = validating?.find(isGate);
  const chainNamespace =
    textAt(entriesOf(gate)[0], 'clientConfig', 'service', 'namespace') || rules.cluster.chainNamespace;
  const networkpolicies =
    chainNamespace === undefined
      ? []
      : await list(`/apis/networking.k8s.io/v1/namespaces/${chainNamespace}/networkpolicies`);
  const hasPasskeys = rules.policies.some(({ spec }) => spec.require.passkeys !== undefined);
  const pages = await readPages(list, people.electorate ?? [], chainNamespace);
  const read = {
    namespaces,
    'webhook configurations': validating && mutating,
    secrets,
    networkpolicies,
    "the voting page's services and ingresses":
      hasPasskeys && pages.some(({ isPartial }) => isPartial) ? undefined : pages,
  };
  return {
    rules,
    people,
    rbac,
    clusterScoped,
    namespaces: new Map(
      namespaces?.map((one) => [nameOf(one), at(one, 'metadata', 'labels')]) ??
        ['kube-system', ...rbac.namespaces].map((name) => [name, undefined]),
    ),
    gate,
    chainNamespace,
    networkPolicies: networkpolicies ?? [],
    mutatingWebhooks: (mutating ?? []).flatMap((one) => listAt(one, 'webhooks')),
    tokenSecrets: secrets,
    pages,
    unread: [...rbac.unread, ...Object.entries(read).flatMap(([name, found]) => (found === undefined ? [name] : []))],
  };
}

/** kubectl prints only names, so no token reaches this process. */
async function tokenSecretsOf(kube: ClusterReader): Promise<Facts['tokenSecrets']> {
  const account = String.raw`{.metadata.namespace}:{.metadata.annotations.kubernetes\.io/service-account\.name}`;
  const { code, stdout } = await kube.attempt([
    ...['get', 'secrets', '--all-namespaces', `--field-selector=type=${TOKEN_SECRET}`],
    String.raw`--output=jsonpath={range .items[*]}${account} {.metadata.name}{"\n"}{end}`,
  ]);
  if (code !== 0) return undefined;
  const rows = Map.groupBy(utf8Decode(stdout).matchAll(/^(\S+) (\S+)$/gm), ([, name]) => `${ACCOUNT_PREFIX}${name}`);
  return new Map([...rows].map(([user, own]) => [user, own.map(([, , secret = '']) => secret)]));
}
