import { pathOf } from '../../../../src/codec/object-path.ts';
import { Prng } from '../../../sim/world/prng.ts';
import { proposalIn } from '../../harness/committee.ts';
import { call, type KubeObject } from '../../harness/objects.ts';
import { MERGE_PATCH } from '../../mutations/rows/manifests.ts';
import { request, untilAnswered } from '../client.ts';
import { typeOf, type Kind } from '../kinds/catalogue.ts';
import { maybe, text, word } from '../kinds/kind.ts';
import { AUTHOR, WAIT_MS, type Run, type Subject } from '../run.ts';

/** One thing that a person or a tool does to an object. It may take several requests. */
export interface Act {
  readonly name: string;
  /** How often it is drawn, relative to the other acts for the kind. */
  readonly weight: number;
  /** Default: all kinds. */
  readonly isFor?: (kind: Kind) => boolean;
  /** True if it also creates the object. For other acts, a missing object is created first. */
  readonly creates?: boolean;
  readonly play: (actor: Actor) => Promise<unknown>;
}

export const only =
  (...kinds: readonly string[]) =>
  ({ kind }: Kind): boolean =>
    kinds.includes(kind);

interface Answer {
  readonly ok: boolean;
  readonly said: string;
  readonly object?: KubeObject;
}

/** One kubectl command can make several changes, and a controller can change the base of an approved one. */
const VOTES_MAX = 4;
const NEEDS_VOTES = /needs \d+ (more )?approval/;
const OURS = /kubectl-chain|etcdserver|rpc error/;

/** Sends the requests of one act, gets the votes that they need, and judges the answers. */
export class Actor {
  readonly run: Run;
  readonly subject: Subject;
  readonly random: Prng;
  readonly version: string;
  readonly #act: string;
  readonly #user: string;

  constructor(run: Run, subject: Subject, act: string, seed: number, user: string) {
    this.run = run;
    this.subject = subject;
    this.random = new Prng(seed);
    this.version = this.random.pick(subject.kind.versions);
    this.#act = act;
    this.#user = user;
  }

  get apiVersion(): string {
    const { group } = this.subject.kind;
    return group === '' ? this.version : `${group}/${this.version}`;
  }

  get path(): string {
    return this.pathOf(this.subject.name);
  }

  /** Without a name, of the collection. */
  pathOf(name = '', version = this.version): string {
    const { kind, namespace } = this.subject;
    return pathOf({ ...kind, version }, kind.namespaced ? namespace : '', name);
  }

  content(version = this.version): object {
    const { kind, name, namespace, seed } = this.subject;
    return kind.content({ name, namespace, version, random: this.random, fixed: new Prng(seed) });
  }

  /** Another one at each call. */
  manifest(metadata: object = {}): object {
    const { random, subject, apiVersion } = this;
    const labels = maybe(random, { release: word(random) });
    const annotations = maybe(random, { 'example.com/note': text(random) });
    return {
      apiVersion,
      kind: subject.kind.kind,
      metadata: { name: subject.name, labels, annotations, ...metadata },
      ...this.content(),
    };
  }

  async read(path = this.path): Promise<KubeObject | undefined> {
    const { status, object } = await request(this.run, 'GET', path);
    return status === 200 ? object : undefined;
  }

  create(metadata: object = {}): Promise<Answer> {
    return this.send('POST', this.pathOf(), this.manifest(metadata));
  }

  patch(body: object, contentType = MERGE_PATCH): Promise<Answer> {
    return this.send('PATCH', this.path, body, contentType);
  }

  send(
    method: string,
    path: string,
    body: object = {},
    contentType = method === 'PATCH' ? MERGE_PATCH : 'application/json',
  ): Promise<Answer> {
    return this.#judged(`${method} ${path}`, body, async () => {
      const init = { method, body, contentType, timeoutMs: WAIT_MS };
      const { status, message, object } = await call(this.run.playground, this.#user, path, init);
      return { ok: status < 300, said: `${status} ${message || (object.metadata?.resourceVersion ?? '')}`, object };
    });
  }

  kubectl(args: readonly string[], manifest?: object): Promise<Answer> {
    const all = [...args, `--namespace=${this.subject.namespace}`, ...(manifest ? ['--filename=-'] : [])];
    return this.#judged(`kubectl ${args.join(' ')}`, manifest, async () => {
      const options = { stdin: JSON.stringify(manifest ?? {}), timeoutMs: WAIT_MS };
      const { code, shown } = await this.run.playground.kubectl(this.#user, all, options);
      return { ok: code === 0, said: shown.trim() };
    });
  }

  async #judged(what: string, body: object | undefined, send: () => Promise<Answer>): Promise<Answer> {
    const { journal, written, writtenAtMs, isGoverned } = this.run;
    const { kind, name } = this.subject;
    const attempt = async (): Promise<Answer> => {
      writtenAtMs.set(name, [...(writtenAtMs.get(name) ?? []), Date.now()]);
      const one = await send();
      journal.note(name, `${this.#act}, by ${this.#user}: ${what}: ${one.said.slice(0, 300)}`, JSON.stringify(body));
      return one;
    };
    const answered = () => untilAnswered(this.run, attempt, ({ ok, said }) => (ok ? '' : said));
    const answer = await (this.#user === AUTHOR && isGoverned ? withVotes(this.run, answered) : answered());
    journal.count('requests');
    if (answer.ok) {
      if (isGoverned && !what.includes('dryRun')) written.add(typeOf(kind));
    } else if (OURS.test(answer.said)) journal.fail(`refused: ${kind.resource}`, name, answer.said);
    else journal.count('rejectedByKubernetes');
    return answer;
  }
}

function withVotes(run: Run, send: () => Promise<Answer>): Promise<Answer> {
  const answered = run.voting.then(async () => {
    for (let votes = 0; ; votes += 1) {
      const answer = await send();
      if (answer.ok || !NEEDS_VOTES.test(answer.said) || votes === VOTES_MAX) return answer;
      await run.committee.approve(proposalIn(answer.said), run.voters);
      run.journal.count('votes');
    }
  });
  run.voting = answered.catch(() => {});
  return answered;
}
