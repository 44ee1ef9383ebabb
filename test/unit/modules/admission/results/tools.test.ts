import { describe, expect, test } from 'vitest';
import { applied, approve, chainOf, codeOf, decisionOf, gone, leading, RESULT_RULES, SPEC } from './results.ts';
import { changeOf, notPersisted } from '../../../state-machine/test-chain.ts';

const ADMIN = { user: 'admin' } as const;
const LATER_MS = 2 * 3_600_000;
const unstored = (chain: ReturnType<typeof chainOf>, leaf: number): void => {
  for (const org of ['alpha', 'beta', 'gamma']) chain.observe(org, [notPersisted(leaf)]);
};

describe.each(RESULT_RULES)('under rules %i, votes are kept', (appVersion) => {
  test('switching between two valid results does not end an approved release', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    applied(chain, leading({ to: 'v2' }));
    const next = leading({ to: 'v3' });
    approve(chain, next);
    expect(decisionOf(chain, leading({ to: 'v1', by: 'helm --atomic' }))).toBe('ADMITTED');
    expect(decisionOf(chain, next)).toBe('ADMITTED');
  });
  test('a person proposing one change of a gathered proposal must not end the votes on the others', () => {
    const chain = chainOf([SPEC], appVersion);
    const make = (name: string): ReturnType<typeof leading> =>
      leading({ to: name }, { operation: 'CREATE', name, user: 'ci' });
    for (const name of ['web', 'api']) expect(codeOf(chain, make(name))).toBe('REFUSED 1');
    chain.held(1);
    chain.vote('beta', 1);
    expect(chain.proposal(1).votes.length).toBe(1);
    const said = chain.propose('delta', [
      leading({ to: 'web' }, { operation: 'CREATE', name: 'web', user: 'ann@delta' }),
    ]);
    expect([said, chain.proposal(1).state]).toEqual([expect.any(String), 'OPEN']);
  });
  test('unrelated namespaces of one service account share no proposal', () => {
    const chain = chainOf([SPEC], appVersion);
    const argo = 'system:serviceaccount:argocd:argocd-application-controller';
    const make = (namespace: string): ReturnType<typeof leading> =>
      leading({ to: namespace }, { operation: 'CREATE', namespace, user: argo });
    const a = chain.review(make('prod-a')).result.proposal;
    const b = chain.review(make('prod-b')).result.proposal;
    expect(a).not.toBe(b);
  });
  test('a release of another proposal that was never stored does not end the votes', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const [two, three] = [leading({ to: 'v2' }), leading({ to: 'v3' })];
    approve(chain, two);
    approve(chain, three);
    const { leaf, result } = chain.review(two);
    expect(result.decision).toBe('ADMITTED');
    unstored(chain, leaf);
    expect(decisionOf(chain, three)).toBe('ADMITTED');
  });
  test('a voted deletion that was never stored leaves v1 valid', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    approve(chain, gone('uid-1'));
    const { leaf, result } = chain.review(gone('uid-1'));
    expect(result.decision).toBe('ADMITTED');
    unstored(chain, leaf);
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
  });
});

describe.each(RESULT_RULES)('under rules %i, replicas', (appVersion) => {
  test('manifest has 3, voted while 3 were there, autoscaler went to 8', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    approve(chain, leading({ to: 'v2', replicas: { asked: 3, was: 3 } }));
    expect(decisionOf(chain, leading({ to: 'v2', by: 'x', replicas: { asked: 3, was: 8 } }))).toBe('ADMITTED');
  });
  test('voted replicas that are already there are what was approved', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    approve(chain, leading({ to: 'v2', replicas: { asked: 5, was: 3 } }));
    // autoscaler goes to 5
    expect(decisionOf(chain, leading({ to: 'v2', by: 'y', replicas: { asked: 5, was: 5 } }))).toBe('ADMITTED');
    // goes to 8
    expect(decisionOf(chain, leading({ to: 'v2', by: 'old number', replicas: { asked: 3, was: 8 } }))).toBe('REFUSED');
    expect(decisionOf(chain, leading({ to: 'v2', by: 'voted number', replicas: { asked: 5, was: 8 } }))).toBe(
      'ADMITTED',
    );
  });
  test('an open proposal of the other form does not hide an approval', () => {
    const chain = chainOf([SPEC], appVersion);
    chain.review(leading({ to: 'v2', replicas: { asked: 3, was: 3 } }));
    chain.advance(11_000).block();
    approve(chain, leading({ to: 'v2', by: 'b', replicas: { asked: 3, was: 8 } }));
    expect(decisionOf(chain, leading({ to: 'v2', by: 'c', replicas: { asked: 3, was: 3 } }))).toBe('ADMITTED');
  });
  test('a late vote does not take back replicas voted on since', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    const late = leading({ to: 'v2', replicas: { asked: 5, was: 3 } });
    approve(chain, late);
    applied(chain, changeOf('scale to 0', { user: 'ann@alpha', subresource: 'scale' }));
    expect(decisionOf(chain, leading({ to: 'v2', by: 'late', replicas: { asked: 5, was: 0 } }))).toBe('REFUSED');
  });
});

