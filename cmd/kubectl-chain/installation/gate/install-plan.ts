/** What `install` will write, from the flags, the installed gate and the chain. It changes nothing. */
import { canaryNamespace } from '../../../../src/change/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { coversScope } from '../../../../src/governance/scope-order.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Zone } from '../../../../src/types/zone.ts';
import { clusterOf, durationOption, type Session } from '../../core/chain/session.ts';
import { choosePlatform, type ChosenPlatform } from '../../configuration/cluster-records/choose-platform.ts';
import { PLATFORMS } from '../../configuration/cluster-records/platforms.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import {
  chooseGate,
  CONFIGURATION_TYPE,
  DEFAULT_GATE_NAME,
  webhookConfigurations,
} from '../../../../src/review/cluster/configurations.ts';
import { installedGuard, metadataMap } from '../../core/installed-gate/gate-update.ts';
import { expectedHooks, installedZone, plannedZone } from '../../core/installed-gate/planned-zone.ts';
import { confirmedSettings, gateEntries, NODE_AGENTS_ANNOTATION } from '../../core/installed-gate/settings.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { missingNamespace, movedRoleBindings, type Manifest } from './access-changes.ts';
import { checkStatic } from './api-server-files.ts';
import { currentGate } from './founded-gate.ts';
import { settingsOf, type GateOptions } from './gate-flags.ts';
import { installedMirrors, mirrorManifests } from './mirror-manifests.ts';
import { planSecret, type SecretPlan } from './secret-plan.ts';
import { PROBE_TIMEOUT_MS, type ProbePlan } from '../../core/installed-gate/probe.ts';
import { observerAccess } from '../../../../src/review/cluster/observer-rbac.ts';
import { warn } from '../../core/terminal/tell.ts';

export interface InstallOptions extends GlobalOptions, GateOptions {
  readonly name?: string;
  /** A distribution of Kubernetes; default: the detected one. */
  readonly platform?: string;
  /** Also installs the admission policy that protects the configuration against accidental changes. */
  readonly guard?: boolean;
  /** File for the API server's staticManifestsDir. */
  readonly staticGuard?: string;
  /** Whether proposals and findings are shown as custom objects. Default: as they are now. */
  readonly mirrors?: boolean;
  /** Default: only if the old one may be known. */
  readonly newSecret?: boolean;
  readonly probeTimeout?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly output?: string;
}

export interface InstallPlan extends ProbePlan, SecretPlan {
  /** Whether the installed gate is known to be that of this record, and gave the settings for which there is no flag. */
  readonly isRecognised: boolean;
  readonly platform: ChosenPlatform;
  readonly access: readonly Manifest[];
  /** For `kubectl delete`. */
  readonly unwantedMirrors: readonly string[];
  readonly guard: 'write' | 'keep' | 'none';
}

