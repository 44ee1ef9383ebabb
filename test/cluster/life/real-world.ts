import { setTimeout as sleep } from 'node:timers/promises';
import type { Verification } from '../../../cmd/kubectl-chain/audit/evidence/verification.ts';
import {
  FIELDS,
  isSame,
  text as textOf,
  USERS,
  withFields,
  type Field,
  type Name,
  type Setting,
  type State,
  type User,
} from '../../life/company.ts';
import type { Answer, Change, Plan, Request, Review, Timing, World } from '../../life/world.ts';
import { openFindings } from '../harness/findings.ts';
import { until } from '../harness/outage.ts';
import { WAIT_MS, type Company } from './company.ts';
import { NAMES, objectName, Objects, titleOf } from './objects.ts';
import { proposeArguments } from './proposing.ts';
import { reviewOf } from './review.ts';
import { runRollback } from './rollback-commands.ts';
import { installRefusingWebhook, REFUSAL, type Refusing } from './unstored.ts';

export type Periods = Omit<Timing, 'marginMs'>;

/** The gate admits every dry run, and says in a warning what it would answer. */
const WOULD_ADMIT = / is (approved|allowed) | needs no votes/;
const proposalIn = (text: string): { proposal?: number } => {
  const [, id] = /proposal\/(\d+)/.exec(text) ?? [];
  return id === undefined ? {} : { proposal: Number(id) };
};

const changedFields = (from: State | null, to: State | null): readonly Field[] =>
  FIELDS.filter((field) => from === null || to === null || from[field] !== to[field]);

/** A new namespace of the company. People use the plugin; tools are plain requests with their own credentials, unless an act names a command. */
export class RealWorld implements World {
  readonly timing: Timing;
  readonly namespace: string;
  /** Governed writes that the oracle does not count: those of each autoscaler, and those under `--mode warn`. */
  ownWrites = 0;
  readonly #company: Company;
  readonly #objects: Objects;
  /** How long the slowest of each has taken. The chain's time of it lies somewhere in between. */
  readonly #longestMs = { event: 0, probe: 0 };
  /** Objects with an open finding, and their fields that were written around the gate and not overwritten since. */
  readonly #bypassed = new Map<Name, readonly Field[]>();
  readonly #approved: number[] = [];
  /** First uses that were not stored. Observers report these only after a minute. */
  readonly #unstored = new Set<string>();
  /** Until the next write of the object, or the next vote on its state. `verify` is the slowest check. */
  readonly #verified = new Map<Name, Verification>();
  readonly #setting: Setting | undefined;
  #refusing: Refusing | undefined;
  #onlyWarns = false;

  constructor(company: Company, namespace: string, periods: Periods, setting?: Setting) {
    this.#setting = setting;
    const longestMs = this.#longestMs;
    this.namespace = namespace;
    this.#company = company;
    this.#objects = new Objects(company, namespace);
    // A slow machine widens the margin, so it makes the oracle say less, and never something wrong.
    this.timing = {
      ...periods,
      get marginMs() {
        return 1_000 + longestMs.event + longestMs.probe;
      },
    };
  }

  now(): number {
    return Date.now();
  }

  pass(ms: number): Promise<void> {
    return sleep(ms);
  }

  async read(name: Name): Promise<State | null> {
    return this.#objects.state(name);
  }

  async uid(name: Name): Promise<string | undefined> {
    return this.#objects.uid(name);
  }

