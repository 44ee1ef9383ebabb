import { selectsLabels } from '../../../../src/change/index.ts';
import { at, listAt, member, textAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { withWarning, type PredictedRequest } from './canonical.ts';
import { ANY_NAMESPACE } from './predict-request.ts';

const CONFIGURATIONS = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  resource: 'mutatingwebhookconfigurations',
  kind: 'MutatingWebhookConfiguration',
  isNamespaced: false,
};

const isNamespace = ({ resource }: PredictedRequest): boolean =>
  resource.group === '' && resource.resource === 'namespaces';
const isConfiguration = ({ resource }: PredictedRequest): boolean =>
  resource.group === CONFIGURATIONS.group && resource.resource === CONFIGURATIONS.resource;

/**
 * Adds a warning to each request for which the API server will call other mutating webhooks than it did for the prediction: because the release
 * creates or labels its namespace, or brings the webhook, or because no dry run was possible.
 */
export async function withWebhookWarnings(
  kube: KubeApi,
  requests: readonly PredictedRequest[],
): Promise<readonly PredictedRequest[]> {
  const namespaces = new Map(requests.filter(isNamespace).map((one) => [one.name, one]));
  const inSource = requests.filter(isConfiguration);
  const isUnsure = (one: PredictedRequest): boolean =>
    one.object !== null &&
    !isConfiguration(one) &&
    (one.isComputed === true || inSource.length > 0 || namespaces.has(one.namespace));
  if (!requests.some(isUnsure)) return requests;
  const now = await ifReadable(kube.list(CONFIGURATIONS, ''));
  const later = new Map<string, JsonObject | null>([
    ...(now ?? []),
    ...inSource.map((one) => [one.name, one.object] as const),
  ]);
  const live = async (name: string): Promise<JsonObject | undefined> =>
    name === '' ? undefined : kube.get(`/api/v1/namespaces/${encodeURIComponent(name)}`).catch(() => undefined);
  return Promise.all(
    requests.map(async (one) => {
      if (!isUnsure(one)) return one;
      const own = namespaces.get(one.namespace);
      if (now === undefined && (one.isComputed === true || own?.old === null))
        return withWarning(
          one,
          'a mutating webhook may change it, and you are not allowed to list these webhooks to check',
        );
      const tried = await live(own?.old === null ? ANY_NAMESPACE : one.namespace);
      const seen = new Set(one.isComputed === true ? [] : calledWebhooks(now ?? [], one, tried));
      const names = [...seen.symmetricDifference(new Set(calledWebhooks(later, one, own?.object ?? tried)))];
      if (names.length === 0) return one;
      const warning = `the effect of the mutating webhook ${names.join(', ')} cannot be predicted. If it changes the object, you will need another vote; to avoid this, release namespaces, CRDs and webhooks first`;
      return withWarning(one, warning);
    }),
  );
}

/** As `WEBHOOK (CONFIGURATION)`. Match conditions are not evaluated, so this may name too many. */
function calledWebhooks(
  configurations: Iterable<readonly [string, JsonObject | null]>,
  { operation, resource, object }: PredictedRequest,
  namespace: JsonObject | undefined,
): readonly string[] {
  const has = (rule: Json, field: string, value: string): boolean =>
    listAt(rule, field).some((one) => one === value || one === '*' || one === '*/*');
  const isCalled = (webhook: Json): boolean =>
    listAt(webhook, 'rules').some(
      (rule) =>
        has(rule, 'operations', operation) &&
        has(rule, 'apiGroups', resource.group) &&
        has(rule, 'resources', resource.resource),
    ) &&
    selects(member(webhook, 'objectSelector'), object) &&
    (namespace === undefined || selects(member(webhook, 'namespaceSelector'), namespace));
  return [...configurations].flatMap(([name, configuration]) =>
    listAt(configuration, 'webhooks')
      .filter(isCalled)
      .map((webhook) => `${textAt(webhook, 'name')} (${name})`),
  );
}

export const selects = (selector: Json | undefined, object: Json): boolean =>
  selectsLabels(selector, at(object, 'metadata', 'labels'));
