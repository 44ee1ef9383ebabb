import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { caBundleOf } from '../../core/chain/session.ts';
import { firstLine } from '../../core/chain/signing-key.ts';
import { flagsOf } from '../../core/cluster/kube-api.ts';
import { PortForwards } from '../../core/cluster/port-forwards.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { isEndpoint } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** The broker waits five seconds for a block each time. */
const PUTS_MAX = 12;

export interface BrokerOptions extends GlobalOptions {
  readonly broker: string;
  readonly brokerUser: string;
  readonly brokerPasswordFile: string;
  readonly brokerCa?: string;
}

const catalogueSchema = z.object({
  services: z.tuple([z.object({ id: z.string(), plans: z.array(z.object({ id: z.string(), name: z.string() })) })]),
});
const instanceSchema = z.object({ plan_id: z.string(), kubectl_chain_bindings: z.array(z.string()) });
const bindingSchema = z.object({
  credentials: z.record(z.string(), z.string()),
  metadata: z.object({ expires_at: z.string() }),
  parameters: z.object({ expires_in: z.string() }).optional(),
});
export type BrokerBinding = z.infer<typeof bindingSchema>;

/** The side of a platform in the Open Service Broker API, for one instance. Throws BROKER_UNREACHABLE, BROKER_REFUSED. */
export class BrokerClient {
  readonly #url: URL;
  readonly #auth: string;
  readonly #ca: string | undefined;
  readonly #instance: string;
  readonly #timeoutMs: number;
  readonly #forwards: PortForwards;

  constructor(terminal: Terminal, options: BrokerOptions, instance: string, timeoutMs: number) {
    if (!isEndpoint(options.broker)) throw usageError('--broker: must be an https URL');
    this.#url = new URL(options.broker);
    this.#auth = `${options.brokerUser}:${firstLine(options.brokerPasswordFile).trim()}`;
    this.#ca = options.brokerCa === undefined ? undefined : caBundleOf(options.brokerCa);
    this.#instance = `service_instances/${encodeURIComponent(instance)}`;
    this.#timeoutMs = timeoutMs;
    this.#forwards = new PortForwards(terminal.env, flagsOf(options), timeoutMs);
  }

  close(): void {
    this.#forwards.close();
  }

  async service(): Promise<z.infer<typeof catalogueSchema>['services'][0]> {
    return this.#read(catalogueSchema, await this.#send('GET', 'catalog')).services[0];
  }

  /** The id of its plan, and the numbers of the bindings that `bind` has made; undefined if the instance does not exist. */
  async instance(): Promise<{ readonly plan: string; readonly bindings: readonly number[] } | undefined> {
    const answer = await this.#send('GET', this.#instance);
    if (answer.status === 404) return undefined;
    const { plan_id: plan, kubectl_chain_bindings: ids } = this.#read(instanceSchema, answer);
    return { plan, bindings: ids.filter((id) => /^[1-9]\d{0,8}$/.test(id)).map(Number) };
  }

  async provision(body: object): Promise<void> {
    this.#read(z.object({}), await this.#put(this.#instance, body));
  }

  async update(body: object): Promise<void> {
    this.#read(z.object({}), await this.#send('PATCH', this.#instance, body));
  }

  async binding(id: number): Promise<BrokerBinding | undefined> {
    const answer = await this.#send('GET', `${this.#instance}/service_bindings/${id}`);
    return answer.status === 404 ? undefined : this.#read(bindingSchema, answer);
  }

  async bind(id: number, body: object): Promise<BrokerBinding> {
    return this.#read(bindingSchema, await this.#put(`${this.#instance}/service_bindings/${id}`, body));
  }

  /** Deletes a binding, or without one the instance. False if there was none. */
  async delete(ids: Readonly<Record<string, string>>, binding?: number): Promise<boolean> {
    const path = binding === undefined ? this.#instance : `${this.#instance}/service_bindings/${binding}`;
    const answer = await this.#send('DELETE', `${path}?${new URLSearchParams(ids).toString()}`);
    if (answer.status !== 410) this.#read(z.object({}), answer);
    return answer.status !== 410;
  }

  async #put(path: string, body: object): Promise<Answer> {
    for (let times = 0; times < PUTS_MAX; times += 1) {
      const answer = await this.#send('PUT', `${path}?accepts_incomplete=true`, body);
      if (answer.status !== 202) return answer;
    }
    const { json } = await this.#send('GET', `${path}/last_operation`);
    throw new ChainError('BROKER_REFUSED', { status: 202, description: descriptionOf(json) });
  }

  #read<T>(schema: z.ZodType<T>, { status, json }: Answer): T {
    const parsed = schema.safeParse(json);
    if (status < 300 && parsed.success) return parsed.data;
    throw new ChainError('BROKER_REFUSED', { status, description: descriptionOf(json) });
  }

  async #send(method: string, path: string, body?: object): Promise<Answer> {
    const { hostname, port, origin } = this.#url;
    try {
      const forwarded = await this.#forwards.portTo(hostname, Number(port || 443));
      const options = {
        ...(forwarded === undefined ? {} : { hostname: '127.0.0.1', port: forwarded, servername: hostname }),
        ...{ method, path: `/v2/${path}`, auth: this.#auth, ca: this.#ca, agent: false },
        headers: { 'x-broker-api-version': '2.17', ...(body && { 'content-type': 'application/json' }) },
        signal: AbortSignal.timeout(this.#timeoutMs),
      };
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request(origin, options, resolve).on('error', reject).end(JSON.stringify(body));
      });
      return { status: response.statusCode ?? 0, json: jsonOrNothing(await text(response)) };
    } catch (cause) {
      throw new ChainError('BROKER_UNREACHABLE', { url: origin, reason: (cause as Error).message }, { cause });
    }
  }
}

interface Answer {
  readonly status: number;
  readonly json: unknown;
}

/** The error of the parser would show a part of the text, which may have a password. */
function jsonOrNothing(answer: string): unknown {
  try {
    return JSON.parse(answer);
  } catch {
    return undefined;
  }
}

const descriptionOf = (json: unknown): string =>
  z.object({ description: z.string() }).safeParse(json).data?.description ??
  'the response is not from chain-node broker';
