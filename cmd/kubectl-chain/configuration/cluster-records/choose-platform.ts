import { textAt } from '../../../../src/change/json.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import type { ClusterRecord, OperatorWrites } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { describeWrites } from '../../../../src/review/configuration/clusters/operator-exemptions.ts';
import { PLATFORMS, type Platform, type PlatformMarkers } from './platforms.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { objectsAt } from '../../core/coverage/listing.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface ChosenPlatform {
  /** Undefined: upstream Kubernetes. */
  readonly platform: Platform | undefined;
  readonly reason: string;
}

const OTHER = 'none';
/** A sample, because some nodes may have another type, such as virtual ones. */
const nodesMax = 20;

/** The platform from `--platform`, otherwise the one that the cluster shows. Does not throw if the cluster does not answer. Throws CLI_USAGE. */
export async function choosePlatform(
  terminal: Terminal,
  options: GlobalOptions & { readonly platform?: string },
): Promise<ChosenPlatform> {
  const { platform: given } = options;
  if (given !== undefined) {
    const platform = PLATFORMS.find(({ name }) => name === given);
    if (platform !== undefined || given === OTHER) return { platform, reason: 'chosen with --platform' };
    const known = [...PLATFORMS.map(({ name }) => name), OTHER].join(', ');
    throw usageError(`--platform ${given}: must be one of ${known}`);
  }
  return detectPlatform(new KubeApi(terminal, { requestTimeout: '10s', ...options }));
}

/** Does not throw if the cluster does not answer. */
export async function detectPlatform(kube: KubeApi): Promise<ChosenPlatform> {
  const markers = await markersOf(kube);
  for (const platform of PLATFORMS) {
    const reason = platform.detect(markers);
    if (reason !== undefined) return { platform, reason };
  }
  return {
    platform: undefined,
    reason:
      markers.version === ''
        ? 'the API server did not report its version'
        : `the cluster's version ${markers.version}, API groups and Nodes match no known platform`,
  };
}

/** Writes of a platform's own control plane that the committee has not exempted. */
export function missingExemptions({ operators = [] }: Platform, record: ClusterRecord): readonly OperatorWrites[] {
  const voted = new Set(record.operators?.map((writes) => canonicalText(writes)));
  return operators.filter((writes) => !voted.has(canonicalText(writes)));
}

/** A description for the person who installs the webhooks. */
export function describePlatform({ platform, reason }: ChosenPlatform, record: ClusterRecord): string {
  const { name = OTHER, labels = {}, gated, note } = platform ?? {};
  const missing = platform === undefined ? [] : missingExemptions(platform, record);
  const labelled = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const lines = [
    `note: platform ${name}: ${reason}; to choose another, use --platform NAME`,
    ...(labelled.length === 0 ? [] : [`  the webhook configuration gets this platform's label ${labelled.join(', ')}`]),
    ...(gated === undefined ? [] : [`  these writes still go through the gate: ${gated}`]),
    ...(note === undefined ? [] : [`  ${note}`]),
    ...(missing.length === 0
      ? []
      : [
          "  the platform's control plane also makes these writes, which have to wait for the node:",
          ...missing.map((writes) => `    ${writes.user}: ${describeWrites(writes)} (${writes.reason})`),
          `  to exempt them by a vote: kubectl chain propose cluster --platform ${name}`,
        ]),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

async function markersOf(kube: KubeApi): Promise<PlatformMarkers> {
  const asked = ['/version', '/apis', `/api/v1/nodes?limit=${nodesMax}`].map((path) =>
    kube.get(path).catch(() => undefined),
  );
  const [version, apis, nodes] = await Promise.all(asked);

  const keysOf = (node: JsonObject, key: string): readonly string[] =>
    Object.keys(((node['metadata'] as JsonObject | undefined)?.[key] ?? {}) as object);
  return {
    version: textAt(version, 'gitVersion'),
    apiGroups: objectsAt(apis, 'groups').map((group) => textAt(group, 'name')),
    nodes: objectsAt(nodes, 'items').map((node) => ({
      name: textAt(node, 'metadata', 'name'),
      labels: keysOf(node, 'labels'),
      annotations: keysOf(node, 'annotations'),
    })),
  };
}
