import { userOf, type Subject } from '../../../src/review/cluster/rbac.ts';
import type { PairFiles } from '../../../tools/control-plane/layout.ts';
import { createHttpsClient, type RequestInit, type Response } from '../../../tools/control-plane/request.ts';
import type { Playground } from '../../../tools/playground/playground.ts';

type Transport = (path: string, init: RequestInit) => Promise<Response>;

/** RBAC, Pod Security or the gate said no. Any other failure is a mistake of the test. */
export class Refusal extends Error {}

/** Sends raw requests with one credential. */
export class Actor {
  readonly user: string;
  readonly #transport: Transport;

  private constructor(user: string, transport: Transport) {
    this.user = user;
    this.#transport = transport;
  }

  static ofUser({ cluster }: Playground, subject: Subject): Actor {
    const user = userOf(subject)!;
    return new Actor(user, (path, init) => cluster.request(path, init, user));
  }

  static ofCertificate({ cluster }: Playground, user: string, files?: PairFiles): Actor {
    return new Actor(user, (path, init) => {
      const client = createHttpsClient(cluster.apiServerUrl, cluster.caFile, files);
      return client.request(path, init).finally(() => client.close());
    });
  }

  static ofToken(playground: Playground, user: string, token: string): Actor {
    return Actor.ofCertificate(playground, user).withHeaders({ authorization: `Bearer ${token}` });
  }

  withHeaders(headers: Readonly<Record<string, string>>): Actor {
    return new Actor(this.user, (path, init) =>
      this.#transport(path, { ...init, headers: { ...init.headers, ...headers } }),
    );
  }

  /** @throws Refusal for 403, Error for any other failure. */
  async send<T = object>(method: string, path: string, body?: object, contentType = 'application/json'): Promise<T> {
    const { status, text } = await this.#transport(path, { method, body, contentType });
    if (status >= 300) throw new (status === 403 ? Refusal : Error)(`${method} ${path}: ${status} ${text}`);
    return JSON.parse(text) as T;
  }

  patch(path: string, body: object): Promise<object> {
    return this.send('PATCH', path, body, 'application/strategic-merge-patch+json');
  }

  apply(path: string, body: object): Promise<object> {
    return this.send('PATCH', `${path}?fieldManager=test`, body, 'application/apply-patch+yaml');
  }
}

export function ignoreRefusal(error: unknown): false {
  if (error instanceof Refusal) return false;
  throw error;
}

/** Stops at the first choice that works. @throws Refusal if all are refused. */
export async function withAnyOf<T>(choices: readonly T[], attempt: (choice: T) => Promise<unknown>): Promise<void> {
  for (const choice of choices) if (await attempt(choice).then(() => true, ignoreRefusal)) return;
  throw new Refusal(`refused for each of ${JSON.stringify(choices)}`);
}
