import { X509Certificate } from 'node:crypto';
import type { Logger } from 'pino';
import { createApi, type ApiOptions, type ChainApi } from '../api/server.ts';
import type { ApiBackend } from '../ports/api-backend.ts';
import type { Hash } from '../types/brand.ts';
import type { NodeConfig } from '../config/config.ts';
import type { CertificateFiles } from '../config/identity.ts';
import { bindAddress, listening } from '../config/listen.ts';
import type { NodeMetrics } from '../replica/metrics.ts';
import type { Ready } from './readiness.ts';

interface Deps {
  readonly config: NodeConfig;
  readonly tls: CertificateFiles;
  readonly backend: ApiBackend;
  readonly checkCaller: ApiOptions['checkCaller'];
  readonly routes?: ApiOptions['routes'];
  readonly readiness: () => Ready;
  readonly metrics: NodeMetrics;
  readonly log: Logger;
}

/** The server of the query API, and the certificates that its clients have seen. */
export class ApiService {
  readonly #deps: Deps;
  #api: ChainApi | undefined;
  /** Newest first. */
  #certificates: readonly Hash[];

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#certificates = [certificateHash(deps.tls.cert)];
  }

  /** SHA-256 of the current certificate and of the previous one, which open connections still use. */
  get certificates(): readonly Hash[] {
    return this.#certificates;
  }

  /** Throws NODE_PORT_IN_USE. */
  async start(): Promise<void> {
    const { config, tls, backend, readiness, metrics, log } = this.#deps;
    const { listen } = config.api;
    this.#api = await createApi({
      backend,
      tls,
      readiness,
      checkCaller: this.#deps.checkCaller,
      routes: this.#deps.routes,
      onRequest: (route, status) => metrics.apiRequests.inc({ route, status }),
      onRefused: (reason) => metrics.apiRejected.inc({ reason }),
      onError: (error, id) => log.error({ err: error, id }, 'API request failed'),
    });
    await listening('the API', listen, this.#api.listen(bindAddress(listen)));
  }

  async stop(): Promise<void> {
    await this.#api?.close();
  }

  setTls(tls: CertificateFiles): void {
    this.#api?.setTls(tls);
    this.#certificates = [certificateHash(tls.cert), ...this.#certificates].slice(0, 2);
  }
}

/** Hash of the first certificate in a PEM chain, which is that of the server. */
function certificateHash(pem: string): Hash {
  return new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase() as Hash;
}
