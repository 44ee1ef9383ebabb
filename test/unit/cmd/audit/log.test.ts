import { describe, expect, test } from 'vitest';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import { FakeTransport, tampering } from '../../client/fake-node.ts';
import { pod, spooled } from '../../modules/admission/spools.ts';
import { findingBy, found, ratify } from '../../modules/findings/findings.ts';
import { notPersisted } from '../../state-machine/test-chain.ts';
import { keys } from '../chain-fixtures.ts';
import { cleanUp, keyFile, terminalOf, type Ran } from '../fake-terminal.ts';
import { Audited, DAY_MS, ENDPOINT } from '../report/quarter.ts';

cleanUp();
const WEB = ['deployment/web', '-n=prod-web'];

async function onScreen({ world }: Audited, args: readonly string[], columns = 200): Promise<Ran> {
  const written = { out: '', err: '' };
  const code = await main({ ...terminalOf(world, written), isStdoutTerminal: true, columns }, ['audit', ...args]);
  return { code, ...written };
}

/** The cells after INDEX and AGE. */
async function rowsOf(audited: Audited, ...args: readonly string[]): Promise<readonly string[]> {
  const { code, out, err } = await onScreen(audited, args);
  expect(code, err).toBe(0);
  return out
    .trimEnd()
    .split('\n')
    .slice(1)
    .map((line) => line.split(/ {2,}/).slice(2).join(' | '));
}

function withKey(audited: Audited, passphrase: string | null = null): Audited {
  audited.world.env['KUBECTL_CHAIN_KEY'] = keyFile(audited.world, 'ann of alpha', passphrase);
  return audited;
}

/** In one company, ann's change has her vote and bob's. */
function released(): Audited {
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], require: { approvals: 1 } };
  const audited = Audited.found({ orgs: ['alpha'], votesRequired: 2, policies: [{ name: 'shop', spec }] });
  const { change } = audited.written('prod-web');
  audited.chain.propose('alpha', [change]);
  for (const member of ['ann', 'bob']) audited.chain.vote('alpha', 1, { member });
  audited.chain.review(change);
  return audited;
}

function repair(audited: Audited): void {
  const { chain } = audited;
  const snapshot = (image: string) => audited.written('prod-web', 'observer', image).change.bodyHash;
  const sides = chain.app.info().appVersion >= 10 && {
    snapshots: { before: snapshot('web:2'), after: snapshot('web:fix') },
  };
  const objects = [found('web', { group: 'apps', resource: 'deployments', reason: 'other-content', ...sides })];
  for (const org of ['beta', 'gamma'])
    chain.advance(1_000).run(findingBy(org, { finding: 'unattributed', subject: 'objects', objects, objectCount: 1 }));
}

