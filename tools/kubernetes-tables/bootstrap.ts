import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { bootstrapName, partsOf } from '../../src/etcd/admission/unrecorded/bootstrap-parts.ts';
import type { JsonObject } from '../../src/types/json.ts';
import { startCluster } from '../control-plane/cluster.ts';
import { runKubectl } from '../control-plane/kubectl.ts';
import { RELEASES, type Release } from '../control-plane/releases.ts';

const FIXTURES = 'plugin/pkg/auth/authorizer/rbac/bootstrappolicy/testdata';
const RESOURCES =
  'clusterroles,clusterrolebindings,roles,rolebindings,flowschemas,prioritylevelconfigurations,priorityclasses';

interface List {
  readonly items: readonly JsonObject[];
}

/** For each object that a starting API server reconciles, the parts that it has in any release. */
export async function bootstrapTable(sources: readonly string[]): Promise<Record<string, string[]>> {
  const objects = sources.flatMap((source) =>
    readdirSync(join(source, FIXTURES)).flatMap(
      (file) => (parse(readFileSync(join(source, FIXTURES, file), 'utf8')) as List).items,
    ),
  );
  for (const release of [...RELEASES, undefined]) objects.push(...(await createdBy(release)));
  // The rules of an aggregated role are the work of a controller.
  const own = objects.map((object) => ('aggregationRule' in object ? { ...object, rules: null } : object));
  return Object.fromEntries(
    Map.groupBy(own, bootstrapName)
      .entries()
      .map(([name, versions]) => [name, [...new Set(versions.flatMap((one) => [...partsOf(one)]))].sort()]),
  );
}

/** The fixtures lack the roles of features that are off by default. */
async function createdBy(release: Release | undefined): Promise<readonly JsonObject[]> {
  const dir = mkdtempSync(join(tmpdir(), 'kubernetes-tables-'));
  const featureGates = { AllAlpha: true, AllBeta: true };
  const cluster = await startCluster({
    dir,
    release,
    featureGates,
    extraApiServerArgs: ['--runtime-config=api/all=true'],
  });
  try {
    const { stdout } = await runKubectl(cluster, ['get', RESOURCES, '--all-namespaces', '--output=json']);
    const { items } = JSON.parse(stdout) as List;
    return items.filter(
      (item) =>
        item['kind'] === 'PriorityClass' || JSON.stringify(item['metadata']).includes('kubernetes.io/autoupdate'),
    );
  } finally {
    await cluster.stop();
    rmSync(dir, { recursive: true });
  }
}
