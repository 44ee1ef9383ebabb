import { homedir } from 'node:os';

/** The user's home directory, `/` for a user without one, as in many containers. Nothing else is imported, because the start of the process needs it. */
export function userHome(env: Readonly<Record<string, string | undefined>>): string {
  if (env['HOME'] !== undefined) return env['HOME'];
  try {
    return homedir();
  } catch {
    return '/';
  }
}
