import { describe, expect, test } from 'vitest';
import type { ErrorCode } from '../../../../src/errors/registry.ts';
import { ClusterScopes } from '../../../../src/views/cluster-scopes.ts';
import type { AdmissionOutcome } from '../../../../src/ports/admission-ledger.ts';
import { lacksWitness } from '../../../../src/replica/pool/witnesses.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { FailClosed } from '../../../../src/types/chain.ts';
import { OpenZone } from '../../../../webhook/ledger/open-zone.ts';
import { OutageDetector } from '../../../../webhook/ledger/outage-detector.ts';
import { alone, changeOf, CLUSTER, genesisOf, hashOf } from '../../state-machine/test-chain.ts';
import { pod, spooled } from '../../modules/admission/spools.ts';
import { ADMITTED } from '../fixture.ts';

const spec = {
  clusters: ['*'],
  match: [{ resources: [{ group: 'apps', resource: 'deployments' }] }],
  require: { approvals: 2 },
};
const free = changeOf('free', { group: '', resource: 'configmaps', namespace: 'kube-system' });
const closed = changeOf('closed');
const recovery = changeOf('driver', { namespace: 'kube-system' });
const UNKNOWN: AdmissionOutcome = { kind: 'unknown', tx: hashOf('tx'), code: 'OUTCOME_UNKNOWN' };

/** The open route of alpha, which answers one of two hooks. Each submission takes all its time. */
function route(failClosed: FailClosed = 'governed') {
  const genesis = genesisOf({ hooks: 2, policies: [{ name: 'workloads', spec }] });
  const clusters = genesis.clusters.map((cluster) => ({ ...cluster, failClosed, chainNamespace: 'chain' }));
  const chain = alone({ ...genesis, clusters }).ready();
  const { app } = chain;
  const node = {
    outage: undefined as ErrorCode | undefined,
    outcome: UNKNOWN,
    pooled: [] as OrgId[],
    submitted: 0,
    isDiskLow: false,
  };
  const now = (): number => chain.nowMs;
  const mempool = { witnessesOf: () => node.pooled };
  const openZone = new OpenZone({
    ledger: {
      decide: async (_attestation, _body, deadlineMs) => {
        node.submitted += 1;
        chain.nowMs = deadlineMs;
        return node.outcome;
      },
    },
    reader: app,
    zone: () => new ClusterScopes(app, CLUSTER).current().required.zone,
    outages: new OutageDetector({
      knownOutage: () => node.outage,
      lacksWitness: (attestation) => lacksWitness({ org: 'alpha' as OrgId, app, mempool }, attestation),
      height: () => app.info().height,
      now,
    }),
    isDiskLow: () => node.isDiskLow,
    now,
  });
  const ask = async (change = recovery, timeoutMs = node.outage === undefined ? 3_000 : 0) =>
    (await openZone.decide({ ...change, admissionUid: 'uid' }, new Uint8Array(), now() + timeoutMs))?.kind;
  /** The outcomes of the governed write, tried for twelve seconds. */
  const retried = async (beforeEach: () => unknown = () => undefined, timeoutMs = 3_000) => {
    const kinds = new Set<string | undefined>();
    for (const untilMs = now() + 12_000; now() < untilMs;) {
      beforeEach();
      kinds.add(await ask(recovery, timeoutMs));
    }
    return [...kinds];
  };
  return { chain, node, openZone, ask, retried };
}

test.each([
  ['governed', [true, true, false]],
  ['all', [false, false, false]],
] as const)('P1 with %s, the state of the node says what is open', (failClosed, expected) => {
  const { openZone } = route(failClosed);
  expect([free, recovery, closed].map(({ attributes }) => openZone.contains(attributes))).toEqual(expected);
});

test('the reserve of the disk is for governed writes, and lets none of them pass without a decision', async () => {
  const { node, ask } = route();
  Object.assign(node, { isDiskLow: true, outcome: ADMITTED });
  expect([await ask(free), node.submitted]).toEqual(['undecided', 0]);
  expect([await ask(recovery), node.submitted]).toEqual(['admitted', 1]);
});

test('P6 in a known outage, the open zone passes without a submission', async () => {
  const { node, ask } = route();
  node.outage = 'NO_QUORUM';
  expect([await ask(free), await ask(recovery), await ask(closed)]).toEqual(['undecided', 'undecided', 'unavailable']);
  expect(node.submitted).toBe(0);
});

test('P2 a node that reconnects at once still asks the chain', async () => {
  const { node, ask } = route();
  Object.assign(node, { outage: 'NO_QUORUM', outcome: ADMITTED });
  const asking = ask(free, 2_000);
  node.outage = undefined;
  expect(await asking).toBe('admitted');
});

