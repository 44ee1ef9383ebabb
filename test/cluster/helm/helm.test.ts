import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ProposalJson } from '../../../src/review/proposal/proposal-json.ts';
import { proposalIds } from '../../../src/review/proposal/proposal.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { UNBOUND_USER } from '../../../tools/playground/organisations.ts';
import { proposalIn } from '../harness/committee.ts';
import { allFindings } from '../harness/findings.ts';
import { manifest, Pipeline, poolDefinition, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';
import { CLAIM, COMMON, configMap, KEPT, STUCK, tests, unrestorable, web, writeChart } from './chart.ts';
import { serveChart } from './registry.ts';

const PASSWORD = 'open-sesame';
const WAIT = { timeout: 90_000, interval: 500 };

let programs: Readonly<Record<'helm' | 'helm4', string>>;
const world = withCompany({ controlPlane: 'full', steady: true }, async () => {
  programs = await ensureBinaries(['helm', 'helm4']);
});

/** The Helm release of an editor whom the policy does not name. It has that person's name. */
class Release extends Pipeline {
  upgrade(flags = ''): string {
    return `helm upgrade --install ${this.person} ./chart -n shop --set password=${PASSWORD} ${flags}`;
  }

  helm(verb: string, flags = ''): string {
    return `helm ${verb} ${this.person} -n shop ${flags}`;
  }

  async approved(flags = ''): Promise<ProposalJson> {
    const { code, stdout, shown } = await this.run(
      `kubectl chain propose change --yes --helm -- ${this.upgrade(flags)}`,
    );
    expect(code, shown).toBe(0);
    for (const text of [PASSWORD, btoa(PASSWORD), 'may need another vote']) expect(shown).not.toContain(text);
    const id = proposalIn(stdout);
    await world.committee.approve(id, ['alice', this.person]);
    return JSON.parse(
      (await world.playground.chain('alice', ['show', `proposal/${id}`, '-o=json'])).stdout,
    ) as ProposalJson;
  }

  /** Returns the output. */
  async failsUnrefused(script: string): Promise<string> {
    const { code, shown } = await this.run(script);
    expect(code, shown).toBe(1);
    expect(shown).not.toContain('denied the request');
    return shown;
  }

  async objects(types: string): Promise<readonly string[]> {
    const listed = await this.passes(`kubectl get ${types} -n shop -o name`);
    return [...listed.matchAll(new RegExp(`/${this.person}-(.*)`, 'g'))].map(([, name = '']) => name).toSorted();
  }

  running(): Promise<string> {
    return this.passes(
      `kubectl get deployment ${this.person}-web -n shop -o jsonpath='{..image} {.status.readyReplicas}'`,
    );
  }
}

const followUpsOf = ({ followUps = [] }: ProposalJson): readonly string[] =>
  followUps.map(({ grant, operation, name }) => `${grant} ${operation} ${name.replace(/^\w+-/, '')}`).toSorted();

async function allProposals() {
  const { committee } = world;
  await committee.reader.freshness();
  const { last } = await proposalIds(committee.reader);
  return Promise.all(Array.from({ length: last }, (_, i) => committee.proposal(i + 1)));
}

// Each step continues where the one before ended.
describe.concurrent.each([
  ['Helm 3', 'bob', 'helm', '--atomic', 30_003],
  ['Helm 4', 'carol', 'helm4', '--rollback-on-failure', 30_004],
] as const)('P1 one vote for a release and its way back, with %s', (_title, person, tool, atomic, nodePort) => {
  const step = { concurrent: false, timeout: TIMEOUT_MS };
  const failing = `${atomic} --timeout 15s`;
  let release: Release;

  test('a failed first installation runs its delete hook, and deletes its claim', step, async () => {
    release = new Release(world, person, { helm: programs[tool] });
    writeChart(release, CLAIM, KEPT, configMap('farewell', '1', 'pre-delete'));
    const proposal = await release.approved();
    expect(followUpsOf(proposal)).toEqual(['rollback-hook CREATE farewell']);
    expect(proposal.grants?.filter(({ name }) => name.startsWith('remove'))).toMatchObject([
      { name: 'remove-data', objects: [`persistentvolumeclaims shop/${person}-data`] },
    ]);
    expect(await release.failsUnrefused(release.upgrade(`${atomic} --timeout 8s`))).toContain('has been uninstalled');
    await expect.poll(() => release.objects('pvc,configmaps'), WAIT).toEqual(['farewell', 'kept']);
  });

  test('--apply waits for the vote, and installs', step, async () => {
    const hook = configMap('undo', '1', 'pre-rollback');
    writeChart(
      release,
      ...COMMON,
      web('web:1'),
      configMap('settings-1'),
      hook,
      ...unrestorable(nodePort),
      ...tests('test:1'),
    );
    const command = `install ${person} ./chart -f - --wait --create-namespace`;
    const applying = release.passes(
      `echo 'password: ${PASSWORD}' | kubectl chain propose change -n shop --apply --yes --helm -- ${command}`,
    );
    const open = async () =>
      (await allProposals()).find(({ state, requester }) => state === 'OPEN' && requester.member === person);
    await Promise.race([applying, expect.poll(open, WAIT).toBeDefined()]);
    const voted = await world.playground.chain('alice', ['approve', `${(await open())?.id}`, '--yes']);
    for (const shown of [voted.stderr, await applying])
      expect(shown).toMatch(/\+ pod shop\/\w+-probe \(test\)\n( .*\n)* .*image:\s+"?test:1/);
    expect(await release.running()).toBe('web:1 1');
  });

  test('an unchanged upgrade needs no vote, and other users are told that they cannot run it', step, async () => {
    await release.passes(release.upgrade());
    const shown = await release.passes(
      `kubectl chain propose change --helm -- ${release.upgrade(`--kube-context ${person === 'bob' ? 'carol' : 'bob'}`)}`,
    );
    expect(shown).toMatch(/no change needs a vote.*may not write the Secrets of Helm release/s);
  });

  test('a failed upgrade that adds, renames and prunes rolls back whole', step, async () => {
    const added = configMap('added', '{{ .Release.Revision }}');
    writeChart(release, ...COMMON, web('web:2', STUCK), configMap('settings-2'), added, ...tests('test:2'));
    const proposal = await release.approved(failing);
    expect(followUpsOf(proposal)).toEqual([
      ...['revert CREATE door', 'revert CREATE seed', 'rollback-hook CREATE undo'],
      ...['test CREATE check', 'test CREATE check', 'test CREATE probe', 'test CREATE probe'],
    ]);
    // Voters know the tests from the installation, so they read only the new image.
    const review = (await world.playground.chain('alice', ['show', `proposal/${proposal.id}`])).stdout;
    expect(review).toMatch(/image: test:1 -> test:2[^]*as in proposal \d+, edited above/);
    const shown = await release.failsUnrefused(
      `kubectl chain propose change --apply --yes --helm -- ${release.upgrade(failing)}`,
    );
    expect(shown).toMatch(/has been rolled back.*\[CLI_HELM\]/s);
    expect(await release.running()).toBe('web:1 1');
    expect(await release.objects('configmaps,jobs,services')).toEqual([
      'capable',
      'door',
      'farewell',
      'kept',
      'seed',
      'settings-1',
      'undo',
    ]);
  });

  test('helm test runs twice', step, async () => {
    for (let run = 0; run < 2; run++) {
      await release.passes(release.helm('test', `--filter name=${person}-check`));
      // Here, only the Pods of Jobs end.
      await release.failsUnrefused(release.helm('test', `--filter name=${person}-probe --timeout 2s`));
      if (run === 0) expect(await release.objects('pods')).toContain('probe');
    }
  });

  test(
    'helm rollback passes over a failed revision; a bystander can neither delete nor write the Secret',
    step,
    async () => {
      const same = [...COMMON, configMap('settings-1'), ...unrestorable(nodePort), configMap('left')];
      writeChart(release, ...same, web('web:3'), CLAIM);
      await release.approved();
      await release.failsUnrefused(release.upgrade('--wait --timeout 3s'));
      writeChart(release, ...same, web('web:4'), configMap('new'));
      const proposal = await release.approved();
      expect(followUpsOf(proposal).filter((one) => one.startsWith('revert'))).toEqual([
        'revert DELETE left',
        'revert UPDATE web',
      ]);
      expect(JSON.stringify(proposal.followUps)).toMatch(/the whole resulting object.*type: Recreate/);
      await release.passes(release.upgrade());

      for (const request of [
        `delete configmap ${person}-new`,
        `delete configmap ${person}-left`,
        `label secret sh.helm.release.v1.${person}.v4 a=b`,
      ])
        expect((await release.run(`kubectl ${request} -n shop --context ${UNBOUND_USER}`)).stderr).toContain(
          'denied the request',
        );

      await release.passes(release.helm('rollback', '4 --wait --timeout 60s'));
      expect(await release.running()).toBe('web:1 1');
      expect(await release.objects('configmaps')).toEqual(['capable', 'farewell', 'kept', 'settings-1', 'undo']);
    },
  );

  test('a corrected release takes the shared changes, and ends the first approval', step, async () => {
    const same = [...COMMON, configMap('settings-1'), ...unrestorable(nodePort), configMap('shared')];
    writeChart(release, ...same, web('web:typo'));
    const first = await release.approved();
    writeChart(release, ...same, web('web:5'));
    const corrected = await release.approved();
    expect(corrected.changes?.map(({ name }) => name)).toContain(`${person}-shared`);
    expect((await world.committee.proposal(first.id)).unused).toBe('REVOKED');
    await release.passes(release.upgrade('--wait --timeout 60s'));
    expect(await release.running()).toBe('web:5 1');
  });
});

test.each(['helm', 'helm4'] as const)(
  "%s renders an OCI chart, also with its own kinds and Flux's digest",
  { timeout: TIMEOUT_MS },
  async (tool) => {
    const pipeline = new Pipeline(world, 'alice', { helm: programs[tool] });
    const pool = JSON.stringify(manifest('example.org/v1', 'Pool', { name: 'main' }));
    writeChart(
      pipeline,
      ...COMMON,
      configMap('version', '{{ .Chart.Version }}'),
      `{{ if .Capabilities.APIVersions.Has "example.org/v1/Pool" }}\n${pool}\n{{ end }}`,
    );
    pipeline.write('chart/crds/pools.yaml', poolDefinition('example.org', { v1: {} }));
    await pipeline.passes('helm package chart');
    const { chart, digest } = await serveChart(readFileSync(join(pipeline.dir, 'web-1.0.0.tgz')));
    const propose = (ours: string, helms: string) =>
      pipeline.passes(`kubectl chain propose change --dry-run ${ours} --helm -- install web ${chart} -n shop ${helms}`);

    const plain = await propose('', '--skip-crds');
    expect([plain.includes('shop/web-capable'), plain.includes('pools')], plain).toEqual([true, false]);
    const forFlux = await propose(`--applied-by helmrelease/flux-system/web --oci-digest ${digest}`, '');
    expect(forFlux).toMatch(new RegExp(`1\\.0\\.0\\+${digest.slice('sha256:'.length).slice(0, 12)}\\b`));
    for (const text of ['shop/web-capable', 'shop/main', 'Helm Secrets of flux-system/web'])
      expect(forFlux).toContain(text);
  },
);

test('only the bystander was refused, and there is no finding', async () => {
  const refused = (await allProposals()).filter(({ origin }) => origin === 'refusal');
  expect(new Set(refused.map(({ requester }) => requester.user))).toEqual(new Set([UNBOUND_USER]));
  expect(await allFindings(world.committee.reader)).toEqual([]);
});
