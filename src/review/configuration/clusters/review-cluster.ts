import { isDeepStrictEqual } from 'node:util';
import { canaryNamespace } from '../../../change/index.ts';
import { counted, anyOf } from '../../../codec/english.ts';
import { canonicalText } from '../../../codec/index.ts';
import { nativeBackend } from '../../../crypto/index.ts';
import { recoveryNamespaces, requiredScope } from '../../../governance/zone.ts';
import { clusterKey, userBindingKey } from '../../../execution/state-keys.ts';
import { votedCluster } from '../../../modules/committee/clusters.ts';
import type { ClusterRecord, OperatorWrites, UserBinding } from '../../../types/chain.ts';
import { clusterRecords } from '../../chain/state-documents.ts';
import { qualifiedResource } from '../../cluster/objects.ts';
import { missingIn, when, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { operatorEntries } from '../../coverage/requests.ts';
import { withStandIns } from '../../who-can/stand-in-review.ts';
import { mappingWeakenings } from '../deployers/review-companies.ts';
import { recoverySetText } from '../policies/zone-notes.ts';
import { recoveryUserWeakening } from './recovery-users.ts';
import { ROLE_POWERS } from './roles.ts';
import { userNameNote, userNameWarning } from '../../cluster/user-names.ts';

export async function reviewCluster(context: ReviewContext, change: ChangeOf<'cluster-put'>): Promise<PartialReview> {
  const { cluster } = change;
  const inForce = await context.document(clusterKey(cluster.name));
  const after = votedCluster(inForce, cluster);
  const moves = context.isPending ? await movedNodes(context, inForce, after) : [];
  const review = await compare(context, change, {
    inForce,
    after,
    async *candidates() {
      const first = (await context.sources.reader.genesis()).genesis.clusters;
      yield* first;
      for await (const [earlier] of context.earlierChanges())
        if (earlier.type === 'cluster-put')
          yield* [inForce, ...first].map((base) => votedCluster(base, earlier.cluster));
    },
    effects: (before) => ({
      warnings: [
        ...moves,
        ...when(
          before?.failClosed === 'governed' && cluster.failClosed === 'all',
          "while the node is down, the cluster refuses even the writes that would bring the node's pods back, such as an uncordon",
        ),
        ...missingIn(hookNames(before ?? cluster), hookNames(cluster)).map(
          (hook) =>
            `once this is in force, governed changes fail until a cluster administrator has installed webhook ${hook} (kubectl chain enlist, or install)`,
        ),
      ],
      notes: [
        ...missingIn(recoveryUsersOf(votedCluster(before, cluster)), recoveryUsersOf(before)).map(
          (user) => `${user} can still change governed objects while the node is down, until the gate is reinstalled`,
        ),
        ...missingIn(before?.observers ?? cluster.observers, cluster.observers).map(
          (org) =>
            `the node of ${org} can read the cluster's objects, including Secrets, and the contents of earlier changes`,
        ),
        ...when(
          before !== undefined &&
            (!isDeepStrictEqual(requiredScope(before, []), requiredScope(votedCluster(before, cluster), [])) ||
              canonicalText(before.operators ?? []) !== canonicalText(cluster.operators ?? [])),
          'the command that casts the deciding vote also updates the gate, or says who has to do it',
        ),
      ],
    }),
  });
  const operators = (cluster.operators ?? []).filter((writes) => !isExempt(writes, inForce));
  return withStandIns(context, review, operatorEntries({ operators }), [cluster.name]);
}

/** A node serves one cluster. If it moves while another record still names it, that cluster's webhook loses it. */
async function movedNodes(
  context: ReviewContext,
  before: ClusterRecord | undefined,
  after: ClusterRecord,
): Promise<readonly string[]> {
  const added = missingIn(before === undefined ? [] : serving(before), serving(after));
  const clusters = added.length === 0 ? [] : await clusterRecords(context.sources.reader);
  const warnings: string[] = [];
  for (const { name, hooks } of clusters.filter((one) => one.name !== after.name))
    for (const hook of hooks) {
      const moved = hook.orgs.filter((org) => added.includes(org));
      const effect =
        moved.length === hook.orgs.length ? `governed changes in ${name} stop` : 'that webhook has fewer nodes';
      if (moved.length > 0)
        warnings.push(
          `${moved.join(', ')} serves webhook ${hook.name} of cluster ${name}, and a node can serve only one cluster: when it moves, ${effect}. First vote to remove the node from the cluster record of ${name}, update that cluster's gate, and remove the node from that webhook's failover proxy`,
        );
    }
  return warnings;
}

const serving = ({ hooks }: ClusterRecord): readonly string[] => hooks.flatMap(({ orgs }) => orgs);

const hookNames = ({ hooks }: ClusterRecord): readonly string[] => hooks.map(({ name }) => name);

export function clusterWeakenings(before: ClusterRecord | undefined, after: ClusterRecord): readonly string[] {
  return [
    ...(before === undefined ? [] : lostProtection(before, after)),
    ...when(
      before === undefined && after.namespaces !== undefined,
      `policies apply only in the namespaces ${after.namespaces?.join(', ')} of this cluster`,
    ),
    ...openedZone(before, after),
    ...missingIn(recoveryUsersOf(before), recoveryUsersOf(after)).map(recoveryUserWeakening),
    ...(after.operators ?? []).filter((writes) => !isExempt(writes, before)).map(exemption),
  ];
}

const recoveryUsersOf = (cluster: ClusterRecord | undefined): readonly string[] =>
  (cluster?.failClosed === 'governed' && cluster.recoveryUsers) || [];

function openedZone(before: ClusterRecord | undefined, after: ClusterRecord): readonly string[] {
  if (after.failClosed !== 'governed') return [];
  const unlessNamed = 'need no votes, unless a policy names them explicitly';
  if (before?.failClosed !== 'governed')
    return [
      `failClosed: governed: while the node is down, writes that no policy could match are allowed and may go unrecorded, and writes to ${recoverySetText(after)} ${unlessNamed}`,
    ];
  const added = missingIn(recoveryNamespaces(before), recoveryNamespaces(after));
  return when(added.length > 0, `while the node is down, writes to the namespaces ${added.join(', ')} ${unlessNamed}`);
}

function lostProtection(before: ClusterRecord, after: ClusterRecord): readonly string[] {
  return [
    ...when(
      after.hooks.length < before.hooks.length,
      `${counted(before.hooks.length, 'webhook')} -> ${after.hooks.length}: fewer nodes check each change`,
    ),
    ...when(
      canaryNamespace(before) !== canaryNamespace(after),
      `the dry runs that test the gate (canaries) move to the namespace ${canaryNamespace(after)} with the next kubectl chain install`,
    ),
    ...missingIn(after.observers, before.observers).map((org) => `${org} no longer observes the cluster`),
    ...missingIn(serving(before), serving(after)).map((org) => `the node of ${org} may serve a webhook`),
    ...when(
      before.uid !== '' && after.uid !== before.uid,
      `the uid changes, so this name then refers to ${after.uid === '' ? 'any' : 'another'} cluster`,
    ),
  ];
}

const isExempt = (writes: OperatorWrites, cluster: ClusterRecord | undefined): boolean =>
  cluster?.operators?.some((old) => isDeepStrictEqual({ ...old, reason: '' }, { ...writes, reason: '' })) ?? false;

export function exemption({
  user,
  operations,
  group,
  resources,
  names,
  namespaces,
  ownerKinds,
  credential,
  role,
}: OperatorWrites): string {
  if (role !== undefined)
    return `new ${role}: in all namespaces and without votes, ${user} may ${ROLE_POWERS[role]}${credential ? ', but only with its own token' : ''}`;
  const what = resources.map((resource) => qualifiedResource({ group, resource })).join(', ');
  const which = names === undefined ? '' : ` named ${names.join(', ')}`;
  const owned = ownerKinds === undefined ? '' : ` owned by a ${anyOf(ownerKinds)}`;
  const where = namespaces === undefined ? 'all namespaces' : namespaces.join(', ');
  return `new exemption: ${user} may ${operations.join(', ')} ${what}${which}${owned} in ${where} without votes${credential ? ', but only with its own token' : ''}`;
}

export async function reviewUserBinding(
  context: ReviewContext,
  change: ChangeOf<'binding-put' | 'binding-delete'>,
): Promise<PartialReview> {
  const after = change.type === 'binding-put' ? change.binding : undefined;
  const { cluster, user } = change.type === 'binding-put' ? change.binding : change;
  const ofPerson = (text: string | undefined): string[] => (after?.member && text !== undefined ? [text] : []);
  const ofDeployer = after && context.isPending ? await mappingWeakenings(context.sources, [after]) : [];
  return compare<UserBinding>(context, change, {
    inForce: await context.document(userBindingKey(nativeBackend.sha256, cluster, user)),
    after,
    async *candidates() {
      yield* (await context.sources.reader.genesis()).genesis.bindings;
      for await (const [earlier] of context.earlierChanges()) if (earlier.type === 'binding-put') yield earlier.binding;
    },
    effects: () => ({
      weakenings: ofDeployer,
      warnings: ofPerson(userNameWarning(user)),
      notes: [
        after === undefined
          ? 'no organisation is responsible for this user'
          : `${owner(after)} is responsible for this user's changes${after.member === null ? '' : ', and can use break-glass and tickets as this user'}`,
        ...ofPerson(userNameNote(user)),
      ],
    }),
  });
}

const owner = ({ org, member }: UserBinding): string => (member === null ? org : `${org}/${member}`);
