/** Says why the API server got no canary from a webhook, and which port a firewall must open. */
import { at, textAt } from '../../../../src/change/index.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { itemsOf } from '../../../../src/review/cluster/configurations.ts';
import { urlOf } from './settings.ts';
import { statusIn, webhookFailureIn } from '../../../../src/review/cluster/api-status.ts';

/** `answer`: the API server's refusal of the canary; '' if it was admitted. */
export async function unreachableHook(
  kube: KubeApi,
  hook: string,
  entry: JsonObject,
  answer: string,
): Promise<ChainError> {
  const { hostname, port } = new URL(urlOf(entry));
  const service = at(entry, 'clientConfig', 'service');
  const target = service === undefined ? `port ${port || 443} of ${hostname}` : await podsOf(kube, service);
  return new ChainError('CLI_HOOK_UNREACHABLE', {
    hook,
    target,
    reason:
      webhookFailureIn(answer) || 'the server at that address admitted a test request that the webhook must refuse',
    remedy: `Neither the gate nor its roles were written. ${remedyFor(answer, hook, target)}`,
  });
}

function remedyFor(answer: string, hook: string, target: string): string {
  if (answer === '') return `The address must lead to nodes of webhook ${hook}.`;
  const { causes } = statusIn(answer);
  if (causes.includes('untrusted-certificate'))
    return "--webhook-ca must contain the CA of each node, and the nodes' certificates must name this host.";
  // The deciding entry fails open, so only its partner reports that the secret was refused.
  if (answer.includes('.confirm.') && /ServiceUnavailable|unable to handle the request/.test(answer))
    return 'A node has answered, but has not accepted the secret path: compare it with webhook.pathSecretFile of the nodes.';
  if (answer.includes('.confirm.') && causes.includes('unknown-path'))
    return 'The nodes must also be reachable at the path /confirm: check the path of the address, and any proxy in front of the nodes.';
  if (causes.includes('unknown-path'))
    return 'The path of the address is wrong: compare it with webhook.pathSecretFile of the nodes.';
  return `Check that the nodes are ready, and that every firewall, security group and NetworkPolicy lets the control plane reach TCP ${target}: see "Firewalls" in docs/reference/network.md.`;
}

/** The control plane connects to the pods, so the port of the Service says nothing about a firewall. */
async function podsOf(kube: KubeApi, reference: Json): Promise<string> {
  const [namespace, name] = [textAt(reference, 'namespace'), textAt(reference, 'name')];
  const [service, slices] = await Promise.all(
    [
      `/api/v1/namespaces/${namespace}/services/${name}`,
      `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?labelSelector=kubernetes.io/service-name%3D${name}`,
    ].map((path) => kube.get(path).catch(() => undefined)),
  );
  const portsOf = (object: Json | undefined): readonly JsonObject[] => (at(object, 'ports') ?? []) as JsonObject[];
  const served = portsOf(at(service, 'spec')).find(({ port }) => port === at(reference, 'port'));
  if (served === undefined) return `port ${JSON.stringify(at(reference, 'port'))} of the Service ${namespace}/${name}`;
  const resolved = itemsOf(slices)
    .flatMap(portsOf)
    .filter((one) => textAt(one, 'name') === textAt(served, 'name'))
    .map(({ port }) => String(Number(port)));
  const ports = allOf([...new Set(resolved)]) || JSON.stringify(served['targetPort']);
  return `port ${ports} of the pods behind the Service ${namespace}/${name}`;
}
