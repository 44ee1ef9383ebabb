import { Connections } from './connections.ts';
import type { ClusterConfig } from './kubeconfig.ts';

const TIMEOUT_MS = 5_000;
/** By a clock that is far off, no certificate is valid. */
const DATE_ERRORS: readonly unknown[] = ['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'];

/**
 * The API server's clock, to the second, from the `Date` header of an answer; undefined if it gives none. Even a refusal has that header, so the
 * request carries no credentials. An impostor can do no more with a false time than by cutting the connection to the cluster.
 */
export async function apiServerTimeMs({ server, proxy, tls }: ClusterConfig): Promise<number | undefined> {
  const ask = async (isVerified: boolean): Promise<number | undefined> => {
    const anonymous = { server, proxy, headers: {}, tls: { ...tls, cert: '', key: '', isVerified } };
    const connections = new Connections({ current: async () => anonymous, refused: () => undefined });
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    try {
      const { headers, body } = await connections.request({ method: 'GET', path: '/version', headers: {}, signal });
      body.destroy();
      return Date.parse(headers.date ?? '') || undefined;
    } catch (error) {
      return isVerified && DATE_ERRORS.includes((error as NodeJS.ErrnoException).code) ? await ask(false) : undefined;
    } finally {
      connections.close();
    }
  };
  return ask(tls.isVerified);
}
