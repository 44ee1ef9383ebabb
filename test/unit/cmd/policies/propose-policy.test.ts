import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { FakeTransport, type FakeNode } from '../../client/fake-node.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, type Ran, type World } from '../fake-terminal.ts';
import { newChain } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: { chain: TestChain; node: FakeNode };

beforeEach(() => begin());

function begin(): void {
  world = newWorld();
  made = newChain();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  world.kubectl = (args) => {
    const list = served[args.at(-1) ?? ''];
    return list === undefined
      ? { code: 1, stdout: Buffer.alloc(0), stderr: 'Error from server (NotFound): not found' }
      : { code: 0, stdout: Buffer.from(JSON.stringify(list)), stderr: '' };
  };
}

const resource = (name: string, kind: string, more: object = {}): object => ({
  name,
  kind,
  singularName: kind.toLowerCase(),
  namespaced: true,
  verbs: ['create', 'get', 'update'],
  ...more,
});
/** Like an API server with the CRDs of an operator. */
const served: Readonly<Record<string, object>> = {
  '/api/v1/namespaces': { items: ['dev', 'prod-web'].map((name) => ({ metadata: { name } })) },
  '/apis/apps': { versions: [{ groupVersion: 'apps/v1' }] },
  '/apis/apps/v1': { resources: [resource('deployments', 'Deployment'), resource('deployments/scale', 'Scale')] },
  '/apis/cert.example': { versions: [{ groupVersion: 'cert.example/v1' }, { groupVersion: 'cert.example/v2' }] },
  '/apis/cert.example/v1': { resources: [resource('certificates', 'Certificate', { shortNames: ['crt'] })] },
  '/apis/cert.example/v2': { resources: [resource('issuers', 'Issuer', { namespaced: false })] },
};

const policy = (match: string, clusters = '["*"]', name = 'dev'): string =>
  `apiVersion: kubectl-chain.dev/v1alpha1\nkind: ChangePolicy\nmetadata: {name: ${name}}\nspec:\n  clusters: ${clusters}\n  match:\n    - ${match}\n  require: {approvals: 2}\n`;
const write = (name: string, text: string): string => {
  const path = join(world.home, name);
  writeFileSync(path, text);
  return path;
};
const propose = (...args: string[]): Promise<Ran> =>
  world.run(
    'propose',
    'policy',
    ...args,
    '--server=https://kube.example',
    '--yes',
    '--key',
    keyFile(world, 'bob of alpha'),
  );
const resources = (group: string, name: string, more = ''): string =>
  `{resources: [{group: "${group}", resource: ${name}}]${more}}`;

describe('a policy without any effect is refused, with file, line and cause', () => {
  test.each([
    ['an unknown cluster', policy('{}', '[production]'), ':5:14: ', 'the chain has the clusters prod'],
    ['quotation marks of a word processor', policy('{}', '[“*”]'), ':5:14: ', '“*” has typographic quotation marks'],
    ['a namespace that cannot be', policy('{namespaces: [Prod]}'), ':7:21: ', 'no namespace can match "Prod"'],
    ['a kind', policy(resources('apps', 'Deployment')), ':7:20: ', 'write {group: "apps", resource: deployments}'],
    ['a singular', policy(resources('apps', 'deployment')), ':7:20: ', 'write {group: "apps", resource: deployments}'],
    ['an apiVersion', policy(resources('apps/v1', 'deployments')), ':7:20: ', 'write {group: "apps", resource'],
    ['the version of the core group', policy(resources('v1', 'Pod')), ':7:20: ', 'write {group: "", resource: pods}'],
    ['approvals that nobody can give', policy('{}').replace('s: 2', 's: 9'), ':1:1: ', 'at most 3 organisations'],
    ['an unknown field', policy('{operation: [CREATE]}'), ':7:8: ', 'unknown field'],
    ['another kind of object', policy('{}').replace('ChangePolicy', 'Deployment'), ':2:1: ', '/kind'],
    ['an empty file', '', ': ', 'the file contains no policy'],
    ['comments alone', '# nothing here\n# at all\n', ': ', 'the file contains no policy'],
  ])('%s', async (_what, text, place, cause) => {
    const { code, err } = await propose('-f', write('p.yaml', text));
    expect(code).toBe(1);
    expect(err).toContain(`p.yaml${place}`);
    expect(err).toContain(cause);
    expect(made.chain.app.proposal(1)).toBeUndefined();
  });

  test('so is a command without any file', async () => {
    expect(await propose()).toMatchObject({ code: 1, err: expect.stringContaining('give -f FILE') as string });
  });
});

