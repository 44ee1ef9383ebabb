import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { MemberRole } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { withRoles } from '../../modules/committee/member-keys.ts';
import { requiring, team } from '../../modules/committee/teams.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited } from './quarter.ts';

cleanUp();
const PHRASE = 'one person and a pipeline';
const ONE_COLLEAGUE = { approvals: 1, excludeAuthor: 'person', signedAuthor: true };
const SPEC = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }] };

/** One company, in which ann and bob vote. Eve has these roles. */
function company(roles: readonly MemberRole[], require: object = ONE_COLLEAGUE) {
  const audited = Audited.found({ orgs: ['alpha'], policies: [{ name: 'shop', spec: { ...SPEC, require } }] });
  const { chain, world } = audited;
  const newest = (): number => chain.app.liveProposals().at(-1)?.id ?? 0;
  const decide = (change: ConfigChange, proposer = 'bob'): void => {
    expect(chain.advance(1_000).configure('alpha', [change], proposer)).toBe('DONE OK');
    chain.advance(1_000).vote('alpha', newest(), { member: 'bob' });
    chain.advance(1_000);
  };
  const setRoles = (name: string, next: readonly MemberRole[]): void => decide(withRoles(chain, 'alpha', name, next));
  setRoles('eve', roles);
  /** Without a proposer, a refusal of the user opens the proposal. */
  const release = (by: { readonly member?: string; readonly user?: string }, ...voters: string[]): void => {
    const { change } = audited.written('prod-web', by.user ?? 'ci');
    if (by.member === undefined) chain.review(change);
    else chain.propose('alpha', [change], { member: by.member });
    const id = newest();
    if (by.member === undefined) chain.held(id, ['alpha']);
    for (const member of voters) expect(chain.vote('alpha', id, { member })).toBe('DONE OK');
    expect(chain.review(change).result.decision).toBe('ADMITTED');
  };
  const changes = async () => (await audited.report()).rows.filter(({ type }) => type === 'change');
  const review = async (...words: string[]): Promise<string> => {
    const { out, err } = await world.run('propose', ...words, '--dry-run', '--key', keyFile(world, 'bob of alpha'));
    return `${out}${err}`.replaceAll(/\s+/g, ' ');
  };
  return { audited, decide, setRoles, release, changes, review };
}

describe('the report', () => {
  test('says in every form that a pipeline and one voter are not two people', async () => {
    const { audited, release, changes } = company(['proposer']);
    release({ member: 'eve' }, 'bob');
    expect(await changes()).toMatchObject([{ secondPerson: false, agreedBy: PHRASE, exception: null }]);
    const { summary } = await audited.report();
    expect(summary).toMatchObject({ withSecondPerson: 0, withoutSecondPerson: { 'one-person': 1 } });
    expect(summary.byApproval.pipeline).toBe(1);
    const printed = async (format: string) => (await audited.world.run('report', `-o=${format}`)).out;
    expect(await printed('table')).toMatch(new RegExp(`1 change: 1 by ${PHRASE}[^]*deployments.*${PHRASE}`));
    expect(await printed('csv')).toContain(`,no,,,,,${PHRASE},,,\r\n`);
    expect(await printed('html')).toContain(`no second person: ${PHRASE}`);
  });

  test('counts a pipeline and two voters as two people', async () => {
    const { release, changes } = company(['proposer']);
    release({ member: 'eve' }, 'ann', 'bob');
    expect((await changes()).map(({ secondPerson, agreedBy }) => [secondPerson, agreedBy])).toEqual([
      [true, undefined],
    ]);
  });

  test('judges a key by the roles that it had when it signed', async () => {
    const { setRoles, release, changes } = company(['proposer']);
    release({ member: 'eve' }, 'bob');
    setRoles('eve', ['member']);
    release({ member: 'eve' }, 'bob');
    setRoles('eve', ['proposer']);
    expect((await changes()).map(({ secondPerson }) => secondPerson)).toEqual([false, true]);
  });

  test('counts the user of a refused request only while it belongs to a voter', async () => {
    const { setRoles, release, changes } = company(['member'], { approvals: 1, excludeAuthor: 'none' });
    release({ user: 'system:serviceaccount:ci:deploy' }, 'bob');
    release({ user: 'ann@alpha' }, 'bob');
    setRoles('ann', ['auditor']);
    release({ user: 'ann@alpha' }, 'bob');
    setRoles('ann', ['member']);
    expect((await changes()).map(({ secondPerson, agreedBy }) => [secondPerson, agreedBy])).toEqual([
      [false, PHRASE],
      [true, undefined],
      [false, PHRASE],
    ]);
  });

  test('marks a change of the configuration that a pipeline proposed', async () => {
    const { audited, decide } = company(['proposer']);
    decide(team(audited.chain, 'shop', 'alpha/bob'), 'eve');
    const { rows } = await audited.report();
    expect(rows.filter(({ agreedBy }) => agreedBy === PHRASE)).toMatchObject([{ object: 'add team shop' }]);
  });

  test('P9: a CSV of 0.6.0 still matches, and is not called forged for counting a pipeline', async () => {
    const { audited, release } = company(['proposer'], { approvals: 1, excludeAuthor: 'none' });
    const { world, chain } = audited;
    const file = join(world.home, 'report.csv');
    const verdict = async (edit: (text: string) => string): Promise<string> => {
      const flags = [`--as-of=${new Date(chain.nowMs).toISOString()}`, '-o=csv'];
      writeFileSync(file, edit((await world.run('report', ...flags)).out));
      return (await world.run('report', ...flags, `--verify=${file}`)).out;
    };
    const withoutNewColumns = (text: string): string => text.replaceAll(/(,[^,\r]*){4}\r\n/g, '\r\n');
    const overstated = (text: string): string => text.replace(/(alpha\/eve.*),no,/, '$1,yes,');
    release({ user: 'ci' }, 'bob');
    expect(await verdict(withoutNewColumns)).toMatch(/^MATCH/);
    release({ member: 'eve' }, 'bob');
    expect(await verdict((text) => overstated(withoutNewColumns(text)))).toMatch(/^UNPROVEN: .*0\.6\.0/);
    expect(await verdict(overstated)).toMatch(/^DIFFERENT/);
  });

  test.each(['csv', 'table'])('P9: a %s of 0.6.0 is not called forged for its words for a vote', async (format) => {
    const { audited, decide } = company(['proposer']);
    const { world, chain } = audited;
    decide(team(chain, 'shop', 'alpha/bob'), 'eve');
    chain.block();
    const file = join(world.home, 'report');
    const flags = [
      `--as-of=${new Date(chain.nowMs).toISOString()}`,
      `-o=${format}`,
      ...(format === 'table' ? ['--no-headers'] : []),
    ];
    const { out } = await world.run('report', ...flags);
    const earlier = out.replaceAll(/(,[^,\r]*){4}\r\n/g, '\r\n').replace('add team shop', 'team-put shop');
    const verdict = async (text: string): Promise<string> => {
      writeFileSync(file, text);
      return (await world.run('report', ...flags, `--verify=${file}`)).out;
    };
    expect(await verdict(earlier)).toMatch(/^UNPROVEN: .*0\.6\.0/);
    const weakened = earlier.replace(/^(?:<none>)?(?=.*team-put shop)/m, 'weakened');
    expect(await verdict(weakened)).toMatch(/^UNPROVEN: .*0\.6\.0/);
    expect(await verdict(earlier.replace(/(team-put shop.*?)alpha\/eve/, '$1alpha/bob'))).toMatch(/^DIFFERENT/);
  });
});

