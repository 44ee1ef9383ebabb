import { describe, expect, test } from 'vitest';
import { validateGenesis } from '../../../../src/ledger/genesis-rules.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { EQUIVOCATIONS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import { findingKey } from '../../../../src/modules/findings/state-keys.ts';
import { STORE_ANCHOR_KEY, STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import type { StoreRecord } from '../../../../src/modules/store/types.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import { alone, CLUSTER, genesisOf, hashOf, sha256, START_MS, validatorOf } from '../../state-machine/test-chain.ts';
import { descriptorOf } from '../committee/set-changes.ts';
import { findingBy } from '../findings/findings.ts';
import { stored, voteOn } from '../metering/metered-chain.ts';
import { anchorOf, doubleSigningOf, refusalOf } from './reports.ts';

const genesis = genesisOf({ hooks: 2 });
const withStore: Genesis = { ...genesis, store: { cluster: CLUSTER } };
const put = { type: 'store-put', cluster: CLUSTER } as const;

describe('the store begins', () => {
  test('by one vote, and its id depends on the import', () => {
    const ids = ['one', 'other'].map((file) => {
      const chain = alone(genesis);
      expect(voteOn(chain, [{ ...put, importSha256: hashOf(file) }])).toBe('EXECUTED');
      expect(voteOn(chain, [put])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
      expect(stored(chain, STORE_KEY)).toMatchObject({ cluster: CLUSTER, importSha256: hashOf(file) });
      return stored<StoreRecord>(chain, STORE_KEY)?.chain;
    });
    expect(ids[0]).not.toBe(ids[1]);
  });

  const few = ['alpha', 'beta'] as OrgId[];
  test.each<[string, Partial<Genesis>]>([
    ['needs version 7', { appVersion: 6 }],
    ['needs 2 webhooks, but cluster prod has 1', { clusters: genesisOf({ hooks: 1 }).clusters }],
    ['there is no cluster other', { store: { cluster: 'other' as ClusterId } }],
    [
      'does not name gamma, delta',
      { clusters: [{ name: CLUSTER, uid: '', hooks: [{ name: 'h', orgs: few }], observers: few }] },
    ],
  ])('not with a genesis that is wrong: %s', (reason, wrong) => {
    expect(() => validateGenesis({ ...withStore, ...wrong }, () => true)).toThrow(reason);
  });

  test('and its cluster gets no tickets', () => {
    const orgs = genesis.orgs.map((org) => ({
      ...org,
      members: org.members.map((one) => ({ ...one, roles: ['member', 'emergency'] as const })),
    }));
    const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
    const whose = { org: 'alpha' as OrgId, member: 'ann', cluster: CLUSTER };
    const tickets = { type: 'tickets-put', ...whose, match, untilMs: START_MS + 86_400_000, count: 1 } as const;
    const chain = alone({ ...genesis, orgs });
    const request = { cluster: CLUSTER, user: 'ann@alpha', org: whose.org, nowMs: START_MS };
    expect(voteOn(chain, [tickets])).toBe('EXECUTED');
    expect(voteOn(chain, [put])).toBe('EXECUTED');
    expect(voteOn(chain, [tickets])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    const use = { id: 1, number: 1, orgs: [whose.org], timeMs: START_MS, signature: '00'.repeat(64) };
    expect(chain.app.ticketProblem(request, use)).toContain('kept in the store');
  });
});

test('no vote leaves the cluster of the store with f hooks or fewer', () => {
  const chain = alone(withStore);
  const cluster = genesis.clusters[0]!;
  const withHooks = (hooks: number) =>
    ({
      type: 'cluster-put',
      cluster: genesisOf({ hooks }).clusters[0]!,
      replaces: versionHash(sha256, cluster),
    }) as const;
  const join = (org: string) =>
    ({ type: 'validator-join', descriptor: descriptorOf(validatorOf(org)), replaces: null }) as const;
  expect(voteOn(chain, [withHooks(1)])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  expect(voteOn(chain, [join('epsilon'), join('zeta')])).toBe('EXECUTED');
  expect(voteOn(chain, [join('eta')])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  expect(voteOn(chain, [join('eta'), withHooks(3)])).toBe('EXECUTED');
});

test('P3 double signing in the store is evidence, but one vote on each chain is not', () => {
  const chain = alone(withStore).ready();
  expect(chain.verdict(doubleSigningOf(chain, 1, chain.app.genesisHash))).toBe('LEDGER_EVIDENCE');
  expect(chain.verdict(doubleSigningOf(chain, 9_000))).toBe('DONE OK');
  expect(stored(chain, EQUIVOCATIONS_KEY)).toMatchObject({ delta: { signedHeight: 9_000, inStore: true } });
  const without = alone(genesis).ready();
  expect(without.verdict(doubleSigningOf(without, 1))).toBe('LEDGER_EVIDENCE');
});

test('an anchor needs the certificate of a quorum for exactly its header on the chain of the store, and only rises', () => {
  const chain = alone(withStore).ready();
  const good = anchorOf(chain, 9, 3);
  expect(chain.verdict(anchorOf(chain, 9, 2))).toBe('LEDGER_CERTIFICATE_QUORUM');
  expect(chain.verdict(anchorOf(chain, 9, 4, chain.app.genesisHash))).toBe('LEDGER_CERTIFICATE_SIGNATURE');
  expect(chain.verdict({ ...good, header: { ...good.header, appHash: hashOf('lie') } })).toBe('LEDGER_STORE_REPORT');
  expect(chain.verdict(good)).toBe('DONE OK');
  expect(chain.verdict(anchorOf(chain, 8))).toBe('LEDGER_STORE_REPORT');
  expect(stored(chain, STORE_ANCHOR_KEY)).toMatchObject({ height: 9, appHash: good.header.appHash });
});

test('a batch is a finding about its sender when f+1 have refused it, and never without its signature', () => {
  const chain = alone(withStore).ready();
  const [batch, other] = [hashOf('batch'), hashOf('other')];
  expect(chain.verdict(refusalOf(chain, 'alpha', batch, 'alpha'))).toBe('LEDGER_STORE_REPORT');
  expect(() => chain.sign(findingBy('alpha', { finding: 'refused-write', subject: 'gamma' }))).toThrow();
  expect(chain.verdict(refusalOf(chain, 'alpha', batch))).toBe('DONE OK');
  expect(chain.verdict(refusalOf(chain, 'beta', other))).toBe('DONE OK');
  expect(stored(chain, findingKey(CLUSTER, 1))).toBeUndefined();
  expect(chain.verdict(refusalOf(chain, 'delta', batch))).toBe('DONE OK');
  const finding = { kind: 'refused-write', subject: 'gamma', state: 'CONFIRMED', detail: 'no record' };
  expect(stored(chain, findingKey(CLUSTER, 1))).toMatchObject(finding);
  expect(chain.verdict(refusalOf(chain, 'delta', other))).toBe('DONE OK');
  expect(stored(chain, findingKey(CLUSTER, 2))).toBeUndefined();
});