describe('a warning for parts that match nothing in this cluster today', () => {
  test.each([
    ['cert.example', 'certificate', 'write certificates'],
    ['cert.example', 'crt/status', 'write certificates/status'],
    [
      'cert.example',
      'orders',
      'has no resource orders.cert.example: the rule matches nothing until the resource is installed',
    ],
    ['certs.example', 'certificates', 'has no API group certs.example'],
    ['cert.example', 'issuers', 'issuers.cert.example is not namespaced'],
  ])('%s %s', async (group, name, said) => {
    const { code, err } = await propose('-f', write('p.yaml', policy(resources(group, name, ', namespaces: [dev]'))));
    expect(code).toBe(0);
    expect(err).toContain(`p.yaml:7:20: `);
    expect(err).toContain(said);
  });

  test('and for nothing else; without an API server there is a note', async () => {
    const file = write('p.yaml', policy(resources('cert.example', 'certificates')));
    expect((await propose('-f', file, '--dry-run')).err).not.toMatch(/warning|note/);
    world.kubectl = () => ({ code: 1, stdout: Buffer.alloc(0), stderr: 'connection refused' });
    expect((await propose('-f', file)).err).toContain('cannot check whether the API server has these resources: ');
  });
});

test('a misspelt pattern of namespaces gets its place and the near miss', async () => {
  const { err } = await propose('-f', write('p.yaml', policy('{namespaces: [prd-*, prod-*]}')));
  expect(err.match(/p\.yaml:.*\)/g)).toEqual([
    'p.yaml:7:21: the cluster has no namespace prd-* (did you mean prod-*?)',
  ]);
});

test('a member without kubectl can propose a policy', async () => {
  world.kubectl = () => {
    throw new ChainError('CLI_KUBECTL_MISSING', {});
  };
  const ran = await propose('-f', write('p.yaml', policy('{namespaces: [dev]}')));
  expect(ran).toMatchObject({ code: 0, err: expect.stringContaining('note: cannot check') as string });
});

test('so is a condition that cannot be evaluated', async () => {
  const when = (text: string): string => write('p.yaml', `${policy('{}')}  when: ${text}\n`);
  expect((await propose('-f', when('object.spec.price >> 9'))).err).toMatch(/p\.yaml:9:3: .*">" is not expected/);
  expect((await propose('-f', when("size(object.spec) == '2'"))).err).toMatch(/p\.yaml:9:3: .*to int and string/);
  expect(await propose('-f', when('object.spec.price > 9'))).toMatchObject({ code: 0 });
});

test('propose policy accepts the output of policies -o yaml: unchanged it does nothing, changed it replaces that version', async () => {
  const printed = (await world.run('policies', 'production', '-o', 'yaml')).out;
  expect((await propose('-f', write('p.yaml', printed))).err).toContain('[CLI_NOTHING]');
  expect((await propose('-f', write('all.yaml', (await world.run('policies', '-o', 'yaml')).out))).err).toContain(
    '[CLI_NOTHING]',
  );
  const digest = (await world.run('policies', 'production', '-o=jsonpath={.digest}')).out;
  const edited = write('p.yaml', printed.replace('approvals: 2', 'approvals: 3'));
  const first = await propose('-f', edited);
  expect(first.err).not.toMatch(/^warning|has changed/m);
  expect(made.chain.proposal(1).config).toMatchObject([{ type: 'policy-put', name: 'production', replaces: digest }]);
  for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
  expect((await propose('-f', write('p.yaml', printed))).err).toContain('has changed since this file was exported');
});

test('folders are read like in kubectl', async () => {
  const folder = join(world.home, 'policies');
  mkdirSync(folder);
  expect((await propose('-f', folder)).err).toContain('the directory has no .yaml, .yml or .json file');
  write('policies/a.yaml', policy('{}', '["*"]', 'a'));
  write('policies/b.json', '{}');
  write('policies/README.md', 'not read');
  expect((await propose('-f', folder)).err).toContain('b.json');
  write('policies/b.json', policy('{}', '["*"]', 'b'));
  await propose('-f', folder);
  expect(made.chain.proposal(1).config).toMatchObject([{ name: 'a' }, { name: 'b' }]);
});

test('a new policy has the binding result', async () => {
  expect((await propose('-f', write('new.yaml', policy('{}')))).code).toBe(0);
  expect(made.chain.proposal(1).config).toMatchObject([{ spec: { binding: 'result' } }]);
});