describe.each(RESULT_RULES)('under rules %i, hooks and runs', (appVersion) => {
  const pod = { group: '', resource: 'pods', name: 'migrate' } as const;
  const job = { group: 'batch', resource: 'jobs', name: 'migrate' } as const;
  test('a hook Pod does not run again a year later', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'migrate', passing: true }, { ...pod, operation: 'CREATE', uid: 'uid-1' }));
    expect(
      decisionOf(chain, leading({ to: 'nothing', passing: true }, { ...pod, operation: 'DELETE', uid: 'uid-1' })),
    ).toBe('ADMITTED');
    chain.advance(365 * 24 * 3_600_000).block();
    expect(
      decisionOf(
        chain,
        leading({ to: 'migrate', by: 'z', passing: true }, { ...pod, operation: 'CREATE', uid: 'uid-2' }),
      ),
    ).toBe('REFUSED');
  });
  test('a hook ClusterRoleBinding does not come back a year later', () => {
    const chain = chainOf([{ ...SPEC, match: [{ resources: [{ group: '*', resource: '*/*' }] }] }], appVersion);
    const crb = {
      group: 'rbac.authorization.k8s.io',
      resource: 'clusterrolebindings',
      namespace: '',
      name: 'hook-admin',
    } as const;
    applied(chain, leading({ to: 'crb', passing: true }, { ...crb, operation: 'CREATE', uid: 'uid-1' }));
    expect(
      decisionOf(chain, leading({ to: 'nothing', passing: true }, { ...crb, operation: 'DELETE', uid: 'uid-1' })),
    ).toBe('ADMITTED');
    chain.advance(365 * 24 * 3_600_000).block();
    expect(
      decisionOf(chain, leading({ to: 'crb', by: 'z', passing: true }, { ...crb, operation: 'CREATE', uid: 'uid-2' })),
    ).toBe('REFUSED');
  });
  test('a Job approved twice runs ten times, not for ever', () => {
    const chain = chainOf([SPEC], appVersion);
    const made = (i: number): ReturnType<typeof leading> =>
      leading({ to: 'migrate', by: `${i}`, passing: true }, { ...job, operation: 'CREATE', uid: `uid-${i}` });
    applied(chain, made(0));
    chain.advance(LATER_MS).block();
    applied(chain, made(1)); // removed by ttl meanwhile
    let runs = 0;
    for (let i = 2; i < 40; i += 1) if (decisionOf(chain, made(i)) === 'ADMITTED') runs += 1;
    expect(runs).toBeLessThanOrEqual(10);
  });
  test('a second release with a hook needs one vote', () => {
    const chain = chainOf([SPEC], appVersion);
    const made = (to: string, uid: string): ReturnType<typeof leading> =>
      leading({ to, by: uid, passing: true }, { ...job, operation: 'CREATE', uid });
    applied(chain, made('migrate 1', 'uid-1'));
    chain.advance(24 * 3_600_000).block();
    // Before the hook is created, Helm and Argo CD delete the former one.
    const removal = leading({ to: 'nothing', passing: true }, { ...job, operation: 'DELETE', uid: 'uid-1' });
    expect(decisionOf(chain, removal)).toBe('ADMITTED');
    applied(chain, made('migrate 2', 'uid-2'));
  });
});

describe.each(RESULT_RULES)('under rules %i, which results stay valid', (appVersion) => {
  test('namespace deleted and made again by one proposal', () => {
    const chain = chainOf([SPEC], appVersion);
    const ns = { group: '', resource: 'namespaces', namespace: 'prod-web', name: 'prod-web' } as const;
    const steps = [
      gone('uid-ns', ns),
      leading({ to: 'ns' }, { ...ns, operation: 'CREATE', uid: 'uid-ns2' }),
      leading({ to: 'v1' }, { operation: 'CREATE', uid: 'uid-2' }),
    ] as const;
    chain.propose('alpha', steps);
    chain.held(1);
    chain.vote('beta', 1);
    chain.vote('gamma', 1);
    expect(steps.map((step) => decisionOf(chain, step))).toEqual(['ADMITTED', 'ADMITTED', 'ADMITTED']);
  });
  test('a policy that asks for less ends nothing: excludeAuthor org to person', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const replaces = chain.policies()[0]?.digest;
    const spec = { ...SPEC, require: { approvals: 2, excludeAuthor: 'person' } };
    chain.configure('alpha', [{ type: 'policy-put', name: 'policy-0', spec, replaces }] as never);
    const id = chain.app.liveProposals().at(-1)?.id as number;
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, id);
    chain.advance(1_000).block();
    expect(chain.policies()[0]?.digest).not.toBe(replaces);
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
  });
  test('drift that is healed does not end an approved release', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    approve(chain, leading({ to: 'v2' }));
    expect(decisionOf(chain, leading({ to: 'drift' }, ADMIN))).toBe('ADMITTED');
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('ADMITTED');
    expect(decisionOf(chain, leading({ to: 'v2', by: 'n' }))).toBe('ADMITTED');
  });
});

test('one object under another binding does not split the release', () => {
  const chain = chainOf([SPEC, { ...SPEC, binding: 'diff', match: [{ ...SPEC.match[0], names: ['patched'] }] }]);
  expect(
    ['web', 'patched', 'api', 'jobs'].map((name) =>
      codeOf(chain, leading({ to: name }, { operation: 'CREATE', name })),
    ),
  ).toEqual(['REFUSED 1', 'REFUSED 2', 'REFUSED 1', 'REFUSED 1']);
});
test('a plain Pod that ran once does not run again later', () => {
  const chain = chainOf();
  const pod = { group: '', resource: 'pods', name: 'migrate', operation: 'CREATE' } as const;
  applied(chain, leading({ to: 'pod' }, { ...pod, uid: 'uid-1' }));
  chain.advance(365 * 24 * 3_600_000).block();
  expect(decisionOf(chain, leading({ to: 'pod', by: 'b' }, { ...pod, uid: 'uid-2' }))).toBe('REFUSED');
});
