import { expect, test } from 'vitest';
import { Signer } from './signer.ts';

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
    [deployment('"uid":"u"', '"spec":{}', 'v9'), 'no such version'],
    [withStatus('"replicas":2147483648'), 'is no int32'],
    [withOverhead('"much"'), 'is no Quantity'],
    [withOverhead('"\\u0031"'), 'is no Quantity'],
  ];
  for (const [value, verdict] of cases)
    expect.soft(await signer.verdict('deployments/shop/web', value), value).toContain(verdict);
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'shop', name: 's' },
    data: { a: 'no base64' },
  };
  expect(await signer.verdict('secrets/shop/s', secret)).toContain('.data[*] is no byte');
});
