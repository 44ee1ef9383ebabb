import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { EtcdClient, keyBytes } from '../../../src/etcd/transfer/etcd-client.ts';
import type { NodeState } from '../../../tools/playground/state.ts';
import { storeAddress } from '../../../tools/playground/store.ts';
import type { Plain } from '../../unit/change/reviews.ts';
import { allFindings } from '../harness/findings.ts';
import { createNamespace } from '../harness/objects.ts';
import { untilCurrent } from '../harness/log-of.ts';
import type { World } from '../harness/with-playground.ts';
import { ADOPTED, NS, WORKLOADS } from './template-workloads.ts';

const WAIT = { timeout: 120_000, interval: 500 };

/** Alice needs no votes here. The signers ask only whether a workload has a record, not how it got one. */
const standard: Plain = namespacePolicy(NS, { approvals: 2 }).spec;
const POLICY = { ...standard, exclude: [{ users: ['alice'], namespaces: [NS] }], templates: 'enforce' };

/** For a playground on the store, with controllers. */
export function enforcedTemplates(world: World): void {
  const node = (index: number): NodeState => world.playground.state.nodes[index] as NodeState;

  async function kubectl(line: string, items: readonly Plain[] = [], user = 'alice'): Promise<string> {
    const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const args = ['-n', NS, ...line.split(' ')];
    const { code, stdout, stderr } = await world.playground.kubectl(user, args, { stdin, timeoutMs: WAIT.timeout });
    expect(code, `${line}: ${stderr}`).toBe(0);
    return stdout;
  }

  async function list(resource: string, app: string): Promise<Plain[]> {
    return JSON.parse(await kubectl(`get ${resource} -l app=${app} -o json`)).items;
  }

  async function untilImages(expected: Readonly<Record<string, string>>): Promise<void> {
    const images = async (): Promise<object> => {
      const pods: Plain[] = JSON.parse(await kubectl('get pods -o json')).items;
      const imagesOf = ({ spec }: Plain): string => spec.containers.map(({ image }: Plain) => image).join('+');
      const byApp = Map.groupBy(pods, ({ metadata }) => metadata.labels.app);
      return Object.fromEntries([...byApp].map(([app, all]) => [app, [...new Set(all.map(imagesOf))].join(' ')]));
    };
    await expect.poll(images, WAIT).toMatchObject(expected);
  }

  async function refusedWrites(): Promise<readonly string[]> {
    const metrics = await (await fetch(`http://127.0.0.1:${node(0).ports.metrics}/metrics`)).text();
    return metrics.match(/^kubectl_chain_store_api_requests_total\{method="Txn",code="(?!OK).*/gm) ?? [];
  }

  /** Without the reports: a slow observer may still add its own to the finding of an earlier test. */
  async function found(): Promise<readonly object[]> {
    return (await allFindings(world.committee.reader)).map(({ kind, subject, objects }) => ({
      kind,
      subject,
      objects: new Set(objects.map(({ resource, namespace, name }) => `${resource} ${namespace}/${name}`)),
    }));
  }

  /** Writes an edited object straight to the node of another organisation. Answers `stored`, or the refusal. */
  async function put(original: Plain | undefined, edit: (object: Plain) => unknown): Promise<string> {
    const client = new EtcdClient(storeAddress(world.playground.layout, node(2)));
    onTestFinished(() => client.close());
    const keyOf = ({ kind, metadata }: Plain) => keyBytes(`/registry/${kind.toLowerCase()}s/${NS}/${metadata.name}`);
    const [stored] = (await client.call('Range', { key: keyOf(original ?? {}) })).kvs;
    const object: Plain = JSON.parse(String(stored?.value));
    edit(object);
    const key = keyOf(object);
    const modRevision = object['metadata'].name === original?.['metadata'].name ? (stored?.modRevision ?? 0) : 0;
    const success = [{ requestPut: { key, value: Buffer.from(JSON.stringify(object)) } }];
    return client.call('Txn', { compare: [{ key, target: 2, modRevision }], success }).then(
      ({ succeeded }) => (succeeded ? 'stored' : 'conflict'),
      (error: Error) => error.message,
    );
  }

  let copies = 0;
  const copy = (original: Plain | undefined, edit: (object: Plain) => unknown = () => {}): Promise<string> =>
    put(original, (object) => {
      // A Job has both in its labels too.
      const { name, uid } = object['metadata'];
      const text = JSON.stringify(object).replaceAll(name, `${name}${++copies}`).replaceAll(uid, randomUUID());
      Object.assign(object, JSON.parse(text));
      delete object['spec']?.nodeName;
      if (object['kind'] === 'Pod') object['status'] = { phase: 'Pending' };
      edit(object);
    });

  test('with enforced templates, every controller rolls out and back without a refused write or a finding', async () => {
    const { playground, committee } = world;
    const [refused, findings] = [await refusedWrites(), await found()];
    await createNamespace(playground, NS);
    await kubectl('create -f -', ADOPTED, 'admin');
    await untilImages({ web: 'main:1' });
    await committee.enforce(NS, POLICY);

    await kubectl('create -f -', WORKLOADS);
    await kubectl('set image deployment/web main=main:2');
    const first = Object.fromEntries(['agent', 'db', 'legacy', 'nightly', 'shards'].map((app) => [app, 'main:1']));
    await untilImages({ ...first, web: 'main:2', meshed: 'main:1+proxy:1' });
    await kubectl('rollout status statefulset/db');
    await kubectl('rollout undo deployment/web');
    await kubectl('set image statefulset/db daemonset/agent main=main:2');
    await untilImages({ web: 'main:1', agent: 'main:2', db: 'main:1 main:2' });
    // It is below the partition, so it comes back from the old ControllerRevision.
    await kubectl('delete pod db-0');
    await untilImages({ db: 'main:1 main:2' });
    const { stderr } = await playground.chain('alice', ['propose', 'govern', NS, '--replace', '--dry-run']);
    expect.soft(stderr).toMatch(/found \d+ objects[^]*The store refuses a Pod/);
    await kubectl('patch statefulset db -p {"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}');
    await kubectl('rollout status statefulset/db');
    await untilImages({ db: 'main:2' });
    expect(await list('pvc,resourceclaims', 'legacy')).toHaveLength(2);

    expect(await refusedWrites()).toEqual(refused);
    expect(await found()).toEqual(findings);
  });

  test('P1 the store refuses what does not lead back to a template', async () => {
    const mutations = { paths: ['/spec/containers/[name=proxy]/**'], images: ['proxy:*'] };
    await world.committee.enforce(NS, { ...POLICY, mutations });
    // These writes go around the webhooks and their read barrier.
    for (const node of world.playground.state.nodes.keys()) await untilCurrent(world.playground, node);
    const [pod, ...sets] = await list('pods,replicasets', 'web');
    const [meshed] = await list('pods', 'meshed');
    const [claim, , revision] = await list('pvc,controllerrevisions', 'db');
    const [job] = await list('jobs', 'nightly');
    const swap = ({ spec }: Plain): unknown => (spec.containers.at(-1).image = 'other');
    const forged = {
      'another image': copy(pod, swap),
      'another sidecar': copy(meshed, swap),
      'an owner that does not exist': copy(pod, ({ metadata }) => (metadata.ownerReferences[0].uid = 'none')),
      'a mirror Pod': copy(pod, ({ metadata }) => (metadata.annotations['kubernetes.io/config.mirror'] = 'x')),
      'a ReplicaSet first': copy(sets[0], ({ spec }) => swap(spec.template)),
      'a Job first': copy(job, ({ spec }) => swap(spec.template)),
      'a new ControllerRevision': copy(revision, ({ data }) => swap(data.spec.template)),
      'a changed ControllerRevision': put(revision, ({ data }) => swap(data.spec.template)),
      'a claim of no Pod': copy(claim),
    };
    for (const [what, answer] of Object.entries(forged)) expect.soft(await answer, what).toMatch(/permission.denied/i);
    for (const original of [pod, meshed, job]) expect(await copy(original)).toBe('stored');
    await kubectl('delete cronjob nightly');
  });
}
