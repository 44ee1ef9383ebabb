import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import type { RecordJson } from '../../src/review/records/record.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import type { CommandResult } from '../../tools/playground/run-command.ts';
import { proposalIn } from './harness/committee.ts';
import { describeConditions } from './workflow/conditions.ts';
import { startSecondCluster } from './harness/second-cluster.ts';
import { withPlayground } from './harness/with-playground.ts';

const TIMEOUT_MS = 240_000;
const EXAMPLE = join(ROOT, 'examples', 'purchase-order');
const PEOPLE = { bank: 'carol', buyer: 'alice', carrier: 'bob' };
type Company = keyof typeof PEOPLE;

const world = withPlayground({
  profile: 'single',
  steady: true,
  orgs: Object.entries(PEOPLE).map(([name, person]) => ({ name, person })),
});
const kubectl = (
  company: Company | 'admin',
  args: readonly string[],
  options: { env?: Record<string, string>; stdin?: string } = {},
): Promise<CommandResult> => world.playground.kubectl(company === 'admin' ? company : PEOPLE[company], args, options);

describe('an order of three companies in two clusters: examples/purchase-order', () => {
  /** By the name of the cluster. */
  const clusters: Record<string, Record<string, string>> = {};
  const apply = (company: Company, file: string, cluster: string, edit = (text: string) => text) => {
    const stdin = edit(readFileSync(join(EXAMPLE, file), 'utf8'));
    return kubectl(company, ['apply', '--filename=-'], { env: clusters[cluster] ?? {}, stdin });
  };
  const vote = (company: Company, id: number): Promise<CommandResult> =>
    world.playground.chain(PEOPLE[company], ['vote', String(id), '--approve', '--yes']);
  const phase = async (cluster: string): Promise<string> =>
    (
      await kubectl('admin', ['get', 'purchaseorders/po-1', '-o=jsonpath={.spec.phase}'], {
        env: clusters[cluster] ?? {},
      })
    ).stdout;

  /** Refused at first; then admitted with the same command, after the votes of these companies and no earlier. */
  async function step(
    file: string,
    cluster: string,
    by: Company,
    signers: readonly Company[],
    edit?: (text: string) => string,
  ) {
    const refused = await apply(by, file, cluster, edit);
    expect(refused, refused.stderr).toMatchObject({ code: 1 });
    const id = proposalIn(refused.stderr);
    await world.committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
    for (const signer of signers) {
      expect((await apply(by, file, cluster, edit)).code).toBe(1);
      expect(await vote(signer, id)).toMatchObject({ code: 0 });
    }
    expect(await apply(by, file, cluster, edit)).toMatchObject({ code: 0 });
    return id;
  }

  beforeAll(async () => {
    clusters['main'] = {};
    clusters['depot'] = await startSecondCluster(world, 'depot');
    for (const env of Object.values(clusters))
      expect(await kubectl('admin', ['apply', '-f', join(EXAMPLE, 'crd.yaml')], { env })).toMatchObject({ code: 0 });
    const policies = ['propose', 'policy', '-f', join(EXAMPLE, 'policies.yaml'), '--cluster-name', 'main', '--yes'];
    const proposed = await world.playground.chain('alice', policies);
    expect(proposed).toMatchObject({ code: 0 });
    await world.committee.approve(proposalIn(proposed.stdout), ['alice', 'bob'], 'EXECUTED');
  }, TIMEOUT_MS);

  test(
    'each company signs its step, and nobody can skip one or change the price',
    { timeout: TIMEOUT_MS },
    async () => {
      for (const cluster of ['main', 'depot']) await step('1-ordered.yaml', cluster, 'buyer', ['buyer']);

      // Each of these needs everybody.
      const everybody = 'bank, buyer, carrier';
      const skipped = await apply('bank', '3-paid.yaml', 'main');
      expect(skipped).toMatchObject({ code: 1 });
      const dearer = await apply('carrier', '2-shipped.yaml', 'depot', (text) => text.replace('1800000', '1900000'));
      expect(dearer).toMatchObject({ code: 1 });
      for (const { stderr } of [skipped, dearer]) {
        const { requirements } = await world.committee.proposal(proposalIn(stderr));
        expect(requirements).toMatchObject([{ policy: 'exception', approvals: 3 }]);
        expect(requirements[0]?.requiredOrgs.join(', ')).toBe(everybody);
      }

      // The buyer cannot say that the goods were shipped, whoever else agrees.
      const early = await apply('buyer', '2-shipped.yaml', 'main');
      const id = proposalIn(early.stderr);
      await world.committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
      for (const company of ['buyer', 'bank'] as const) expect(await vote(company, id)).toMatchObject({ code: 0 });
      expect((await apply('buyer', '2-shipped.yaml', 'main')).code).toBe(1);
      expect(await vote('carrier', id)).toMatchObject({ code: 0 });
      expect(await apply('buyer', '2-shipped.yaml', 'main')).toMatchObject({ code: 0 });

      await step('2-shipped.yaml', 'depot', 'carrier', ['carrier']);
      for (const cluster of ['main', 'depot']) await step('3-paid.yaml', cluster, 'bank', ['bank']);
      expect([await phase('main'), await phase('depot')]).toEqual(['paid', 'paid']);
    },
  );

  test(
    'an auditor who trusts none of them gets the same proven history from each',
    { timeout: TIMEOUT_MS },
    async () => {
      const history = ['audit', 'purchaseorders.trade.example/po-1', '--namespace=default', '--output=json'];
      for (const cluster of ['main', 'depot']) {
        const told = await Promise.all(
          world.playground.state.nodes.map(({ ports }) =>
            world.playground.chain(null, [
              ...history,
              ...['--cluster-name', cluster, '--endpoint', `https://127.0.0.1:${ports.api}`],
            ]),
          ),
        );
        const histories = told.map(({ code, stdout, stderr }) => {
          expect([code, stderr]).toEqual([0, expect.not.stringContaining('warning') as string]);
          const { items } = JSON.parse(stdout) as { items: readonly RecordJson[] };
          return items.map(({ index, decision, actor, proposal, digest }) => [
            index,
            decision,
            actor,
            proposal,
            digest,
          ]);
        });
        for (const history of histories) expect(history).toEqual(histories[0]);
        expect(histories[0]?.filter(([, decision]) => decision === 'ADMITTED')).toHaveLength(3);
      }
    },
  );
});

