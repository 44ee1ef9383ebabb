import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { rotationBytes } from '../../../../src/modules/committee/key-rotation.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { CASES } from '../../../vectors/contents/cases.ts';
import { reviewOf } from '../../../vectors/contents/vectors.ts';
import { verifier } from '../../../vectors/go/verifier.ts';
import {
  CLUSTER,
  genesisOf,
  notPersisted,
  ORGS,
  persisted,
  signerOf,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { withRoles } from '../../modules/committee/member-keys.ts';
import { decide, rotation, settled } from '../../modules/committee/set-changes.ts';
import { ONE_OF_EACH, requiring, team } from '../../modules/committee/teams.ts';
import { CLUSTER_WIDE, owned } from '../../modules/committee/two-teams.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';
import { grantAccess, restart } from '../../modules/access/grants.ts';

cleanUp();
const APPROVED = 'approved by beta/bob and gamma/ann, as policy production required';
const [ALPHA, BETA] = ['alpha', 'beta'] as [OrgId, OrgId];

interface Found {
  readonly outcome: string;
  readonly reason: string;
  readonly approval?: { readonly status: string; readonly approvers: readonly string[] };
}
interface File {
  leaves: { index: number; leaf: string }[];
  keys: string[];
  policies: { spec: { require: { approvals: number; approvers?: unknown[] } } }[];
  states: unknown[];
}

function scene(options: ChainOptions = {}) {
  const genesis = genesisOf(options);
  const { appVersion } = genesis;
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) =>
      one.name === 'ann' && appVersion >= 4 ? { ...one, roles: ['member', 'emergency'] as const } : one,
    ),
  }));
  const { chain, node } = newChain({ ...genesis, orgs });
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  let exports = 0;
  const request = (from: string, to: string) => {
    const { change, body } = attested(updateRequest(from, to, 'ann@alpha'), appVersion);
    node.bodies.set(change.bodyHash, body);
    return chain.review(change);
  };
  const opened = (from: string, to: string): number => {
    const id = request(from, to).result.proposal ?? 0;
    chain.held(id);
    return id;
  };
  const approved = (from: string, to: string): number => {
    const id = opened(from, to);
    chain.vote('beta', id, { member: 'bob' });
    chain.vote('gamma', id);
    return request(from, to).leaf;
  };
  const stored = (leaf: number, as = persisted): void => ORGS.forEach((org) => chain.observe(org, [as(leaf)]));
  const exported = async (...args: readonly (string | number)[]): Promise<string> => {
    const out = join(world.home, `export-${(exports += 1)}`);
    const { code, err } = await world.run(
      'export',
      ...args.map(String),
      '--out',
      out,
      '--key',
      keyFile(world, 'ann of alpha'),
    );
    expect(code, err).toBe(0);
    return out;
  };
  /** The verifier in Go must come to the same result. */
  const verified = async (folder: string, ...args: readonly string[]): Promise<Found> => {
    const { out, err } = await world.run('verify', '--bundle', folder, '--offline', '-o=json', ...args);
    expect(out, err).not.toBe('');
    const found = JSON.parse(out) as Found;
    if (args.length > 0) return found;
    const other = JSON.parse(execFileSync(verifier(), [chain.app.genesisHash, folder]).toString()) as Found;
    expect([other.outcome, other.approval?.status, other.approval?.approvers], other.reason).toEqual([
      found.outcome,
      found.approval?.status,
      found.approval?.approvers,
    ]);
    return found;
  };
  const proven = async (leaf: number): Promise<Found> => verified(await exported(leaf, '--approvals'));
  return { chain, node, world, request, opened, approved, stored, exported, verified, proven };
}

function edit(path: string, change: (file: File) => unknown): void {
  const file = JSON.parse(readFileSync(path, 'utf8')) as File;
  change(file);
  writeFileSync(path, JSON.stringify(file));
}

