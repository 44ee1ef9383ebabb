import { createWebhook } from '../../webhook/index.ts';
import type { StorePorts } from '../etcd/service.ts';
import type { startObserver } from '../observer/observer.ts';
import type { HostOptions } from '../replica/host-options.ts';
import { ConsensusHost } from '../replica/host.ts';
import { nodeDisk, type Disk } from '../db/index.ts';

/** What a node is built from. `chain-node` always uses `realPorts`; tests wrap them to build faulty nodes. */
export interface NodePorts {
  readonly openHost: (options: HostOptions) => Promise<ConsensusHost>;
  readonly createWebhook: typeof createWebhook;
  /** Only nodes that observe load the observer. */
  readonly loadObserver: () => Promise<{ readonly startObserver: typeof startObserver }>;
  /** Changes the ports of the store, which only a node with a store loads. */
  readonly wrapStore?: (ports: StorePorts) => StorePorts;
  /** Holds the spool of the record webhook. */
  readonly spoolDisk: Disk;
}

export const realPorts: NodePorts = {
  openHost: (options) => ConsensusHost.open(options),
  createWebhook,
  loadObserver: () => import('../observer/observer.ts'),
  spoolDisk: nodeDisk,
};
