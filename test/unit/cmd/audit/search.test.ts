import { describe, expect, test } from 'vitest';
import type { AuditRow } from '../../../../cmd/kubectl-chain/audit/history/log/row.ts';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { RecordJson } from '../../../../src/review/records/record.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport, tampering } from '../../client/fake-node.ts';
import { grantAccess } from '../../modules/access/grants.ts';
import { spooled } from '../../modules/admission/spools.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { issue, use } from '../../modules/emergency/tickets.ts';
import { findingBy, found, replacesOf } from '../../modules/findings/findings.ts';
import { CLUSTER, notPersisted, persisted, sha256 } from '../../state-machine/test-chain.ts';
import { attested, deployment, keys, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, terminalOf } from '../fake-terminal.ts';
import { Audited, DAY_MS, ENDPOINT } from '../report/quarter.ts';

cleanUp();

interface List {
  readonly items: readonly (AuditRow & RecordJson)[];
  readonly unrecorded: readonly AuditRow[];
  readonly truncated: boolean;
  readonly provenComplete: boolean;
}

async function listed({ world }: Audited, ...args: readonly string[]): Promise<List> {
  const { code, out, err } = await world.run('audit', ...args, '-o=json');
  expect(code, err).toBe(0);
  return JSON.parse(out) as List;
}

const newest = ({ chain }: Audited): number => chain.app.liveProposals().at(-1)?.id ?? 0;

function admit({ chain }: Audited, change: ProposedChange): number {
  const { leaf, result } = chain.review(change);
  expect(result.decision, result.code).toBe('ADMITTED');
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf, change.attributes.uid)]);
  return leaf;
}

/** Proposed by alpha/ann, approved by gamma/ann and that member of beta, and applied by `ci`. */
function release(audited: Audited, reason: string, namespace = 'prod-web', member = 'bob'): number {
  const { change } = audited.written(namespace, 'ci');
  expect(audited.chain.propose('alpha', [change], { reason })).toBe('DONE OK');
  const proposal = newest(audited);
  audited.chain.held(proposal).vote('beta', proposal, { member });
  audited.chain.vote('gamma', proposal);
  return admit(audited, change);
}

/** Ungoverned writes, which push everything before them off the first page. */
function bury(audited: Audited, writes: number, namespace = 'dev'): void {
  const { chain } = audited;
  for (let left = writes; left > 0; left -= 50) {
    const changes = Array.from({ length: 50 }, () => audited.written(namespace, 'ann@gamma').change);
    chain.advance(1_000).block(...changes.map((change) => chain.attest(change, 'alpha' as ValidatorId)));
  }
}

/** A change of each kind that has a reason, by a name for the tests. */
function history() {
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], require: { approvals: 2 }, binding: 'result' };
  const audited = Audited.found({ policies: [{ name: 'production', spec }] });
  const { chain } = audited;
  const step = (from: string, to: string): ProposedChange =>
    attested(updateRequest(from, to, 'ci', 'prod-cart')).change;
  const deploy = (from: string, to: string, reason: string): number => {
    const body = { terms: { release: true, applier: 'ci' } } as const;
    expect(chain.propose('alpha', [step(from, to)], { reason, body })).toBe('DONE OK');
    const proposal = newest(audited);
    chain.held(proposal);
    for (const org of ['beta', 'gamma']) chain.vote(org, proposal);
    return admit(audited, step(from, to));
  };
  const cart = deploy('v0', 'v1', 'CART-1');
  const undone = deploy('v1', 'v2', 'CART-2');
  const rollback = admit(audited, step('v2', 'v1'));
  const seven = release(audited, 'Fixes shop-7, at last');
  const seventy = release(audited, 'SHOP-70', 'prod-pay', 'ann');

  const { change } = audited.written('prod-ads', 'ann@alpha');
  const refused = chain.review(change).result.proposal ?? 0;
  chain.held(refused);
  for (const org of ['beta', 'gamma']) chain.vote(org, refused, { reason: 'ADS-3' });
  const unproposed = admit(audited, change);

  const ratification = audited.breakGlass('INC-7');
  const [emergency = 0] = chain.proposal(ratification).config.flatMap((one) => ('uses' in one ? one.uses : []));
  for (const org of ['beta', 'delta']) chain.vote(org, ratification, { member: 'bob', reason: 'POST-1' });
  // Bob of beta leaves, and all proposals leave the state.
  const bob = chain.genesis.orgs.find(({ name }) => name === 'beta')?.members.find(({ name }) => name === 'bob');
  const leaver = {
    type: 'member-delete',
    org: 'beta' as OrgId,
    name: 'bob',
    replaces: versionHash(sha256, bob!),
  } as const;
  expect(decide(chain, [leaver])).toBe('EXECUTED');
  for (let days = 0; days < 3; days += 1) audited.later(DAY_MS);
  const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
  const glass = { cluster: CLUSTER, match, incident: 'INC-8', forMs: 600_000, uses: 5 };
  expect(chain.verdict({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: 'open', open: glass })).toBe(
    'DONE OK',
  );
  const open = admit(audited, audited.written('prod-web').change);
  return { audited, ratification, records: { cart, undone, rollback, seven, seventy, unproposed, emergency, open } };
}

