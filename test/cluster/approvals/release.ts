import { gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, test } from 'vitest';
import { asAppliedBy } from '../../../cmd/kubectl-chain/core/prediction/applied-by.ts';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { proposalIn } from '../harness/committee.ts';
import { former, sentByHelm, wanted } from '../fixtures/helm-upgrade.ts';
import { call, createNamespace } from '../harness/objects.ts';
import { plugin, world } from './shared-playground.ts';

const TIMEOUT_MS = 240_000;
const NS = 'prod-shop';

const as = (stdin: object | undefined): { timeoutMs: number; stdin?: string } => ({
  timeoutMs: TIMEOUT_MS,
  ...(stdin === undefined ? {} : { stdin: JSON.stringify(stdin) }),
});
const list = (...items: readonly object[]): object => ({ apiVersion: 'v1', kind: 'List', items });
const chain = (args: readonly string[], stdin?: object): Promise<CommandResult> =>
  plugin('alice', [...args, '--yes', '--context=alice'], as(stdin));
const kubectl = (args: readonly string[], stdin?: object): Promise<CommandResult> =>
  world.playground.kubectl('alice', args, as(stdin));

async function approved(proposed: CommandResult): Promise<number> {
  expect(proposed.code, proposed.stderr).toBe(0);
  const id = proposalIn(proposed.stdout);
  await world.committee.approve(id, ['bob', 'carol']);
  return id;
}

const configMap = (name: string, value: string, namespace = NS): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data: { value },
});

/** A kind of the group acme.example, whose objects have these properties in their spec. */
const definition = (kind: string, properties: object): object => {
  const singular = kind.toLowerCase();
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${singular}s.acme.example` },
    spec: {
      group: 'acme.example',
      scope: 'Namespaced',
      names: { plural: `${singular}s`, singular, kind, listKind: `${kind}List` },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
};

describe('a release proposed as a whole', () => {
  beforeAll(async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS, 'admin');
    await committee.enforce('production', {
      clusters: ['*'],
      match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'] }],
      // The part after this one needs another binding.
      exclude: [{ users: ['admin'] }, { namespaces: ['lying-*'] }],
      require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
      binding: 'diff',
      deadlines: { voting: '24h', execution: '1h' },
    });
  }, TIMEOUT_MS);

  test('may create its namespace, and a kind together with its objects', { timeout: TIMEOUT_MS }, async () => {
    const namespace = 'prod-new';
    const labels = { app: 'web' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } };
    const own = { metadata: { name: 'web', namespace } };
    const properties = {
      size: { type: 'integer' },
      colour: { type: 'string', default: 'red' },
      parts: { type: 'array', items: { type: 'object', properties: { count: { type: 'integer', default: 1 } } } },
    };
    const release = list(
      { apiVersion: 'acme.example/v1', kind: 'Widget', ...own, spec: { size: null, parts: [{}] } },
      configMap('web', '1', namespace),
      { apiVersion: 'apps/v1', kind: 'Deployment', ...own, spec: { selector: { matchLabels: labels }, template } },
      {
        apiVersion: 'v1',
        kind: 'Service',
        ...own,
        spec: { type: 'NodePort', selector: labels, ports: [{ port: 80 }] },
      },
      {
        apiVersion: 'batch/v1',
        kind: 'Job',
        ...own,
        spec: { template: { spec: { ...template.spec, restartPolicy: 'Never' } } },
      },
      definition('Widget', properties),
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    );
    const id = await approved(await chain(['propose', 'change', '-f', '-'], release));
    expect((await world.committee.proposal(id)).changeCount).toBe(7);
    // kubectl itself knows the namespace and the kind only at its next attempt.
    await expect
      .poll(async () => (await kubectl(['apply', '-f', '-'], release)).stderr, { timeout: TIMEOUT_MS, interval: 500 })
      .toBe('');
    await world.committee.until(id, ({ executed }) => executed === 7, TIMEOUT_MS);
  });
  test('contains the requests of `helm upgrade`, including deletions', { timeout: TIMEOUT_MS }, async () => {
    const { playground, committee } = world;
    const admin = async (args: readonly string[], stdin?: object): Promise<void> => {
      const { code, stderr } = await playground.kubectl('admin', [...args, `--namespace=${NS}`], as(stdin));
      expect(code, stderr).toBe(0);
    };
    const gadgets = definition('Gadget', {
      size: { type: 'integer' },
      gone: { type: 'boolean' },
      colour: { type: 'string' },
    });
    await admin(['create', '-f', '-'], gadgets);
    // `kubectl wait` fails while the conditions of a new CRD are null, and discovery lists the kind after they are set.
    await expect.poll(() => playground.kubectl('admin', ['get', 'gadgets.acme.example'])).toMatchObject({ code: 0 });
    await admin(['create', '-f', '-'], list(...asAppliedBy('helm/web', former, NS)));
    // Somebody has changed it since then.
    const mesh = { spec: { template: { spec: { containers: [{ name: 'mesh', image: 'mesh' }] } } } };
    await admin(['patch', 'deployment', 'web', `--patch=${JSON.stringify(mesh)}`]);
    await admin(['patch', 'gadget', 'web', '--type=merge', '--patch={"spec":{"colour":"blue"}}']);
    const manifest = former.map((object) => JSON.stringify(object)).join('\n---\n');
    await admin(['create', '-f', '-'], {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: {
        name: 'sh.helm.release.v1.web.v1',
        labels: { owner: 'helm', name: 'web', status: 'deployed', version: '1' },
      },
      stringData: { release: gzipSync(JSON.stringify({ manifest })).toString('base64') },
    });

    const flags = ['--applied-by=helm/web', `--namespace=${NS}`];
    const id = await approved(await chain(['propose', 'change', '-f', '-', ...flags], list(...wanted)));
    for (const { method, resource, contentType, body } of sentByHelm('web', NS)) {
      const [root, plural] = resource;
      const path = `${root}/namespaces/${NS}/${plural}/web`;
      const ask = async (): Promise<string> =>
        (await call(playground, 'alice', path, { method, contentType, body })).message;
      // A node may be a block behind the votes.
      await expect.poll(ask, { timeout: 10_000, interval: 500 }).toBe('');
    }
    await committee.until(id, ({ executed }) => executed === 4, TIMEOUT_MS);
  });
});
