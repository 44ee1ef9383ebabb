import { allOf } from '../../codec/english.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { ClusterRecord, Member } from '../../types/chain.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { accessText, configTitle, descriptorIn } from '../config-title.ts';
import { personText, type Wording } from './wording.ts';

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
    (field) => sortedJson(before[field]) !== sortedJson(after[field]),
  );

const sortedJson = (value: unknown): string | undefined =>
  JSON.stringify(value, (_key, inner: unknown) =>
    typeof inner === 'object' && inner !== null && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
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

/** The heading of a review: `add policy shop`. `replaces` is null for a new document. */
export const documentTitle = (subject: string, replaces: string | null, isRemoved = false): string =>
  `${isRemoved ? 'remove' : replaces === null ? 'add' : 'change'} ${subject}`;

/**
 * A configuration change for people, in the words of its review. `configTitle` is the short form, which scripts read too. Until it has taken effect, it
 * says what differs from the `present` configuration. The caller escapes the whole text.
 */
export function configSentence(change: ConfigChange, wording: Wording, present: PresentConfig): string {
  const w = { ...wording, name: String };
  const ofCluster = (name: string): string => (w.namesClusters ? ` of cluster ${name}` : '');
  switch (change.type) {
    case 'policy-put':
    case 'policy-delete':
      return documentTitle(`policy ${change.name}`, change.replaces, change.type === 'policy-delete');
    case 'team-put':
    case 'team-delete':
      return documentTitle(`team ${change.name}`, change.replaces, change.type === 'team-delete');
    case 'exemption-put':
      return `change the exemptions of policy ${change.policy}`;
    case 'cluster-put': {
      const { name } = change.cluster;
      const before = present.cluster(name);
      if (change.replaces === null || before === undefined) return documentTitle(`cluster ${name}`, change.replaces);
      const settings = changedSettings(before, change.cluster).map((field) => CLUSTER_SETTINGS[field]);
      const subject = `the settings of ${w.namesClusters ? `cluster ${name}` : 'the cluster'}`;
      return `change ${subject}${settings.length === 0 ? '' : `: ${settings.join(', ')}`}`;
    }
    case 'binding-put': {
      const { user, org, member, cluster } = change.binding;
      return `map user ${user}${ofCluster(cluster)} to ${member === null ? org : personText({ org, member }, w)}`;
    }
    case 'binding-delete':
      return `remove the mapping of user ${change.user}${ofCluster(change.cluster)}`;
    case 'member-put': {
      const { org, member, replaces } = change;
      const before = present.organisation(org)?.members.find(({ name }) => name === member.name);
      const effects = before === undefined ? [] : memberEffects(before, member);
      const title = documentTitle(`member ${personText({ org, member: member.name }, w)}`, replaces);
      return effects.length === 0 ? title : `${title}, who ${allOf(effects)}`;
    }
    case 'member-delete':
      return `remove member ${personText({ org: change.org, member: change.name }, w)}`;
    case 'votes-required-put':
      return `change the votes that ${w.namesOrgs ? change.org : 'an approval'} needs from ${change.from} to ${change.votesRequired}`;
    case 'validator-join':
      return `add organisation ${descriptorIn(change.descriptor)?.org ?? '(invalid descriptor)'}`;
    case 'validator-replace':
      return `change the keys or addresses of the node of ${descriptorIn(change.descriptor)?.org ?? '(invalid descriptor)'}`;
    case 'validator-remove':
      return `remove organisation ${change.org}`;
    case 'guard-put':
      return `change the address or the certificate authority of the gate${ofCluster(change.cluster)}`;
    case 'finding-ratify':
      return `accept finding/${change.finding}${ofCluster(change.cluster)}`;
    case 'params-put':
      return 'change the parameters of the chain';
    case 'config-policy-put':
      return 'change the rules for votes on the configuration';
    case 'access-grant':
      return `give ${personText(change, w)} access: ${accessText(change, w.namesClusters)}`;
    case 'brake-set':
      return `${change.untilMs === 0 ? 'release' : 'move the end of'} the brake${w.namesOrgs ? ` of ${change.org}` : ''}`;
    case 'breakglass-ratify':
      return `accept what ${w.namesOrgs ? change.org : 'was'} changed without votes (breakglass/${change.id})`;
    default:
      return configTitle(change);
  }
}