describe.each([
  ['among the newest records', 0],
  ['behind many newer records', 150],
])('a search finds the changes %s', (_, writes) => {
  const { audited, ratification, records } = history();
  bury(audited, writes);
  const names = new Map(Object.entries(records).map(([name, index]) => [index, name]));

  test.each([
    ['--reason=SHOP-7', 'seven'],
    ['--reason=shop-70', 'seventy'],
    ['--reason=SHOP', 'seventy seven'],
    ['--reason=HOP-7', ''],
    ['--reason=SHOP-.', ''],
    ['--reason=ADS-3', 'unproposed'],
    ['--reason=CART-1', 'rollback cart'],
    ['--reason=CART-2', 'rollback undone'],
    ['--reason=INC-7', 'emergency'],
    ['--reason=POST-1', 'emergency'],
    ['--reason=INC-8', 'open'],
    ['--approver=bob', 'emergency seven'],
    ['--approver=beta/bob', 'emergency seven'],
    ['--approver=delta/bob', 'emergency'],
    ['--approver=beta/ann', 'unproposed seventy rollback undone cart'],
    ['--approver=alpha/ann', ''],
    ['--proposal=proposal/2', 'rollback undone'],
    [`--proposal=${ratification}`, 'emergency'],
    ['--reason=SHOP --approver=bob', 'seven'],
    ['--reason=CART-2 --proposal=1', 'rollback'],
    ['--reason=SHOP -n=prod-pay', 'seventy'],
    ['--reason=SHOP deployments', 'seventy seven'],
    ['--reason=SHOP --actor=mallory', ''],
    ['--reason=SHOP --since=1h', ''],
  ])('%s', async (flags, expected) => {
    const { items, truncated } = await listed(audited, ...flags.split(' '));
    const changes = items.filter(({ decision }) => decision === 'ADMITTED');
    expect([changes.map(({ index }) => names.get(index)).join(' '), truncated]).toEqual([expected, false]);
  });

  test('and a limit counts what matches', async () => {
    const limited = (limit: number) => listed(audited, '--approver=beta/ann', `--limit=${limit}`);
    // The first is the vote that removed Bob.
    const items = [{ operation: 'PROPOSE' }, { index: records.unproposed }];
    expect(await limited(2)).toMatchObject({ items, truncated: true });
    expect(await limited(6)).toMatchObject({ truncated: false, provenComplete: false });
  });
});

/** `kubectl rollout restart` of prod-web/web by ann. */
function restart(): ProposedChange {
  const restartedAt = (time: string): JsonObject => {
    const metadata = { annotations: { 'kubectl.kubernetes.io/restartedAt': time } };
    return { ...deployment('v1'), spec: { template: { metadata } } };
  };
  const request = updateRequest('v1', 'v1', 'ann@alpha') as JsonObject;
  const [oldObject, object] = [restartedAt('2026-01-01T00:00:00Z'), restartedAt('2026-01-02T00:00:00Z')];
  return attested({ ...request, oldObject, object }).change;
}

