import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { breakGlassLine, breakGlassWarning } from '../../../../webhook/refusal/emergency-line.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { company } from '../../modules/committee/company.ts';
import { HOUR_MS } from '../../modules/emergency/acts.ts';
import { glassOf } from '../../modules/emergency/tickets.ts';
import { changeOf, persisted } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
const OPEN = 'breakglass open -n prod-web --incident';
const SERVICE = { group: '', resource: 'services' };
cleanUp();

/** Bob is on call in a company of three. */
function night(userOf?: (name: string) => string) {
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], require: { approvals: 1 } };
  const chain = company(undefined, { policies: [{ name: 'production', spec }] }, userOf);
  const world = newWorld();
  world.transport = new FakeTransport().add(ENDPOINT, new FakeNode(chain));
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [ENDPOINT]);
  const run = async (line: string, member = 'bob', yes = ['--yes']) => {
    const { code, out, err } = await world.run(
      ...line.split(' '),
      '--key',
      keyFile(world, `${member} of alpha`),
      ...yes,
    );
    return { code, out, err: err.replace(/\s+/g, ' ') };
  };
  return {
    chain,
    world,
    run,
    /** Without `--yes` and a terminal, a prompt would fail. */
    unprompted: (line: string) => run(line, 'bob', []),
    follow: (advice: string) => run(advice.split(': kubectl chain ')[1] ?? advice),
    /** What the webhook tells him about break-glass. */
    write: (more: Partial<ChangeAttributes> = {}): string => {
      const change = changeOf(`fix-${chain.blocks.length}`, { user: 'bob@alpha', ...more });
      const tell = chain.review(change).result.decision === 'ADMITTED' ? breakGlassWarning : breakGlassLine;
      return String(tell(change.attributes, chain.app.senderOf(change.attributes)));
    },
  };
}

test('each write says what is left, each refusal how to go on, and the night stays one incident', async () => {
  const { chain, world, run, follow, write } = night();
  const { out } = await follow(write());
  expect(write()).toBe('kubectl-chain: admitted by break-glass; 19 changes and 59 minutes left');
  const uncovered = write(SERVICE);
  expect(uncovered).toMatch(/^Your break-glass does not cover this/);
  expect((await follow(uncovered)).out).toBe(out);
  expect(`${write(SERVICE)} ${write()}`).toMatch(/18 changes.*17 changes/);
  expect(write({ group: '', resource: 'secrets', secretType: 'helm.sh/release.v1' })).toMatch(
    /never covers token Secrets/,
  );
  expect(write({ group: '', resource: 'serviceaccounts' })).toBe('Break-glass never covers serviceaccounts.');

  chain.advance(HOUR_MS).block();
  const expired = write();
  expect(expired).toMatch(/^Your break-glass has ended \(time is up\)/);
  await follow(`${expired} --uses 1`);
  expect(write()).toContain('has now ended (0 changes left). To continue the incident');
  expect(write()).toMatch(/^Your break-glass has ended \(no changes left\)/);
  await follow(write());
  const closed = await run('breakglass close');
  const { unratified } = glassOf(chain);
  expect(unratified).toMatchObject([{ uses: { length: 4 } }]);
  expect(closed.err).toContain(`kubectl chain approve ${unratified[0]?.proposal}`);

  chain.advance(1_000).block();
  const [summary, ...rows] = (await world.run('report', '-A', '-o=jsonl')).out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  expect(summary).toMatchObject({ incidents: 1 });
  const pending = { ratification: { state: 'pending', proposal: unratified[0]?.proposal } };
  expect(rows.filter(({ basis }) => basis === 'emergency')).toMatchObject([pending, pending, pending, pending]);
  expect(rows.filter(({ time, until }) => typeof until === 'string' && until < String(time))).toEqual([]);
});

test.each([
  ['still open', 1],
  ['closed', 0],
])('a report of the fourth hour of a break-glass that is %s has %i openings', async (state, openings) => {
  const { chain, world, run } = night();
  await run(`${OPEN} INC-7 --for 4h`);
  if (state === 'closed') await run('breakglass close');
  chain.advance(3.5 * HOUR_MS).block();
  const { out } = await world.run('report', '-A', '-o=jsonl', '--since=30m');
  expect(out).toContain('provenComplete');
  expect(out.match(/break-glass opened/g) ?? []).toHaveLength(openings);
});

test('the review of the ratification names an exec as a risk, and not as a changed object', async () => {
  const { run, write } = night();
  await run(`${OPEN} INC-7 --uses 1`);
  write({ operation: 'CONNECT', group: '', resource: 'pods', subresource: 'exec', name: 'web-0' });
  const { err } = await run('approve 1 --dry-run', 'ann');
  expect(err).toMatch(/none changed.*! access.*pod prod-web\/web-0.*exec; the log does not show what was done there/);
  expect(err).not.toContain('did not store');
});

