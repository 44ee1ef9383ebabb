import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Endpoint } from './endpoint.ts';

export function tlsOf({ caFile, certFile, keyFile }: Endpoint): { readonly secureContext: SecureContext } {
  const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => readFileSync(file));
  return { secureContext: createSecureContext({ ca, cert, key }) };
}

/** The status and the body. */
export async function http1(endpoint: Endpoint, path: string, method = 'GET'): Promise<string> {
  const sent = request(`${endpoint.url}${path}`, { ...tlsOf(endpoint), method, agent: false }).end();
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

export async function http2(endpoint: Endpoint, path: string, method = 'GET'): Promise<string> {
  const session = connect(endpoint.url, tlsOf(endpoint));
  const stream = session.request({ ':path': path, ':method': method }, { endStream: true });
  const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
  return `${String(headers[':status'])} ${await text(stream).finally(() => session.close())}`;
}
