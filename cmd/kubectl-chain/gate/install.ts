import { renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import {
  canaryNamespace,
  GUARD_NAME,
  guardManifests,
  hookEntryName,
  staticGuardManifest,
} from '../../../src/change/index.ts';
import { at, textAt } from '../../../src/change/json.ts';
import { canonicalText } from '../../../src/codec/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { requiredScope } from '../../../src/governance/zone.ts';
import type { CustomResourceDefinition } from '../../../src/kube/objects.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { clusterOf, withSession } from '../chain/session.ts';
import { choosePlatform, describePlatform } from '../cluster-records/choose-platform.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { foundedGate, inactiveHook, rememberAuthorities, untilServed } from './founded-gate.ts';
import { installedMirrors, mirrorManifests } from './mirror-manifests.ts';
import { observerAccess, observerRole, observersGroup, type AccessManifest } from './observer-rbac.ts';
import { addressOf, endpoints, gateOf, hookUrls, type GateOptions } from './webhook-configuration.ts';
import type { GlobalOptions } from '../output/options.ts';
import { printOutcome } from '../output/outcome.ts';
import { confirm } from '../terminal/confirm.ts';
import { printable } from '../terminal/printable.ts';
import type { Terminal } from '../terminal/terminal.ts';

export interface InstallOptions extends GlobalOptions, GateOptions {
  readonly hook?: readonly string[];
  /** A distribution of Kubernetes; default: the detected one. */
  readonly platform?: string;
  /** Also installs the admission policy that protects the configuration against accidental changes. */
  readonly guard?: boolean;
  /** File for the API server's staticManifestsDir; it is renamed into place, because the API server reads it as soon as it changes. */
  readonly staticGuard?: string;
  /** Whether proposals and findings are shown as custom objects. Default: as they are now. */
  readonly mirrors?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly output?: string;
}

const APPLY = ['apply', '--server-side', '--force-conflicts', '--field-manager=kubectl-chain', '--filename=-'];
const DELETE = ['delete', '--timeout=60s'];
const nextSteps = `
Next, wait until the chain is healthy, then propose a policy (see docs/policies.md):
  kubectl chain status --wait-for healthy
  kubectl chain propose policy -f policy.yaml
`;
const nextStepsOfFounder = `
The cluster is guarded. Next, see which changes need votes; \`kubectl chain propose policy\` adds more:
  kubectl chain policies
`;
const unreachableHook =
  'Firewalls must let the control plane reach port 7003 of the pods, and these the nodes on hosts. Until then the gate refuses changes; `kubectl chain uninstall` removes it.';
const retryMs = 1_000;
const attemptsMax = 15;

/**
 * Installs the gate in the API server: one entry with failurePolicy Fail for each hook of the cluster record, the record hook for the control plane,
 * and the permissions of observers.
 */
export async function install(terminal: Terminal, given: InstallOptions): Promise<void> {
  const founded =
    given.hook === undefined
      ? await withSession(terminal, given, async ({ home, chain }) => foundedGate(home, chain.genesisHash))
      : undefined;
  const options = founded === undefined ? given : { hook: founded.hook, webhookCa: founded.webhookCa, ...given };
  if (founded !== undefined && options.dryRun !== true) await untilServed(terminal, options, founded);
  await withSession(terminal, options, async (session) => {
    const record = await clusterOf(session);
    const urls = hookUrls(record, options.hook ?? []);
    if (options.staticGuard !== undefined) checkStatic(urls);
    const kube = new KubeApi(terminal, options);
    const mirrors = await installedMirrors(kube);
    const hasMirrors = options.mirrors ?? mirrors.length > 0;
    const access = [...observerAccess(record, hasMirrors), ...(hasMirrors ? mirrorManifests() : [])];
    const chosen = await choosePlatform(terminal, options);
    const { zone } = requiredScope(record, await policiesInForce(session));
    const gate = gateOf(record, zone, urls, options, chosen.platform?.labels);
    const guard = options.guard === true ? guardManifests() : [];
    if (options.dryRun === true) {
      terminal.stdout(
        options.output === 'json'
          ? `${JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...access, gate, ...guard] }, null, 2)}\n`
          : documents([...access, gate, ...guard]),
      );
      // A client-side apply would store the whole object in an annotation, which is too small.
      terminal.stderr(`put it in with: kubectl ${APPLY.join(' ').replace('--filename=-', '-f FILE')}\n\n`);
    } else {
      await confirm(
        terminal,
        options,
        `install ${record.hooks.length} hooks for ${record.name} in kube context ${session.context.name || '(none)'}`,
      );
      // The gate is last, so that the other objects need not pass it. The API server never calls the gate for the policy that protects it.
      const text = documents([...(await notYetInstalled(kube, access)), gate]);
      const report = progressWriter(terminal, options);
      const putGuard = async (): Promise<void> => {
        if (guard.length > 0) report(Buffer.from(await kube.run(APPLY, documents(guard))).toString('utf8'));
      };
      report(await applyPastGuard(terminal, kube, text, guard.length > 0 ? putGuard : undefined));
      await putGuard();
      const problem = founded && (await inactiveHook(terminal, kube, record.hooks, canaryNamespace(record)));
      if (problem !== undefined) throw new ChainError('CLI_FOUNDING', { problem, remedy: unreachableHook });
      rememberAuthorities(session, options.webhookCa ?? '');
      if (!hasMirrors && mirrors.length > 0)
        report(Buffer.from(await kube.run([...DELETE, '--ignore-not-found', ...mirrors])).toString('utf8'));
      if (options.output !== undefined)
        await printOutcome(terminal, options, `validatingwebhookconfiguration/${options.name}`, 'installed');
    }
    if (options.staticGuard !== undefined) {
      const manifest = yamlOf(staticGuardManifest(endpoints(record, urls, options)));
      // Not among the others: the API server refuses this name from kubectl.
      if (options.dryRun === true) terminal.stderr(`note: ${options.staticGuard} would contain:\n${manifest}\n`);
      else writeStaticGuard(options.staticGuard, manifest);
    }
    terminal.stderr(describePlatform(chosen, record));
    if (founded === undefined) terminal.stderr(admissionConfiguration([...urls.values()], options.staticGuard));
    if (options.dryRun !== true) terminal.stderr(founded === undefined ? nextSteps : nextStepsOfFounder);
  });
}

type Manifest = AccessManifest | CustomResourceDefinition;

/** Leaves out objects that are already installed as they should be: applying them again while the gate is down would be a write that no hook reviews. */
async function notYetInstalled(kube: KubeApi, access: readonly Manifest[]): Promise<readonly Manifest[]> {
  const isThere = async (manifest: Manifest): Promise<boolean> => {
    const { apiVersion, kind, metadata } = manifest;
    const within = metadata.namespace === undefined ? '' : `namespaces/${metadata.namespace}/`;
    const path = `/apis/${apiVersion}/${within}${kind.toLowerCase()}s/${metadata.name}`;
    const found = await kube.get(path).catch(() => undefined);
    const content = (object: JsonObject | undefined): string =>
      canonicalText(
        [['rules'], ['roleRef'], ['subjects'], ['spec', 'versions']].map((to) => at(object, ...to) ?? null),
      );
    return content(found) === content(manifest as JsonObject);
  };
  const there = await Promise.all(access.map(isThere));
  return access.filter((_, i) => there[i] === false);
}

/** kubectl and the API server read YAML 1.1, in which a namespace `no` without quotes is a boolean. */
const yamlOf = (manifest: object): string => stringify(manifest, { compat: 'yaml-1.1' });

const documents = (manifests: readonly object[]): string => manifests.map((manifest) => yamlOf(manifest)).join('---\n');

/**
 * The guard refuses changed conditions, such as those after a vote on operators. So it is removed for this change and installed again at once, also if
 * the change fails; observers report both.
 */
async function applyPastGuard(
  terminal: Terminal,
  kube: KubeApi,
  text: string,
  putGuard: (() => Promise<void>) | undefined,
): Promise<string> {
  try {
    return Buffer.from(await kube.run(APPLY, text)).toString('utf8');
  } catch (error) {
    if (putGuard === undefined || !(error as Error).message.includes(GUARD_NAME)) throw error;
    terminal.stderr(
      `note: ${GUARD_NAME} is removed for this change and installed again at once; observers report it meanwhile\n`,
    );
    try {
      await kube.run(['delete', '--ignore-not-found', `validatingadmissionpolicybinding/${GUARD_NAME}`]);
      return await retryWhileEnforced(terminal, kube, GUARD_NAME, APPLY, text);
    } catch (failure) {
      await putGuard().catch((problem: unknown) =>
        terminal.stderr(`warning: ${GUARD_NAME} is still removed: ${printable((problem as Error).message)}\n`),
      );
      throw failure;
    }
  }
}

/** Removes the objects of `install`. Throws CLI_USAGE if the gate has another name, and CLI_KUBECTL if it still exists afterwards. */
export async function uninstall(terminal: Terminal, options: InstallOptions): Promise<void> {
  const kube = new KubeApi(terminal, options);
  const isDryRun = options.dryRun === true;
  const report = progressWriter(terminal, options);
  if (!isDryRun)
    await confirm(
      terminal,
      options,
      'remove the gate from the cluster: changes are then neither recorded nor voted on',
    );
  const gates = await installedGates(kube);
  if (gates.length > 0 && !gates.includes(options.name))
    throw new ChainError('CLI_USAGE', {
      problem: `--name ${options.name}: the gate of this cluster has the name ${gates.join(' or ')}`,
    });
  // kubectl's own dry run would list objects that do not exist, or be refused by the guard.
  const remove = [...(isDryRun ? ['get', '--output=name'] : DELETE), '--ignore-not-found'];
  const guard = [`validatingadmissionpolicybinding/${GUARD_NAME}`, `validatingadmissionpolicy/${GUARD_NAME}`];
  report(Buffer.from(await kube.run([...remove, ...guard])).toString('utf8'));
  const gate = `validatingwebhookconfiguration/${options.name}`;
  report(await retryWhileEnforced(terminal, kube, GUARD_NAME, [...remove, gate]));
  const removePastGate = async (...args: readonly string[]): Promise<void> =>
    report(await retryWhileEnforced(terminal, kube, hookEntryName(''), [...remove, ...args]));
  await removePastGate(`clusterrolebinding/${observerRole}`, `clusterrole/${observerRole}`);
  const mirrors = await installedMirrors(kube);
  if (mirrors.length > 0) await removePastGate(...mirrors);
  for (const namespace of await canaryNamespaces(kube))
    await removePastGate(`role/${observerRole}`, `rolebinding/${observerRole}`, `--namespace=${namespace}`);
  if (!isDryRun && (await installedGates(kube)).includes(options.name))
    throw new ChainError('CLI_KUBECTL', {
      command: 'delete',
      reason: `${gate} is still there`,
    });
  const outcome = isDryRun ? 'would be removed (dry run)' : 'removed';
  if (options.output !== undefined) await printOutcome(terminal, options, gate, outcome);
}

/** kubectl's own output is the result only if no other format was asked for. */
const progressWriter = (terminal: Terminal, { output }: InstallOptions): Terminal['stdout'] =>
  output === undefined ? terminal.stdout : terminal.stderr;

/** The namespace in which `install` created the canaries' role. Read from the cluster, because the chain may be gone. */
async function canaryNamespaces(kube: KubeApi): Promise<readonly string[]> {
  const lists = await Promise.all(
    ['roles', 'rolebindings'].map((resource) =>
      kube
        .get(`/apis/rbac.authorization.k8s.io/v1/${resource}?fieldSelector=metadata.name%3D${observerRole}`)
        .catch(() => undefined),
    ),
  );
  const found = lists.flatMap((list) => (list?.['items'] ?? []) as JsonObject[]);
  return [...new Set([canaryNamespace(undefined), ...found.map((item) => textAt(item, 'metadata', 'namespace'))])];
}

/** Names of the webhook configurations with the gate. Empty without permission to list them. */
export async function installedGates(kube: KubeApi): Promise<readonly string[]> {
  const list = await kube
    .get('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations')
    .catch(() => undefined);
  return ((list?.['items'] ?? []) as JsonObject[])
    .filter((item) =>
      ((item['webhooks'] ?? []) as JsonObject[]).some((hook) => textAt(hook, 'name').endsWith(hookEntryName(''))),
    )
    .map((item) => textAt(item, 'metadata', 'name'));
}

/** The API server still enforces a deleted policy or webhook for a moment, and has its name in the refusal. */
async function retryWhileEnforced(
  terminal: Terminal,
  kube: KubeApi,
  deleted: string,
  args: readonly string[],
  text?: string,
): Promise<string> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return Buffer.from(await kube.run(args, text)).toString('utf8');
    } catch (error) {
      if (attempt === attemptsMax || !(error as Error).message.includes(deleted)) throw error;
      await terminal.sleep(retryMs);
    }
  }
}

