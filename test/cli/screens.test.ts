/** The daily screens, as screens.txt shows them. People follow each screen: they run the command that it prints, and that ends their problem. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeMemberKey } from '../../cmd/kubectl-chain/keys/key-files.ts';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import type { Playground } from '../../tools/playground/playground.ts';
import { succeeded } from '../../tools/playground/run-command.ts';
import { proposalIn } from '../cluster/harness/committee.ts';
import { openFindings } from '../cluster/harness/findings.ts';
import { withCompany } from '../cluster/harness/with-playground.ts';
import { onTerminal, screenOf } from './on-terminal.ts';
import { hasSameWords, normalised, printedCommand, wordCount } from './recording.ts';
import { Shells, type Person, type Typing } from './shells.ts';

const FILE = join(import.meta.dirname, 'screens.txt');
const COLUMNS = 100;
const COMMAND_TIMEOUT_MS = 90_000;
const WAIT = { timeout: 90_000, interval: 500 };
const QUESTION = '[y/N] ';
const INIT = 'kubectl chain init acme --me alice --govern shop --member bob.descriptor.json carol.descriptor.json';

let shells: Shells;
let initDialogue: string;
const recorded = ['# Recorded by screens.test.ts. Times, hashes and record numbers are examples.'];

const world = withCompany(
  {
    company: { onCall: ['bob'], mayRepair: ['bob'], mayFreeze: ['alice', 'carol'] },
    canary: { everyMs: 2_000 },
    async beforeInstall(playground) {
      const apply = ['apply', '--filename', join(import.meta.dirname, 'files', 'shop.yaml')];
      succeeded(apply, await playground.kubectl('alice', apply));
      initDialogue = await answerInit(playground);
    },
  },
  async ({ playground }) => {
    shells = new Shells(playground);
    Object.assign(shells.variables, { TZ: 'UTC' });
    symlinkSync((await ensureBinaries(['helm'])).helm, join(playground.layout.binDir, 'helm'));
  },
);

/** Without a kubelet, it declines the last question. The playground then runs `init` with the same answers. */
async function answerInit({ dir, env }: Playground): Promise<string> {
  for (const name of ['bob', 'carol'])
    writeMemberKey(join(dir, `${name}.pem`), { name, org: 'acme', roles: ['member'] }, null);
  const replies = {
    '[alice] ': '',
    'user of bob': 'bob',
    'user of carol': 'carol',
    'Who may freeze': 'alice carol',
    'Who is on call': 'bob',
    'Who may repair': 'bob',
    [QUESTION]: 'n',
  };
  const { shown } = await onTerminal([...INIT.split(' '), '--context=alice'], {
    cwd: dir,
    env: { ...env, TERM: 'xterm', HOME: dir },
    replies,
    signal: AbortSignal.timeout(COMMAND_TIMEOUT_MS),
  });
  return untilQuestion(screenOf(shown));
}

const untilQuestion = (screen: string): string => screen.replace(/(?<=\[y\/N\] )[^]*/, '');
const linesOf = (screen: string): readonly string[] => screen.trimEnd().split('\n');
const reviewLength = (screen: string): number => linesOf(untilQuestion(screen)).length - 1;

function record(person: Person, line: string, screen: string): string {
  recorded.push(normalised(`${person}$ ${line}\n${screen}`.replaceAll(`${world.playground.dir}/`, '')));
  return screen;
}

/** Types a command, and confirms it. */
async function type(person: Person, line: string, { code = 0, ...typing }: Typing & { code?: number } = {}) {
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
  const ran = await shells.type(person, line, { replies: { [QUESTION]: 'y' }, ...typing, signal });
  expect(ran.code, `${line}\n${ran.text}`).toBe(code);
  return screenOf(ran.text);
}

const show: typeof type = async (person, line, typing) => record(person, line, await type(person, line, typing));

/** A command stays in one line, however long it is. */
function expectToFit(screen: string): void {
  expect.soft(linesOf(screen).filter((line) => line.length > COLUMNS && !line.includes('kubectl '))).toEqual([]);
}

async function refused(person: Person, line: string): Promise<string> {
  const screen = await show(person, line, { code: 1 });
  const ours = screen.replace(/[^]*denied the request: /, '');
  expect.soft(linesOf(ours).length, screen).toBeLessThanOrEqual(4);
  expect.soft(screen).not.toMatch(/Warning:|exclu/);
  expectToFit(ours);
  return screen;
}

