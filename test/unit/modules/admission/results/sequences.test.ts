import { describe, expect, test } from 'vitest';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { APP_VERSION_NEWEST } from '../../../../../src/ledger/app-version.ts';
import { applied, approve, chainOf, decisionOf, gone, leading, RESULT_RULES, SPEC } from './results.ts';
import { spooled, written } from '../spools.ts';
import { changeOf, hashOf, notPersisted, persisted, TestChain } from '../../../state-machine/test-chain.ts';

const ADMIN = { user: 'admin' } as const;
const LATER_MS = 2 * 3_600_000;

/** The committee puts another version of the policy in force. */
function edit(chain: TestChain, changes: object): void {
  const replaces = chain.policies()[0]?.digest;
  const spec = { ...SPEC, ...changes };
  expect(chain.configure('alpha', [{ type: 'policy-put', name: 'policy-0', spec, replaces }] as never)).toBe('DONE OK');
  const id = chain.app.liveProposals().at(-1)?.id as number;
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, id);
  chain.advance(1_000).block();
  expect(chain.policies()[0]?.digest).not.toBe(replaces);
}

describe.each(RESULT_RULES)('under rules %i, an approved result does not admit', (appVersion) => {
  test('an old state, because the newest one was voted on again with other replicas', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    applied(chain, leading({ to: 'v2', replicas: { asked: 3, was: 1 } }));
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'rollback too late' }))).toBe('REFUSED');
    chain.advance(11_000).block();
    applied(chain, leading({ to: 'v2', by: 'more', replicas: { asked: 9, was: 3 } }));
    expect(decisionOf(chain, leading({ to: 'v1', by: 'rollback' }))).toBe('REFUSED');
  });

  test('replicas that only an autoscaler had set', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    // The autoscaler goes to 900, a new image is voted on that leaves the replicas alone, the autoscaler goes back.
    applied(chain, leading({ to: 'v2', replicas: { asked: 900, was: 900 } }));
    expect(decisionOf(chain, leading({ to: 'v2', by: 'more', replicas: { asked: 900, was: 3 } }))).toBe('REFUSED');
  });

  test('a pod that was evicted by vote', () => {
    const chain = chainOf([SPEC], appVersion);
    const pod = { group: '', resource: 'pods', name: 'tool' } as const;
    applied(chain, leading({ to: 'pod' }, { ...pod, operation: 'CREATE' }));
    applied(chain, changeOf('evict', { ...pod, user: 'ann@alpha', operation: 'CREATE', subresource: 'eviction' }));
    expect(decisionOf(chain, leading({ to: 'pod', by: 'again' }, { ...pod, operation: 'CREATE', uid: 'uid-2' }))).toBe(
      'REFUSED',
    );
  });

  test('an old migration, a year after it ran', () => {
    const chain = chainOf([SPEC], appVersion);
    const job = { group: 'batch', resource: 'jobs', operation: 'CREATE' } as const;
    applied(chain, leading({ to: 'migrate 1' }, { ...job, name: 'migrate-1', uid: 'uid-1' }));
    applied(chain, leading({ to: 'migrate 2' }, { ...job, name: 'migrate-2', uid: 'uid-2' }));
    chain.advance(365 * 24 * 3_600_000).block();
    // Both were removed by ttlSecondsAfterFinished, which the gate does not see.
    expect(decisionOf(chain, leading({ to: 'migrate 1' }, { ...job, name: 'migrate-1', uid: 'uid-3' }))).toBe(
      'REFUSED',
    );
  });
});

describe.each(RESULT_RULES)('under rules %i, a policy that changes', (appVersion) => {
  test.each([
    ['more approvals', { approvals: 3 }],
    ['an organisation that did not have to agree', { approvals: 2, requiredOrgs: ['delta'] }],
    ['a veto', { approvals: 2, veto: ['delta'] }],
  ])('ends existing approvals if it asks for %s', (_what, require) => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    edit(chain, { require });
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('REFUSED');
  });

  test('to another binding and back does not bring back what was voted away meanwhile', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    edit(chain, { binding: 'diff' });
    applied(chain, leading({ to: 'v1 with a fix' }));
    edit(chain, {});
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('REFUSED');
  });
});

