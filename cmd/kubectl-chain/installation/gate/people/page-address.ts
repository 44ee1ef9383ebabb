/** Asks a voting page's public address who answers there, as a browser would reach it. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import * as z from 'zod';
import { systemAuthorities } from '../../../../../src/kube/proxy.ts';

const TIMEOUT_MS = 5_000;
const BODY_BYTES_MAX = 4_096;
/** The codes with which Node.js refuses a certificate. */
const CERTIFICATE_ERROR = /CERT|UNABLE_TO_VERIFY|ERR_SSL|EPROTO/;

const identitySchema = z.object({ chain: z.string(), org: z.string(), keyId: z.string() });

export type PageReply =
  | ({ readonly kind: 'page' } & z.infer<typeof identitySchema>)
  /** Something answers, but not as a voting page. */
  | { readonly kind: 'other'; readonly status: number }
  | { readonly kind: 'certificate' | 'unreachable'; readonly code: string };

/** Follows no redirect, because a passkey signs only for this very address. */
export async function askPage(origin: string, env: NodeJS.ProcessEnv): Promise<PageReply> {
  const url = new URL('/.well-known/kubectl-chain', origin);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  // Only names below localhost may have plain HTTP. Browsers resolve them by themselves, but not every system does.
  const request =
    url.protocol === 'http:'
      ? http.get(url, { signal, agent: false, hostname: 'localhost', headers: { host: url.host } })
      : https.get(url, { signal, agent: new https.Agent({ proxyEnv: env, ca: systemAuthorities() }) });
  request.on('error', () => undefined);
  try {
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    const status = response.statusCode ?? 0;
    const identity = status === 200 ? await identityIn(response) : undefined;
    return identity === undefined ? { kind: 'other', status } : { kind: 'page', ...identity };
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    if (signal.aborted) return { kind: 'unreachable', code: `no answer within ${TIMEOUT_MS / 1000} seconds` };
    return { kind: CERTIFICATE_ERROR.test(code) ? 'certificate' : 'unreachable', code };
  } finally {
    request.destroy();
  }
}

async function identityIn(response: http.IncomingMessage): Promise<z.infer<typeof identitySchema> | undefined> {
  let body = '';
  for await (const chunk of response.setEncoding('utf8')) {
    body += chunk as string;
    if (body.length > BODY_BYTES_MAX) return undefined;
  }
  try {
    return identitySchema.parse(JSON.parse(body));
  } catch {
    return undefined;
  }
}
