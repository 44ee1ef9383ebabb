import { describe, expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { createNamespace } from '../harness/objects.ts';
import { deployment, job, manifest, Pipeline, recipe, TIMEOUT_MS } from '../harness/pipeline.ts';
import type { World } from '../harness/with-playground.ts';

const PROPOSE = 'kubectl chain propose change -f web.yaml --yes';

const claim = (storage: string, mode = 'ReadWriteOnce'): { spec: object } => ({
  spec: { accessModes: [mode], resources: { requests: { storage } } },
});

export function describeRecreation(world: World): void {
  /** The cluster has `old`, and web.yaml has `wanted`. */
  async function changing(
    person: string,
    namespace: string,
    old: readonly object[],
    wanted: readonly object[],
  ): Promise<Pipeline> {
    const pipeline = new Pipeline(world, person);
    await createNamespace(world.playground, namespace, 'admin');
    pipeline.write('old.yaml', ...old);
    pipeline.write('web.yaml', ...wanted);
    await pipeline.passes('kubectl apply -f old.yaml --context=admin');
    return pipeline;
  }

  const selectors = (person: string, namespace: string): Promise<Pipeline> =>
    changing(person, namespace, [deployment(namespace, { app: 'web' })], [deployment(namespace, { tier: 'front' })]);

  describe('P1 deleting an object and creating it again takes one vote', { timeout: TIMEOUT_MS }, () => {
    test.concurrent(
      'a refused replace --force warns, and its advice replaces the proposal of the deletion',
      async () => {
        const pipeline = await selectors('alice', 'prod-replaced');
        const { stderr } = await pipeline.run('kubectl replace --force -f web.yaml');
        const [, advice = ''] = /will not recreate the object.*: (kubectl chain propose .*)/.exec(stderr) ?? [];
        const { id } = await pipeline.oneRound(`${advice.replace('FILE', 'web.yaml')} --yes`);
        expect((await world.committee.proposal(proposalIn(stderr))).state).toBe('SUPERSEDED');
        expect(await pipeline.passes(`kubectl chain show proposal/${id}`)).toMatch(
          /missing until it is created again.*how it differs from the deleted object.*matchLabels\.tier/s,
        );
        await pipeline.passes('kubectl replace --force -f web.yaml');
      },
    );

    test.concurrent('the steps are never split between two proposals; delete and apply', async () => {
      const pipeline = await selectors('bob', 'prod-split');
      const deletion = proposalIn(
        await pipeline.passes('kubectl chain propose delete -f old.yaml --yes -o name 2>/dev/null'),
      );
      await pipeline.passes('kubectl wait -f old.yaml --for=jsonpath={.status.replicas}=1');
      expect((await pipeline.run(PROPOSE)).stderr).toMatch(
        /may stop all its Pods at once.*--recreate deployments\/web/s,
      );
      const recreate = `${PROPOSE} --recreate deployments/web`;
      expect((await pipeline.run(recreate)).stderr).toContain(
        `proposal/${deletion} contains only one of the two steps`,
      );
      await pipeline.passes(`kubectl chain withdraw ${deletion} --yes`);
      await pipeline.oneRound(recreate);
      await pipeline.passes('kubectl delete -f web.yaml; kubectl apply -f web.yaml');
    });

    test.concurrent('by the recipe: a finished Job, beside an ordinary update', async () => {
      const namespace = 'prod-recreated';
      const metadata = { name: 'web', namespace };
      const objects = (n: number): readonly object[] => [
        job(metadata, `migrate:${n}`),
        manifest('v1', 'ConfigMap', metadata, { data: { n: `${n}` } }),
      ];
      const pipeline = await changing('carol', namespace, objects(1), objects(2));
      await pipeline.passes(`kubectl wait job/web -n ${namespace} --for=condition=Complete --timeout=2m`);
      const { id } = await pipeline.oneRound(recipe('Immutable fields'));
      expect((await world.committee.proposal(id)).changeCount).toBe(3);
      expect(await pipeline.passes('kubectl get -f web.yaml -o json')).toMatch(/migrate:2.*"n": "2"/s);
    });

    test.concurrent('nothing that holds data is deleted unasked, or without a way to create it', async () => {
      const metadata = { name: 'web', namespace: 'prod-data' };
      const volume = (mode: string): object => manifest('v1', 'PersistentVolumeClaim', metadata, claim('1Gi', mode));
      const secret = (word: string): object =>
        manifest('v1', 'Secret', metadata, { immutable: true, stringData: { word } });
      const pipeline = await changing(
        'dave',
        'prod-data',
        [volume('ReadWriteOnce'), secret('a')],
        [volume('ReadWriteMany')],
      );
      expect((await pipeline.run(PROPOSE)).stderr).toMatch(/may delete the data on its volume.*--recreate/s);

      pipeline.write('web.yaml', secret('b'));
      const { id } = await pipeline.oneRound(PROPOSE);
      expect((await pipeline.run(`kubectl chain apply ${id} --yes`)).stderr).toContain('only its author knows');
      expect(await pipeline.passes('kubectl get -f web.yaml -o jsonpath={.data.word}')).toBe(btoa('a'));
      await pipeline.passes('kubectl apply --force -f web.yaml');
    });

    test('a larger volume is offered, grows the claims that can grow, and leaves the Pods running', async () => {
      const namespace = 'prod-grown';
      const { spec } = deployment(namespace, { app: 'web' }) as { spec: object };
      const classes = { data: true, logs: false };
      const storage = Object.entries(classes).flatMap(([name, allowVolumeExpansion]) => [
        manifest(
          'storage.k8s.io/v1',
          'StorageClass',
          { name },
          { provisioner: 'example.org/disk', allowVolumeExpansion },
        ),
        ...[0, 1].map((i) =>
          manifest(
            'v1',
            'PersistentVolume',
            { name: `${name}-${i}` },
            {
              spec: {
                accessModes: ['ReadWriteOnce'],
                storageClassName: name,
                capacity: { storage: '1Gi' },
                hostPath: { path: '/disk' },
              },
            },
          ),
        ),
      ]);
      const database = (size: string, more: object = { replicas: 2 }): object => {
        const volumeClaimTemplates = Object.keys(classes).map((name) => ({
          metadata: { name },
          spec: { ...claim(size).spec, storageClassName: name },
        }));
        const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete' };
        return manifest(
          'apps/v1',
          'StatefulSet',
          { name: 'db', namespace },
          {
            spec: { ...spec, ...more, volumeClaimTemplates, persistentVolumeClaimRetentionPolicy },
          },
        );
      };
      const pipeline = await changing('carol', namespace, [...storage, database('1Gi')], [database('2Gi')]);
      const get = (what: string, path: string) =>
        pipeline.passes(`kubectl get ${what} -n ${namespace} -o jsonpath='${path}'`);
      const settled = `kubectl wait sts/db -n ${namespace} --for=jsonpath={.status.readyReplicas}=2 --timeout=2m`;
      await pipeline.passes(settled);
      const pods = await get('pods', '{.items[*].metadata.uid}');
      expect((await pipeline.run(PROPOSE)).stderr).toMatch(
        /logs-db-0 keeps its size of 1Gi, because its StorageClass.*grow data-db-0, data-db-1.*--recreate statefulsets\/db --cascade orphan/s,
      );
      const grow = recipe('Larger volumes of a StatefulSet').replace('--apply', '--apply --yes');
      pipeline.write('db.yaml', database('2Gi', {}));
      expect((await pipeline.run(grow)).stderr).toContain('has 2 replicas, but would be created again with one');

      pipeline.write('db.yaml', database('2Gi'));
      const { id, shown } = await pipeline.oneRound(grow);
      expect(shown).toContain('logs-db-1 keeps its size');
      expect(shown).not.toContain('will restart');
      expect((await world.committee.proposal(id)).changeCount).toBe(4);
      await pipeline.passes(settled);
      expect(await get('pvc', '{..spec.resources.requests.storage}')).toBe('2Gi 2Gi 1Gi 1Gi');

      // Without --apply, the proposal has all that `apply` needs.
      pipeline.write('web.yaml', database('3Gi'));
      const later = await pipeline.oneRound(`${PROPOSE} --recreate statefulsets/db --cascade orphan`);
      await pipeline.passes(`kubectl chain apply ${later.id} --yes; ${settled}`);
      expect(await get('pvc', '{..spec.resources.requests.storage}')).toBe('3Gi 3Gi 1Gi 1Gi');
      expect(await get('pods', '{.items[*].metadata.uid}{..deletionTimestamp}')).toBe(pods);
    });
  });
}
