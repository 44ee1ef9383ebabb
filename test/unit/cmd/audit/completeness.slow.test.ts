import { beforeEach, describe, expect, test } from 'vitest';
import type { ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import type { RecordJson } from '../../../../src/review/records/record.ts';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { encodeDetails } from '../../../../src/modules/proposals/details.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { FakeTransport, tampering, type Tamper } from '../../client/fake-node.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { notPersisted, persisted, sha256, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf, type World } from '../fake-terminal.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
let chain: TestChain;

function begin(options: ChainOptions = {}): void {
  world = newWorld();
  made = newChain({ params: { proposalRetentionMs: 60_000 }, ...options });
  ({ chain } = made);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [endpoint]);
  serve();
}
beforeEach(() => begin());

function serve(tamper?: Tamper): void {
  world.transport = new FakeTransport().add(endpoint, made.node, tamper);
}

interface List<T> {
  readonly items: readonly T[];
  readonly provenComplete?: boolean;
  readonly truncated: boolean;
}

const json = async <T>(...words: string[]): Promise<T> => JSON.parse((await world.run(...words, '-o=json')).out) as T;
const audit = (...words: string[]): Promise<List<RecordJson>> => json('audit', ...words);
const update = (user: string, namespace = 'dev', to = 'v2'): ProposedChange =>
  attested(updateRequest('v1', to, user, namespace)).change;

describe('a list of audit', () => {
  beforeEach(() => {
    for (const to of ['v2', 'v3', 'v4']) chain.review(update('ann@alpha', 'dev', to));
  });

  test.each([[[]], [['--since=1h']], [['deploy/web']]])('that is cut is not proven complete: %j', async (flags) => {
    expect(await audit('-n=dev', '--limit=2', ...flags)).toMatchObject({ provenComplete: false, truncated: true });
    expect((await world.run('audit', '-n=dev', '--limit=2', ...flags)).err).toContain('only the newest 2 records');
    expect(await audit('-n=dev', '--limit=3', ...flags)).toMatchObject({ provenComplete: true, truncated: false });
  });

  test('is not proven complete if no quorum confirms that the state is the newest', async () => {
    world.nowMs = () => chain.nowMs + 3_600_000;
    expect(await audit('-n=dev')).toMatchObject({ provenComplete: false, truncated: false });
  });

  test.each(['--findings', '--persisted=no'])('with %s rests on reports that a node could omit', async (flag) => {
    expect(await audit('-n=dev', flag)).toMatchObject({ provenComplete: false });
  });

  test('for a member has what she signed and the changes of her Kubernetes user, newest first', async () => {
    chain.review(update('ann@beta'));
    chain.propose('alpha', [update('ann@alpha', 'prod-web')]);
    const { items, truncated } = await audit('--actor=alpha/ann', '--limit=3');
    expect([items.map(({ actor }) => actor), truncated]).toEqual([['alpha/ann', 'ann@alpha', 'ann@alpha'], true]);
    expect((await world.run('audit', '--actor=alpha/bob')).err).toContain(
      'no Kubernetes user is currently mapped to alpha/bob',
    );
  });

  test('keeps what observers reported after they have stopped observing', async () => {
    const { leaf } = chain.review(update('ci'));
    for (const org of ['gamma', 'delta']) chain.observe(org, [notPersisted(leaf)]);
    const before = JSON.parse(Buffer.from(chain.app.stateGet(clusterKey('prod')) ?? []).toString()) as ClusterRecord;
    const cluster = { ...before, observers: before.observers.slice(0, 2) };
    expect(decide(chain, [{ type: 'cluster-put', cluster, replaces: versionHash(sha256, before) }])).toBe('EXECUTED');
    expect((await audit('--persisted=no')).items).toMatchObject([{ index: leaf }]);
  });
});

test('proposals --watch prints a proposal that is opened right after the list, and repeats none', async () => {
  const propose = (to: string) => chain.propose('alpha', [update('ann@alpha', 'prod-web', to)]);
  propose('v2');
  const printed: string[] = [];
  const stdout = (text: string): void => {
    if (printed.push(text) === 1) propose('v3');
  };
  const sleep = () => Promise.reject(new Error('interrupted'));
  await main({ ...terminalOf(world), stdout, sleep }, ['proposals', '--watch', '-o=name']);
  expect(printed.join('')).toBe('proposal/1\nproposal/2\n');
});

