import { yamlScalar, type VerifiedBody } from '../../../../../src/change/index.ts';
import { at, isList, isObject, textAt } from '../../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../../src/types/json.ts';
import { defaultsOf, type Place } from './defaults.ts';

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

const TITLE = '@@ also approved: the rest of the object (~ harmless fields folded; see --full)';

/** What an UPDATE leaves of a workload, in a line for each container and one for the Pod. Undefined for any other object. */
export function restOfWorkload(place: Place, { whole, changes }: VerifiedBody): readonly string[] | undefined {
  const defaults = defaultsOf(place);
  if (defaults === undefined || whole.new === null) return undefined;
  const selected = labelsIn(at(whole.new, 'spec', 'selector', 'matchLabels'));
  const isFolded = (path: string, value: string): boolean => {
    const field = `${path}: ${value}`;
    const label = /(?:^| )metadata labels (.*)/.exec(path)?.[1];
    // No update can change a selector.
    if (label !== undefined && selected.includes(`${label}: ${value}`)) return true;
    // A quoted name or a value could contain any of the patterns.
    const tested = path.endsWith(' imagePullPolicy') ? field : `${path}:`;
    return defaults.has(field) || (!path.includes('"') && HARMLESS.some((harmless) => harmless.test(tested)));
  };
  const hasNewImage = (container: Json): boolean =>
    changes.some(({ path }) => path.at(-1) === 'image' && at(path.at(-2), 'name') === textAt(container, 'name'));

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
    if (text !== undefined) lines.push(`  pod: ${text}`);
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
    if (list === 'env' && Object.keys(others).join() === 'value')
      return `${yamlScalar(name)}: ${yamlScalar(others['value'] as Json)}`;
    if (list !== 'containers' && list !== 'initContainers') return flow(value, path);
    const { image: _image, ...withoutImage } = others;
    const text = fields(hasNewImage(value) ? withoutImage : others, path);
    if (text !== undefined) lines.push(`  ${list.slice(0, -1)} ${yamlScalar(name)}: ${text}`);
    return undefined;
  };
  const outside = fields(whole.new, '');
  return [TITLE, ...lines, ...(outside === undefined ? [] : [`  object: ${outside}`])];
}

const labelsIn = (labels: Json | undefined): readonly string[] =>
  Object.entries(isObject(labels) ? labels : {}).map(([key, value]) => `${yamlScalar(key)}: ${yamlScalar(value)}`);

function joined([open, close]: '[]' | '{}', parts: readonly (string | undefined)[]): string | undefined {
  const left = parts.filter((part) => part !== undefined);
  return left.length === 0 ? undefined : `${open}${left.join(', ')}${close}`;
}
