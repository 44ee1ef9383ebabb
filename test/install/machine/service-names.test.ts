import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../tools/control-plane/cluster.ts';
import { runKubectl } from '../../../tools/control-plane/kubectl.ts';
import { publishServiceNames } from './service-names.ts';

test('a new Service still gets its name after the API server has closed the watch', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-names-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  // The API server closes a watch after one to two times this number of seconds.
  const cluster = await startCluster({ dir, extraApiServerArgs: ['--min-request-timeout=1'] });
  onTestFinished(() => cluster.stop());
  const [hostsFile, end] = [join(dir, 'hosts'), new AbortController()];
  const publishing = publishServiceNames(cluster, hostsFile, end.signal);
  onTestFinished(() => (end.abort(), publishing));
  const names = () => readFileSync(hostsFile, 'utf8').match(/\S+$/gm);
  await expect.poll(names).toEqual(['kubernetes.default.svc.cluster.local']);

  // Two watches in a row last at least as long as the one that has published the first name.
  for (let i = 0; i < 2; i++)
    expect(await runKubectl(cluster, ['get', 'services', '--watch'])).toMatchObject({ code: 0 });
  await runKubectl(cluster, ['create', 'service', 'clusterip', 'web', '--tcp=80']);

  await expect.poll(names).toEqual(['kubernetes.default.svc.cluster.local', 'web.default.svc.cluster.local']);
});
