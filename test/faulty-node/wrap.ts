import type { Mesh } from '../../src/net/index.ts';
import type { NodePorts } from '../../src/node/ports.ts';
import type { PeerHandlers } from '../../src/ports/network.ts';
import { realWorld, type HostOptions, type HostWorld } from '../../src/replica/host-options.ts';
import type { ConsensusHost } from '../../src/replica/host.ts';
import type { WebhookOptions } from '../../webhook/index.ts';
import type { KillPoint } from './abci.ts';

export interface FaultContext {
  /** Notes in the node's log that the fault had an effect. */
  readonly acted: () => void;
  /** Whether the test has set this trigger while the node runs. */
  readonly isTriggered: (trigger: Trigger) => boolean;
  /** Sets it to `none`, also for the next process. */
  readonly resetTrigger: () => void;
}

export type Trigger =
  'none' | 'disk-hangs' | 'withholds' | 'before-submit' | 'after-submit' | 'after-decision' | KillPoint;

/** Turns the ports of a node into those of a faulty one. */
export type Fault = (ports: NodePorts, context: FaultContext) => NodePorts;

/** `target` with some members replaced. A spread would lose the methods and getters of a class. */
export function overriding<T extends object>(target: T, overrides: Partial<NoInfer<T>>): T {
  return new Proxy(target, {
    get: (_, key) => {
      if (Object.hasOwn(overrides, key)) return overrides[key as keyof T];
      const value: unknown = Reflect.get(target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

export function withWebhook(ports: NodePorts, change: (options: WebhookOptions) => Partial<WebhookOptions>): NodePorts {
  return { ...ports, createWebhook: (options) => ports.createWebhook({ ...options, ...change(options) }) };
}

/** Changes the host as the node's services see it. */
export function withHost(ports: NodePorts, change: (host: ConsensusHost) => Partial<ConsensusHost>): NodePorts {
  const openHost: NodePorts['openHost'] = async (options) => {
    const host = await ports.openHost(options);
    return overriding(host, change(host));
  };
  return { ...ports, openHost };
}

/** Changes the disk, network or state machine below the host. */
export function withWorld(
  ports: NodePorts,
  change: (world: HostWorld, options: HostOptions) => Partial<HostWorld>,
): NodePorts {
  const openHost: NodePorts['openHost'] = (options) => {
    const { world = realWorld } = options;
    return ports.openHost({ ...options, world: { ...world, ...change(world, options) } });
  };
  return { ...ports, openHost };
}

/** Changes what the node sends to its peers, and asks of them. */
export function withMesh(ports: NodePorts, change: (mesh: Mesh, options: HostOptions) => Partial<Mesh>): NodePorts {
  return withWorld(ports, (world, host) => ({
    createMesh: (options) => {
      const mesh = world.createMesh(options);
      return overriding(mesh, change(mesh, host));
    },
  }));
}

/** Changes what the node does with the messages and requests of its peers. */
export function withHandlers(
  ports: NodePorts,
  change: (handlers: PeerHandlers, options: HostOptions) => Partial<PeerHandlers>,
): NodePorts {
  return withWorld(ports, (world, host) => ({
    createMesh: ({ handlers, ...options }) =>
      world.createMesh({ ...options, handlers: overriding(handlers, change(handlers, host)) }),
  }));
}

export const forever = (): Promise<never> => new Promise(() => undefined);
