import { afterAll, beforeAll, expect, test } from 'vitest';
import { isNodeConnection } from '../../../src/change/index.ts';
import type { OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import { review } from '../change/reviews.ts';
import { makeCertificates, ScriptedLedger, send, start, type Certificates, type Running } from './fixture.ts';

const VALIDATORS = [
  { id: 'acme' as ValidatorId, org: 'acme' as OrgId, apiUrl: 'https://ledger.chain.svc:7001' },
  { id: 'acme-replica-2' as ValidatorId, org: 'acme' as OrgId, apiUrl: '' },
  { id: 'liar' as ValidatorId, org: 'liar' as OrgId, apiUrl: 'https://db.shop.svc:7001' },
];
const USUAL = {
  isNodeConnection: (request: ChangeAttributes) => isNodeConnection(request, { chainNamespace: 'chain' }, VALIDATORS),
};

let certificates: Certificates;
let running: Running;
beforeAll(async () => {
  certificates = await makeCertificates();
  running = await start(certificates);
});
afterAll(() => running.webhook.close());

test.each<[string, boolean, object, Partial<ScriptedLedger>]>([
  ['the pod of a node', false, {}, {}],
  ["the pod behind a node's address", false, { name: 'ledger-0' }, {}],
  ['the pod of a replica', false, { name: 'ledger-2' }, {}],
  ['a pod with the name of a replica that the chain does not have', true, { name: 'acme-3' }, {}],
  ['another pod there', true, { name: 'acme-broker-0' }, {}],
  ['its namesake in another namespace', true, { namespace: 'shop' }, {}],
  ['a pod elsewhere that an organisation calls its node', true, { namespace: 'shop', name: 'db-0' }, {}],
  ['a shell in the pod', true, { sub: 'exec' }, {}],
  [
    'a pod that a policy governs',
    true,
    {},
    { evaluation: { kind: 'needs-votes', policies: ['p'], approvals: 1, proposal: null } },
  ],
  ['a pod that a policy warns of', true, {}, { warned: [{ policy: 'p', approvals: 1 }] }],
  ['a node that may have missed a policy', true, {}, { readBarrier: () => Promise.resolve(false) }],
])('P1 the chain decides on a connection to %s: %s', async (_, isDecided, target, state) => {
  const { ledger, port } = running;
  const { evaluation, warned, readBarrier } = new ScriptedLedger();
  Object.assign(ledger, { evaluation, warned, readBarrier }, USUAL, state).asked.length = 0;
  const kind = 'PodPortForwardOptions';
  const pod = { resource: 'pods', sub: 'portforward', kind, namespace: 'chain', name: 'acme-0', ...target };
  const body = JSON.stringify(review('CONNECT', pod, { object: { apiVersion: 'v1', kind } }));
  const { json } = await send(port, body, { client: certificates.apiServer });
  expect([json.response.allowed, ledger.asked.length]).toEqual([true, Number(isDecided)]);
});