describe('approvals prove themselves offline', { timeout: 300_000 }, () => {
  test('P9 for an update of a token Secret, whose filled fields are in no result', async () => {
    const spec = { clusters: ['*'], match: [{ namespaces: ['prod'] }], require: { approvals: 2 }, binding: 'result' };
    const { chain, node, exported, verified, proven } = scene({ policies: [{ name: 'production', spec }] });
    const update = CASES.find(({ name }) => name === 'a token Secret that the cluster has filled')!;
    const { change, body } = attested(reviewOf(update)['request']);
    node.bodies.set(change.bodyHash, body);
    expect(chain.propose('alpha', [change])).toBe('DONE OK');
    chain.held(1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    const { leaf, result } = chain.review(change);
    expect(result).toMatchObject({ decision: 'ADMITTED', binding: 'result', proposal: 1 });
    expect((await verified(await exported(leaf))).outcome).toBe('MATCH');
    expect(await proven(leaf)).toMatchObject({ outcome: 'MATCH', approval: { status: 'APPROVED' } });
  });

  test('P9 for a proposal that names its source', async () => {
    const { chain, node, proven } = scene();
    const { change, body } = attested(updateRequest('web:1', 'web:2'));
    node.bodies.set(change.bodyHash, body);
    expect(chain.propose('alpha', [change], { source: { url: 'https://git.example/shop/pull/7' } })).toBe('DONE OK');
    chain.held(1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect(await proven(chain.review(change).leaf)).toMatchObject({
      outcome: 'MATCH',
      approval: { status: 'APPROVED' },
    });
  });

  test.each([{ approvals: 2 }, { approvals: 1, excludeAuthor: 'none' }])(
    'for a use of an access under %j',
    async (require) => {
      const spec = { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], require, binding: 'result' };
      const { chain, exported, verified } = scene({ policies: [{ name: 'production', spec }] });
      const id = grantAccess(chain);
      const { leaf } = chain.review({ ...restart(), keyId: chain.app.clusterKeyId(CLUSTER)! });
      const folder = await exported(leaf, '--approvals');
      expect((await verified(folder)).approval).toMatchObject({
        status: 'APPROVED',
        covers: 'access',
        reason: 'INC-7',
      });
      edit(join(folder, `approvals/proposal-${id}.json`), (file) => file.policies.pop());
      expect((await verified(folder)).outcome).toBe('TAMPERED');
    },
  );

  test.each(Array.from({ length: APP_VERSION_NEWEST }, (_, i) => i + 1))(
    'P9 under rules %i, also after key and policy were replaced and the proposal retired',
    async (version) => {
      const { chain, approved, stored, exported, verified, proven } = scene({
        appVersion: version,
        params: { proposalRetentionMs: 60_000 },
      });
      const leaf = approved('v1', 'v2');
      const [plain, whole] = [await exported(leaf), await exported(leaf, '--approvals')];
      expect(readdirSync(join(whole, 'record'))).toEqual(readdirSync(plain));
      expect(await verified(whole)).toMatchObject({
        outcome: 'MATCH',
        reason: expect.stringContaining(APPROVED) as string,
      });
      stored(leaf);
      const [from, to] = [signerOf('bob of beta').publicKey, signerOf('bob anew')];
      const proof = Buffer.from(
        to.sign(
          rotationBytes({ chain: chain.app.genesisHash, owner: 'beta/bob', purpose: 'member', from, to: to.publicKey }),
        ),
      ).toString('base64');
      expect(chain.verdict({ kind: 'member-key', org: BETA, member: 'bob', to: to.publicKey, proof })).toBe('DONE OK');
      if (version !== 6)
        decide(chain, [{ type: 'policy-delete', name: 'production', replaces: chain.policies()[0]!.digest }]);
      chain.advance(120_000).block();
      expect(chain.app.proposal(1)).toBeUndefined();
      expect((await proven(leaf)).reason).toContain(APPROVED);
    },
  );

  test.each([true, false])(
    'named approvers are proven with the teams of their time (signedAuthor %s)',
    async (signedAuthor) => {
      const { chain, opened, request, proven, stored, exported, verified, world } = scene();
      decide(chain, [
        team(chain, 'database', 'alpha/ann', 'beta/ann', 'beta/bob'),
        team(chain, 'security', 'beta/ann', 'gamma/bob'),
        requiring(chain, { ...ONE_OF_EACH, signedAuthor }),
      ]);
      const id = opened('v1', 'v2');
      if (signedAuthor) chain.claim('alpha', id);
      for (const member of ['ann', 'bob']) chain.vote('beta', id, { member });
      const { leaf } = request('v1', 'v2');
      const seats = 'for team database: beta/bob; for team security: beta/ann';
      const outcome = (status: string) => ({
        outcome: 'MATCH',
        reason: expect.stringContaining(seats) as string,
        approval: { status, approvers: ['beta/ann', 'beta/bob'] },
      });
      expect(await proven(leaf)).toMatchObject(outcome('APPROVED'));
      decide(chain, [team(chain, 'database', 'beta/ann', 'delta/bob')]);
      expect(await proven(leaf)).toMatchObject(outcome('APPROVED_THEN'));
      stored(leaf);
      expect((await verified(await exported('--since=1h'))).outcome).toBe('MATCH');
      const { out } = await world.run('report', '--since=1h', '-A', '-o=jsonl');
      expect(out).toContain('"member":"beta/bob"');
      expect((await world.run('report', '-A', '-o=html')).out).toContain('Team database: beta/ann, delta/bob.');
      expect(out).toContain('delta/bob joins team database, and so can approve changes under policy production');
      const folder = await exported(leaf, '--approvals');
      edit(join(folder, `approvals/proposal-${id}.json`), ({ policies }) => policies[0]!.spec.require.approvers?.pop());
      expect((await verified(folder)).outcome).toBe('TAMPERED');
    },
  );

  test("a team's approval is proven with the seat of its author, and the committee's without other voters", async () => {
    const { chain, opened, request, proven } = scene();
    const { namespace } = attested(updateRequest('v1', 'v2', 'ann@alpha')).change.attributes;
    const { spec, digest } = chain.policies()[0]!;
    const require = { approvals: 1, committee: true, requiredOrgs: ['delta'] };
    decide(chain, [
      team(chain, 'pay', 'beta/ann', 'beta/bob'),
      owned(chain, namespace, 'pay'),
      CLUSTER_WIDE,
      { type: 'policy-put', name: 'production', spec: { ...spec, require }, replaces: digest },
      { type: 'committee-put', org: 'beta' as OrgId, members: ['ann'], replaces: null },
    ]);
    const id = opened('v1', 'v2');
    chain.vote('beta', id, { member: 'bob' });
    chain.vote('alpha', id);
    chain.vote('delta', id);
    const { leaf } = request('v1', 'v2');
    const approvers = ['beta/bob', 'alpha/ann', 'delta/ann'];
    expect(await proven(leaf)).toMatchObject({ outcome: 'MATCH', approval: { status: 'APPROVED', approvers } });
    decide(chain, [{ type: 'committee-put', org: 'delta' as OrgId, members: ['bob'], replaces: null }]);
    expect(await proven(leaf)).toMatchObject({ outcome: 'MATCH', approval: { status: 'APPROVED_THEN', approvers } });
  });

  test("the claim of a proposer stands in for none of a required organisation's approvers", async () => {
    const { chain, opened, request, proven } = scene();
    decide(chain, [
      withRoles(chain, 'delta', 'ann', ['proposer']),
      requiring(chain, { approvals: 1, requiredOrgs: ['delta'] }),
    ]);
    const id = opened('v1', 'v2');
    chain.claim('delta', id);
    for (const org of ['beta', 'delta']) chain.vote(org, id, { member: 'bob' });
    const { leaf } = request('v1', 'v2');
    chain.verdict({
      kind: 'key-freeze',
      org: 'delta' as OrgId,
      member: 'bob',
      who: 'bob',
      key: signerOf('bob of delta').publicKey,
    });
    expect((await proven(leaf)).approval?.status).toBe('APPROVED_THEN');
  });

  test('an approval is proven under the exemptions of its time, also if it is used after later ones', async () => {
    const { chain, opened, request, proven } = scene();
    const exempt = (user: string) =>
      decide(chain, [{ type: 'exemption-put', policy: 'production', added: [{ users: [user] }], removed: [] }]);
    exempt('first');
    const id = opened('v1', 'v2');
    chain.vote('beta', id, { member: 'bob' });
    expect(exempt('second')).toBe('EXECUTED');
    chain.vote('gamma', id);
    expect((await proven(request('v1', 'v2').leaf)).reason).toContain(APPROVED);
  });

  test('a key and a policy that neither the genesis nor the state has are found in the log', async () => {
    const { chain, opened, request, proven } = scene();
    const replace = (approvals: number) =>
      decide(chain, [
        {
          type: 'policy-put',
          name: 'production',
          spec: { ...(genesisOf().policies[0]!.spec as object), require: { approvals } },
          replaces: chain.policies()[0]!.digest,
        },
      ]);
    const rotate = (from: string, to: string): void => {
      const bytes = rotationBytes({
        chain: chain.app.genesisHash,
        owner: 'beta/bob',
        purpose: 'member',
        from: signerOf(from).publicKey,
        to: signerOf(to).publicKey,
      });
      const proof = Buffer.from(signerOf(to).sign(bytes)).toString('base64');
      chain.block(
        chain.sign({ kind: 'member-key', org: BETA, member: 'bob', to: signerOf(to).publicKey, proof }, signerOf(from)),
      );
    };
    replace(1);
    rotate('bob of beta', 'second');
    chain.block(chain.sign(chain.ballot('beta', opened('v1', 'v2'), { member: 'bob' }), signerOf('second')));
    const { leaf } = request('v1', 'v2');
    rotate('second', 'third');
    replace(3);
    expect((await proven(leaf)).approval).toMatchObject({
      status: 'APPROVED',
      ballots: [{ key: signerOf('second').publicKey }],
      requirements: [{ approvals: 1 }],
    });
  });

  test('an approval that was taken back or frozen before the change is not named', async () => {
    const { chain, opened, request, proven } = scene({ orgs: [...ORGS, 'epsilon'] });
    const id = opened('v1', 'v2');
    chain.vote('beta', id, { member: 'bob' });
    chain.verdict({ kind: 'key-freeze', org: BETA, member: 'bob', who: 'bob', key: signerOf('bob of beta').publicKey });
    chain.vote('gamma', id);
    chain.vote('gamma', id, { choice: 'reject', sequence: 2 });
    chain.vote('delta', id);
    chain.vote('epsilon', id);
    const { approval, reason } = await proven(request('v1', 'v2').leaf);
    expect(approval).toMatchObject({ status: 'APPROVED', approvers: ['delta/ann', 'epsilon/ann'] });
    expect(reason).toMatch(/beta\/bob approved with a key or role that is no longer valid; gamma\/ann voted against/);
  });

  test.each([
    [2, 'MATCH', 'APPROVED_THEN'],
    [9, 'UNPROVEN', 'UNPROVEN'],
  ])('a ballot that number %i replaced after the record: %s', async (sequence, outcome, status) => {
    const { chain, approved, stored, proven } = scene();
    const leaf = approved('v1', 'v2');
    stored(leaf, notPersisted);
    expect(chain.vote('gamma', 1, { choice: 'reject', sequence })).toBe('DONE OK');
    expect(await proven(leaf)).toMatchObject({ outcome, approval: { status } });
  });

  test('a rollback rests on the votes for the earlier result', async () => {
    const policies = [
      { name: 'production', spec: { ...(genesisOf().policies[0]!.spec as object), binding: 'result' } },
    ];
    const { approved, stored, request, proven } = scene({ policies });
    stored(approved('v1', 'v2'));
    stored(approved('v2', 'v3'));
    expect((await proven(request('v3', 'v2').leaf)).approval).toMatchObject({
      status: 'APPROVED',
      proposal: 1,
      covers: 'digest',
    });
  });

  test('show names who applied a change that was proposed for somebody else', async () => {
    const { chain, world, opened } = scene();
    const id = opened('v1', 'v2');
    for (const org of ['beta', 'gamma']) chain.vote(org, id);
    chain.review(attested(updateRequest('v1', 'v2', 'ci')).change);
    expect((await world.run('show', `proposal/${id}`)).out).toMatch(
      /^proposal\/1 by ann@alpha [^]*\n~ deployment prod-web\/web \(applied by ci\)\n/,
    );
  });

  test('break-glass names its incident and its ratification', async () => {
    const { chain, world, request, proven } = scene();
    const open = {
      cluster: CLUSTER,
      match: [{ resources: [{ group: 'apps', resource: 'deployments' }] }],
      incident: 'INC-7',
      forMs: 60_000,
      uses: 1,
    };
    chain.verdict({ kind: 'breakglass', org: ALPHA, member: 'ann', nonce: 'g', open });
    const { leaf } = request('v1', 'v2');
    expect((await proven(leaf)).reason).toContain('made without votes for incident "INC-7"; not ratified as of');
    expect((await world.run('show', String(leaf))).out).toMatch(
      /Incident: +INC-7\nRatification: +waits for proposal\/1/,
    );
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect((await proven(leaf)).reason).toContain('"INC-7"; ratified by beta/ann and gamma/ann');
    expect((await world.run('show', String(leaf))).out).toMatch(
      /Incident: +INC-7\nRatification: +accepted by proposal\/1/,
    );
  });

  test('a retracted change is RETRACTED, although it was approved', async () => {
    const { chain, approved, proven } = scene();
    const record = approved('v1', 'v2');
    decide(chain, [{ type: 'amendment-put', record, action: 'retract', text: 'a mistake', replaces: null }]);
    expect(await proven(record)).toMatchObject({ outcome: 'RETRACTED', approval: { status: 'APPROVED' } });
  });

  test('TAMPERED: whatever is left out, changed, or taken from another proposal', async () => {
    const { approved, stored, exported, verified } = scene();
    const leaf = approved('v1', 'v2');
    stored(leaf);
    const next = approved('v2', 'v3');
    const [good, second] = [await exported(leaf, '--approvals'), await exported(next, '--approvals')];
    const other = JSON.parse(readFileSync(join(second, 'approvals/proposal-2.json'), 'utf8')) as File;
    const changes: readonly ((path: string) => unknown)[] = [
      (path) => rmSync(path),
      (path) => cpSync(path, path.replace('-1.json', '-2.json')),
      (path) => writeFileSync(path, JSON.stringify(other)),
      (path) => edit(path, (file) => file.leaves.shift()),
      (path) => edit(path, (file) => file.leaves.splice(0, 2, ...other.leaves.slice(0, 2))),
      (path) => edit(path, (file) => file.leaves.splice(2, 0, other.leaves[0]!)),
      (path) => edit(path, (file) => (file.keys[0] = signerOf('stranger').publicKey)),
      (path) => edit(path, (file) => (file.policies[0]!.spec.require.approvals = 1)),
      (path) => edit(path, (file) => file.policies.pop()),
      (path) => edit(path, (file) => file.states.push(file.states[0])),
    ];
    for (const [i, change] of changes.entries()) {
      cpSync(good, `${good}-${i}`, { recursive: true });
      change(join(`${good}-${i}`, 'approvals/proposal-1.json'));
      expect([i, (await verified(`${good}-${i}`)).outcome]).toEqual([i, 'TAMPERED']);
    }
    for (const name of ['Thumbs.db', 'record/.DS_Store', 'record/desktop.ini', 'approvals/._x'])
      writeFileSync(join(good, name), '');
    expect((await verified(good)).outcome).toBe('MATCH');
  });

  test('a period is complete, and names the approvers of each change', async () => {
    const { chain, world, approved, stored, exported, verified } = scene();
    const time = (): string => new Date(chain.advance(10_000).nowMs).toISOString();
    const before = time();
    stored(approved('v1', 'v2'));
    chain.run(rotation(chain, 'alpha', 'checkpoint'));
    settled(chain);
    const since = time();
    const leaf = approved('v2', 'v3');
    stored(leaf);
    const until = time();
    time();
    stored(approved('v3', 'v4'));
    const period = ['--since', since, '--until', until];
    const folder = await exported(...period);
    expect(await verified(folder, ...period)).toMatchObject({ outcome: 'MATCH', period: { changes: 1, approved: 1 } });
    expect((await world.run('verify', '--bundle', folder, '--offline', ...period)).out).toMatch(
      new RegExp(`^record/${leaf} .*: ${APPROVED}`),
    );
    expect((await verified(folder, '--since', before)).outcome).toBe('INCOMPLETE');
    expect((await verified(folder, '--until', time())).outcome).toBe('INCOMPLETE');
    expect(await verified(await exported('--since', '2001-01-01'))).toMatchObject({
      outcome: 'MATCH',
      period: { approved: 3 },
    });
    const log = join(folder, 'log.jsonl');
    const lines = readFileSync(log, 'utf8').split(/(?<=\n)/);
    for (const changed of [
      lines.slice(1),
      lines.slice(0, -1),
      lines.toSpliced(3, 1),
      lines.with(3, lines[4]!),
      [...lines, lines[3]!],
      [...lines, 'x'],
      [],
    ]) {
      writeFileSync(log, changed.join(''));
      expect((await verified(folder)).outcome).toBe('TAMPERED');
    }
    writeFileSync(log, lines.join(''));
    expect((await verified(folder)).outcome).toBe('MATCH');
    rmSync(join(folder, 'approvals'), { recursive: true });
    expect((await verified(folder)).outcome).toBe('TAMPERED');
  });
});

test.each(['approved', 'period'])('P9 the example `%s` stays valid', async (name) => {
  const folder = join(import.meta.dirname, '../../../vectors/evidence', name);
  const genesis = '149D213FC81BE3A101DEF4903D4603DE6C23C3FBF5827EFB7A9CCF10BBD94FDD';
  const { code, out } = await newWorld().run('verify', '--bundle', folder, '--offline', '--genesis', genesis);
  expect([code, out]).toEqual([0, expect.stringContaining(APPROVED)]);
});

test('proves an approval whose required reason was given after a rejection', async () => {
  const spec = { clusters: ['*'], match: [{}], require: { approvals: 2, reason: 'SHOP-[0-9]+' } };
  const { chain, opened, request, proven } = scene({ policies: [{ name: 'production', spec }] });
  const id = opened('v1', 'v2');
  chain.vote('delta', id, { choice: 'reject' });
  chain.claim('alpha', id, { reason: 'SHOP-7' });
  for (const org of ['beta', 'gamma']) chain.vote(org, id);
  expect((await proven(request('v1', 'v2').leaf)).approval).toMatchObject({ status: 'APPROVED', reason: 'SHOP-7' });
});
