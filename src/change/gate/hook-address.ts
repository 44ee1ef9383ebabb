import type { Json } from '../../types/json.ts';
import { isObject, member, textAt } from '../json.ts';
import type { HookEndpoint } from './webhook-configuration.ts';

export type HookAddress = Pick<HookEndpoint, 'url' | 'service'>;

const SERVICE_PORT = 443;

/**
 * How an API server finds a webhook. It does not resolve names of Services, so it must get the Service of `https://NAME.NAMESPACE.svc/PATH` explicitly.
 * All fields are set, with the API server's own defaults. Undefined if the name has the ending of a Service but is invalid.
 */
export function hookAddress(url: string): HookAddress | undefined {
  if (!/^https:\/\/[^/:?#]*\.svc(?:[/:?#]|$)/i.test(url)) return { url };
  const [, name, namespace, port = SERVICE_PORT, path = '/'] =
    /^https:\/\/([a-z0-9-]+)\.([a-z0-9-]+)\.svc(?::(\d+))?(\/[^?#]*)?$/.exec(url) ?? [];
  if (name === undefined || namespace === undefined) return undefined;
  return { service: { namespace, name, path, port: Number(port) } };
}

/** The same with the url of its Service, if there is one, because a vote announces only urls. */
export function withUrl(client: Json): Json {
  const service = isObject(client) ? member(client, 'service') : undefined;
  if (!isObject(client) || !isObject(service)) return client;
  const { service: _, ...rest } = client;
  const port = Number(service['port'] ?? SERVICE_PORT);
  const host = `${textAt(service, 'name')}.${textAt(service, 'namespace')}.svc`;
  return { ...rest, url: `https://${host}:${port}${textAt(service, 'path') || '/'}` };
}
