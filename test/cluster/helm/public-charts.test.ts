/** What public charts and their users do: generated values, cluster RBAC, Helm's stronger flags, helmfile. */
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { ensurePackage } from '../../../tools/control-plane/conda.ts';
import { allFindings } from '../harness/findings.ts';
import { manifest, Pipeline, recipe, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';
import { configMap, web, writeChart } from './chart.ts';

const HELMFILE_VERSION = '1.5.2';
const PROPOSE = 'kubectl chain propose change --yes';
const STEP = { concurrent: false, timeout: TIMEOUT_MS };

/** A password that upgrades keep, its checksum in another object, and text that a second YAML printer could change. */
const LOGIN = `{{- $name := print .Release.Name "-login" }}
{{- $password := dig "data" "password" (randAlphaNum 24 | b64enc) (lookup "v1" "Secret" .Release.Namespace $name) }}
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}}
data: {password: {{ $password }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}}
data:
  checksum: "{{ sha256sum $password }}"
  colour: red
  folded: >
    one
      indented
    two
  spaced: |

    text
  last: |+
    line
`;
const RANDOM = '{{ randAlphaNum 12 }}';

let programs: Readonly<Record<'helm' | 'helm4', string>>;
const world = withCompany({ controlPlane: 'full', steady: true }, async () => {
  programs = await ensureBinaries(['helm', 'helm4']);
});

function writeScript(pipeline: Pipeline, file: string, text: string): void {
  pipeline.write(file, text);
  chmodSync(join(pipeline.dir, file), 0o755);
}

/** Returns Helm's flag for it. A second run on its own output would show. */
function installPostRenderer(pipeline: Pipeline, tool: string): string {
  writeScript(pipeline, 'bin/paint', '#!/bin/sh\nsed "s/colour: /colour: $1/"');
  const runtimeConfig = { platformCommand: [{ command: 'paint' }] };
  const plugin = { apiVersion: 'v1', type: 'postrenderer/v1', name: 'paint', version: '1.0.0', runtime: 'subprocess' };
  if (tool === 'helm4') pipeline.write('.local/share/helm/plugins/paint/plugin.yaml', { ...plugin, runtimeConfig });
  return '--post-renderer paint --post-renderer-args dark';
}

describe.concurrent.each([
  ['Helm 3', 'bob', 'helm'],
  ['Helm 4', 'carol', 'helm4'],
] as const)('P1 with %s', (_title, person, tool) => {
  const begin = (name: string, ...templates: readonly (object | string)[]) => {
    const pipeline = new Pipeline(world, person, { helm: programs[tool] });
    writeChart(pipeline, ...templates);
    const release = `${person}-${name}`;
    const helm = `--helm -- upgrade --install ${release} ./chart -n shop`;
    const get = (type: string, suffix: string, path: string): Promise<string> =>
      pipeline.passes(`kubectl get ${type} ${release}-${suffix} -n shop -o jsonpath='{${path}}'`);
    return { pipeline, release, helm, get };
  };

  test("a generated password is installed as voted, after the user's post-renderer", STEP, async () => {
    const { pipeline, helm, get } = begin('db', LOGIN);
    expect((await pipeline.run(`${PROPOSE} ${helm}`)).stderr).toMatch(/CLI_RANDOM_VALUE.*--apply/s);

    mkdirSync(join(pipeline.dir, 'tmp'));
    const command = `TMPDIR=$PWD/tmp ${PROPOSE} --apply ${helm} ${installPostRenderer(pipeline, tool)}`;
    const { shown } = await pipeline.oneRound(command);
    expect(await get('configmap', 'login', '.data.colour')).toBe('darkred');
    const password = await get('secret', 'login', '.data.password');
    for (const text of [password, atob(password)]) expect(shown).not.toContain(text);
    await pipeline.passes(`! grep -rF -e ${password} -e ${atob(password)} .`);
    expect(await pipeline.passes(command)).toContain('no change needs a vote');
  });

  test('a run that was interrupted, or whose values changed, needs a new proposal', STEP, async () => {
    const { pipeline, helm } = begin('again', LOGIN, configMap('same'));
    const command = `${PROPOSE} --apply ${helm}`;
    expect((await pipeline.run(`${PROPOSE} --apply --timeout 1s ${helm}`)).stderr).toMatch(
      /a new run would .* need new votes.*CLI_WAIT_TIMEOUT/s,
    );
    const edited = await pipeline.oneRound(`! ${command}`, async () => pipeline.write('chart/values.yaml', 'a: 1'));
    expect(edited.shown).toContain('the chart or its values have changed');
    await pipeline.oneRound(command);
  });

  test('a hook with a generated value needs Helm 4, and Helm 3 is told before the vote', STEP, async () => {
    const { pipeline, helm, get } = begin('hook', configMap('key', RANDOM, 'pre-install'), configMap('plain'));
    if (tool === 'helm4') {
      const { shown } = await pipeline.oneRound(`${PROPOSE} --apply ${helm}`);
      expect(shown).toContain(await get('configmap', 'key', '.data.value'));
    } else {
      const { stdout, stderr } = await pipeline.run(`${PROPOSE} --apply ${helm}`);
      expect([stdout, stderr]).toEqual(['', expect.stringMatching(/hook-key \(\/data\/value\).*needs Helm 4/s)]);
    }
  });

  test('a test with a random name does not lengthen the review of a new image', STEP, async () => {
    const name = '{{ .Release.Name }}-probe-{{ randAlphaNum 5 | lower }}';
    const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image: 'prober:1' }] };
    const probe = manifest('v1', 'Pod', { name, annotations: { 'helm.sh/hook': 'test' } }, { spec });
    const { pipeline, helm } = begin('probed', web('web:1'), probe);
    await pipeline.oneRound(`${PROPOSE} --apply ${helm}`);
    writeChart(pipeline, web('web:2'), probe);
    const { shown } = await pipeline.oneRound(`${PROPOSE} --apply ${helm}`);
    // Only Helm 4 gives its hooks to the post-renderer, which keeps the name that voters saw.
    expect(shown).toContain(tool === 'helm4' ? 'as in proposal' : 'helm test may need another vote');
    expect(shown).not.toContain('prober:1');
  });

  test('--force replaces objects, and the vote covers what that removes', STEP, async () => {
    const service = manifest('v1', 'Service', { name: '{{ .Release.Name }}' }, { spec: { ports: [{ port: 80 }] } });
    const { pipeline, release, helm, get } = begin('force', web('web:1'), service, configMap('settings'));
    await pipeline.oneRound(`${PROPOSE} --apply ${helm}`);
    pipeline.write('hotfix.yaml', manifest('v1', 'ConfigMap', { name: `${release}-settings` }, { data: { fix: '1' } }));
    await pipeline.oneRound(`${PROPOSE} --apply -n shop -f hotfix.yaml --server-side`);

    writeChart(pipeline, web('web:2'), service, configMap('settings'));
    const forced = `${PROPOSE} --apply ${helm} --force`;
    if (tool === 'helm4') expect((await pipeline.run(forced)).stderr).toContain('--server-side=false');
    const command = tool === 'helm4' ? `${forced} --server-side=false` : forced;
    await pipeline.oneRound(command);
    expect(await get('configmap', 'settings', '.data')).toBe('{"value":"1"}');
    expect(await pipeline.passes(command)).toContain('no change needs a vote');
  });

  test("the guide's recipe for helmfile installs a chart with a generated password", STEP, async () => {
    const { pipeline, release, get } = begin('file', LOGIN, configMap('size', '{{ .Values.size }}'));
    pipeline.write(
      'helmfile.yaml',
      `releases:\n- {name: ${release}, namespace: shop, chart: ./chart, values: [{size: large}]}`,
    );
    writeScript(pipeline, 'helm-with-votes', recipe('helmfile', 'sh'));
    await pipeline.oneRound(
      `PATH=$PATH:${await ensurePackage('helmfile', HELMFILE_VERSION)}/bin\n${recipe('helmfile')}`,
    );
    expect(await get('configmap', 'size', '.data.value')).toBe('large');
  });
});

