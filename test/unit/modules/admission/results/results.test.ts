import { describe, expect, test } from 'vitest';
import { applied, approve, chainOf, codeOf, decisionOf, gone, leading, RESULT_RULES, SPEC } from './results.ts';
import { changeOf, TestChain } from '../../../state-machine/test-chain.ts';

describe.each(RESULT_RULES)('under rules %i, an approved result', (appVersion) => {
  test('needs one vote, however often and by whatever request it is asked for', () => {
    const chain = chainOf([SPEC], appVersion);
    const id = applied(chain, leading({ to: 'v2' }));
    for (const by of ['patch', 'apply', 'replace'])
      expect(codeOf(chain, leading({ to: 'v2', by }))).toBe(`ADMITTED ${id}`);
    const created = leading({ to: 'v2', by: 'create' }, { operation: 'CREATE', uid: 'uid-2' });
    expect(codeOf(chain, created)).toBe(`ADMITTED ${id}`);
    chain.advance(48 * 3_600_000).block();
    expect(codeOf(chain, leading({ to: 'v2', by: 'heal' }))).toBe(`ADMITTED ${id}`);
  });

  test('is that whole object: anything else needs votes', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v2' }));
    expect(codeOf(chain, leading({ to: 'half of v2' }))).toBe('REFUSED 2');
    expect(decisionOf(chain, leading({ to: 'v2' }, { name: 'api' }))).toBe('REFUSED');
    expect(decisionOf(chain, leading({ to: 'v2' }, { namespace: 'prod-api' }))).toBe('REFUSED');
  });

  test('can be gone back to while the next one is being put in force, and not later', () => {
    const chain = chainOf([SPEC], appVersion);
    const first = applied(chain, leading({ to: 'v1' }));
    const second = applied(chain, leading({ to: 'v2' }));
    expect(codeOf(chain, leading({ to: 'v1', by: 'rollback' }))).toBe(`ADMITTED ${first}`);
    expect(codeOf(chain, leading({ to: 'v2', by: 'again' }))).toBe(`ADMITTED ${second}`);
    chain.advance(2 * 3_600_000).block();
    expect(codeOf(chain, leading({ to: 'v1', by: 'rollback' }))).toBe('REFUSED 3');
    expect(codeOf(chain, leading({ to: 'v2', by: 'again' }))).toBe(`ADMITTED ${second}`);
  });

  test('does not come back after two newer ones', () => {
    const chain = chainOf([SPEC], appVersion);
    for (const to of ['v1', 'v2', 'v3']) applied(chain, leading({ to }));
    expect(codeOf(chain, leading({ to: 'v1', by: 'rollback' }))).toBe('REFUSED 4');
  });

  test('that nobody asked for does not count once the object is another one: its voters saw another difference', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const late = approve(chain, leading({ to: 'v2' }));
    applied(chain, leading({ to: 'v1 with a fix' }));
    const asked = chain.review(leading({ to: 'v2' })).result;
    expect(asked).toMatchObject({ decision: 'REFUSED', code: 'GOVERNANCE_VOTES_REQUIRED' });
    expect(asked.proposal).toBeGreaterThan(late);
  });

  test('ends with a vote on a change that is bound otherwise', () => {
    const diff = { ...SPEC, binding: 'diff', match: [{ ...SPEC.match[0], users: ['bob'] }] };
    const chain = chainOf([SPEC, diff], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const fix = leading({ to: 'v1 with a fix' }, { user: 'bob' });
    const id = chain.review(fix).result.proposal as number;
    chain.claim('alpha', id);
    chain.held(id);
    chain.vote('beta', id);
    chain.vote('gamma', id);
    expect(chain.review(fix).result).toMatchObject({ decision: 'ADMITTED', binding: 'diff' });
    expect(codeOf(chain, leading({ to: 'v1', by: 'heal' }))).toMatch(/^REFUSED/);
  });

  test('ends with its namespace', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const removal = {
      operation: 'DELETE',
      group: '',
      resource: 'namespaces',
      namespace: 'prod-web',
      name: 'prod-web',
    } as const;
    applied(chain, leading({ to: 'nothing' }, { ...removal, uid: 'uid-ns' }));
    expect(codeOf(chain, leading({ to: 'v1', by: 'create' }, { operation: 'CREATE', uid: 'uid-3' }))).toMatch(
      /^REFUSED/,
    );
  });

  test('that is a deletion is of one object, not of the next one with its name', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const id = applied(chain, gone('uid-1'));
    expect(codeOf(chain, gone('uid-1'))).toBe(`ADMITTED ${id}`);
    expect(codeOf(chain, gone('uid-2'))).toMatch(/^REFUSED/);
    const again = leading({ to: 'v1', by: 'create' }, { operation: 'CREATE', uid: 'uid-3' });
    expect(codeOf(chain, again)).toMatch(/^REFUSED/);
  });
});

