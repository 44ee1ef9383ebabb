/** Fills a company's log through the real API server, without a process for any step. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mapConcurrently } from '../../../src/review/chain/concurrency.ts';
import { loadProposals } from '../../../src/review/proposal/proposal.ts';
import { proposalIn } from '../../cluster/harness/committee.ts';
import { call, type ApiResult } from '../../cluster/harness/objects.ts';
import { inParts, inTurn, numbers, type Company, type Workplace } from './company.ts';

export const UNGOVERNED = 'sandbox';
const APPS_PER_NAMESPACE = 10;
const UNGOVERNED_OBJECTS = 200;
/** Far below the limit of open proposals. */
const RELEASES_AT_ONCE = 50;
const CLIENTS = 16;
const OVERLOADED = 429;
const ATTEMPTS_MAX = 20;

/** One user creates or changes one object. */
interface Write {
  readonly user: string;
  readonly collection: string;
  readonly object: { readonly metadata: { readonly name: string } };
}

export const deployment = (namespace: string, name: string, tag: number) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace },
  spec: {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'web', image: `nginx:1.${tag}` }] } },
  },
});

/** Each method adds what is missing to a total. */
export class History {
  readonly #company: Company;
  readonly #stored = new Set<string>();
  #releases = 0;
  #waiting = 0;

  constructor(company: Company) {
    this.#company = company;
  }

  /** A release is a refusal, two votes, and the same write again. */
  async release(total: number): Promise<void> {
    // Refusals of one user in one namespace would share a proposal, and the smallest team has two people.
    const length = Math.min(RELEASES_AT_ONCE, 2 * this.#company.workplaces.length);
    for (const part of inParts(numbers(this.#releases, total), length)) await this.#releaseTogether(part);
    this.#releases = total;
  }

  /** Refusals on which nobody votes. */
  async leaveOpen(total: number): Promise<void> {
    for (const i of numbers(this.#waiting, total)) {
      const { workplace, user } = this.#turn(i);
      proposalIn((await this.#send(settings(user, workplace.namespace, `waiting-${i}`, i))).message);
    }
    this.#waiting = total;
  }

  /** Ungoverned writes. */
  async record(total: number): Promise<void> {
    const { logSize } = (await this.#company.committee.head()).state;
    for (const part of inParts(numbers(logSize, total), UNGOVERNED_OBJECTS))
      await mapConcurrently(part, CLIENTS, (i) =>
        this.#store(settings(this.#turn(i).user, UNGOVERNED, `settings-${i % UNGOVERNED_OBJECTS}`, i)),
      );
  }

  /** The namespaces take turns, and so do the people in each. */
  #turn(index: number): { readonly workplace: Workplace; readonly user: string; readonly lap: number } {
    const { workplaces } = this.#company;
    const [workplace, lap] = [inTurn(workplaces, index), Math.floor(index / workplaces.length)];
    return { workplace, user: inTurn(workplace.team.members, lap), lap };
  }

  async #releaseTogether(indexes: readonly number[]): Promise<void> {
    const { committee } = this.#company;
    const refused = await mapConcurrently(indexes, CLIENTS, async (i) => {
      const { workplace, user, lap } = this.#turn(i);
      const { namespace, team } = workplace;
      const object = deployment(namespace, `app-${lap % APPS_PER_NAMESPACE}`, i);
      const write = { user, collection: `/apis/apps/v1/namespaces/${namespace}/deployments`, object };
      return { write, id: proposalIn((await this.#send(write)).message), voters: team.members.slice(0, 2) };
    });
    const byProposal = Map.groupBy(refused, ({ id }) => id);
    await committee.reader.freshness();
    const loaded = await loadProposals(committee.reader, [...byProposal.keys()], false);
    const ballots = loaded.flatMap(({ proposal }) =>
      [...new Set(byProposal.get(proposal.id)?.flatMap(({ voters }) => voters))].map((voter) => ({ voter, proposal })),
    );
    await mapConcurrently(ballots, CLIENTS, ({ voter, proposal }) => committee.vote(voter, proposal));
    await mapConcurrently(refused, CLIENTS, ({ write }) => this.#store(write));
  }

  async #store(write: Write): Promise<void> {
    const { status, message } = await this.#send(write);
    if (status >= 300) throw new Error(`${pathOf(write)}: ${status} ${message}`);
    this.#stored.add(pathOf(write));
  }

  /** Waits while the API server or the node is overloaded. */
  async #send(write: Write): Promise<ApiResult> {
    const { user, collection, object: body } = write;
    const [path, how] = this.#stored.has(pathOf(write))
      ? [pathOf(write), { method: 'PATCH', contentType: 'application/strategic-merge-patch+json' }]
      : [collection, { method: 'POST' }];
    const request = { ...how, body, headers: { 'impersonate-user': user } };
    for (let attempt = 1; ; attempt += 1) {
      const result = await call(this.#company.playground, 'admin', path, request);
      if (result.status < OVERLOADED || attempt === ATTEMPTS_MAX) return result;
      await sleep(1_000);
    }
  }
}

const pathOf = ({ collection, object }: Write): string => `${collection}/${object.metadata.name}`;

function settings(user: string, namespace: string, name: string, value: number): Write {
  const object = { metadata: { name }, data: { value: String(value) } };
  return { user, collection: `/api/v1/namespaces/${namespace}/configmaps`, object };
}