test.each<[AdmissionOutcome, string]>([
  [ADMITTED, 'admitted'],
  [UNKNOWN, 'undecided'],
  [{ kind: 'unavailable', code: 'NODE_NOT_READY' }, 'undecided'],
  [{ kind: 'unavailable', code: 'LEDGER_TX_TOO_LARGE' }, 'unavailable'],
  [{ kind: 'unavailable', code: 'CODEC_JSON_DUPLICATE_KEY' }, 'unavailable'],
  [{ kind: 'overloaded', code: 'MEMPOOL_FULL' }, 'overloaded'],
])('after %j, an ungoverned write is %s, and a governed one keeps that outcome', async (outcome, kind) => {
  const { node, ask } = route();
  node.outcome = outcome;
  expect([await ask(free), await ask(recovery)]).toEqual([kind, outcome.kind]);
});

test.each([
  [1_000, 10_000, true],
  [999, 10_000, false],
  [1_000, 9_999, false],
])('a request that failed after %i ms shows a stall %i ms after its start: %s', (failedMs, askedMs, isStalled) => {
  let nowMs = 0;
  const outages = new OutageDetector({
    knownOutage: () => undefined,
    lacksWitness: () => false,
    height: () => 1,
    now: () => nowMs,
  });
  const attempt = outages.attempt();
  nowMs = failedMs;
  outages.failed(attempt);
  nowMs = askedMs;
  expect(outages.isStalled).toBe(isStalled);
});

describe('a governed write of the recovery set that times out', () => {
  test('P6 passes once the chain has made no block for ten seconds; then ungoverned ones do not wait', async () => {
    const { node, ask, retried } = route();
    expect(await retried()).toEqual(['unknown', 'undecided']);
    node.submitted = 0;
    expect([await ask(free), node.submitted]).toEqual(['undecided', 0]);
  });

  test('P6 passes in a stall although its proposal is open', async () => {
    const { node, ask, retried } = route();
    await retried();
    node.outcome = { kind: 'refused', code: 'GOVERNANCE_VOTES_MISSING', leaf: null } as AdmissionOutcome;
    expect(await ask()).toBe('undecided');
    node.outcome = { ...node.outcome, leaf: 7 } as AdmissionOutcome;
    expect(await ask()).toBe('refused');
  });

  test('P6 passes in a stall, and only then, although its user was refused too often', async () => {
    const { node, ask, retried } = route();
    const refusedOften = { kind: 'overloaded', code: 'ADMISSION_REFUSED_OFTEN' } as const;
    node.outcome = refusedOften;
    expect(await ask()).toBe('overloaded');
    node.outcome = UNKNOWN;
    await retried();
    node.outcome = refusedOften;
    expect(await ask()).toBe('undecided');
    node.outcome = { kind: 'overloaded', code: 'MEMPOOL_FULL' };
    expect(await ask()).toBe('overloaded');
  });

  test('P6 passes once the other hook has been silent for ten seconds, until a review is decided', async () => {
    const { chain, node, ask, retried } = route();
    expect(await retried(() => chain.review(recovery, ['alpha']))).toEqual(['unknown', 'undecided']);
    node.outcome = ADMITTED;
    await ask(free);
    node.outcome = UNKNOWN;
    expect(await ask()).toBe('unknown');
  });

  test('P1 never passes while a busy chain makes blocks', async () => {
    const { chain, node, retried } = route();
    expect(await retried(() => chain.review(free, ['alpha']))).toEqual(['unknown']);
    node.pooled = ['beta' as OrgId];
    expect(await retried(() => chain.review(recovery, ['alpha']))).toEqual(['unknown']);
  });

  test('P1 never passes because its sender left the chain no time', async () => {
    expect(await route().retried(undefined, 400)).toEqual(['unknown']);
  });
});

test.each([
  ['kube-system', 'kube-system', 'refused'],
  ['*', 'kube-system', 'undecided'],
  ['chain', 'chain', 'undecided'],
])(
  'in an outage with a brake on %s, a governed write in %s is %s until the brake ends',
  async (braked, namespace, kind) => {
    const { chain, node, ask } = route();
    const brake = { clusters: ['*'], match: [{ namespaces: [braked] }], reason: 'odd', forMs: 600_000 };
    expect(chain.verdict({ kind: 'brake', org: 'beta' as OrgId, member: 'ann', nonce: 'n', ...brake })).toBe('DONE OK');
    node.outage = 'NO_QUORUM';
    const change = changeOf('repair', { namespace });
    expect([await ask(change), await ask(free)]).toEqual([kind, 'undecided']);
    chain.nowMs += brake.forMs;
    expect(await ask(change)).toBe('undecided');
  },
);

test.each([
  [7, 'LEDGER_RULES'],
  [8, 'RECORDED OK'],
])('P9 under rules %i, an undecided entry gets %s', (appVersion, verdict) => {
  expect(
    alone({ appVersion })
      .ready()
      .verdict(spooled(0, '', [{ ...pod(), undecided: 'NO_QUORUM' }])),
  ).toBe(verdict);
});