test('hooks and plugin evaluate a condition by the rules in force', { timeout: TIMEOUT_MS }, async () => {
  const { playground, committee } = world;
  const propose = (kind: string, document: object): Promise<CommandResult> =>
    playground.chain('alice', ['propose', kind, '--filename=-', '--cluster-name=main', '--yes'], {
      stdin: JSON.stringify(document),
    });
  // Up to version 6 it fails for every price, and so always holds.
  const when = 'double(object.data.price) >= 1000.0';
  const match = [{ resources: [{ group: '', resource: 'configmaps' }], names: ['offer'] }];
  const proposed = await propose('policy', {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'ChangePolicy',
    metadata: { name: 'expensive' },
    spec: { clusters: ['main'], match, when, require: { approvals: 1 } },
  });
  expect(proposed, proposed.stderr).toMatchObject({ code: 0 });
  await committee.approve(proposalIn(proposed.stdout), ['alice', 'bob'], 'EXECUTED');

  const offer = (price: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'offer', namespace: 'default' },
    data: { price },
  });
  const create = (price: string) =>
    kubectl('buyer', ['create', '--filename=-'], { stdin: JSON.stringify(offer(price)) });
  expect((await propose('change', offer('999.50'))).stderr).toContain('configmaps/offer needs no vote');
  const refusal = (await create('1000.50')).stderr;
  expect(refusal).toContain('creating configmap default/offer needs 1 approval (GOVERNANCE_VOTES_REQUIRED)');
  // The refusal leaves the policy to its proposal.
  expect((await committee.proposal(proposalIn(refusal))).requirements).toMatchObject([{ policy: 'expensive' }]);
  expect(await create('999.50')).toMatchObject({ code: 0 });
});

describeConditions(() => world.playground.cluster);
