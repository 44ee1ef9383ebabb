import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { runCommand, type CommandResult } from '../../tools/playground/run-command.ts';
import { proposalIn } from './harness/committee.ts';
import { asAdmin, createNamespace, imageOf, withImage } from './harness/objects.ts';
import { describeRecipes } from './peers/recipes.ts';
import { describeRecreation } from './peers/recreation.ts';
import { writeHooks, writeRelease } from './fixtures/shop.ts';
import { withPlayground } from './harness/with-playground.ts';

const TIMEOUT_MS = 400_000;
const WAIT_MS = 60_000;
const TOOLS = ['helm', 'helm4', 'argocd', 'flux'] as const;

let programs: Readonly<Record<(typeof TOOLS)[number], string>>;

/** Two votes for whatever anybody does there, but for Helm's records and the administrator, who changes things behind the tools' backs. */
const world = withPlayground({ controlPlane: 'full', steady: true }, async ({ committee }) => {
  programs = await ensureBinaries(TOOLS);
  await committee.enforce('production', {
    clusters: ['*'],
    match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], namespaces: ['prod-*'] }],
    exclude: [
      { users: ['admin'] },
      { resources: [{ group: '', resource: 'secrets' }], names: ['sh.helm.release.v1.*'] },
    ],
    require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
    binding: 'result',
    // Their tools, kubectl and Argo CD, also write last-applied-configuration alone.
    deployers: ['carol', 'dave'],
    deadlines: { voting: '24h', execution: '1h' },
  });
});

type Run = () => Promise<CommandResult>;

/** One person who deploys to one namespace. */
class Deployer {
  /** The first and the second version of the release. */
  readonly releases: readonly [string, string];
  readonly person: string;
  readonly namespace: string;

  private constructor(person: string, namespace: string) {
    this.person = person;
    this.namespace = namespace;
    const write = (version: number): string => writeRelease(world.playground.dir, namespace, version);
    this.releases = [write(1), write(2)];
  }

  static async of(person: string, namespace: string): Promise<Deployer> {
    await createNamespace(world.playground, namespace, 'admin');
    return new Deployer(person, namespace);
  }

  run(tool: keyof typeof programs, args: readonly string[]): Promise<CommandResult> {
    return runCommand(programs[tool], args, { env: world.playground.env, timeoutMs: TIMEOUT_MS });
  }

  kubectl(...args: readonly string[]): Promise<CommandResult> {
    return world.playground.kubectl(this.person, [...args, `--namespace=${this.namespace}`]);
  }

  async propose(...args: readonly string[]): Promise<number> {
    const words = ['propose', ...args, `--namespace=${this.namespace}`, `--context=${this.person}`, '--yes'];
    const { code, stdout, stderr } = await world.playground.chain(this.person, words, { timeoutMs: WAIT_MS });
    expect(code, stderr).toBe(0);
    return proposalIn(stdout);
  }

  /** Refused at first, then in force after one vote on each proposal; once more, it needs no vote. */
  async oneRound(run: Run, proposed: readonly number[] = []): Promise<void> {
    const refused = await run();
    const ids = [...proposed, ...idsIn(refused)];
    expect([refused.code, ids.length > 0], refused.stderr).toEqual([1, true]);
    await this.approve(ids);
    await passes(run);
    await passes(run);
  }

  async approve(ids: readonly number[]): Promise<void> {
    const { committee } = world;
    const voters = committee.people.filter((one) => one !== this.person).slice(0, 2);
    await Promise.all([...new Set(ids)].map((id) => committee.approve(id, voters)));
  }

  /** Somebody changes, scales and removes what the tools have applied. */
  async drift(): Promise<void> {
    const { playground } = world;
    const web = `/apis/apps/v1/namespaces/${this.namespace}/deployments/web`;
    await asAdmin(playground, 'PATCH', `${web}?fieldManager=somebody`, withImage('web', 'web:broken'));
    await asAdmin(playground, 'PATCH', `${web}/scale?fieldManager=somebody`, { spec: { replicas: 3 } });
    await asAdmin(playground, 'DELETE', `/api/v1/namespaces/${this.namespace}/services/web`);
  }

  image(): Promise<string | undefined> {
    return imageOf(world.playground, this.namespace, 'web');
  }
}

const manifestsOf = (release: string): string => `--filename=${join(release, 'templates')}`;

const idsIn = ({ stdout, stderr }: CommandResult): readonly number[] =>
  [...`${stdout}${stderr}`.matchAll(/proposal\/(\d+) is/g)].map(([, id]) => Number(id));

async function passes(run: Run): Promise<void> {
  const result = await run();
  expect([result.code, idsIn(result)], result.stderr).toEqual([0, []]);
}