/** Reasons that are not those of a proposed change. */
function otherReasons(): Audited {
  const audited = Audited.found();
  const { chain } = audited;
  const { change } = audited.written('prod-web', 'ci');
  chain.propose('alpha', [change]);
  const proposal = newest(audited);
  chain.held(proposal).vote('beta', proposal);
  chain.vote('gamma', proposal, { reason: 'FIRST-1' });
  const { leaf } = chain.review(change);
  for (const org of ['beta', 'gamma']) chain.observe(org, [notPersisted(leaf)]);
  expect(chain.vote('gamma', proposal, { choice: 'reject', sequence: 2 })).toBe('DONE OK');

  const access = grantAccess(chain);
  expect(chain.review(restart()).result).toMatchObject({ decision: 'ADMITTED', proposal: access });

  chain.configure('alpha', [issue()]);
  const tickets = newest(audited);
  for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, tickets);
  const ticket = use(chain, { id: tickets, orgs: ['alpha' as OrgId] });
  const attestation = { ...audited.written('prod-web').change, admissionUid: 'ticket' };
  chain.run({ kind: 'mutation', node: 'alpha' as ValidatorId, attestation, ticket });

  chain.run(findingBy('beta', { detail: 'HOOK-4 is gone' }));
  const brake = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], reason: 'STOP-9', forMs: 600_000 };
  chain.run({ kind: 'brake', org: 'delta' as OrgId, member: 'bob', nonce: 'brake', ...brake });
  return audited;
}

describe.each([
  ['among the newest records', 0],
  ['behind many newer records', 150],
])('a search by reason finds, %s,', (_, writes) => {
  const audited = otherReasons();
  bury(audited, writes);

  test.each([
    ['an access and its use', 'INC-7', ['UPDATE', 'PROPOSE']],
    ['a brake', 'STOP-9', ['BRAKE']],
    ['the report of a finding', 'HOOK-4', ['FIND']],
    ['a change with a ticket', 'ticket', ['UPDATE']],
    ['a replaced ballot and what it approved', 'FIRST-1', ['UPDATE', 'APPROVE']],
  ])('%s', async (_what, reason, operations) => {
    const { items } = await listed(audited, `--reason=${reason}`);
    expect(items.map(({ operation }) => operation)).toEqual(operations);
  });
});

test('a long log keeps the matches among its newest records', async () => {
  const audited = Audited.found();
  bury(audited, 150);
  release(audited, 'SHOP-7');
  // The plugin writes the reason of a gap itself, so no lead points to it.
  audited.chain.run(spooled(0, '', [{ gap: 'open', atMs: audited.chain.nowMs, count: 0 }], { keyId: keys.keyId }));
  expect((await listed(audited, '--reason=spool')).items).toMatchObject([{ operation: 'GAP-OPEN' }]);
  expect((await listed(audited, '--reason=SHOP-7')).items).toHaveLength(2);
});

test('an old ticket is found without reading the newer records', async () => {
  const audited = Audited.found();
  const index = release(audited, 'SHOP-7');
  bury(audited, 500);
  const transport = new FakeTransport().add(ENDPOINT, audited.node);
  audited.world.transport = transport;
  expect((await listed(audited, '--reason=SHOP-7')).items).toMatchObject([{ index }, { operation: 'PROPOSE' }]);
  expect(transport.asked.filter((path) => path.includes('before='))).toEqual([]);
});

test('a word in many reasons reads the history of their object only once', async () => {
  const audited = Audited.found();
  for (let i = 1; i <= 30; i += 1) release(audited, `SHOP-${i}`);
  const transport = new FakeTransport().add(ENDPOINT, audited.node);
  audited.world.transport = transport;
  const { items, truncated } = await listed(audited, '--reason=SHOP');
  expect([items.length, items[0]?.reason, items.at(-1)?.reason, truncated]).toEqual([50, 'SHOP-30', 'SHOP-6', true]);
  expect(transport.asked.filter((path) => path.includes('object=') && !path.includes('before='))).toHaveLength(1);
}, 60_000);

