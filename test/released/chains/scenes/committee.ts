import { SSH_KEY_TYPES } from '../../../../src/codec/ssh-key.ts';
import { toBase64 } from '../../../../src/codec/index.ts';
import { signBytes } from '../../../../src/consensus/sign-bytes.ts';
import { OBJECTION_PERIOD_MS } from '../../../../src/governance/members/frozen-voters.ts';
import type { ClusterId, Hash, Height, OrgId, Round } from '../../../../src/types/brand.ts';
import type { ClusterRecord, ConfigPolicy } from '../../../../src/types/chain.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import {
  freeze,
  memberOf,
  newKey,
  removal,
  rotate,
  rotationTo,
  votesRequired,
  withRoles,
} from '../../../unit/modules/committee/member-keys.ts';
import { directoryKey, sync, thaw } from '../../../unit/modules/committee/directory.ts';
import { descriptorOf, handover, of, rotation } from '../../../unit/modules/committee/set-changes.ts';
import { ONE_OF_EACH, team, teamRemoval } from '../../../unit/modules/committee/teams.ts';
import { CLUSTER, hashOf, signerOf, validatorOf } from '../../../unit/state-machine/test-chain.ts';
import { sshSigner } from '../../../unit/crypto/ssh-signer.ts';
import { HOUR_MS, MINUTE_MS, node, person, policyFor, versionOf, type Recorder, type Scene } from '../recorder.ts';

/** A new voting member of beta. */
function addMember(chain: Recorder): string {
  const name = chain.fresh('cy');
  const member = { name, key: signerOf(`${name} of beta`).publicKey, roles: ['member' as const] };
  chain.decide({ type: 'member-put', org: 'beta' as OrgId, member, replaces: null });
  return name;
}

function members(chain: Recorder): void {
  const name = addMember(chain);
  const binding = { cluster: CLUSTER, user: `${name}@beta`, ...person('beta', name) };
  chain.decide({ type: 'binding-put', binding, replaces: null });
  chain.request(chain.change({ user: binding.user }), 'REFUSED');
  const { proposal } = chain.request(chain.change(), 'REFUSED');
  chain.held(proposal).vote('beta', proposal, { member: name });
  chain.must(rotate(chain, 'beta', name, chain.fresh('key')));
  chain.decide(withRoles(chain, 'beta', name, ['auditor']));
  chain.vote('gamma', proposal);
  chain.decide(
    { type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces: versionOf(binding) },
    removal(chain, 'beta', name),
  );
}

function frozenKeys(chain: Recorder): void {
  const name = addMember(chain);
  const change = chain.change();
  const { proposal } = chain.request(change);
  chain.held(proposal).send(chain.ballot('beta', proposal, { member: name }), chain.ballot('gamma', proposal));
  // A thief has replaced the key; its owner freezes it with the former one.
  chain.must(rotate(chain, 'beta', name, chain.fresh('thief')));
  chain.must(freeze(chain, 'beta', name));
  chain.vote('beta', proposal, { member: name, sequence: 2 });
  chain.request(change, 'REFUSED');
  chain.decide(newKey(chain, 'beta', name, chain.fresh('key')));
}

/** A key that an operator froze is needed to remove him. A colleague's rejection ends the first vote. The second meets only silence, and thaws the key. */
function objections(chain: Recorder): void {
  const [operator, frozen] = [addMember(chain), addMember(chain)];
  chain.decide(withRoles(chain, 'beta', operator, ['member', 'operator']));
  chain.must(freeze(chain, 'beta', frozen, operator));
  const approveRemoval = (): number => {
    chain.must(chain.configure('alpha', [removal(chain, 'beta', operator)]));
    const id = chain.newest;
    chain.send(chain.ballot('alpha', id), chain.ballot('gamma', id), chain.ballot('beta', id, { member: frozen }));
    chain.must(chain.proposal(id).hasObjectionPeriod, true);
    return id;
  };
  const opposed = approveRemoval();
  chain.must(chain.vote('beta', opposed, { choice: 'reject' }));
  chain.must(chain.state(opposed), 'FAILED');

  const unopposed = approveRemoval();
  chain.pass(OBJECTION_PERIOD_MS - MINUTE_MS);
  chain.block();
  chain.must(chain.state(unopposed), 'APPROVED');
  chain.pass(MINUTE_MS);
  chain.must(chain.state(unopposed), 'EXECUTED');
  chain.must(memberOf(chain, 'beta', frozen).frozen ?? 'thawed', 'thawed');
  chain.decide(removal(chain, 'beta', frozen));
}

