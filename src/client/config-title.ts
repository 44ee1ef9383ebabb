/** The one table that names each change of the configuration, for reviews, lists, the chat and the report. */
import { allOf, counted } from '../codec/english.ts';
import { canonicalText, utf8Encode } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { isChainError } from '../errors/chain-error.ts';
import { openDescriptor, type NodeDescriptor } from '../ledger/descriptor.ts';
import type { ConfigChange } from '../types/config-change.ts';
import { versionActivatedBy } from './upgrade-marks.ts';
import type { AccessGrant } from '../modules/access/types.ts';
import { weeklyText } from './sentences/without-votes.ts';
import { timeOf } from './time-text.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { ClusterRecord, Member } from '../types/chain.ts';
import { moment, named, plainText, say, words, type Sentence } from '../text/sentence.ts';
import { namingOf, ofCluster, personText, type Naming } from './sentences/naming.ts';
import { accessScope, inNamespaces } from './sentences/scope.ts';

/** Undefined if it is not valid. */
export function descriptorIn(line: string): NodeDescriptor | undefined {
  try {
    return openDescriptor(utf8Encode(line), nativeBackend);
  } catch (error) {
    if (!isChainError(error)) throw error;
    return undefined;
  }
}

const CLUSTER_SETTINGS: Readonly<Record<keyof ClusterRecord, string>> = {
  name: 'its name',
  uid: 'its identity',
  hooks: 'its webhooks',
  observers: 'its observers',
  operators: 'what operators may write',
  namespaces: 'the namespaces that the gate covers',
  failClosed: 'what is refused while the node is down',
  chainNamespace: 'the namespace of the node',
  driverNamespaces: 'the namespaces of drivers',
  recoveryUsers: 'who may repair while the node is down',
};

export const changedSettings = (before: ClusterRecord, after: ClusterRecord): readonly (keyof ClusterRecord)[] =>
  (Object.keys(CLUSTER_SETTINGS) as (keyof ClusterRecord)[]).filter(
    (field) => canonicalText(before[field] ?? null) !== canonicalText(after[field] ?? null),
  );

export type PresentConfig = Pick<LedgerReader, 'cluster' | 'organisation'>;

function memberEffects(before: Member, after: Member): readonly string[] {
  const roles = (verb: string, of: Member, other: Member): readonly string[] =>
    of.roles.filter((role) => !other.roles.includes(role)).map((role) => `${verb} the role ${role}`);
  return [
    ...(before.key === after.key ? [] : ['gets a new key']),
    ...roles('gains', after, before),
    ...roles('loses', before, after),
  ];
}

/** What a caller knows beyond the change itself. Each fact makes a sentence more exact. */
export interface Known extends Partial<PresentConfig> {
  /** How many replicas there are before the change. */
  readonly replicas?: number;
  /** The record whose content is erased. */
  readonly record?: number;
  /** The Kubernetes users whose changes are ratified. */
  readonly users?: readonly string[];
  /** The reader is told separately what an access allows. */
  readonly hasDetails?: true;
}

/** A later release may add a kind of change, or a field. */
export const UNREADABLE_CHANGE = say`make a change that this release cannot read`;

const ALL_NAMES = namingOf(0, 0);

/** One company reads no organisation's name, unless one of the changes is about another organisation. */
export function configNaming(orgs: readonly string[], changes: readonly ConfigChange[]): Naming {
  const others = changes.flatMap((change) => {
    if (change.type === 'validator-join') return [''];
    return change.type === 'binding-put' ? [change.binding.org] : 'org' in change ? [change.org] : [];
  });
  return orgs.length === 1 ? namingOf(new Set([...orgs, ...others]).size, 0) : ALL_NAMES;
}

const addOrChange = ({ replaces }: { readonly replaces: string | null }): Sentence =>
  replaces === null ? say`add` : say`change`;

const nodesText = (count: number): Sentence => (count <= 1 ? say`a single node` : say`${count} replicas`);

const joinerOf = (descriptor: string): Sentence => named(descriptorIn(descriptor)?.org ?? '(invalid descriptor)');