test('the proven history of a long namespace gives way to the index, and the answer says so', async () => {
  const audited = Audited.found();
  const index = audited.change('dev');
  const amendment = {
    type: 'amendment-put',
    record: index,
    action: 'annotate',
    text: 'CHG-7',
    replaces: null,
  } as const;
  expect(decide(audited.chain, [amendment])).toBe('EXECUTED');
  expect(await listed(audited, '--reason=CHG-7', '-n=dev')).toMatchObject({ items: [{ index }], provenComplete: true });
  bury(audited, 1_050);
  expect(await listed(audited, '--reason=CHG-7', '-n=dev')).toMatchObject({
    items: [{ index }],
    provenComplete: false,
    truncated: false,
  });
}, 120_000);

test('a pipe, -o wide and JSON have the facts of the terminal, after the columns that they always had', async () => {
  const audited = Audited.found();
  release(audited, 'SHOP-7:   new  cart');
  const key = `--key=${keyFile(audited.world, 'ann of alpha', null)}`;
  const [change, approval] = ['image web:1 -> web:2', 'beta/bob, gamma/ann (proposal/1)'];
  const written = { out: '', err: '' };
  await main({ ...terminalOf(audited.world, written), isStdoutTerminal: true, columns: 200 }, [
    'audit',
    '-n=prod-web',
    key,
  ]);
  expect(written.out).toContain(`${change}  ${approval}  SHOP-7`);
  for (const [format, before] of [
    ['table', 12],
    ['wide', 18],
  ] as const) {
    const { out } = await audited.world.run('audit', '-n=prod-web', `-o=${format}`, key);
    const [headers = [], cells = []] = out.split('\n').map((line) => line.split(/ {3,}/).slice(before));
    expect(headers).toEqual(['SIGNED-WITH', 'AUTHOR', 'APPROVERS', 'RATIFIERS', 'APPROVAL', 'CHANGE', 'REASON']);
    expect(cells).toEqual([
      '<none>',
      'alpha/ann',
      'beta/bob,gamma/ann',
      '<none>',
      approval,
      change,
      'SHOP-7:',
      'new  cart',
    ]);
  }
  expect((await listed(audited, '-n=prod-web', key)).items).toMatchObject([
    { author: 'alpha/ann', approvers: [{ member: 'beta/bob' }, { member: 'gamma/ann' }], approval, change: [change] },
  ]);
});

test('a pipe and JSON show no values with a key that was only configured', async () => {
  const audited = Audited.found();
  release(audited, 'SHOP-7');
  audited.world.env['KUBECTL_CHAIN_KEY'] = keyFile(audited.world, 'ann of alpha', null);
  const { out } = await audited.world.run('audit', '-n=prod-web');
  expect(out).toMatch(/ image {3,}SHOP-7$/m);
  expect((await listed(audited, '-n=prod-web')).items).toMatchObject([{ change: ['image'] }]);
});

test.each(['table', 'json'])('-o %s says why the given key shows no values', async (format) => {
  const audited = Audited.found();
  const index = release(audited, 'SHOP-7');
  const locked = keyFile(audited.world, 'ann of alpha', 'secret');
  for (const what of ['-n=prod-web', String(index)])
    for (const key of [locked, 'mistyped']) {
      const { code, err } = await audited.world.run('audit', what, `-o=${format}`, `--key=${key}`);
      expect([code, err]).toEqual([0, expect.stringContaining('values are hidden')]);
    }
});