/** The directory freezes two members. A vote thaws one, and its own proposal removes the other. */
function leavers(chain: Recorder): void {
  const [gone, overlooked] = [addMember(chain), addMember(chain)];
  const name = chain.fresh('sync');
  chain.decide(directoryKey('beta', name));
  const { proposal } = chain.request(chain.change());
  chain.held(proposal).vote('beta', proposal, { member: gone });
  chain.must(sync(chain, [gone, overlooked], 'beta', name));
  chain.decide(thaw(chain, overlooked, 'beta'));
  chain.must(sync(chain, [overlooked], 'beta', name), 'GOVERNANCE_DIRECTORY_LIMIT');
  chain.must(chain.configure('beta', [removal(chain, 'beta', gone)], name));
  chain.must(chain.carry(chain.newest), 'EXECUTED');
  chain.decide(removal(chain, 'beta', overlooked), removal(chain, 'beta', name));
}

function tokens(chain: Recorder): void {
  for (const { type, isFido } of SSH_KEY_TYPES) {
    const [name, secret] = [addMember(chain), chain.fresh('token')];
    chain.send(rotationTo(chain, 'beta', name, sshSigner(type, secret)));
    const { proposal } = chain.request(chain.change());
    const ballot = chain.held(proposal).ballot('beta', proposal, { member: name });
    const vote = (flags: number) => chain.block(chain.sign(ballot, sshSigner(type, secret, { flags }))).txs;
    if (isFido) chain.must(vote(0).length, 0);
    chain.must(vote(1)[0]?.result.code, 'OK');
    chain.decide(removal(chain, 'beta', name));
  }
}

function thresholds(chain: Recorder): void {
  const { proposal } = chain.request(chain.change());
  chain.held(proposal).vote('delta', proposal);
  chain.decide(votesRequired(chain, 'delta', 2));
  chain.send(chain.ballot('gamma', proposal), chain.ballot('delta', proposal, { member: 'bob' }));
  chain.must(chain.configure('alpha', [votesRequired(chain, 'delta', 1)]));
  const id = chain.newest;
  chain.vote('delta', id, { member: 'bob' });
  chain.must(chain.carry(id), 'EXECUTED');
}

function settings(chain: Recorder): void {
  const policy = chain.document<ConfigPolicy>('config-policy');
  const delayed: ConfigPolicy = { rule: 'two-thirds', delayMs: MINUTE_MS, votingMs: 2 * HOUR_MS };
  chain.decide({ type: 'config-policy-put', configPolicy: delayed, replaces: versionOf(policy) });
  const params = chain.app.params();
  const kept = chain.app.info().appVersion >= SINCE_VERSION.keptValues && { valuesKeptIn: ['tools'] };
  const put = (blockTxsMax: number) =>
    ({ type: 'params-put', params: { ...params, ...kept, blockTxsMax }, replaces: versionOf(params) }) as const;
  chain.decide(
    put(params.blockTxsMax + 1),
    { type: 'tombstone', body: hashOf(chain.fresh('body')), replaces: null },
    { type: 'config-policy-put', configPolicy: policy, replaces: versionOf(delayed) },
  );
  chain.configure('alpha', [put(7)]);

  const name = chain.fresh('lab') as ClusterId;
  const orgs = ['delta'] as OrgId[];
  const writes = {
    user: 'system:serviceaccount:net:agent',
    group: 'net.example',
    resources: ['blocks'],
    reason: 'IPs',
  };
  const plain: ClusterRecord = { name, uid: 'uid', hooks: [{ name: 'hook', orgs }], observers: orgs };
  const cluster: ClusterRecord = { ...plain, operators: [{ ...writes, operations: ['CREATE'] }] };
  chain.decide({ type: 'cluster-put', cluster, replaces: null });
  const key = { kind: 'cluster-key', cluster: name, keyId: hashOf('cluster key') } as const;
  chain.must(chain.offer({ ...key, ...node('alpha') }, { ...key, ...node('delta') }).txs.length, 1);
  chain.decide({ type: 'cluster-put', cluster: plain, replaces: versionOf(cluster) });
}

/** A vote opens the zone that no policy reaches and adds a namespace. A later one that omits the scope keeps it, and none takes a namespace away. */
function gateScope(chain: Recorder): void {
  const name = chain.fresh('zoned') as ClusterId;
  const orgs = ['alpha', 'beta'] as OrgId[];
  const put = (scope: Partial<ClusterRecord>) => {
    const before = chain.app.cluster(name);
    const cluster = { name, uid: '', hooks: [{ name: 'hook', orgs }], observers: orgs, ...scope };
    return { type: 'cluster-put', cluster, replaces: before === undefined ? null : versionOf(before) } as const;
  };
  chain.decide(put({ namespaces: ['shop'] }));
  chain.decide(
    put({ namespaces: ['shop', 'bank'], failClosed: 'governed', chainNamespace: 'chain', driverNamespaces: ['csi'] }),
  );
  chain.decide(put({ observers: [...orgs, 'gamma' as OrgId] }));
  chain.must(chain.app.cluster(name)?.failClosed, 'governed');
  chain.must(chain.configure('alpha', [put({ namespaces: ['shop'] })]), 'REFUSED GOVERNANCE_CONFIG_INVALID');
}

