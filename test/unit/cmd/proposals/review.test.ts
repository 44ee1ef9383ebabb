import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sentenceRow, type Row } from '../../../../src/review/diff/row.ts';
import { againstTemplate } from '../../../../src/review/objects/cron-job-run.ts';
import { bodyBetween, isSameHook } from '../../../../src/review/objects/object-change.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { objectLines } from '../../../../src/review/terminal/objects.ts';
import type { Json } from '../../../../src/types/json.ts';
import type { Plain } from '../../change/reviews.ts';
import { changeOf, component, containerOf, linesOf, podOf, release } from './chart.ts';

const web = (version: string): Plain => component('web', version).deployments;
const probe = (image: string, more: Plain = {}): Plain => ({
  spec: { containers: [{ name: 'probe', image, ...more }] },
});
const testOf = (known: Plain, proposed: Plain) => ({
  ...changeOf('pods', 'ping', null, proposed),
  role: 'test' as const,
  precedent: { title: 'as in proposal 3', body: bodyBetween(known, proposed) },
});

test('an edit of many objects is shown once, below the one that only one object has', () => {
  const [old, changed] = ['2.3.0', '2.4.0'].map((version) => component('login', version).configmaps);
  const changes = [
    ...release(['api', 'web', 'worker'], '2.3.0', '2.4.0'),
    changeOf('configmaps', 'login', old!, { ...changed, data: { login: 'anonymous' } }),
    testOf(probe('shop:2.3.0'), probe('shop:2.4.0')),
  ];
  expect(reviewObjects(changes, false).counts).toBe('37 to change, 1 test');
  expect(linesOf(...changes).join('\n')).toMatchInlineSnapshot(`
    "~ deployments shop/api, web, worker; statefulsets shop/api, web, worker; pod shop/ping (test)
        image: shop:2.3.0 -> shop:2.4.0 (a tag can move)
    ~ configmap shop/login
        data.login: required -> anonymous
    ~ 37 objects in shop
        label app.kubernetes.io/version: 2.3.0 -> 2.4.0
        label helm.sh/chart: shop-2.3.0 -> shop-2.4.0
    + pod shop/ping (test): as in proposal 3, edited above"
  `);
  expect(objectLines(reviewObjects(changes, true)).filter((line) => /^(UPDATE|CREATE) /.test(line))).toHaveLength(38);
});

test('P1 a known test shows its new command among the risks, and with its value', () => {
  expect(linesOf(testOf(probe('a:1'), probe('a:1', { command: ['drop'] }))).join('\n')).toMatch(
    /^! runs .*command \(as a test\)[^]*command: \(none\) -> \[drop\]/,
  );
});

test('P1 a known test keeps its risks, except for its image', () => {
  const privileged = probe('a:1', { securityContext: { privileged: true } });
  expect(linesOf(testOf(privileged, privileged))).toEqual([
    expect.stringMatching(/^! takeover .*privileged: true \(as a test\)$/),
    '',
    '+ pod shop/ping (test): as in proposal 3',
  ]);
});

test('P1 a rollback hook is also compared with the object that the release leaves', () => {
  const secret = (password: string) => changeOf('secrets', 'db', null, { data: { password } });
  const lines = linesOf({ ...secret('new'), role: 'hook' }, { ...secret('old'), role: 'rollback-hook' });
  expect(lines[0]).toMatch(/^! secret .*the value of password \(in a rollback\)$/);
});

test('a shared image names its container if another one keeps the old image', () => {
  const [old, changed] = [web('1'), web('2')];
  for (const object of [old, changed]) podOf(object)['initContainers'] = [{ name: 'setup', image: 'shop:1' }];
  const lines = linesOf(changeOf('deployments', 'web', old, changed), ...release(['api'], '1', '2'));
  expect(lines).toContain('    container web, image: shop:1 -> shop:2 (a tag can move)');
});

test('objects that give two new images to opposite containers share no edit', () => {
  const pod = (...images: string[]) => ({ spec: { containers: images.map((image, i) => ({ name: `c${i}`, image })) } });
  const old = pod('a:1', 'a:1');
  const lines = linesOf(changeOf('pods', 'x', old, pod('a:2', 'a:3')), changeOf('pods', 'y', old, pod('a:3', 'a:2')));
  expect(lines.join('\n')).toContain('~ pod shop/y\n    container c0, image: a:1 -> a:3');
});

test('a name cannot pass for a remark of the review', () => {
  expect(linesOf(changeOf('roles', 'web (hook): as in proposal 3', null, {}))[0]).toBe(
    '+ role shop/"web (hook): as in proposal 3"',
  );
});

test('of two long images, the old one omits its repository only if it stays the same', () => {
  const repository = 'registry.example/shop/frontend/web-server';
  const text = (image: string) => linesOf(changeOf('pods', 'web', probe(`${repository}:1`), probe(image))).join('\n');
  expect(text(`${repository}:2`)).toContain(`image: ...:1 -> ${repository}:2`);
  expect(text(`other.${repository}:2`)).toContain(`-     ${repository}:1`);
});

test('the long rest of an object comes after the edits of all objects', () => {
  const adopted = {
    ...changeOf('deployments', 'web', web('1'), web('2')),
    extra: Array<Row>(50).fill(sentenceRow('rest')),
  };
  const lines = linesOf(adopted, changeOf('configmaps', 'login', { data: { a: 'b' } }, { data: { a: 'c' } }));
  expect(lines.slice(0, lines.indexOf('    rest'))).toContain('    data.a: b -> c');
});