test('audit --follow prints every record of a burst that is longer than a page', async () => {
  chain.review(update('ann@alpha'));
  const versions = Array.from({ length: 510 }, (_, i) => `burst-${i}`);
  const rounds = [() => versions.forEach((to) => chain.review(update('ci', 'dev', to)))];
  world.onSleep = () => {
    const round = rounds.shift();
    if (round === undefined) throw new Error('interrupted');
    round();
  };
  const { out } = await world.run('audit', '-n=dev', '--follow');
  expect(out.match(/ ci /g)).toHaveLength(versions.length);
});

describe('a typing mistake', () => {
  beforeEach(() => {
    chain.review(update('ann@alpha'));
  });

  test.each([
    ['audit -n prod-*', 'patterns and lists are not supported'],
    ['audit -n a,b', 'patterns and lists are not supported'],
    ['audit -n Prod-Shop', 'only lowercase letters'],
    ['audit -n a -n b', '--namespace was given more than once'],
    ['audit --actor a --actor b', '--actor was given more than once'],
    ['audit --decision refused --decision admitted', '--decision was given more than once'],
    ['audit --actor alpha/anne', 'the members are alpha/ann, alpha/bob, alpha/eve'],
    ['audit --actor Alpha/ann', 'the members are alpha/ann'],
    ['audit --actor ann@*', 'not patterns'],
    ['audit deploy/web-* -n dev', 'not patterns'],
    ['audit deploymnts.apps -n dev', 'unknown resource type'],
    ['audit --operation patch', 'must be one of CREATE'],
    ['audit --operation observe', 'only --raw'],
    ['audit --decision denied', 'must be one of ADMITTED'],
    ['audit --proposal 9', 'proposal/9 was not found'],
    ['audit --cluster-name prd', 'cluster prd is not registered'],
    ['proposals --cluster-name prd', 'cluster prd is not registered'],
    ['proposals --state done', 'must be OPEN'],
    ['policies prodution', 'was not found'],
    ['verify deploy/web -n Dev', 'only lowercase letters'],
  ])('is an error: %s', async (line, message) => {
    const { code, out, err } = await world.run(...line.split(' '));
    expect([code > 0, out, err]).toEqual([true, '', expect.stringContaining(message)]);
  });

  test('gets a warning if it is a file that --kube-user overrides', async () => {
    const line = 'propose binding -f absent.yaml --kube-user zoe --member alpha --yes';
    expect(await world.run(...line.split(' '), '--key', keyFile(world, 'ann of alpha'))).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^proposal\/\d+ proposed/) as string,
      err: expect.stringMatching(/^warning: -f is ignored.*map user zoe/s) as string,
    });
  });

  test('is refused for a brake that would match nothing', async () => {
    const key = keyFile(world, 'ann of alpha');
    begin();
    const { code, err } = await world.run('brake', '-n=Prod-*', '--reason=x', '--yes', '--key', key);
    expect([code, err]).toEqual([1, expect.stringContaining('only lowercase letters')]);
  });

  test.each([
    ['audit -n dve', 'no record at all in namespace dve of cluster prod'],
    ['audit deploy/web', 'no record at all of deployments.apps/web in namespace default of cluster prod'],
    ['audit cm -n dev', 'searched the records of configmaps in namespace dev of cluster prod'],
    ['audit --actor ann', 'no record has the actor ann'],
    ['audit widget.example.com -A', 'written as PLURAL.GROUP'],
  ])('that may be a valid name gets a note: %s', async (line, note) => {
    expect(await world.run(...line.split(' '))).toMatchObject({
      code: 0,
      err: expect.stringContaining(note) as string,
    });
  });
});

