import { expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { world } from '../harness/governed-shop.ts';
import { asAdmin, call, createNamespace } from '../harness/objects.ts';

const NS = 'incident';
const PODS = `/api/v1/namespaces/${NS}/pods`;
const WORKLOADS = ['deployments', 'statefulsets', 'daemonsets'];
const POD_SPEC = { containers: [{ name: 'web', image: 'web:1' }] };

test(
  'P1 one vote lets one user enter, restart and scale until the access is closed',
  { timeout: 240_000 },
  async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS, 'admin');
    const [metadata, labels] = [{ name: 'web' }, { app: 'web' }];
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: POD_SPEC } };
    for (const resource of WORKLOADS)
      await asAdmin(playground, 'POST', `/apis/apps/v1/namespaces/${NS}/${resource}`, { metadata, spec });
    await asAdmin(playground, 'POST', PODS, { metadata, spec: POD_SPEC });
    await committee.enforce(NS, {
      clusters: ['*'],
      match: [{ namespaces: [NS] }],
      require: { approvals: 2 },
      binding: 'result',
    });
    const kubectl = (command: string) => playground.kubectl('alice', [...command.split(' '), '-n', NS]);
    const connect = (path: string, user = 'alice') => call(playground, user, `${PODS}/web/${path}`, { method: 'POST' });
    const EXEC = 'exec?command=sh&stdout=true';

    const [, hinted = ''] =
      /kubectl chain (propose access .*)/.exec((await kubectl('scale deploy/web --replicas=12')).stderr) ?? [];
    expect(hinted).toBe(`propose access -n ${NS} --for 1h --replicas 1-12 --reason INCIDENT`);
    const id = proposalIn((await playground.chain('alice', [...hinted.split(' '), '--yes'])).stdout);
    await committee.approve(id, ['bob', 'carol'], 'EXECUTED');

    // The API server looks for the Pod's kubelet only after admission.
    for (const path of [EXEC, 'portforward?ports=80'])
      expect((await connect(path)).message).toContain('does not have a host assigned');
    expect(await connect(EXEC, 'bob')).toMatchObject({ status: 403 });
    for (const command of [
      'scale deploy/web sts/web --replicas=12',
      'patch deploy/web -p {"spec":{"replicas":3}}',
      'rollout restart deploy/web sts/web ds/web',
      'delete pod/web --wait=false',
    ])
      expect(await kubectl(command), command).toMatchObject({ code: 0 });
    for (const command of ['scale deploy/web --replicas=0', 'set image deploy/web web=web:2'])
      expect((await kubectl(command)).stderr, command).toContain('GOVERNANCE_VOTES_REQUIRED');

    const verified = await playground.chain('alice', ['verify', 'deploy/web', '-n', NS, '--context=alice']);
    expect(verified.stdout).toMatch(new RegExp(`MATCH.*restarted under the access of proposal/${id}`));
    expect(await playground.chain('bob', ['withdraw', String(id), '--yes'])).toMatchObject({ code: 0 });
    expect((await kubectl('scale deploy/web --replicas=2')).stderr).toContain('GOVERNANCE_VOTES_REQUIRED');
  },
);
