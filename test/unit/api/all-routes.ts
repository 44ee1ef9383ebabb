import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { FastifyInstance } from 'fastify';
import { createApi, type ApiOptions, type ChainApi } from '../../../src/api/server.ts';
import { makeServerCertificates } from '../../../src/pki/certificates.ts';

export interface Route {
  readonly method: string;
  /** With a value in the place of each parameter. */
  readonly path: string;
}

/** An API without a backend, and every route that it registers, as Fastify reports them. */
export async function apiWithRoutes(
  checkCaller: ApiOptions['checkCaller'],
): Promise<{ app: ChainApi; routes: readonly Route[] }> {
  const names = { dnsNames: ['localhost'], ipAddresses: [], commonName: 'node', days: 1 };
  const { certificatePem, privateKeyPem } = await makeServerCertificates(names);
  const routes: Route[] = [];
  const listRoutes = (message: unknown): void =>
    void (message as { fastify: FastifyInstance }).fastify.addHook('onRoute', ({ method, url }) => {
      for (const one of [method].flat()) routes.push({ method: one, path: url.replaceAll(/:\w+|\*/g, '001') });
    });
  subscribe('fastify.initialization', listRoutes);
  const app = await createApi({
    backend: {} as never,
    checkCaller,
    tls: { key: privateKeyPem, cert: certificatePem },
    readiness: () => ({ ready: true, reasons: [] }),
  }).finally(() => unsubscribe('fastify.initialization', listRoutes));
  return { app, routes };
}
