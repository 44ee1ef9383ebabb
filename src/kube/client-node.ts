import {
  createConfiguration,
  CustomObjectsApi,
  ResponseContext,
  ServerConfiguration,
  wrapHttpLibrary,
  type RequestContext,
} from '@kubernetes/client-node/dist/gen/index.js';
import type { Json } from '../types/json.ts';
import type { KubeHttp } from './kube-http.ts';

const timeoutMs = 10_000;
/** The client needs an absolute address. Only the path is used. */
const BASE = 'https://api-server.invalid';

/**
 * The client of @kubernetes/client-node for custom objects, on the connections and with the identity of all other requests of this node: its own
 * transport has no time limit, and opens a connection for each request. The package is large, so only a node that writes mirrors loads this file.
 */
export function customObjects(http: Pick<KubeHttp, 'send'>): CustomObjectsApi {
  const send = async (request: RequestContext): Promise<ResponseContext> => {
    const body = request.getBody();
    const { status, json } = await http.send(
      request.getHttpMethod(),
      request.getUrl().slice(BASE.length),
      typeof body === 'string' ? (JSON.parse(body) as Json) : {},
      'application/json',
      timeoutMs,
    );
    const answer = new Blob([JSON.stringify(json)]);
    return new ResponseContext(
      status,
      { 'content-type': 'application/json' },
      {
        text: () => answer.text(),
        binary: async () => Buffer.from(await answer.bytes()),
        stream: () => answer.stream(),
      },
    );
  };
  return new CustomObjectsApi(
    createConfiguration({ baseServer: new ServerConfiguration(BASE, {}), httpApi: wrapHttpLibrary({ send }) }),
  );
}