async function status(person: Person): Promise<string> {
  await healthy();
  const screen = await show(person, 'kubectl chain status');
  expect.soft(screen).not.toMatch(/healthy|organisation|quorum|spool|receipt/);
  expectToFit(screen);
  return screen;
}

/** In this process, which is faster than a terminal. */
async function quietly(person: Person, command: string): Promise<string> {
  const args = command.split(' ').slice(2);
  return succeeded(args, await world.playground.chain(person, args)).shown;
}

async function healthy(): Promise<void> {
  const args = ['status', '--wait-for=healthy', '--timeout=90s'];
  succeeded(args, await world.playground.chain(null, args));
}

/** Screens differ until the observer has seen the changes stored. */
const executed = (id: number) =>
  world.committee.until(id, ({ changes }) => changes.every(({ state }) => state !== 'RESERVED'));

/** Runs a command with `--apply`, and returns the review that Carol approves meanwhile. */
async function release(person: Person, line: string): Promise<string> {
  const waiting = Promise.withResolvers<string>();
  const applying = type(person, line, {
    onShown: (shown) => /approve \d+\s/.test(shown) && waiting.resolve(screenOf(shown)),
  });
  const review = await show('carol', printedCommand(await Promise.race([waiting.promise, applying]), 'approve'));
  await applying;
  await executed(proposalIn(review));
  return review;
}

function scene(title: string, play: () => Promise<void>): void {
  test(title, () => {
    recorded.push(`## ${title}`);
    return play();
  });
}

scene('Alice installs, and Bob joins', async () => {
  const rest = /^fingerprint: [^]*/m.exec(readFileSync(join(world.playground.dir, 'init.log'), 'utf8'))?.[0];
  expectToFit(record('alice', INIT, `${initDialogue}y\n...\n${rest}`).replaceAll(world.playground.dir, ''));
  expect.soft(wordCount(initDialogue)).toBeLessThanOrEqual(300);
  await healthy();
  const joined = await show('bob', 'kubectl chain join production.invitation.json');
  expect.soft(wordCount(joined)).toBeLessThanOrEqual(120);
  expectToFit(joined);
  await type('carol', 'kubectl chain join production.invitation.json');
  expect(await show('bob', 'kubectl chain policies')).toContain('2 members');
  expect(await type('alice', printedCommand(initDialogue, 'who-can'))).toContain('User alice');
  const check = await show('alice', 'kubectl chain check');
  expectToFit(check);
  expect(rest).toContain(/^3 things need action:(\n[^]*?)\n\n/.exec(check)?.[1]);
  const help = await type('bob', 'kubectl chain --help', { columns: COLUMNS });
  record('bob', 'kubectl chain --help', help.replace(/^Options:[^]*/m, '...'));
  await expect
    .poll(() => quietly('bob', 'kubectl chain verify deployment/web -n shop').catch(String), WAIT)
    .toContain('adopted');
});

scene('Bob, who is on call, restarts a Deployment', async () => {
  const refusal = await refused('bob', 'kubectl rollout restart deployment/web -n shop');
  await show('bob', printedCommand(refusal, 'approve'));
  await show('carol', printedCommand(await status('carol'), 'vote'), { replies: { '[q]uit? ': 'a' } });
  expect(await show('bob', printedCommand(refusal, 'apply'))).toContain('applied');
  await executed(proposalIn(refusal));
});

scene('Alice proposes a new image', async () => {
  await type(
    'alice',
    `sh -c 'kubectl set image deployment/web web=nginx:1.28 -n shop --dry-run=client -o yaml >web.yaml'`,
  );
  await release('alice', 'kubectl chain propose change -f web.yaml --reason SHOP-7 --apply');
});

scene('Mallory, who is no member, deletes a Pod and runs a CronJob', async () => {
  const lines = ['kubectl delete pod web-6d4b7-x7k2p -n shop', 'kubectl create job now --from=cronjob/billing -n shop'];
  const refusals = new Map<string, string>();
  for (const line of lines) refusals.set(line, await refused('mallory', line));
  expect(new Set(refusals.values().map(proposalIn)).size).toBe(2);
  for (const [line, refusal] of refusals) {
    const approve = printedCommand(refusal, 'approve');
    expect.soft(reviewLength(await show('carol', approve)), line).toBeLessThanOrEqual(10);
    await quietly('bob', `${approve} --yes`);
    await type('mallory', line);
    await executed(proposalIn(refusal));
  }
});

