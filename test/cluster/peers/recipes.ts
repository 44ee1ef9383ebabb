import { describe, expect, test } from 'vitest';
import { createNamespace } from '../harness/objects.ts';
import { deployment, job, manifest, Pipeline, poolDefinition, recipe, TIMEOUT_MS } from '../harness/pipeline.ts';
import type { World } from '../harness/with-playground.ts';

type Programs = Readonly<Record<'helm' | 'helm4' | 'argocd' | 'flux', string>>;

const configMap = (name: string, namespace: string, data: object = {}): object =>
  manifest('v1', 'ConfigMap', { name, namespace }, { data });

/** Keeps the password that exists, as many charts do. */
const SECRET = `apiVersion: v1
kind: Secret
metadata: {name: db}
data:
  password: {{ dig "data" "password" (.Values.password | default (randAlphaNum 12) | b64enc) (lookup "v1" "Secret" .Release.Namespace "db") }}`;

export function describeRecipes(world: World, programs: () => Programs): void {
  /** With `crds/`, `lookup`, an object that Helm keeps, and a delete hook. */
  async function helm(person: string, tool: 'helm' | 'helm4'): Promise<void> {
    const pipeline = new Pipeline(world, person, { helm: programs()[tool] });
    // Both run at once.
    const [namespace, group] = [`prod-web-${tool}`, `${tool}.example.org`];
    const own = (heading: string): string =>
      recipe(heading).replaceAll('prod-web', namespace).replaceAll('--install', '--install --create-namespace');
    const chart = (size: number, password: string): void => {
      pipeline.write('chart/values.yaml', { password });
      pipeline.write(
        'chart/templates/all.yaml',
        SECRET,
        manifest(`${group}/v1`, 'Pool', { name: 'main' }, { spec: { size } }),
        manifest('v1', 'ConfigMap', { name: 'kept', annotations: { 'helm.sh/resource-policy': 'keep' } }),
        manifest('v1', 'ConfigMap', { name: 'farewell', annotations: { 'helm.sh/hook': 'pre-delete' } }),
      );
    };
    pipeline.write('chart/Chart.yaml', { apiVersion: 'v2', name: 'web', version: '1.0.0' });
    pipeline.write('chart/crds/pools.yaml', poolDefinition(group, { v1: { size: { type: 'integer' } } }));

    chart(1, '');
    const random = await pipeline.run(own('In a pipeline'));
    expect([random.code, random.stderr]).toEqual([1, expect.stringContaining('secrets/db (/data/password)') as string]);
    chart(1, 'open sesame');
    await pipeline.oneRound(own('In a pipeline'));
    chart(2, '');
    await pipeline.oneRound(own('In a pipeline'));
    await pipeline.oneRound(own('Uninstall'));
    expect(await pipeline.passes(`kubectl get pools.${group},secrets,configmaps -n ${namespace} -o name`)).toBe(
      'configmap/farewell\nconfigmap/kept\nconfigmap/kube-root-ca.crt\n',
    );
  }

  /** Two revisions of apps/NAME; the second has a ConfigMap less. The first is proposed like an upgrade of an application without objects. */
  async function gitops(
    pipeline: Pipeline,
    { heading, name, sync }: Readonly<Record<'heading' | 'name' | 'sync', string>>,
    objectsOf: (version: number) => readonly object[],
  ): Promise<void> {
    const namespace = `prod-${name}`;
    const all = (version: number): readonly object[] =>
      version === 0 ? [] : [...objectsOf(version), ...(version === 1 ? [configMap('former', namespace)] : [])];
    for (const version of [1, 2]) {
      for (const [folder, objects] of [
        [`previous/apps/${name}`, all(version - 1)],
        [`apps/${name}`, all(version)],
      ] as const) {
        pipeline.write(`${folder}/kustomization.yaml`, { resources: ['objects/all.yaml'] });
        pipeline.write(`${folder}/objects/all.yaml`, ...objects);
      }
      await pipeline.oneRound(recipe(heading).replaceAll(/^git .*\n/gm, ''));
      expect(await pipeline.passes(`${sync} -name=${name} apps/${name}/objects`)).not.toContain('proposal/');
    }
    expect(await pipeline.passes(`kubectl get configmap former -n ${namespace} --ignore-not-found`)).toBe('');
  }

  describe('P1 one round of votes by the recipes of docs/guides', { timeout: TIMEOUT_MS }, () => {
    test.concurrent('Helm 3: a random value is named; crds/, lookup, uninstall', () => helm('alice', 'helm'));
    test.concurrent('Helm 4: a random value is named; crds/, lookup, uninstall', () => helm('bob', 'helm4'));

    test.concurrent('Argo CD with hooks', async () => {
      const namespace = 'prod-billing';
      await createNamespace(world.playground, namespace, 'admin');
      const hook = (event: string, policy: string): object => ({
        ...{ name: 'migrate', namespace },
        annotations: { 'argocd.argoproj.io/hook': event, 'argocd.argoproj.io/hook-delete-policy': policy },
      });
      const tool = { heading: 'Argo CD', name: 'billing', sync: `argocd -namespace=${namespace}` };
      await gitops(new Pipeline(world, 'carol', programs()), tool, (version) => [
        job(hook('PreSync', 'BeforeHookCreation'), `migrate:${version}`),
        configMap('settings', namespace, { version: `${version}` }),
        manifest('v1', 'ConfigMap', hook('PostSync', 'HookSucceeded'), { data: { version: `${version}` } }),
      ]);
    });

    test.concurrent('Flux with a Namespace', () => {
      const tool = { heading: 'Flux', name: 'search', sync: 'flux -namespace=flux-system -inventory=inventory.json' };
      return gitops(new Pipeline(world, 'dave', programs()), tool, (version) => [
        manifest('v1', 'Namespace', { name: 'prod-search' }),
        deployment('prod-search', { app: 'web' }, `web:${version}`),
      ]);
    });

    describe('by the same people, afterwards', () => {
      test.concurrent('a pull request without a key, then kubectl', async () => {
        const pipeline = new Pipeline(world, 'alice');
        pipeline.write('overlays/prod/kustomization.yaml', { resources: ['all.yaml'] });
        pipeline.write(
          'overlays/prod/all.yaml',
          manifest('v1', 'Namespace', { name: 'prod-shop' }),
          manifest('v1', 'Secret', { name: 'db', namespace: 'prod-shop' }, { data: { password: 'c2VzYW1l' } }),
          configMap('free', 'default'),
        );
        const { code, stdout, stderr } = await pipeline.run(recipe('Pull requests'), '');
        expect([code, stdout], stderr).toEqual([0, 'proposal for 2 changes would be needed (dry run)\n']);
        expect(stderr).toContain('+ secret prod-shop/db');
        expect(stderr).not.toContain('c2VzYW1l');
        await pipeline.oneRound(recipe('kubectl in a pipeline'));
      });

      test.concurrent('a CRD upgraded with its object: a default, a field and a value, a version', async () => {
        const [pipeline, namespace, group] = [new Pipeline(world, 'bob'), 'prod-pools', 'upgraded.example.org'];
        await createNamespace(world.playground, namespace, 'admin');
        const write = (versions: Readonly<Record<string, object>>, spec: object): void => {
          pipeline.write('crd.yaml', poolDefinition(group, versions));
          const apiVersion = `${group}/${Object.keys(versions).at(-1)}`;
          pipeline.write('pool.yaml', manifest(apiVersion, 'Pool', { name: 'main', namespace }, { spec }));
        };
        // The new schema is served when the dry run no longer complains, and shows its default.
        const apply = (shown: string, flags = ''): string => `kubectl apply -f crd.yaml
          until kubectl apply -f pool.yaml --dry-run=server -o json ${flags} | grep -q '${shown}'; do sleep 0.2; done
          kubectl apply -f pool.yaml ${flags}`;
        const text = { type: 'string' };
        write({ v1: { size: { ...text, enum: ['s'] }, gone: text } }, { size: 's', gone: 'soon' });
        await pipeline.passes(apply('soon', '--context=admin'));
        const first = { size: { ...text, enum: ['s', 'm'] }, gone: text, mode: { ...text, default: 'fast' } };
        const second = { size: first.size, mode: first.mode, zone: text };
        for (const [versions, spec, shown] of [
          [{ v1: first }, { size: 'm', gone: 'soon' }, 'fast'],
          [{ v1: second, v2: second }, { size: 'm', zone: 'north' }, 'north'],
        ] as const) {
          write(versions, spec);
          await pipeline.oneRound('kubectl chain propose change -f crd.yaml -f pool.yaml --yes');
          await pipeline.passes(apply(shown));
        }
      });

      test.concurrent('a webhook that selects a new namespace is named before the vote', async () => {
        const pipeline = new Pipeline(world, 'carol');
        const webhook = {
          ...{ name: 'pin.example.org', admissionReviewVersions: ['v1'], sideEffects: 'None' },
          clientConfig: { service: { name: 'pin', namespace: 'default' } },
          rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
          namespaceSelector: { matchExpressions: [{ key: 'pin', operator: 'In', values: ['yes'] }] },
        };
        const kind = ['admissionregistration.k8s.io/v1', 'MutatingWebhookConfiguration'] as const;
        pipeline.write('webhook.yaml', manifest(...kind, { name: 'pin' }, { webhooks: [webhook] }));
        await pipeline.passes('kubectl apply -f webhook.yaml');
        const propose = (pin: string): Promise<string> => {
          const name = 'prod-pinned';
          pipeline.write(
            'all.yaml',
            manifest('v1', 'Namespace', { name, labels: { pin } }),
            configMap('settings', name),
          );
          return pipeline.passes('kubectl chain propose change -f all.yaml --dry-run');
        };
        expect(await propose('yes')).toMatch(/warning: configmaps\/settings: .* webhook pin\.example\.org/);
        expect(await propose('no')).not.toContain('webhook');
      });
    });
  });
}
