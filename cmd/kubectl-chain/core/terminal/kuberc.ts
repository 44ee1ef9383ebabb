import { join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { homeFolder, readIfExists, writePrivately } from './home.ts';
import type { Terminal } from './terminal.ts';
import { userHome } from './user-home.ts';

/**
 * Environment in which kubectl ignores the defaults in the user's `kuberc`: a default `get --output=wide` would break the output that this binary
 * parses, and `delete --interactive` would delete nothing. The list of allowed credential plugins is a security rule of the user, not a default, so
 * it still applies.
 */
export function withoutUserDefaults(env: Terminal['env']): Readonly<Record<string, string>> {
  const off = { KUBERC: 'off', KUBECTL_KUBERC: 'false' };
  const named = env['KUBERC'] ?? '';
  if (named === 'off' || env['KUBECTL_KUBERC']?.toLowerCase() === 'false') return off;
  const text = readIfExists(named === '' ? join(userHome(env), '.kube', 'kuberc') : named) ?? '';
  const rule = text.includes('credentialPlugin') ? ruleIn(text) : undefined;
  if (rule === undefined) return off;
  const file = join(homeFolder(env), 'cache', 'kuberc');
  writePrivately(file, stringify(rule));
  return { KUBERC: file };
}

/** From the first preferences in the file, as in kubectl. */
function ruleIn(text: string): object | undefined {
  for (const document of parseAllDocuments(text, { uniqueKeys: false, merge: true })) {
    const found = (document as { toJS: () => unknown }).toJS() as Readonly<Record<string, unknown>> | null;
    if (found?.['kind'] !== 'Preference') continue;
    const { apiVersion, kind, credentialPluginPolicy, credentialPluginAllowlist } = found;
    return { apiVersion, kind, credentialPluginPolicy, credentialPluginAllowlist };
  }
  return undefined;
}
