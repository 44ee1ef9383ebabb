import { textAt } from '../../../../src/change/json.ts';
import { resourceOfKind } from '../../../../src/client/builtin-resources.ts';
import { canonicalText, parseJson, utf8Decode, utf8Encode } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { kubeContext, type KubeContext } from './kubeconfig.ts';
import type { KubectlOptions } from '../output/options.ts';
import { failedWith, statusIn } from '../../../../src/review/cluster/api-status.ts';
import type { KubectlFiles, KubectlResult, Terminal } from '../terminal/terminal.ts';
import { asList, nameOf, namespaceOf, qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import { ManifestReader } from './manifests/reader.ts';
import type { ManifestSource } from './manifests/source.ts';
import type { ClusterReader } from '../../../../src/review/cluster/reader.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';

interface ObjectAddress {
  readonly resource: ServedResource;
  /** Empty for an object of the whole cluster. */
  readonly namespace: string;
  readonly name: string;
}

const passedOn: readonly (keyof KubectlOptions)[] = [
  'kubeconfig', 'context', 'cluster', 'user', 'as', 'asGroup', 'asUid', 'asUserExtra', 'token', 'username', 'password', 'server', 'tlsServerName',
  'certificateAuthority', 'clientCertificate', 'clientKey', 'insecureSkipTlsVerify', 'disableCompression', 'cacheDir', 'requestTimeout',
]; // prettier-ignore

/** The usual kinds of groups that every API server has, so they need no discovery. */
const ALWAYS_SERVED: ReadonlyMap<string, readonly string[]> = new Map([
  ['v1', ['ConfigMap', 'Namespace', 'PersistentVolumeClaim', 'Pod', 'Secret', 'Service', 'ServiceAccount']],
  ['apps/v1', ['DaemonSet', 'Deployment', 'StatefulSet']],
  ['batch/v1', ['CronJob', 'Job']],
]);

/** Objects on one page of a list. Even with objects of 1 MiB, kubectl and this process have enough memory for a page. */
const listedAtOnceMax = 100;
/** Enough for a page of the largest objects that the API server stores. */
const answerMax = { bytesMax: 256 * 1024 * 1024, nodesMax: 16_000_000 };

/** kubectl sends one request after the other, so a longer list is shared between two processes. */
const SHARED_FROM_CHARS = 200_000;

export const apiVersionOf = ({ group, version }: ServedResource): string =>
  group === '' ? version : `${group}/${version}`;

export const withoutTimeout = (args: readonly string[]): readonly string[] =>
  args.filter((arg) => !arg.startsWith('--request-timeout='));

export interface UserInfo {
  readonly username: string;
  readonly groups: readonly string[];
}

/** The API server through kubectl, so that credentials, their plugins, the merge of apply and kustomize are exactly those of the later `kubectl apply`. */
export class KubeApi implements ClusterReader {
  readonly #terminal: Terminal;
  readonly #flags: readonly string[];
  readonly #context: KubeContext;
  #mayPrompt: boolean;
  #lostPath: Promise<string> | undefined;
  #running: Promise<void> | undefined;
  readonly #served = new Map<string, Promise<readonly ServedResource[]>>();
  #preferred: Promise<readonly ServedResource[]> | undefined;
  #seen: Map<string, Promise<JsonObject | undefined>> | undefined;
  #user: UserInfo | undefined;
  readonly #manifests = new ManifestReader((args, stdin) => this.run(args, stdin), objectsIn);

  constructor(terminal: Terminal, options: KubectlOptions) {
    this.#terminal = terminal;
    this.#flags = flagsOf(options);
    this.#context = kubeContext(terminal.env, options);
    this.#mayPrompt = this.#context.hasCredentialPlugin;
  }

  get name(): string {
    return this.#context.name;
  }

  /** One request at a time while a credential plugin asks the user: nobody can answer two prompts at once. */
  async #kubectl(args: readonly string[], stdin?: string, files?: KubectlFiles): Promise<KubectlResult> {
    const { serverPath } = this.#context;
    const lostPath = serverPath === '' ? '' : await (this.#lostPath ??= this.#findLostPath());
    const given = args.map((arg, i) =>
      args[i - 1] === '--raw' ? lostPath + arg : arg.replace(/^--raw=/, `--raw=${lostPath}`),
    );
    while (this.#mayPrompt && this.#running !== undefined) await this.#running;
    const result = this.#runAfterLogin([...this.#flags, ...given], stdin, files);
    if (this.#mayPrompt)
      this.#running = result
        .then(({ hasPrompted }) => {
          this.#mayPrompt = hasPrompted === true;
        })
        .catch(() => undefined)
        .finally(() => {
          this.#running = undefined;
        });
    return result;
  }

  /** kubectl counts a login against --request-timeout, and then gives up before it has sent the request. So such a request is made again. */
  async #runAfterLogin(args: readonly string[], stdin?: string, files?: KubectlFiles): Promise<KubectlResult> {
    const { hasCredentialPlugin } = this.#context;
    const result = await this.#terminal.kubectl(args, stdin, hasCredentialPlugin, files);
    const { code, stderr, hasPrompted = false } = result;
    const isTimedOut = code !== 0 && files === undefined && statusIn(stderr).causes.includes('timed-out');
    if (!isTimedOut || !(hasPrompted || this.#mayPrompt)) return result;
    // A plugin without a cache will prompt again. Without a prompt, the server may be out of reach.
    return this.#terminal.kubectl(hasPrompted ? withoutTimeout(args) : args, stdin, hasCredentialPlugin);
  }

  /** The path of the server, if this kubectl omits it from requests with --raw, as all versions before 1.34 did. */
  async #findLostPath(): Promise<string> {
    const { stdout } = await this.#terminal.kubectl(['version', '--client', '--output=json'], undefined, false);
    const minor = /"minor": "(\d+)/.exec(utf8Decode(stdout))?.[1];
    return minor !== undefined && Number(minor) < 34 ? this.#context.serverPath : '';
  }

  /** Returns standard output. Throws CLI_KUBECTL with the message of kubectl. */
  async run(args: readonly string[], stdin?: string, files?: KubectlFiles): Promise<Uint8Array> {
    const { code, stdout, stderr } = await this.#kubectl(args, stdin, files);
    if (code !== 0)
      throw new ChainError('CLI_KUBECTL', { command: args[0] ?? '', reason: refusalIn(stderr) || `exit code ${code}` });
    return stdout;
  }

  /** For a command that prints what it can, and fails for the rest. */
  attempt(args: readonly string[]): Promise<KubectlResult> {
    return this.#kubectl(args);
  }

  /** The warnings of the API server. Throws CLI_KUBECTL. */
  async warnings(args: readonly string[], stdin?: string): Promise<readonly string[]> {
    const { code, stderr } = await this.#kubectl(args, stdin);
    if (code !== 0) throw new ChainError('CLI_KUBECTL', { command: args[0] ?? '', reason: refusalIn(stderr) });
    return stderr.split('\n').filter((line) => line.startsWith('Warning: '));
  }

  /** From here on, each path is read only once, until the next call: all steps of a command see the same objects. */
  readOnce(): void {
    this.#seen = new Map();
  }

  get readsOnce(): boolean {
    return this.#seen !== undefined;
  }

  /** An object by its path, undefined if it does not exist. Numbers are exact. */
  get(path: string): Promise<JsonObject | undefined> {
    const found = this.#seen?.get(path) ?? this.#get(path);
    this.#seen?.set(path, found);
    return found;
  }

  async #get(path: string): Promise<JsonObject | undefined> {
    const { code, stdout, stderr } = await this.#kubectl(['get', '--raw', path]);
    if (code === 0) return parseJson(stdout, answerMax) as JsonObject;
    const { reasons, causes } = statusIn(stderr);
    if (reasons.includes('NotFound') || causes.includes('unknown-path')) return undefined;
    throw new ChainError('CLI_KUBECTL', { command: `get --raw ${path}`, reason: stderr.trim() });
  }

  /**
   * Reads these objects with one kubectl, so that `get` starts none for them. It does nothing before `readOnce`. If it fails, it leaves them to
   * `get`, whose error names the object.
   */
  async readAhead(addresses: readonly ObjectAddress[]): Promise<void> {
    const seen = this.#seen;
    const unseen = new Map(addresses.map((one) => [pathOf(one.resource, one.namespace, one.name), one]));
    for (const path of unseen.keys()) if (seen?.has(path) !== false) unseen.delete(path);
    if (seen === undefined || unseen.size < 2) return;
    const stubs = [...unseen.values()].map(({ resource, namespace, name }) => ({
      apiVersion: apiVersionOf(resource),
      kind: resource.kind,
      metadata: { name, ...(namespace !== '' && { namespace }) },
    }));
    const get = ['get', '--ignore-not-found', '--output=json', '--show-managed-fields', '--filename=-'];
    const { code, stdout } = await this.#kubectl(get, canonicalText(asList(stubs)));
    if (code !== 0) return;
    const keyOf = (one: JsonObject): string =>
      [textAt(one, 'apiVersion'), textAt(one, 'kind'), namespaceOf(one), nameOf(one)].join(' ');
    const found = Map.groupBy(stdout.length === 0 ? [] : objectsIn(stdout), keyOf);
    const keys = stubs.map(keyOf);
    // An aggregated API may answer with another kind or name, and then its object would count as missing.
    if (found.keys().some((key) => !keys.includes(key))) return;
    for (const [i, path] of [...unseen.keys()].entries())
      if (!seen.has(path)) seen.set(path, Promise.resolve(found.get(keys[i] as string)?.[0]));
  }

  /** The items of a list, by its path; none if the API server does not serve it. */
  async items<T = JsonObject>(path: string): Promise<readonly T[]> {
    return ((await this.get(path))?.['items'] ?? []) as T[];
  }

  /** Objects of a resource in a namespace by name, each as complete as the answer to a single request. */
  async list(resource: ServedResource, namespace: string): Promise<ReadonlyMap<string, JsonObject>> {
    const found = new Map<string, JsonObject>();
    let next = '';
    do {
      const path = `${pathOf(resource, namespace, '')}?limit=${listedAtOnceMax}${next === '' ? '' : `&continue=${encodeURIComponent(next)}`}`;
      const page = (await this.get(path)) ?? {};
      for (const item of (page['items'] ?? []) as JsonObject[])
        found.set(textAt(item, 'metadata', 'name'), {
          apiVersion: apiVersionOf(resource),
          kind: resource.kind,
          ...item,
        });
      next = textAt(page, 'metadata', 'continue');
    } while (next !== '');
    return found;
  }

  /**
   * The objects as the API server would store them, in their order, by a dry run: with defaults, and with the changes of admission plugins and
   * webhooks. Their managed fields show which values were requested, and which the server chose.
   */
  async dryRun(
    command: 'apply' | 'create' | 'replace',
    objects: readonly JsonObject[],
    flags: readonly string[] = [],
  ): Promise<readonly JsonObject[]> {
    const run = (those: readonly JsonObject[]) => this.#dryRun(command, those, flags);
    const halves = this.#mayPrompt ? undefined : halvesOf(objects);
    // One error must name all refused objects, so a failure is repeated with the whole list.
    const shared = halves && (await Promise.all(halves.map(run)).catch(() => undefined));
    const found =
      shared?.flat() ??
      (await run(objects).catch((error: unknown) => {
        throw this.#manifests.withPlace(error);
      }));
    if (found.length === objects.length) return found;
    const reason = `${found.length} objects returned instead of ${objects.length}`;
    throw new ChainError('CLI_KUBECTL', { command, reason });
  }

  /** What `kubectl apply --prune` would delete after it has applied these objects. */
  async pruned(objects: readonly JsonObject[], flags: readonly string[]): Promise<readonly JsonObject[]> {
    return (await this.#dryRun('apply', objects, ['--prune', ...flags])).slice(objects.length);
  }

  async #dryRun(
    command: string,
    objects: readonly JsonObject[],
    flags: readonly string[],
  ): Promise<readonly JsonObject[]> {
    if (objects.length === 0) return [];
    const shown = ['--dry-run=server', '--output=json', '--show-managed-fields'];
    // With its built-in types, kubectl computes the same patches, and does not read the API server's whole schema for each object, which takes 0.1 s
    // each.
    if (command === 'apply') shown.push('--openapi-patch=false');
    // Only `kubectl apply` refuses unknown fields; other tools send them to the API server, which drops them.
    else shown.push('--validate=warn');
    const send = async (text: string) => objectsIn(await this.run([command, ...shown, ...flags, '--filename=-'], text));
    // A list is faster, but kubectl validates it itself, and more strictly than the API server validates the single objects of the real run.
    return send(canonicalText(asList(objects))).catch((error: unknown) => {
      if (!failedWith(error, 'invalid-for-kubectl')) throw error;
      return send(objects.map((one) => canonicalText(one)).join('\n'));
    });
  }

  read(source: ManifestSource, stdin?: string, selector?: string): Promise<readonly JsonObject[]> {
    return this.#manifests.read(source, stdin, selector);
  }

  readStream(stream: string): Promise<readonly JsonObject[]> {
    return this.#manifests.readStream(stream);
  }

  /** The current user, according to the API server. */
  async whoAmI(): Promise<UserInfo> {
    if (this.#user !== undefined) return this.#user;
    const answer = parseJson(await this.run(['auth', 'whoami', '--output=json'])) as {
      status?: { userInfo?: { username?: string; groups?: string[] } };
    };
    const { username = '', groups = [] } = answer.status?.userInfo ?? {};
    return (this.#user = { username, groups });
  }

  /**
   * The resources in their preferred versions, through one kubectl; `resourceOf` then starts none for them. Some are missing while an aggregated API
   * is down.
   */
  preferredResources(): Promise<readonly ServedResource[]> {
    return (this.#preferred ??= this.attempt(['api-resources', '--no-headers']).then(({ stdout }) =>
      utf8Decode(stdout).split('\n').filter(Boolean).map(resourceInRow),
    ));
  }

  /** The resource of a kind; undefined if the API server does not serve it. */
  async resourceOf(apiVersion: string, kind: string): Promise<ServedResource | undefined> {
    if (ALWAYS_SERVED.get(apiVersion)?.includes(kind))
      return { ...resourceOfKind(apiVersion.split('/').at(-2) ?? '', kind), version: 'v1', kind };
    const known = (await this.#preferred)?.filter((one) => one.kind === kind && apiVersionOf(one) === apiVersion);
    if (known?.length === 1) return known[0];
    return (await this.#resources(apiVersion)).find((resource) => resource.kind === kind);
  }

  /** The resource with this plural, in the group's preferred version, or in another one if only that has it. Throws CLI_OBJECT. */
  async servedResource(group: string, resource: string): Promise<ServedResource> {
    const info = group === '' ? undefined : await this.get(`/apis/${group}`);
    const { preferredVersion = {}, versions = [] } = (info ?? {}) as { preferredVersion?: Json; versions?: Json[] };
    const known = [preferredVersion, ...versions].map((version) => textAt(version, 'groupVersion'));
    for (const apiVersion of group === '' ? ['v1'] : new Set(known.filter((version) => version !== ''))) {
      const found = (await this.#resources(apiVersion)).find((served) => served.resource === resource);
      if (found !== undefined) return found;
    }
    throw new ChainError('CLI_OBJECT', {
      object: qualifiedResource({ group, resource }),
      reason: 'the API server does not serve it',
    });
  }

  /** Those of all its versions. */
  async resourcesOfGroup(group: string): Promise<readonly ServedResource[]> {
    const versions = ((await this.get(`/apis/${group}`))?.['versions'] ?? []) as readonly Json[];
    return (await Promise.all(versions.map((version) => this.#resources(textAt(version, 'groupVersion'))))).flat();
  }

  #resources(apiVersion: string): Promise<readonly ServedResource[]> {
    let known = this.#served.get(apiVersion);
    if (known === undefined) {
      known = this.#discover(apiVersion);
      this.#served.set(apiVersion, known);
    }
    return known;
  }

  async #discover(apiVersion: string): Promise<readonly ServedResource[]> {
    const [group = '', version = ''] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
    const list = await this.get(group === '' ? `/api/${version}` : `/apis/${apiVersion}`);
    return ((list?.['resources'] ?? []) as JsonObject[]).flatMap((entry) => {
      const resource = textAt(entry, 'name');
      if (resource.includes('/')) return [];
      return [{ group, version, resource, kind: textAt(entry, 'kind'), isNamespaced: entry['namespaced'] === true }];
    });
  }
}

/** A row of `kubectl api-resources`: NAME, SHORTNAMES if it has any, APIVERSION, NAMESPACED and KIND. */
function resourceInRow(row: string): ServedResource {
  const cells = row.trim().split(/\s+/);
  const [apiVersion = '', namespaced, kind = ''] = cells.slice(-3);
  const [version = '', group = ''] = apiVersion.split('/').toReversed();
  return { group, version, resource: cells[0] ?? '', kind, isNamespaced: namespaced === 'true' };
}

/** Two parts of about the same size, in the order of the objects. Undefined for a short list. */
function halvesOf(objects: readonly JsonObject[]): readonly (readonly JsonObject[])[] | undefined {
  let total = 0;
  const ends = objects.map((one) => (total += JSON.stringify(one).length));
  if (objects.length < 2 || total < SHARED_FROM_CHARS) return undefined;
  const distances = ends.slice(0, -1).map((end) => Math.abs(end - total / 2));
  const cut = distances.indexOf(distances.reduce((a, b) => Math.min(a, b))) + 1;
  return [objects.slice(0, cut), objects.slice(cut)];
}

/** Without the warnings: a dry run of a release has one for each object, and the reason may be anywhere among them. */
function refusalIn(stderr: string): string {
  const lines = stderr.trim().split('\n');
  const others = lines.filter((line) => !/^(Warning: |W\d{4} )/.test(line));
  return (others.length > 0 ? others : lines).join('\n');
}

/** kubectl prints one indented object after the other, or a list of them. */
export function objectsIn(output: Uint8Array): readonly JsonObject[] {
  const documents = utf8Decode(output).split(/(?<=^\}\n)/m);
  return documents
    .map((one) => parseJson(utf8Encode(one), answerMax) as JsonObject)
    .flatMap((one) => (one['kind'] === 'List' && one['apiVersion'] === 'v1' ? (one['items'] as JsonObject[]) : [one]));
}

/** The options that kubectl itself has, in kubectl's format. */
export function flagsOf(options: KubectlOptions): readonly string[] {
  return passedOn.flatMap((name) => {
    const values = [options[name] ?? []].flat();
    return values.map((value) => `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}=${value}`);
  });
}
