import * as z from 'zod';
import { anyOf } from '../../../../src/codec/english.ts';
import { decodeWith } from '../../../../src/codec/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { namespacesProblem } from '../../../../src/modules/committee/clusters.ts';
import { gateScopeShape, operatorSchema } from '../../../../src/schema/chain.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import { FAIL_CLOSED_MODES, type ClusterRecord, type OperatorWrites } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { namespaceOfPods } from '../../core/chain/committee-nodes.ts';
import { clusterOf } from '../../core/chain/session.ts';
import { documentsBy } from '../../../../src/review/chain/state-documents.ts';
import { choosePlatform, missingExemptions } from './choose-platform.ts';
import { checkOperators } from '../../../../src/review/configuration/clusters/operator-exemptions.ts';
import {
  chosenRecoveryUsers,
  type RepairOptions,
} from '../../../../src/review/configuration/clusters/recovery-users.ts';
import {
  documentHeader,
  metadata,
  proposeConfig,
  putIfChanged,
  requiredFiles,
  type FileOptions,
} from '../../core/config/propose-config.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import { contentError } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { peopleOf } from '../../../../src/review/who-can/facts.ts';
import { withRoles, type RoleOptions } from '../../../../src/review/configuration/clusters/roles.ts';

/** Fields that the document omits stay unchanged. */
function proposeFiles(terminal: Terminal, options: FileOptions): Promise<void> {
  const spec = z
    .strictObject({
      uid: z.string(),
      hooks: z.array(z.strictObject({ name: z.string(), orgs: z.array(z.string()) })),
      observers: z.array(z.string()),
      operators: z.array(operatorSchema),
      ...gateScopeShape,
    })
    .partial();
  const schema = z.strictObject({ ...documentHeader, kind: z.literal('Cluster'), metadata, spec });
  return proposeConfig(terminal, options, async (session) => {
    const puts = (await documentsOf(terminal, requiredFiles(options), 'cluster record')).map((document) => ({
      document,
      put: document.check(() => decodeWith(schema, document.value, 'Cluster')),
    }));
    const names = puts.map(({ put }) => put.metadata.name);
    const inForce = await documentsBy(session.reader, names, clusterKey);
    return puts.flatMap(({ document, put }): ConfigChange[] => {
      const { name } = put.metadata;
      const before = inForce.get(name);
      if (before === undefined && (put.spec.hooks === undefined || put.spec.observers === undefined))
        throw usageError(`cluster ${name} is not registered, and a new cluster needs webhooks and observers`);
      put.spec.operators?.forEach((writes, i) =>
        document.check(() => checkOperators([writes]), ['spec', 'operators', i]),
      );
      // Each may be valid, and all together too many for the API server.
      document.check(() => checkOperators(put.spec.operators ?? []), ['spec', 'operators']);
      const after = { name, uid: '', ...before, ...put.spec } as ClusterRecord;
      const problem = namespacesProblem(before, after);
      if (problem !== undefined)
        throw contentError(
          document.placeOf(['spec', 'namespaces']),
          `cannot change the namespaces of the gate: ${problem}`,
        );
      return clusterPut(before, after);
    });
  });
}

interface ClusterFlags extends FileOptions, RepairOptions, RoleOptions {
  readonly platform?: string;
  readonly failClosed?: string;
  readonly addNamespace?: readonly string[];
  readonly driverNamespace?: readonly string[];
}

/** From files, or from flags that change the record of the current cluster. */
export function proposeCluster(terminal: Terminal, options: ClusterFlags): Promise<void> {
  const { platform, failClosed, addNamespace, driverNamespace } = options;
  const repairers = options.mayRepair ?? options.revokeRepair;
  const roles = options.scheduler ?? options.autoscaler ?? options.revokeScheduler ?? options.revokeAutoscaler;
  if ((platform ?? roles ?? failClosed ?? addNamespace ?? driverNamespace ?? repairers) === undefined)
    return proposeFiles(terminal, options);
  return proposeConfig(terminal, options, async (session) => {
    if (options.filename !== undefined)
      throw usageError(`use either ${platform === undefined ? 'flags' : '--platform'} or -f`);
    const before = await clusterOf(session);
    const isMoving = failClosed === 'governed' && before.failClosed !== 'governed';
    const chainNamespace = before.chainNamespace ?? (isMoving ? await namespaceOfPods(session) : undefined);
    const operators = platform === undefined ? before.operators : await withPlatform(terminal, before, options);
    const after = {
      ...before,
      ...scopeOfFlags(before, options),
      ...(chainNamespace !== undefined && { chainNamespace }),
      operators: withRoles(operators ?? [], options),
    };
    const users = repairers && {
      recoveryUsers: chosenRecoveryUsers(after, await peopleOf(session, after.name), options),
    };
    return clusterPut(before, { ...after, ...users });
  });
}

function scopeOfFlags(
  before: ClusterRecord,
  { failClosed, addNamespace, driverNamespace }: ClusterFlags,
): Partial<ClusterRecord> {
  const mode = FAIL_CLOSED_MODES.find((known) => known === failClosed);
  if (mode !== failClosed) throw usageError(`--fail-closed ${failClosed}: must be ${anyOf(FAIL_CLOSED_MODES)}`);
  if (addNamespace !== undefined && before.namespaces === undefined)
    throw usageError('--add-namespace: the gate already covers the whole cluster');
  const appended = (list: readonly string[] | undefined, added: readonly string[]): readonly string[] => {
    const invalid = added.find((name) => !LABEL_PATTERN.test(name));
    if (invalid !== undefined) throw usageError(`namespace ${invalid}: must be an RFC 1123 label`);
    return [...new Set([...(list ?? []), ...added])];
  };
  return {
    ...(mode !== undefined && mode !== (before.failClosed ?? 'all') && { failClosed: mode }),
    ...(addNamespace && { namespaces: appended(before.namespaces, addNamespace) }),
    ...(driverNamespace && { driverNamespaces: appended(before.driverNamespaces, driverNamespace) }),
  };
}

/** The existing exemptions, and those for the platform's own control plane. */
async function withPlatform(
  terminal: Terminal,
  record: ClusterRecord,
  options: ClusterFlags,
): Promise<readonly OperatorWrites[]> {
  const { platform } = await choosePlatform(terminal, options);
  const missing = platform === undefined ? [] : missingExemptions(platform, record);
  if (missing.length === 0)
    throw new ChainError('CLI_NOTHING', {
      what: `the cluster record already exempts all writes of platform ${options.platform}`,
    });
  const operators = [...(record.operators ?? []), ...missing];
  checkOperators(operators);
  return operators;
}

export function clusterPut(
  before: ClusterRecord | undefined,
  { operators = [], ...record }: ClusterRecord,
): ConfigChange[] {
  const cluster = operators.length === 0 ? record : { ...record, operators };
  return putIfChanged(before, cluster, (replaces) => ({ type: 'cluster-put', cluster, replaces }));
}
