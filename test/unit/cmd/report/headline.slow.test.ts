import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Verification } from '../../../../cmd/kubectl-chain/audit/evidence/verification.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { ClusterId, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { changeOf, CLUSTER, genesisOf, ORGS, signerOf, START_MS } from '../../state-machine/test-chain.ts';
import { closeAccess, GRANT, grantAccess } from '../../modules/access/grants.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { fix, issue, use } from '../../modules/emergency/tickets.ts';
import { findingBy, found, ratify } from '../../modules/findings/findings.ts';
import { reportBy, zonedGenesis, type Steps } from '../../modules/gaps/reports.ts';
import { proposeRelease } from '../../modules/proposals/releasing.ts';
import { keys, newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited, DAY_MS, gated, sightings } from './quarter.ts';

cleanUp();
const HOUR_MS = 3_600_000;
const having = (text: string): string => expect.stringContaining(text) as string;
const newest = ({ chain }: Audited): number => chain.app.liveProposals().at(-1)?.id ?? 0;
const keyed = (change: ProposedChange): ProposedChange => ({ ...change, keyId: keys.keyId });

/** The flags for the time in which `body` runs. */
function during(audited: Audited, body: () => unknown = () => audited.later(60_000)): string[] {
  const now = (): string => new Date(audited.chain.nowMs).toISOString();
  audited.chain.advance(1_000);
  const since = now();
  body();
  const until = now();
  audited.later(1_000);
  return [`--since=${since}`, `--until=${until}`];
}

const banner = async ({ world }: Audited, flags: readonly string[]): Promise<string | undefined> =>
  /class="verdict (\w+)"/.exec((await world.run('report', '-o=html', ...flags)).out)?.[1];

async function offline(
  { world }: Audited,
  flags: readonly string[],
  edit?: (folder: string) => void,
): Promise<Verification> {
  const folder = mkdtempSync(join(world.home, 'export-'));
  expect(await world.run('export', ...flags, `--out=${folder}`)).toMatchObject({ code: 0 });
  edit?.(folder);
  return JSON.parse(
    (await world.run('verify', `--bundle=${folder}`, '--offline', '-o=json', ...flags)).out,
  ) as Verification;
}

async function expectClean(audited: Audited, flags: readonly string[], isClean: boolean): Promise<void> {
  const { outcome, reason } = await offline(audited, flags);
  expect([outcome, reason.includes('Exceptions: none'), (await banner(audited, flags)) === 'green'], reason).toEqual([
    'MATCH',
    isClean,
    isClean,
  ]);
}

