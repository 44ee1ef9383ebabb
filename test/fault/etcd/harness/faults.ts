/** Each fault hits a store under load, and is over when clients succeed at all honest nodes again. */
import { EtcdClient } from './client.ts';
import { until, type Recording } from './history.ts';
import { ALL, HONEST, LIAR, type StoreProcesses } from './processes.ts';

type Fault = (nodes: StoreProcesses, clients: Recording, victim: number) => Promise<void>;

const except = (victim: number): number[] => HONEST.filter((node) => node !== victim);

export const FAULTS = {
  async 'kill -9 of one node'(nodes, clients, victim) {
    await nodes.kill([victim]);
    await clients.progress(except(victim));
    nodes.start([victim]);
    await clients.progress(HONEST);
  },

  async 'kill -9 of all nodes'(nodes, clients) {
    await nodes.kill(ALL);
    nodes.start(ALL);
    await clients.progress(HONEST);
  },

  /** The victim must not believe the liar that nothing has happened. */
  async 'a node that reaches only the liar'(nodes, clients, victim) {
    for (const other of except(victim)) nodes.links.cut(nodes.orgs[victim]!, nodes.orgs[other]!);
    await clients.progress(except(victim));
    nodes.links.heal();
    await clients.progress(HONEST);
  },

  async 'a node that is cut off'(nodes, clients, victim) {
    nodes.links.partition([nodes.orgs[victim]!]);
    await clients.progress(except(victim));
    await clients.progress(except(victim));
    nodes.links.heal();
    await clients.progress(HONEST);
  },

  async 'two halves'(nodes, clients, victim) {
    nodes.links.partition([nodes.orgs[victim]!, nodes.orgs[LIAR]!]);
    for (const node of HONEST) {
      using client = new EtcdClient(nodes.endpoints[node]!);
      await until(`node ${node} to miss its quorum`, async () => (await client.call('Status', {})).leader === 0);
    }
    nodes.links.heal();
    await clients.progress(HONEST);
  },
} satisfies Record<string, Fault>;