describe('on a terminal, audit says who changed what, who approved and why', () => {
  const row = 'image web:1 -> web:2 | ann, bob (proposal/1) | why';

  test('for an object, a namespace and a person', async () => {
    const audited = withKey(released());
    expect(await rowsOf(audited, ...WEB)).toEqual([`ann@alpha | ${row}`]);
    expect(await rowsOf(audited, '-n=prod-web')).toEqual([`ann@alpha | deployment/web | ${row}`]);
    expect(await rowsOf(audited, '--actor=ann@alpha')).toEqual([`ann@alpha | deployment prod-web/web | ${row}`]);
    expect(await rowsOf(audited, '--actor=bob')).toEqual(['bob | proposal/1 | approve']);
  });

  test('and names no approver of a refused or ungoverned change', async () => {
    const audited = released();
    audited.change('prod-web', 'mallory');
    audited.change('dev', 'mallory');
    expect(await rowsOf(audited, '--actor=mallory')).toEqual([
      'mallory | deployment dev/web | image | no vote needed',
      'mallory | deployment prod-web/web | image | refused (proposal/2) | needed votes',
    ]);
  });

  test('by the ballots at the time of the change, also from the archive', async () => {
    const audited = Audited.found();
    const { proposal } = audited.approved(notPersisted);
    expect(audited.chain.vote('delta', proposal)).toBe('DONE OK');
    expect(audited.chain.vote('gamma', proposal, { choice: 'reject', sequence: 2 })).toBe('DONE OK');
    for (let days = 0; days < 3; days += 1) audited.later(DAY_MS);
    expect(audited.chain.app.proposal(proposal)).toBeUndefined();
    expect((await onScreen(audited, WEB)).out).toMatch(
      / {2}beta\/bob, gamma\/ann \(proposal\/1\) +why\n +\(never stored\)/,
    );
  });

  test('without asking for a passphrase, unless --diff needs it', async () => {
    const audited = withKey(released(), 'secret');
    audited.world.replies = ['secret'];
    const { out, err } = await onScreen(audited, WEB);
    expect(out).toMatch(/image +ann, bob/);
    expect(err).toBe('note: values are hidden because your key is locked; use --diff to unlock it\n');
    expect((await onScreen(audited, [...WEB, '--diff'])).out).toMatch(
      /why\n.*@@ .*image.*\n.*- "web:1".*\n.*\+ "web:2"/,
    );
  });

  test("within the screen's width, with other people's text as text", async () => {
    const audited = withKey(Audited.found());
    audited.breakGlass('long '.repeat(15));
    audited.change('prod-web', `system:serviceaccount:${'x'.repeat(90)}:ci`, 'a\u001b[1A');
    const { out } = await onScreen(audited, ['-n=prod-web'], 100);
    expect(out).not.toContain('\u001b');
    expect(out.match(/^\d/gm)).toHaveLength(2);
    expect(Math.max(...out.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(100);
  });

  test("and finds people's changes behind pages of the control plane's", async () => {
    const audited = released();
    for (let i = 0; i < 60; i += 1)
      audited.chain.run(spooled(0, '', [pod(`web-${i}`)], { keyId: keys.keyId, spool: String(i).padStart(32, '0') }));
    const { out, err } = await onScreen(audited, ['-n=prod-web', '--limit=1']);
    expect(out).toContain('ann, bob');
    expect(err).toContain('--all');
    expect(await rowsOf(audited, '-n=prod-web', '--all', '--limit=99')).toHaveLength(61);
  });
});

describe("an object's history has", () => {
  test('break-glass, and later its ratification', async () => {
    const audited = Audited.found();
    const proposal = audited.breakGlass('INC-7');
    expect(await rowsOf(audited, ...WEB)).toEqual([
      'ann@alpha | image | break-glass, not ratified yet (proposal/1) | INC-7',
    ]);
    for (const org of ['beta', 'gamma']) audited.chain.vote(org, proposal);
    expect(await rowsOf(audited, ...WEB)).toEqual([
      'ann@alpha | image | break-glass, ratified by beta/ann, gamma/ann (proposal/1) | INC-7',
    ]);
  });

  test('the values and the diff of a repair, also after its ratification', async () => {
    const audited = withKey(Audited.found());
    repair(audited);
    ratify(audited.chain, 1);
    const { out } = await onScreen(audited, [...WEB, '--diff']);
    expect(out).toMatch(/image web:2 -> web:fix +ratified by [^]*\n\+ "web:fix"/);
  });

  test.each([9, 10])(
    'a repair in its place, and its ratification among many proposals (rules %i)',
    async (appVersion) => {
      const audited = Audited.found({ appVersion });
      const proposeMany = (who: string): void => {
        for (let i = 0; i < 10; i += 1) audited.chain.propose(who, [audited.written(`prod-${who}-${i}`).change]);
      };
      audited.approved();
      proposeMany('beta');
      repair(audited);
      expect((await rowsOf(audited, ...WEB))[0]).toBe('unknown | changed without a record | nobody; not ratified yet');
      expect(ratify(audited.chain, 1)).toBe('EXECUTED');
      proposeMany('gamma');
      audited.change('prod-web');
      expect((await rowsOf(audited, ...WEB))[1]).toContain(
        'record | ratified by alpha/ann, beta/ann, gamma/ann (proposal/12)',
      );
      for (const other of [
        ['deployment/api', '-n=prod-web'],
        ['-n=dev'],
        [...WEB, '--limit=1'],
        [...WEB, '--until=1h'],
      ])
        expect((await onScreen(audited, other)).out).not.toContain('finding/1');
    },
  );
});

test('--findings has one row for each finding, the open ones first', async () => {
  const audited = Audited.found();
  for (const org of ['beta', 'gamma']) audited.chain.run(findingBy(org));
  repair(audited);
  const piped = await audited.world.run('audit', '--findings');
  expect(piped.out.match(/ FIND /g)).toHaveLength(4);
  expect(piped.err).toContain('finding/2 of cluster prod is open: deployment prod-web/web');
  ratify(audited.chain, 2);
  const { out, err } = await onScreen(audited, ['--findings']);
  expect(out).toMatch(
    /^FINDING .*\n1 +\S+ +webhook hook-0 +open +the entry is gone\n2 +\S+ +deployment prod-web\/web +ratified by .*\n$/,
  );
  expect(err).toBe('For details: kubectl chain show finding/1\n');
});

test('--follow prints each new change and repair once', async () => {
  const audited = Audited.found();
  const rounds = [() => audited.change('prod-web'), () => repair(audited), () => undefined];
  audited.world.onSleep = () => {
    const round = rounds.shift();
    if (round === undefined) throw new Error('interrupted');
    round();
  };
  const { out } = await onScreen(audited, [...WEB, '--follow']);
  expect(out.match(/refused|finding\/1/g)).toEqual(['refused', 'finding/1']);
});

test('P9: a pipe and -o keep the table', async () => {
  const audited = released();
  const { out } = await audited.world.run('audit', ...WEB);
  expect(out).toMatch(/^INDEX +AGE +ACTOR +ORG +OPERATION .* PERSISTED .*\n.* ADMITTED /);
  expect((await onScreen(audited, [...WEB, '-o=table'])).out).toBe(out);
  expect((await onScreen(audited, [...WEB, '-o=json', '--diff'])).err).toContain('--diff cannot be combined');
});

test('a node can neither change a value nor omit a record', async () => {
  const audited = withKey(released());
  const forged = tampering('/v1/bodies', (body) => JSON.parse(JSON.stringify(body).replace('web:2', 'web:9')));
  audited.world.transport = new FakeTransport().add(ENDPOINT, audited.node, forged);
  expect((await onScreen(audited, WEB)).out).not.toContain('web:9');
  const emptied = tampering('/v1/records', (page: object) => ({ ...page, items: [], blocks: [], proof: [] }));
  audited.world.transport = new FakeTransport().add(ENDPOINT, audited.node, emptied);
  expect(await onScreen(audited, ['-n=prod-web'])).toMatchObject({ code: 4, out: '' });
});

test('repeated reviews of a request are one row, unless a write or much time is between them', async () => {
  const audited = Audited.found();
  audited.breakGlass('INC-7', 9);
  const { change } = audited.written('prod-web');
  const count = async (...flags: string[]) => (await rowsOf(audited, ...WEB, ...flags)).length;
  for (let i = 0; i < 3; i += 1) audited.chain.advance(100).review(change);
  expect([await count(), await count('--all')]).toEqual([2, 4]);
  audited.change('prod-web');
  audited.chain.advance(100).review(change);
  expect(await count()).toBe(4);
  audited.chain.advance(20_000).review(change);
  expect(await count()).toBe(5);
});
