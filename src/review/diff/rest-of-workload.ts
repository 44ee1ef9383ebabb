import { isTokenVolume, type VerifiedBody } from '../../change/index.ts';
import { at, isList, isObject, jsonEqual } from '../../change/json.ts';
import { words } from '../../text/sentence.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { defaultsOf, type Place } from './defaults.ts';
import { sentenceRow, type Row } from './row.ts';
import { containsMultiline, yamlScalar } from './yaml.ts';

// Fields are written as in `defaults.ts`.

const CONTAINER = '(containers|initContainers)';
const PROBE = `${CONTAINER} (liveness|readiness|startup)Probe`;

/** These decide neither what runs nor as whom. Any other field is shown, also one of a later Kubernetes. */
const HARMLESS = [
  '^metadata uid:',
  '^spec (replicas:|selector |strategy )',
  '^metadata annotations (meta\\.helm\\.sh|deployment\\.kubernetes\\.io)/',
  ' metadata annotations kubectl\\.kubernetes\\.io/restartedAt:',
  '(^| )metadata labels (app\\.kubernetes\\.io/|helm\\.sh/chart:)',
  ` ${CONTAINER} imagePullPolicy: IfNotPresent$`,
  ` ${CONTAINER} ports (name|containerPort|protocol):`,
  ` ${CONTAINER} resources (requests|limits) (cpu|memory|ephemeral-storage):`,
  ` ${PROBE} (\\w+(Seconds|Threshold)|(httpGet|tcpSocket|grpc) (path|port|scheme)):`,
].map((pattern) => new RegExp(pattern));

/** If the JSON of the object matches the first pattern, the fields of the second are not harmless: a Pod reads them, or a probe calls another host. */
const EXCEPTIONS = [
  [/"fieldPath":"metadata\.(labels|annotations)/, /(^| )metadata (labels|annotations) /],
  [/"resourceFieldRef":/, / resources /],
  [/"host":/, /Probe (httpGet|tcpSocket) /],
] as const;

/** The API server adds these to every Pod. */
const TOLERATIONS = ['not-ready', 'unreachable'].map((state) => ({
  effect: 'NoExecute',
  key: `node.kubernetes.io/${state}`,
  operator: 'Exists',
  tolerationSeconds: 300,
}));
/** In a body, the random end of the name is masked. */
const isOwnToken = (volume: JsonObject): boolean =>
  volume['name'] === 'kube-api-access-*****' && isTokenVolume({ ...volume, name: 'kube-api-access-xxxxx' });

const TITLE = words('also approved: the rest of the object, which stays as it is (--full shows all)');

/** What an UPDATE leaves of a workload, in a line for each container and one for the Pod. Undefined for any other object. */
export function restOfWorkload(place: Place, body: VerifiedBody): readonly Row[] | undefined {
  const lines = workloadLines(place, body);
  return lines && [sentenceRow(TITLE), ...lines.map((text): Row => ({ kind: 'detail', text }))];
}

/** The same for a new hook or test, with all its labels. Undefined if it has a script, which is easier to read as YAML. */
export function compactWorkload(place: Place, body: VerifiedBody): readonly Row[] | undefined {
  const lines = workloadLines(place, body);
  if (lines === undefined || containsMultiline(body.whole.new)) return undefined;
  return [...lines.map(sentenceRow), { kind: 'fold', reason: 'harmless' }];
}

function workloadLines(place: Place, { whole, changes }: VerifiedBody): readonly string[] | undefined {
  const defaults = defaultsOf(place);
  if (defaults === undefined || whole.new === null) return undefined;
  const json = JSON.stringify(whole.new);
  const exceptions = EXCEPTIONS.filter(([cause]) => cause.test(json)).map(([, paths]) => paths);
  const app = at(whole.new, 'spec', 'selector', 'matchLabels', 'app');
  const isFolded = (path: string, value: string): boolean => {
    if (exceptions.some((paths) => paths.test(path))) return false;
    // The labels of a new Pod decide which Services and NetworkPolicies select it.
    if (whole.old === null && /(^| )metadata labels /.test(path)) return false;
    // No update can change a selector. Another label in it may still give the Pod an identity or a sidecar.
    if (app !== undefined && /(^| )metadata labels app$/.test(path)) return value === yamlScalar(app);
    const field = `${path}: ${value}`;
    // A quoted name or a value could contain any of the patterns.
    const tested = path.endsWith(' imagePullPolicy') ? field : `${path}:`;
    return defaults.has(field) || (!path.includes('"') && HARMLESS.some((harmless) => harmless.test(tested)));
  };
  const hasNewImage = (list: string, name: Json): boolean =>
    changes.some(
      ({ path }) =>
        path.at(-1) === 'image' &&
        at(path.at(-2), 'name') === name &&
        path
          .slice(0, -2)
          .map((step) => yamlScalar(step))
          .join(' ') === list,
    );

  const lines: string[] = [];
  /** In the flow style of YAML; undefined if nothing is left, or if it has a line of its own. */
  const flow = (value: Json, path: string): string | undefined => {
    if (isList(value) && value.length > 0)
      return joined(
        '[]',
        value.map((one) => element(one, path)),
      );
    if (!isObject(value) || Object.keys(value).length === 0)
      return isFolded(path, yamlScalar(value)) ? undefined : yamlScalar(value);
    if (!isList(value['containers'])) return fields(value, path);
    // The second name is a copy that the API server keeps.
    const { serviceAccount, ...pod } = value;
    const text = fields(serviceAccount === pod['serviceAccountName'] ? pod : value, path);
    if (text !== undefined) lines.push(`pod: ${text}`);
    return undefined;
  };
  const fields = (object: JsonObject, path: string): string | undefined =>
    joined(
      '{}',
      Object.entries(object).map(([key, inner]) => {
        const text = flow(inner, `${path} ${yamlScalar(key)}`.trimStart());
        return text && `${yamlScalar(key)}: ${text}`;
      }),
    );
  const element = (value: Json, path: string): string | undefined => {
    const list = path.split(' ').at(-1);
    if (!isObject(value)) return flow(value, path);
    const { name = '', ...others } = value;
    if (list === 'tolerations' && TOLERATIONS.some((usual) => jsonEqual(usual, value))) return undefined;
    if (list === 'volumes' && isOwnToken(value)) return '(the token of its ServiceAccount)';
    if (list === 'env' && Object.keys(others).join() === 'value')
      return `${yamlScalar(name)}: ${yamlScalar(others['value'] as Json)}`;
    if (list !== 'containers' && list !== 'initContainers') return flow(value, path);
    const { image: _image, ...withoutImage } = others;
    const text = fields(hasNewImage(path, name) ? withoutImage : others, path);
    if (text !== undefined) lines.push(`${list.slice(0, -1)} ${yamlScalar(name)}: ${text}`);
    return undefined;
  };
  const outside = fields(whole.new, '');
  return [...lines, ...(outside === undefined ? [] : [`object: ${outside}`])];
}

function joined([open, close]: '[]' | '{}', parts: readonly (string | undefined)[]): string | undefined {
  const left = parts.filter((part) => part !== undefined);
  return left.length === 0 ? undefined : `${open}${left.join(', ')}${close}`;
}
