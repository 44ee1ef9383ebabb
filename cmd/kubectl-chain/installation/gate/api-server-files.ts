/** What only the API server's own files can configure: the static guard, and its client certificate for the webhooks. */
import { renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { addressOf } from './gate-flags.ts';
import { observersGroup } from '../../../../src/review/cluster/observer-rbac.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** Static webhooks cannot refer to a Service. */
export function checkStatic(urls: ReadonlyMap<string, string>): void {
  const [name, url] = [...urls].find(([, each]) => addressOf(each).service !== undefined) ?? [];
  if (name !== undefined)
    throw usageError(
      `--static-guard: webhook ${name} points to the Service ${url}, but a static webhook needs an address that the API server can resolve`,
    );
}

/** Renames the file into place, because the API server reads it as soon as it changes. Throws CLI_FILE. */
export function writeStaticGuard(file: string, manifest: string): void {
  // The API server reads only .yaml, .yml and .json, so it ignores the temporary file.
  const aside = join(dirname(file), `.${basename(file)}.new`);
  try {
    writeFileSync(aside, manifest, { mode: 0o644 });
    renameSync(aside, file);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

/** Instructions for the administrator of the API server. */
export function admissionConfiguration(urls: readonly string[], staticGuard: string | undefined): string {
  const folder = staticGuard === undefined ? undefined : dirname(resolve(staticGuard));
  const admission = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AdmissionConfiguration',
    plugins: [
      {
        name: 'ValidatingAdmissionWebhook',
        configuration: {
          apiVersion: 'apiserver.config.k8s.io/v1',
          kind: 'WebhookAdmissionConfiguration',
          kubeConfigFile: '/etc/kubernetes/kubectl-chain/webhook.kubeconfig',
          ...(folder === undefined ? {} : { staticManifestsDir: folder }),
        },
      },
    ],
  };
  const user = {
    'client-certificate': '/etc/kubernetes/kubectl-chain/webhook-client.crt',
    'client-key': '/etc/kubernetes/kubectl-chain/webhook-client.key',
  };
  const hosts = [...new Set(urls.map((url) => `${new URL(url).hostname}:${new URL(url).port || '443'}`))];
  const kubeconfig = { apiVersion: 'v1', kind: 'Config', users: hosts.map((name) => ({ name, user })) };
  return [
    ...(folder === undefined
      ? []
      : [
          `note: the static guard needs the directory ${folder} on every API server. Always move finished files into it by renaming them; never write to them there. Kubernetes 1.36 also needs --feature-gates=ManifestBasedAdmissionControlConfig=true`,
        ]),
    `note: client certificates of observers need the group ${observersGroup}`,
    `${folder === undefined ? 'optional, only for nodes with webhook.clientCa (mutual TLS)' : 'note: for the static guard'}: start kube-apiserver with --admission-control-config-file and this file:`,
    stringify(admission),
    'and this one at /etc/kubernetes/kubectl-chain/webhook.kubeconfig:',
    stringify(kubeconfig, { aliasDuplicateObjects: false }),
  ].join('\n');
}