test('P1: a Pod that observers saw stays in the review, although a controller replaced it', async () => {
  const { chain, run } = night();
  await run(`${OPEN} INC-7 --uses 2`);
  const pod = { user: 'bob@alpha', group: '', resource: 'pods', name: 'db-1' };
  const { leaf } = chain.review(changeOf('created', { ...pod, operation: 'CREATE', uid: 'own' }));
  chain.review(changeOf('deleted', { ...pod, operation: 'DELETE', uid: 'replacement' }));
  const review = async () => (await run('approve 1 --dry-run', 'ann')).err;
  expect(await review()).toContain('tried to create');
  expect(chain.observe('alpha', [persisted(leaf!, 'own')])).toBe('DONE OK');
  expect(await review()).not.toContain('tried to create');
});

test('an extension stops at the limits, and the advice then starts a new incident', async () => {
  const { chain, run, unprompted, follow, write } = night();
  await run(`${OPEN} INC-7`);
  write();
  chain.advance(3 * HOUR_MS).block();
  expect((await run(`${OPEN} INC-7 --uses 50 --for 4h`)).err).toMatch(
    /an incident is limited to.* 49 more changes .* for (59|60)m/,
  );
  for (let i = 0; i < 49; i += 1) write();
  expect((await unprompted(`${OPEN} INC-7`)).err).toContain('INC-7 has reached the limit of 50 changes');
  await follow(write());
  expect(write()).toContain('19 changes');
});

test('the third incident warns, and the fourth names the vote that allows it', async () => {
  const { chain, world, run, unprompted, write } = night();
  for (const incident of ['a', 'b', 'c']) {
    expect((await run(`${OPEN} ${incident} --uses 1`)).err.includes('at most 3 incidents')).toBe(incident === 'c');
    write();
  }
  expect((await world.run('status')).err).toContain('cannot open break-glass for a new incident');
  expect((await unprompted(`${OPEN} d`)).err).toContain('kubectl chain approve 1 [GOVERNANCE_BREAK_GLASS_REFUSED]');
  expect(write({ user: 'cat@alpha' })).toMatch(/^Break-glass is blocked.*approve 1$/);
  expect(await unprompted('breakglass close')).toMatchObject({ code: 0, out: 'breakglass/alpha has already ended\n' });
  for (const member of ['ann', 'cat']) chain.vote('alpha', 1, { member });
  expect((await run(`${OPEN} d`)).code).toBe(0);
});

test('colleagues are not told to close his break-glass, and he is told that going on ends their vote', async () => {
  const { chain, run, write } = night();
  await run(`${OPEN} INC-7 --uses 1`);
  expect(write({ user: 'cat@alpha' })).toMatch(/bob has an open break-glass; ask them .*: kubectl chain status$/);
  write();
  chain.vote('alpha', 2, { member: 'ann' });
  expect((await run(`${OPEN} INC-7`)).err).toContain('this ends proposal/2');
});

test('the name of an incident stays one word of a printed command', async () => {
  const { run, write } = night();
  await run(`${OPEN} $(reboot)`);
  expect(write(SERVICE)).toMatch(/--incident '\$\(reboot\)'$/);
  expect((await run(`${OPEN} other`)).err).toContain("use --incident '$(reboot)'");
});

test('while the node is down, it names the way out', async () => {
  const { world, run } = night();
  world.transport = new FakeTransport();
  expect((await run(`${OPEN} INC-7`)).err).toMatch(/\[CLIENT_UNREACHABLE\] .*--may-repair.*kubectl chain status/);
});

test.each([
  ['bob@alpha', true, /^Break-glass allows/],
  ['oidc:bob', false, /propose binding --kube-user oidc:bob --member bob/],
  ['ann@alpha', true, /^warning: you are logged in as ann@alpha/],
  ['kubernetes-admin', true, /^warning: you are logged in as kubernetes-admin/],
])('logged in as %s, it opens: %s', async (username, opens, text) => {
  const { chain, world, run } = night();
  const file = join(world.home, 'kubeconfig');
  const clusters = [{ name: 'prod', cluster: { server: 'https://prod.example' } }];
  writeFileSync(
    file,
    JSON.stringify({ 'current-context': 'prod', contexts: [{ name: 'prod', context: { cluster: 'prod' } }], clusters }),
  );
  world.kubectl = () => ({
    code: 0,
    stderr: '',
    stdout: Buffer.from(JSON.stringify({ status: { userInfo: { username, groups: [] } } })),
  });
  expect((await run(`${OPEN} INC-7 --kubeconfig ${file}`)).err).toMatch(text);
  expect(chain.app.emergencies().breakglass).toBe(Number(opens));
});

test('without a login, it does not open for a name that changes at each login', async () => {
  const { chain, run } = night((name) => `arn:aws:sts::1:assumed-role/${name}/botocore-session-1767340800`);
  expect((await run(`${OPEN} INC-7`)).err).toContain('kubectl auth whoami');
  expect(chain.app.emergencies().breakglass).toBe(0);
});

test("a vote releases one colleague's brake, or all", async () => {
  const { chain, run } = night();
  for (const member of ['ann', 'bob', 'cat']) await run('brake --reason odd', member);
  for (const [id, name, left] of [
    [1, 'alpha/bob', 2],
    [2, 'alpha', 0],
  ] as const) {
    expect((await run(`propose brake --release ${name}`)).err).toContain('the brake ends early');
    for (const member of ['ann', 'cat']) chain.vote('alpha', id, { member });
    expect(chain.app.emergencies().brake).toBe(left);
  }
});