test.each(['helm', 'helm4'] as const)(
  '%s runs with --create-namespace, and voters see the cluster RBAC',
  STEP,
  async (tool) => {
    const pipeline = new Pipeline(world, 'alice', { helm: programs[tool] });
    const binding = manifest(
      'rbac.authorization.k8s.io/v1',
      'ClusterRoleBinding',
      { name: `${tool}-everywhere` },
      {
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: tool }],
      },
    );
    writeChart(pipeline, configMap('settings'), binding);
    const script = recipe('In a pipeline').replaceAll(
      'web ./chart -n prod-web',
      `${tool} ./chart -n shop --create-namespace`,
    );
    const { id, shown } = await pipeline.oneRound(script);
    expect(shown).not.toContain('without --create-namespace');
    const { stdout } = await world.playground.chain('bob', ['show', `proposal/${id}`]);
    for (const text of [`${tool}-everywhere`, 'cluster-admin', 'listed by']) expect(stdout).toContain(text);
  },
);

test('one proposal recreates a StatefulSet with a larger volume, and changes its claim', STEP, async () => {
  const pipeline = new Pipeline(world, 'alice', { helm: programs.helm });
  const spec = (storage: string) => ({
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'growing',
    resources: { requests: { storage } },
  });
  const labels = { app: 'db' };
  writeChart(
    pipeline,
    manifest(
      'apps/v1',
      'StatefulSet',
      { name: 'db' },
      {
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db:1' }] } },
          volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: spec('{{ .Values.size }}') }],
        },
      },
    ),
  );
  pipeline.write(
    'storage.yaml',
    '# A claim can grow only once it is bound.',
    manifest(
      'storage.k8s.io/v1',
      'StorageClass',
      { name: 'growing' },
      { provisioner: 'example.org/disk', allowVolumeExpansion: true },
    ),
    manifest(
      'v1',
      'PersistentVolume',
      { name: 'disk' },
      {
        spec: {
          accessModes: ['ReadWriteOnce'],
          storageClassName: 'growing',
          capacity: { storage: '10Gi' },
          hostPath: { path: '/disk' },
        },
      },
    ),
  );
  await pipeline.passes('kubectl apply -f storage.yaml');
  const upgrade = `${PROPOSE} --apply --helm -- upgrade --install db ./chart -n shop`;
  await pipeline.oneRound(`${upgrade} --set size=10Gi --wait`);
  expect((await pipeline.run(`${upgrade} --set size=20Gi`)).stderr).toContain('--recreate statefulsets/db');

  const sizes = () => pipeline.passes("kubectl get sts/db pvc/data-db-0 -n shop -o jsonpath='{..requests.storage}'");
  const grow = recipe('Grow a volume').replace('--apply', '--apply --yes');
  await pipeline.oneRound(grow);
  expect(await sizes()).toBe('20Gi 20Gi');

  pipeline.write('claims.yaml', manifest('v1', 'PersistentVolumeClaim', { name: 'data-db-0' }, { spec: spec('40Gi') }));
  await pipeline.oneRound(grow.replace('--yes', '--yes -f claims.yaml').replace('20Gi', '30Gi'));
  expect(await sizes()).toBe('30Gi 40Gi');
});

test('there is no finding', async () => {
  expect(await allFindings(world.committee.reader)).toEqual([]);
});

test("one warning names the objects that a chart's own mutating webhook may change", STEP, async () => {
  const pipeline = new Pipeline(world, 'alice', { helm: programs.helm });
  const webhook = {
    name: 'rules.shop.example',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: { service: { namespace: 'shop', name: 'operator' } },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }],
  };
  const mutator = manifest(
    'admissionregistration.k8s.io/v1',
    'MutatingWebhookConfiguration',
    { name: 'rules' },
    { webhooks: [webhook] },
  );
  writeChart(pipeline, mutator, configMap('a'), configMap('b'));
  const { stderr } = await pipeline.run(`${PROPOSE} --dry-run --helm -- install rules ./chart -n shop`);
  expect(stderr.match(/^.*cannot be predicted/gm), stderr).toEqual([expect.stringMatching(/rules-a and .*rules-b/)]);
});
