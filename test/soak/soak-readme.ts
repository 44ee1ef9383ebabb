/** P1, P4, P6: what the README says of daily use, outages and bypasses holds for its own installation, on a real node. Needs root. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { ownEtcd } from '../../tools/control-plane/components.ts';
import { layoutOf } from '../../tools/control-plane/layout.ts';
import { readState } from '../../tools/control-plane/state.ts';
import { Machine } from '../install/machine/machine.ts';
import { assertRepaired, GOVERNED_CHANGE, untilOutput, type Site } from '../install/outages.ts';
import { People, prepareSite } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';

async function protectCluster({ people }: Site): Promise<void> {
  await people.must('alice', 'kubectl create namespace shop && kubectl create namespace bank');
  for (const who of ['bob', 'carol']) await people.must(who, `kubectl chain keys generate ${who} --org acme`);
  await people.must(
    'alice',
    'kubectl chain init acme --me alice --govern shop --member bob.descriptor.json carol.descriptor.json --yes',
  );
  for (const who of ['bob', 'carol']) await people.must(who, 'kubectl chain join production.invitation.json --yes');
}

async function changeInTwoCommands(site: Site): Promise<void> {
  const { people } = site;
  await people.must(
    'alice',
    'kubectl create deployment web --image=localhost/pause:1 -n shop --dry-run=client -o yaml > web.yaml',
  );
  await Promise.all([
    people.must('alice', 'kubectl chain propose change -f web.yaml --apply --yes &> apply.log'),
    untilOutput(site, 'cat apply.log', (out) => out.includes('1 of 2: alice; waiting for bob or carol')).then(() =>
      people.must('bob', 'kubectl chain approve 1 --yes'),
    ),
  ]);
  await people.must('alice', 'kubectl rollout status deployment/web -n shop --timeout=120s');
  assert.match(await people.must('alice', `! ${GOVERNED_CHANGE}`), /GOVERNANCE_VOTES_REQUIRED/);
  await people.must('alice', 'kubectl create configmap elsewhere');
  assert.match(await people.must('carol', 'kubectl chain audit configmap/elsewhere -n default'), /ADMITTED/);
}

async function governBank({ people }: Site): Promise<void> {
  const govern = async (flags: string): Promise<void> => {
    const out = await people.must('alice', `kubectl chain propose govern bank ${flags} --yes`);
    const id = /proposal\/(\d+) proposed/.exec(out)?.[1];
    for (const who of ['alice', 'bob']) await people.must(who, `kubectl chain approve ${id} --yes`);
  };
  await govern('--mode warn');
  assert.match(await people.must('alice', 'kubectl create configmap rates -n bank'), /Warning:/);
  await govern('--exempt keda:keda-operator');
  assert.match(await people.must('alice', '! kubectl create configmap fees -n bank'), /GOVERNANCE_VOTES_REQUIRED/);
}

async function outage(site: Site): Promise<void> {
  const { people } = site;
  await people.must('alice', 'kubectl cordon node1 && kubectl delete pods --all -n chain');
  assert.match(await people.must('alice', `! ${GOVERNED_CHANGE}`), /failed calling webhook/);
  const writtenMs = Date.now();
  await people.must('alice', 'kubectl create configmap unrecorded && kubectl uncordon node1');
  await assertRepaired(site);
  const status = await people.must('carol', 'kubectl chain status -o json');
  const { gaps } = JSON.parse(status) as { gaps: { since: string; until: string }[] };
  assert.ok(
    gaps.some(({ since, until }) => Date.parse(since) <= writtenMs && writtenMs <= Date.parse(until)),
    status,
  );
}

/** Returns the seconds from the bypass until the plugin shows its finding. */
async function bypass(site: Site, command: string, kind: string): Promise<number> {
  await site.people.must('alice', command);
  const startedMs = performance.now();
  await untilOutput(site, 'kubectl chain audit --findings', (out) => new RegExp(`FIND +${kind} `).test(out));
  return Math.round((performance.now() - startedMs) / 1_000);
}

/** The API server can read objects that are stored as JSON. */
async function editInEtcd({ dir }: Site): Promise<string> {
  const { etcdctl } = await ensureBinaries(['etcdctl']);
  const layout = layoutOf(join(dir, 'cluster'));
  const { endpoint, caFile, certFile, keyFile } = ownEtcd(layout, readState(layout).etcdEndpoint);
  const put = `${etcdctl} --endpoints=${endpoint} --cacert=${caFile} --cert=${certFile} --key=${keyFile} put`;
  return `${GOVERNED_CHANGE} --dry-run=client -o json | ${put} /registry/deployments/shop/web`;
}

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-readme-'));
  process.stderr.write(`a failure leaves its logs in ${dir}\n`);
  const { bin, image } = await compiledPrograms(join(dir, 'image'));
  const machine = await Machine.start(dir, [image], [bin]);
  const figures: Record<string, number> = {};
  try {
    await prepareSite(machine, dir, 1);
    const site: Site = { machine, dir, people: new People(machine, dir, 'people'), operators: ['alice'] };
    for (const step of [protectCluster, changeInTwoCommands, governBank, outage]) await step(site);
    figures['etcdEditSeconds'] = await bypass(site, await editInEtcd(site), 'unattributed');
    const deletion = 'kubectl delete validatingwebhookconfiguration/kubectl-chain';
    figures['deletedGateSeconds'] = await bypass(site, deletion, 'webhook');
  } finally {
    await machine.kill();
  }
  rmSync(dir, { recursive: true, force: true });
  return figures;
}