  async probe(request: Request): Promise<Answer> {
    const { status, text, headers } = await this.#timed('probe', () => this.#objects.write(request, '?dryRun=All'));
    if (status >= 300) throw new Error(`the dry run of ${JSON.stringify(request)} fails: ${text}`);
    const [, warning] = /kubectl-chain: ([^"]*)/.exec(String(headers['warning'])) ?? [];
    if (warning === undefined) return { isAdmitted: true };
    return WOULD_ADMIT.test(warning) ? { isAdmitted: true, ...proposalIn(warning) } : { isAdmitted: false };
  }

  send(request: Request): Promise<Answer> {
    return this.#timed('event', async () => {
      const written = changedFields(this.#objects.state(request.name), request.to);
      const isPartial = request.via === 'scale' || written.join() === 'restartedAt';
      const left = this.#bypassed.get(request.name)?.filter((field) => !written.includes(field));
      const isVoted = left !== undefined && (await this.probe(request)).proposal !== undefined;
      const refusal = await this.#write(request);
      if (refusal !== undefined) return refusalOf(refusal);
      if (this.#onlyWarns) this.ownWrites += 1;
      // Controllers write what the StatefulSet owns.
      for (const name of request.name === 'db' ? NAMES : [request.name]) this.#verified.delete(name);
      await this.#objects.settle();
      const stored = this.#objects.state(request.name);
      if (
        request.command !== undefined &&
        !isSame(stored && request.to && withFields(stored, request.to, ['owner']), request.to)
      )
        throw new Error(`${request.command} has left ${request.name} ${textOf(stored)}, and not ${textOf(request.to)}`);
      await this.#untilReported();
      if (!isPartial && (isVoted || left?.length === 0)) this.#bypassed.delete(request.name);
      else if (left !== undefined) this.#bypassed.set(request.name, left);
      await this.#untilFindingsSettled();
      return { isAdmitted: true };
    });
  }

  /** Returns the message if it is refused. */
  async #write(request: Request): Promise<string | undefined> {
    if (request.command === undefined) {
      const { status, text } = await this.#objects.write(request);
      return status >= 300 ? text : undefined;
    }
    const { code, shown } = await runRollback(
      this.#company,
      this.namespace,
      request,
      this.#objects.state(request.name),
    );
    return code === 0 ? undefined : shown;
  }

  async sendUnstored(request: Request): Promise<Answer> {
    const refusing = (this.#refusing ??= await installRefusingWebhook(this.#company, this.namespace));
    const answer = await this.#timed('event', () => refusing(() => this.#objects.write(request)));
    for (const use of await this.#unreported()) this.#unstored.add(use);
    return answer.text.includes(REFUSAL) ? { isAdmitted: true } : refusalOf(answer.text);
  }

  autoscale(name: Name, replicas: number): Promise<void> {
    this.#verified.delete(name);
    this.ownWrites += 2;
    return this.#objects.autoscale(name, replicas);
  }

  async propose(plan: Plan): Promise<number | undefined> {
    const { namespace, timing } = this;
    const { dir } = this.#company.playground;
    const live = (name: Name) => this.#objects.state(name);
    const args = proposeArguments(plan, { dir, namespace, live, finishMs: timing.finishMs });
    if (args === undefined) return undefined;
    const withHelm = await this.#company.helmEnvironment();
    const { code, stdout, shown } = await this.#company.run(plan.author, ['propose', ...args], '', withHelm);
    // Another proposal has one of these changes.
    if (shown.includes('[CLI_OTHER_TERMS]')) return undefined;
    if (code !== 0) throw new Error(`kubectl chain propose ${args.join(' ')}\n${shown}`);
    const proposal = Math.max(0, ...stdout.matchAll(/proposal\/(\d+)/g).map(([, id]) => Number(id)));
    if (proposal === 0 || this.#approved.includes(proposal)) return undefined;
    // The plugin leaves out what needs no vote, or what another proposal has. The oracle would not know that.
    if ((await this.#company.committee.proposal(proposal)).changeCount === plan.changes.length) return proposal;
    await this.#company.must(plan.author, ['withdraw', String(proposal), '--yes']);
    return undefined;
  }

  async approve(proposal: number): Promise<Review> {
    this.#approved.push(proposal);
    const json = await this.#company.show(proposal);
    const printed = await this.#timed('event', () => this.#company.approve(proposal));
    return reviewOf(json, printed);
  }

  reject(proposal: number): Promise<void> {
    return this.#timed('event', async () => {
      for (const member of ['alice', 'carol', 'dave', ...(this.#company.isShared ? ['erin'] : [])])
        await this.#company.run(member, ['vote', String(proposal), '--reject', '--reason=no', '--yes']);
    });
  }

  async withdraw(proposal: number, author: User): Promise<void> {
    await this.#timed('event', () => this.#company.run(author, ['withdraw', String(proposal), '--yes']));
  }

  async grantAccess(user: User): Promise<() => Promise<void>> {
    const access = ['access', `--namespace=${this.namespace}`, '--allow=restart,scale', '--reason=INC-7'];
    const proposal = await this.#company.decide(access, user);
    return async () => {
      await this.#company.must(user, ['withdraw', String(proposal), '--yes']);
    };
  }

  async breakGlass(change: Change): Promise<boolean> {
    const open = ['open', titleOf(change.name), `--namespace=${this.namespace}`, '--incident=INC-7', '--uses=1'];
    const { code, shown } = await this.#company.run('carol', ['breakglass', ...open, '--yes']);
    if (code !== 0 && shown.includes('ratif')) return false;
    // Its only use closes it.
    if (code === 0 && (await this.send({ ...change, user: 'carol' })).isAdmitted) return true;
    throw new Error(`break-glass does not admit a change of ${change.name}: ${shown}`);
  }

  async openIncident(incident: string, uses: number, widenedTo?: Name): Promise<boolean> {
    const open = [
      'breakglass',
      'open',
      `--namespace=${this.namespace}`,
      `--incident=${incident}`,
      `--uses=${uses}`,
      '--yes',
    ];
    const { code, shown } = await this.#company.run('carol', open);
    if (code !== 0 && shown.includes('ratif')) return false;
    if (code !== 0) throw new Error(shown);
    if (widenedTo !== undefined) await this.#company.must('carol', [...open, titleOf(widenedTo)]);
    return true;
  }

  async closeIncident(incident: string): Promise<number> {
    const { committee } = this.#company;
    await this.#company.must('carol', ['breakglass', 'close', '--yes']);
    const live = await Promise.all((await committee.liveProposals()).map((id) => committee.proposal(id)));
    return live.filter(({ reason }) => reason === incident).length;
  }

  async writeAround(change: Change, how: 'outage' | 'etcd'): Promise<void> {
    const repair = async (): Promise<void> => {
      const { status, text } = await this.#objects.write({ ...change, user: 'carol' });
      if (status >= 300) throw new Error(`the repair of ${change.name} is refused: ${text}`);
    };
    const written = changedFields(this.#objects.state(change.name), change.to);
    const before = await this.#foundVersions(change.name);
    await (how === 'etcd' ? this.#objects.putIntoEtcd(change) : this.#company.duringOutage(repair));
    this.#verified.clear();
    await this.#objects.settle();
    const isFound = async (): Promise<boolean> => (await this.#foundVersions(change.name)) > before;
    await until(`a finding lists ${change.name}`, isFound, WAIT_MS);
    this.#bypassed.set(change.name, [...(this.#bypassed.get(change.name) ?? []), ...written]);
  }

  ratify(): Promise<readonly string[]> {
    this.#bypassed.clear();
    this.#verified.clear();
    return this.#company.ratify();
  }

  async removeBob(): Promise<void> {
    await this.#company.decide(['member', `--delete=${this.#company.companyOf('bob')}/bob`]);
  }

  govern(): Promise<void> {
    this.#verified.clear();
    const isPolicyKept = this.#onlyWarns;
    this.#onlyWarns = false;
    if (isPolicyKept) return this.#company.enforce(this.namespace);
    return this.#company.govern(this.namespace, { deadlines: this.timing, setting: this.#setting });
  }

  ungovern(how?: 'warn'): Promise<void> {
    this.#onlyWarns = how === 'warn';
    return this.#company.ungovern(this.namespace, how);
  }

  async whoCan(): Promise<readonly User[]> {
    type Tables = Record<'items' | 'rights', readonly { subject: string }[]>;
    const { items, rights } = await this.#company.json<Tables>(['who-can', this.namespace]);
    const listed = [...items, ...rights].map(({ subject }) => subject.split(/[ /:]/).at(-1));
    return USERS.filter((user) => listed.includes(user));
  }

  async isAccepted(name: Name): Promise<boolean | undefined> {
    const verified = this.#verified.get(name) ?? (await this.verify(name));
    this.#verified.set(name, verified);
    const { outcome, proposal, adopted, unapproved = [] } = verified;
    // As for an adopted object that a controller has changed.
    if (outcome === 'BODY_UNAVAILABLE') return undefined;
    return outcome === 'MATCH' && (typeof proposal === 'number' || adopted === true) && unapproved.length === 0;
  }

  verify(name: Name): Promise<Verification> {
    return this.#company.json(['verify', titleOf(name), `--namespace=${this.namespace}`]);
  }

  /** An approval serves retries until an observer has reported its first use. */
  async #untilReported(): Promise<void> {
    const isReported = async (): Promise<boolean> => (await this.#unreported()).every((use) => this.#unstored.has(use));
    await until('observers have reported each first use', isReported, WAIT_MS);
  }

  async #unreported(): Promise<readonly string[]> {
    const proposals = await Promise.all(this.#approved.map((id) => this.#company.committee.proposal(id)));
    return proposals.flatMap(({ id, changes }) =>
      changes.flatMap(({ state }, index) => (state === 'RESERVED' ? [`${id}/${index}`] : [])),
    );
  }

  /** A vote must not race with the observer that reports a repair. */
  async #untilFindingsSettled(): Promise<void> {
    const names = [...this.#bypassed.keys()].map(objectName);
    const isSettled = async (): Promise<boolean> =>
      (await openFindings(this.#company.committee.reader)).every(
        ({ kind, objects }) => kind !== 'unattributed' || objects.some(({ name }) => names.includes(name)),
      );
    await until('only objects that were written around the gate have a finding', isSettled, WAIT_MS);
  }

  /** How many versions of the object the open findings list, once observers have compared all other objects. */
  async #foundVersions(name: Name): Promise<number> {
    return (await openFindings(this.#company.committee.reader))
      .filter(({ kind, reports }) => kind === 'unattributed' && reports[0]?.throughVersion !== '')
      .flatMap(({ objects }) => objects.filter((object) => object.name === objectName(name))).length;
  }

  async #timed<T>(what: 'event' | 'probe', run: () => Promise<T>): Promise<T> {
    const startedMs = this.now();
    const result = await run();
    this.#longestMs[what] = Math.max(this.#longestMs[what], this.now() - startedMs);
    return result;
  }
}

function refusalOf(text: string): Answer {
  if (!/\(GOVERNANCE_\w+\)/.test(text)) throw new Error(`no refusal of the gate: ${text}`);
  return { isAdmitted: false, ...(text.includes('GOVERNANCE_VOTES_REQUIRED') && proposalIn(text)) };
}
