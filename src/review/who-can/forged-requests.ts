/** Who can pose as the API server. Such a request adds records and uses up approvals, but stores nothing in the cluster. */
import { hasSecretPath, hookEntryName, keyOf, MUTATOR_GROUP, pathOf, singleEntry, textAt } from '../../change/index.ts';
import { accountOf } from '../../governance/accounts.ts';
import type { JsonObject } from '../../types/json.ts';
import { nameOf } from '../cluster/objects.ts';
import { SEE_SECRETS, MASTERS, userOf, VERBS, type Permission, type Subject } from '../cluster/rbac.ts';
import { entriesOf, hookName } from '../cluster/configurations.ts';
import { observerRole, observersGroup } from '../cluster/observer-rbac.ts';
import type { Facts } from './facts.ts';
import { open, type Way } from './ways.ts';
import { isWebhookLimited } from './webhook-port.ts';

export interface ForgedRequests {
  readonly ways: readonly Way[];
  /** The nodes' own accounts. They are not listed, because a node knows its own secret, but whoever can act as them is. */
  readonly unlisted: readonly Subject[];
}

const way = 'forged-request';
/** An admission request is a POST. The API server passes it on from its own address, which every NetworkPolicy admits. */
const PROXY: Permission = { verbs: VERBS.CREATE, group: '', resources: ['pods/proxy', 'services/proxy'] };

export function forgedRequests(facts: Facts): ForgedRequests {
  // An entry without a secret path is a confirming one, or needs the API server's client certificate.
  const entries = entriesOf(facts.gate).filter((entry) => hasSecretPath(pathOf(singleEntry(entry))));
  if (entries.length === 0) return { ways: [], unlisted: [] };
  const { rbac, chainNamespace, networkPolicies } = facts;
  const isOnHost = entries.some((entry) => textAt(entry, 'clientConfig', 'url') !== '');
  const isRestricted = !isOnHost && isWebhookLimited(networkPolicies);
  const proxied = chainNamespace === undefined ? [] : rbac.holders([PROXY], chainNamespace);
  // While no node answers, every writer gets an error with the URL of an entry that fails closed.
  if (entries.every((entry) => entry['failurePolicy'] === 'Ignore'))
    return readersOfSecret(facts, entries, (subject) => !isRestricted || proxied.includes(subject));
  const isKnownOpen = isOnHost || !(isRestricted || facts.unread.includes('networkpolicies'));
  const remedy = 'run kubectl chain install';
  return {
    ways: [...open({ way, remedy, needs: null }, isKnownOpen ? ['Network *'] : []), ...open({ way, remedy }, proxied)],
    unlisted: [],
  };
}

/** A restricted port is only a second layer, so those whom it keeps out are listed too. */
function readersOfSecret(
  facts: Facts,
  entries: readonly JsonObject[],
  reachesPort: (subject: Subject) => boolean,
): ForgedRequests {
  const { rbac, gate = {}, chainNamespace } = facts;
  const hookOf = (entry: JsonObject): string => textAt(entry, 'name').replace(/\..*/, '');
  // One for each webhook: not the record entry, and not those of the open zone.
  const ofHooks = entries.filter((entry) => textAt(entry, 'name') === hookOf(entry) + hookEntryName(''));
  const configuration: Permission = {
    verbs: ['get', 'list', 'watch'],
    group: MUTATOR_GROUP,
    resources: ['validatingwebhookconfigurations'],
    name: nameOf(gate),
  };
  const readers = [
    ...open({ way, reads: configuration }, [MASTERS, ...rbac.holders([configuration])]),
    // Until `install` has added a key, the Secret of a webhook has its whole path.
    ...ofHooks.flatMap((entry) => {
      const namespace = textAt(entry, 'clientConfig', 'service', 'namespace') || chainNamespace;
      if (namespace === undefined || keyOf(pathOf(singleEntry(entry))) !== '') return [];
      const reads = { ...SEE_SECRETS, name: hookName(hookOf(entry)) };
      return open({ way, reads }, rbac.holders([reads], namespace));
    }),
  ];
  const observers = observersOf(facts);
  // With several webhooks, a node also learns the secrets of the others.
  const unlisted = ofHooks.length > 1 ? [] : observers;
  const ways = readers
    .filter(({ subject }) => !unlisted.includes(subject))
    .map((reader) => ({
      ...reader,
      how: `read the webhook's secret${reachesPort(reader.subject) ? ', and forge records' : ' (its port is restricted)'}`,
      ...(observers.includes(reader.subject) && { remedy: 'use mutual TLS instead of secret paths' }),
    }));
  return { ways, unlisted };
}

/** Anybody else who was given the observers' role is an ordinary reader. */
function observersOf({ rbac, chainNamespace, people }: Facts): readonly Subject[] {
  const isOfNode = (subject: Subject): boolean => {
    const account = accountOf(userOf(subject) ?? '');
    if (account === undefined) return subject === `Group ${observersGroup}`;
    return account.namespace === chainNamespace || people.orgs.some(({ name }) => name === account.name);
  };
  return rbac.grantsIn('').flatMap(({ role, subjects }) => (role === observerRole ? subjects.filter(isOfNode) : []));
}
