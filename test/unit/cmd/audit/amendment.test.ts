import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
let record: number;
beforeEach(() => {
  world = newWorld();
  made = newChain();
  record = made.chain.review(attested(updateRequest('v1', 'v2', 'ann@alpha', 'dev')).change).leaf;
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
});

const propose = (...words: string[]) =>
  world.run('propose', 'amendment', ...words, '--yes', '--key', keyFile(world, 'ann of alpha'));

async function amend(id: number, ...words: string[]): Promise<void> {
  expect((await propose(`record/${record}`, ...words)).out).toBe(`proposal/${id} proposed\n`);
  for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, id);
  expect(made.chain.proposal(id).state).toBe('EXECUTED');
}

test('an amendment is shown beside its record: audit and show have the latest, --raw the record alone', async () => {
  const before = (await world.run('audit', String(record), '--raw')).out;
  await amend(1, '--annotate', 'CHG-1');
  await amend(2, '--correct', 'it was CHG-2');
  const note = `record ${record} was corrected by proposal/2: it was CHG-2`;
  for (const words of [['audit'], ['audit', String(record)], ['audit', 'deployment/web', '-n=dev']]) {
    const { out, err } = await world.run(...words);
    expect(err).toContain(note);
    expect(err).not.toContain('CHG-1');
    expect(out).toContain('ADMITTED');
  }
  expect((await world.run('show', String(record))).out).toMatch(/Amendment: +corrected by proposal\/2: it was CHG-2\n/);
  expect(await world.run('audit', String(record), '--raw')).toMatchObject({ out: before, err: '' });
  const json = JSON.parse((await world.run('audit', String(record), '-o=json')).out) as { readonly amendment: unknown };
  expect(json.amendment).toEqual({ action: 'correct', text: 'it was CHG-2', proposal: 2 });

  await amend(3, '--retract', 'wrong cluster');
  expect((await world.run('audit')).err).toContain('was retracted by proposal/3: wrong cluster');
  expect((await propose(String(record), '--retract', 'wrong cluster')).err).toContain('[CLI_NOTHING]');
});

const verdict = async (...words: string[]): Promise<string> => {
  const { code, out } = await world.run('verify', ...words, '-o=jsonpath={.outcome}: {.reason}');
  return `${code} ${out}`;
};

test('every verdict on a retracted record says so, or says that it could not know', async () => {
  const [before, after] = [join(world.home, 'before'), join(world.home, 'after')];
  await world.run('export', String(record), '--out', before);
  expect(await verdict('--bundle', before)).not.toContain('amendments');
  await amend(1, '--retract', 'wrong cluster');
  await world.run('export', String(record), '--approvals', '--out', after);
  for (const words of [[`--record=${record}`], ['--bundle', before], ['--bundle', after, '--offline']])
    expect(await verdict(...words)).toMatch(/^1 RETRACTED: the record was retracted by proposal\/1: "wrong cluster"; /);
  expect(await verdict('--bundle', before, '--offline')).toContain('later amendments were not checked');

  await amend(2, '--correct', 'it was right');
  expect(await verdict(`--record=${record}`)).toMatch(/^0 VALID: the record was corrected/);
  expect(await verdict('--bundle', after)).toContain('corrected by proposal/2');
});

test('the nodes tell of a retraction that came after the export of a period', async () => {
  const period = join(world.home, 'period');
  await world.run('export', '--since=2001-01-01', '--out', period);
  await amend(1, '--retract', 'wrong cluster');
  expect(await verdict('--bundle', period)).toContain(`have since been retracted: record ${record}`);
});

test('a file counts as notarised only by records that are not retracted', async () => {
  const file = join(world.home, 'contract');
  writeFileSync(file, 'terms');
  const notarise = (who: string) => world.run('notarise', file, '--yes', '--key', keyFile(world, who));
  await notarise('ann of alpha');
  record = Number((await world.run('verify', '--file', file, '-o=jsonpath={.record}')).out);
  await amend(1, '--retract', 'a draft');
  expect(await verdict('--file', file)).toMatch(/^1 RETRACTED/);
  await notarise('ann of beta');
  expect(await verdict('--file', file)).toMatch(/^0 MATCH: unchanged since it was notarised by beta/);
});

test.each([
  [['0'], 'exactly one of --annotate, --correct and --retract'],
  [['0', '--annotate=x', '--retract=y'], 'exactly one of --annotate, --correct and --retract'],
  [['0', '--correct= '], '--correct: give a text of at most 2000 characters'],
  [['0', '--correct', 'x'.repeat(2_001)], '--correct: give a text of at most 2000 characters'],
  [['deployment/web', '--correct=x'], '"deployment/web" is not a record'],
  [['99', '--correct=x'], 'record 99 was not found'],
])('propose amendment %j is refused with the reason', async (words, reason) => {
  expect(await propose(...words)).toMatchObject({ code: 1, err: expect.stringContaining(reason) as string });
});
