/** The shortcuts that make the proposal of a large chart quick change none of its results. Processes are counted, and never timed. */
import { chmodSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { KubeApi } from '../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { pathOf } from '../../../src/codec/object-path.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { pipedTerminal } from '../../../tools/playground/run-plugin.ts';
import { writeOperatorChart } from '../../bench/cli/operator-chart.ts';
import { Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';

const world = withCompany();
const step = { timeout: TIMEOUT_MS };
const HELM = 'upgrade --install operator ./chart -n shop';
let programs: Record<'helm' | 'helm4', string>;

beforeAll(async () => {
  programs = await ensureBinaries(['helm', 'helm4']);
}, TIMEOUT_MS);

/** `calls` returns the arguments of each Helm since it was last called. */
function pipelineWith(tool: keyof typeof programs): { readonly pipeline: Pipeline; readonly calls: () => string[] } {
  const pipeline = new Pipeline(world, 'alice');
  const log = join(pipeline.dir, 'helm.log');
  pipeline.write('bin/helm', `#!/bin/sh\necho "$1" >> ${log}\nexec ${programs[tool]} "$@"\n`);
  chmodSync(join(pipeline.dir, 'bin/helm'), 0o755);
  writeOperatorChart(join(pipeline.dir, 'chart'));
  const calls = (): string[] => {
    const verbs = readFileSync(log, 'utf8').trim().split('\n');
    rmSync(log);
    return verbs;
  };
  return { pipeline, calls };
}

describe('an operator with large definitions', () => {
  test.each(['helm', 'helm4'] as const)('needs only one dry run of %s', step, async (tool) => {
    const { pipeline, calls } = pipelineWith(tool);
    const shown = await pipeline.passes(`kubectl chain propose change --dry-run --helm -- ${HELM}`);
    expect(shown).toContain('would be created');
    expect(calls()).toEqual(['version', 'upgrade', 'template']);
  });

  test('is installed after one round, whose voters can read the definitions', step, async () => {
    const { pipeline, calls } = pipelineWith('helm');
    const propose = `kubectl chain propose change --yes --helm -- ${HELM}`;
    const { id } = await pipeline.oneRound(propose);
    expect(await pipeline.passes(`kubectl chain show proposal/${id} --full`)).toContain('Field 1000 is');
    expect(await pipeline.passes(propose)).not.toContain('does not show these ungoverned changes');
    await pipeline.passes(`helm ${HELM}`);

    calls();
    const upgrade = await pipeline.passes(`kubectl chain propose change --dry-run --helm -- ${HELM} --set image.tag=2`);
    expect(upgrade).toContain('for 1 change of');
    expect(calls()).toEqual(['version', 'upgrade', 'template']);
  });

  test('is refused for a random value that only the dry run renders, and `helm template` does not', step, async () => {
    const { pipeline } = pipelineWith('helm');
    pipeline.write(
      'chart/templates/random.yaml',
      'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: random}\ndata:\n  value: v{{ if gt .Release.Revision 1 }}{{ randAlphaNum 16 }}{{ end }}\n',
    );
    const { code, shown } = await pipeline.run(`kubectl chain propose change --dry-run --helm -- ${HELM}`);
    expect({ code, shown }).toEqual({ code: 1, shown: expect.stringContaining('configmaps/random (/data/value)') });
  });
});

describe('kubectl', () => {
  const CONFIG_MAPS = { group: '', version: 'v1', resource: 'configmaps', kind: 'ConfigMap', isNamespaced: true };
  const NAMESPACES = { group: '', version: 'v1', resource: 'namespaces', kind: 'Namespace', isNamespaced: false };
  const configMap = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n`;

  function connect(): { readonly kube: KubeApi; readonly inputs: readonly string[] } {
    const ignore = (): void => undefined;
    const terminal = pipedTerminal({ ...process.env, ...world.playground.env }, ignore, ignore);
    const inputs: string[] = [];
    const kubectl: typeof terminal.kubectl = (args, stdin, ...rest) => {
      inputs.push(stdin ?? '');
      return terminal.kubectl(args, stdin, ...rest);
    };
    return { kube: new KubeApi({ ...terminal, kubectl }, { context: 'alice' }), inputs };
  }

  test('parses each document of several streams once, into the same objects', step, async () => {
    const documents = [
      `---\n${configMap('kept')}data:\n  text: |+\n    a\n    ---\n    b\n\n\n`,
      '--- # Only a comment follows.\n# Source: empty.yaml\n---\n',
      '---\r\napiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Secret, metadata: {name: a}}\n- {apiVersion: v1, kind: Secret, metadata: {name: b}}\n',
      `---\n\n${configMap('cut')}data:\n  text: |\n    no line break`,
    ];
    const { kube, inputs } = connect();
    for (const stream of [documents[0] ?? '', documents.join('')]) {
      // A stream that begins with a comment is parsed as a whole.
      const whole = await connect().kube.readStream(`# All at once.\n${configMap('first')}${stream}`);
      expect(await kube.readStream(stream)).toEqual(whole.slice(1));
    }
    expect(inputs.map((text) => text.includes('kept'))).toEqual([true, false]);
    await expect(kube.readStream(`${documents[0]}---\nkind: [\n`)).rejects.toThrow('error parsing');
    await expect(kube.readStream(documents[1] ?? '')).rejects.toThrow('contains no object');
  });

  test('reads existing and missing objects in one process, as single requests return them', step, async () => {
    expect((await world.playground.kubectl('alice', ['create', 'configmap', 'here', '-n=default'])).code).toBe(0);
    const addresses = [
      { resource: CONFIG_MAPS, namespace: 'default', name: 'missing' },
      { resource: CONFIG_MAPS, namespace: 'default', name: 'here' },
      { resource: CONFIG_MAPS, namespace: 'nowhere', name: 'here' },
      { resource: NAMESPACES, namespace: '', name: 'default' },
    ];
    const getAll = (api: KubeApi) =>
      Promise.all(addresses.map(({ resource, namespace, name }) => api.get(pathOf(resource, namespace, name))));
    const { kube, inputs } = connect();
    kube.readOnce();
    await kube.readAhead(addresses);
    const found = await getAll(kube);
    expect(found.map((one) => one !== undefined)).toEqual([false, true, false, true]);
    expect(found).toEqual(await getAll(connect().kube));
    expect(inputs).toHaveLength(1);
  });

  test('shares a long dry run between two processes, and names all refused objects in one error', step, async () => {
    const large = (name: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: 'default' },
      data: { text: 'x'.repeat(100_000) },
    });
    const { kube, inputs } = connect();
    const names = ['a', 'b', 'c'];
    expect(await kube.dryRun('create', names.map(large))).toMatchObject(names.map((name) => ({ metadata: { name } })));
    expect(inputs).toHaveLength(2);
    await expect(kube.dryRun('create', ['Bad-a', 'b', 'Bad-c'].map(large))).rejects.toThrow(/"Bad-a".*"Bad-c"/s);
  });
});
