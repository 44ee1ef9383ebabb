import { expect, test } from 'vitest';
import { objectOf, Signer } from './signer.ts';

const deployment = (metadata: string, rest = '"spec":{}', version = 'v1'): string =>
  `{"apiVersion":"apps/${version}","kind":"Deployment","metadata":{"name":"web","namespace":"shop",${metadata}},${rest}}`;
const withStatus = (fields: string): string => deployment('"uid":"u"', `"status":{${fields}}`);
const withOverhead = (cpu: string): string =>
  deployment('"uid":"u"', `"spec":{"template":{"spec":{"overhead":{"cpu":${cpu}}}}}`);

test('a value that Go cannot decode is refused, also where no policy governs', async () => {
  const signer = await Signer.start([]);
  const cases: [value: string, verdict: string][] = [
    [deployment('"generation":9223372036854775807,"creationTimestamp":null,"later":1.5,"constructor":1'), 'free'],
    [withStatus('"conditions":[{"lastUpdateTime":"2024-02-29T10:00:00Z"}]'), 'free'],
    [withOverhead('"1500m"'), 'free'],
    ...['"x"', '1.0', '1e2', '9223372036854775808'].map((n): [string, string] => [
      deployment(`"generation":${n}`),
      '.metadata.generation is no int64',
    ]),
    [deployment('"managedFields":{}'), '.metadata.managedFields is no []'],
    [deployment('"managedFields":[{"time":"2025-02-30T10:00:00Z"}]'), '.time is no Time'],
    [deployment('"annotations":{"kubectl.kubernetes.io/last-applied-configuration":1}'), 'annotations[*] is no string'],
    [deployment('"uid":"u"', '"status":[]'), '.status is no'],
    [deployment('"uid":"u"', '"status":true'), '.status is no'],
    [deployment('"labels":1'), '.metadata.labels is no {}'],
    [deployment('"generation":{}'), '.metadata.generation is no int64'],
    [deployment('"uid":"u"', '"spec":{}', 'v9'), 'no such version'],
    [withStatus('"replicas":2147483648'), 'is no int32'],
    [withOverhead('"much"'), 'is no Quantity'],
    [withOverhead('"\\u0031"'), 'is no Quantity'],
  ];
  for (const [value, verdict] of cases)
    expect.soft(await signer.verdict('deployments/shop/web', value), value).toContain(verdict);
});

test('bytes, times with microseconds and fractions are spelled as Go needs them', async () => {
  const signer = await Signer.start([]);
  const secret = (a: string) => ['secrets/shop/s', objectOf('v1', 'Secret', 'shop/s', { data: { a } })] as const;
  const event = (eventTime: string) => ['events/shop/e', objectOf('v1', 'Event', 'shop/e', { eventTime })] as const;
  const definition = (maximum: unknown) =>
    [
      'apiextensions.k8s.io/customresourcedefinitions/d',
      objectOf('apiextensions.k8s.io/v1beta1', 'CustomResourceDefinition', 'd', {
        spec: { validation: { openAPIV3Schema: { maximum } } },
      }),
    ] as const;
  const cases = [
    [secret('AAA='), 'free'],
    [secret('AAA'), '.data[*] is no byte'],
    [secret('AA!A'), '.data[*] is no byte'],
    [event('2025-10-09T09:00:00.000000Z'), 'free'],
    [event('2025-10-09T09:00:00.000Z'), 'is no MicroTime'],
    [event('2025-13-09T09:00:00.000000Z'), 'is no MicroTime'],
    [definition(1), 'free'],
    [definition(1.5), 'free'],
    [definition('1'), 'is no double'],
  ] as const;
  for (const [[key, object], verdict] of cases)
    expect.soft(await signer.verdict(key, object), JSON.stringify(object)).toContain(verdict);
});
