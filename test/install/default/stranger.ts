/** A Pod without any credential calls every port and route of the node's pods. This machine enforces no NetworkPolicy. */
import { expect } from 'vitest';
import { podWebhookPort } from '../../../cmd/kubectl-chain/installation/node/objects/parts.ts';
import { CONFIRM_PATHS } from '../../../src/change/gate/confirmed-entries.ts';
import { apiWithRoutes } from '../../unit/api/all-routes.ts';
import type { Site } from '../outages.ts';

const POD = 'stranger';
const ADMISSION_PATHS = [
  '/admit',
  '/admit/open',
  '/admit/x',
  '/admit/x/open',
  '/admit/x/decide',
  '/record',
  '/record/x',
  '/record/x/decide',
];
const PROBES = /^\/(livez|readyz)$/;

/** Prints the status and the body of each request as JSON. The status is 0 if the port does not answer with HTTP. */
const SCRIPT = `
const call = ([method, url]) => new Promise((resolve) => {
  const options = { method, rejectUnauthorized: false, agent: false, timeout: 10000 };
  const sent = (url.startsWith('https') ? https : http).request(url, options, async (answer) =>
    resolve({ status: answer.statusCode, body: Buffer.concat(await answer.toArray()).toString() }));
  sent.on('timeout', () => sent.destroy()).on('error', ({ code }) => resolve({ status: 0, body: code })).end();
});
(async () => {
  for (const request of JSON.parse(process.argv[1])) {
    const { status, body } = await call(request);
    console.log(JSON.stringify({ request: request.join(' '), status, body: body.replace(/^# .*\\n| \\S+$/gm, '') }));
  }
})();`;

interface Answer {
  readonly request: string;
  readonly status: number;
  readonly body: string;
}

/** `names` are in the log, and must be in no answer. */
export async function expectStrangerLearnsNothing({ machine }: Site, names: readonly string[]): Promise<void> {
  const ofNodes = async (path: string): Promise<string[]> => {
    const flags = ['-n=chain', '-l=app.kubernetes.io/instance=acme', `-o=jsonpath={.items[*].${path}}`];
    return (await machine.must('kubectl', 'get', 'pods', ...flags)).trim().split(' ');
  };
  const [addresses, [image]] = [await ofNodes('status.podIP'), await ofNodes('spec.containers[0].image')];
  const service = await machine.must('kubectl', 'get', 'service/acme', '-n=chain', '-o=jsonpath={.spec.clusterIP}');
  const { app, routes } = await apiWithRoutes(() => undefined);
  await app.close();

  const expected = new Map<string, number>();
  for (const host of [service.trim(), ...addresses])
    for (const { method, path } of routes)
      expected.set(`${method} https://${host}:7001${path}`, PROBES.test(path) ? 200 : 401);
  for (const host of addresses) {
    expected.set(`GET https://${host}:7000/v1/records`, 0);
    expected.set(`GET http://${host}:7002/metrics`, 200);
    expected.set(`GET http://${host}:7002/livez`, 200);
    expected.set(`GET http://${host}:7002/v1/records`, 404);
    const webhook = `https://${host}:${podWebhookPort}`;
    for (const path of ['/livez', '/readyz']) expected.set(`GET ${webhook}${path}`, 200);
    for (const path of ADMISSION_PATHS) expected.set(`POST ${webhook}${path}`, 403);
    // These need no secret, but only repeat the decision on a request that the caller has in full.
    for (const path of Object.values(CONFIRM_PATHS)) expected.set(`POST ${webhook}${path}`, 400);
    expected.set(`GET ${webhook}/v1/records`, 404);
  }

  const requests = JSON.stringify([...expected.keys()].map((request) => request.split(' ')));
  const pod = [`pod/${POD}`, '-n=default'];
  const flags = ['-n=default', `--image=${image}`, '--image-pull-policy=Never', '--restart=Never', '--command'];
  await machine.must('kubectl', 'run', POD, ...flags, '--', 'node', '-e', SCRIPT, requests);
  await machine.must('kubectl', 'wait', ...pod, '--for=jsonpath={.status.phase}=Succeeded', '--timeout=180s');
  const printed = await machine.must('kubectl', 'logs', ...pod);
  await machine.must('kubectl', 'delete', ...pod);

  const answers = printed
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Answer);
  expect(new Map(answers.map(({ request, status }) => [request, status]))).toEqual(expected);
  expect(printed).toContain('kubectl_chain_api_requests_total');
  for (const name of names) expect(printed).not.toContain(name);
}
