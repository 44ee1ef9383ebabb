/**
 * The one place that makes API clients of @kubernetes/client-node. They send through a transport of ours: the library's own has no timeout, and reads a
 * kubeconfig by other rules than kubectl. The package is large, so this file is loaded only when it is needed.
 */
import {
  ApiException,
  CoreV1Api,
  createConfiguration,
  CustomObjectsApi,
  ResponseContext,
  ServerConfiguration,
  wrapHttpLibrary,
  type Configuration,
  type RequestContext,
} from '@kubernetes/client-node/dist/gen/index.js';
import { isChainError } from '../errors/chain-error.ts';
import type { RawRequest, RawResponse } from './kube-http.ts';

/** A transport must add the address and the credentials, and must limit the time. */
export type Transport = (request: RawRequest) => Promise<RawResponse>;

/** The client needs an absolute address. Only the path is used. */
const BASE = 'https://api-server.invalid';

export const coreV1 = (transport: Transport): CoreV1Api => new CoreV1Api(configurationOf(transport));

export const customObjects = (transport: Transport): CustomObjectsApi =>
  new CustomObjectsApi(configurationOf(transport));

function configurationOf(transport: Transport): Configuration {
  const send = async (request: RequestContext): Promise<ResponseContext> => {
    const body = request.getBody();
    const { status, text } = await transport({
      method: request.getHttpMethod(),
      path: request.getUrl().slice(BASE.length),
      ...(typeof body === 'string' && { body }),
    });
    return new ResponseContext(
      status,
      { 'content-type': 'application/json' },
      { text: async () => text, binary: async () => Buffer.from(text), stream: () => new Blob([text]).stream() },
    );
  };
  return createConfiguration({ baseServer: new ServerConfiguration(BASE, {}), httpApi: wrapHttpLibrary({ send }) });
}

/** Why a call of a client failed: the message of the API server, or the error of the transport. */
export function failureReason(error: unknown): string {
  if (isChainError(error, 'CLUSTER_REQUEST')) return error.payload.reason;
  if (!(error instanceof ApiException)) return (error as Error).message;
  try {
    return (JSON.parse(error.body as string) as { message: string }).message;
  } catch {
    return `the API server answered ${error.code}`;
  }
}

export const isNotFound = (error: unknown): boolean => error instanceof ApiException && error.code === 404;
