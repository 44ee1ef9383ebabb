import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import type { StoreSettings } from '../../../../src/config/config.ts';
import type { KeyValueStore } from '../../../../src/etcd/ports.ts';
import { serveEtcd } from '../../../../src/etcd/server/server.ts';
import { createAuthority, issue } from '../../../../tools/control-plane/pki.ts';
import { freePorts } from '../../../../tools/control-plane/ports.ts';
import { startStores } from '../../../unit/etcd/stores.ts';

/** In a store of processes, honest nodes sign no write to this key. */
export const FORBIDDEN = 'forbidden';

/** What a client needs. The Go programs read it as JSON. */
export interface Endpoint {
  readonly url: string;
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** A temporary folder with an authority, and one certificate of it for servers and clients. */
export class Certificates {
  readonly dir = mkdtempSync(join(tmpdir(), 'etcd-api-'));
  readonly files = {
    caFile: join(this.dir, 'ca.crt'),
    certFile: join(this.dir, 'tls.crt'),
    keyFile: join(this.dir, 'tls.key'),
  };

  /** Each call replaces the files by those of a new authority. */
  async issue(): Promise<this> {
    const authority = await createAuthority('etcd API');
    const { certificate, privateKey } = await issue(authority, {
      commonName: 'etcd',
      hosts: ['localhost', '127.0.0.1'],
    });
    writeFileSync(this.files.caFile, authority.certificate);
    writeFileSync(this.files.certFile, certificate);
    writeFileSync(this.files.keyFile, privateKey);
    return this;
  }

  endpoint(port: number): Endpoint {
    return { url: `https://127.0.0.1:${port}`, ...this.files };
  }

  [Symbol.dispose](): void {
    rmSync(this.dir, { recursive: true, force: true });
  }
}

function settingsFor({ url, caFile, certFile, keyFile }: Endpoint): StoreSettings['api'] {
  return { listen: new URL(url).host, key: keyFile, certificate: certFile, clientCa: caFile };
}

export function serve(
  store: KeyValueStore,
  endpoint: Endpoint,
  registry = new Registry(),
  log = pino({ level: 'error' }),
): ReturnType<typeof serveEtcd> {
  return serveEtcd({ store, settings: settingsFor(endpoint), registry, log });
}

export type ServedStore = Awaited<ReturnType<typeof startServedStore>>;

/** An empty store of four nodes in this process, of which the first serves the etcd API. Any history may be compacted. */
export async function startServedStore(certificates: Certificates, limits: Partial<StoreSettings['limits']> = {}) {
  const cluster = await startStores({ limits: { historyMinMs: 0, ...limits } });
  const endpoint = certificates.endpoint((await freePorts(1))[0]!);
  const [store, registry] = [cluster.stores[0]!, new Registry()];
  const server = await serve(store, endpoint, registry);
  const stop = async (): Promise<void> => {
    await server.stop();
    await cluster.stop();
  };
  return { store, endpoint, registry, stopNode: cluster.stopNode, stop };
}
