import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

const MANIFEST_TYPE = 'application/vnd.oci.image.manifest.v1+json';

const digestOf = (bytes: Buffer): string => `sha256:${hash('sha256', bytes)}`;
const descriptor = (mediaType: string, bytes: Buffer): object => ({
  mediaType,
  digest: digestOf(bytes),
  size: bytes.length,
});

/** Serves one packaged chart as an OCI registry does, until the test ends. `chart` is what Helm needs to find it. */
export async function serveChart(archive: Buffer): Promise<{ readonly chart: string; readonly digest: string }> {
  const config = Buffer.from(JSON.stringify({ apiVersion: 'v2', name: 'web', version: '1.0.0' }));
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      config: descriptor('application/vnd.cncf.helm.config.v1+json', config),
      layers: [descriptor('application/vnd.cncf.helm.chart.content.v1.tar+gzip', archive)],
    }),
  );
  const server = createServer(({ url = '' }, response) => {
    const bytes = [config, archive].find((one) => url.endsWith(digestOf(one))) ?? manifest;
    const headers = {
      'content-type': MANIFEST_TYPE,
      'content-length': bytes.length,
      'docker-content-digest': digestOf(bytes),
    };
    response.writeHead(200, headers).end(bytes);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { chart: `oci://127.0.0.1:${port}/web --version 1.0.0 --plain-http`, digest: digestOf(manifest) };
}
