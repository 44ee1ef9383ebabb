import { readFileSync } from 'node:fs';
import type { Playground } from '../../../tools/playground/playground.ts';

interface AuditEvent {
  readonly verb: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
  readonly responseStatus?: { readonly code: number; readonly message?: string };
}

/** From the API server's audit log, which also has the requests that reached no node. */
export function requestsOf({ cluster }: Playground, user: string): readonly AuditEvent[] {
  // The last line may be incomplete.
  const lines = readFileSync(cluster.auditLog, 'utf8').split('\n').slice(0, -1);
  const events = lines.filter((line) => line.includes(user)).map((line) => JSON.parse(line) as AuditEvent);
  return events.filter((event) => event.user.username === user);
}

/** By RBAC or by a webhook, one line each. Conflicts and missing objects are normal for a controller. */
export function refusalsOf(playground: Playground, user: string): readonly string[] {
  return requestsOf(playground, user).flatMap(({ verb, requestURI, responseStatus }) => {
    const { code, message = '' } = responseStatus ?? {};
    return code === 403 || message.includes('webhook') ? [`${verb} ${requestURI}: ${message}`] : [];
  });
}
