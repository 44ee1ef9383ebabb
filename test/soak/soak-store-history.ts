import { join } from 'node:path';
import { Certificates } from '../fault/etcd/harness/endpoint.ts';
import { FAULTS } from '../fault/etcd/harness/faults.ts';
import { objectionTo, Recording } from '../fault/etcd/harness/history.ts';
import { HONEST, StoreProcesses } from '../fault/etcd/harness/processes.ts';
import { seededRandom } from '../seed.ts';

const HISTORIES = Number(process.env['SOAK_STORE_HISTORIES'] ?? 20);
/** The checker's time grows quickly with the requests that got no answer, so many short histories test more than a long one. */
const FAULTS_PER_HISTORY = 8;

/**
 * The store is linearizable, and its watches keep etcd's guarantees: twenty histories under random faults, with one node that lies. First, a store whose
 * reads do not ask the other nodes must fail the same check.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const planted = await run([FAULTS['a node that is cut off']], 'reads-own-copy');
  if (!planted.objection?.includes('Linearization failed')) throw new Error('the checker did not find stale reads');

  const random = seededRandom();
  let writes = 0;
  for (let i = 0; i < HISTORIES; i++) {
    const result = await run(Array.from({ length: FAULTS_PER_HISTORY }, () => random.pick(Object.values(FAULTS))));
    if (result.objection !== undefined) throw new Error(`history ${i}: ${result.objection}`);
    writes += result.writes;
  }
  return { histories: HISTORIES, faults: HISTORIES * FAULTS_PER_HISTORY, writes };
}

const victims = seededRandom();

async function run(faults: readonly (typeof FAULTS)[keyof typeof FAULTS][], defect?: 'reads-own-copy') {
  const certificates = await new Certificates().issue();
  const file = join(certificates.dir, 'history.json');
  const nodes = await StoreProcesses.start(certificates, defect);
  using clients = await Recording.start(nodes.endpoints.slice(0, HONEST.length), file);
  try {
    await clients.progress(HONEST);
    for (const fault of faults) await fault(nodes, clients, victims.pick(HONEST));
    await clients.finish();
  } finally {
    await nodes.stop();
  }
  const objection = await objectionTo(file);
  // Otherwise the folder has the history, and porcupine's picture of it.
  if (objection === undefined || defect !== undefined) certificates[Symbol.dispose]();
  return { objection, writes: clients.count('write', HONEST) };
}
