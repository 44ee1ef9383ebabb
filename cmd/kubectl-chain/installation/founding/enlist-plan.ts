/** What has to change so that organisations which joined later observe a cluster and answer its webhooks. It changes nothing. */
import { announcedClient, concealedUrl, RECORD_HOOK } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { JOINERS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { ExpectedHook } from '../../../../src/modules/findings/types.ts';
import { HOOKS_MAX } from '../../../../src/schema/limits.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { nodeDescriptors } from '../../core/chain/node-descriptors.ts';
import type { SignedDescriptor } from '../../core/chain/published-nodes.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import { clusterPut } from '../../configuration/cluster-records/propose-cluster.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { hookGroups } from '../../configuration/committee/genesis-plan.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { authoritiesOf } from '../gate/founded-gate.ts';
import { chooseGate, webhookConfigurations } from '../../../../src/review/cluster/configurations.ts';
import { expectedHooks } from '../../core/installed-gate/planned-zone.ts';
import { confirmedSettings, type GateSettings } from '../../core/installed-gate/settings.ts';
import { hookHost } from '../node/objects/parts.ts';
import { refuse, type Invitation } from './exchange.ts';
import { acceptedInvitation } from './invite.ts';
import { poll } from '../../core/terminal/poll.ts';

const { sha256 } = nativeBackend;
const CATCH_UP_MAX_MS = 180_000;

export interface EnlistPlan {
  readonly invitation: Invitation;
  /** Of all validators. */
  readonly nodes: readonly SignedDescriptor[];
  /** After the vote. */
  readonly record: ClusterRecord;
  /** The webhooks of `record` that the installed gate lacks. */
  readonly newHooks: ClusterRecord['hooks'];
  /** PEM: the installed authorities, and those of the new nodes. */
  readonly webhookCa: string;
  /** Empty once the vote is in force. */
  readonly config: readonly ConfigChange[];
}

/**
 * Each newcomer joins the smallest webhook. Nobody moves, because a node's certificate names its webhook. A committee that tolerates a fault gets another
 * webhook only with two nodes for it: every webhook must answer.
 */
export function withEnlisted(
  record: ClusterRecord,
  orgs: readonly OrgId[],
  committee: readonly string[],
): ClusterRecord {
  const idle = orgs.filter((org) => !record.hooks.some((hook) => hook.orgs.includes(org)));
  const wanted = hookGroups(committee).slice(0, HOOKS_MAX);
  const nodesMin = faultyMax(committee.length) === 0 ? 1 : 2;
  const hooks = record.hooks.map(({ name, orgs: serving }) => ({ name, orgs: [...serving] }));
  for (const { name } of wanted)
    if (hooks.length < wanted.length && idle.length >= nodesMin && !hooks.some((hook) => hook.name === name))
      hooks.push({ name, orgs: idle.splice(-nodesMin) });
  for (const org of idle) hooks.reduce((a, b) => (b.orgs.length < a.orgs.length ? b : a)).orgs.push(org);
  return { ...record, hooks, observers: [...new Set([...record.observers, ...orgs])] };
}

/** Throws CLI_FOUNDING. */
export async function planEnlistment(session: Session, kube: KubeApi, orgs: readonly string[]): Promise<EnlistPlan> {
  const invitation = acceptedInvitation(session);
  await untilCaughtUp(session, orgs);
  await session.reader.freshness();
  const before = await clusterOf(session);
  if ((await readDocument(session.reader, STORE_KEY))?.cluster === before.name)
    refuse(
      `cluster ${before.name} uses the store in place of etcd, and this command cannot set up a node for that`,
      'See docs/optional/store.md.',
    );
  const descriptors = await nodeDescriptors(session);
  const enlisted = orgs.map(
    (org) =>
      descriptors.get(org) ??
      refuse(
        `${org} is not a validator; the current validators are ${[...descriptors.keys()].join(', ')}`,
        'A node becomes a validator after `invite`, the vote and `join`, once it has caught up with the log. See `kubectl chain validators`.',
      ),
  );
  const expected = await expectedHooks(session, before);
  const gate = await installedSettings(kube, before, expected, invitation.content.namespace);
  const record = withEnlisted(before, orgs as readonly OrgId[], [...descriptors.keys()]);
  if (record.hooks.length > before.hooks.length && before.failClosed !== 'governed')
    refuse(
      'these organisations need an additional webhook, but with failClosed: all the cluster would refuse the writes that install it',
      'Vote for `kubectl chain propose cluster --fail-closed governed` and run `kubectl chain install` first. You can switch back afterwards.',
    );
  const installedCa = Buffer.from(gate.caBundle, 'base64').toString('utf8');
  // An initial organisation that the bundle lacks has replaced its authority, perhaps after a theft.
  const added = enlisted.filter(
    ({ org, webhookCa }) =>
      !installedCa.includes(webhookCa.trimEnd()) && !invitation.genesis.orgs.some(({ name }) => name === org),
  );
  const webhookCa = added.length === 0 ? installedCa : `${installedCa.trimEnd()}\n${authoritiesOf(added)}`;
  return {
    invitation,
    nodes: [...descriptors.values()],
    record,
    newHooks: record.hooks.filter(({ name }) => !gate.urls.has(name)),
    webhookCa,
    config: [
      ...clusterPut(before, record),
      ...(added.length === 0 ? [] : expected.flatMap((hook) => announcement(record, hook, gate, webhookCa))),
    ],
  };
}

/** An admitted node becomes a validator by itself, soon after its start. */
async function untilCaughtUp({ terminal, reader }: Session, orgs: readonly string[]): Promise<void> {
  let reported = '';
  await poll(terminal, 1_000, async ({ elapsedMs }) => {
    if (elapsedMs() >= CATCH_UP_MAX_MS) return false;
    const joiners = (await readDocument(reader, JOINERS_KEY)) ?? [];
    const behind = orgs.filter((org) => joiners.includes(org)).join(', ');
    if (behind === '') return true;
    if (behind !== reported) terminal.stderr(`waiting for ${behind} to catch up\n`);
    reported = behind;
    return undefined;
  });
}

async function installedSettings(
  kube: KubeApi,
  record: ClusterRecord,
  expected: readonly ExpectedHook[],
  namespace: string,
): Promise<GateSettings> {
  const installed = chooseGate(await webhookConfigurations(kube));
  const gate = installed && confirmedSettings(installed, record, expected);
  if (gate === undefined || expected.length === 0)
    return refuse(
      'the cluster of this kube context has no gate, or not the one that the chain expects',
      'Check the kube context, run `kubectl chain install`, and wait until `kubectl chain status` is healthy.',
    );
  for (const [hook, url] of gate.urls)
    if (new URL(url).hostname !== hookHost(hook, namespace))
      refuse(
        `webhook ${hook} does not point to a Service that \`init\` created`,
        'Follow docs/optional/clusters.md#add-a-cluster.',
      );
  return gate;
}

/** Without it, observers would report the new CA bundle as tampering. */
function announcement(
  { name: cluster }: ClusterRecord,
  hook: ExpectedHook,
  gate: GateSettings,
  webhookCa: string,
): readonly ConfigChange[] {
  const url = hook.name === RECORD_HOOK ? gate.recordUrl : gate.urls.get(hook.name);
  const caBundle = Buffer.from(webhookCa).toString('base64');
  if (url === undefined || announcedClient({ url, caBundle }, hook.announced, sha256) !== undefined) return [];
  const announced = [{ url: concealedUrl(url, sha256), caBundle }];
  return [{ type: 'guard-put', cluster, hook: hook.name, announced, replaces: versionHash(sha256, hook) }];
}
