import { expect, test } from 'vitest';
import { plainText } from '../../../src/text/sentence.ts';
import { makeAuthority } from '../../../src/pki/certificates.ts';
import { CertificateExpiry } from '../../../src/node/tls/certificate-expiry.ts';
import { createMetrics } from '../../../src/replica/metrics.ts';

const dayMs = 86_400_000;
const beginMs = Date.UTC(2030, 0, 1);

test('a node warns four weeks before a certificate expires: in its status, each day in its log, and in a metric', async () => {
  const [api, webhook] = [await makeAuthority('api', 3_650, beginMs), await makeAuthority('webhook', 40, beginMs)];
  const metrics = createMetrics();
  const log: string[] = [];
  let day = 0;
  const ends = new CertificateExpiry({
    served: () => ({ api: { key: '', cert: api.certificatePem }, webhook: { key: '', cert: webhook.certificatePem } }),
    authoritiesEndMs: () => beginMs + 30 * dayMs,
    metrics,
    now: () => beginMs + day * dayMs,
    warn: (message) => void log.push(message),
  });
  const at = (then: number): readonly string[] => {
    day = then;
    ends.check();
    ends.check();
    return ends.problems().map(({ text }) => plainText(text).replace(/ \(.*/, ''));
  };
  expect(at(1)).toEqual([]);
  expect(at(2)).toEqual(['a CA certificate in the webhook configuration expires in 28 days']);
  expect(at(39)).toEqual([
    'its webhook certificate expires in 1 day',
    'a CA certificate in the webhook configuration has expired',
  ]);
  expect(ends.problems()).toMatchObject([
    { subject: 'certificate/webhook', state: 'expiring', remindMs: dayMs },
    { subject: 'certificate/hook-ca', state: 'expired', data: { expires: '2030-01-31T00:00:00.000Z' } },
  ]);
  expect(log).toHaveLength(3);
  expect(log[0]).toContain('(2030-01-31T00:00:00.000Z). Replace it, see docs/operate/node.md#certificates');
  const shown = await metrics.registry.metrics();
  const line = (certificate: string, days: number): string =>
    `kubectl_chain_certificate_end_timestamp_seconds{certificate="${certificate}"} ${(beginMs + days * dayMs) / 1_000}`;
  for (const expected of [line('api', 3_650), line('webhook', 40), line('hook-ca', 30)])
    expect(shown).toContain(expected);
});
