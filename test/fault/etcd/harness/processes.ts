import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../../../tools/control-plane/ports.ts';
import { planStores, type StorePlan } from '../../../unit/etcd/stores.ts';
import { LinkProxy } from '../../harness/link-proxy.ts';
import type { NodePlan } from './child-node.ts';
import type { Certificates, Endpoint } from './endpoint.ts';

export const HONEST = [0, 1, 2];
export const LIAR = 3;
export const ALL = [...HONEST, LIAR];

/** A store of four processes without a main chain, one of which lies about its height and signs anything. Their links go through this process. */
export class StoreProcesses {
  readonly orgs: readonly string[];
  readonly endpoints: readonly Endpoint[];
  readonly links: LinkProxy;
  /** The output of the liar. */
  said = '';
  readonly #common: Pick<NodePlan, 'plan' | 'addresses' | 'defect'>;
  readonly #children = new Map<number, ChildProcess>();

  /** `defect` is planted in the other three. */
  static async start(certificates: Certificates, defect?: NodePlan['defect']): Promise<StoreProcesses> {
    const endpoints = (await freePorts(ALL.length)).map((port) => certificates.endpoint(port));
    const nodes = new StoreProcesses(await planStores(), endpoints, await freePorts(ALL.length), defect);
    await nodes.links.start();
    nodes.start(ALL);
    return nodes;
  }

  private constructor(plan: StorePlan, endpoints: Endpoint[], proxyPorts: number[], defect: NodePlan['defect']) {
    const ends = plan.nodes.map(({ validator: { id, peerAddress } }, node) => ({
      org: id,
      port: Number(peerAddress.split(':')[1]),
      proxyPort: proxyPorts[node]!,
      pid: () => this.#children.get(node)?.pid,
    }));
    this.orgs = ends.map(({ org }) => org);
    this.endpoints = endpoints;
    this.links = new LinkProxy(ends);
    const addresses = Object.fromEntries(ends.map(({ org, proxyPort }) => [org, `127.0.0.1:${proxyPort}`]));
    this.#common = { plan, addresses, defect };
  }

  start(nodes: readonly number[]): void {
    for (const index of nodes) {
      const plan = {
        ...this.#common,
        index,
        endpoint: this.endpoints[index],
        ...(index === LIAR && { defect: 'lies' }),
      };
      const program = join(import.meta.dirname, 'child-node.ts');
      const child = spawn(process.execPath, [program], { stdio: ['pipe', 'pipe', 'inherit'] });
      child.stdin.write(`${JSON.stringify(plan)}\n`);
      child.stdout.on('data', (text: Buffer) => (this.said += text.toString()));
      this.#children.set(index, child);
    }
  }

  /** SIGKILL. @throws Error if one of them had ended by itself. */
  async kill(nodes: readonly number[]): Promise<void> {
    const killed = nodes.map(async (node) => {
      const child = this.#children.get(node);
      this.#children.delete(node);
      if (child?.kill('SIGKILL') === false) throw new Error(`node ${node} has ended by itself`);
      if (child) await once(child, 'exit');
    });
    await Promise.all(killed);
  }

  async stop(): Promise<void> {
    await Promise.all([this.kill(ALL), this.links.stop()]);
    rmSync(this.#common.plan.dir, { recursive: true, force: true });
  }
}