describe('a proposal whose changes were made', () => {
  const changes = ['prod-a', 'prod-b', 'prod-c'].map((namespace) => update('ann@alpha', namespace));

  function approve(): void {
    expect(chain.propose('alpha', changes)).toBe('DONE OK');
    made.node.bodies.set(chain.proposal(1).details, encodeDetails(chain.details(changes)));
    chain.held(1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
  }

  function execute(change: ProposedChange, report = persisted): number {
    const { leaf } = chain.review(change);
    for (const org of ['beta', 'gamma']) chain.observe(org, [report(leaf)]);
    return leaf;
  }

  const end = (): void => void chain.advance(30 * 3_600_000).block();

  function retire(): void {
    end();
    chain.advance(120_000).block();
    expect(chain.app.proposal(1)).toBeUndefined();
  }

  const shown = async (): Promise<unknown> =>
    (await json<ProposalJson>('proposals', '1')).changes.map(({ state, decision, persistedBy }) => [
      state,
      decision,
      persistedBy.length,
    ]);
  const ids = async (...flags: string[]): Promise<unknown> =>
    (await json<List<ProposalJson>>('proposals', ...flags)).items.map(({ id }) => id);

  test('reads EXECUTED after it has left the state, and is not applied again', async () => {
    approve();
    const expected = changes.map((change) => ['EXECUTED', execute(change), 2]);
    expect(await shown()).toEqual(expected);
    retire();
    expect(await shown()).toEqual(expected);
    const { err } = await world.run('apply', '1', '--yes', '--key', keyFile(world, 'ann of alpha'));
    expect(err).toContain('CLI_NOTHING');
  });

  test('in part says which ones, also then; and nothing that the records do not explain', async () => {
    approve();
    const [first, second, third] = changes as [ProposedChange, ProposedChange, ProposedChange];
    execute(first, notPersisted);
    const stored = execute(second);
    const unseen = chain.review(third).leaf;
    end();
    const expected = [['LAPSED', null, 0], ['EXECUTED', stored, 2], ['UNCERTAIN', unseen, 0]]; // prettier-ignore
    expect(await shown()).toEqual(expected);
    retire();
    expect(await shown()).toEqual(expected);
    made.node.records = async () => ({ items: [], observations: [], blocks: [], next: null });
    expect(await shown()).toEqual(changes.map(() => ['UNKNOWN', null, 0]));
  });

  test('is listed by --state EXECUTED once all of them are, and still by APPROVED', async () => {
    approve();
    expect(await json('status')).toMatchObject({ openProposals: 0 });
    const found = [];
    for (const change of changes) {
      execute(change);
      found.push(await ids('--state=executed'));
    }
    expect(found).toEqual([[], [], [1]]);
    expect(await ids('--state=approved', '--state=open')).toEqual([1]);
  });

  test('is not reported as missing if no node has its archive', async () => {
    approve();
    retire();
    serve(tampering('/v1/archive', (answer: object) => ({ ...answer, items: [] })));
    expect(await json('proposals')).toMatchObject({ items: [], unavailable: [1] });
    expect((await world.run('proposals')).err).toContain('these ended proposals are not listed');
    for (const words of [
      ['show', 'proposal/1'],
      ['wait', '1', '--for=executed'],
    ])
      expect((await world.run(...words)).err).toContain('CLI_NOT_ARCHIVED');
  });
});

test('an executed configuration has been approved, and lists say exactly when they are cut', async () => {
  const spec = { clusters: ['*'], match: [{ namespaces: ['x'] }], require: { approvals: 2 } };
  for (const name of ['one', 'two'])
    expect(decide(chain, [{ type: 'policy-put', name, spec, replaces: null }])).toBe('EXECUTED');
  expect(await world.run('wait', '1', '--for=approved')).toMatchObject({ code: 0 });
  expect(await world.run('wait', '1', '--for=rejected')).toMatchObject({ code: 1 });
  expect(await json('proposals', '--limit=1')).toMatchObject({ truncated: true });
  expect(await json('proposals', '--limit=2')).toMatchObject({ truncated: false });
  expect((await world.run('blocks', '--limit=2')).err).toContain('only the newest 2 of');
});

test('policies shows which ones only warn, and their conditions', async () => {
  const spec = { clusters: ['*'], match: [{ namespaces: ['x'] }], require: { approvals: 2 } };
  const lenient = { ...spec, mode: 'warn', when: 'object.spec.replicas >\n 3' };
  begin({
    policies: [
      { name: 'lenient', spec: lenient },
      { name: 'strict', spec },
    ],
  });
  const { out } = await world.run('policies');
  expect(out).toMatch(
    /MODE +EXCLUDES +WHEN\nlenient .* warn +0 +object.spec.replicas > 3\nstrict .* enforce +0 +<none>\n/,
  );
});
