/** The Helm chart of manifests/chart with the version of this release, as `helm package` would make it. */
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { parseDocument } from 'yaml';
import { filesOf, root } from './sources.ts';
import { tar } from '../../src/files/tar.ts';

export async function chartArchive(version: string): Promise<Buffer> {
  const entries = filesOf(join(root, 'manifests', 'chart'), 'kubectl-chain').map(({ path, content }) => {
    if (path !== 'kubectl-chain/Chart.yaml') return { path, content };
    const chart = parseDocument(content.toString('utf8'));
    chart.set('version', version);
    chart.set('appVersion', version);
    return { path, content: chart.toString({ lineWidth: 0 }) };
  });
  return promisify(gzip)(await tar(entries));
}
