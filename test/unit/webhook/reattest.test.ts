import { afterEach, beforeAll, expect, test } from 'vitest';
import type { AdmissionOutcome } from '../../../src/ports/admission-ledger.ts';
import { configMapUpdate } from '../change/reviews.ts';
import { ADMITTED, makeCertificates, send, start, type Certificates, type Running } from './fixture.ts';

let certificates: Certificates;
let running: Running;
beforeAll(async () => {
  certificates = await makeCertificates();
});
afterEach(async () => running.webhook.close());

/** The first attestation never finds its partner. */
async function reviewAcross(from: number, to: number, second: AdmissionOutcome, timeout: string): Promise<unknown> {
  running = await start(certificates);
  const { ledger, port } = running;
  ledger.appVersion = () => (ledger.asked.length === 0 ? from : to);
  ledger.outcome = () => (ledger.asked.length === 1 ? new Promise(() => {}) : Promise.resolve(second));
  const body = JSON.stringify(configMapUpdate({ key: 'a' }, { key: 'b' }));
  return (await send(port, body, { path: `/admit?timeout=${timeout}`, client: certificates.apiServer })).json.response;
}

const UNKNOWN = { allowed: false, status: { message: expect.stringContaining('outcome unknown') } };

test('P6: a review that waits while new rules take effect is attested again by them', async () => {
  expect(await reviewAcross(5, 8, ADMITTED, '10s')).toMatchObject({ allowed: true });
  const [first, second] = running.ledger.asked.map(({ attestation }) => attestation);
  expect(second?.commitment).not.toEqual(first?.commitment);
  expect(second?.admissionUid).not.toBe(first?.admissionUid);
});

test('a review is attested once if the new rules give the same attestation', async () => {
  expect(await reviewAcross(1, 2, ADMITTED, '3s')).toMatchObject(UNKNOWN);
  expect(running.ledger.asked).toHaveLength(1);
});

test('P8: a second attestation that cannot be submitted leaves the outcome unknown', async () => {
  expect(await reviewAcross(5, 8, { kind: 'unavailable', code: 'NO_QUORUM' }, '3s')).toMatchObject(UNKNOWN);
});
