import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  decodeReview,
  webhookConfiguration,
  zoneEntries,
  type DecodedAdmissionReview,
} from '../../../src/change/index.ts';
import { isClosed } from '../../../src/governance/zone.ts';
import { startCluster } from '../../../tools/control-plane/cluster.ts';
import { createAuthority, issue } from '../../../tools/control-plane/pki.ts';
import { randomSelectors, zoneFor } from '../../unit/governance/random-policies.ts';

type Request = readonly [method: string, path: string, body?: object];

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const named = (name: string, rest: object = {}): object => ({ metadata: { name }, ...rest });
const labelled = { metadata: { labels: { a: 'b' } } };

/** Each makes one review. A dead end behind the API server does not matter, because admission comes first. */
const inNamespace = (core: string): readonly Request[] => [
  ['POST', `${core}/configmaps`, named('a.b')],
  ['POST', `${core}/configmaps`, named('a-b', { data: { a: 'b' } })],
  ['POST', `${core}/configmaps`, { metadata: { generateName: 'w' } }],
  ['POST', `${core}/configmaps`, named('kubectl-chain-open-canary-0')],
  ['DELETE', `${core}/configmaps?fieldSelector=metadata.name%3Da.b`],
  ['POST', `${core}/pods`, named('web', { spec: { containers: [{ name: 'c', image: 'i' }] } })],
  ['PATCH', `${core}/pods/web/status`, labelled],
  ['POST', `${core}/pods/web/exec?command=true&stdout=true`],
  ['GET', `${core}/services/http:web:80/proxy/`],
  ['POST', `${core}/bindings`, named('web', { target: { name: 'absent' } })],
  ['POST', `${core}/pods/web/eviction`, named('web', { apiVersion: 'policy/v1', kind: 'Eviction' })],
];
const REQUESTS: readonly Request[] = [
  ['POST', '/api/v1/namespaces', named('shop')],
  ...['shop', 'default', 'kube-system'].flatMap((name) => inNamespace(`/api/v1/namespaces/${name}`)),
  ...['a b', 'w\n', "it's (a|b)", 'shop web', 'wä'].map((name): Request => [
    'POST',
    `${RBAC}/clusterroles`,
    named(name),
  ]),
  ['POST', `${RBAC}/namespaces/kube-system/roles`, named('web')],
  ['POST', '/api/v1/nodes', named('web')],
  ['PATCH', '/api/v1/nodes/web', labelled],
  ['GET', '/api/v1/nodes/absent/proxy/'],
  ['DELETE', '/api/v1/namespaces/shop'],
];

test(
  'P1 the API server calls exactly one entry of a hook, and it is that of the zone in which the server sees the request',
  { timeout: 300_000 },
  async () => {
    const zones = [[], [{}], [{ names: ['a.b', 'w*'] }], ...(await fc.sample(randomSelectors, { numRuns: 21 }))].map(
      (selectors) => zoneFor(...selectors),
    );
    const calls: { readonly path: string; readonly review: DecodedAdmissionReview }[] = [];
    const authority = await createAuthority('zones');
    const { certificate: cert, privateKey: key } = await issue(authority, { commonName: 'hook', hosts: ['127.0.0.1'] });
    const server = createServer({ key, cert }, (request, reply) => {
      void buffer(request).then((body) => {
        const review = decodeReview(body);
        if (review.user === 'alice') calls.push({ path: request.url?.split('?')[0] ?? '', review });
        const response = { uid: review.admissionUid, allowed: true };
        return reply
          .setHeader('content-type', 'application/json')
          .end(JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response }));
      });
    });
    server.keepAliveTimeout = 0;
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const dir = mkdtempSync(join(tmpdir(), 'zone-conditions-'));
    const cluster = await startCluster({ dir, users: [{ name: 'alice', groups: ['system:masters'] }] });
    onTestFinished(async () => {
      await cluster.stop();
      server.close();
      rmSync(dir, { recursive: true, force: true });
    }, 60_000);
    const send = async ([method, path, body]: Request) => {
      const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
      const { text } = await cluster.request(
        path,
        { method, timeoutMs: 60_000, ...(body && { body, contentType }) },
        'alice',
      );
      return { text, made: calls.splice(0) };
    };

    const caBundle = Buffer.from(authority.certificate).toString('base64');
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const gate = webhookConfiguration({
      name: 'zones',
      hooks: zones.map((_, i) => ({ name: `${i}`, url: `${url}/${i}`, caBundle })),
    });
    // Without the exclusions, which have a test of their own, and without a timeout that a busy machine could reach.
    const webhooks = zones
      .flatMap((zone, i) => zoneEntries({ ...gate.webhooks?.[i], matchConditions: [] }, zone))
      .map((entry) => ({ ...entry, timeoutSeconds: 30 }));
    const { text: installed } = await send([
      'POST',
      '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
      { ...gate, webhooks },
    ]);
    expect(installed).toContain('"creationTimestamp"');
    await vi.waitUntil(async () => (await send(['POST', '/api/v1/nodes?dryRun=All', named('web')])).made.length > 0, {
      timeout: 60_000,
    });

    for (const request of REQUESTS) {
      const { text, made } = await send(request);
      const review = made[0]?.review;
      const expected = zones.map((zone, i) => (review && isClosed(zone, review) ? `/${i}` : `/${i}/open`));
      expect(new Set(made.map(({ path }) => path)), `${JSON.stringify(request)}: ${text}`).toEqual(new Set(expected));
    }
  },
);