test('from version 6 on, an object is as the newest change left it, also if one before it that needed no votes is recorded later', () => {
  const order = (appVersion: number): string => {
    const chain = chainOf([SPEC], appVersion);
    const of = (resourceVersion: string, to: string, by = 'admin') =>
      leading({ to, by: `${by} ${resourceVersion}` }, { resourceVersion, ...(by === 'admin' ? ADMIN : {}) });
    applied(chain, of('9', 'v1', 'ann'));
    const next = of('12', 'v2', 'ann');
    approve(chain, next);
    // The API server stored a fix on version 10, and its opposite on version 11.
    expect(decisionOf(chain, of('11', 'v1'))).toBe('ADMITTED');
    expect(decisionOf(chain, of('10', 'v1 with a fix'))).toBe('ADMITTED');
    return decisionOf(chain, next);
  };
  expect([order(5), order(6), order(APP_VERSION_NEWEST)]).toEqual(['REFUSED', 'ADMITTED', 'ADMITTED']);
});

test('before version 3 no record names a result: an earlier program cannot read it', () => {
  const chain = new TestChain({ appVersion: 2 }).ready();
  const record = written();
  const entry = { ...record, commitment: { ...record.commitment, result: hashOf('result') } };
  expect(() => chain.run(spooled(0, '', [entry]))).toThrow('unknown field');
});

