import { isToolHook } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { clientSideEntries, KUBECTL_MANAGER, managedFieldsOf } from './field-ownership.ts';
import type { ObjectWithLive } from './predict-request.ts';

/** Labels and annotations that a tool adds to an object of its source. */
type ToolMetadata = Readonly<Record<'labels' | 'annotations', Readonly<Record<string, string>>>>;
type ToolMetadataOf = (object: JsonObject) => ToolMetadata;

const NONE: ToolMetadata = { labels: {}, annotations: {} };
const TOOLS =
  'helm/RELEASE, argocd/APPLICATION, flux/NAMESPACE/KUSTOMIZATION, helmrelease/NAMESPACE/NAME[/RELEASE] or opentofu';

/**
 * The objects of a source with the labels and annotations by which the tool that applies them recognises them later.
 * `tool` is the value of --applied-by; `namespace` is for objects that do not set one; `trackingLabel` is for an
 * Argo CD that tracks by label. Throws CLI_USAGE.
 */
export function asAppliedBy(
  tool: string,
  objects: readonly JsonObject[],
  namespace: string,
  trackingLabel?: string,
): readonly JsonObject[] {
  const metadataOf = metadataOfTool(tool.split('/'), namespace, trackingLabel);
  return objects.map((object) => {
    const metadata = (object['metadata'] ?? {}) as Readonly<Record<string, JsonObject | null>>;
    const additions = Object.entries(metadataOf(object)).filter(([, added]) => Object.keys(added).length > 0);
    const merged = additions.map(([field, added]) => [field, { ...metadata[field], ...added }] as const);
    return { ...object, metadata: { ...metadata, ...Object.fromEntries(merged) } };
  });
}

function metadataOfTool(
  words: readonly string[],
  namespace: string,
  trackingLabel: string | undefined,
): ToolMetadataOf {
  const [tool, first = '', second = ''] = words;
  const count = words.includes('') ? 0 : words.length - 1;
  if (tool === 'helm' && count === 1) return (object) => helmMetadata(object, first, namespace);
  if (tool === 'flux' && count === 2) return () => fluxMetadata('kustomize', first, second);
  if (tool === 'helmrelease' && [2, 3].includes(count))
    return (object) => (isHelmHook(object) ? NONE : fluxMetadata('helm', first, second));
  if (tool === 'argocd' && count === 1) return (object) => argoMetadata(object, first, namespace, trackingLabel);
  if (tool === 'opentofu' && words.length === 1) return () => NONE;
  throw usageError(`--applied-by must be ${TOOLS}`);
}

/** `storage`: the namespace of its Secrets. */
export interface HelmRelease {
  readonly release: string;
  readonly storage: string;
}

/** Undefined if the tool is neither Helm nor the helm-controller of Flux. */
export function helmReleaseOf(appliedBy: string | undefined, namespace: string): HelmRelease | undefined {
  const [tool, first = '', name = '', release = name] = appliedBy?.split('/') ?? [];
  if (tool === 'helm' && first !== '' && name === '') return { release: first, storage: namespace };
  return tool === 'helmrelease' && name !== '' ? { release, storage: first } : undefined;
}

export const isHelmHook = (object: JsonObject): boolean =>
  textAt(object, 'metadata', 'annotations', 'helm.sh/hook') !== '';

/** pkg/action/validate.go of Helm: all objects except hooks. */
function helmMetadata(object: JsonObject, release: string, namespace: string): ToolMetadata {
  if (isHelmHook(object)) return NONE;
  return {
    labels: { 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: { 'meta.helm.sh/release-name': release, 'meta.helm.sh/release-namespace': namespace },
  };
}

/** SetOwnerLabels in fluxcd/pkg/ssa/manager.go, and the origin labels of the helm-controller. */
function fluxMetadata(controller: string, namespace: string, name: string): ToolMetadata {
  const group = `${controller}.toolkit.fluxcd.io`;
  return { labels: { [`${group}/name`]: name, [`${group}/namespace`]: namespace }, annotations: {} };
}

/** util/argo/resource_tracking.go of Argo CD: by annotation, the default since 3.0, or by label. */
function argoMetadata(
  object: JsonObject,
  application: string,
  namespace: string,
  label: string | undefined,
): ToolMetadata {
  if (textAt(object, 'kind') === 'CustomResourceDefinition') return NONE;
  if (label !== undefined) return { labels: { [label]: application }, annotations: {} };
  const apiVersion = textAt(object, 'apiVersion');
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  const place = textAt(object, 'metadata', 'namespace') || namespace;
  const id = `${application}:${group}/${textAt(object, 'kind')}:${place}/${textAt(object, 'metadata', 'name')}`;
  return { labels: {}, annotations: { 'argocd.argoproj.io/tracking-id': id } };
}

/** The tool that last applied the objects, in the form of the options of `propose change`. */
export interface LastApplier {
  /** Release of Helm. */
  readonly release: string | undefined;
  /** Field manager of a tool that uses server-side apply. */
  readonly fieldManager: string | undefined;
}

/**
 * The next release is probably applied by the tool of the last one. Its rules decide whether fields that the new
 * objects omit are removed. Undefined if the objects name no tool, or different ones.
 */
export function lastApplierOf(objects: readonly ObjectWithLive[]): LastApplier {
  // Helm marks its hooks in another way.
  const live = objects.flatMap(({ old }) => (old === null || isToolHook(old) ? [] : [old]));
  const releases = live.map((object) => textAt(object, 'metadata', 'annotations', 'meta.helm.sh/release-name'));
  return { release: onlyOne(releases), fieldManager: onlyOne(live.map(managerOf)) };
}

/** The manager that applied the whole object on the server; empty if there is none, or several. */
function managerOf(object: JsonObject): string {
  const entries = managedFieldsOf(object);
  const managers = entries.flatMap((entry) => {
    const isWhole = textAt(entry, 'operation') === 'Apply' && textAt(entry, 'subresource') === '';
    return isWhole ? [textAt(entry, 'manager')] : [];
  });
  const manager = onlyOne(managers) ?? '';
  // A server-side apply by kubectl leaves no entry of client-side apply, so that one came later.
  return manager === KUBECTL_MANAGER && clientSideEntries(entries).length > 0 ? '' : manager;
}

function onlyOne(names: readonly string[]): string | undefined {
  const [name, ...others] = new Set(names);
  return others.length === 0 && name !== '' ? name : undefined;
}