/** Static webhooks cannot refer to a Service. */
function checkStatic(urls: ReadonlyMap<string, string>): void {
  const [name, url] = [...urls].find(([, each]) => addressOf(each).service !== undefined) ?? [];
  if (name !== undefined)
    throw new ChainError('CLI_USAGE', {
      problem: `--static-guard: hook ${name} is the Service ${url}, and a static webhook needs an address that the API server can resolve`,
    });
}

/** Throws CLI_FILE. */
function writeStaticGuard(file: string, manifest: string): void {
  // The API server reads only .yaml, .yml and .json, so it ignores the temporary file.
  const aside = join(dirname(file), `.${basename(file)}.new`);
  try {
    writeFileSync(aside, manifest, { mode: 0o644 });
    renameSync(aside, file);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

/** Settings that are possible only in the API server's own configuration: its client certificate for the hooks. */
function admissionConfiguration(urls: readonly string[], staticGuard: string | undefined): string {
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
          `note: the static guard needs ${folder} on every API server; rename files into it, never write them there. Kubernetes 1.36 also needs --feature-gates=ManifestBasedAdmissionControlConfig=true`,
        ]),
    `note: client certificates of observers need the group ${observersGroup}`,
    `${folder === undefined ? 'optional, only for nodes with webhook.clientCa (mutual TLS)' : 'note: for the static guard'}: start kube-apiserver with --admission-control-config-file and this file:`,
    stringify(admission),
    'and this one at /etc/kubernetes/kubectl-chain/webhook.kubeconfig:',
    stringify(kubeconfig, { aliasDuplicateObjects: false }),
  ].join('\n');
}
