import { expect, test } from 'vitest';
import { toHex } from '../../../src/codec/index.ts';
import type { ChainError } from '../../../src/errors/chain-error.ts';
import { encodeDetails, hashOfDetails } from '../../../src/modules/proposals/details.ts';
import { BodyReaders, MEMBERS_BODY_METHOD } from '../../../src/node/readers/body-readers.ts';
import { ANYBODY, Bodies, nodesOfCluster } from '../../../src/replica/bodies.ts';
import type { OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { Genesis } from '../../../src/types/chain.ts';
import { memberAsReader } from '../../../src/governance/members/readers.ts';
import { attested, newChain, updateRequest, type Written } from '../cmd/chain-fixtures.ts';
import { DecidedChain, Node } from '../replica/snapshot/snapshot-fixture.ts';
import { CLUSTER, genesisOf, ORGS, sha256, signerOf } from '../state-machine/test-chain.ts';

const alpha = 'alpha' as OrgId;
const PEOPLE = ['ann', 'bob', 'eve', 'pipeline'];
const policy = (namespace: string, more: object = {}) => ({
  name: namespace,
  spec: { clusters: ['*'], match: [{ namespaces: [namespace] }], require: { approvals: 2 }, ...more },
});
const POLICIES = [
  policy('shop', { exclude: [{ users: ['reloader'] }] }),
  policy('trial', { mode: 'warn' }),
  policy('vault', { require: { approvals: 0, approvers: [{ members: ['alpha/ann', 'beta/ann'], count: 1 }] } }),
  policy('agents', { match: [{ users: ['agent'] }] }),
];
const write = (namespace: string, user = 'somebody'): Written => attested(updateRequest('v1', 'v2', user, namespace));

/** Ann and Bob vote, Eve audits, and the pipeline proposes. */
function genesis(): Genesis {
  const plain = genesisOf({ policies: POLICIES });
  const orgs = plain.orgs.map(({ members, ...org }) => ({
    ...org,
    members: [
      ...members,
      { name: 'pipeline', key: signerOf(`pipeline of ${org.name}`).publicKey, roles: ['proposer' as const] },
    ],
  }));
  return { ...plain, orgs };
}

/** The nodes of alpha and beta, with their own databases, on a chain that has recorded these writes. */
async function world(...recorded: readonly Written[]) {
  const { chain } = newChain(genesis());
  for (const { change } of recorded) chain.review(change);
  const decided = new DecidedChain(chain);
  decided.note();
  const parts = new Map<string, { readonly bodies: Bodies; readonly readers: BodyReaders }>();
  const nodeOf = async (org: OrgId) => {
    const { store } = await Node.of(decided);
    const network = {
      connected: () => [...parts.keys()].filter((peer) => peer !== org) as ValidatorId[],
      request: async (to: string, method: string, bytes: Uint8Array) =>
        parts.get(to)?.[method === MEMBERS_BODY_METHOD ? 'readers' : 'bodies'].serve(org, bytes) as Uint8Array,
    };
    const readers: BodyReaders = new BodyReaders({ org, reader: chain.app, store, network, bodies: () => bodies });
    const held = Promise.withResolvers<void>();
    const bodies = new Bodies({
      readers,
      store,
      network: network as never,
      sha256,
      org,
      proposal: (id) => chain.app.proposal(id),
      live: () => chain.app.liveProposals(),
      checkDetails: () => undefined,
      gathered: () => undefined,
      refusedAt: () => undefined,
      clusters: () => [{ name: CLUSTER, orgs: new Set(ORGS) }],
      isErased: () => false,
      retentionMs: () => 60_000,
      nowMs: () => Date.now(),
      chainTimeMs: () => 0,
      publish: async () => {
        bodies.stop();
        held.resolve();
      },
      warn: (message) => held.reject(new Error(message)),
    });
    parts.set(org, { bodies, readers });
    const readersOf = async ({ change }: Written): Promise<string[]> => {
      const isServed = (member: string): Promise<boolean> =>
        readers.read(org, member, change.bodyHash).then(
          (bytes) => toHex(sha256(bytes)) === change.bodyHash,
          (error: ChainError) => (error.code.startsWith('BODY_') ? false : Promise.reject(error)),
        );
      const served = await Promise.all(PEOPLE.map(isServed));
      return PEOPLE.filter((_, i) => served[i]);
    };
    const keepAs06 = ({ change, body }: Written, more: readonly string[] = []): Promise<void> =>
      bodies.keep(change.bodyHash, body, [...ORGS, nodesOfCluster(CLUSTER), ...more]);
    const keep = (one: Written): Promise<void> => keepAs06(one, readers.ofWrite({ ...one.change, admissionUid: '' }));
    const hold = (id: number): Promise<void> => (bodies.consider([id]), held.promise);
    return { bodies, readersOf, keep, keepAs06, hold };
  };
  const [first, second] = [await nodeOf(alpha), await nodeOf('beta' as OrgId)];
  const draft = ({ change, body }: Written, member: string): Promise<void> =>
    first.bodies.keepDraft(change.bodyHash, body, [...ORGS, memberAsReader(alpha, member)]);
  /** Proposes a change of shop, and lists another one as ungoverned. */
  const propose = async (member: string, listed: Written): Promise<number> => {
    const own = attested(updateRequest('v1', 'v3', member, 'shop'));
    await draft(own, member);
    const body = { ungoverned: { changes: chain.details([listed.change]).changes, omitted: 0 } };
    const details = encodeDetails({ ...chain.details([own.change]), ...body });
    await first.bodies.keepDraft(hashOfDetails(details, sha256), details, [ANYBODY]);
    expect(chain.propose(alpha, [own.change], { member, body: body as never })).toBe('DONE OK');
    return chain.app.liveProposals().at(-1)?.id ?? 0;
  };
  return { first, second, draft, propose };
}

const CASES: [string, Written, string[]][] = [
  ['a governed namespace', write('shop'), ['ann', 'bob', 'eve']],
  ['an exempt controller', write('shop', 'reloader'), ['ann', 'bob', 'eve']],
  ['a policy that only warns', write('trial'), ['ann', 'bob', 'eve']],
  ['a policy with named approvers', write('vault'), ['ann', 'eve']],
  ['the user whom a policy is about', write('hr', 'agent'), ['ann', 'bob', 'eve']],
  ['anybody else in that namespace', write('hr'), ['eve']],
];

test.each(CASES)('P5: a write of %s is for auditors and those who vote on it', async (_what, written, expected) => {
  const { first } = await world();
  await first.keep(written);
  expect(await first.readersOf(written)).toEqual(expected);
});

test.each(CASES)('P5, P9: so is a write of %s that release 0.6 has stored', async (_what, written, expected) => {
  const { first } = await world(written);
  await first.keepAs06(written);
  expect(await first.readersOf(written)).toEqual(expected);
});

test('P5: the draft of an ungoverned change is for its author and auditors', async () => {
  const { first, draft } = await world();
  await draft(write('hr'), 'pipeline');
  expect(await first.readersOf(write('hr'))).toEqual(['eve', 'pipeline']);
});

test('P5: the voters of every company read the ungoverned changes that a proposer lists from its own drafts', async () => {
  const { first, second, draft, propose } = await world();
  await draft(write('hr'), 'pipeline');
  const id = await propose('pipeline', write('hr'));
  expect(await first.readersOf(write('hr')), 'before any node holds it').toEqual(PEOPLE);
  await second.hold(id);
  expect(await second.readersOf(write('hr'))).toEqual(['ann', 'bob', 'eve']);
});

test.each([
  ['a voter', 'bob', write('hr'), ['eve']],
  ['a voter whom the policy does not name', 'bob', write('vault', 'reloader'), ['ann', 'eve']],
  ['a pipeline', 'pipeline', write('shop', 'reloader'), ['ann', 'bob', 'eve']],
])("P5: %s gains nothing by naming somebody else's body in a proposal", async (_who, member, foreign, expected) => {
  const { first, second, propose } = await world();
  await first.keepAs06(foreign);
  const id = await propose(member, foreign);
  await Promise.all([first.hold(id), second.hold(id)]);
  expect(await first.readersOf(foreign)).toEqual(expected);
  expect(await second.readersOf(foreign)).toEqual(['eve']);
});

test('a body that is only in memory reaches the nodes of its cluster, and no member', async () => {
  const { first, second } = await world();
  const { change, body } = write('hr');
  first.bodies.keepInMemory(change.bodyHash, body, ORGS);
  expect(await second.bodies.find(change.bodyHash)).toEqual(body);
  expect(() => first.bodies.serve('stranger' as OrgId, Buffer.from(change.bodyHash, 'hex'))).toThrow('does not have');
  expect(await first.readersOf({ change, body })).toEqual([]);
});
