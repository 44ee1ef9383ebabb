import { expect, test } from 'vitest';
import { upgradeMark } from '../../../../src/ledger/app-version.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { findingBy } from '../../modules/findings/findings.ts';
import { notPersisted, persisted, sha256 } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited, DAY_MS, ENDPOINT } from '../report/quarter.ts';

cleanUp();

function release(audited: Audited, namespace: string, reason: string, member = 'ann', report = persisted): void {
  const { chain } = audited;
  const { change } = audited.written(namespace, 'ci');
  expect(chain.propose('alpha', [change], { reason })).toBe('DONE OK');
  const proposal = chain.app.liveProposals().at(-1)!.id;
  chain.held(proposal).vote('beta', proposal, { member });
  chain.vote('gamma', proposal);
  const { leaf } = chain.review(change);
  for (const org of ['beta', 'gamma']) chain.observe(org, [report(leaf, change.attributes.uid)]);
}

/** One of each thing that the questions ask for. */
function answers(audited: Audited, ticket: string): void {
  const { chain } = audited;
  release(audited, 'prod-web', `Fixes ${ticket}`, 'bob');
  release(audited, `prod-${ticket.toLowerCase()}`, 'lost', 'ann', notPersisted);
  audited.breakGlass(`INC-${ticket.length}`);
  audited.change('staging');
  chain.run(findingBy('beta', { subject: `hook-${ticket.length % 2}` }));
}

/** Releases and ungoverned writes that no question asks for. */
function elsewhere(audited: Audited, size: number): void {
  const { chain } = audited;
  for (let i = 0; i < 3 * size; i += 1) release(audited, `prod-other-${i % 5}`, `SHOP-${100 + i}`);
  for (let i = 0; i < size; i += 1) {
    const changes = Array.from({ length: 120 }, () => audited.written('dev', 'ann@gamma').change);
    chain.advance(1_000).block(...changes.map((change) => chain.attest(change, 'alpha' as ValidatorId)));
  }
  audited.later(DAY_MS);
}

async function ask({ world, node }: Audited, line: string) {
  let bytes = 0;
  const transport = new FakeTransport().add(ENDPOINT, node, (_path, answer) => {
    bytes += answer.body.length;
    return answer;
  });
  world.transport = transport;
  const { out, err } = await world.run(...line.split(' '));
  return { requests: transport.asked.length, bytes, err, lines: out.split('\n').length - 1 };
}

const QUESTIONS = [
  'audit --findings',
  'audit --persisted=no',
  'audit --reason=SHOP-7',
  'audit --approver=beta/bob',
  'audit --decision=BREAK-GLASS',
  'audit --decision=WARNED',
  'audit --operation=BREAK-GLASS',
  'report -n=prod-web -o=csv',
];

const [usual, large] = [1, 10].map((size) => {
  const audited = Audited.found();
  answers(audited, 'SHOP-7');
  elsewhere(audited, size);
  return audited;
}) as [Audited, Audited];

test.each(QUESTIONS)('%s costs no more with ten times the history elsewhere', async (line) => {
  const [small, big] = [await ask(usual, line), await ask(large, line)];
  expect(small.lines, small.err).toBeGreaterThan(1);
  expect(big.lines).toBe(small.lines);
  expect(big.requests).toBeLessThanOrEqual(small.requests);
  expect(big.bytes).toBeLessThan(1.5 * small.bytes);
});

test('the same questions find what was recorded before and after the upgrade that brought the indexes', async () => {
  const [upgraded, always] = [Audited.found({ appVersion: 11 }), Audited.found()];
  for (const audited of [upgraded, always]) {
    answers(audited, 'SHOP-7');
    elsewhere(audited, 1);
  }
  const upgrade = { type: 'tombstone', body: upgradeMark(sha256, 12), replaces: null } as const;
  expect(decide(upgraded.chain, [upgrade])).toBe('EXECUTED');
  // An earlier release has stored these blocks.
  const { indexes } = upgraded.chain.source;
  indexes.splice(0, Infinity, ...indexes.filter(([name]) => !['topic', 'admitted', 'word'].includes(name)));
  for (const audited of [upgraded, always]) {
    audited.later(DAY_MS);
    answers(audited, 'SHOP-7-B');
    elsewhere(audited, 1);
  }
  for (const line of QUESTIONS.filter((one) => one.startsWith('audit')))
    expect((await ask(upgraded, line)).lines, line).toBe((await ask(always, line)).lines);
}, 120_000);