describe('in one company', () => {
  function signedBy(votesRequired: number, ...members: string[]): Audited {
    const spec = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], require: { approvals: 1 } };
    const audited = Audited.found({
      orgs: ['alpha'],
      votesRequired,
      policies: [{ name: 'shop', spec }],
    });
    const { chain } = audited;
    const { change } = audited.written('prod-web');
    chain.propose('alpha', [change], { source: { url: "https://git.example/7?a='b'", commit: 'c'.repeat(40) } });
    for (const member of members) chain.vote('alpha', 1, { member });
    expect(chain.review(change).result.decision).toBe('ADMITTED');
    audited.change('dev');
    return audited;
  }

  test.each([
    [2, ['ann', 'bob'], '1 change: 1 by two people.\nExceptions: none.\n'],
    [1, ['bob'], '1 change: 1 by two people.\nExceptions: none.\n'],
    [1, ['ann'], '1 change: 1 approved only by the author.\nExceptions: 1 self-approved proposal.\n'],
  ])('that needs %i votes, the report on a change of ann with the votes of %j says: %j', async (k, members, lines) => {
    const { out } = await signedBy(k, ...members).world.run(
      'report',
      `--since=${new Date(START_MS + 1).toISOString()}`,
    );
    expect(out).toContain(`(green).\n${lines}`);
  });

  test('the page says what the policy requires in words about people', async () => {
    const { out } = await signedBy(2, 'ann', 'bob').world.run('report', '-o=html');
    expect(out).toMatch(/Approval by 2 members of alpha[^]*Ask at least two members/);
    expect(out).not.toContain("An organisation's approval");
  });

  test("the source of a change is shown as its proposer's statement", async () => {
    const { world } = signedBy(2, 'ann', 'bob');
    expect((await world.run('audit', '-n=prod-web', '-o=wide')).out).toMatch(/STATED-SOURCE .*\n.*git.example\/7/);
    expect((await world.run('report')).out).toContain(
      "git.example/7?a='b' at cccccccccccc (according to the proposer)",
    );
    expect((await world.run('report', '-o=csv')).out).toMatch(
      /stated by the proposer[^]*,yes,https:\/\/git.example\/7\S*,c{40},,,,,,\r/,
    );
  });

  test('a ballot of a frozen key is no second person where the author sufficed', async () => {
    const spec = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], require: { approvals: 1 } };
    const audited = Audited.found({ orgs: ['alpha'], policies: [{ name: 'shop', spec }] });
    const [{ chain }, { change }] = [audited, audited.written('prod-web')];
    chain.propose('alpha', [change]);
    for (const member of ['ann', 'bob']) chain.vote('alpha', 1, { member });
    chain.run({
      kind: 'key-freeze',
      org: 'alpha' as OrgId,
      member: 'bob',
      who: 'bob',
      key: signerOf('bob of alpha').publicKey,
    });
    chain.review(change);
    expect((await audited.report()).summary).toMatchObject({ governed: 1, withSecondPerson: 0 });
  });
});

test('a recorded connection to a node is no change, unlike one to another pod', async () => {
  const genesis = genesisOf();
  const audited = new Audited(
    ...gated({ ...genesis, clusters: genesis.clusters.map((one) => ({ ...one, chainNamespace: 'chain' })) }),
  );
  const pod = {
    operation: 'CONNECT',
    group: '',
    resource: 'pods',
    subresource: 'portforward',
    namespace: 'chain',
  } as const;
  const flags = during(audited, () => {
    for (const name of ['alpha-0', 'web-0']) audited.chain.review(keyed(changeOf(name, { ...pod, name })));
  });
  expect((await audited.report(...flags)).rows).toMatchObject([{ object: having('web-0') }]);
  expect(await audited.report(...flags, '--all')).toMatchObject({ summary: { changes: 1, events: 1 } });
  expect((await offline(audited, flags)).period).toMatchObject({ changes: 1 });
});

