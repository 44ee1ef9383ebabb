import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ensurePackage } from '../../../tools/control-plane/conda.ts';
import { createNamespace } from '../harness/objects.ts';
import { deployment, manifest, Pipeline, recipe } from '../harness/pipeline.ts';
import type { World } from '../harness/with-playground.ts';
import { assertRuns, governByRecipe } from './story.ts';

const namespace = 'prod-tofu';

/**
 * Two plans for a Deployment that depends on a ConfigMap; the second replaces the ConfigMap.
 * @throws AssertionError unless each takes one round of votes.
 */
export async function playPlans(world: World): Promise<void> {
  const tofu = join(await ensurePackage('opentofu', '1.11.5'), 'bin', 'tofu');
  const plugins = join(await ensurePackage('terraform-provider-kubernetes', '3.1.0'), 'plugins');
  const pipeline = new Pipeline(world, 'alice', { tofu });
  await createNamespace(world.playground, namespace);
  await governByRecipe(world, namespace);
  // The package's directory is named after the provider's address.
  const source = (await pipeline.passes(`cd '${plugins}'; echo */*/kubernetes`)).trim();
  pipeline.write('provider.tf.json', {
    terraform: { required_providers: { kubernetes: { source } } },
    provider: { kubernetes: { config_path: world.playground.cluster.kubeconfig, config_context: 'alice' } },
  });
  await pipeline.passes(`tofu init -plugin-dir='${plugins}'`);
  for (const version of [1, 2]) {
    const settings = manifest(
      'v1',
      'ConfigMap',
      { name: `settings-${version}`, namespace },
      { data: { VERSION: `${version}` } },
    );
    const web = {
      manifest: deployment(namespace, { app: 'web' }, `web:${version}`),
      depends_on: ['kubernetes_manifest.settings'],
    };
    pipeline.write('main.tf.json', { resource: { kubernetes_manifest: { settings: { manifest: settings }, web } } });
    const { shown } = await pipeline.oneRound(recipe('OpenTofu'));
    assert.match(shown, /Apply complete/);
    await assertRuns(world, namespace, version);
  }
}
