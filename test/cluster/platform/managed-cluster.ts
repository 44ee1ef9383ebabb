/** Upstream Kubernetes, set up as public sources describe managed clusters. It is an imitation: none of their code runs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { listAt, textAt } from '../../../src/change/json.ts';
import type { Json } from '../../../src/types/json.ts';
import { FAKE_NODES } from '../../../tools/playground/full-control-plane.ts';
import type { CompanyOptions, Playground } from '../../../tools/playground/playground.ts';

const CONTROL_PLANE = { name: 'aksService', groups: ['system:masters'] };
const EXEC_API = 'client.authentication.k8s.io/v1';
export const LOGIN_PROMPT = 'enter the code QX7-42 in your browser';

/** While this file is missing, the person's next request prompts, and waits. */
export const sessionFile = ({ dir }: Playground, person: string): string => join(dir, `${person}.session`);

/** ABAC stands for a cloud's IAM: Alice and the group `cloud` have no role binding. */
export const MANAGED_CLUSTER: Omit<CompanyOptions, 'dir'> = {
  controlPlane: 'full',
  company: { autoscaler: ['sizer'] },
  cluster: {
    schedulerUser: CONTROL_PLANE,
    users: [CONTROL_PLANE, ...['sizer', 'balancer'].map((name) => ({ name, groups: ['cloud'] }))],
    extraApiServerArgs: [
      '--authorization-mode=ABAC',
      `--authorization-policy-file=${join(import.meta.dirname, 'abac.jsonl')}`,
    ],
  },
  async beforeInstall(playground) {
    const admin = async (...args: string[]): Promise<string> => {
      const { code, stdout, shown } = await playground.kubectl('admin', args);
      if (code !== 0) throw new Error(shown);
      return stdout;
    };
    await admin('label', 'nodes', ...FAKE_NODES, 'kubernetes.azure.com/cluster=acme');
    const bindings = listAt(JSON.parse(await admin('get', 'clusterrolebindings', '--output=json')) as Json, 'items');
    const ofAlice = bindings.filter((one) =>
      listAt(one, 'subjects').some((subject) => textAt(subject, 'name') === 'alice'),
    );
    await admin('delete', 'clusterrolebindings', ...ofAlice.map((one) => textAt(one, 'metadata', 'name')));
    useCredentialPlugin(playground, ['alice', 'bob', 'carol']);
  },
};

function useCredentialPlugin(playground: Playground, people: readonly string[]): void {
  const file = playground.env['KUBECONFIG'] ?? '';
  const kubeconfig = parse(readFileSync(file, 'utf8')) as { users: { name: string; user: Json }[] };
  for (const entry of kubeconfig.users.filter(({ name }) => people.includes(name))) {
    const pem = (field: string): string => Buffer.from(textAt(entry.user, field), 'base64').toString();
    const status = { clientCertificateData: pem('client-certificate-data'), clientKeyData: pem('client-key-data') };
    const [session, credential] = [
      sessionFile(playground, entry.name),
      join(playground.dir, `${entry.name}.credential`),
    ];
    writeFileSync(credential, JSON.stringify({ apiVersion: EXEC_API, kind: 'ExecCredential', status }), {
      mode: 0o600,
    });
    writeFileSync(session, '');
    const script = `[ -e "$1" ] || { echo '${LOGIN_PROMPT}' >&2; sleep 3; touch "$1"; }; cat "$2"`;
    const args = ['-c', script, 'login', session, credential];
    entry.user = { exec: { apiVersion: EXEC_API, command: '/bin/sh', args, interactiveMode: 'IfAvailable' } };
  }
  writeFileSync(file, stringify(kubeconfig));
}