describe.each(RESULT_RULES)('under rules %i, replicas', (appVersion) => {
  test('may stay as an autoscaler set them, or become what was approved', () => {
    const chain = chainOf([SPEC], appVersion);
    const id = applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    const ask = (asked: number, was: number): string =>
      codeOf(chain, leading({ to: 'v1', by: `${was} to ${asked}`, replicas: { asked, was } }));
    expect(ask(7, 7)).toBe(`ADMITTED ${id}`);
    expect(ask(3, 7)).toBe(`ADMITTED ${id}`);
    expect(ask(1_000, 7)).toMatch(/^REFUSED/);
  });

  test('of a release that leaves them alone may be others when it is applied', () => {
    const chain = chainOf([SPEC], appVersion);
    const id = approve(chain, leading({ to: 'v1', replicas: { asked: 3, was: 3 } }));
    expect(codeOf(chain, leading({ to: 'v1', replicas: { asked: 8, was: 8 } }))).toBe(`ADMITTED ${id}`);
  });

  test('that were voted on are not taken back by an older approval', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    const scale = changeOf('scale to 9', { user: 'ann@alpha', subresource: 'scale' });
    applied(chain, scale);
    expect(codeOf(chain, leading({ to: 'v1', by: 'heal', replicas: { asked: 3, was: 9 } }))).toMatch(/^REFUSED/);
  });
});

describe.each(RESULT_RULES)('under rules %i, a restart', (appVersion) => {
  test('is approved once, for whatever time it is done', () => {
    const chain = chainOf([SPEC], appVersion);
    const id = applied(chain, leading({ to: 'v1' }));
    const restarted = leading({ to: 'v1', by: 'restart at 10:00', restart: true });
    const next = approve(chain, restarted);
    expect(codeOf(chain, leading({ to: 'v1', by: 'restart at 11:00', restart: true }))).toBe(`ADMITTED ${next}`);
    expect(codeOf(chain, leading({ to: 'v1', by: 'heal' }))).toMatch(/^ADMITTED/);
    chain.advance(2 * 3_600_000).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'restart at 13:00', restart: true }))).toBe('REFUSED');
    expect(next).toBeGreaterThan(id);
  });
});

test('under rules 9, a restart leaves the release before it to go back to', () => {
  const chain = chainOf([SPEC], 9);
  for (const to of ['v1', 'v2']) applied(chain, leading({ to }));
  applied(chain, leading({ to: 'v2', by: 'restart', restart: true }));
  expect(decisionOf(chain, leading({ to: 'v1', by: 'rollout undo' }))).toBe('ADMITTED');
});

describe.each(RESULT_RULES)('under rules %i, a hook of a release', (appVersion) => {
  const job = { group: 'batch', resource: 'jobs', name: 'migrate' } as const;
  const made = (uid: string): ReturnType<typeof leading> =>
    leading({ to: 'migrate', by: uid, passing: true }, { ...job, operation: 'CREATE', uid });
  const removed = (uid: string, passing = true): ReturnType<typeof leading> =>
    leading({ to: 'nothing', ...(passing && { passing }) }, { ...job, operation: 'DELETE', uid });

  test('is deleted and created again by one approval, ten times while the release may take', () => {
    const chain = chainOf([SPEC], appVersion);
    const id = applied(chain, made('uid-0'));
    for (let i = 0; i < 10; i += 1) {
      expect(codeOf(chain, removed(`uid-${i}`))).toBe(`ADMITTED ${id}`);
      expect(codeOf(chain, made(`uid-${i + 1}`))).toBe(`ADMITTED ${id}`);
    }
    expect(codeOf(chain, removed('uid-10'))).toBe(`ADMITTED ${id}`);
    expect(decisionOf(chain, made('uid-11'))).toBe('REFUSED');
  });

  test('needs votes again later, and so does what is no hook', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, made('uid-0'));
    expect(decisionOf(chain, removed('uid-0', false))).toBe('REFUSED');
    chain.advance(2 * 3_600_000).block();
    // The next release begins with that.
    expect(decisionOf(chain, removed('uid-0'))).toBe('ADMITTED');
    expect(decisionOf(chain, made('uid-1'))).toBe('REFUSED');
  });

  test('that is no Job cannot be deleted later: something may use it', () => {
    const chain = chainOf([SPEC], appVersion);
    const settings = { group: '', resource: 'configmaps', name: 'settings' } as const;
    const deletion = leading({ to: 'nothing', passing: true }, { ...settings, operation: 'DELETE' });
    applied(chain, leading({ to: 'settings', passing: true }, { ...settings, operation: 'CREATE' }));
    chain.advance(2 * 3_600_000).block();
    expect(decisionOf(chain, deletion)).toBe('REFUSED');
  });
});

test('before version 3 of the rules nobody can attest a result', () => {
  const chain = new TestChain({ appVersion: 2 }).ready();
  const tx = chain.attest(leading({ to: 'v1' }), 'alpha');
  expect(chain.app.checkTx(tx, chain.nowMs)).toMatchObject({ ok: false, code: 'LEDGER_RULES' });
  expect(chain.block(tx).txs).toEqual([]);
});