test('a changed argument is shown with its neighbours, and an edited script with its context', () => {
  const flags = Array.from({ length: 30 }, (_, i) => `--flag=${i}`);
  const [old, changed] = [flags, flags.with(15, '--other=1')].map((args) => {
    const object = web('1');
    containerOf(object)['args'] = args;
    return { ...object, data: { 'start.sh': args.join('\n') } };
  });
  expect(linesOf(changeOf('deployments', 'web', old!, changed!)).join('\n')).toMatchInlineSnapshot(`
    "! runs           deployment shop/web: container web changes its args

    ~ deployment shop/web
        data."start.sh":
          --flag=13
          --flag=14
    -     --flag=15
    +     --other=1
          --flag=16
          --flag=17
        container web, args:
          ...
          --flag=14
    -     --flag=15
    +     --other=1
          --flag=16
          ..."
  `);
});

test('the long schema of a new CRD is folded, except for its defaults', () => {
  const fields = Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`f${i}`, { type: 'string' }]));
  const openAPIV3Schema = { properties: { ...fields, user: { default: 'root' } } };
  const lines = linesOf(
    changeOf('customresourcedefinitions', 'a', null, { spec: { versions: [{ schema: { openAPIV3Schema } }] } }),
  );
  expect(lines.length).toBeLessThan(10);
  expect(lines.join()).toMatch(/folded.*user: root/);
});

test("P1 a Job differs from its CronJob's template by whatever kubectl and the API server did not add", () => {
  const jobTemplate = { metadata: { name: 'report' }, spec: { template: probe('a:1') } };
  const paths = (spec: Plain, labels: Plain = {}): readonly unknown[] =>
    againstTemplate(
      { spec: { jobTemplate } },
      {
        kind: 'Job',
        metadata: { name: 'now', namespace: 'shop', ownerReferences: [{ kind: 'CronJob' }] },
        spec: {
          parallelism: 1,
          template: { ...probe('a:1'), metadata: { labels: { 'job-name': 'now', ...labels } } },
          ...spec,
        },
      },
    ).changes.map(({ path }) => path.at(-1));
  expect(paths({})).toEqual([]);
  expect(paths({ parallelism: 50 })).toEqual(['parallelism']);
  expect(paths({ template: probe('a:1', { command: ['sh'] }) })).toEqual(['command']);
  expect(paths({}, { 'job-name': 'other' })).toEqual(['metadata']);
});

test('P1 any new value is shown, and no text adds a line or moves the cursor', async () => {
  const hostile = 'a\n! b\u001b[2J\u202e';
  const keys = fc.constantFrom(
    'spec',
    'template',
    'metadata',
    'labels',
    'containers',
    'name',
    'image',
    'env',
    'data',
    hostile,
  );
  const { value } = fc.letrec<{ value: Json }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 5 },
      fc.constantFrom(null, true, 0, 'OLD', `OLD${hostile}`),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(keys, tie('value'), { maxKeys: 4 }),
    ),
  }));
  const resources = fc.constantFrom('deployments', 'pods', 'secrets', 'databases');
  await fc.assert(
    fc.property(resources, fc.dictionary(keys, value), fc.boolean(), (resource, old, isNew) => {
      const edited = JSON.stringify(old).replace('OLD', 'NEEDLE');
      const text = linesOf(changeOf(resource, hostile, isNew ? null : old, JSON.parse(edited) as Plain)).join('');
      expect(text.includes('NEEDLE')).toBe(edited.includes('NEEDLE'));
      expect(text).not.toMatch(/[\p{Cc}\p{Cf}]/u);
    }),
    { numRuns: 500, seed: 1 },
  );
});

test('a test with a random suffix is compared with its predecessor, and shows every difference', () => {
  const isKnown = (resource: string, name: string) =>
    isSameHook(changeOf(resource, 'web-test-jm8fi', null, {}).place, changeOf(resource, name, null, {}).place);
  expect(isKnown('pods', 'web-test-lzeyy')).toBe(true);
  expect(isKnown('pods', 'api-test-lzeyy')).toBe(false);
  expect(isKnown('roles', 'web-test-lzeyy')).toBe(false);
  const textOf = (image: string) =>
    linesOf(
      testOf(
        { metadata: { name: 'ping-jm8fi' }, ...probe('curl:1') },
        { metadata: { name: 'ping-lzeyy' }, ...probe(image) },
      ),
    ).join('\n');
  expect(textOf('curl:1')).toMatch(/^~ .*\n.*ping-jm8fi -> ping-lzeyy\n.*as in proposal 3, edited above$/);
  expect(textOf('miner:1')).toContain('! runs');
});

test('without groups, each object is named once, and a scaled one by its kind', () => {
  const cart = changeOf('deployments', 'cart', { spec: { replicas: 1 } }, { spec: { replicas: 2 } });
  const changes = [
    changeOf('deployments', 'web', { spec: { replicas: 1 } }, { spec: { replicas: 2, minReadySeconds: 5 } }),
    { ...cart, place: { ...cart.place, subresource: 'scale' } },
  ];
  const { sections } = reviewObjects(changes, false, [], { groupsEdits: false });
  expect(sections.map(({ objects }) => objects.map(({ name }) => name))).toEqual([['web'], ['cart']]);
});
