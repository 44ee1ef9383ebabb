/**
 * P6: on a real node, the chain of one company and that of four pods come back from a drain, a wrong image and power failures without `uninstall`.
 * A governed change is attempted all the time and never passes, and no finding is made. Needs root.
 */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Machine } from '../install/machine/machine.ts';
import { localVolumes } from '../install/machine/volumes.ts';
import {
  assertRepaired,
  drain,
  GOVERNED_CHANGE,
  powerFailure,
  powerFailureWithDriver,
  wrongImage,
  type Site,
} from '../install/outages.ts';
import { People } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';

const EVENTS = { drain, wrongImage, powerFailure, powerFailureWithDriver };
const CREATE = 'kubectl create deployment web --image=localhost/pause:1 -n shop';
const JOIN = 'kubectl chain join production.invitation.json --yes';
const APPROVE = 'kubectl chain vote 1 --approve --yes';
const REFUSED = `kubectl create namespace shop && ! ${CREATE}`;
/** Observers wait for a late record before they report a change. */
const LATE_FINDINGS_MS = 60_000;

async function oneCompany(people: People): Promise<Site['operators']> {
  await people.must('bob', 'kubectl chain keys generate bob --org acme');
  await people.must('alice', 'kubectl chain init acme --me alice --member bob.descriptor.json --govern shop --yes');
  await people.must('alice', `${REFUSED} && ${APPROVE}`);
  await people.must('bob', `${JOIN} && ${APPROVE}`);
  return ['alice'];
}

async function fourPods(people: People): Promise<Site['operators']> {
  const orgs = ['alpha', 'beta', 'gamma', 'delta'] as const;
  await Promise.all(orgs.map((org) => people.must(org, `kubectl chain prepare ${org} --me ${org} --pod`)));
  await people.must('alpha', 'kubectl chain init --request *.request.json --govern shop --yes');
  for (const org of orgs) await people.must(org, JOIN);
  await people.must('alpha', `kubectl chain install --yes && ${REFUSED} && kubectl chain claim 1 --yes`);
  for (const org of ['beta', 'gamma']) await people.must(org, APPROVE);
  return orgs;
}

/** Returns the seconds from the start of each event until the chain is healthy again. */
async function playEvents(site: Site): Promise<ReadonlyMap<string, number>> {
  const [admin] = site.operators;
  await site.people.must(admin, `kubectl chain wait 1 --for=approved && ${CREATE}`);
  await assertRepaired(site);
  const over = new AbortController();
  const attempts = (async () => {
    // Nothing can be started while the machine is off.
    for (; !over.signal.aborted; await sleep(2_000))
      await site.people.run(admin, GOVERNED_CHANGE).catch(() => undefined);
  })();
  const seconds = new Map<string, number>();
  try {
    for (const [name, event] of Object.entries(EVENTS)) {
      const startedMs = performance.now();
      await event(site);
      await site.people.must(admin, 'kubectl rollout status deployment/web -n shop --timeout=120s');
      seconds.set(name, Math.round((performance.now() - startedMs) / 1_000));
      process.stderr.write(`repaired after ${name}: ${seconds.get(name)} s\n`);
    }
  } finally {
    over.abort();
    await attempts;
  }
  await sleep(LATE_FINDINGS_MS);
  await assertRepaired(site);
  return seconds;
}

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-repair-'));
  process.stderr.write(`a failure leaves its logs in ${folder}\n`);
  const { bin, image } = await compiledPrograms(folder);
  const figures: Record<string, number> = {};
  for (const [name, create] of Object.entries({ oneCompany, fourPods })) {
    const dir = join(folder, name);
    const machine = await Machine.start(dir, [image], [bin]);
    try {
      copyFileSync(join(dir, 'cluster', 'kubeconfig'), join(dir, 'kubeconfig'));
      writeFileSync(join(dir, 'passphrase'), 'correct horse\n');
      writeFileSync(join(dir, 'storage.json'), localVolumes(dir, 4));
      await machine.must('kubectl', 'apply', '--filename=storage.json');
      const people = new People(machine, dir, 'people');
      for (const [event, seconds] of await playEvents({ machine, dir, people, operators: await create(people) }))
        figures[`${name}.${event}Seconds`] = seconds;
    } finally {
      await machine.kill();
    }
  }
  rmSync(folder, { recursive: true, force: true });
  return figures;
}