describe('no page is green, and no verdict without exceptions,', () => {
  test('before a gate was seen, or after a vote has accepted its removal', async () => {
    const { chain, node } = newChain();
    const audited = new Audited(chain, node);
    const never = during(audited);
    expect(await banner(audited, never)).toBe('red');
    const installing = during(audited, () => chain.advance(1_000).block(...sightings(chain)));
    const installed = during(audited);
    await expectClean(audited, installed, true);
    for (const org of ['beta', 'gamma']) chain.run(findingBy(org));
    expect(ratify(chain, 1)).toBe('EXECUTED');
    audited.later(DAY_MS);
    const removed = during(audited);
    await expectClean(audited, removed, false);
    chain.block(...sightings(chain, 1));
    const again = during(audited);
    for (const flags of [never, installing, removed]) await expectClean(audited, flags, false);
    for (const flags of [installed, again]) await expectClean(audited, flags, true);
  });

  test('for a time before the chain', async () => {
    const audited = Audited.found();
    await expectClean(audited, ['--since=2001-01-01', during(audited)[1]!], false);
  });

  test('for a gap that was reported after the period', async () => {
    const audited = new Audited(...gated(zonedGenesis()));
    const { chain } = audited;
    const report = (steps: Steps): unknown =>
      chain.block(...ORGS.map((org) => chain.sign(reportBy(chain, org, steps))));
    report([['proven', chain.nowMs]]);
    const before = during(audited);
    const downMs = chain.nowMs;
    const down = during(audited);
    report([['unproven', downMs], ['proven', chain.advance(1_000).nowMs]]); // prettier-ignore
    await expectClean(audited, before, true);
    await expectClean(audited, down, false);
  });

  test('for a time in which a reinstalled gate was gone, which observers learnt after the period', async () => {
    const audited = Audited.found();
    const before = during(audited);
    const coverage = { sinceMs: audited.chain.nowMs, compared: 0 };
    const gone = during(audited);
    audited.later(2 * HOUR_MS);
    for (const org of ['beta', 'gamma'])
      audited.chain.run(findingBy(org, { finding: 'unasked', subject: 'gate', coverage }));
    await expectClean(audited, before, true);
    await expectClean(audited, gone, false);
    const { summary, err } = await audited.report(...gone);
    expect(err).toMatch(/- 1 finding[^]*proven complete for the log only/);
    expect((await offline(audited, gone)).account?.unresolved).toEqual(summary.unresolved);
  });

  test.each([
    ['no observer ran', true],
    ['another observer still saw it', false],
  ])('for the outage after which the gate was missing, if %s: %s', async (_, wasUnseen) => {
    const audited = Audited.found();
    const before = during(audited);
    const coverage = { sinceMs: audited.chain.nowMs, compared: 0 };
    const down = during(audited);
    audited.later(2 * HOUR_MS);
    audited.chain.run(findingBy('beta', { coverage }));
    audited.chain.run(findingBy('gamma', { coverage: wasUnseen ? coverage : null }));
    await expectClean(audited, before, true);
    await expectClean(audited, down, !wasUnseen);
  });

  test('in a silence of the observers that began long before, unlike after a restart', async () => {
    const audited = Audited.found();
    const { chain } = audited;
    let sequence = 0;
    const says = (node: string, sees: boolean): unknown =>
      chain.run({ kind: 'observation', node: node as ValidatorId, cluster: CLUSTER, sequence: ++sequence, results: [], sees }); // prettier-ignore
    audited.later(DAY_MS);
    const withoutRelease = during(audited);
    expect(proposeRelease(chain, [audited.written('prod-web').change])).toBe('DONE OK');
    const released = during(audited);
    says('beta', true);
    audited.later(3 * HOUR_MS);
    const silent = during(audited);
    await expectClean(audited, silent, false);
    for (const node of ['beta', 'gamma']) says(node, false);
    const ending = during(audited, () => says('beta', true));
    const restart = during(audited, () => [chain.advance(20 * 60_000), says('beta', true)]);
    for (const flags of [silent, ending]) await expectClean(audited, flags, false);
    for (const flags of [withoutRelease, released, restart]) await expectClean(audited, flags, true);
  });

  test('while a policy that was enforced earlier only warns, although another one holds', async () => {
    const spec = (namespace: string) => ({
      clusters: ['*'],
      match: [{ namespaces: [namespace] }],
      require: { approvals: 2 },
    });
    const audited = Audited.found({ policies: ['shop', 'pay'].map((name) => ({ name, spec: spec(name) })) });
    const { chain } = audited;
    const put = (more: object): unknown => {
      const replaces = chain.policies().find(({ name }) => name === 'pay')?.digest ?? null;
      return decide(chain, [{ type: 'policy-put', name: 'pay', spec: { ...spec('pay'), ...more }, replaces }]);
    };
    expect(put({ mode: 'warn' })).toBe('EXECUTED');
    audited.later(DAY_MS);
    const warning = during(audited);
    expect(put({})).toBe('EXECUTED');
    await expectClean(audited, warning, false);
    expect(await banner(audited, [...warning, '-n=shop'])).toBe('green');
    await expectClean(audited, during(audited), true);
  });

  test('for a change that a new policy only warned about', async () => {
    const audited = Audited.found();
    await expectClean(
      audited,
      during(audited, () => audited.change('staging')),
      false,
    );
  });

  test('for a cluster that was added after the period', async () => {
    const audited = Audited.found();
    const flags = during(audited);
    const cluster = { ...audited.chain.genesis.clusters[0]!, name: 'depot' as ClusterId, uid: '' };
    expect(decide(audited.chain, [{ type: 'cluster-put', cluster, replaces: null }])).toBe('EXECUTED');
    expect((await audited.report(...flags, '--cluster-name=depot')).rows).toMatchObject([{ exception: 'gate-open' }]);
    await expectClean(audited, flags, true);
  });

  test('while an earlier break-glass waits for its ratification', async () => {
    const audited = Audited.found();
    const proposal = audited.breakGlass('INC-1');
    audited.later(DAY_MS);
    await expectClean(audited, during(audited), false);
    const ratifying = during(audited, () => ['beta', 'gamma'].map((org) => audited.chain.vote(org, proposal)));
    expect((await audited.report(...ratifying)).summary).toMatchObject({ incidents: 1, verdict: { level: 'green' } });
    await expectClean(audited, during(audited), true);
  });

  test('for a change with a ticket that reached the log later', async () => {
    const audited = Audited.found({ hooks: 2 });
    const { chain } = audited;
    expect(decide(chain, [issue()])).toBe('EXECUTED');
    const ticket = use(chain, { timeMs: chain.nowMs + 2_000 });
    const flags = during(audited);
    audited.later(2 * HOUR_MS);
    chain.run({
      kind: 'mutation',
      node: 'alpha' as ValidatorId,
      attestation: { ...keyed(fix()), admissionUid: 'r' },
      ticket,
    });
    await expectClean(audited, flags, false);
  });

  test('P9 for an export of an earlier release, which still matches', async () => {
    const audited = Audited.found({ appVersion: 8 });
    const verdict = await offline(audited, during(audited), (folder) => {
      const file = join(folder, 'account.jsonl');
      writeFileSync(file, readFileSync(file, 'utf8').replace(new RegExp(`^.*"guard/${CLUSTER}".*\n`, 'm'), ''));
    });
    expect(verdict).toMatchObject({
      outcome: 'MATCH',
      reason: having('- 1 period without proof of monitoring'),
    });
  });
});

