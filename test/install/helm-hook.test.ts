/** Real containers beside the node: a chart's hook that writes a Secret with the token that the kubelet gave it, and the voting page. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { prepareCompany, startMachine } from './default/site.ts';
import type { Machine } from './machine/machine.ts';
import { enforceNetworkPolicies } from './machine/network-policies.ts';
import type { Site } from './outages.ts';

const ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount';
const KEYGEN = `
fetch('https://' + process.env.KUBERNETES_SERVICE_HOST + '/api/v1/namespaces/shop/secrets', {
  method: 'POST',
  headers: { authorization: 'Bearer ' + fs.readFileSync('${ACCOUNT_DIR}/token'), 'content-type': 'application/json' },
  body: JSON.stringify({ metadata: { name: 'session' }, stringData: { key: crypto.randomUUID() } }),
}).then(({ ok }) => process.exit(ok ? 0 : 1));`;

const hook = (apiVersion: string, kind: string, weight: number): string => `---
apiVersion: ${apiVersion}
kind: ${kind}
metadata: {name: keygen, annotations: {helm.sh/hook: pre-install, helm.sh/hook-weight: "${weight}"}}`;

const TEMPLATE = `
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: "{{ randAlphaNum 24 }}"}
${hook('v1', 'ServiceAccount', 1)}
${hook('rbac.authorization.k8s.io/v1', 'Role', 1)}
rules: [{apiGroups: [""], resources: [secrets], verbs: [get, create]}]
${hook('rbac.authorization.k8s.io/v1', 'RoleBinding', 2)}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: keygen}
subjects: [{kind: ServiceAccount, name: keygen, namespace: shop}]
${hook('batch/v1', 'Job', 3)}
spec:
  backoffLimit: 0
  template:
    spec:
      serviceAccountName: keygen
      restartPolicy: Never
      containers:
        - name: keygen
          image: {{ .Values.image }}
          command: ${JSON.stringify(['node', '-e', KEYGEN])}
          env: [{name: NODE_EXTRA_CA_CERTS, value: ${ACCOUNT_DIR}/ca.crt}]
`;

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-hook-'));
const PAGE = 'https://vote.acme.example';
let machine: Machine | undefined;
let site: Site;
let installed: string;

beforeAll(async () => {
  machine = await startMachine(dir);
  site = await prepareCompany(machine, dir);
  await site.people.must('bob', 'kubectl chain keys generate bob --org acme');
  installed = await site.people.must(
    'alice',
    `kubectl chain init acme --me alice --member bob.descriptor.json --kube-user bob=bob@acme.example --govern shop --page ${PAGE} --yes`,
  );
  await site.people.type('bob', 'kubectl chain join production.invitation.json');
});

afterAll(async () => {
  await machine?.kill();
  if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
});

test('P1: one round of votes approves a release and the exemption of its hook, and the printed command removes it', async () => {
  const { people } = site;
  mkdirSync(join(dir, 'chart', 'templates'), { recursive: true });
  writeFileSync(join(dir, 'chart', 'Chart.yaml'), 'apiVersion: v2\nname: web\nversion: 1.0.0\n');
  writeFileSync(join(dir, 'chart', 'templates', 'all.yaml'), TEMPLATE);
  // The node's image is the only one here that can call the API server.
  const image = await people.must('alice', "kubectl get pod acme-0 -n chain -o jsonpath='{.spec.containers[0].image}'");

  const voteCommand = Promise.withResolvers<string>();
  const onShown = (shown: string): void => {
    const [, command] = /voters: (kubectl chain approve \d+ \d+)\s/.exec(shown) ?? [];
    if (command !== undefined) voteCommand.resolve(command);
  };
  const helm = `install web ${join(dir, 'chart')} -n shop --set image=${image} --timeout 90s`;
  const applying = people.type('alice', `kubectl chain propose change --apply --helm -- ${helm}`, { onShown });
  const review = await people.type('bob', await Promise.race([voteCommand.promise, applying.then(() => 'false')]));
  expect(await applying).toContain('the hook job/keygen will be refused if it writes secrets in shop');
  await people.must('alice', 'kubectl get secret session login -n shop');
  // The hook runs only at the installation.
  await people.must(
    'alice',
    `kubectl chain propose change --apply --dry-run --exempt shop:keygen --helm -- upgrade --${helm}`,
  );

  const [removal = 'false'] = /kubectl chain propose exemption .*--remove/.exec(review) ?? [];
  const [proposal] = /proposal\/\d+/.exec(await people.type('alice', removal)) ?? [];
  await people.type('bob', `kubectl chain approve ${proposal}`);
  expect(await people.must('alice', 'kubectl chain policies shop -o yaml')).not.toContain('keygen');
});

const must = (who: string, command: string): Promise<string> => site.people.must(who, command);
const stdoutOf = async (who: string, command: string): Promise<string> =>
  (await must(who, `${command} 2> /dev/null`)).trim();
const proposalIn = (screen: string): string => /proposal\/(\d+) proposed/.exec(screen)?.[1] ?? screen;

test('after the steps that init prints, a passkey votes through the pod of the page, which has nothing of the node', async () => {
  onTestFinished(enforceNetworkPolicies(site.machine));
  const steps =
    installed.slice(installed.indexOf('The voting page is installed')).match(/kubectl chain propose .*/g) ?? [];
  expect(steps).toHaveLength(2);
  for (const step of steps) {
    const id = proposalIn(await site.people.type('alice', step.replace('NAMESPACE', 'shop')));
    await site.people.type('bob', `kubectl chain approve ${id}`);
  }

  const address = async (): Promise<string> =>
    `http://${await must('alice', 'kubectl get service acme-page -n chain -o jsonpath={.spec.clusterIP}')}`;
  const untilReady = () =>
    expect
      .poll(async () => (await site.machine.run('curl', ['-sm5', `${await address()}/healthz`])).out)
      .toContain('"ready"');
  const telephone = async (task: string): Promise<string> =>
    (
      await site.machine.must(
        process.execPath,
        join(import.meta.dirname, 'default', 'telephone.ts'),
        await address(),
        PAGE,
        task,
      )
    ).trim();
  await untilReady();
  const code = await telephone(await stdoutOf('bob', 'kubectl chain keys passkey --no-wait --yes'));
  await must('bob', `kubectl chain keys passkey --code ${code} --yes`);

  // A page that cannot start is reported, and a new pod still has the key for which the members voted.
  expect(
    await must(
      'alice',
      '! kubectl chain node set page.resources.limits.memory=20Mi page.resources.requests.memory=20Mi --yes',
    ),
  ).toMatch(/the voting page cannot start[^]*--no-page/);
  await must('alice', 'kubectl chain node set --no-page page.resources=null --yes');
  await must('alice', `kubectl chain node set --page ${PAGE} --yes`);
  await untilReady();

  const manifest = 'kubectl create configmap menu -n shop --dry-run=client -o yaml > menu.yaml';
  const id = proposalIn(await must('alice', `${manifest} && kubectl chain propose change -f menu.yaml --yes`));
  await must('alice', `kubectl chain approve ${id} --yes`);
  await telephone(id);
  await must('alice', `kubectl chain wait ${id} --for=approved && kubectl apply -f menu.yaml`);

  const facts =
    "[process.getuid(), ...['/data', '/hook', '/var/run/secrets'].filter(fs.existsSync), fs.readFileSync('/proc/mounts', 'utf8').split(/[ ,]/)[3]].join()";
  expect(await must('alice', `kubectl exec deployment/acme-page -n chain -- node -p "${facts}"`)).toBe('65532,ro\n');
  expect(await must('alice', 'kubectl chain audit --findings -o wide')).toContain('No resources found');
});
