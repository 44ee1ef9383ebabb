import { randomUUID } from 'node:crypto';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { HookAnswer } from '../../tools/playground/hook-client.ts';
import { NODE } from '../../tools/playground/paths.ts';
import { shippedPrograms } from '../../tools/playground/programs.ts';
import { runCommand, type CommandResult } from '../../tools/playground/run-command.ts';
import { Committee } from '../fault/harness/committee.ts';

const POLICY = `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: production}
spec:
  clusters: ["*"]
  match: [{resources: [{group: apps, resource: deployments}], namespaces: ["prod-*"]}]
  require: {approvals: 2, excludeAuthor: org}
`;
const MEMBERS = { alice: 'alpha', bob: 'beta', carol: 'gamma' } as const;
/** In reviews/create-secret.json. */
const PASSWORD = 'correct-horse-battery';

let committee: Committee;

async function plugin(words: readonly string[], home = 'chain'): Promise<CommandResult> {
  const program = join(await shippedPrograms(), 'kubectl-chain', 'kubectl-chain.mjs');
  // There is no cluster, and a real kubectl would try its default address.
  const env = { KUBECONFIG: '/dev/null', KUBECTL_CHAIN_KUBECTL: '/usr/bin/false' };
  const { dir } = committee;
  return runCommand(NODE, [program, ...words], { cwd: dir, env: { ...env, KUBECTL_CHAIN_HOME: join(dir, home) } });
}

/** The output of a command that must succeed. */
async function chain(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await plugin(words);
  if (code !== 0) throw new Error(`kubectl chain ${words.join(' ')} exited with ${code}: ${stderr}`);
  return stdout;
}

const signedBy = (member: keyof typeof MEMBERS): readonly string[] => [
  `--key=${committee.founded.layout.org(MEMBERS[member]).memberKey(member)}`,
  '--yes',
];

const recorded = (name: string) =>
  JSON.parse(readFileSync(join(import.meta.dirname, 'reviews', `${name}.json`), 'utf8')) as {
    readonly request: { readonly object: object };
  };

/** Sends the review to one node of each hook, each time with a new id. An API server stores the change only if both allow it. */
function request(name: string): Promise<readonly HookAnswer[]> {
  const review = recorded(name);
  return Promise.all(
    ['alpha', 'gamma'].map((org) =>
      committee.node(org).ask(JSON.stringify({ ...review, request: { ...review.request, uid: randomUUID() } })),
    ),
  );
}

const ALLOWED = [{ isAllowed: true }, { isAllowed: true }];

/** The proposal that both hooks name in their refusal. */
async function refused(name: string): Promise<string> {
  const answers = await request(name);
  expect(answers).toMatchObject([{ isAllowed: false }, { isAllowed: false }]);
  const [id = '', other] = answers.map(({ message }) => /proposal\/(\d+)/.exec(message)?.[1] ?? message);
  expect([id, other]).toEqual([expect.stringMatching(/^\d+$/), id]);
  return id;
}

async function vote(id: string, member: keyof typeof MEMBERS): Promise<void> {
  await chain('vote', id, '--approve', ...signedBy(member));
}

async function reached(id: string, state: string): Promise<void> {
  await chain('wait', `proposal/${id}`, `--for=${state}`, '--timeout=60s');
}

beforeAll(async () => {
  committee = await Committee.found(4);
  await committee.start();
  const { founded, nodes, dir } = committee;
  writeFileSync(join(dir, 'api-ca.pem'), nodes.map(({ org }) => founded.apiCa(org)).join('\n'));
  await chain(
    ...['trust', 'add', 'smoke', `--genesis=${founded.layout.org('alpha').genesis}`, '--ca-bundle=api-ca.pem'],
    ...nodes.map(({ member }) => `--endpoint=https://127.0.0.1:${member.ports.api}`),
  );
  writeFileSync(join(dir, 'policy.yaml'), POLICY);
  const id =
    /proposal\/(\d+)/.exec(await chain('propose', 'policy', '-f=policy.yaml', ...signedBy('alice')))?.[1] ?? '';
  for (const member of ['alice', 'bob', 'carol'] as const) await vote(id, member);
  await reached(id, 'executed');
});

afterAll(() => committee.close());

test('P1: a change is refused until two other organisations approve it; then it is admitted, audited and proven to a third party', async () => {
  const created = await refused('create-web');
  await vote(created, 'bob');
  expect(await refused('create-web')).toBe(created);
  await vote(created, 'carol');
  await reached(created, 'approved');
  expect(await request('create-web')).toMatchObject(ALLOWED);

  const updated = await refused('update-web');
  await vote(updated, 'bob');
  const shown = await chain('show', `proposal/${updated}`, signedBy('bob')[0] ?? '');
  expect(shown).toContain('image: nginx:1.27 -> nginx:1.28');
  await vote(updated, 'carol');
  await reached(updated, 'approved');
  expect(await refused('update-web-other-image')).not.toBe(updated);
  expect(await request('update-web')).toMatchObject(ALLOWED);

  const { items } = JSON.parse(await chain('audit', 'deployment/web', '-n=prod-shop', '-o=json')) as {
    items: { index: number; operation: string; decision: string }[];
  };
  expect(items.filter(({ decision }) => decision === 'ADMITTED')).toMatchObject([
    { operation: 'UPDATE', actor: 'alice', proposal: Number(updated) },
    { operation: 'CREATE', actor: 'alice', proposal: Number(created) },
  ]);
  expect(items.at(-1)).toMatchObject({ operation: 'CREATE', decision: 'REFUSED' });

  await chain('export', `${items[0]?.index}`, '--out=bundle', signedBy('bob')[0] ?? '');
  const outcome = async (review: string): Promise<string> => {
    writeFileSync(join(committee.dir, 'object.json'), JSON.stringify(recorded(review).request.object));
    const pinned = ['--offline', `--genesis=${committee.founded.genesisHash}`];
    const words = ['verify', '--bundle=bundle', '--file=object.json', ...pinned, '-o=jsonpath={.outcome}'];
    const { code, stdout, stderr } = await plugin(words, 'stranger');
    return `${code} ${stdout}${stderr}`;
  };
  expect(await outcome('update-web')).toBe('0 MATCH');
  expect(await outcome('update-web-other-image')).toBe('1 DRIFT');
});

test('P5: a change that no policy matches is admitted and recorded, and no node keeps the value of a Secret', async () => {
  expect(await request('create-secret')).toMatchObject(ALLOWED);
  expect(await chain('audit', 'secret/db', '-n=prod-shop')).toMatch(/alice.*ADMITTED/);
  const files = globSync(join(committee.founded.layout.orgsDir, '**')).filter(
    (file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true,
  );
  expect(files).toContain(join(committee.node('alpha').files.dataDir, 'db', 'data.mdb'));
  const forms = [PASSWORD, Buffer.from(PASSWORD).toString('base64')];
  expect(files.filter((file) => forms.some((form) => readFileSync(file).includes(form)))).toEqual([]);
});