test('an earlier access is an exception until it is closed, but it had its votes and leaves the report green', async () => {
  const audited = Audited.found();
  const access = grantAccess(audited.chain, { ...GRANT, forMs: 4 * HOUR_MS });
  audited.later(2 * HOUR_MS);
  expect((await offline(audited, during(audited))).account).toMatchObject({
    exceptions: { access: 1 },
    verdict: { level: 'green' },
  });
  closeAccess(audited.chain, access);
  await expectClean(audited, during(audited), true);
});

describe('an outage in which the member on call may repair', () => {
  function outage(): { audited: Audited; down: string[] } {
    const genesis = genesisOf({ policies: [] });
    const zone = { failClosed: 'governed', recoveryUsers: ['bob@alpha'] } as const;
    const audited = new Audited(...gated({ ...genesis, clusters: [{ ...genesis.clusters[0]!, ...zone }] }));
    const { chain } = audited;
    const report = (steps: Steps): unknown =>
      chain.block(...ORGS.map((org) => chain.sign(reportBy(chain, org, steps))));
    report([['proven', chain.nowMs]]);
    const downMs = chain.advance(1_000).nowMs;
    const down = during(audited);
    report([['unproven', downMs], ['proven', chain.advance(1_000).nowMs]]); // prettier-ignore
    return { audited, down };
  }

  test('is not said to concern only changes that need no votes', async () => {
    const { audited, down } = outage();
    const [gap] = (await audited.report(...down)).rows;
    expect(gap?.notes).toContainEqual(having('bob@alpha could also change governed objects'));
    expect((await audited.world.run('report', '-o=html', ...down)).out).toContain('is down, bob@alpha can change');
  });

  test('cannot be hidden by --as-of from somebody who verifies the report', async () => {
    const { audited, down } = outage();
    const file = join(audited.world.home, 'report.txt');
    const verified = async (asOf: string) => {
      const { out } = await audited.world.run('report', ...down, asOf);
      writeFileSync(file, out);
      return { report: out, ...(await audited.world.run('report', ...down, asOf, `--verify=${file}`)) };
    };
    expect(await verified(down[1]!.replace('until', 'as-of'))).toMatchObject({
      report: having('Exceptions: none'),
      out: expect.stringMatching(/^MATCH/) as string,
      err: expect.stringMatching(/warning: [^]*1 gap/) as string,
    });
    const asOf = new Date(audited.chain.nowMs).toISOString();
    audited.later(60_000);
    expect((await verified(`--as-of=${asOf}`)).err).not.toContain('warning');
  });
});