/** Throws CLI_USAGE, CLI_INSTALL, CLI_KUBECTL. */
export async function planInstall(session: Session, kube: KubeApi, options: InstallOptions): Promise<InstallPlan> {
  // With the addresses, a dry run needs no cluster.
  const unlessOffline = (error: unknown): readonly never[] => {
    if (options.dryRun === true) return [];
    throw error;
  };
  // The gate is read before the chain, so the plan knows each proposal for which somebody has widened this version of it.
  const configurations = await webhookConfigurations(kube).catch(unlessOffline);
  const installed = chooseGate(configurations, options.name);
  const freshness = installed && (await session.reader.freshness());
  const record = await clusterOf(session);
  const expected = await expectedHooks(session, record);
  const inherited = installed && confirmedSettings(installed, record, expected);
  const flags = inherited ? options : await ownFlags(session, kube, record, options, installed);
  const isRepair = inherited === undefined && (installed !== undefined || expected.length > 0);
  const situation = { record, installed, isRepair, newSecret: options.newSecret };
  const secret = await planSecret(session, kube, settingsOf(record, flags, inherited), situation);
  const { settings } = secret;
  if (options.staticGuard !== undefined) checkStatic(settings.urls);
  const zone = await plannedZone(session, record, installedZone(installed));
  if (freshness?.isFresh === false && !coversZone(zone, installedZone(installed)))
    throw new ChainError('CLI_INSTALL', {
      problem: `the gate would refuse fewer writes during an outage than it does now, and this could be based on outdated policies, because the nodes cannot confirm that their state is current: ${freshness.reason}`,
      remedy: 'Nothing was changed. Run this command again when `kubectl chain status` shows a quorum.',
    });
  const [mirrors, platform, guard, namespace, bindings] = await Promise.all([
    installedMirrors(kube),
    choosePlatform(session.terminal, options),
    installedGuard(kube),
    missingNamespace(kube, record).catch(unlessOffline),
    movedRoleBindings(kube, record).catch(unlessOffline),
  ]);
  const hasMirrors = options.mirrors ?? mirrors.length > 0;
  return {
    record,
    configurations,
    installed,
    isRecognised: inherited !== undefined && (expected.length > 0 || (await hasOneCluster(session))),
    ...secret,
    platform,
    gate: {
      ...CONFIGURATION_TYPE,
      metadata: {
        name: installed === undefined ? (options.name ?? DEFAULT_GATE_NAME) : nameOf(installed),
        labels: labelsOf(installed, options, platform),
        annotations: { [NODE_AGENTS_ANNOTATION]: settings.nodeAgents.join(',') },
      },
      webhooks: gateEntries(record, settings, zone),
    },
    access: [
      ...namespace,
      ...observerAccess(record, hasMirrors),
      ...bindings,
      ...(hasMirrors ? mirrorManifests() : []),
    ],
    unwantedMirrors: hasMirrors ? [] : mirrors,
    guard: options.guard === true || guard === 'former' ? 'write' : guard === 'current' ? 'keep' : 'none',
    probeNamespace: namespace.length === 0 ? canaryNamespace(record) : 'default',
    probeTimeoutMs: durationOption('--probe-timeout', options.probeTimeout, PROBE_TIMEOUT_MS),
  };
}

/** Whether a policy was proposed since the plan was made. Its proposer may have found the former zone wide enough, and written nothing. */
export async function isOutdated(session: Session, { record, gate }: InstallPlan): Promise<boolean> {
  const zone = installedZone(gate);
  return !coversZone(zone, await plannedZone(session, record, zone));
}

/** Until observers have reported a gate, nothing tells it from that of another cluster. */
async function hasOneCluster({ reader }: Session): Promise<boolean> {
  return (await readDocument(reader, KEY.clusters))?.length === 1;
}

const coversZone = (outer: Zone | undefined, inner: Zone | undefined): boolean =>
  coversScope({ ...(outer && { zone: outer }) }, { ...(inner && { zone: inner }) });

/** The flags, completed by what `init` has created: for a cluster without a gate, or with one that cannot be trusted. */
async function ownFlags(
  session: Session,
  kube: KubeApi,
  record: ClusterRecord,
  options: GateOptions,
  installed?: JsonObject,
): Promise<GateOptions> {
  const founded = options.hook === undefined ? await currentGate(session, kube, record) : undefined;
  const flags = { ...(founded && { hook: founded.hook, webhookCa: founded.webhookCa }), ...options };
  if (installed === undefined) return flags;
  const problem = `the addresses, CA or node agents of validatingwebhookconfiguration/${nameOf(installed)} are not those that the chain expects`;
  if (flags.hook === undefined || flags.webhookCa === undefined)
    throw new ChainError('CLI_INSTALL', {
      problem,
      remedy:
        'Nothing was changed. Check the kube context, and see `kubectl chain check`. To fix the gate, pass --hook, --webhook-ca and the other flags that it was installed with.',
    });
  warn(session.terminal, `${problem}, so only its name and labels are kept`);
  return flags;
}

function labelsOf(
  installed: JsonObject | undefined,
  options: InstallOptions,
  { platform }: ChosenPlatform,
): Record<string, string> {
  const overridden = options.platform === undefined ? [] : PLATFORMS.flatMap(({ labels = {} }) => Object.keys(labels));
  const kept = Object.entries(metadataMap(installed, 'labels')).filter(([key]) => !overridden.includes(key));
  return { ...Object.fromEntries(kept), 'app.kubernetes.io/name': 'kubectl-chain', ...platform?.labels };
}
