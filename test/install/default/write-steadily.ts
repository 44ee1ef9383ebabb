/**
 * Runs on the machine: creates four ConfigMaps a second, without a second try, until the file `stop` exists. Every fourth is an approved one of `shop`.
 * Prints a line of JSON for each. Arguments: the folder of the machine, and the file with the approved objects.
 */
import { existsSync, readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConfigMap } from '../../../src/kube/objects.ts';
import { layoutOf } from '../../../tools/control-plane/layout.ts';

const INTERVAL_MS = 250;

const [dir = '', file = ''] = process.argv.slice(2);
const { kubeconfig, pair } = layoutOf(join(dir, 'cluster'));
const server = /https:\/\/[\d.:]+/.exec(readFileSync(kubeconfig, 'utf8'))?.[0];
const [ca, cert, key] = [pair('cluster-ca').certFile, pair('admin').certFile, pair('admin').keyFile].map((one) =>
  readFileSync(one),
);
const agent = new Agent({ keepAlive: true, ca, cert, key });
const approved = (JSON.parse(readFileSync(file, 'utf8')) as { items: ConfigMap[] }).items;

function create(object: ConfigMap): void {
  const { name, namespace } = object.metadata;
  const at = new Date();
  const report = (failure?: string): void =>
    console.log(JSON.stringify({ name, namespace, at, tookMs: Date.now() - at.getTime(), failure }));
  const options = { method: 'POST', agent, headers: { 'content-type': 'application/json' } };
  request(`${server}/api/v1/namespaces/${namespace}/configmaps`, options, (response) => {
    void text(response).then((body) => report(response.statusCode === 201 ? undefined : body));
  })
    .on('error', ({ message }) => report(message))
    .end(JSON.stringify(object));
}

for (let n = 0; !existsSync(join(dir, 'stop')); n += 1) {
  const open = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `open-${n}`, namespace: 'default' } } as const;
  create((n % 4 === 0 ? approved.shift() : undefined) ?? open);
  await sleep(INTERVAL_MS);
}