/** What a change is about. Empty for one that adds something new, which no other change can touch. */
function subjectSentence(change: ConfigChange, n: Naming): Sentence {
  switch (change.type) {
    case 'policy-put':
    case 'policy-delete':
      return say`policy ${named(change.name)}`;
    case 'exemption-put':
      return say`policy ${named(change.policy)}`;
    case 'team-put':
    case 'team-delete':
      return say`team ${named(change.name)}`;
    case 'committee-put':
      return say`the committee${n.namesOrgs ? say` of ${named(change.org)}` : ''}`;
    case 'step-in':
      return say`the committee's help for team ${named(change.team)}`;
    case 'member-put':
      return say`member ${personText({ org: change.org, member: change.member.name }, n)}`;
    case 'member-delete':
    case 'member-thaw':
      return say`member ${personText({ org: change.org, member: change.name }, n)}`;
    case 'binding-put':
    case 'binding-delete': {
      const { user, cluster } = change.type === 'binding-put' ? change.binding : change;
      return say`the mapping of user ${named(user)}${ofCluster(cluster, n)}`;
    }
    case 'cluster-put':
      return say`cluster ${named(change.cluster.name)}`;
    case 'guard-put':
      return say`webhook ${named(change.hook)}${ofCluster(change.cluster, n)}`;
    case 'votes-required-put':
      return say`the number of votes that ${named(change.org)} needs`;
    case 'params-put':
      return say`the parameters of the chain`;
    case 'config-policy-put':
      return say`the votes that configuration changes need`;
    case 'validator-join':
    case 'validator-replace':
      return say`the node of ${joinerOf(change.descriptor)}`;
    case 'validator-remove':
      return say`the node of ${named(change.org)}`;
    case 'replicas-put':
      return say`the replicas of the node`;
    case 'engine-set':
      return say`the engine`;
    case 'store-put':
      return say`the store`;
    case 'tariff-put':
      return say`the tariff${ofCluster(change.cluster, n)}`;
    case 'brake-set':
      return say`the brake${n.namesOrgs ? say` of ${named(change.org)}` : ''}`;
    case 'brake-end':
      return say`brake/${change.brake}`;
    case 'access-grant':
      return say`the access of ${personText(change, n)} to cluster ${named(change.cluster)}`;
    case 'tickets-put':
      return say`the tickets of ${personText(change, n)} for cluster ${named(change.cluster)}`;
    case 'amendment-put':
      return say`the amendment of record ${change.record}`;
    case 'finding-ratify':
      return say`finding/${change.finding}${ofCluster(change.cluster, n)}`;
    default:
      change.type satisfies 'brake-plan' | 'breakglass-ratify' | 'correction-put' | 'tombstone';
      return say``;
  }
}

/** Equal for all changes of one thing, so that a review finds its rivals and its earlier versions. Not escaped. */
export const configSubject = (change: ConfigChange): string => plainText(subjectSentence(change, ALL_NAMES));

