import type { JsonObject } from '../../types/json.ts';

/** The deprecated annotation of a Pod is this and the name of a container. */
export const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';

/** The API server copies the annotation into the `securityContext` of a new Pod, but not of a template. */
export function appArmorProfileOf(annotation: string): JsonObject | undefined {
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' };
  const [, localhostProfile] = /^localhost\/(.+)$/.exec(annotation) ?? [];
  return localhostProfile === undefined ? undefined : { type: 'Localhost', localhostProfile };
}