// Tests that run at the same time have different people, because the refusals of one person join one proposal.
describe('P1 one vote for a release, with each deployment tool', { timeout: TIMEOUT_MS }, () => {
  test.concurrent.each([
    ['Helm 3, and Helm 4 after it', 'alice', 'helm'],
    ['Helm 4', 'bob', 'helm4'],
  ] as const)('%s', async (_what, person, tool) => {
    const deployer = await Deployer.of(person, `prod-${tool}`);
    const { namespace, releases } = deployer;
    const [first, second] = releases;
    const helm =
      (name: 'helm' | 'helm4', ...args: readonly string[]): Run =>
      () =>
        deployer.run(name, [...args, `--namespace=${namespace}`, `--kube-context=${person}`]);
    const propose = (release: string): Promise<number> =>
      deployer.propose('change', manifestsOf(release), '--applied-by=helm/shop');

    await deployer.oneRound(helm(tool, 'upgrade', '--install', 'shop', first), [await propose(first)]);

    await deployer.approve([await propose(second)]);
    // No volume is ever bound here.
    const failed = await helm(tool, 'upgrade', 'shop', second, '--wait', '--timeout=2s')();
    expect([failed.code, idsIn(failed)], failed.stderr).toEqual([1, []]);
    await passes(helm(tool, 'upgrade', 'shop', second));

    // What the second version removed comes back without another vote.
    const rollback = helm(tool, 'rollback', 'shop', '1');
    await passes(rollback);
    expect(await deployer.image()).toBe('web:1');
    expect(await deployer.kubectl('get', 'configmap/former')).toMatchObject({ code: 0 });
    await passes(rollback);
    await deployer.drift();
    await passes(helm('helm4', 'upgrade', 'shop', first, '--force-conflicts', '--server-side=true'));

    const removal = await deployer.propose('delete', manifestsOf(first));
    await deployer.oneRound(helm('helm4', 'uninstall', 'shop', '--ignore-not-found'), [removal]);
  });

  test.concurrent(
    'kubectl apply -k with generated names and --prune, server-side, rollout undo and restart',
    async () => {
      const deployer = await Deployer.of('carol', 'prod-kubectl');
      const [first, second] = deployer.releases;
      const prune = ['--prune', '--selector=app=shop', '--prune-allowlist=core/v1/ConfigMap'];
      const apply =
        (release: string, ...flags: readonly string[]): Run =>
        () =>
          deployer.kubectl('apply', `--kustomize=${release}`, ...flags);
      await deployer.oneRound(apply(first, ...prune));
      await deployer.oneRound(apply(second, ...prune), [
        await deployer.propose('change', `--kustomize=${second}`, ...prune),
      ]);
      for (const flags of [[], ['--server-side', '--force-conflicts']]) {
        await deployer.drift();
        await passes(apply(second, ...flags));
        expect(await deployer.image()).toBe('web:2');
      }
      await passes(() => deployer.kubectl('rollout', 'undo', 'deployment/web', '--to-revision=1'));
      expect(await deployer.image()).toBe('web:1');
      await passes(apply(second));

      // Each restart is approved by itself.
      const restart = (): Promise<CommandResult> => deployer.kubectl('rollout', 'restart', 'deployment/web');
      await deployer.approve(idsIn(await restart()));
      await passes(restart);
      await passes(apply(second));
    },
  );

  /** With self-healing and pruning. */
  async function gitops(
    person: string,
    tool: 'argocd' | 'flux',
    namespace: string,
    ...flags: readonly string[]
  ): Promise<void> {
    const deployer = await Deployer.of(person, namespace);
    const login = [`-context=${person}`, `-namespace=${namespace}`, '-name=shop'];
    for (const [i, release] of deployer.releases.entries()) {
      const sync: Run = () => deployer.run(tool, [...login, ...flags, join(release, 'templates')]);
      const proposed = [await deployer.propose('change', manifestsOf(release))];
      if (i > 0) proposed.push(await deployer.propose('delete', 'configmap/former'));
      await deployer.oneRound(sync, proposed);
      await deployer.drift();
      await passes(sync);
      expect(await deployer.image()).toBe(`web:${i + 1}`);
    }
  }

  test.concurrent('Argo CD', () => gitops('dave', 'argocd', 'prod-argocd'));

  // A suite that is not concurrent starts when the tests above have ended.
  describe('by the same people, afterwards', () => {
    test.concurrent('hooks that Helm deletes and creates again at each run', async () => {
      const deployer = await Deployer.of('bob', 'prod-hooks');
      const { namespace } = deployer;
      for (const version of [1, 2]) {
        const chart = writeHooks(world.playground.dir, namespace, version);
        const helm: Run = () =>
          deployer.run('helm', [
            'upgrade',
            '--install',
            'hooks',
            chart,
            `--namespace=${namespace}`,
            '--kube-context=bob',
          ]);
        await deployer.oneRound(helm, [
          await deployer.propose('change', manifestsOf(chart), '--applied-by=helm/hooks'),
        ]);
      }
    });

    test.concurrent('Argo CD with ServerSideApply=true', () =>
      gitops('dave', 'argocd', 'prod-argocd-ssa', '-server-side'),
    );

    test.concurrent('Flux', () => {
      const inventory = join(world.playground.dir, 'inventory.json');
      return gitops('alice', 'flux', 'prod-flux', `-inventory=${inventory}`);
    });
  });
});

describeRecipes(world, () => programs);
describeRecreation(world);