describe('a review', () => {
  const WARNING = `${PHRASE} can meet policy shop`;

  test.each([
    ['proposer', { ...ONE_COLLEAGUE, reason: '^SHOP' }, WARNING],
    ['proposer', { approvers: [{ members: ['alpha/ann', 'alpha/bob'] }] }, WARNING],
    ['proposer', { approvers: [{ members: ['alpha/ann', 'alpha/bob'], count: 2 }] }, undefined],
    ['operator', { ...ONE_COLLEAGUE, reason: '^SHOP' }, `if a pipeline gets a key, ${PHRASE}`],
  ] as const)('with a key of the role %s, of a policy that requires %j, says: %s', async (role, require, said) => {
    const { audited, review } = company([role]);
    const file = join(audited.world.home, 'policy.json');
    const policy = { apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', metadata: { name: 'shop' } };
    writeFileSync(file, JSON.stringify({ ...policy, spec: { ...SPEC, require } }));
    const shown = await review('policy', '-f', file);
    expect(shown).toContain(said ?? 'change policy shop');
    expect(shown.includes(PHRASE)).toBe(said !== undefined);
  });

  test('of the first key of a pipeline names the policies that it weakens, and `policies` does so afterwards', async () => {
    const { audited, setRoles, review } = company(['operator']);
    const { world } = audited;
    const passphrase = join(world.home, 'passphrase');
    writeFileSync(passphrase, 'secret\n');
    const flags = ['--org=alpha', '--role=proposer', `--passphrase-file=${passphrase}`];
    const { out } = await world.run('keys', 'generate', 'ci', ...flags, '-o=jsonpath={.descriptorFile}');
    expect(await review('member', '-f', out.trim())).toContain(`${WARNING}: if ci proposes`);
    expect((await world.run('policies')).err).not.toContain(PHRASE);
    setRoles('eve', ['proposer']);
    expect((await world.run('policies')).err).toContain(WARNING);
  });

  test('of a team names the newcomer whose vote is enough for a pipeline', async () => {
    const { audited, decide, review } = company(['proposer']);
    decide(team(audited.chain, 'shop', 'alpha/bob'));
    decide(requiring(audited.chain, { approvers: [{ teams: ['shop'] }] }));
    expect(await review('team', 'shop', '--add', 'alpha/ann')).toMatch(/pipeline can meet.*is enough \(ann\)/);
  });
});
