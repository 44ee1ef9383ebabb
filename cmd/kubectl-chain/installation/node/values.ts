/** The settings of a node in a pod are the values of the chart. manifests/chart/values.yaml describes each. */
import * as z from 'zod';
import { replicaCountProblem } from '../../../../src/governance/replicas.ts';
import { version } from '../../../../src/version.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import { CHART } from './chart-files.ts';
import { isMap, mergePatch, type Fields } from './merge.ts';
import { refuse } from './refuse.ts';

export type Labels = Readonly<Record<string, string>>;

export type NodeValues = Readonly<{
  org: string;
  replicas: number;
  image: { repository: string; tag: string; digest: string; pullPolicy: string };
  imagePullSecrets: readonly { name: string }[];
  members: Labels;
  votesRequired: number;
  genesis: string;
  keysSecret: string;
  joining: boolean;
  cluster: { name: string; hook: string; observe: boolean; canaries: string; podsRewritten: boolean; apply: boolean };
  observe: { clusters: readonly object[]; secret: string };
  peerAddress: string;
  apiUrl: string;
  port: number;
  webhookPort: number;
  engine: { cometbft: boolean; address: string; sentries: readonly string[] };
  service: { type: string; annotations: Labels; webhook: boolean };
  storage: { size: string; storageClassName: string; folder: string };
  backup: {
    claim: string;
    every: string;
    keep: number;
    recipients: readonly string[];
    upload: {
      to: string;
      clearText: boolean;
      secret: string;
      schedule: string;
      image: string;
      serviceAccount: string;
      podLabels: Labels;
      podAnnotations: Labels;
      env: readonly { name: string }[];
      storageSize: string;
    };
  };
  resources: object;
  notify: { receivers: readonly object[]; secret: string };
  broker: {
    enabled: boolean;
    secret: string;
    member: string;
    nodesCa: string;
    endpoints: readonly string[];
    url: string;
    tlsSecret: string;
    service: { type: string; annotations: Labels };
    storageSize: string;
    resources: object;
  };
  page: {
    url: string;
    nodesCa: string;
    endpoint: string;
    service: { type: string; annotations: Labels };
    resources: object;
  };
  logLevel: string;
  config: Fields;
  env: readonly { name: string }[];
  extraVolumes: readonly { name: string }[];
  extraVolumeMounts: readonly { name: string; mountPath: string }[];
  networkPolicy: { enabled: boolean; webhookFrom: readonly object[] };
  monitoring: { enabled: boolean; labels: Labels; alerts: boolean; dashboard: boolean };
  shared: boolean;
  nodesInNamespace: number;
  podAnnotations: Labels;
  podLabels: Labels;
  nodeSelector: Labels;
  tolerations: readonly object[];
  affinity: object;
  separateMachines: 'auto' | boolean;
  doNotDisrupt: 'auto' | boolean;
  priorityClassName: string;
  assignedIds: 'auto' | boolean;
  podSecurityContext: Fields;
}>;

/** What Helm calls a release. */
export interface NodeSpec {
  readonly name: string;
  readonly namespace: string;
  readonly values: NodeValues;
  /** What `separateMachines: auto` stands for. It is no setting, because each change decides it anew. */
  readonly areApart?: boolean;
}

export const DEFAULT_VALUES = CHART.defaults as NodeValues;

/** In these, an absent key is a choice, such as no memory limit. */
const FREE_FORM = ['resources', 'podSecurityContext'];

function filled(given: unknown, defaults: unknown): unknown {
  if (!isMap(given) || !isMap(defaults)) return given ?? defaults;
  const known = Object.entries(defaults).map(([key, value]): [string, unknown] => [
    key,
    FREE_FORM.includes(key) ? (given[key] ?? value) : filled(given[key], value),
  ]);
  return { ...given, ...Object.fromEntries(known) };
}

/** Completes the values that an earlier version has stored. Checks nothing. */
export const withDefaults = (stored: unknown): NodeValues => filled(stored, DEFAULT_VALUES) as NodeValues;

export const valueAt = (values: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce((found, key) => (isMap(found) ? found[String(key)] : undefined), values);

/** Applies merge patches; null restores a default. Throws CLI_NODE unless the result fits the chart's schema. */
export function patched(values: NodeValues, ...patches: readonly unknown[]): NodeValues {
  const result = withDefaults(patches.reduce(mergePatch, values));
  const [issue] = z.fromJSONSchema(CHART.schema as z.core.JSONSchema.JSONSchema).safeParse(result).error?.issues ?? [];
  if (issue === undefined) return checkedReplicas(result);
  const remedy = 'See all settings with `kubectl chain node settings --all`.';
  if (issue.code !== 'unrecognized_keys') refuse(`setting ${issue.path.join('.')}: ${issue.message}`, remedy);
  const [key = ''] = issue.keys;
  const hint = didYouMean(key, Object.keys(valueAt(DEFAULT_VALUES, issue.path) ?? {}));
  return refuse(`there is no setting ${[...issue.path, key].join('.')}${hint}`, remedy);
}

function checkedReplicas(values: NodeValues): NodeValues {
  const { org, replicas, keysSecret, joining, engine } = values;
  const remedy = 'See docs/install/replicas.md.';
  const problem = replicaCountProblem(org, replicas);
  if (problem !== undefined) refuse(problem, remedy);
  const excluded = { keysSecret: keysSecret !== '', joining, 'engine.cometbft': engine.cometbft };
  for (const [key, isSet] of Object.entries(excluded))
    if (isSet && replicas > 1) refuse(`the setting ${key} is only for a single node, not for replicas`, remedy);
  return values;
}

export const valuesWith = (...patches: readonly unknown[]): NodeValues => patched(DEFAULT_VALUES, ...patches);

export const defaultTag = (hasCometbft: boolean): string => (hasCometbft ? `${version}-cometbft` : version);

export const withImage = (values: NodeValues, reference: string | undefined): NodeValues =>
  reference === undefined
    ? values
    : { ...values, image: { ...values.image, ...imageValues(reference, values.engine.cometbft) } };

/** Splits an image reference. The default tag stays empty, so that it follows `engine.cometbft`. */
export function imageValues(reference: string, hasCometbft = false): Omit<NodeValues['image'], 'pullPolicy'> {
  const [, repository = '', tag = 'latest', digest = ''] = /^(.*?)(?::([^:/@]+))?(?:@(.*))?$/.exec(reference) ?? [];
  return { repository, tag: tag === defaultTag(hasCometbft) ? '' : tag, digest };
}