test('a policy is dated from its first vote, and a time without one is not green', async () => {
  const audited = Audited.found({ policies: [] });
  const { chain, world } = audited;
  const spec = { clusters: ['*'], match: [{ namespaces: ['shop'] }], require: { approvals: 2 } };
  const flags = during(audited, () =>
    decide(chain.advance(1_000), [{ type: 'policy-put', name: 'shop', spec, replaces: null }]),
  );
  expect(await banner(audited, flags)).toBe('amber');
  decide(chain, [{ type: 'exemption-put', policy: 'shop', added: [{ users: ['keda'] }], removed: [] }]);
  expect((await world.run('report', '-o=html')).out).toMatch(
    /since [^<]*proposal\/1<.{0,30}last changed [^<]*proposal\/2/,
  );
});

test.each(['proposed', 'refused'])(
  'a break-glass names the rejection of its change, which was %s second',
  async (how) => {
    const audited = Audited.found();
    const { chain, world } = audited;
    const { change } = audited.written('prod-web');
    const first = keyed(
      changeOf('first', { name: 'other', user: change.attributes.user, groups: change.attributes.groups }),
    );
    if (how === 'proposed') chain.propose('alpha', [first, change]);
    else for (const one of [first, change]) chain.review(one);
    const rejected = newest(audited);
    chain.held(rejected).vote('beta', rejected, { choice: 'reject', reason: 'untested' });
    chain.vote('gamma', rejected, { choice: 'abstain' });
    expect(chain.proposal(rejected).state).toBe('REJECTED');
    audited.later(DAY_MS);
    const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
    const flags = during(audited, () => {
      const open = { cluster: CLUSTER, match, incident: 'INC-1', forMs: 60_000, uses: 2 };
      chain.run({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: 'n', open });
      for (const one of [change, keyed(changeOf('unrelated', { name: 'third', user: 'ann@alpha' }))]) chain.review(one);
    });
    const note = `this change had been rejected in proposal/${rejected}, by beta/ann: "untested"`;
    const { rows } = await audited.report(...flags);
    expect(rows.filter(({ type }) => type === 'change').map(({ notes }) => notes)).toEqual([[note], []]);
    const { out, err } = await world.run('show', `proposal/${newest(audited)}`, '--key', keyFile(world, 'ann of beta'));
    expect((out + err).replace(/\s+/g, ' ')).toContain(note);
    expect((await offline(audited, flags)).outcome).toBe('MATCH');
  },
);

test('an impersonated write is no ordinary exempt one, also if it is found after the period', async () => {
  const spec = {
    clusters: ['*'],
    match: [{ namespaces: ['prod-web'] }],
    exclude: [{ users: ['keda'] }],
    require: { approvals: 2 },
  };
  const audited = Audited.found({ policies: [{ name: 'shop', spec }] });
  const { chain } = audited;
  const flags = during(audited, () =>
    ['web', 'api'].map((name) => chain.review(keyed(changeOf(name, { name, user: 'keda' })))),
  );
  const objects = [found('web', { group: 'apps', resource: 'deployments', reason: 'impersonated' })];
  chain.run(findingBy('beta', { finding: 'impersonation', subject: 'keda', objects, objectCount: 1 }));
  expect((await audited.report(...flags)).rows).toMatchObject([
    { exception: 'finding', object: 'deployments.apps/web', author: 'unknown', notes: [having('finding/1')] },
    { exception: 'exempt', count: 1 },
    { exception: null, object: 'deployments.apps/api' },
  ]);
  expect((await offline(audited, flags)).reason).toMatch(/1 write under a false name.* 1 exempt user/);
});