scene('Bob installs a chart, and upgrades its image', async () => {
  await type('bob', 'helm create cart');
  const refusal = await refused('bob', 'helm install cart ./cart -n shop');
  const propose = printedCommand(refusal, 'propose change --helm').replace('CHART', './cart');
  const rendered = join(world.playground.dir, 'cart.yaml');
  await type('bob', `helm template cart ./cart -n shop >${rendered}`);
  const id = proposalIn(
    await quietly('bob', `${printedCommand(refusal, 'propose change -f').replace('RENDERED', rendered)} --yes`),
  );
  await world.committee.approve(id, ['bob', 'carol']);
  await type('bob', 'helm install cart ./cart -n shop');
  await executed(id);
  expect.soft(reviewLength(await release('bob', `${propose} --set image.tag=1.28`))).toBeLessThanOrEqual(40);
  expect(await type('bob', 'helm status cart -n shop')).toMatch(/STATUS: deployed\s+REVISION: 2/);
});

scene('Carol, who is not on call, has an incident', async () => {
  const scale = 'kubectl scale deployment/web --replicas=3 -n shop';
  const proposed = await type(
    'carol',
    printedCommand(await refused('carol', scale), 'propose access').replace('INCIDENT', 'INC-6'),
  );
  await show('bob', `kubectl chain approve ${proposalIn(proposed)}`);
  await type('carol', scale);
  await type('carol', printedCommand(await status('carol'), 'withdraw'));
});

scene('Bob acts alone at night, and his colleagues vote in the morning', async () => {
  const change = 'kubectl set image deployment/web web=nginx:1.29 -n shop';
  await show('bob', printedCommand(await refused('bob', change), 'breakglass open').replace(/\bID\b/, 'INC-7'));
  await show('bob', change);
  await type('bob', printedCommand(await status('bob'), 'breakglass close'));
  const approve = printedCommand(await status('carol'), 'approve');
  await show('carol', approve);
  await quietly('alice', `${approve} --yes`);
  expect(await quietly('alice', 'kubectl chain verify deployment/web -n shop')).toContain('MATCH');
});

scene('The node is down, and Bob repairs', async () => {
  await world.playground.stopNode(0);
  try {
    await show('bob', 'kubectl chain status', { code: 3 });
    await type('bob', `kubectl patch configmap prices -n shop -p '{"data":{"tea":"4"}}'`);
  } finally {
    await world.playground.startNode(0);
  }
  await expect.poll(() => openFindings(world.committee.reader), WAIT).toMatchObject([{ state: 'CONFIRMED' }]);
  const gapEnd = ['status', '--output=jsonpath={.gaps[*].until}'];
  await expect.poll(async () => (await world.playground.chain(null, gapEnd)).stdout, WAIT).toMatch(/^\d/);
  const ratify = printedCommand(await status('carol'), 'propose ratify');
  await show('carol', 'kubectl chain audit --findings');
  await show('alice', `kubectl chain approve ${proposalIn(await type('carol', ratify))}`);
  // `node backup` runs this in the pod.
  await type('alice', 'chain-node backup --config orgs/acme/node.yaml --archive acme.tar.gz');
  const calm = await status('carol');
  expect(calm).toContain('Nothing needs attention');
  expect(await quietly('carol', printedCommand(calm, 'report'))).toMatch(/^gap /m);
});

scene('Carol looks back', async () => {
  await show('carol', 'kubectl chain audit deployment/web -n shop');
  await show('carol', 'kubectl chain audit configmap/prices -n shop --diff');
  const report = 'kubectl chain report --since 1h -n shop';
  record('carol', report, (await type('carol', report)).replace(/^EXCEPTION [^]*/m, '...'));
});

test('screens.txt shows these screens; REWRITE=1 writes it', () => {
  const text = `${recorded.join('\n\n')}\n`;
  if (process.env['REWRITE'] === '1') writeFileSync(FILE, text);
  const committed = readFileSync(FILE, 'utf8');
  // The summary of a run has only the first line of a failure, so that line names a difference.
  const unknown = linesOf(text).find((line) => !committed.includes(line));
  expect(hasSameWords(text, committed) ? committed : text, `first new line: ${unknown}`).toBe(committed);
});