/** It completes "propose to". A new kind of change does not compile without its case. */
export function configSentence(change: ConfigChange, n: Naming = ALL_NAMES, known: Known = {}): Sentence {
  const subject = subjectSentence(change, n);
  switch (change.type) {
    case 'policy-put':
    case 'team-put':
      return say`${addOrChange(change)} ${subject}`;
    case 'policy-delete':
    case 'team-delete':
    case 'binding-delete':
    case 'member-delete':
      return say`remove ${subject}`;
    case 'member-thaw':
      return say`thaw the key of ${subject}`;
    case 'committee-put':
      return say`${change.replaces === null ? 'name' : 'change'} ${subject}`;
    case 'step-in':
      return change.forMs === 0 ? say`end ${subject}` : say`let the committee step in for team ${named(change.team)}`;
    case 'params-put':
    case 'config-policy-put':
      return say`change ${subject}`;
    case 'exemption-put':
      return say`change the exemptions of ${subject}`;
    case 'cluster-put': {
      if (change.replaces === null) return say`add ${subject}`;
      const before = known.cluster?.(change.cluster.name) ?? change.cluster;
      const settings = changedSettings(before, change.cluster).map((field) => CLUSTER_SETTINGS[field]);
      const which = settings.length === 0 ? '' : words(`: ${settings.join(', ')}`);
      return say`change the settings of ${n.namesClusters ? subject : say`the cluster`}${which}`;
    }
    case 'binding-put': {
      const { user, org, member, cluster } = change.binding;
      const owner = member === null ? named(org) : personText({ org, member }, n);
      return say`map user ${named(user)}${ofCluster(cluster, n)} to ${owner}`;
    }
    case 'member-put': {
      const { org, member } = change;
      if (member.url !== undefined) {
        const page = say`the voting page${n.namesOrgs ? say` of ${named(org)}` : ''}`;
        return say`${addOrChange(change)} ${page}${change.replaces === null ? '' : say`, to run`} at ${named(member.url)}`;
      }
      if (change.invitation !== undefined) {
        const { teams } = change.invitation.link;
        const seats =
          teams.length === 0
            ? ''
            : say`, for ${teams.length === 1 ? say`team` : say`teams`} ${named(teams.join(', '))}`;
        return change.replaces === null
          ? say`add ${subject} with a passkey${seats}`
          : say`give ${subject} a new passkey${seats}`;
      }
      const before = known.organisation?.(org)?.members.find(({ name }) => name === member.name);
      const effects = memberEffects(before ?? member, member);
      const who = effects.length === 0 ? '' : words(`, who ${allOf(effects)}`);
      return say`${addOrChange(change)} ${subject}${who}`;
    }
    case 'votes-required-put': {
      const whose = n.namesOrgs ? named(change.org) : say`an approval`;
      return say`change the votes that ${whose} needs from ${change.from} to ${change.votesRequired}`;
    }
    case 'validator-join':
      return say`add organisation ${joinerOf(change.descriptor)}`;
    case 'validator-replace':
      return say`change the keys or addresses of ${subject}`;
    case 'validator-remove':
      return say`remove organisation ${named(change.org)}`;
    case 'replicas-put': {
      const instead = known.replicas === undefined ? '' : say` instead of ${nodesText(known.replicas)}`;
      return say`run ${nodesText(change.addresses.length)}${instead}`;
    }
    case 'guard-put':
      return say`announce the next addresses and CAs of ${subject}`;
    case 'tombstone': {
      const version = versionActivatedBy(change.body);
      if (version !== undefined) return say`upgrade to version ${version} of the chain rules`;
      return known.record === undefined
        ? say`erase content ${named(change.body)}`
        : say`erase the content of record ${known.record}`;
    }
    case 'amendment-put':
      return say`${words(change.action)} record ${change.record}`;
    case 'finding-ratify':
      return say`accept ${subject}`;
    case 'breakglass-ratify': {
      const who = known.users?.join(', ') || (n.namesOrgs ? change.org : '');
      return say`accept what ${who === '' ? say`was` : named(who)} changed without votes (breakglass/${change.id})`;
    }
    case 'brake-set':
      return say`${change.untilMs === 0 ? say`release` : say`move the end of`} ${subject}`;
    case 'brake-plan': {
      const namespaces = [...new Set(change.match.flatMap((one) => one.namespaces ?? ['*']))];
      const where = namespaces.includes('*') ? '' : inNamespaces({ namespaces });
      const recurs = change.weekly === undefined ? '' : ` ${weeklyText(change.weekly)},`;
      return say`plan a brake${where}${recurs} from ${moment(timeOf(change.fromMs))} until ${moment(timeOf(change.untilMs))}`;
    }
    case 'brake-end':
      if (change.resumesMs !== undefined)
        return say`skip the planned ${subject} from ${moment(timeOf(change.untilMs))} until ${moment(timeOf(change.resumesMs))}`;
      return say`${change.untilMs === 0 ? say`end` : say`shorten`} the planned ${subject}`;
    case 'access-grant':
      return known.hasDetails
        ? say`give ${personText(change, n)} access in ${named(change.namespaces.join(', '))}`
        : say`give ${personText(change, n)} access: ${accessScope(change, n)}`;
    case 'tickets-put':
      return say`issue ${words(counted(change.count, 'ticket'))} for ${personText(change, n)}: changes while the chain has no quorum`;
    case 'tariff-put':
      return say`${change.tariff === null ? say`end` : addOrChange(change)} ${subject}`;
    case 'correction-put':
      return say`correct the statement ${named(change.correction.period)}${ofCluster(change.cluster, n)}`;
    case 'store-put':
      return say`keep cluster ${named(change.cluster)} in the store, in place of etcd`;
    case 'engine-set':
      return change.engine === 'cometbft' ? say`move to CometBFT` : say`move to the embedded engine`;
    default:
      change satisfies never;
      return UNREADABLE_CHANGE;
  }
}

/** The same words for a field of JSON, a cell or a report, which must not depend on the reader's clock. Not escaped. */
export const configTitle = (change: ConfigChange, n: Naming = ALL_NAMES): string =>
  configSentence(change, n)
    .parts.map(({ type, value }) => (type === 'time' ? `${value.slice(0, 16).replace('T', ' ')} UTC` : value))
    .join('');

export const accessText = (grant: AccessGrant): string => plainText(accessScope(grant, ALL_NAMES));