describe.each(RESULT_RULES)('under rules %i, an approved result admits', (appVersion) => {
  test('going back from a release that was applied late in its time', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const next = leading({ to: 'v2' });
    const id = approve(chain, next);
    chain.advance((chain.proposal(id).deadlineExecutionMs as number) - chain.nowMs - 60_000).block();
    expect(decisionOf(chain, next)).toBe('ADMITTED');
    chain.advance(300_000).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'helm --atomic' }))).toBe('ADMITTED');
  });

  test('the second step of one proposal: an object is deleted and made anew', () => {
    const chain = chainOf([SPEC], appVersion);
    const steps = [gone('uid-1'), leading({ to: 'v2' }, { operation: 'CREATE', uid: 'uid-2' })] as const;
    expect(chain.propose('alpha', steps)).toBe('DONE OK');
    chain.held(1);
    chain.vote('beta', 1);
    chain.vote('gamma', 1);
    expect(decisionOf(chain, steps[0])).toBe('ADMITTED');
    expect(decisionOf(chain, steps[1])).toBe('ADMITTED');
  });

  test('the deletion of a namespace, asked for again', () => {
    const chain = chainOf([SPEC], appVersion);
    const ns = { group: '', resource: 'namespaces', namespace: 'prod-web', name: 'prod-web' } as const;
    applied(chain, gone('uid-ns', ns));
    expect(decisionOf(chain, gone('uid-ns', ns))).toBe('ADMITTED');
  });

  test('what was approved, once its CRD has another description', () => {
    const chain = chainOf([SPEC], appVersion);
    const shop = { group: 'example.com', resource: 'shops' } as const;
    applied(chain, leading({ to: 'shop' }, shop));
    const crd = {
      ...ADMIN,
      group: 'apiextensions.k8s.io',
      resource: 'customresourcedefinitions',
      namespace: '',
      name: 'shops.example.com',
      paths: ['/spec/versions/0/schema/openAPIV3Schema/description'],
    } as const;
    expect(decisionOf(chain, leading({ to: 'crd' }, crd))).toBe('ADMITTED');
    expect(decisionOf(chain, leading({ to: 'shop', by: 'heal' }, shop))).toBe('ADMITTED');
  });

  test('an approved release, because somebody noted something at the object, which is as it was', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const next = leading({ to: 'v2' });
    approve(chain, next);
    expect(decisionOf(chain, leading({ to: 'v1', by: 'a note of a controller' }, ADMIN))).toBe('ADMITTED');
    expect(decisionOf(chain, next)).toBe('ADMITTED');
  });

  test('replicas that were approved, if they are already there', () => {
    const chain = chainOf([SPEC], appVersion);
    approve(chain, leading({ to: 'v2', replicas: { asked: 3, was: 8 } }));
    expect(decisionOf(chain, leading({ to: 'v2', replicas: { asked: 3, was: 3 } }))).toBe('ADMITTED');
  });

  test('replicas of the manifest, after a release that left them to the autoscaler', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: null } }, { operation: 'CREATE' }));
    applied(chain, leading({ to: 'v2', replicas: { asked: 8, was: 8 } }));
    expect(decisionOf(chain, leading({ to: 'v2', by: 'apply', replicas: { asked: 3, was: 8 } }))).toBe('ADMITTED');
  });

  test('going back from other replicas', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    applied(chain, leading({ to: 'v1', replicas: { asked: 9, was: 3 } }));
    expect(decisionOf(chain, leading({ to: 'v1', by: 'rollback', replicas: { asked: 3, was: 9 } }))).toBe('ADMITTED');
  });

  test('what is there, after a release that the API server never stored', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const next = leading({ to: 'v2' });
    approve(chain, next);
    const { leaf, result } = chain.review(next);
    expect(result.decision).toBe('ADMITTED');
    // Refused by a quota: the object stays v1.
    for (const org of ['alpha', 'beta', 'gamma']) chain.observe(org, [notPersisted(leaf)]);
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
    expect(decisionOf(chain, leading({ to: 'v2', by: 'a year later' }))).toBe('REFUSED');
  });

  test('what a tool went back to, however late', () => {
    const chain = chainOf([SPEC], appVersion);
    for (const to of ['v1', 'v2']) applied(chain, leading({ to }));
    expect(decisionOf(chain, leading({ to: 'v1', by: 'rollback' }))).toBe('ADMITTED');
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
    // What failed needs another vote.
    expect(decisionOf(chain, leading({ to: 'v2', by: 'again' }))).toBe('REFUSED');
  });

  test('what was approved, once a policy also covers another namespace', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    edit(chain, { match: [{ ...SPEC.match[0], namespaces: ['prod-*', 'stage-*'] }] });
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
  });

  test('one object that two people with a policy each restore in turn', () => {
    const of = (user: string): object => ({ ...SPEC, match: [{ ...SPEC.match[0], users: [user] }] });
    const chain = chainOf([of('ann@alpha'), of('ann@delta')], appVersion);
    applied(chain, leading({ to: 'v1' }));
    // With grants, the first approval holds the digest until observers have seen its change stored.
    if (appVersion >= SINCE_VERSION.grants) {
      const { leaf } = chain.blocks.at(-1)!.txs[0]!;
      for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf)]);
    }
    applied(chain, leading({ to: 'v1', by: 'apply' }, { user: 'ann@delta' }));
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
  });
});

test('before version 7, an approval does not admit what somebody changed between the answers of two hooks', () => {
  const chain = new TestChain({
    appVersion: 6,
    hooks: 2,
    policies: [{ name: 'production', spec: SPEC }] as never,
  }).ready();
  const both = (change: ReturnType<typeof leading>): string => chain.review(change, ['alpha', 'beta']).result.decision;
  const next = leading({ to: 'v2' });
  expect(both(next)).toBe('REFUSED');
  chain.held(1);
  for (const org of ['beta', 'gamma']) chain.vote(org, 1);
  const [first, second] = ['alpha', 'beta'].map((node) => chain.attest(next, node));
  expect(chain.block(first as Uint8Array).txs[0]?.result.decision).toBe('WAITING');
  expect(both(leading({ to: 'v1 with a fix' }, ADMIN))).toBe('ADMITTED');
  expect(chain.block(second as Uint8Array).txs[0]?.result.decision).toBe('REFUSED');
});
