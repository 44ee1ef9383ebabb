import type { KubeObject } from '../../harness/objects.ts';
import { until } from '../../harness/outage.ts';
import { STRATEGIC_PATCH } from '../../mutations/rows/manifests.ts';
import { has } from '../../mutations/stage.ts';
import { isCustom, typeOf } from '../kinds/catalogue.ts';
import { orderDefinition } from '../kinds/custom.ts';
import { word } from '../kinds/kind.ts';
import { ofType, SERVICE_TYPES } from '../kinds/network.ts';
import { WAIT_MS } from '../run.ts';
import { only, type Act, type Actor } from './actor.ts';
import { dropLastApplied } from './writes.ts';

export const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

const SCALABLE = ['Deployment', 'StatefulSet', 'ReplicaSet', 'ReplicationController'];
const ROLLING = ['Deployment', 'StatefulSet', 'DaemonSet'];

const scale = (actor: Actor, replicas: number) => actor.send('PATCH', `${actor.path}/scale`, { spec: { replicas } });

/** An autoscaler raises the replicas to its minimum without any metrics. */
async function autoscale(actor: Actor): Promise<void> {
  const { kind, name, namespace } = actor.subject;
  const autoscalers = `/apis/autoscaling/${actor.random.pick(['v1', 'v2'])}/namespaces/${namespace}/horizontalpodautoscalers`;
  // The controller also accepts a kind in lower case.
  const target = { apiVersion: actor.apiVersion, kind: actor.random.pick([kind.kind, kind.kind.toLowerCase()]), name };
  const spec = { scaleTargetRef: target, minReplicas: 2, maxReplicas: 3 };
  if (!(await actor.patch({ spec: { replicas: 1 } })).ok) return;
  if (!(await actor.send('POST', autoscalers, { metadata: { name }, spec })).ok) return;
  await until('the autoscaler scales', async () => !has(1, 'spec', 'replicas')(await actor.read()), WAIT_MS);
  await actor.send('DELETE', `${autoscalers}/${name}`);
}

async function removePod(actor: Actor): Promise<void> {
  const pods = `/api/v1/namespaces/${actor.subject.namespace}/pods`;
  const list = await actor.read(`${pods}?labelSelector=app=${actor.subject.name}`);
  const name = (list?.['items'] as KubeObject[] | undefined)?.[0]?.metadata?.name;
  if (name === undefined) return;
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  if (actor.random.chance(0.5)) await actor.send('DELETE', `${pods}/${name}`);
  else await actor.send('POST', `${pods}/${name}/eviction`, eviction);
}

const patchPod = (actor: Actor, subresource: string, spec: object) =>
  actor.send('PATCH', `${actor.path}${subresource}`, { spec }, STRATEGIC_PATCH);

async function resize(actor: Actor): Promise<void> {
  // Unlike kwok, a kubelet that supports resizing reports the resources of its containers.
  const containerStatuses = [{ name: 'main', state: { running: {} }, resources: {} }];
  await actor.send('PATCH', `${actor.path}/status`, { status: { containerStatuses } });
  const requests = { cpu: `${actor.random.between(1, 9)}m` };
  await patchPod(actor, '/resize', { containers: [{ name: 'main', resources: { requests } }] });
}

/** Acts that exist only for some kinds. */
export const OPERATIONS: readonly Act[] = [
  {
    name: 'scale',
    weight: 12,
    isFor: only(...SCALABLE, 'Order'),
    play: (actor) => scale(actor, actor.random.below(3)),
  },
  { name: 'an autoscaler comes and goes', weight: 12, isFor: only(...SCALABLE), play: autoscale },
  { name: 'evict or delete a Pod', weight: 10, isFor: only(...SCALABLE, 'DaemonSet', 'Job'), play: removePod },
  { name: 'change the deployment tool in a rollout', weight: 15, isFor: only(...ROLLING), play: dropLastApplied },
  {
    name: 'restart or undo a rollout',
    weight: 8,
    isFor: only(...ROLLING),
    play: (actor) =>
      actor.kubectl([
        'rollout',
        actor.random.pick(['restart', 'undo']),
        typeOf(actor.subject.kind),
        actor.subject.name,
      ]),
  },
  {
    name: 'change the type',
    weight: 60,
    isFor: only('Service'),
    play: (actor) => actor.patch({ spec: ofType(actor.random.pick(SERVICE_TYPES)) }),
  },
  {
    name: 'report a load balancer',
    weight: 10,
    isFor: only('Service', 'Ingress'),
    play: (actor) =>
      actor.send('PATCH', `${actor.path}/status`, {
        status: { loadBalancer: { ingress: [{ hostname: `${word(actor.random)}.invalid` }] } },
      }),
  },
  {
    name: 'set the image',
    weight: 20,
    isFor: only('Pod'),
    play: (actor) => patchPod(actor, '', { containers: [{ name: 'main', image: word(actor.random) }] }),
  },
  {
    name: 'debug',
    weight: 20,
    isFor: only('Pod'),
    play: (actor) =>
      patchPod(actor, '/ephemeralcontainers', { ephemeralContainers: [{ name: word(actor.random), image: 'debug' }] }),
  },
  { name: 'resize', weight: 20, isFor: only('Pod'), play: resize },
  {
    name: 'request a token',
    weight: 20,
    isFor: only('ServiceAccount'),
    play: (actor) => actor.send('POST', `${actor.path}/token`, { spec: {} }),
  },
  {
    name: 'approve',
    weight: 30,
    isFor: only('CertificateSigningRequest'),
    play: (actor) =>
      actor.send('PATCH', `${actor.path}/approval`, { status: { conditions: [{ type: 'Approved', status: 'True' }] } }),
  },
  {
    name: 'report a status',
    weight: 12,
    isFor: isCustom,
    play: (actor) => actor.send('PATCH', `${actor.path}/status`, { status: { replicas: actor.random.below(9) } }),
  },
  {
    name: 'upgrade the CRD',
    weight: 8,
    isFor: isCustom,
    play(actor) {
      const { kind } = actor.subject;
      const spec = orderDefinition(kind.group, kind.namespaced, actor.random);
      return actor.send('PATCH', `${DEFINITIONS}/${typeOf(kind)}`, { spec });
    },
  },
];