test('a search is not proven complete if no node has the proposal of a record', async () => {
  const audited = Audited.found();
  release(audited, 'SHOP-7');
  for (let days = 0; days < 3; days += 1) audited.later(DAY_MS);
  const search = ['deployment/web', '-n=prod-web', '--reason=SHOP-7'];
  expect(await listed(audited, ...search)).toMatchObject({ items: [{ reason: 'SHOP-7' }], provenComplete: true });
  const withoutArchive = tampering('/v1/archive', (answer: object) => ({ ...answer, items: [] }));
  audited.world.transport = new FakeTransport().add(ENDPOINT, audited.node, withoutArchive);
  const { out, err } = await audited.world.run('audit', ...search, '-o=json');
  expect(JSON.parse(out)).toMatchObject({ items: [], provenComplete: false });
  expect(err).toContain('1 old proposal');
});

test('a reason cannot forge a row, and is still found', async () => {
  const audited = Audited.found();
  release(audited, '修复SHOP-7问题\n99\t1s\u001b[2K\u202eADMITTED\r\u2028');
  for (const format of ['table', 'wide']) {
    const { out } = await audited.world.run('audit', '--reason=shop-7', '-n=prod-web', `-o=${format}`, '--no-headers');
    expect(out).toMatch(/^[^\p{Cc}\p{Cf}\p{Zl}]*修复SHOP-7问题[^\p{Cc}\p{Cf}\p{Zl}]*\n$/u);
  }
});

test('a ratified repair is a row of the table, and is listed beside the records in JSON', async () => {
  const audited = Audited.found();
  const { chain, world } = audited;
  const objects = [found('web', { group: 'apps', resource: 'deployments', reason: 'other-content' })];
  for (const org of ['beta', 'gamma'])
    chain.run(findingBy(org, { finding: 'unattributed', subject: 'objects', objects, objectCount: 1 }));
  chain.configure('alpha', [{ type: 'finding-ratify', cluster: CLUSTER, finding: 1, replaces: replacesOf(chain, 1) }]);
  const proposal = newest(audited);
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, proposal, { reason: 'INC-5' });
  expect((await world.run('audit', '--reason=INC-5')).out).toMatch(
    /^finding\/1 .* UNRECORDED .* alpha\/ann,beta\/ann,gamma\/ann .* INC-5$/m,
  );
  expect(await listed(audited, '--approver=beta/ann', '-n=prod-web')).toMatchObject({
    items: [],
    unrecorded: [{ finding: 1, name: 'web', reason: 'INC-5', ratification: { state: 'ratified', proposal } }],
  });
  expect((await listed(audited, '--reason=INC-6')).unrecorded).toEqual([]);
});

test('--follow prints each new match once, under one header', async () => {
  const audited = Audited.found();
  const rounds = ['SHOP-7', 'SHOP-8', 'SHOP-7 again'];
  audited.world.onSleep = () => {
    const reason = rounds.shift();
    if (reason === undefined) throw new Error('interrupted');
    release(audited, reason);
  };
  const { out } = await audited.world.run('audit', '--reason=SHOP-7', '--decision=ADMITTED', '--follow');
  expect(out.match(/(REASON|SHOP.*)$/gm)).toEqual(['REASON', 'SHOP-7', 'SHOP-7 again']);
});

test('an empty answer names the scope, the period and every filter on standard error', async () => {
  const audited = Audited.found();
  release(audited, 'SHOP-7');
  const flags = ['--reason SHOP-8', '--approver bob', '--proposal 1', '--decision ADMITTED', '--since 7d'];
  const { code, out, err } = await audited.world.run('audit', '-n=prod-web', ...flags.join(' ').split(' '));
  expect([code, out]).toEqual([0, '']);
  const searched = err.split('\n').find((line) => line.includes('searched'));
  for (const part of [...flags, 'namespace prod-web']) expect(searched).toContain(part);
  expect(err).toContain('-A');
});

test.each([['--approver=bobb'], ['--approver=omega/bob'], ['--reason= ']])(
  '%s cannot match, so it is an error',
  async (flag) => {
    const { code, err } = await Audited.found().world.run('audit', flag);
    expect([code, err]).toEqual([1, expect.stringContaining('CLI_USAGE')]);
  },
);
