/** A review fits on a screen, also for workloads that are older than their policy. */
import { expect, test, vi } from 'vitest';
import { succeeded } from '../../../tools/playground/run-command.ts';
import { proposalIn } from '../harness/committee.ts';
import { reviewOf } from '../harness/review.ts';
import { withCompany } from '../harness/with-playground.ts';

const COLUMNS = 100;
const SOURCE = ['--source=https://github.com/acme/deployments/pull/1234', `--commit=${'c'.repeat(40)}`];
const pinned = (digit: string): string =>
  `123456789012.dkr.ecr.eu-central-1.amazonaws.com/shop/web@sha256:${digit.repeat(64)}`;

/** As `helm create` makes it. */
const CHART = {
  container: {
    ports: [{ name: 'http', containerPort: 80 }],
    readinessProbe: { httpGet: { path: '/', port: 'http' } },
    resources: { limits: { cpu: '100m', memory: '128Mi' } },
  },
  pod: { serviceAccountName: 'web' },
};

function deployment(name: string, image: string, { container = {}, pod = {} } = {}): string {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image, ...container }], ...pod } };
  const spec = { selector: { matchLabels: labels }, template };
  return JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace: 'shop', labels },
    spec,
  });
}

const REPORT = '--image=report:1 --schedule=@yearly -- report --all';

const OLD = [
  deployment('chart', 'nginx:1.27', CHART),
  deployment('linked', 'nginx:1.27'),
  deployment('pinned', pinned('a')),
  deployment('both', pinned('a')),
];

const world = withCompany(
  {
    async beforeInstall({ kubectl }) {
      succeeded(['apply'], await kubectl('alice', ['apply', '-f=-'], { stdin: OLD.join('\n') }));
      for (const command of [
        'create serviceaccount default',
        'run lone --image=nginx:1.27',
        `create cronjob adopted ${REPORT}`,
      ])
        await kubectl('alice', ['-n=shop', ...command.split(' ')]);
    },
  },
  async ({ playground }) => {
    const verified = async () => (await playground.chain('bob', ['verify', 'deployment/both', '-n=shop'])).stdout;
    await vi.waitFor(async () => expect(await verified()).toContain('as adopted'), {
      timeout: 60_000,
      interval: 1_000,
    });
  },
);

/** What Alice reads when she proposes, and the lines that Bob reads, with one for the question. */
async function review(stdin: string, flags: readonly string[]): Promise<{ preview: string; lines: string[] }> {
  const { chain } = world.playground;
  const args = ['propose', 'change', '-f=-', '--reason=SHOP-7: a green shop', '--yes', ...flags];
  const proposed = succeeded(args, await chain('alice', args, { stdin }));
  const id = proposalIn(proposed.stdout);
  await world.committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
  const { stderr } = succeeded(['approve'], await chain('bob', ['approve', String(id), '--dry-run']));
  return { preview: proposed.stderr, lines: [...stderr.trimEnd().split('\n'), '[y/N]'] };
}

const rowsOf = (lines: readonly string[]): number =>
  lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(line.length / COLUMNS)), 0);

test.each([
  ['of a chart', deployment('chart', 'nginx:1.28', CHART), [], 'pod: {serviceAccountName: web}'],
  ['with a source', deployment('linked', 'nginx:1.28'), SOURCE, 'nginx:1.27 -> nginx:1.28'],
  ['with a digest', deployment('pinned', pinned('b')), [], `+     ${pinned('b')}`],
])('the first new image %s takes at most 20 rows, and its author reads the same', async (_, file, flags, shown) => {
  const { preview, lines } = await review(file, flags);
  const text = lines.join('\n');
  expect(rowsOf(lines), text).toBeLessThanOrEqual(20);
  const diff = text.slice(text.indexOf('~ deployment'), text.indexOf('\nApply '));
  for (const part of ['also approved', shown]) expect(diff).toContain(part);
  expect(preview).toContain(diff);
});

test('with a source and a digest, it takes at most 20 lines, and fits a screen of 24 rows', async () => {
  const { lines } = await review(deployment('both', pinned('b')), SOURCE);
  expect(lines.length, lines.join('\n')).toBeLessThanOrEqual(20);
  expect(rowsOf(lines), lines.join('\n')).toBeLessThanOrEqual(24);
});

test('a new Deployment with a source and a digest takes at most 35 rows', async () => {
  const { lines } = await review(deployment('new', pinned('a')), SOURCE);
  expect(rowsOf(lines), lines.join('\n')).toBeLessThanOrEqual(35);
});

/** What Bob reads about a command of Alice that the gate has refused. */
async function refused(command: string): Promise<{ id: number; text: string }> {
  const { chain, kubectl } = world.playground;
  const id = proposalIn((await kubectl('alice', ['-n=shop', ...command.split(' ')])).stderr);
  await world.committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
  return { id, text: succeeded(['approve'], await chain('bob', ['approve', String(id), '--dry-run'])).stderr };
}

/** Voting also keeps the next refusal out of this proposal. */
async function decide(id: number): Promise<string> {
  const vote = (person: string) => world.playground.chain(person, ['approve', String(id), '--yes']);
  await vote('carol');
  return (await vote('bob')).stderr;
}

test.each([
  ['delete pod lone', /^! deletes +pod shop\/lone$/m],
  ['create job first --from=cronjob/adopted', /cronjob shop\/adopted, as in your kube context\n.*report:1.*"--all"/],
])('%s takes at most ten rows', async (command, shown) => {
  const { id, text } = await refused(command);
  expect(text).toMatch(shown);
  expect(rowsOf(text.split('\n')), text).toBeLessThanOrEqual(10);
  expect(await decide(id)).toContain('Next, alice runs the refused command again');
});

test('the run of a CronJob that voters approved is compared with that approval', async () => {
  const create = `create cronjob voted ${REPORT}`;
  const { id } = await refused(create);
  await decide(id);
  succeeded(['create'], await world.playground.kubectl('alice', ['-n=shop', ...create.split(' ')]));
  const run = await refused('create job second --from=cronjob/voted');
  expect(run.text).toContain(`the template of cronjob shop/voted, as in proposal ${id}\n`);
  expect(rowsOf(run.text.split('\n')), run.text).toBeLessThanOrEqual(10);
  await decide(run.id);
});

test('the deciding vote on a restart names the command that the refusal named', async () => {
  const { id } = await refused('rollout restart deployment/linked');
  expect(await decide(id)).toContain(`instead of repeating the command: kubectl chain apply ${id}\n`);
  succeeded(['apply'], await world.playground.chain('alice', ['apply', String(id), '--yes']));
});

test('deleting a namespace names what it holds', async () => {
  const { id } = await refused('delete namespace shop');
  const { risks } = await reviewOf(world.playground, 'bob', id);
  expect(risks[0]).toMatchObject({ kind: 'deletes-data', place: { resource: 'namespaces', name: 'shop' } });
  expect(risks).toContainEqual(
    expect.objectContaining({
      kind: 'deletes-dependents',
      text: expect.stringContaining('shop/both, chart, linked, pinned'),
    }),
  );
});