/** A vote adds a user to the recovery set. One that omits the list keeps it, and an empty list ends it. */
function recoveryUsers(chain: Recorder): void {
  const name = chain.fresh('repaired') as ClusterId;
  const orgs = ['alpha', 'beta'] as OrgId[];
  const decide = (scope: Partial<ClusterRecord>) => {
    const before = chain.app.cluster(name);
    const cluster = { name, uid: '', hooks: [{ name: 'hook', orgs }], observers: orgs, ...scope };
    chain.decide({ type: 'cluster-put', cluster, replaces: before === undefined ? null : versionOf(before) });
    return chain.app.cluster(name)?.recoveryUsers?.join();
  };
  chain.must(decide({ failClosed: 'governed', recoveryUsers: ['ann@alpha'] }), 'ann@alpha');
  chain.must(decide({ chainNamespace: 'chain' }), 'ann@alpha');
  chain.must(decide({ recoveryUsers: [] }), '');
}

function validators(chain: Recorder): void {
  const handOver = (): void => {
    chain.send(handover(chain));
    chain.closeEpoch();
  };
  const purpose = (['tx', 'checkpoint', 'tls'] as const)[chain.version % 3] ?? 'tx';
  chain.send(rotation(chain, 'delta', purpose, chain.fresh('key')));
  chain.offer(rotation(chain, 'gamma', 'tls', chain.fresh('key')));
  handOver();

  const org = chain.fresh('org');
  const validator = validatorOf(org);
  chain.decide({ type: 'validator-join', descriptor: descriptorOf(validator), replaces: null });
  chain.request(chain.change(), 'REFUSED');
  const { height, appHash } = chain.recorded.at(-1)?.block.header ?? { height: 0, appHash: hashOf('') };
  chain.send({ kind: 'validator-join', ...node(org), height, appHash });
  handOver();
  const replaced = { ...validator, voteKey: signerOf(chain.fresh('key')).publicKey, peerAddress: 'moved.example:1' };
  chain.decide({ type: 'validator-replace', descriptor: descriptorOf(replaced), replaces: versionOf(validator) });
  handOver();
  chain.decide({ type: 'validator-remove', org: validator.org, replaces: versionOf(of(chain, org)) });
  handOver();
}

function equivocation(chain: Recorder): void {
  const vote = (blockId: Hash | null) => {
    const step = { type: 'precommit', height: (chain.app.info().height - 1) as Height, round: 0 as Round } as const;
    const bytes = signBytes(chain.app.genesisHash, { ...step, blockId });
    return { bytes: toBase64(bytes), signature: toBase64(signerOf('delta vote').sign(bytes)) };
  };
  const [first, second] = [vote(hashOf('block')), vote(null)];
  const evidence = { kind: 'evidence', ...node('alpha'), validator: node('delta').node, first, second } as const;
  chain.send(evidence);
  chain.offer({ ...evidence, first: second, second: first }, { ...evidence, second: first });
}

function teams(chain: Recorder): void {
  const [name, member] = [chain.fresh('policy'), addMember(chain)];
  chain.decide(
    team(chain, 'database', 'beta/ann', `beta/${member}`),
    team(chain, 'security', 'beta/ann', 'gamma/ann'),
    { type: 'policy-put', name, spec: policyFor('orders', { require: ONE_OF_EACH }), replaces: null },
  );
  const change = chain.change({ namespace: 'orders' });
  const { proposal } = chain.request(change, 'REFUSED');
  chain.held(proposal).claim('alpha', proposal);
  chain.must(chain.vote('beta', proposal, { member }));
  chain.decide(removal(chain, 'beta', member));
  chain.must(chain.configure('alpha', [team(chain, 'security', 'beta/ann')]), 'REFUSED GOVERNANCE_APPROVERS_NEVER_MET');
  for (const org of ['delta', 'beta']) chain.vote(org, proposal);
  chain.request(change, 'REFUSED');
  chain.vote('gamma', proposal);
  chain.request(change, 'ADMITTED');
  const replaces = chain.policies().find((policy) => policy.name === name)!.digest;
  chain.decide(
    { type: 'policy-delete', name, replaces },
    teamRemoval(chain, 'database'),
    teamRemoval(chain, 'security'),
  );
}

export const COMMITTEE: readonly Scene[] = [
  { name: 'members and user bindings', since: 1, play: members },
  { name: 'parameters and clusters', since: 1, play: settings },
  { name: 'validators', since: 1, play: validators },
  { name: 'equivocation', since: 1, play: equivocation },
  { name: 'frozen keys', since: 4, play: frozenKeys },
  { name: 'objections to a frozen key', since: 9, play: objections },
  { name: 'leavers', since: 12, play: leavers },
  { name: 'tokens', since: 8, play: tokens },
  { name: 'votes of an organisation', since: 7, play: thresholds },
  { name: 'the scope of a gate', since: 8, play: gateScope },
  { name: 'users in the recovery set', since: 9, play: recoveryUsers },
  { name: 'teams and named approvers', since: 8, play: teams },
];
